/** The effects that every kind of window passes on to its session. */
import type { Client } from '../session/client';
import type { WindowEffect } from './model';

export type SessionOfWindow = Pick<Client, 'post' | 'cancel' | 'markRead' | 'ask' | 'invite' | 'close'>;

/** Does nothing for other effects. */
export function passToSession(session: SessionOfWindow, effect: WindowEffect): void {
  switch (effect.type) {
    case 'post':
      return session.post(effect.command, effect.id);
    case 'cancel':
      return session.cancel(effect.id);
    case 'read':
      return session.markRead(effect.room, effect.index);
    case 'ask':
      return session.ask(effect.question, { id: effect.id, line: 0 });
    case 'invite':
      return session.invite();
    case 'close':
      return session.close();
  }
}
