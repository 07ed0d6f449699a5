import { type Command, type Entry, toGroupCommands } from '../../../src/chat/api/commands';
import { ChatMachine } from '../../../src/chat/machine';
import type { Chunk, SnapshotWalk } from '../../../src/chat/snapshot';
import { conversationKey } from '../../../src/chat/state/rooms';
import { Session } from '../../../src/chat/state/sessions';
import { SchemaError } from '../../../src/lib/schema';
import { keyFor, NOTHING_SEEN } from '../../support/people';
import { listMembers } from './queries';
import { everything } from './snapshot-log';
import { ALICE, BOB, fromChunks, id, say, verdicts, World } from './world';

const direct = (nick: string): Command => ({ type: 'say', room: `@${nick}`, text: 'psst', kind: 'message' });

function chunksOf(walk: SnapshotWalk, items: number): Chunk[] {
  const chunks: Chunk[] = [];
  for (let chunk = walk.next(items); chunk !== undefined; chunk = walk.next(items)) chunks.push(chunk);
  return chunks;
}

/** Creates a chat in which one session has thousands of stored command outcomes, and another session has only a few. */
function busy(): World {
  const world = World.withTwo({ sessionWindow: 4096 });
  world.does(BOB, say('nowhere', 'x'), direct('alice'), direct('bob'));
  for (let index = 0; index < 4000; index += 1) world.say(ALICE, 'lobby', 'x');
  return world;
}

describe('the chunks of a snapshot', () => {
  test('are a header, then chunks with at most the given number of items, then an end marker', () => {
    const world = World.withTwo();
    for (let number = 1; number <= 3; number += 1) world.open(id(number), `n${number}`);
    world.governedBy(ALICE).does(ALICE, { type: 'mute', who: 'n1', on: true, text: '' });
    const walk = world.state.beginSnapshot();
    const chunks = chunksOf(walk, 2) as unknown as [number, string, readonly unknown[]][];
    expect(chunks.map(([number, kind]) => [number, kind])).toEqual([
      [0, 16],
      [1, 'people'],
      [2, 'people'],
      [3, 'people'],
      [4, 'sessions'],
      [5, 'sessions'],
      [6, 'sessions'],
      [7, 'rooms'],
      ...[8, 9, 10].map((at) => [at, 'credentials']),
      [11, 'lastCredential'],
      [12, 'end'],
    ]);
    expect([4, 5, 6].map((at) => (chunks[at]?.[2].length ?? 0) / Session.width)).toEqual([2, 2, 1]);
    expect(walk.next(2)).toBeUndefined();
  });

  test('have fewer items if the items are large, but always at least one item', () => {
    const { state } = busy();
    const sessions = chunksOf(state.beginSnapshot(), 100).filter(([, kind]) => kind === 'sessions');
    expect(sessions.map(([, , row]) => (row as unknown[]).length / Session.width)).toEqual([1, 1]);
    expect(chunksOf(state.beginSnapshot(), 0)).toHaveLength(state.tables.reduce((sum, { size }) => sum + size, 2));
  });

  test('of an empty state restore to an empty state', () => {
    const state = new ChatMachine();
    const restored = fromChunks(chunksOf(state.beginSnapshot(), 9));
    expect([restored.logId, restored.digest()]).toEqual(['', state.digest()]);
  });
});

