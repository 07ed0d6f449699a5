/**
 * How events are sent and stored. Consecutive messages by one author in the same room and round form a *run*, which has the
 * common fields once and one text per message. A hundred messages in a row thus need little more space than their texts. The
 * encoding is independent of chat features: a kind is a number, and its details are a string.
 */

import { ALL_MESSAGE_KINDS, EventKind } from '../../chat/api/event-kinds';
import type { ChatEvent } from '../../chat/values/events';
import { SessionId } from '../../chat/values/ids';
import { Texts, textsTo } from '../../chat/values/text';
import { checked, converted, count, countTo, listOf, type Of, record, SchemaError, text } from '../../lib/schema';

/** The maximum number of events in a run: consecutive events that are encoded together because only their texts differ. */
export const MAX_RUN = 256 * 1024;

/** The number of the first event in a consecutive range. Bounded so that the last event's number is still a safe integer. */
export const runStart = countTo(Number.MAX_SAFE_INTEGER - MAX_RUN);

const EventTexts = textsTo(MAX_RUN);
const NOT_MESSAGES = 'only messages may be grouped into a run of several events';

/** An event in the form in which it is sent to one reader. For a direct conversation, `room` is `@` followed by the other person's nick. */
export type WireEvent = ChatEvent;

/** An optional number. Undefined is encoded as 0. */
const maybeCount = converted(
  count,
  (value) => value || undefined,
  (value) => value ?? 0,
);
/** An optional string. Undefined is encoded as ''. */
const maybeText = converted(
  text,
  (value) => value || undefined,
  (value) => value ?? '',
);

/**
 * Consecutive events that share all fields but their text. `seq`, `position` and `index` are those of the first event, and go
 * up by one.
 */
const WireRun = checked(
  record({
    kind: EventKind,
    room: text,
    session: SessionId,
    nick: text,
    round: count,
    time: count,
    seq: runStart,
    position: runStart,
    index: runStart,
    texts: EventTexts,
    author: count,
    target: maybeCount,
    details: maybeText,
    roomId: maybeCount,
    nickNow: maybeText,
  }),
  ({ kind, texts }) => texts.count === 1 || ALL_MESSAGE_KINDS.has(kind),
  NOT_MESSAGES,
);
export type WireRun = Of<typeof WireRun>;

/** Decodes a run (consecutive events with shared fields). This hot path takes a quarter less time than `WireRun.read`. */
function readRun(row: readonly unknown[], at: number, name: string): WireRun {
  const kind = EventKind.read(row, at, 'kind');
  const texts = EventTexts.read(row, at + 9, 'texts');
  if (texts.count > 1 && !ALL_MESSAGE_KINDS.has(kind)) throw new SchemaError(`${name}: ${NOT_MESSAGES}`);
  return {
    kind,
    room: text.read(row, at + 1, 'room'),
    session: SessionId.read(row, at + 2, 'session'),
    nick: text.read(row, at + 3, 'nick'),
    round: count.read(row, at + 4, 'round'),
    time: count.read(row, at + 5, 'time'),
    seq: runStart.read(row, at + 6, 'seq'),
    position: runStart.read(row, at + 7, 'position'),
    index: runStart.read(row, at + 8, 'index'),
    texts,
    author: count.read(row, at + 11, 'author'),
    target: count.read(row, at + 12, 'target') || undefined,
    details: text.read(row, at + 13, 'details') || undefined,
    roomId: count.read(row, at + 14, 'roomId') || undefined,
    nickNow: text.read(row, at + 15, 'nickNow') || undefined,
  };
}

/** A list of events, grouped into runs that store their shared fields once. Encoding merges adjacent runs where it can. */
export const WireRuns = converted(listOf({ ...WireRun, read: readRun }), (runs) => runs, mergeRuns);

/** Merges adjacent runs that have consecutive numbers and otherwise equal fields. */
function mergeRuns(runs: readonly WireRun[]): readonly WireRun[] {
  const merged: WireRun[] = [];
  let parts: Texts[] = [];
  const end = () => {
    const last = merged.at(-1);
    if (last && parts.length > 1) merged[merged.length - 1] = { ...last, texts: Texts.concat(parts) };
  };
  let last: WireRun | undefined;
  for (const run of runs) {
    if (last && continues(last, run)) parts.push(run.texts);
    else {
      end();
      merged.push(run);
      parts = [run.texts];
    }
    last = run;
  }
  end();
  return merged;
}

function continues(last: WireRun, next: WireRun): boolean {
  const { count: length } = last.texts;
  return (
    ALL_MESSAGE_KINDS.has(next.kind) &&
    next.position === last.position + length &&
    next.index === last.index + length &&
    next.seq === last.seq + length &&
    next.session === last.session &&
    next.room === last.room &&
    next.round === last.round &&
    next.kind === last.kind &&
    next.nick === last.nick &&
    next.author === last.author &&
    next.target === last.target &&
    next.details === last.details &&
    next.roomId === last.roomId &&
    next.nickNow === last.nickNow &&
    next.time === last.time
  );
}
