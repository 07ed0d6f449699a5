/** Finds the contact methods to notify of new messages. Each message already records which people it notifies (chat/notify.ts). */

import { isPostedMessage } from '../../chat/api/event-kinds';
import { type ContactMethod, Contacts, MAX_NOTIFICATIONS, rulesOf } from '../../chat/features/outbox/contact-methods';
import { MailSettings } from '../../chat/features/outbox/mail-state';
import { MAX_NOTIFIED } from '../../chat/features/outbox/queue';
import { ignores } from '../../chat/features/settings/settings';
import { escalationOf } from '../../chat/rules/escalations';
import { isSecurityNoticeOn } from '../../chat/rules/security-notices';
import { mayRead } from '../../chat/rules/visibility';
import { type Person, wasMember } from '../../chat/state/people';
import { listenersOf, type Room } from '../../chat/state/rooms';
import type { ChatState } from '../../chat/state/state';
import type { Actor } from '../../chat/values/actor';
import type { ChatEvent } from '../../chat/values/events';
import { isConversation } from '../../chat/values/names';
import { levelOf } from '../../chat/values/notification-levels';
import { reasonsOf, storedDetails } from '../../chat/values/notified';
import type { OutboxAnswer } from '../../protocol/wire/outbox';
import type { Interval, Missed } from '../../store/history/reading';

/**
 * Messages older than this cause no notification. A scan finds such old messages only if no gateway has been running
 * since they were posted.
 */
const OLDEST_MS = 24 * 60 * 60_000;
/** One scan for push notifications stops after examining this many contacts. */
const MAX_LOOKED_AT = 4096;
/** One scan for push notifications stops after this much message text, in UTF-16 code units. */
const MAX_UNITS = 128 * 1024;

type NewNotification = OutboxAnswer['notifications'][number];

interface Listener {
  readonly person: Person;
  readonly methods: readonly ContactMethod[];
}

/** The members of a room who have a contact method for notifications. */
interface Audience {
  readonly everybody: readonly Listener[];
  readonly ofAllMessages: readonly Listener[];
  /** The members who have not muted the room, keyed by person number. */
  readonly byNumber: ReadonlyMap<number, Listener>;
}

/**
 * Whether a device may be notified of a message. The device must be allowed to read the room, and its owner must have
 * been a member when the message was posted.
 */
export function mayBePushed(
  chat: ChatState,
  actor: Actor,
  { room, position }: Pick<ChatEvent, 'room' | 'position'>,
): boolean {
  const person = chat.people.get(actor.person) as Person;
  const isIn = isConversation(room) || (person.rooms.has(room) && wasMember(person, room, position));
  return isIn && position > chat.floorOf(room) && mayRead(chat, actor, room);
}

/**
 * The ranges of the history to scan for messages that cause notifications: the events after position `after`, in rooms
 * where at least one member has a contact method.
 */
export function notifyingRanges(chat: ChatState, after: number) {
  const { rooms, scanned } = chat.roomsActiveAfter(after);
  const ranges = rooms
    .filter((room) => listenersOf(room).some((key) => chat.table(Contacts).get(key)))
    .map(({ key }): Interval => ({ room: key, from: chat.floorOf(key) + 1, to: chat.position }));
  return { ranges, scanned };
}

/**
 * Finds the notifications that these events cause. It may stop early, to limit its work.
 * @returns the notifications, the position up to which it scanned (`through`), and the number of people examined
 */
export function findNotifications(chat: ChatState, { events, through }: Missed) {
  const audiences = new Map<string, Audience>();
  const notifications: NewNotification[] = [];
  let lookedAt = 0;
  let units = 0;
  for (const event of events) {
    const room = chat.roomsByKey.get(event.room);
    const isDeletion = event.kind === 'delete';
    const isNewMessage =
      (isPostedMessage(event) || event.kind === 'edit') &&
      event.kind !== 'deleted' &&
      chat.time - event.time < OLDEST_MS;
    if (!room || !(isDeletion || isNewMessage)) continue;
    const audience = audiences.get(room.key) ?? audienceOf(chat, room);
    audiences.set(room.key, audience);
    const listeners = isDeletion ? audience.everybody : notifiedBy(event, room, audience);
    notifications.push(
      ...(isDeletion ? endedNotifications(event, listeners) : newNotifications(chat, event, listeners)),
    );
    lookedAt += listeners.length;
    units += event.text.length;
    if (lookedAt >= MAX_LOOKED_AT || units >= MAX_UNITS) return { notifications, through: event.position, lookedAt };
  }
  return { notifications, through, lookedAt };
}

