/** Tests that several messages batched into one command have the same effect as when they are sent one by one. */

import fc from 'fast-check';
import { toGroupCommands } from '../../../src/chat/api/commands';
import type { Messages } from '../../../src/chat/features/messages/messages';
import type { ChatMachine } from '../../../src/chat/machine';
import { Texts } from '../../../src/chat/values/text';
import { ALICE, BOB, type Done, say, verdicts, World } from './world';

const text = fc.oneof(
  { arbitrary: fc.constantFrom('tea', 'a\tb\nc', 'x'.repeat(100)), weight: 6 },
  {
    arbitrary: fc.constantFrom('', ' \n', '\u00a0\u3000', 'a bell \u0007', 'x'.repeat(101), '日本', '\ufeff', '\u007f'),
    weight: 2,
  },
  { arbitrary: fc.string({ unit: 'binary', maxLength: 40 }), weight: 1 },
);

interface Case {
  readonly texts: readonly string[];
  readonly room: string;
  readonly before: 'nothing' | 'muted' | 'short';
  /** How many of the messages the state has already applied before the test, so that sending them again is a retry. */
  readonly repeated: number;
}

const cases: fc.Arbitrary<Case> = fc.record({
  texts: fc.array(text, { minLength: 1, maxLength: 90, size: 'max' }),
  room: fc.constantFrom('lobby', 'lobby', 'Lobby', 'nowhere', ''),
  before: fc.constantFrom('nothing', 'nothing', 'muted', 'short'),
  repeated: fc.nat(5),
});

/** A world in which Bob, who is not an admin, is about to post. */
function worldOf({ before }: Case): World {
  const world = World.withTwo().governedBy(ALICE);
  if (before === 'muted') world.does(ALICE, { type: 'mute', who: 'bob', on: true, text: '' });
  if (before === 'short') world.does(ALICE, { type: 'retain', room: 'lobby', ageMs: 10, confirmed: true });
  return world;
}

function bobs(world: World, texts: readonly string[], room: string, firstSeq: number): Done {
  const messages: Messages = { type: 'messages', room, texts: Texts.of(texts), kind: 'message' };
  return world.apply({ type: 'group', session: BOB, firstSeq, settled: 0, commands: [messages] });
}

/** Returns the parts of the state that the test compares, such as the lobby and Bob's last sequence number. */
function after({ roomsByKey, sessions, position }: ChatMachine) {
  const room = roomsByKey.get('lobby');
  return { room, position, lastSeq: sessions.get(BOB)?.lastSeq };
}

test('messages batched into one command have the same effect as messages sent one by one', async () => {
  await fc.assert(
    fc.property(cases, (one) => {
      const { texts, room, repeated } = one;
      const together = worldOf(one);
      const alone = worldOf(one);
      const known = texts.slice(0, repeated);
      if (known.length > 0) bobs(together, known, room, 2);
      const all = bobs(together, texts, room, 2);
      const each = texts.map((said, at) => bobs(alone, [said], room, 2 + at));
      expect(verdicts(all)).toEqual(each.flatMap(verdicts));
      const told = ({ texts: _, round, ...event }: Record<string, unknown>) => event;
      const news = all.events;
      const seqs = new Set(all.events.map(({ seq }) => seq));
      expect(news.map((event) => told({ ...event }))).toEqual(
        each.flatMap(({ events }) => events.filter(({ seq }) => seqs.has(seq)).map((event) => told({ ...event }))),
      );
      expect(news.length).toBe(
        verdicts(all)
          .slice(known.length)
          .filter((verdict) => verdict === 'ok').length,
      );
      expect(after(together.state)).toEqual(after(alone.state));
    }),
    { numRuns: 75 },
  );
});

test('consecutive accepted messages share one stored result record, whereas each refused message gets a separate record', () => {
  const world = World.withTwo();
  const { outcomes, events } = bobs(world, ['a', 'b', '', 'c'], 'lobby', 2);
  expect(outcomes).toMatchObject([
    { firstSeq: 2, count: 2, firstPosition: 3 },
    { firstSeq: 4, count: 1, refusal: { code: 'bad-text' } },
    { firstSeq: 5, count: 1, firstPosition: 5 },
  ]);
  expect(events.map(({ position, index, seq, text: said }) => [position, index, seq, said])).toEqual([
    [3, 1, 2, 'a'],
    [4, 2, 3, 'b'],
    [5, 3, 5, 'c'],
  ]);
});

test('events do not keep the bytes of refused or repeated messages in memory', () => {
  const world = World.withTwo({ textBytes: 60_000 });
  const refused = 'a bell \u0007'.repeat(5000);
  const messages = (texts: readonly string[]): Messages => {
    return { type: 'messages', room: 'lobby', texts: Texts.of(texts), kind: 'message' };
  };
  const group = { type: 'group', session: BOB, firstSeq: 2, settled: 0 } as const;
  const kept: number[] = [];
  for (const texts of [
    ['x', refused],
    ['x', refused, 'y'],
  ]) {
    const commands = [messages(texts)];
    const { runs } = world.state.apply(world.round + kept.length, {
      time: 0,
      monotonicTime: 0,
      entries: [{ ...group, commands }],
    });
    kept.push(...runs.map((run) => run.texts.bytes.buffer.byteLength));
  }
  expect(kept).toEqual([1, 1]);
});

test('batching messages keeps their order relative to other commands and actions', () => {
  const world = World.withTwo();
  const action = { type: 'say', room: 'lobby', text: 'waves', kind: 'action' } as const;
  const done = world.does(
    ALICE,
    say('lobby', 'a'),
    say('lobby', 'b'),
    action,
    { type: 'topic', room: 'lobby', text: 'out' },
    say('lobby', 'c'),
  );
  expect(done.events.map(({ kind, text: said, index }) => [kind, said, index])).toEqual([
    ['message', 'a', 1],
    ['message', 'b', 2],
    ['action', 'waves', 3],
    ['topic', 'out', 3],
    ['message', 'c', 4],
  ]);
});

test('a message with tags is not batched with others, even if the tags are empty', () => {
  const messages = [undefined, '', '', undefined].map(
    (tags) => ({ type: 'say', room: 'lobby', text: 'x', kind: 'message', tags }) as const,
  );
  expect(toGroupCommands(messages)).toHaveLength(4);
});
