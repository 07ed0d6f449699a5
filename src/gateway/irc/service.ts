/** IRC at a gateway: a `Connection` for each client, and what all of them share. */

import type { ChatLimits } from '../../chat/limits';
import type { Logger } from '../../lib/log';
import { freshRandom, type Machine } from '../../lib/machine';
import type { Random } from '../../lib/prng';
import { FailedLogins } from '../accounts';
import type { Authenticator } from '../authenticator';
import type { Connect } from '../cluster-connection';
import { ConcurrencyLimiter } from '../concurrency-limiter';
import type { Output } from '../output';
import type { PushSender } from '../push/sender';
import { GatewayCache } from './cache';
import { Connection } from './connection';
import { SharedLines } from './shared-lines';

export interface IrcOptions {
  /** The name of the server that the gateway shows to its clients. */
  readonly name: string;
  /** The name of the cluster. */
  readonly network: string;
  /** The maximum size of a message, in bytes. */
  readonly textBytes: number;
  /** The limits for names. */
  readonly names: ChatLimits;
  /** The upload URL, to which each client's token is appended; undefined if this gateway has no web port. */
  readonly uploadUrl?: string;
  readonly pushes: Pick<PushSender, 'vapid' | 'isInUse'>;
  readonly authenticator: Authenticator;
  readonly connect: Connect;
  readonly machine: Machine;
  readonly log: Logger;
}

/** What all connections share. */
export interface Gateway extends IrcOptions {
  /** When the gateway was opened, milliseconds since the epoch. */
  readonly since: number;
  readonly failedLogins: FailedLogins;
  readonly limiter: ConcurrencyLimiter;
  readonly cache: GatewayCache;
  readonly connections: Set<Connection>;
  /** The registered connections, by person number. */
  readonly byPerson: Map<number, Set<Connection>>;
  readonly sharedLines: SharedLines;
  readonly random: Random;
}

export function ircService(options: IrcOptions) {
  const gateway: Gateway = {
    ...options,
    since: options.machine.clock.wallMs(),
    cache: new GatewayCache(),
    failedLogins: new FailedLogins(options.machine),
    limiter: new ConcurrencyLimiter(options.machine.timers),
    random: freshRandom(options.machine),
    connections: new Set(),
    byPerson: new Map(),
    sharedLines: new SharedLines(),
  };
  return {
    open: (address: string, output: Output) => new Connection(gateway, address, output),
    /** The session of the client that has this token for its uploads. */
    sessionOf: (token: string) =>
      [...gateway.connections].find(({ isRegistered, uploadToken }) => isRegistered && uploadToken === token)?.chat,
  };
}
