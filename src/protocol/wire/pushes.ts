/** The messages between a server and the gateway that sends push notifications, the *sender* (ADR 46). */
import {
  DESTINATION,
  MAX_NOTIFICATIONS,
  NEW_NOTIFICATION,
  NOTIFIED_MESSAGE,
} from '../../chat/features/notifications/push';
import { bytes, count, flag, listOf, type Of, oneOf, optional, record, text, typed } from '../../lib/schema';
import { WireRuns } from './events';

/** The maximum number of pushes that the sender has in flight. */
export const MAX_IN_FLIGHT = 512;

/**
 * A gateway's poll for push notifications to send. `after` is the log position up to which the gateway has processed
 * events. `busy` lists the pushes that it is still sending, encoded by `packBusy`.
 */
export const PushesRequest = typed('pushes', { id: count, after: count, busy: bytes });
export type PushesRequest = Of<typeof PushesRequest>;

/** The push subscriptions to which a notification is being sent right now. Maps the subscription's ID to its user's ID. */
export type Busy = ReadonlyMap<number, number>;
const NUMBER_BYTES = 8;

/** Packs the map into one binary field, because a client request may hold only a few msgpack values. */
export function packBusy(busy: Busy): Uint8Array {
  const view = new DataView(new ArrayBuffer(2 * NUMBER_BYTES * busy.size));
  for (const [at, number] of [...busy].flat().entries()) view.setFloat64(NUMBER_BYTES * at, number);
  return new Uint8Array(view.buffer);
}

export function unpackBusy(packed: Uint8Array): Busy {
  const view = new DataView(packed.buffer, packed.byteOffset, packed.length);
  const length = Math.min(MAX_IN_FLIGHT, Math.floor(packed.length / (2 * NUMBER_BYTES)));
  const numberAt = (at: number) => view.getFloat64(NUMBER_BYTES * at);
  return new Map(Array.from({ length }, (_, at) => [numberAt(2 * at), numberAt(2 * at + 1)]));
}

/** A notification to dismiss. `room` is named as the recipient sees it. If `why` is 'quietly', the device need not be told. */
const EndedNotification = record({
  ...NOTIFIED_MESSAGE,
  room: text,
  roomId: optional(count),
  why: oneOf(['read', 'deleted', 'other', 'quietly']),
});
export type EndedNotification = Of<typeof EndedNotification>;

/** The next push for a device: either a chat message to announce, or earlier notifications to dismiss (`ended`). */
const DuePush = record({
  subscription: count,
  ...DESTINATION,
  person: count,
  nick: text,
  message: WireRuns,
  ended: listOf(EndedNotification, MAX_NOTIFICATIONS),
  isReminder: optional(flag),
});
export type DuePush = Of<typeof DuePush>;

const ANSWER = {
  id: count,
  /** Which gateway is in charge of sending pushes. `you` is the one that asked, and only it gets notifications and pushes. */
  sender: oneOf(['you', 'nobody', 'another']),
  /** Whether any push subscription exists. */
  isInUse: flag,
  /** The new notifications caused by events up to log position `through`. The gateway must write them to the log. */
  notifications: listOf(record(NEW_NOTIFICATION)),
  through: count,
  /** The log position up to which the log itself records that events have been checked for notifications. */
  saved: count,
  pushes: listOf(DuePush),
  /** The delay before the next poll, unless `pushes-due` arrives earlier. */
  againMs: optional(count),
};
export const PushesAnswer = typed('pushes', ANSWER);
export type PushesAnswer = Of<typeof PushesAnswer>;

/** The maximum number of mails that the sender has in flight, besides its pushes. */
export const MAX_MAILS_IN_FLIGHT = 8;

/** Like `pushes`, from a gateway that has a mail server (ADR 82). `mailing`: the IDs of its mails in flight. */
export const MailsRequest = typed('mails', {
  id: count,
  after: count,
  busy: bytes,
  mailing: listOf(count, MAX_MAILS_IN_FLIGHT),
});
export type MailsRequest = Of<typeof MailsRequest>;

const DueMail = record({
  /** The ID of the recipient's contact method or, for a confirmation or an invitation, of that transactional mail. */
  id: count,
  kind: oneOf(['call', 'unread', 'test', 'confirmation', 'invitation']),
  to: text,
  /** The recipient's nick or, for a confirmation or an invitation, the nick of the person who requested it. */
  nick: text,
  /** For a mail that pages somebody (kind `call`): the time of the escalation step that caused it. */
  time: count,
  messages: WireRuns,
  /** The log positions of the pending notifications that are finished once this mail is sent. */
  ended: listOf(count, MAX_NOTIFICATIONS),
  /** For an invitation: the invited person's nick and first room, which go into the link. */
  invitee: text,
  room: text,
});
export type DueMail = Of<typeof DueMail>;

/** `hasMailer`: whether the sending gateway has a mail server. `problem`: the last problem that it reported with that server, or ''. */
export const MailsAnswer = typed('mails', { ...ANSWER, hasMailer: flag, problem: text, mails: listOf(DueMail) });
export type MailsAnswer = Of<typeof MailsAnswer>;