describe('a restored state', () => {
  test('gives a repeated command its original outcome', () => {
    const world = busy();
    const repeat = (state: ChatMachine) => {
      const commands = [direct('x'), direct('x'), direct('x'), direct('x')];
      const { outcomes } = state.apply(world.round, {
        time: world.timeMs,
        monotonicTime: world.timeMs,
        entries: [{ type: 'group', session: BOB, firstSeq: 1, settled: 0, commands: toGroupCommands(commands) }],
      });
      return outcomes;
    };
    const restored = fromChunks(chunksOf(world.state.beginSnapshot(), 9));
    const outcomes = repeat(restored);
    expect(outcomes).toEqual(repeat(world.state));
    expect(outcomes.map(({ refusal }) => refusal?.code)).toEqual([undefined, 'not-in-room', undefined]);
  });

  test('has the same error messages as the original, because truncating a name in an error never splits a character', () => {
    const world = World.withTwo();
    const { outcomes } = world.does(
      ALICE,
      direct(`x${'\u{1f600}'.repeat(80)}`),
      say(`y${'\u{1f600}'.repeat(80)}`, 'z'),
    );
    const messages = outcomes.map(({ refusal }) => refusal?.message ?? '');
    expect(messages.map((message) => Buffer.from(message).toString())).toEqual(messages);
    expect(messages[0]).toContain(`x${'\u{1f600}'.repeat(63)}`);
    expect(messages[0]).not.toContain('\u{1f600}'.repeat(64));
  });

  test("lists a room's members in the order in which they joined it, not in the order of their first sessions", () => {
    const world = World.withTwo();
    world.does(ALICE, { type: 'leave', room: 'lobby', text: '' }, { type: 'join', room: 'lobby' });
    const restored = fromChunks(chunksOf(world.state.beginSnapshot(), 9));
    expect(listMembers(restored, 'lobby').map(({ name }) => name)).toEqual(['bob', 'alice']);
  });

  test("has each direct conversation exactly once, including a person's conversation with themselves", () => {
    const world = World.withTwo();
    world.does(ALICE, direct('bob'), direct('alice'), direct('bob'));
    const alice = keyFor(ALICE);
    const bob = keyFor(BOB);
    const keys = [conversationKey(bob, alice), conversationKey(alice, alice)];
    const restored = fromChunks(chunksOf(world.state.beginSnapshot(), 9));
    for (const state of [world.state, restored]) {
      expect([state.conversations(alice), state.conversations(bob)]).toEqual([keys, [keys[0]]]);
      expect(state.conversations(keyFor(id(7)))).toEqual([]);
    }
  });

  test('shares no objects with the original', () => {
    const world = World.withTwo();
    const before = everything(world.state);
    const restored = fromChunks(chunksOf(world.state.beginSnapshot(), 9));
    const entries: Entry[] = [
      { type: 'group', session: ALICE, firstSeq: 2, settled: 0, commands: toGroupCommands([say('lobby', 'x')]) },
    ];
    restored.apply(world.round, { time: 0, monotonicTime: 0, entries });
    expect(everything(world.state)).toEqual(before);
  });
});

