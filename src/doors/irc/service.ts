/** IRC in the worker of a door: a `Connection` for each client. */

import { freshRandom } from '../../lib/machine';
import { Guesses } from '../accounts';
import type { DoorSession } from '../cluster-link';
import { Turnstile } from '../turnstile';
import type { Service } from '../worker';
import { DoorCache } from './cache';
import { Connection, type Door } from './connection';
import { SharedLines } from './shared-lines';

export type IrcOptions = Omit<
  Door,
  'since' | 'random' | 'cache' | 'guesses' | 'turnstile' | 'connections' | 'byPerson' | 'sharedLines'
>;

export interface IrcService extends Service {
  /** The session of the client that has this token for its uploads. */
  sessionOf(token: string): DoorSession | undefined;
}

export function ircService(options: IrcOptions): IrcService {
  const door: Door = {
    ...options,
    since: options.machine.clock.wallMs(),
    cache: new DoorCache(),
    guesses: new Guesses(options.machine),
    turnstile: new Turnstile(options.machine.timers),
    random: freshRandom(options.machine),
    connections: new Set(),
    byPerson: new Map(),
    sharedLines: new SharedLines(),
  };
  return {
    open: (address, output) => new Connection(door, address, output),
    sessionOf: (token) => [...door.connections].find(({ isIn, uploadToken }) => isIn && uploadToken === token)?.chat,
    onFrontGone: () => Promise.all([...door.connections].map((connection) => connection.onFrontGone())),
  };
}
