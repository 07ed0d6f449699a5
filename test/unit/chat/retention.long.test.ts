import fc from 'fast-check';
import type { Command } from '../../../src/chat/api/commands';
import { missedRanges } from '../../../src/chat/rules/visibility';
import { MAX_MARKS, unpackMarks } from '../../../src/chat/state/retention';
import { conversationKey } from '../../../src/chat/state/rooms';
import type { ChatEvent } from '../../../src/chat/values/events';
import { keyFor } from '../../support/people';
import { wasIn } from './queries';
import { ALICE, BOB, id, say, sweepDue, told, verdicts, World } from './world';

const LIMITS = { offlineAfterMs: 1e12, sessionTtlMs: 1e12, textBytes: 2000 };
const HOUR = 3_600_000;

function retain(room: string, ageMs: number): Command {
  return { type: 'retain', room, ageMs, confirmed: true };
}

/** Creates a chat in which the admin Alice and the member Bob are in the lobby. */
function governed(limits = {}): World {
  return World.withTwo(limits).governedBy(ALICE);
}

function roomOf(world: World, key = 'lobby') {
  const room = world.state.roomsByKey.get(key);
  if (!room) throw new Error(`no room ${key}`);
  return room;
}

/** The events of a room that are not deleted. */
function kept(world: World, key = 'lobby'): readonly ChatEvent[] {
  return world.history.filter((event) => event.room === key && world.state.keeps(event));
}

function messagesOf(events: readonly ChatEvent[]): number {
  return events.filter(({ kind }) => kind === 'message').length;
}

/** Posts messages, and lets `everyMs` pass after each. */
function talk(world: World, messages: number, everyMs = 1000): void {
  for (let index = 0; index < messages; index += 1) {
    world.say(ALICE, 'lobby', 'x');
    world.timeMs += everyMs;
  }
}

