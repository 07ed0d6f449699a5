/** Finds conflicts between configuration values that are each valid alone, such as duplicate ids, addresses or folders. */
import path from 'node:path';
import { type KeyPath, showPath } from './problems';
import type { BalancerConfig, ServerConfig } from './schema';
import { listeningAddresses } from './schema';

/** A value that contradicts another one. */
export interface BrokenRelation {
  readonly path: KeyPath;
  readonly found: unknown;
  readonly allowed: string;
}

export interface Settings {
  /** In the order in which the file has them. */
  readonly servers: readonly ServerConfig[];
  readonly balancers: readonly BalancerConfig[];
  /** Whether the file uses the single `balancer` shorthand instead of the `balancers` list. */
  readonly isShort?: boolean;
}

export function brokenRelations(settings: Settings): readonly BrokenRelation[] {
  const { servers, balancers } = settings;
  const sharedAddresses = repeats('a unique address', [
    ...addressesOfBalancers(settings).flat(),
    ...servers.flatMap(({ pub, rep }, index) => [
      { path: ['servers', index, 'pub'], value: pub },
      { path: ['servers', index, 'rep'], value: rep },
    ]),
  ]);
  return [
    ...repeats(
      'a unique id',
      servers.map(({ id }, index) => ({ path: ['servers', index, 'id'], value: id })),
    ),
    ...repeats(
      'a unique id',
      balancers.map(({ id }, index) => ({ path: ['balancers', index, 'id'], value: id })),
    ),
    ...(sharedAddresses.length > 0 ? sharedAddresses : sharedPorts(settings)),
    ...sharedFolders(servers),
  ];
}

interface Entry {
  readonly path: KeyPath;
  readonly value: unknown;
}

/** The two addresses of each balancer. */
function addressesOfBalancers({ balancers, isShort }: Settings) {
  return balancers.map((balancer, at) =>
    (['clients', 'servers'] as const).map((key) => ({
      path: isShort ? ['balancer', key] : ['balancers', at, key],
      value: balancer[key],
    })),
  );
}

function repeats(what: string, entries: readonly Entry[]): readonly BrokenRelation[] {
  return entries.flatMap(({ path, value }, index) => {
    const first = entries.findIndex((entry) => entry.value === value);
    const other = entries[first];
    return first < index && other
      ? [{ path, found: value, allowed: `${what}; ${showPath(other.path)} has the same` }]
      : [];
  });
}

/** Finds processes that would listen on the same port twice. Different processes are not compared: their hosts may differ. */
function sharedPorts(settings: Settings): readonly BrokenRelation[] {
  const { servers } = settings;
  const listening = listeningAddresses(settings);
  const port = (address: string, ...path: KeyPath) => ({ path, value: listening.get(address) });
  return [
    ...addressesOfBalancers(settings).map((both) => both.map(({ path, value }) => port(value, ...path))),
    ...servers.map(({ pub, rep }, at) => [port(pub, 'servers', at, 'pub'), port(rep, 'servers', at, 'rep')]),
  ].flatMap((ports) => repeats('a unique port to listen on', ports));
}

/** Finds servers whose data folders are the same, or one inside the other. */
function sharedFolders(servers: readonly ServerConfig[]): readonly BrokenRelation[] {
  return servers.flatMap(({ dataDir }, index) => {
    const first = servers.findIndex((other, at) => at !== index && isWithin(dataDir, other.dataDir));
    const isRepeat = first > index && servers[first]?.dataDir === dataDir;
    if (first === -1 || isRepeat) return [];
    const allowed = `a folder outside of ${showPath(['servers', first, 'dataDir'])}`;
    return [{ path: ['servers', index, 'dataDir'], found: dataDir, allowed }];
  });
}

function isWithin(inner: string, outer: string): boolean {
  const relative = path.relative(outer, inner);
  return !(relative === '..' || relative.startsWith(`..${path.sep}`) || path.isAbsolute(relative));
}