function audienceOf(chat: ChatState, room: Room): Audience {
  const everybody = listenersOf(room).flatMap((key) => {
    const contact = chat.table(Contacts).get(key);
    const person = chat.people.get(key);
    if (!contact || !person) return [];
    return { ...contact, person, level: levelOf(person, room.key) };
  });
  const byNumber = new Map(everybody.filter(({ level }) => level !== 'muted').map((one) => [one.person.number, one]));
  return { everybody, ofAllMessages: everybody.filter(({ level }) => level === 'all'), byNumber };
}

function notifiedBy(event: ChatEvent, room: Room, audience: Audience): readonly Listener[] {
  const { notified, everyone, threadOnly, knownTo } = storedDetails(event);
  const listenersIn = (people: readonly number[]) => people.flatMap((one) => audience.byNumber.get(one) ?? []);
  if (event.kind === 'edit') return listenersIn(notified?.added ?? []);
  const people = [...reasonsOf(notified).keys()];
  // A contact method keeps only its newest `MAX_NOTIFICATIONS` notifications. So skip a message if the room already has
  // enough later messages to displace its notification. Security notices are never displaced.
  const isEvicted = room.messages - event.index >= MAX_NOTIFICATIONS && !knownTo;
  const ofAll = !threadOnly && !isEvicted ? audience.ofAllMessages : [];
  return [...new Set([...ofAll, ...(everyone === 'channel' ? audience.byNumber.values() : listenersIn(people))])];
}

function newNotifications(
  chat: ChatState,
  message: ChatEvent,
  listeners: readonly Listener[],
): readonly NewNotification[] {
  const { position, author } = message;
  const { knownTo, notified } = storedDetails(message);
  const concerns = (actor: Actor) =>
    knownTo ? isSecurityNoticeOn(chat, actor, message) : mayBePushed(chat, actor, message);
  const mentioned = new Set(notified?.mention);
  const isForDigest = ({ key, number }: Person) =>
    chat.table(MailSettings).of(key).unread && (isConversation(message.room) || mentioned.has(number));
  const isWanted = (person: Person, method: ContactMethod) => {
    const { carries, sendsDigests } = rulesOf(method);
    return carries.includes('message') && (!sendsDigests || isForDigest(person));
  };
  const about = message.kind === 'edit' ? { ...message, index: message.target ?? 0 } : message;
  const to = listeners
    .filter(({ person }) => person.number !== author && !ignores(chat, person.key, author))
    // Skip the people whom this message pages. An urgent message has already queued its own notifications for them.
    .filter(({ person }) => !escalationOf(chat, person.key, about))
    .flatMap(({ person, methods }) =>
      methods.filter((one) => isWanted(person, one) && concerns({ person: person.key, device: one.device })),
    )
    .filter(({ through }) => through < position);
  return inParts(about, false, to);
}

function endedNotifications({ room, target }: ChatEvent, listeners: readonly Listener[]): readonly NewNotification[] {
  const notificationOf = ({ notifications }: ContactMethod) =>
    notifications.find((one) => one.index === target && one.room === room);
  const to = listeners.flatMap(({ methods }) => methods.filter(notificationOf));
  const message = to[0] && notificationOf(to[0]);
  return message ? inParts(message, true, to) : [];
}

function inParts(
  { room, index, position, time }: Omit<NewNotification, 'isDeleted' | 'to'>,
  isDeleted: boolean,
  methods: readonly ContactMethod[],
): readonly NewNotification[] {
  return Array.from({ length: Math.ceil(methods.length / MAX_NOTIFIED) }, (_, part) => {
    const to = methods.slice(part * MAX_NOTIFIED, (part + 1) * MAX_NOTIFIED).map(({ number }) => number);
    return { room, index, position, time, isDeleted, to };
  });
}
