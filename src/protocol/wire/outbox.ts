/** The messages with which a gateway asks a server for the notifications to send (ADR 101). */

import { Address, MAX_NOTIFICATIONS, NOTIFIED_MESSAGE, PUSH_KEYS } from '../../chat/features/outbox/contact-methods';
import { NEW_NOTIFICATION, QueueEntry } from '../../chat/features/outbox/queue';
import { ChannelName, NotificationKind } from '../../chat/values/outbox';
import { count, flag, listOf, type Of, oneOf, optional, record, text, typed } from '../../lib/schema';
import { WireRuns } from './events';

/** A notification that a gateway is still sending. `person` is the numeric ID of its recipient. */
const InFlight = record({ channel: ChannelName, id: count, person: count });
export type InFlight = Of<typeof InFlight>;

/**
 * A gateway's poll. `after` is the log position up to which it has queued the notifications for new messages. `channels` are
 * those for which it takes notifications now.
 */
export const OutboxRequest = typed('outbox', {
  id: count,
  after: count,
  channels: listOf(ChannelName, 32),
  inFlight: listOf(InFlight, 1024),
});
export type OutboxRequest = Of<typeof OutboxRequest>;

/** A notification to withdraw. `room` is named as the recipient sees it. If `why` is 'quietly', a device need not be told. */
export const EndedNotification = record({
  ...NOTIFIED_MESSAGE,
  room: text,
  roomId: optional(count),
  why: oneOf(['read', 'deleted', 'other', 'quietly']),
});
export type EndedNotification = Of<typeof EndedNotification>;

/** The next notification for one address. */
const DueNotification = record({
  channel: ChannelName,
  /** The number of the contact method, or the ID of a transactional mail. */
  id: count,
  kind: NotificationKind,
  address: Address,
  /** Set for a push subscription. */
  keys: optional(record(PUSH_KEYS)),
  /** The recipient or, for a code or an invitation, the person who has asked for it. */
  person: count,
  nick: text,
  /** The messages to announce, as the recipient may see them. Only a digest has more than one. */
  messages: WireRuns,
  /** The entries of the contact method's queue that are announced, and those that are withdrawn. */
  sent: listOf(QueueEntry, MAX_NOTIFICATIONS),
  ended: listOf(EndedNotification, MAX_NOTIFICATIONS),
  /** The invited person's nick and first room, which go into the link. */
  invitation: optional(record({ nick: text, room: text })),
});
export type DueNotification = Of<typeof DueNotification>;

/** Which gateway sends a channel. `you` is the one that has asked. */
export const Sender = oneOf(['you', 'nobody', 'another']);

/** `problem` is why the channel's last sender has said that it cannot use the service; '' if it can. */
const ChannelStatus = record({ channel: ChannelName, sender: Sender, problem: text });
export type ChannelStatus = Of<typeof ChannelStatus>;

/** The fields of an answer that tell the push sender which notifications new messages cause. */
export const SCAN = {
  /** Whether anybody has a contact method. */
  isInUse: flag,
  /** The new notifications caused by events up to log position `through`. The gateway must write them to the log. */
  notifications: listOf(record(NEW_NOTIFICATION)),
  through: count,
  /** The log position up to which the log itself records that events have been checked for notifications. */
  saved: count,
};

export const OutboxAnswer = typed('outbox', {
  id: count,
  channels: listOf(ChannelStatus),
  ...SCAN,
  /** The notifications of the channels that this gateway sends, the most urgent first. */
  due: listOf(DueNotification),
  /** The delay before the next poll, unless `pushes-due` arrives earlier. */
  againMs: optional(count),
});
export type OutboxAnswer = Of<typeof OutboxAnswer>;

export function statusOf({ channels }: Pick<OutboxAnswer, 'channels'>, name: ChannelName): ChannelStatus {
  return channels.find(({ channel }) => channel === name) ?? { channel: name, sender: 'nobody', problem: '' };
}
