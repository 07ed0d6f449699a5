/** Converts the log's events to those that a client emits, and applies later events to a message. */

import { ALL_MESSAGE_KINDS, amended, decodeDetails, type EventKind } from '../../chat/api/event-kinds';
import type { PostKind } from '../../chat/features/messages/messages';
import { mapCard } from '../../chat/values/cards';
import { displayNameOf, type FullName } from '../../chat/values/display-names';
import { NO_KEYWORDS, OPEN_END } from '../../chat/values/mentions';
import { isConversation } from '../../chat/values/names';
import { rootOf } from '../../chat/values/replies';
import type { WireEvent } from '../../protocol/wire/events';
import type { MessageEvent, RoomEvent } from './events';

/** Converts a log event to a client event. undefined for a non-message event from a newer protocol version. */
export function eventOf(event: WireEvent): MessageEvent | RoomEvent | undefined {
  const converted = convert(event);
  // Keep the invisible `NO_KEYWORDS` markers in a bot's message that is still being streamed, because its next edit builds on this text.
  const hasMarks = converted?.text.includes(NO_KEYWORDS) && !converted.text.endsWith(OPEN_END);
  return converted && hasMarks ? { ...converted, ...withoutMarks(converted) } : converted;
}

/**
 * Removes the invisible `NO_KEYWORDS` markers, which only the servers need. They would corrupt a path or a code that
 * somebody copies from the message.
 */
function withoutMarks({ text, mentions, groups, cards }: Pick<MessageEvent, 'text' | 'mentions' | 'groups' | 'cards'>) {
  const unmarked = (part: string) => part.replaceAll(NO_KEYWORDS, '');
  return {
    text: unmarked(text),
    ...(cards && { cards: cards.map((card) => mapCard(card, unmarked)) }),
    ...(mentions && { mentions: moved(text, mentions) }),
    ...(groups && { groups: moved(text, groups) }),
  };
}

/** Adjusts the offsets of ranges in a text for the removal of its `NO_KEYWORDS` markers. */
function moved<Range extends { readonly from: number; readonly to: number }>(text: string, ranges: readonly Range[]) {
  let read = 0;
  let kept = 0;
  // Mentions are in the order of the text, so each call continues where the last one stopped.
  const upTo = (end: number) => {
    kept += text.slice(read, end).replaceAll(NO_KEYWORDS, '').length;
    read = end;
    return kept;
  };
  return ranges.map((range) => ({ ...range, from: upTo(range.from), to: upTo(range.to) }));
}

function convert(event: WireEvent): MessageEvent | RoomEvent | undefined {
  const { kind, position, room, index, round, nick, text, time, session, seq, target, roomId, nickNow } = event;
  const conversation = isConversation(room) && roomId;
  const author = event.author || undefined;
  const message: MessageEvent = {
    type: 'message',
    position,
    room,
    roomId,
    index,
    round,
    nick,
    author,
    text,
    time,
    session,
    seq,
  };
  if (kind === 'message' && event.details === undefined && !target && !conversation && !nickNow) return message;
  const details: FullName | undefined = decodeDetails(kind, event.details);
  const more = {
    ...details,
    ...(details?.fullName && { displayName: displayNameOf(nickNow ?? nick, details) }),
    ...(target && { target }),
    ...(conversation && { conversation }),
    ...(nickNow && { nickNow }),
  };
  if (kind === 'invitation') {
    return { ...message, ...more, text: `invites you to #${text}; /join ${text}`, action: true, invitation: text };
  }
  if (kind === 'deleted') return { ...message, ...more, deleted: true };
  if (ALL_MESSAGE_KINDS.has(kind)) return Object.assign(message, more, marksOf(kind));
  const roomEvent = {
    type: 'room-event',
    position,
    room,
    roomId,
    nick,
    author,
    event: kind,
    text,
    time,
    session,
    index,
  };
  return details && (Object.assign(roomEvent, more) as RoomEvent);
}

/** Updates a message with the later events that refer to it, such as edits, reactions and replies. */
export function withLater(message: MessageEvent, later: readonly WireEvent[]): MessageEvent {
  return later.reduce((result, one) => {
    const event = one.target === message.index ? eventOf(one) : undefined;
    return event ? amended(result, one.kind, event) : result;
  }, message);
}

/** Applies one later event of the same room to a message. Returns the same object if the event does not affect it. */
export function afterLater(message: MessageEvent, later: MessageEvent | RoomEvent): MessageEvent {
  if (later.type === 'room-event' && later.event === 'erased')
    return message.author === later.person && !message.deleted ? amended(message, 'delete', later) : message;
  if (later.type === 'room-event')
    return later.target === message.index ? amended(message, later.event, later) : message;
  if (rootOf(later) !== message.index || later.deleted) return message;
  return amended(message, 'reply', { ...later, ...{ replyIndex: later.index } });
}

/** Whether an event changes or deletes the text of earlier messages. */
export function changesText({ event }: RoomEvent): boolean {
  return event === 'edit' || event === 'delete' || event === 'erased';
}

/** The flags for a message of this kind. */
export function marksOf(kind: EventKind | PostKind): Pick<MessageEvent, 'action' | 'notice' | 'urgent'> {
  if (kind === 'urgent') return { urgent: true };
  return { ...(kind === 'action' && { action: true }), ...(kind === 'notice' && { notice: true }) };
}

/** The kind of a message, derived from its flags. The inverse of `marksOf`. */
export function kindOf({ action, notice, urgent }: Pick<MessageEvent, 'action' | 'notice' | 'urgent'>): PostKind {
  return urgent ? 'urgent' : action ? 'action' : notice ? 'notice' : 'message';
}