describe("setting a room's retention", () => {
  test.each<[number, string]>([
    [0, 'for ever'],
    [30 * 24 * HOUR, '30 days'],
    [24 * HOUR, '1 day'],
    [36 * HOUR, '36 hours'],
    [60_000, '1 minute'],
    [1500, '1500 milliseconds'],
  ])('to %j ms is announced in the room as "%s"', (ageMs, text) => {
    const world = governed();
    const [shown] = told(world.does(ALICE, retain('#Lobby', ageMs)));
    expect(shown).toBe(`retain lobby alice: ${text}`);
    expect(roomOf(world).retentionMs).toBe(ageMs);
  });

  test('is refused for a non-moderator if the room has moderators', () => {
    const world = governed(LIMITS);
    const before = roomOf(world).retentionMs;
    const applied = world.does(BOB, retain('lobby', 10_000), retain('lobby', 0));
    expect([verdicts(applied), applied.events]).toEqual([['missing-role', 'missing-role'], []]);
    expect(roomOf(world).retentionMs).toEqual(before);
  });

  test('is recorded in the audit room only if it gets shorter', () => {
    const world = governed();
    const done = world.does(ALICE, retain('lobby', 5000), retain('lobby', 9000));
    expect(told(done)).toEqual([
      'retain lobby alice: 5 seconds',
      'audit !audit alice: set retention of #lobby: 5 seconds (before: for ever)',
      'retain lobby alice: 9 seconds',
    ]);
  });

  test('without confirmation says how many messages it would delete, and deletes none', () => {
    const world = governed(LIMITS);
    talk(world, 20);
    const sendRequest = (ageMs: number) => {
      return world.does(ALICE, { ...retain('lobby', ageMs), confirmed: false } as Command).outcomes[0]?.refusal;
    };
    // This limit is long enough that it deletes nothing yet, so it needs no confirmation.
    expect(sendRequest(20_000)).toBeUndefined();
    talk(world, 20);
    world.sweep(0);
    expect(roomOf(world).floor.index).toBe(20);
    talk(world, 10);
    const message = 'this would delete 25 messages from before 2 January 1970 in #lobby';
    expect(sendRequest(5000)).toEqual({ code: 'deletes-messages', message });
    expect(roomOf(world).retentionMs).toBe(20_000);
    expect(verdicts(world.does(ALICE, retain('lobby', 5000)))).toEqual(['ok']);
    world.sweep(0);
    expect(roomOf(world).floor.index).toBe(45);
  });

  test.each([1, -1])('judges the age of messages correctly after clocks jumped %d days', (days) => {
    const world = governed(LIMITS);
    talk(world, 20);
    world.timeMs += 30 * 60_000;
    world.jumpMs = days * 24 * 3_600_000;
    const sendRequest = (ageMs: number) =>
      world.does(ALICE, { ...retain('lobby', ageMs), confirmed: false } as Command).outcomes[0]?.refusal?.code;
    expect(sendRequest(20 * 60_000)).toBe('deletes-messages');
    expect(sendRequest(40 * 60_000)).toBeUndefined();
  });

  test('is refused for a room that the sender is not in, and for direct conversations', () => {
    const world = governed();
    world.join(BOB, 'garden');
    world.does(ALICE, { type: 'say', room: '@bob', text: 'x', kind: 'message' });
    const before = roomOf(world, 'garden').retentionMs;
    const refused = world.does(
      ALICE,
      retain('garden', 1000),
      retain('nowhere', 0),
      retain('@bob', 0),
      retain(conversationKey(keyFor(ALICE), keyFor(BOB)), 1000),
    );
    expect(verdicts(refused)).toEqual(Array(4).fill('not-in-room'));
    expect(roomOf(world, 'garden').retentionMs).toBe(before);
  });

  test('takes effect at the next periodic cleanup, and only in that room', () => {
    const world = governed(LIMITS);
    world.join(ALICE, 'garden');
    talk(world, 20);
    world.does(ALICE, ...Array.from({ length: 20 }, () => say('garden', 'x')));
    world.does(ALICE, retain('lobby', 10_000));
    talk(world, 20);
    expect([messagesOf(kept(world)), sweepDue(world.state, world.timeMs)]).toEqual([40, true]);
    expect(world.sweep(0).events).toEqual([]);
    expect([messagesOf(kept(world)), sweepDue(world.state, world.timeMs)]).toEqual([10, false]);
    expect(roomOf(world).floor.index).toBe(30);
    expect(messagesOf(kept(world, 'garden'))).toBe(20);
  });

  test('does not bring deleted messages back, and without a limit deletes nothing more', () => {
    const world = governed(LIMITS);
    world.does(ALICE, retain('lobby', 5000));
    talk(world, 20);
    world.sweep(0);
    const { floor } = roomOf(world);
    expect(floor.index).toBe(15);
    world.does(ALICE, retain('lobby', 0));
    talk(world, 500);
    world.sweep(1e9);
    expect(roomOf(world).floor).toEqual(floor);
  });
});

