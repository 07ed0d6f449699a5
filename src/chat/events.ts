/**
 * The results of a batch: events, which members of a room see, and the outcome of each command. Also runs of events.
 */
import { count, flag, type Of, optional, record, text } from '../lib/schema';
import type { Erasure } from './erasure';
import { type PersonKey, SessionId } from './ids';
import { Refusal } from './refusals';
import { Texts } from './text';

/**
 * kinds.ts adds the member `all`: the union of the events of all features. Features depend on this file, so it cannot import that
 * union. This way the compiler still checks the kind and the details of each event that a feature emits.
 */
// biome-ignore lint/suspicious/noEmptyInterface: only an interface can be extended by another file
export interface DeclaredEvents {}

/** An event without its author, place and time. */
export type Happening = (DeclaredEvents extends { readonly all: infer All } ? All : { readonly kind: string }) & {
  readonly text?: string;
  readonly target?: number | undefined;
};

/** One event in one room. Never changes. */
export interface ChatEvent {
  readonly kind: Happening['kind'] | 'unknown';
  /** Its number among all events of the log: 1, 2, 3, … without a gap. */
  readonly position: number;
  readonly round: number;
  /** Milliseconds since the epoch. Earlier than that of the previous event if most servers' clocks were put back. */
  readonly time: number;
  /** The room's name, or the key of a conversation (see rooms.ts). */
  readonly room: string;
  /** The number of a line in its room: 1, 2, 3, … without a gap. Other events have that of the line before them. */
  readonly index: number;
  /** The session that caused it; only zeros: none did. */
  readonly session: SessionId;
  readonly nick: string;
  /** The number of the person who did it; 0: nobody. If an operator did it to somebody, `nick` is that other person's. */
  readonly author: number;
  /** The sequence of the command that caused it; 0: no command did. */
  readonly seq: number;
  /** What somebody wrote: the line, topic, new nick or reason. */
  readonly text: string;
  /** The index of the earlier line of its room that it is about. */
  readonly target?: number | undefined;
  /** What its kind describes, encoded (kinds.ts). Wire and history do not look into it. */
  readonly details?: string | undefined;
  /** Only in what a client gets. It names a conversation for all of its people, whatever they are called. */
  readonly conversation?: number | undefined;
  /** Only in a line that a client gets from the history: what its author is called now, if that differs. */
  readonly nickNow?: string | undefined;
}

/**
 * Lines in a row of one person in one room and round, kept together because that is faster. The fields describe the
 * first line; position, index and sequence go up by one with each further line. Any other event is a run of one.
 */
export interface EventRun extends Omit<ChatEvent, 'text'> {
  readonly texts: Texts;
}

/**
 * The result of `count` commands with consecutive sequences: either all were applied, at consecutive positions, or
 * one was refused. A repeated command gets the same outcome again.
 */
export const Outcome = record({
  session: SessionId,
  firstSeq: count,
  count,
  /** The round in which they were first applied. */
  round: count,
  /** The position of the first command's event; if it caused none, the last position before it. */
  firstPosition: count,
  refusal: optional(Refusal),
});
export type Outcome = Of<typeof Outcome>;

/** A line of the history. `room`: its key. `author`: 0 if nobody wrote it. `isText`: it is a message, an action or a notice. */
export const CheckedMessage = record({
  room: text,
  index: count,
  position: count,
  author: count,
  isText: flag,
  isDeleted: flag,
});
export type CheckedMessage = Of<typeof CheckedMessage>;

/** A group that overtook earlier commands: none of it was applied. The session continues with `expectedSeq`. */
export interface Gap {
  readonly session: SessionId;
  readonly expectedSeq: number;
}

/** The result of an `Open`. */
export interface Opened {
  readonly session: SessionId;
  readonly server: number;
  readonly attachment: string;
  /** The client needs all events after this position, which may be in the same round. */
  readonly position: number;
  /** The nick that was asked for. */
  readonly nick: string;
  /** Why the session was not opened, or has ended in the same round. */
  readonly refusal?: Refusal;
}

/** A session that ended. */
export interface Closed {
  readonly session: SessionId;
  /** The reason that its client gets. */
  readonly refusal: Refusal;
}

/** All results of one round, in order. */
export interface Applied {
  readonly round: number;
  readonly time: number;
  readonly runs: readonly EventRun[];
  /** The people who get each run. Consecutive runs with the same people share one list object. */
  readonly audiences: readonly (readonly PersonKey[])[];
  readonly outcomes: readonly Outcome[];
  readonly gaps: readonly Gap[];
  /** Sessions with commands for which the round had no room. These have no outcome yet. */
  readonly deferred: ReadonlySet<SessionId>;
  /** Sessions with commands whose lines have to be looked up again. These have no outcome yet, and the client sends them again. */
  readonly stale: ReadonlySet<SessionId>;
  readonly work: { readonly total: number; readonly fanOut: ReadonlyMap<PersonKey, number> };
  readonly opened: readonly Opened[];
  readonly closed: readonly Closed[];
  /** People who came or went, or have another nick or away text; with the nick that they had before the round. */
  readonly changed: ReadonlyMap<PersonKey, string>;
  /** People who have changed the level of a room. All their devices are told. */
  readonly newLevels: ReadonlySet<PersonKey>;
  /** What has to be erased from the files now. */
  readonly erasure: Erasure | undefined;
}

// ---- Runs of events ------------------------------------------------------------------------------------------------

/** The position of the last event of a run. */
export function lastPositionOf({ position, texts }: Pick<EventRun, 'position' | 'texts'>): number {
  return position + texts.count - 1;
}

/** An event as a run of one. */
export function runOf({ text, ...event }: ChatEvent): EventRun {
  return { ...event, texts: Texts.of([text]) };
}

/** The single events of these runs. */
export function eventsOf(runs: readonly EventRun[]): readonly ChatEvent[] {
  const events: ChatEvent[] = [];
  for (const run of runs) {
    const texts = run.texts.toStrings();
    for (let offset = 0; offset < texts.length; offset += 1) events.push(eventOf(run, offset, texts[offset] as string));
  }
  return events;
}

/**
 * Part of a run.
 * @param from offset of the first event
 * @param to offset after the last
 */
export function sliceRun<Run extends EventRun>(run: Run, from: number, to: number): Run {
  if (from === 0 && to === run.texts.count) return run;
  const { position, index, seq, texts } = run;
  const moved = { position: position + from, index: index + from, seq: seq + from };
  return { ...run, ...moved, texts: texts.slice(from, to) };
}

/**
 * A run of lines, of which some are changed.
 * @param changeOf what changes in the line with this index; undefined: nothing
 * @returns the run itself, alone, if nothing changes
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
  const { kind, position, round, time, room, index, session, nick, author, seq, target, details, conversation } = run;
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
    conversation,
    nickNow: run.nickNow,
  };
}

/** Why a first operator is refused in the usual course of things. */
export const HAS_OPERATOR = 'this chat has an operator';
