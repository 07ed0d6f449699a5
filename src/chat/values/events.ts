/**
 * The results of applying a batch of commands: events, which a room's members see, and an outcome for each command. For
 * speed, consecutive messages of one person are stored together as a run (`EventRun`); the helpers here split and
 * expand runs.
 */

import { count, flag, type Of, optional, record, text } from '../../lib/schema';
import { SessionId } from './ids';
import { Refusal } from './refusals';
import { Texts } from './text';

/**
 * Extended by event-kinds.ts, through declaration merging, with `all`: the union of all features' events. This lets the compiler check
 * each emitted event. Importing the union here would be circular, because the features import this file.
 */
// biome-ignore lint/suspicious/noEmptyInterface: only an interface can be extended by another file
export interface DeclaredEvents {}

/** The content of an event (kind, text and details), before the author, room and time are added. */
export type Happening = (DeclaredEvents extends { readonly all: infer All } ? All : { readonly kind: string }) & {
  readonly text?: string;
  readonly target?: number | undefined;
};

/**
 * The round number given to messages that were imported from another chat system, and so never went through the log.
 */
export const IMPORT_ROUND = 0;

/** One event in one room. Immutable. */
export interface ChatEvent {
  readonly kind: Happening['kind'] | 'unknown';
  /** The event's number among all events of the log: 1, 2, 3, … without a gap. */
  readonly position: number;
  readonly round: number;
  /** Milliseconds since the epoch. May be earlier than the previous event's time if most servers' clocks were set back. */
  readonly time: number;
  /** The room's name, or the key of a conversation (see rooms.ts). */
  readonly room: string;
  /** A message's number in its room: 1, 2, 3, … without a gap. Any other event has the index of the preceding message. */
  readonly index: number;
  /** The session that caused the event; all zeros if none did. */
  readonly session: SessionId;
  readonly nick: string;
  /** The numeric account ID of the actor; 0 for nobody. If an admin or moderator acted on somebody, `nick` names the person affected. */
  readonly author: number;
  /** The sequence number of the command that caused the event; 0 if no command did. */
  readonly seq: number;
  /** The user-written text: a message, topic, new nick or reason. */
  readonly text: string;
  /** The index of the earlier message in the same room that the event refers to. */
  readonly target?: number | undefined;
  /** The fields specific to the event's kind, as JSON (event-kinds.ts). Opaque to the wire protocol and the history. */
  readonly details?: string | undefined;
  /** The permanent ID of the room or conversation. Set only in events sent to clients. */
  readonly roomId?: number | undefined;
  /** The author's current nick, if it differs from `nick`. Set only in messages that a client reads from the history. */
  readonly nickNow?: string | undefined;
}

/**
 * Consecutive messages of one person in one room and round, batched for speed. The fields describe the first message; position,
 * index and sequence number increase by one with each further message. Any other event is a run of length one.
 */
export interface EventRun extends Omit<ChatEvent, 'text'> {
  readonly texts: Texts;
}

/**
 * The result of `count` commands with consecutive sequence numbers: either all were applied, at consecutive positions, or a
 * single one was refused. A duplicate command gets the same outcome again.
 */
export const Outcome = record({
  session: SessionId,
  firstSeq: count,
  count,
  /** The round in which the commands were first applied. */
  round: count,
  /** The position of the first command's event; if it caused none, the last position before it. */
  firstPosition: count,
  refusal: optional(Refusal),
});
export type Outcome = Of<typeof Outcome>;

/**
 * What a server read from disk about the message that a command refers to. `room` is the room's key, `author` is 0 if there
 * is no account, and `isText` is true for the kinds `message`, `action` and `notice`.
 */
export const CheckedMessage = record({
  room: text,
  index: count,
  position: count,
  author: count,
  isText: flag,
  isDeleted: flag,
  /** The index of the thread's first message. Set only for a reply that is shown in its thread and not in the room. */
  threadRoot: optional(count),
});
export type CheckedMessage = Of<typeof CheckedMessage>;

// ---- Runs of events ------------------------------------------------------------------------------------------------

/** Returns the log position of the last event in a batch of events (`EventRun`). */
export function lastPositionOf({ position, texts }: Pick<EventRun, 'position' | 'texts'>): number {
  return position + texts.count - 1;
}

/** Wraps a single event in the batched form, `EventRun`. */
export function runOf({ text, ...event }: ChatEvent): EventRun {
  return Object.assign(event, { texts: Texts.of([text]) });
}

/** Expands batched events into individual ones. */
export function eventsOf(runs: readonly EventRun[]): readonly ChatEvent[] {
  const events: ChatEvent[] = [];
  for (const run of runs) {
    const texts = run.texts.toStrings();
    for (let offset = 0; offset < texts.length; offset += 1) events.push(eventOf(run, offset, texts[offset] as string));
  }
  return events;
}

/** Returns the part of a batch of events (`EventRun`) from offset `from` up to, but not including, offset `to`. */
export function sliceRun<Run extends EventRun>(run: Run, from: number, to: number): Run {
  if (from === 0 && to === run.texts.count) return run;
  const { position, index, seq, texts } = run;
  const moved = { position: position + from, index: index + from, seq: seq + from };
  return { ...run, ...moved, texts: texts.slice(from, to) };
}

/**
 * Splits a run of messages so that some of them can be changed.
 * @param changeOf returns the changes to the message with this index, or undefined for none
 * @returns a list with just the original run if nothing changes
 */
export function changeMessages(
  run: EventRun,
  changeOf: (index: number) => Partial<EventRun> | undefined,
): readonly EventRun[] {
  const { count } = run.texts;
  const parts: EventRun[] = [];
  let from = 0;
  for (let at = 0; at < count; at += 1) {
    const change = changeOf(run.index + at);
    if (!change) continue;
    if (from < at) parts.push(sliceRun(run, from, at));
    parts.push({ ...sliceRun(run, at, at + 1), ...change });
    from = at + 1;
  }
  return from < count ? [...parts, sliceRun(run, from, count)] : parts;
}

/** Copies field by field, which is much faster than spreading. */
function eventOf(run: EventRun, offset: number, text: string): ChatEvent {
  const { kind, position, round, time, room, index, session, nick, author, seq, target, details, roomId } = run;
  return {
    kind,
    position: position + offset,
    round,
    time,
    room,
    index: index + offset,
    session,
    nick,
    author,
    seq: seq + offset,
    text,
    target,
    details,
    roomId,
    nickNow: run.nickNow,
  };
}
