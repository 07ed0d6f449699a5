/**
 * Computes the next notification for a contact method (a push subscription or an e-mail address). The result depends
 * only on the replicated state, so all servers and gateways agree on it.
 */

import { hasRead } from '../../chat/features/notifications/inbox';
import { MailSettings } from '../../chat/features/notifications/mail-state';
import {
  ACTIVE_MS,
  type ContactMethod,
  isMailMethod,
  MAX_RETRY_MS,
  type PushNotification,
  type Subscriber,
} from '../../chat/features/notifications/push';
import { Reminders } from '../../chat/features/notifications/reminders';
import { isPaused } from '../../chat/features/settings/quiet-hours';
import { Settings } from '../../chat/features/settings/settings';
import { allowsUrgent, escalationOf, type UrgentMessage } from '../../chat/rules/escalations';
import { isTest } from '../../chat/rules/notification-tests';
import { isSecurityNoticeOn } from '../../chat/rules/security-notices';
import { isLockedOut, isReachable, mayRead } from '../../chat/rules/visibility';
import type { Person } from '../../chat/state/people';
import type { ChatState } from '../../chat/state/state';
import { personalKey } from '../../chat/state/table';
import { type Actor, asPerson } from '../../chat/values/actor';
import type { PersonKey } from '../../chat/values/ids';
import { levelOf } from '../../chat/values/notification-levels';
import type { EndedNotification } from '../../protocol/wire/pushes';
import { mayBePushed } from './recipients';

/**
 * A push is held back while its recipient is active in a client. If the recipient is still active this long after the
 * message was posted, they are assumed to have seen it, and the push is dropped.
 */
const ASSUME_SEEN_MS = 10 * 60_000;

/** How long a message that is not urgent must stay unread before it is mailed. */
const UNREAD_MS = 15 * 60_000;

export type Due =
  | { readonly type: 'message'; readonly notification: PushNotification }
  | { readonly type: 'ended'; readonly notifications: readonly EndedNotification[] }
  | { readonly type: 'later'; readonly afterMs: number }
  | { readonly type: 'paused' };

/**
 * Decides what a contact method should be sent next, or how long that must wait.
 * @param time the log's wall time
 * @returns undefined if nothing is due until the state changes
 */
export function dueOf(chat: ChatState, subscriber: Subscriber, method: ContactMethod, time: number): Due | undefined {
  const { device, notifications, retryAt } = method;
  // Security notices are never held back or withdrawn. Otherwise somebody who has stolen the account could suppress one
  // by staying active, marking it as read or pausing notifications. Test notifications are sent at once too.
  const isSecurityNotice = (one: PushNotification) =>
    isSecurityNoticeOn(chat, { person: subscriber.person, device }, one) || isTest(chat, subscriber.person, one);
  const ended = notifications.flatMap((notification) => {
    const why = !isSecurityNotice(notification) && whyOver(chat, subscriber, method, notification);
    return why ? endedNotification(chat, subscriber, notification, why) : [];
  });
  const waiting = notifications.filter(({ isShown }) => !isShown);
  const isUrgent = (one: PushNotification) => escalationIn(chat, subscriber.person, one) !== undefined;
  const notification = waiting.find(isSecurityNotice) ?? waiting.find(isUrgent) ?? waiting[0];
  const due: Due | undefined =
    ended.length > 0 ? { type: 'ended', notifications: ended } : notification && { type: 'message', notification };
  const mayWait = due?.type === 'message' && !isSecurityNotice(due.notification);
  const isUrgentPage = mayWait && isUrgent(due.notification);
  const obeysPause = mayWait && !(isUrgentPage && allowsUrgent(chat, subscriber.person));
  if (obeysPause && isPaused(chat.table(Settings).of(subscriber.person), time)) return { type: 'paused' };
  const unreadMs = leftOf((notification?.time ?? 0) + UNREAD_MS - time, UNREAD_MS);
  const heldMs = !mayWait || isUrgentPage ? 0 : isMailMethod(method) ? unreadMs : activeMs(chat, subscriber, time);
  const afterMs = Math.max(heldMs, leftOf(retryAt - time, MAX_RETRY_MS));
  return due && afterMs > 0 ? { type: 'later', afterMs } : due;
}

