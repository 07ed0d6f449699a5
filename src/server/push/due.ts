/** What a subscription has to get next. That follows from the state alone, so every server and every sender come to the same. */

import { ACTIVE_MS, type Call, MOST_RETRY_MS, type Subscriber, type Subscription } from '../../chat/features/push';
import { ReadMarkers } from '../../chat/features/read-markers';
import type { PersonKey } from '../../chat/ids';
import { isConversation } from '../../chat/names';
import type { Person } from '../../chat/people';
import { conversationNumber } from '../../chat/rooms';
import type { ChatState } from '../../chat/state';
import { mayRead } from '../../chat/visibility';
import type { EndedCall } from '../../protocol/wire/pushes';
import { levelOf, mayBePushed } from './recipients';

/** Whoever is still at a screen so long after a line that was not pushed knows of it. */
const KNOWN_MS = 10 * 60_000;

export type Due =
  | { readonly type: 'message'; readonly call: Call }
  | { readonly type: 'ended'; readonly calls: readonly EndedCall[] }
  | { readonly type: 'later'; readonly afterMs: number };

/** @param time the log's @returns undefined: nothing, until the state changes */
export function dueOf(
  chat: ChatState,
  subscriber: Subscriber,
  subscription: Subscription,
  time: number,
): Due | undefined {
  const { calls, retryAt } = subscription;
  const ended = calls.flatMap((call) => {
    const why = whyOver(chat, subscriber, subscription, call);
    return why ? endedCall(chat, subscriber, call, why) : [];
  });
  const call = calls.find(({ isShown }) => !isShown);
  const due: Due | undefined = ended.length > 0 ? { type: 'ended', calls: ended } : call && { type: 'message', call };
  const heldMs = due?.type === 'message' ? activeMs(chat, subscriber, time) : 0;
  const afterMs = Math.max(heldMs, leftOf(retryAt - time, MOST_RETRY_MS));
  return due && afterMs > 0 ? { type: 'later', afterMs } : due;
}

export function endedCall(chat: ChatState, { person }: Subscriber, call: Call, why: EndedCall['why']): EndedCall {
  const { room, index, position, time } = call;
  const conversation = isConversation(room) ? conversationNumber(room) : undefined;
  // Somebody who can no longer read the room must not learn its new name.
  const name = chat.nameFor(person, room, mayRead(chat, person, room) ? undefined : position);
  return { room: name, conversation, index, position, time, why };
}

/** Whether the person may no longer read the line, or does not want to hear of its room. */
export function isLost(chat: ChatState, key: PersonKey, call: Call): boolean {
  const person = chat.people.get(key) as Person;
  return !mayBePushed(chat, person, call) || levelOf(person, call.room) === 'muted';
}

/** For how much longer the person counts as active. */
function activeMs(chat: ChatState, { active }: Subscriber, time: number): number {
  return active.on && chat.sessions.get(active.session)?.online ? leftOf(active.at + ACTIVE_MS - time, ACTIVE_MS) : 0;
}

/** More than twice the longest wait means that the clocks were put back. */
function leftOf(ms: number, mostMs: number): number {
  return ms > 2 * mostMs ? 0 : Math.max(0, Math.ceil(ms));
}

function whyOver(
  chat: ChatState,
  { person: key, active }: Subscriber,
  { form, device }: Subscription,
  call: Call,
): EndedCall['why'] | undefined {
  const { room, index, time, isShown, isDeleted } = call;
  const isGone = isLost(chat, key, call);
  // An idle window and most IRC clients move the read marker by themselves.
  const markers = chat.table(ReadMarkers).of(key);
  const isRead = active.at >= time && markers.some((one) => one.room === room && one.index >= index);
  if (!isShown) return isDeleted || isGone || isRead || active.at > time + KNOWN_MS ? 'quietly' : undefined;
  if (isDeleted) return 'deleted';
  // A page closes its own notifications.
  if (isRead) return form === 'page' && device === active.device ? 'quietly' : 'read';
  return isGone ? 'other' : undefined;
}