describe('the warning about how many messages a new retention limit would delete', () => {
  const sendRequest = (world: World, ageMs: number) =>
    world.does(ALICE, { ...retain('lobby', ageMs), confirmed: false } as Command).outcomes[0]?.refusal?.message;

  test('says 7 messages if the room has 8 and only the newest will be kept', () => {
    const world = governed(LIMITS);
    talk(world, 8);
    expect(sendRequest(world, 1000)).toBe('this would delete 7 messages from before 2 January 1970 in #lobby');
    world.does(ALICE, retain('lobby', 1000));
    world.sweep(0);
    expect(kept(world).map(({ kind, index }) => `${kind} ${index}`)).toEqual(['message 8', 'retain 8']);
  });

  /** Counts the lobby's messages that are at most `ageMs` old, or all if it is 0. Unlike the state, the test knows every event's time. */
  function messagesWithin({ history, timeMs }: World, ageMs: number): number {
    return messagesOf(history.filter(({ room, time }) => room === 'lobby' && (ageMs === 0 || time >= timeMs - ageMs)));
  }

  const burst = (maxEntries: number) =>
    fc.record({
      ms: fc.constantFrom(0, 1000, 60_000, 5 * HOUR),
      messages: fc.integer({ min: 1, max: maxEntries }),
      room: fc.constantFrom('lobby', 'lobby', 'garden'),
      hasTopic: fc.boolean(),
    });
  const limits = fc.constantFrom(0, 500, 90_000, HOUR, 24 * HOUR);

  test.each([
    ['small', 4, 10],
    ['large', 4, 400],
  ])(
    'matches the number that is actually deleted in a %s room, both at once and in later periodic cleanups',
    async (what, maxEntries, maxLength) => {
      const bursts = (max: number) => fc.array(burst(maxEntries), { maxLength: max, size: 'max' });
      const property = fc.property(bursts(maxLength), limits, bursts(2), (earlier, wanted, afterwards) => {
        const world = governed(LIMITS);
        world.join(ALICE, 'garden');
        const play = ({ ms, messages, room, hasTopic }: (typeof earlier)[number]) => {
          world.does(ALICE, ...Array.from({ length: messages }, () => say(room, 'x')));
          if (hasTopic) world.does(ALICE, { type: 'topic', room, text: 'new' });
          world.timeMs += ms;
        };
        earlier.forEach(play);
        const before = messagesOf(kept(world));
        const message = sendRequest(world, wanted) ?? '';
        if (message !== '') world.does(ALICE, retain('lobby', wanted));
        world.sweep(0);
        const [now = 0, later = 0] = [/delete (\d+) message/, /later \D*(\d+)/].map((at) =>
          Number(at.exec(message)?.[1] ?? 0),
        );
        expect(messagesOf(kept(world))).toBe(before - now);
        const beyond = () => messagesOf(kept(world)) - messagesWithin(world, wanted);
        const isExact = what === 'small';
        expect(beyond()).toBeGreaterThanOrEqual(0);
        expect(beyond()).toBeLessThanOrEqual(later);
        if (isExact) expect(later).toBe(0);
        for (const one of afterwards) {
          play(one);
          world.sweep(0);
          expect(isExact ? beyond() : Math.min(0, beyond())).toBe(0);
        }
      });
      await fc.assert(property, { numRuns: what === 'small' ? 60 : 20 });
    },
  );
});

test('without a retention limit nothing is deleted, and the retention bookkeeping stays bounded', () => {
  const world = governed(LIMITS);
  talk(world, 6000, 60_000);
  expect(sweepDue(world.state, world.timeMs + 1e11)).toBe(false);
  world.sweep(1e11);
  expect(roomOf(world).floor.position).toBe(0);
  expect(unpackMarks(roomOf(world).marks)).toHaveLength(MAX_MARKS);
});

test('soon after a retention limit is set on a long history, the room keeps at most about 3% more messages than the limit allows', () => {
  for (const wanted of [200, 2000]) {
    const world = governed(LIMITS);
    talk(world, 4000, 60_000);
    world.does(ALICE, retain('lobby', wanted * 60_000));
    world.sweep(0);
    const first = messagesOf(kept(world));
    expect(first).toBeGreaterThanOrEqual(wanted - 3);
    expect(first).toBeLessThanOrEqual(1.3 * wanted + 64);
    talk(world, wanted + 200, 60_000);
    world.sweep(0);
    expect(messagesOf(kept(world))).toBeLessThanOrEqual((1 + 1 / 31) * wanted + 3);
  }
});

test('an inactive room is emptied once its messages exceed the retention age', () => {
  const world = governed(LIMITS);
  talk(world, 3, 0);
  world.does(ALICE, retain('lobby', HOUR));
  world.sweep(HOUR);
  expect(kept(world)).toHaveLength(6);
  world.sweep(1);
  expect(kept(world)).toHaveLength(0);
  expect([unpackMarks(roomOf(world).marks), roomOf(world).floor.position]).toEqual([[], roomOf(world).lastPosition]);
  talk(world, 1);
  expect(kept(world)).toHaveLength(1);
});

test('retention deletes expired messages from before a long silence, and keeps the newer ones after it', () => {
  const world = governed(LIMITS);
  world.does(ALICE, retain('lobby', 100 * HOUR));
  talk(world, 2);
  world.timeMs += 90 * HOUR;
  talk(world, 2);
  world.sweep(11 * HOUR);
  expect(messagesOf(kept(world))).toBe(2);
});

