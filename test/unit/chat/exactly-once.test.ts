/** Tests idempotency keys and event consumers, which ensure that a command takes effect once, whichever session sends it. */

import type { AnswerCommand, Command, CommandOf, Entry, PlainCommand } from '../../../src/chat/api/commands';
import { MAX_KEYS_OF_PERSON, UsedKeys } from '../../../src/chat/features/programs/exactly-once';
import { missedRanges } from '../../../src/chat/rules/visibility';
import { COMMAND_BYTES } from '../../../src/chat/rules/work-budget';
import { MAX_CONSUMERS } from '../../../src/chat/state/people';
import { conversationKey } from '../../../src/chat/state/rooms';
import { MAX_ANSWERS } from '../../../src/chat/values/limits';
import { decodeBatch, encodeBatch, encodeEntry } from '../../../src/protocol/wire/batch';
import { BlockWriter, runsOf } from '../../../src/store/history/block';
import { keyFor } from '../../support/people';
import { runQuery } from './queries';
import { ALICE, BOB, groupOf, id, restored, sweepDue, told, verdicts, World } from './world';

/** Another session of Bob's device. */
const COPY = id(0xb2);
const KEEP_MS = 60_000;
const hash = (number: number) => number.toString(16).padStart(32, '0');
const say = (text: string, room = 'lobby') => ({ type: 'say', room, text, kind: 'message' }) as const;

function once(command: PlainCommand, more: Partial<CommandOf<'once'>> = {}): Command {
  return { type: 'once', key: hash(1), request: hash(2), keepMs: KEEP_MS, command, ...more };
}

function advance(from: number, to: number, ...answers: readonly AnswerCommand[]): Command {
  return { type: 'advance', consumer: 'main', from, to, answers };
}

function scene(limits = {}): World {
  const world = World.withTwo(limits);
  world.open(COPY, '', { key: keyFor(BOB) });
  return world;
}

describe('an idempotency key', () => {
  test('makes a retry by the same person return the original log position, in any session and after a restart', () => {
    const world = scene();
    const [first] = world.does(BOB, once(say('deploy'))).events;
    expect(told(world.does(ALICE, once(say('mine'))))).toEqual(['message lobby alice: mine']);
    Object.assign(world, { state: restored(world.state) });
    const again = world.does(COPY, once(say('deploy')), once(say('other'), { request: hash(3) }));
    expect([again.events, verdicts(again), again.outcomes[0]?.firstPosition]).toEqual([
      [],
      ['ok', 'key-reused'],
      first?.position,
    ]);
  });

  test('is not used up by a command that is refused', () => {
    const world = scene();
    const post = once(say('hi', 'garden'));
    expect(verdicts(world.does(BOB, post, { type: 'join', room: 'garden' }, post, post))).toEqual([
      'not-in-room',
      'ok',
      'ok',
      'ok',
    ]);
    expect(world.state.roomNamed('garden')?.messages).toBe(1);
  });

  test('suppresses repeats of its command for the requested time, and is removed by a later periodic cleanup', () => {
    const world = scene({ sessionTtlMs: 1e9 });
    const postsAfter = (ms: number) => {
      world.timeMs += ms;
      return world.does(BOB, once(say('x'))).events.length;
    };
    expect([0, KEEP_MS, 1, 0].map(postsAfter)).toEqual([1, 0, 1, 0]);
    expect([1, 100].map((times) => sweepDue(world.state, world.timeMs + times * KEEP_MS))).toEqual([false, true]);
    world.sweep(100 * KEEP_MS);
    expect(world.state.table(UsedKeys).size).toBe(0);
  });

  test('is refused for anonymous users, because the stored key would outlive their account', () => {
    const world = scene({ sessions: 20 }).governedBy(ALICE, { anonymousUsers: true });
    world.open(id(0xc), 'anonymous', { anonymous: true });
    expect(verdicts(world.does(id(0xc), once({ type: 'join', room: 'lobby' })))).toEqual(['not-allowed']);
  });

  test('is removed by a periodic cleanup some time after it expires, or at once if its owner holds many keys', () => {
    const world = new World();
    const keys = world.state.table(UsedKeys);
    const use = (key: string, until: number) =>
      keys.put({ person: 'a', owner: 'a', key, request: '', position: 0, until });
    use('long', 1e9);
    use('short', 1);
    expect([2, 1e8].map((monotonicTime) => sweepDue(world.state, monotonicTime))).toEqual([false, true]);
    for (let at = 0; at < MAX_KEYS_OF_PERSON / 2; at += 1) use(`${at}`, 1);
    expect([1, 2].map((monotonicTime) => sweepDue(world.state, monotonicTime))).toEqual([false, true]);
    world.sweep(2);
    expect(keys.rows()).toMatchObject([{ key: 'long' }]);
  });
});