/** The urgent message for which this notification pages the person; undefined if it is an ordinary notification. */
export function escalationIn(
  chat: ChatState,
  person: PersonKey,
  notification: PushNotification,
): UrgentMessage | undefined {
  return notification.isReminder ? undefined : escalationOf(chat, person, notification);
}

export function endedNotification(
  chat: ChatState,
  { person }: Subscriber,
  notification: PushNotification,
  why: EndedNotification['why'],
): EndedNotification {
  const { room, index, position, time } = notification;
  // Somebody who can no longer read the room must not learn its new name.
  const name = chat.nameFor(person, room, mayRead(chat, asPerson(person), room) ? undefined : position);
  return { room: name, roomId: chat.roomsByKey.get(room)?.id, index, position, time, why };
}

/**
 * Whether a notification no longer applies, because the recipient cannot read its message any more or has muted the
 * room. A reminder ignores muting, and stops applying when it is removed. A page for an urgent message also stops
 * applying when the message is acknowledged or its sender is locked out.
 */
export function isLost(chat: ChatState, actor: Actor, notification: PushNotification): boolean {
  const person = chat.people.get(actor.person) as Person;
  // Do not notify an account that is locked out, or a device that is unconfirmed. They can still have contact methods:
  // when an account is suspended after a theft, these are kept, so that they work again once the owner is confirmed.
  if (isLockedOut(chat, person.number) || chat.credentialWithKey(actor.device)?.isUnconfirmed) return true;
  if (isTest(chat, person.key, notification)) return !mayRead(chat, actor, notification.room);
  if (notification.isReminder)
    return (
      !mayRead(chat, actor, notification.room) ||
      !chat.table(Reminders).get(personalKey(person.key, notification))?.isDue
    );
  const { room } = notification;
  const call = escalationIn(chat, person.key, notification);
  const isMuted = levelOf(person, room) === 'muted';
  if (!call) return isMuted || !mayBePushed(chat, actor, notification);
  const mayReadIt = isReachable(chat, person, room) && mayRead(chat, actor, room);
  const isOver = call.state === 'acknowledged' || isLockedOut(chat, call.author);
  return isOver || !mayReadIt || (isMuted && !allowsUrgent(chat, person.key));
}

/** For how many more milliseconds the person counts as active in a client. Ordinary pushes are held back for that long. */
function activeMs(chat: ChatState, { active }: Subscriber, time: number): number {
  return active.on && chat.sessions.get(active.session)?.online ? leftOf(active.at + ACTIVE_MS - time, ACTIVE_MS) : 0;
}

/** The remaining wait, at least 0. Also 0 if `ms` exceeds 2 * `maxMs`, which means that the clocks were set back. */
function leftOf(ms: number, maxMs: number): number {
  return ms > 2 * maxMs ? 0 : Math.max(0, Math.ceil(ms));
}

function whyOver(
  chat: ChatState,
  { person: key, active }: Subscriber,
  { form, device }: ContactMethod,
  notification: PushNotification,
): EndedNotification['why'] | undefined {
  const { time, isShown, isDeleted, isReminder } = notification;
  const isGone = isLost(chat, { person: key, device }, notification);
  // Reading an urgent message, or being active elsewhere, does not acknowledge it.
  if (escalationIn(chat, key, notification)) return isGone ? (isShown ? 'other' : 'quietly') : undefined;
  if (form === 'mail') {
    const isWanted =
      chat.table(MailSettings).of(key).unread && !hasRead(chat, chat.people.get(key) as Person, notification);
    return isDeleted || isGone || !isWanted ? 'quietly' : undefined;
  }
  // A chat window keeps marking messages as read for a short time after its user has walked away. So count the message
  // as read only if the user was also active after it was posted.
  const isRead = !isReminder && active.at >= time && hasRead(chat, chat.people.get(key) as Person, notification);
  if (!isShown) return isDeleted || isGone || isRead || active.at > time + ASSUME_SEEN_MS ? 'quietly' : undefined;
  if (isDeleted) return 'deleted';
  // The web app closes its own notifications, so the device on which the message was read needs no push.
  if (isRead) return form === 'web' && device === active.device ? 'quietly' : 'read';
  return isGone ? 'other' : undefined;
}