describe('a snapshot is refused, with the reason, if it has', () => {
  const whole = chunksOf(busy().state.beginSnapshot(), 1);
  const field = (at: readonly number[], value: unknown) => (chunks: unknown[]) => {
    let list = chunks;
    for (const index of at.slice(0, -1)) {
      list[index] = [...(list[index] as unknown[])];
      list = list[index] as unknown[];
    }
    list[at.at(-1) as number] = value;
  };

  const OUT = 'of the snapshot is missing or out of place';
  const NO_COUNT = 'not a whole number from 0 to 9007199254740991';
  test.each<[string, (chunks: unknown[]) => void, string]>([
    ['no chunks', (chunks) => chunks.splice(0), 'the snapshot is truncated: its end marker is missing'],
    ['no end marker', (chunks) => chunks.pop(), 'the snapshot is truncated: its end marker is missing'],
    ['no header', (chunks) => chunks.shift(), `chunk 0 ${OUT}`],
    ['a missing chunk', (chunks) => chunks.splice(2, 1), `chunk 2 ${OUT}`],
    ['a chunk twice', (chunks) => chunks.splice(2, 0, chunks[1]), `chunk 2 ${OUT}`],
    [
      'two headers',
      (chunks) => chunks.splice(1, 0, [1, ...(chunks[0] as []).slice(1)]),
      'chunk 1 of the snapshot is of an unknown kind',
    ],
    ['data after the end', (chunks) => chunks.push([12, 'end']), `chunk 12 ${OUT}`],
    ['another version', field([0, 1], 3), 'the snapshot has version 3, not 16'],
    ['a wrong row count', field([0, 3, 1], 3), 'the snapshot has 2 sessions, not 3'],
    ['an unknown chunk kind', field([1, 1], 'nicks'), 'chunk 1 of the snapshot is of an unknown kind'],
    ['a malformed chunk', field([3], 'text'), `chunk 3 ${OUT}`],
    ['an invalid chunk number', field([1, 0], 'one'), `chunk 1 ${OUT}`],
    ['an extra field', field([0, 2, 41], 0), 'the head: 42 values, not 41'],
    ['a missing row count', field([0, 3, 3], undefined), `counts: ${NO_COUNT}`],
    ['a non-numeric limit', field([0, 2, 5], ''), `textBytes: ${NO_COUNT}`],
    ['a negative number', field([0, 2, 1], -1), `position: ${NO_COUNT}`],
    ['a truncated epoch', field([0, 2, 25], ['a']), 'epochs: not a list of at most 262144'],
    ['an unknown access mode', field([0, 2, 26], 7), 'mode: unknown kind'],
    ['a malformed key list', field([0, 2, 28], 'alice'), 'unlimited: not a list of at most 2000'],
    ['a person twice', field([2, 2, 0], keyFor(ALICE)), 'the snapshot has two rows in people with the same key'],
    ['a nick twice', field([2, 2, 1], 'ALICE'), 'the snapshot has two rows in people with the same nick'],
    ['a non-string nick', field([1, 2, 1], 7), 'nick: not a text'],
    [
      'a device twice',
      field([9, 2, 8], keyFor(ALICE)),
      'the snapshot has two rows in credentials with the same publicKey',
    ],
    [
      'a credential without a person',
      field([9, 2, 2], keyFor(id(7))),
      'the snapshot has a credential of a person who does not exist',
    ],
    [
      'a code twice',
      (chunks) => {
        for (const at of [8, 9]) field([at, 2, 7], 'x')(chunks);
      },
      'the snapshot has two rows in credentials with the same hash',
    ],
    ['a truncated membership', field([1, 2, 14], ['lobby']), 'rooms: not a list of at most 262144'],
    ['a mistyped membership', field([1, 2, 14], [1, 2]), 'room: not a text'],
    [
      'an unknown room',
      field([1, 2, 14], ['attic', 1]),
      'the snapshot says that alice is in attic, which does not exist',
    ],
    ['a session twice', field([4, 2, 0], ALICE), 'the snapshot has two rows in sessions with the same key'],
    [
      'a session without a person',
      field([3, 2, 1], keyFor(id(7))),
      `session ${ALICE} in the snapshot belongs to a person who does not exist`,
    ],
    [
      'a session with a future log position',
      field([3, 2, 3], 99_999),
      `session ${ALICE} refers to a log position after the snapshot`,
    ],
    ['a non-boolean flag', field([3, 2, 7], 1), 'online: neither true nor false'],
    ['a fractional sequence number', field([3, 2, 8], 1.5), `lastSeq: ${NO_COUNT}`],
    [
      'a missing outcome',
      field([3, 2, 8], 4002),
      `the snapshot lacks the outcomes of some commands of session ${ALICE}`,
    ],
    [
      'a hole in the outcomes',
      field([4, 2, 11, 1], 2),
      `the snapshot lacks the outcomes of some commands of session ${BOB}`,
    ],
    ['a room twice', field([6, 2, 0], 'lobby'), 'the snapshot has two rows in rooms with the same key'],
    [
      'a duplicate room name',
      (chunks) => ['Lobby', 'attic'].forEach((name, at) => void field([6, 2, 1 - at], name)(chunks)),
      'the snapshot has two rows in rooms with the same name',
    ],
    ['a future room position', field([5, 2, 4], 99_999), 'room lobby refers to a log position after the snapshot'],
    ['no retention floor', field([5, 2, 7], []), `position: ${NO_COUNT}`],
  ])('this defect: %s', (_, spoil, reason) => {
    const chunks: unknown[] = [...whole];
    expect(chunks).toHaveLength(12);
    spoil(chunks);
    expect(() => fromChunks(chunks)).toThrow(new SchemaError(reason));
  });
});

