/** Translates the host names given to `synod members` into the servers and balancers to add or remove. */
import {
  type BalancerConfig,
  type ClusterConfig,
  hostOf,
  isLoopbackHost,
  MAX_BALANCERS,
  portOf,
  type ServerConfig,
} from '../../config/schema';
import { usageError } from '../common/errors';

/**
 * Replaces each host name with `ID` for a server that leaves, or `ID=HOST:PORT` for one that joins. Other arguments are unchanged.
 * @param usedIds the ids that no new server may have
 * @throws ExitError
 */
export function serverWordsOf(
  action: string,
  words: readonly string[],
  config: ClusterConfig,
  usedIds: readonly number[],
): readonly string[] {
  let lastId = Math.max(...usedIds);
  return words.flatMap((word, at) => {
    if (/^\d+$|=/.test(word)) return word;
    const host = word.toLowerCase();
    const there = config.servers.filter(({ pub }) => hostOf(pub) === host);
    if (action === 'remove' || (action === 'replace' && at < words.length / 2)) {
      if (there.length === 0) throw usageError(`${word}: no server is on that host; synod members lists the hosts`);
      return there.map(({ id }) => String(id));
    }
    // If the configuration already lists a server on this host, an earlier attempt to add it was interrupted. Reuse that server.
    if (there[0]) return `${there[0].id}=${host}:${new URL(there[0].pub).port}`;
    lastId += 1;
    return `${lastId}=${host}:${firstPortOf(config) + 2}`;
  });
}

/**
 * Returns the balancers after a change of servers. A new host gets one, and a host that loses its last server loses its balancer.
 * If a host already runs a server without a balancer, the placement is the operator's own, so a balancer is added only if none remains.
 */
export function balancersFor(config: ClusterConfig, servers: readonly ServerConfig[]): ClusterConfig['balancers'] {
  const hostsOf = (list: readonly ServerConfig[]) => [...new Set(list.map(({ pub }) => hostOf(pub)))];
  const before = hostsOf(config.servers);
  const after = hostsOf(servers);
  const hasBalancer = (host: string) => config.balancers.some((one) => hostOf(one.servers) === host);
  if (after.every(isLoopbackHost)) return config.balancers;
  const hasLeft = (host: string) => before.includes(host) && !after.includes(host);
  const kept = config.balancers.filter((one) => !hasLeft(hostOf(one.servers)));
  const lacking = before.every(hasBalancer) || kept.length === 0 ? after.filter((host) => !hasBalancer(host)) : [];
  const port = firstPortOf(config);
  const lastId = Math.max(...config.balancers.map(({ id }) => id));
  // If a load balancer or a floating address serves all hosts, it serves the new ones too.
  const shared = config.balancers.every(({ url }) => url && url === config.url) && { url: config.url };
  const added = lacking.map((host, at) => {
    return { id: lastId + 1 + at, clients: `tcp://${host}:${port}`, servers: `tcp://${host}:${port + 1}`, ...shared };
  });
  return [...kept, ...added].slice(0, MAX_BALANCERS) as [BalancerConfig, ...BalancerConfig[]];
}

/** The cluster's lowest port. A new host uses this port and the next three. */
function firstPortOf({ balancers, servers }: ClusterConfig): number {
  return Math.min(...balancers.map(({ clients }) => portOf(clients)), ...servers.map(({ pub }) => portOf(pub)));
}
