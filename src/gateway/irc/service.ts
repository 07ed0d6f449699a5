/** The gateway's IRC server: creates a `Connection` for each client, and the state that the connections share. */

import type { ChatLimits } from '../../chat/values/limits';
import type { Logger } from '../../lib/log';
import { freshRandom, type Machine } from '../../lib/machine';
import type { Output } from '../net/output';
import type { OutboxSender } from '../outbox/sender';
import { FailedLogins } from '../sessions/accounts';
import type { Authenticator } from '../sessions/authenticator';
import type { Connect } from '../sessions/cluster-connection';
import { ConcurrencyLimiter } from '../sessions/concurrency-limiter';
import { WorkBudgets } from '../sessions/work-budgets';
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
  /** The length limits of nicks, room names and topics. */
  readonly names: ChatLimits;
  /** The upload URL, to which each client's token is appended; undefined if this gateway has no web port. */
  readonly uploadUrl?: string;
  readonly pushes: Pick<OutboxSender, 'vapid' | 'isInUse'>;
  readonly authenticator: Authenticator;
  readonly connect: Connect;
  readonly machine: Machine;
  readonly log: Logger;
}

/** The options and state that all IRC connections share. */
export type Gateway = Readonly<ReturnType<typeof createGateway>>;

function createGateway(options: IrcOptions) {
  return {
    ...options,
    startedAtMs: options.machine.clock.wallMs(),
    cache: new GatewayCache(),
    failedLogins: new FailedLogins(options.machine),
    budgets: new WorkBudgets(options.machine),
    limiter: new ConcurrencyLimiter(options.machine.timers),
    random: freshRandom(options.machine),
    connections: new Set<Connection>(),
    /** The registered connections, by the numeric ID of their user. */
    byPerson: new Map<number, Set<Connection>>(),
    sharedLines: new SharedLines(),
  };
}

export function ircService(options: IrcOptions) {
  const gateway = createGateway(options);
  return {
    open: (address: string, output: Output, needsLogin = false) => new Connection(gateway, address, output, needsLogin),
    /** The session of the client that has this token for its uploads. */
    sessionOf: (token: string) =>
      [...gateway.connections].find(({ isRegistered, uploadToken }) => isRegistered && uploadToken === token)?.chat,
  };
}
