/** IRC in the worker of a gateway: a `Connection` for each client. */

import { freshRandom } from '../../lib/machine';
import { Guesses } from '../accounts';
import type { GatewaySession } from '../cluster-link';
import { Turnstile } from '../turnstile';
import type { Service } from '../worker';
import { GatewayCache } from './cache';
import { Connection, type Gateway } from './connection';
import { SharedLines } from './shared-lines';

export type IrcOptions = Omit<
  Gateway,
  'since' | 'random' | 'cache' | 'guesses' | 'turnstile' | 'connections' | 'byPerson' | 'sharedLines'
>;

export interface IrcService extends Service {
  /** The session of the client that has this token for its uploads. */
  sessionOf(token: string): GatewaySession | undefined;
}

export function ircService(options: IrcOptions): IrcService {
  const gateway: Gateway = {
    ...options,
    since: options.machine.clock.wallMs(),
    cache: new GatewayCache(),
    guesses: new Guesses(options.machine),
    turnstile: new Turnstile(options.machine.timers),
    random: freshRandom(options.machine),
    connections: new Set(),
    byPerson: new Map(),
    sharedLines: new SharedLines(),
  };
  return {
    open: (address, output) => new Connection(gateway, address, output),
    sessionOf: (token) => [...gateway.connections].find(({ isIn, uploadToken }) => isIn && uploadToken === token)?.chat,
    onFrontGone: () => Promise.all([...gateway.connections].map((connection) => connection.onFrontGone())),
  };
}
