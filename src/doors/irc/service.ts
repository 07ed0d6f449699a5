/** IRC in the worker of a door: a `Connection` for each client. */

import { Guesses } from '../accounts';
import type { DoorSession } from '../cluster-link';
import type { Service } from '../worker';
import { DoorCache } from './cache';
import { Connection, type Door } from './connection';

export type IrcOptions = Omit<Door, 'since' | 'cache' | 'guesses' | 'connections'>;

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
    connections: new Set(),
  };
  return {
    open: (address, output) => new Connection(door, address, output),
    sessionOf: (token) => [...door.connections].find(({ isIn, uploadToken }) => isIn && uploadToken === token)?.chat,
    onFrontGone: () => Promise.all([...door.connections].map((connection) => connection.onFrontGone())),
  };
}
