/** Creates instances of Synod's real client for the benchmarks. */

import { Client, type ConnectOptions } from '../../src/client/session/client';
import type { ClientEvent } from '../../src/client/session/events';
import type { ClusterConfig } from '../../src/config/schema';
import { thisMachine } from '../../src/lib/machine';
import type { Signer } from '../../src/lib/signer';
import type { Transport } from '../../src/protocol/transport/transport';

/** Makes clients of one cluster in this process. */
export type NewClient = (nick: string, onEvent: (event: ClientEvent) => void) => Client;

/**
 * Returns a function that creates clients of one cluster.
 * @param whose a function that returns the signer (the identity) for each new client
 * @param otherwise the client options that differ from the defaults
 */
export function clientsOf(
  config: ClusterConfig,
  transport: Transport,
  whose: () => Signer,
  otherwise: Partial<Pick<ConnectOptions, 'history' | 'ready'>> = {},
): NewClient {
  const { balancers, cluster, limits } = config;
  return (nick, onEvent) => {
    return new Client({
      endpoints: balancers.map(({ clients }) => clients),
      cluster,
      nick,
      signer: whose(),
      device: 'test',
      history: 0,
      limits: limits.client,
      transport,
      machine: thisMachine,
      onEvent,
      ...otherwise,
    });
  };
}
