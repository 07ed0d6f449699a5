/** Helpers that post notices from the system to people, about their accounts or about the cluster. */

import { conversationKey } from '../state/rooms';
import type { ChatState } from '../state/state';
import { HOST_ADMIN, NOTICE_SENDER, type PersonKey, withoutCommand } from '../values/ids';
import { NOTICE_SENDER_NICK } from '../values/names';
import type { StoredDetails } from '../values/notified';
import { shorten } from '../values/text';
import { type Application, roomOfKey } from './application';

/**
 * Posts a notice in a person's conversation with themselves, which every kind of client shows.
 * @param sender the nick that the notice appears under. By default `_synod`, which nobody can take; format 20 has `sign-in`
 */
export function tell(
  application: Application,
  person: PersonKey,
  text: string,
  sender = application.state.isPastFormat(20) ? NOTICE_SENDER_NICK : 'sign-in',
  details: Pick<StoredDetails, 'mentions' | 'knownTo'> = {},
): void {
  if (person === HOST_ADMIN) return;
  const key = conversationKey(person, person);
  application.addEvent(roomOfKey(application.state, key, key), withoutCommand(sender), {
    kind: 'notice',
    text,
    ...details,
  });
}

/** The keys of the admins' conversations with `_synod`, which they can read while they are admins. */
export function adminConversations({ admins }: ChatState): readonly string[] {
  return [...admins].sort().map((admin) => conversationKey(admin, NOTICE_SENDER));
}

export function tellAdmins(application: Application, text: string, rooms = adminConversations(application.state)) {
  const { state } = application;
  const message = { kind: 'message', text: shorten(text, state.limits.textBytes), bot: true } as const;
  for (const room of rooms)
    application.addEvent(roomOfKey(state, room, room), withoutCommand(NOTICE_SENDER_NICK), message);
}
