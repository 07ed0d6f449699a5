/** Read markers: shared by all clients of a person, and invisible to others. */

import { type Command, toGroupCommands } from '../../../src/chat/api/commands';
import { ReadMarkers } from '../../../src/chat/features/notifications/read-markers';
import type { ChatMachine } from '../../../src/chat/machine';
import { TABLES } from '../../../src/chat/snapshot';
import { conversationKey } from '../../../src/chat/state/rooms';
import { FIRST_LIMITS } from '../../../src/chat/values/limits';
import { SchemaError } from '../../../src/lib/schema';
import { keyFor } from '../../support/people';
import { fullDigest } from './full-digest';
import { runQuery } from './queries';
import { ALICE, BOB, fromChunks, id, say, verdicts, World } from './world';

const LAPTOP = id(0xa2);

const read = (room: string, index: number): Command => ({ type: 'read', room, index });
const direct = (nick: string): Command => ({ type: 'say', room: `@${nick}`, text: 'psst', kind: 'message' });
const known = (state: ChatMachine, session = ALICE) =>
  runQuery(state, state.sessions.get(session)?.person ?? '', 'markers')?.map(({ room, index }) => [room, index]);

/** Creates a chat in which Alice has a second client. The lobby has three messages, and her conversation with Bob has one. */
function talked(): World {
  const world = World.withTwo();
  world.open(LAPTOP, '', { key: keyFor(ALICE) });
  world.does(BOB, say('lobby', 'one'), say('lobby', 'two'), say('lobby', 'three'), direct('alice'));
  return world;
}

function chunksOf(state: ChatMachine): unknown[] {
  const walk = state.beginSnapshot();
  const chunks: unknown[] = [];
  for (let chunk = walk.next(9); chunk !== undefined; chunk = walk.next(9)) chunks.push(chunk);
  return chunks;
}

test('a read marker is visible to all clients of its owner, and to nobody else', () => {
  const world = talked();
  const { position } = world.state;
  const done = world.does(ALICE, read('Lobby', 2), read('@bob', 1));
  expect(verdicts(done)).toEqual(['ok', 'ok']);
  expect([done.events, world.state.position]).toEqual([[], position]);
  for (const client of [ALICE, LAPTOP]) {
    expect(known(world.state, client)).toEqual([
      ['lobby', 2],
      ['@bob', 1],
    ]);
  }
  expect(known(world.state, BOB)).toEqual([]);
});

test('a read marker never moves backward', () => {
  const world = talked();
  world.does(ALICE, read('lobby', 2));
  const walk = world.state.table(ReadMarkers).rows();
  expect(verdicts(world.does(LAPTOP, read('lobby', 1), read('lobby', 2), read('lobby', 0)))).toEqual([
    'ok',
    'ok',
    'ok',
  ]);
  expect(world.state.table(ReadMarkers).rows()).toEqual(walk);
  world.does(LAPTOP, read('lobby', 3));
  expect(known(world.state)).toEqual([['lobby', 3]]);
});

test('a read marker beyond the last message, or in a room that the person is not in, is refused', () => {
  const world = talked();
  world.join(BOB, 'attic');
  const done = world.does(
    ALICE,
    read('lobby', 4),
    read('attic', 0),
    read('@al', 1),
    read('nowhere', 1),
    read('@me', 1),
  );
  expect(verdicts(done)).toEqual(['no-such-message', 'not-in-room', 'not-in-room', 'not-in-room', 'not-in-room']);
  // A client may not name a conversation by its internal storage key, so a read marker for that key is refused too.
  const key = conversationKey(keyFor(ALICE), keyFor(BOB));
  expect(verdicts(world.does(LAPTOP, read(key, 1)))).toEqual(['not-in-room']);
  expect(known(world.state)).toEqual([]);
});

test('a command with a repeated sequence number does not move the read marker', () => {
  const world = talked();
  world.does(ALICE, read('lobby', 1));
  const commands = toGroupCommands([read('lobby', 3)]);
  expect(verdicts(world.apply({ type: 'group', session: ALICE, firstSeq: 2, settled: 0, commands }))).toEqual(['ok']);
  expect(known(world.state)).toEqual([['lobby', 1]]);
});

test("read markers change the state's digest, and survive a snapshot", () => {
  const one = talked();
  const other = talked();
  one.does(ALICE, read('lobby', 1));
  other.does(ALICE, read('lobby', 2));
  expect(one.state.digest()).not.toBe(other.state.digest());
  one.does(BOB, read('@alice', 1));
  one.does(ALICE, read('@bob', 1));
  const restored = fromChunks(chunksOf(one.state));
  expect(restored.table(ReadMarkers).rows()).toEqual(one.state.table(ReadMarkers).rows());
  expect([ALICE, BOB].flatMap((one) => known(restored, one))).toHaveLength(3);
  expect(fullDigest(restored)).toBe(fullDigest(one.state));
  const changed = chunksOf(one.state) as unknown as [number, string, [string, [string, number]]][];
  (changed.find(([, kind]) => kind === 'markers')?.[2][1] ?? [])[1] = 0;
  expect(fullDigest(fromChunks(changed))).not.toBe(fullDigest(one.state));
});

test.each<[string, (row: [string, unknown[], ...unknown[]]) => void, string]>([
  [
    'a person twice',
    (row) => row.push(keyFor(ALICE), [], []),
    'the snapshot has two rows in markers with the same key',
  ],
  [
    'two markers for one room',
    ([, own]) => own.push('lobby', 2),
    `the snapshot has two read markers of ${keyFor(ALICE)} for the same room`,
  ],
  [
    'a marker past the last message',
    ([, own]) => own.splice(1, 1, 4),
    `the snapshot has a read marker of ${keyFor(ALICE)} beyond the last message of its room`,
  ],
  [
    'a marker for an unknown room',
    ([, own]) => own.splice(0, 1, 'attic'),
    `the snapshot has a read marker of ${keyFor(ALICE)} beyond the last message of its room`,
  ],
  ['a truncated marker', ([, own]) => own.push('attic'), 'read: not a list of at most 262144'],
])('a snapshot with %s is refused', (_, spoil, reason) => {
  const world = talked();
  world.does(ALICE, read('lobby', 1));
  const chunks = structuredClone(chunksOf(world.state)) as unknown as [number, unknown, unknown, number[]][];
  const row = chunks.find(([, kind]) => kind === 'markers')?.[2] as [string, unknown[], ...unknown[]];
  expect(row).toHaveLength(3);
  spoil(row);
  chunks[0]?.[3].splice(TABLES.indexOf(ReadMarkers), 1, row.length / 3);
  expect(() => fromChunks(chunks)).toThrow(new SchemaError(reason));
});

describe('however many read markers a person has,', () => {
  test('each marker is kept until the person leaves its room', () => {
    const world = talked();
    world.apply({ type: 'limits', limits: FIRST_LIMITS });
    const rooms = Array.from({ length: FIRST_LIMITS.roomsPerPerson - 1 }, (_, at) => `r${at}`);
    world.does(ALICE, read('lobby', 1), read('@bob', 1));
    for (const room of rooms) world.does(ALICE, { type: 'join', room }, say(room, 'hi'), read(room, 1));
    expect(known(fromChunks(chunksOf(world.state)))).toEqual(['lobby', ...rooms, '@bob'].map((room) => [room, 1]));
    world.does(ALICE, { type: 'leave', room: 'lobby', text: '' });
    expect(known(world.state)).toEqual([...rooms, '@bob'].map((room) => [room, 1]));
  });
});
