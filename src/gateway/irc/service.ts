/** IRC at a gateway: a `Connection` for each client, and what all of them share. */

import { freshRandom } from '../../lib/machine';
import { Guesses } from '../accounts';
import type { GatewaySession } from '../cluster-link';
import type { OpenHandler } from '../connections';
import { Turnstile } from '../turnstile';
import { GatewayCache } from './cache';
import { Connection, type Gateway } from './connection';
import { SharedLines } from './shared-lines';

export type IrcOptions = Omit<
  Gateway,
  'since' | 'random' | 'cache' | 'guesses' | 'turnstile' | 'connections' | 'byPerson' | 'sharedLines'
>;

export interface IrcService {
  readonly open: OpenHandler;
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
  };
}
