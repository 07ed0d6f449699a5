/** Builds the notifications that a gateway is given, from what is due (due.ts) and from the messages that were read from disk. */

import { isPostedMessage } from '../../chat/api/event-kinds';
import { channelOf, isPushForm, type QueuedNotification, rulesOf } from '../../chat/features/outbox/contact-methods';
import { isCurrent, MailService, TransactionalMails } from '../../chat/features/outbox/mail-state';
import { Credentials } from '../../chat/state/credentials';
import type { Person } from '../../chat/state/people';
import type { EventRun } from '../../chat/values/events';
import { storedDetails } from '../../chat/values/notified';
import { isPagerService } from '../../chat/values/outbox';
import { DELETED_TEXT, EXPIRED_FIELDS, EXPIRED_TEXT } from '../../chat/values/retention';
import { clipped, Texts } from '../../chat/values/text';
import type { DueNotification } from '../../protocol/wire/outbox';
import type { ServerContext } from '../state/context';
import { presentViewOf } from '../state/delivery';
import type { Chosen } from './backlog';
import { endedNotification, isLost, KINDS, type QueuedKind } from './due';
import { asPage, pageFactsOf } from './pages';

/** A message's text is truncated to this many UTF-16 code units before it is handed to a gateway. */
const MESSAGE_UNITS = 1000;
/** The text of a reminder's notification if its message is in a damaged file on this server. */
const UNREADABLE_TEXT = 'This message cannot be read right now.';

type ChatState = ServerContext['chat'];

/** Looks up the message of a queued notification, with deleted content removed; undefined if it is gone or unreadable. */
export type MessageAt = (position: number) => EventRun | undefined;

/**
 * Builds the notification that was chosen for a contact method.
 * @param time the log's wall time
 * @returns undefined if its recipient has lost access to it while its messages were read from disk
 */
export function notificationOf(
  chat: ChatState,
  chosen: Chosen,
  messageAt: MessageAt,
  time: number,
): DueNotification | undefined {
  const { contact, method, due } = chosen;
  const { number: id, address, device, p256dh, auth, form } = method;
  const { key, number: person, nick } = chat.people.get(contact.person) as Person;
  const keys = isPushForm(form) ? { p256dh, auth, form } : undefined;
  const dismissal = { channel: channelOf(method), id, kind: 'dismissal', address, keys, person, nick } as const;
  // A pager's service needs a request for each page that is withdrawn.
  const isPager = isPagerService(dismissal.channel);
  if (due.type === 'withdraw')
    return { ...dismissal, messages: [], sent: [], ended: due.notifications.slice(0, isPager ? 1 : undefined) };
  const readable = due.notifications.filter(
    (one) => !isLost(chat, { person: key, device }, one, KINDS[due.kind].canEnd),
  );
  if (readable.length === 0) return undefined;

  const withTexts = !rulesOf(method).isReadByService || chat.table(MailService).of().withTexts;
  const found = readable.map((one) => ({ one, run: messageOf(chat, one, due.kind, messageAt) }));
  const announced = found.flatMap(({ one, run }) => (run ? { one, run: withTexts ? run : withoutText(run) } : []));
  // A device shows a message under the message's own position. A notification that an edit has caused has the edit's later
  // position, so it could never be withdrawn, and ends when it is sent.
  const ended = found.filter(({ one, run }) => run?.position !== one.position);
  const [first] = announced;
  const isAcknowledgeable = due.kind === 'page' || (due.kind === 'test' && isPager);
  return {
    ...dismissal,
    page:
      first && isAcknowledgeable
        ? pageFactsOf(chat, contact.person, id, messageAt(first.one.position) as EventRun, { withTexts, time })
        : undefined,
    kind: announced.length > 0 ? due.kind : 'dismissal',
    messages: announced.map(({ run }) => presentViewOf(run, key, chat)),
    sent: announced.map(({ one: { position, time } }) => ({ position, time })),
    ended: ended.map(({ one }) => endedNotification(chat, contact, one, 'quietly')),
  };
}

function withoutText(run: EventRun): EventRun {
  return { ...run, kind: 'message', texts: Texts.of(['']), details: undefined };
}

/** The message that a notification announces, with its text truncated; undefined if it is gone or unreadable. */
function messageOf(chat: ChatState, notification: QueuedNotification, kind: QueuedKind, messageAt: MessageAt) {
  const { position, time } = notification;
  const stored = messageAt(position);
  const isThere = stored && stored.position <= position && isPostedMessage(stored) && stored.kind !== 'deleted';
  const run = isThere ? asPage(chat, stored) : kind === 'reminder' && reminderStandIn(chat, notification, stored);
  if (!run) return undefined;
  const texts = Texts.of([clipped(run.texts.at(0), MESSAGE_UNITS)]);
  // Give pages and reminders the notification's own time. The time is part of the notification's ID, and a browser
  // shows each ID only once, so a repeated page would otherwise not appear.
  const isTimed = kind === 'page' || kind === 'reminder';
  return { ...withUrgency(run, kind === 'page'), texts, ...(isTimed && { time }) };
}

/**
 * A placeholder for a reminder's message that has expired, was deleted or cannot be read. The reminder is still pushed,
 * with a text that says why the message is missing.
 */
function reminderStandIn(chat: ChatState, notification: QueuedNotification, stored: EventRun | undefined): EventRun {
  const { room, index, position } = notification;
  const text = !chat.keeps(notification) ? EXPIRED_TEXT : stored?.kind === 'deleted' ? DELETED_TEXT : UNREADABLE_TEXT;
  return { ...EXPIRED_FIELDS, kind: 'message', room, index, position, texts: Texts.of([text]) };
}

/**
 * Sets the `urgent` flag of a pushed message if the message pages this recipient, and clears it otherwise, because the
 * flag makes the device ring. The flag stored with the message is not enough: an alert may page somebody long after it
 * was posted.
 */
function withUrgency(run: EventRun, isUrgentPage: boolean): EventRun {
  const { urgent = false, ...others } = storedDetails(run);
  return urgent === isUrgentPage
    ? run
    : { ...run, details: JSON.stringify({ ...others, urgent: isUrgentPage || undefined }) };
}

/**
 * The transactional mails (invitations and address confirmations) that wait to be sent, oldest first.
 * @param now the log's monotonic clock
 */
export function dueTransactionalMails(chat: ChatState, now: number): readonly DueNotification[] {
  const waiting = chat.table(TransactionalMails).find('status', 'waiting');
  const due = waiting.filter((one) => isCurrent(chat, one, now)).sort((a, b) => a.id - b.id);
  return due.map(({ id, by, to: address, invitation: credential, room }) => {
    const invitee = chat.table(Credentials).get(String(credential))?.owner;
    const invitation = invitee ? { nick: chat.nickOf(invitee), room } : undefined;
    const { number: person, nick } = chat.people.get(by) as Person;
    const kind = invitation ? 'invitation' : 'code';
    return { channel: 'mail', id, kind, address, person, nick, messages: [], sent: [], ended: [], invitation };
  });
}