describe('a state change that emits no event', () => {
  const alone = () => {
    const world = new World();
    world.open(ALICE, 'alice');
    return world;
  };

  test.each<[string, Entry]>([
    ['a session keep-alive', { type: 'touch', server: 1, sessions: [ALICE] }],
    ['going offline', { type: 'unassign', session: ALICE, assignment: `${ALICE}-1` }],
    ['a nick change', does({ type: 'nick', nick: 'al' })],
    ['an away status', does({ type: 'away', text: 'lunch' })],
    ['closing a session', does({ type: 'close' })],
    ['a refusal', does(say('lobby', 'x'))],
    [
      'a move to another connection',
      {
        type: 'open',
        session: ALICE,
        key: keyFor(ALICE),
        device: 'laptop',
        code: '',
        nick: '',
        named: false,
        anonymous: false,
        server: 2,
        assignment: 'b',
        resume: true,
        ...NOTHING_SEEN,
      },
    ],
  ])('still changes the state digest: %s', (_, entry) => {
    const one = alone();
    const other = alone();
    expect(one.state.digest()).toBe(other.state.digest());
    one.timeMs = 5;
    other.timeMs = 5;
    expect(one.apply(entry).events).toEqual([]);
    other.apply();
    expect(one.state.digest()).not.toBe(other.state.digest());
  });

  test.each(['nick', 'away'] as const)('gives different digests for different %s values', (type) => {
    const one = alone();
    const other = alone();
    const command = (text: string): Command => (type === 'nick' ? { type, nick: text } : { type, text });
    expect(verdicts(one.does(ALICE, command('a')))).toEqual(verdicts(other.does(ALICE, command('b'))));
    expect(one.state.digest()).not.toBe(other.state.digest());
  });

  function does(command: Command): Entry {
    return { type: 'group', session: ALICE, firstSeq: 1, settled: 0, commands: toGroupCommands([command]) };
  }
});

test('only the state machine can change people, sessions and rooms', () => {
  const { state } = World.withTwo();
  const person = state.people.get(keyFor(ALICE));
  const session = state.sessions.get(ALICE);
  const room = state.roomsByKey.get('lobby');
  const attempts = () => {
    // @ts-expect-error: read-only
    if (person) person.nick = 'x';
    // @ts-expect-error: read-only
    person?.rooms.clear();
    // @ts-expect-error: read-only
    if (session) session.lastSeq = 1;
    // @ts-expect-error: read-only
    if (room) room.topic = 'x';
    // @ts-expect-error: read-only
    state.sessions.delete(ALICE);
    // @ts-expect-error: a read-only view cannot be used as the result of `edit`
    const edited: ReturnType<typeof state.edit> | undefined = session;
    // @ts-expect-error: a read-only view cannot be used as the result of `editRoom`
    const editedRoom: ReturnType<typeof state.editRoom> | undefined = room;
    // @ts-expect-error: a read-only view cannot be used as the result of `editPerson`
    const editedPerson: ReturnType<typeof state.editPerson> | undefined = person;
    return [edited, editedRoom, editedPerson];
  };
  expect(attempts).toBeInstanceOf(Function);
});

test('a snapshot still contains a room member who leaves while the snapshot is being written', () => {
  const world = World.withTwo();
  const walk = world.state.beginSnapshot();
  world.does(ALICE, { type: 'leave', room: 'lobby', text: '' });
  world.does(BOB, { type: 'leave', room: 'lobby', text: '' });
  const restored = fromChunks(chunksOf(walk, 9));
  expect(listMembers(restored, 'lobby').map(({ name }) => name)).toEqual(['alice', 'bob']);
});
