/** Notices about a person's account that leave nothing unread. */

import type { Application } from '../../rules/application';
import { tell } from '../../rules/notices';
import { conversationKey } from '../../state/rooms';
import type { MessageId } from '../../state/table';
import type { PersonKey } from '../../values/ids';
import { NOTICE_SENDER_NICK } from '../../values/names';
import { markerOf, setMarker } from '../notifications/read-markers';

/**
 * Posts a notice that counts as read, because the person has most likely caused it.
 * @param knownTo the keys of the devices that did @returns the notice
 */
export function tellQuietly(
  application: Application,
  person: PersonKey,
  text: string,
  knownTo: readonly PersonKey[],
): MessageId {
  const [{ state }, room] = [application, conversationKey(person, person)];
  const index = (state.roomsByKey.get(room)?.messages ?? 0) + 1;
  tell(application, person, text, NOTICE_SENDER_NICK, { knownTo });
  if ((markerOf(state, person, room) ?? 0) === index - 1) setMarker(state, person, room, index);
  application.onAttentionChanged(person, room);
  return { room, index };
}
