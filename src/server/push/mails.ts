/** Builds the mails for the gateway that sends them (ADR 82). next-push.ts decides when an e-mail address has a notification due. */

import { isCurrent, MailService, TransactionalMails } from '../../chat/features/notifications/mail-state';
import type { ContactMethod, PushNotification } from '../../chat/features/notifications/push';
import { isTest } from '../../chat/rules/notification-tests';
import { Credentials } from '../../chat/state/credentials';
import type { ChatState } from '../../chat/state/state';
import type { EventRun } from '../../chat/values/events';
import type { PersonKey } from '../../chat/values/ids';
import { Texts } from '../../chat/values/text';
import type { DueMail } from '../../protocol/wire/pushes';
import { presentViewOf } from '../state/delivery';
import { escalationIn, isLost } from './next-push';

const BLANK = { time: 0, messages: [], ended: [], invitee: '', room: '' };

export function kindOf(chat: ChatState, person: PersonKey, notification: PushNotification) {
  if (isTest(chat, person, notification)) return 'test';
  return escalationIn(chat, person, notification) ? 'call' : 'unread';
}

/**
 * Returns the notifications that go into the next mail, given the first notification that is due. All notifications of
 * unread messages are combined in one mail. A page (an urgent notification) or a test notification gets a mail of its
 * own.
 */
export function mailedWith(chat: ChatState, person: PersonKey, mailMethod: ContactMethod, first: PushNotification) {
  const isUnread = (one: PushNotification) => kindOf(chat, person, one) === 'unread';
  return isUnread(first) ? mailMethod.notifications.filter(isUnread) : [first];
}

/**
 * Builds a placeholder mail that removes obsolete notifications from an e-mail address's queue. Only a gateway's
 * report can change that queue, so the gateway is given a mail without messages, which it does not send but reports as
 * skipped.
 * @param ended the positions of the notifications to remove
 */
export function emptyMail(
  chat: ChatState,
  person: PersonKey,
  mailMethod: ContactMethod,
  ended: readonly number[],
): DueMail {
  return { ...BLANK, id: mailMethod.number, kind: 'unread', to: mailMethod.endpoint, nick: chat.nickOf(person), ended };
}

/**
 * Builds the mail for these notifications.
 * @param messageOf looks up a notification's message; undefined if it was deleted
 */
export function mailOf(
  chat: ChatState,
  person: PersonKey,
  mailMethod: ContactMethod,
  notifications: readonly PushNotification[],
  messageOf: (notification: PushNotification) => EventRun | undefined,
): DueMail {
  const { withTexts } = chat.table(MailService).of();
  // The person may have lost access to a room while its messages were read from disk.
  const readable = notifications.filter((one) => !isLost(chat, { person, device: mailMethod.device }, one));
  const messages = readable
    .flatMap((one) => messageOf(one) ?? [])
    .map((run) => (withTexts ? run : ({ ...run, kind: 'message', texts: Texts.of(['']), details: undefined } as const)))
    .map((run) => presentViewOf(run, person, chat));
  const first = notifications[0] as PushNotification;
  const ended = notifications.map(({ position }) => position);
  return {
    ...emptyMail(chat, person, mailMethod, ended),
    kind: kindOf(chat, person, first),
    time: first.time,
    messages,
  };
}

/**
 * The transactional mails (invitations and address confirmations) that wait to be sent, oldest first.
 * @param now the log's monotonic clock
 */
export function dueTransactionalMails(
  chat: ChatState,
  now: number,
  busy: readonly number[],
  max: number,
): readonly DueMail[] {
  const waiting = chat.table(TransactionalMails).find('status', 'waiting');
  const due = waiting.filter((one) => !busy.includes(one.id) && isCurrent(chat, one, now)).sort((a, b) => a.id - b.id);
  return due.slice(0, max).map(({ id, by, to, invitation, room }) => {
    const owner = chat.table(Credentials).get(String(invitation))?.owner;
    const [kind, invitee] = owner ? (['invitation', chat.nickOf(owner)] as const) : (['confirmation', ''] as const);
    return { ...BLANK, id, kind, to, nick: chat.nickOf(by), invitee, room };
  });
}
