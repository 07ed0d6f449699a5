/** IRC in the worker of a door: a `Connection` for each client. */
import { Guesses } from '../accounts';
import type { Service } from '../worker';
import { DoorCache } from './cache';
import { Connection, type Door } from './connection';

export type IrcOptions = Omit<Door, 'since' | 'cache' | 'guesses' | 'connections'>;

export function ircService(options: IrcOptions): Service {
  const door: Door = {
    ...options,
    since: options.machine.clock.wallMs(),
    cache: new DoorCache(),
    guesses: new Guesses(options.machine),
    connections: new Set(),
  };
  return {
    open: (address, output) => new Connection(door, address, output),
    onFrontGone: () => Promise.all([...door.connections].map((connection) => connection.onFrontGone())),
  };
}
