/** Generates random chat events, with positions and indexes as the chat would assign them. */
import fc from 'fast-check';
import { ALL_MESSAGE_KINDS, type EventKind } from '../../../../src/chat/api/event-kinds';
import { type ChatEvent, type EventRun, eventsOf, lastPositionOf, runOf } from '../../../../src/chat/values/events';
import { Texts } from '../../../../src/chat/values/text';
import type { Page } from '../../../../src/store/history/reading';

const ALICE = '00000000000000aa';
const BOB = '00000000000000bb';
/** Room keys of different lengths, including a prefix of another key, and a conversation. */
export const ROOMS = ['lobby', 'lob', 'Ünï', `@${ALICE}${BOB}`];
/** The number of events in each log round. */
const ROUND_EVENTS = 7;
const KINDS: readonly EventKind[] = ['message', 'message', 'action', 'join', 'topic'];

type Runs = readonly [EventRun, ...EventRun[]];

export interface Happening {
  readonly room: number;
  readonly kind: number;
  readonly text: string;
}

/** Turns the descriptions into events, with positions and indexes as the chat would assign them. */
export function eventsFrom(happenings: readonly Happening[]): readonly ChatEvent[] {
  const messages = new Map<string, number>();
  return happenings.map(({ room: at, kind: kindAt, text }, offset) => {
    const room = ROOMS[at % ROOMS.length] as string;
    const isConversation = room.startsWith('@');
    const kind = isConversation ? 'message' : (KINDS[kindAt % KINDS.length] as EventKind);
    const index = (messages.get(room) ?? 0) + (kind === 'message' || kind === 'action' ? 1 : 0);
    messages.set(room, index);
    const common = {
      kind,
      position: offset + 1,
      round: Math.floor(offset / ROUND_EVENTS),
      time: 1000 + Math.floor(offset / ROUND_EVENTS),
      room,
      index,
      seq: offset + 1,
      text,
    };
    return isConversation
      ? { ...common, session: BOB, nick: 'bob', author: 2 }
      : { ...common, session: ALICE, nick: 'alice', author: 1_790_000_000_000 };
  });
}

/** Expands the runs of a history page into individual events. */
export function eventsIn({ runs, more }: Page): { readonly events: readonly ChatEvent[]; readonly more: boolean } {
  return { events: eventsOf(runs), more };
}

/** Merges consecutive messages with the same author, room, kind and round into runs, as the chat does. */
export function runsFrom(events: readonly ChatEvent[]): Runs {
  const runs: EventRun[] = [];
  for (const event of events) {
    const last = runs.at(-1);
    const { kind, room, round, index, position } = event;
    const goesOn =
      last &&
      last.nick === event.nick &&
      ALL_MESSAGE_KINDS.has(kind) &&
      last.kind === kind &&
      last.room === room &&
      last.round === round &&
      index > 0;
    const isNext = goesOn && position === last.position + last.texts.count && index === last.index + last.texts.count;
    if (isNext) runs[runs.length - 1] = { ...last, texts: Texts.concat([last.texts, runOf(event).texts]) };
    else runs.push(runOf(event));
  }
  return runs as unknown as Runs;
}

/** Returns whether this run (a batch of consecutive events) ends a history segment. Segments end after every `every` events. */
export function isTurn(run: EventRun, every: number): boolean {
  return Math.floor((run.position - 1) / every) < Math.floor(lastPositionOf(run) / every);
}

/** Generates message texts. Some are so long that a few of them fill a storage block, so that tests cover block boundaries. */
const text = fc.oneof(
  { arbitrary: fc.string({ maxLength: 12 }), weight: 15 },
  { arbitrary: fc.constantFrom('A'.repeat(3000), 'b'.repeat(20_000)), weight: 1 },
);
const happening = fc.record({ room: fc.nat(20), kind: fc.nat(20), text });
/** Repeats an event a few times, to produce runs of consecutive messages. */
const several = fc.tuple(happening, fc.constantFrom(1, 1, 2, 9)).map(([one, times]) => new Array(times).fill(one));
export const happenings: fc.Arbitrary<readonly Happening[]> = fc
  .array(several, { minLength: 1, maxLength: 100, size: 'max' })
  .map((all) => all.flat());