describe('an event consumer (a named log position that a program advances together with its replies)', () => {
  /** Bob's consumer is at position 2, and two messages of Alice follow. */
  function consuming(limits = {}): World {
    const world = scene(limits);
    world.does(BOB, { type: 'add-consumer', name: 'main' });
    world.does(ALICE, say('one'), say('two'));
    return world;
  }
  const positionIn = ({ state }: World) => runQuery(state, keyFor(BOB), 'consumers', { name: 'main' })?.[0]?.position;

  test('advances atomically with its replies, so that only one of two competing program instances gets its replies posted', () => {
    const world = consuming();
    const both = world.apply(
      world.group(COPY, advance(2, 3, say('a'), say('b'))),
      world.group(BOB, advance(2, 4, say('c'))),
    );
    expect([verdicts(both), both.events.map(({ text }) => text)]).toEqual([
      ['ok', 'consumer-moved'],
      ['a', 'b'],
    ]);
    world.does(BOB, { type: 'add-consumer', name: 'main' });
    expect(positionIn(Object.assign(world, { state: restored(world.state) }))).toBe(3);
  });

  test('still advances if one of its replies is refused, posts the other replies, and reports the refusal', () => {
    const world = consuming();
    const done = world.does(BOB, advance(2, 4, say('a'), say('lost', 'garden'), say('b')));
    expect([verdicts(done), done.events.map(({ text }) => text), positionIn(world)]).toEqual([
      ['not-in-room'],
      ['a', 'b'],
      4,
    ]);
  });

  test('can reply to a direct message by conversation ID, which survives nick changes and which outsiders cannot use', () => {
    const world = consuming();
    const key = conversationKey(keyFor(ALICE), keyFor(BOB));
    world.does(ALICE, { type: 'say', room: '@bob', text: 'hi', kind: 'message' }, { type: 'nick', nick: 'ann' });
    const room = `@#${world.state.roomsByKey.get(key)?.id}`;
    const answer = { type: 'say', room: room, text: 'secret', kind: 'message' } as const;
    world.open(id(0xc), 'alice');
    Object.assign(world, { state: restored(world.state) });
    const react = { type: 'react', room, index: 1, emoji: 'x', on: true } as const;
    expect(world.does(BOB, advance(2, 4, answer, react)).events).toMatchObject([{ room: key }, { room: key }]);
    expect(verdicts(world.does(id(0xc), answer, react))).toEqual(['no-such-nick', 'not-in-room']);
    expect(world.does(id(0xc), answer).outcomes).toMatchObject([
      { refusal: { message: expect.stringContaining('you have no direct message') } },
    ]);
  });

  test('cannot move backward or past the end of the log, or be moved by another person', () => {
    const world = consuming();
    const tried = world.apply(
      world.group(BOB, ...[1, 2, 5].map((to) => advance(2, to, say('x')))),
      world.group(ALICE, advance(2, 3, say('x'))),
    );
    expect([verdicts(tried), tried.events]).toEqual([
      ['bad-position', 'bad-position', 'bad-position', 'no-such-consumer'],
      [],
    ]);
    expect(runQuery(world.state, keyFor(ALICE), 'consumers')).toEqual([]);
  });

  test('counts toward a limit per person, and is deleted when its owner is removed', () => {
    const world = consuming({ sessionWindow: 64 }).governedBy(ALICE);
    const more = Array.from({ length: MAX_CONSUMERS }, (_, at) => ({ type: 'add-consumer', name: `c${at}` }) as const);
    expect(verdicts(world.does(BOB, ...more)).slice(-2)).toEqual(['ok', 'list-full']);
    expect(verdicts(world.does(BOB, { type: 'remove-consumer', name: 'main' }, ...more.slice(-1)))).toEqual([
      'ok',
      'ok',
    ]);
    world.does(ALICE, { type: 'remove-person', who: 'bob', text: '' });
    expect(runQuery(world.state, keyFor(BOB), 'consumers')).toEqual([]);
  });

  test('can still read the unprocessed events of a room that its owner has left in the meantime', () => {
    const world = consuming();
    world.does(COPY, { type: 'close' });
    world.does(BOB, { type: 'leave', room: 'lobby', text: '' }, { type: 'close' });
    world.open(BOB, 'bob');
    expect(missedRanges(world.state, keyFor(BOB), 2)).toEqual([{ room: 'lobby', from: 2, to: 5 }]);
  });

  test("uses as much of its owner's work budget for each reply as if the reply had been sent as a separate command", () => {
    const { work } = consuming().does(BOB, advance(2, 3, ...new Array(MAX_ANSWERS).fill(say('x', 'garden'))));
    expect(work.fanOut.get(keyFor(BOB))).toBe((MAX_ANSWERS - 1) * COMMAND_BYTES);
  });

  test('has all replies of one `advance` command stored in the history, although they share one sequence number', () => {
    const world = consuming();
    world.does(BOB, advance(2, 3, say('a'), say('b')), say('c'), say('d'));
    const writer = new BlockWriter();
    for (const run of world.runs) expect(writer.add(run)).toBeUndefined();
    const stored = runsOf(writer.block ?? expect.anything());
    expect(stored.slice(-3).map(({ seq, index, texts }) => [seq, index, texts.toStrings()])).toEqual([
      [3, 3, ['a']],
      [3, 4, ['b']],
      [4, 5, ['c', 'd']],
    ]);
  });
});

test('the decoder accepts the largest possible log entry that has commands nested in idempotent commands and in consumer replies', () => {
  const reply = { ...say('x'), tags: 'a=b', target: 1 };
  const share = {
    type: 'share',
    room: 'a',
    file: hash(1),
    name: '',
    text: '',
    width: 1,
    height: 1,
    target: 1,
    isLink: true,
  } as const;
  const commands = [once(share), ...new Array(127).fill(advance(1, 2, ...new Array(MAX_ANSWERS).fill(reply)))];
  const messages = new Array(128).fill({ room: 'a', index: 1, position: 1, author: 1, isText: true, isDeleted: false });
  const entry: Entry = { type: 'resolved', resolved: [], group: groupOf(BOB, 1, 0, commands), messages, erasedAt: 0 };
  expect(decodeBatch(encodeBatch({ time: 0, monotonicTime: 0 }, [encodeEntry(entry)]))).toMatchObject({
    entries: [{ type: 'resolved' }],
  });
});
