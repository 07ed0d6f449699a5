/**
 * Names of the holders of transport keys: `balancer`, `server-2`, `client`. All clients share one key, which allows connecting
 * but not logging in. Who may log in is recorded in the replicated log.
 */
import path from 'node:path';
import { balancerName } from '../../lib/format';
import type { Domain } from '../../protocol/transport/security';
import type { ClusterConfig } from '../schema';

export type Role = 'balancer' | 'server' | 'client';

/** The name under which the key that all balancers share is stored. */
export const BALANCER = 'balancer';
export const CLIENT = 'client';

const HOLDER = /^(?:(balancer)|(server)-[1-9]\d{0,4}|(client))$/;
export const HOLDERS = 'balancer, server-N or client';

/** The role that may connect to each kind of port (domain): the ports for servers, and those for clients. */
export const ADMITTED_ROLE: Readonly<Record<Domain, Role>> = { servers: 'server', clients: 'client' };

export function serverHolder(id: number): string {
  return `server-${id}`;
}

/** The role of a key holder, such as `server` for `server-2`; undefined if the name is not valid. */
export function roleOf(holder: string): Role | undefined {
  const [, ...roles] = HOLDER.exec(holder) ?? [];
  return roles.find((role) => role !== undefined) as Role | undefined;
}

/** Whether a key's owner may connect to the ports for `domain` (servers or clients). A server must be in the configuration. */
export function isAdmitted(config: ClusterConfig, holder: string, domain: string): boolean {
  const role = roleOf(holder);
  if (!Object.hasOwn(ADMITTED_ROLE, domain) || ADMITTED_ROLE[domain as Domain] !== role) return false;
  return role !== 'server' || holdersOf(config).includes(holder);
}

/** The names of the keys that the cluster's own processes use: `balancer`, and `server-N` for each server. */
export function partsOf({ servers }: ClusterConfig): readonly string[] {
  return [BALANCER, ...servers.map(({ id }) => serverHolder(id))];
}

/** The names of the public keys that `holder` (such as `server-2`) needs to authenticate the processes it connects to. */
export function neededBy(config: ClusterConfig, holder: string): readonly string[] {
  return roleOf(holder) === 'server' ? partsOf(config) : [BALANCER];
}

/** The names of all keys that `synod init` creates. */
export function holdersOf(config: ClusterConfig): readonly string[] {
  return [...partsOf(config), CLIENT];
}

/** The path of the secret key file of `holder`, which is `balancer`, `server-N` or `client`. */
export function keyFileOf({ keys }: Pick<ClusterConfig, 'keys'>, holder: string): string {
  return path.join(keys, `${holder}.key`);
}

export interface Port {
  /** The name of the process that listens on the port, such as `server 2`. */
  readonly owner: string;
  /** The name of that process's key, such as `server-2`. */
  readonly holder: string;
  readonly address: string;
  readonly domain: Domain;
  readonly publishes?: boolean;
}

/** All ports of a cluster. */
export function portsOf({ servers, balancers }: ClusterConfig): readonly Port[] {
  return [
    ...servers.flatMap(({ id, pub, rep }): Port[] => [
      { owner: `server ${id}`, holder: serverHolder(id), address: pub, domain: 'servers', publishes: true },
      { owner: `server ${id}`, holder: serverHolder(id), address: rep, domain: 'servers' },
    ]),
    ...balancers.flatMap((balancer) =>
      (['clients', 'servers'] as const).map((domain) => ({
        owner: balancerName(balancer.id, balancers.length),
        holder: BALANCER,
        address: balancer[domain],
        domain,
      })),
    ),
  ];
}
