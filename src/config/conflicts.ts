/** Finds conflicts between configuration values that are each valid alone, such as duplicate ids, addresses or folders. */
import path from 'node:path';
import { showProblem } from './problems';
import { listeningAddresses, type Processes, type ServerConfig } from './schema';

/** A value of the configuration, and its key, such as `servers[1].pub`. */
interface Entry<Value = unknown> {
  readonly key: string;
  readonly value: Value;
}

/**
 * Checks the servers and balancers of a configuration against each other.
 * @param config the servers and balancers, in the order of the file
 * @param isShorthand whether the file has a single `balancer` instead of the `balancers` list
 * @returns an error message for each conflict
 */
export function brokenRelations(config: Processes, isShorthand = false): readonly string[] {
  const idsOf = (list: keyof Processes) => config[list].map(({ id }, at) => ({ key: `${list}[${at}].id`, value: id }));
  const addresses = addressesByProcess(config, isShorthand);
  const sharedAddresses = duplicates('a unique address', addresses.flat());
  const listening = listeningAddresses(config);
  // Ports are compared only within each process, because different processes may run on different hosts.
  const sharedPorts = addresses
    .map((pair) => pair.map(({ key, value }) => ({ key, value: listening.get(value) })))
    .flatMap((ports) => duplicates('a unique port to listen on', ports));
  return [
    ...duplicates('a unique id', idsOf('servers')),
    ...duplicates('a unique id', idsOf('balancers')),
    ...(sharedAddresses.length > 0 ? sharedAddresses : sharedPorts),
    ...sharedFolders(config.servers),
  ];
}

/** The two addresses of each balancer and of each server. */
function addressesByProcess({ balancers, servers }: Processes, isShorthand: boolean): readonly Entry<string>[][] {
  const entries = <Key extends string>(prefix: string, process: Record<NoInfer<Key>, string>, keys: readonly Key[]) =>
    keys.map((key) => ({ key: `${prefix}.${key}`, value: process[key] }));
  return [
    ...balancers.map((one, at) => entries(isShorthand ? 'balancer' : `balancers[${at}]`, one, ['clients', 'servers'])),
    ...servers.map((one, at) => entries(`servers[${at}]`, one, ['pub', 'rep'])),
  ];
}

function duplicates(allowed: string, entries: readonly Entry[]): readonly string[] {
  return entries.flatMap(({ key, value }, index) => {
    const first = entries.slice(0, index).find((entry) => entry.value === value);
    return first ? [showProblem(key, value, `${allowed}; ${first.key} has the same`)] : [];
  });
}

/** Finds servers whose data folders are the same, or one inside the other. */
function sharedFolders(servers: readonly ServerConfig[]): readonly string[] {
  return servers.flatMap(({ dataDir }, index) => {
    const first = servers.findIndex((other, at) => at !== index && isWithin(dataDir, other.dataDir));
    const isRepeat = first > index && servers[first]?.dataDir === dataDir;
    if (first === -1 || isRepeat) return [];
    return [showProblem(`servers[${index}].dataDir`, dataDir, `a folder outside of servers[${first}].dataDir`)];
  });
}

function isWithin(inner: string, outer: string): boolean {
  const relative = path.relative(outer, inner);
  return !(relative === '..' || relative.startsWith(`..${path.sep}`) || path.isAbsolute(relative));
}