test('nobody can read deleted events', () => {
  const world = governed(LIMITS);
  world.does(ALICE, retain('lobby', 5000));
  talk(world, 20);
  world.join(BOB, 'garden');
  world.sweep(0);
  const { floor, lastPosition } = roomOf(world);
  expect(floor.position).toBeGreaterThan(0);
  const bob = keyFor(BOB);
  expect(wasIn(world.state, bob, 'lobby', floor.position)).toBe(false);
  expect(wasIn(world.state, bob, 'lobby', floor.position + 1)).toBe(true);
  const [place] = missedRanges(world.state, bob, 0);
  expect(place).toEqual({ room: 'lobby', from: floor.position + 1, to: Number.MAX_SAFE_INTEGER });
  expect(missedRanges(world.state, bob, lastPosition).map(({ room }) => room)).toEqual(['garden']);
  world.does(ALICE, retain('lobby', 1));
  world.sweep(2);
  expect(missedRanges(world.state, bob, 0).map(({ room }) => room)).toEqual(['garden']);
});

describe('the log ranges that a person has missed', () => {
  test('cover current rooms, former rooms and conversations with events after the given position', () => {
    const world = governed();
    world.does(BOB, { type: 'leave', room: 'lobby', text: '' });
    const left = world.state.position;
    world.does(ALICE, say('lobby', 'unheard'), { type: 'say', room: '@bob', text: 'x', kind: 'message' });
    world.join(BOB, 'garden');
    const bob = keyFor(BOB);
    const conversation = conversationKey(keyFor(ALICE), keyFor(BOB));
    const all = missedRanges(world.state, bob, 0);
    expect(all.map(({ room, to }) => [room, to])).toEqual([
      ['garden', Number.MAX_SAFE_INTEGER],
      ['lobby', left],
      [conversation, Number.MAX_SAFE_INTEGER],
    ]);
    expect(missedRanges(world.state, bob, left).map(({ room }) => room)).toEqual(['garden', conversation]);
    expect(missedRanges(world.state, bob, world.state.position)).toEqual([]);
    expect(missedRanges(world.state, keyFor(id(77)), 0)).toEqual([]);
  });
});

describe('a retention limit', () => {
  const steps = fc.array(
    fc.record({
      ms: fc.constantFrom(0, 0, 1, 50, 3000),
      messages: fc.integer({ min: 1, max: 3 }),
      sweep: fc.boolean(),
    }),
    { minLength: 150, maxLength: 200, size: 'max' },
  );

  async function play(ageMs: number, check: (world: World, events: readonly ChatEvent[]) => void) {
    await fc.assert(
      fc.property(steps, (all) => {
        const world = governed(LIMITS);
        world.does(ALICE, retain('lobby', ageMs));
        for (const { ms, messages, sweep } of all) {
          world.timeMs += ms;
          world.does(ALICE, ...Array.from({ length: messages }, () => say('lobby', 'x')));
          expect(unpackMarks(roomOf(world).marks).length).toBeLessThanOrEqual(MAX_MARKS);
          if (!sweep) continue;
          world.sweep(0);
          check(
            world,
            world.history.filter(({ room }) => room === 'lobby'),
          );
        }
      }),
      { numRuns: 2 },
    );
  }

  test.each([100, 20_000])(
    'of %d ms keeps all events that are younger than the limit, and deletes all events that are more than about 3 percent older than it',
    async (ageMs) => {
      await play(ageMs, (world, events) => {
        const young = events.filter(({ time }) => time >= world.timeMs - ageMs);
        const still = kept(world);
        expect(still.at(-young.length)?.position).toBe(young[0]?.position);
        expect(still.length).toBeGreaterThanOrEqual(young.length);
        expect(still[0]?.time ?? world.timeMs).toBeGreaterThanOrEqual(world.timeMs - ageMs - ageMs / 30);
      });
    },
  );
});
