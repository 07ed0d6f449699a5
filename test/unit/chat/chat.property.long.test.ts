/** Checks invariants of the state machine on random logs, which contain repeated commands, gaps, reconnects and jumps in time. */

import assert from 'node:assert/strict';
import fc from 'fast-check';
import { type Command, countOfAll, type Entry } from '../../../src/chat/api/commands';
import { ALL_MESSAGE_KINDS, decodeDetails } from '../../../src/chat/api/event-kinds';
import type { ChatMachine } from '../../../src/chat/machine';
import { ANONYMOUS_MS } from '../../../src/chat/state/people';
import type { SessionId } from '../../../src/chat/values/ids';
import { PROTOCOL_VERSION } from '../../../src/protocol/wire/frames';
import { keyFor } from '../../support/people';
import {
  CODES,
  deviceCommands,
  fitted,
  opens,
  personCommands,
  programCommands,
  SPARE,
  serverEntries,
  timed,
} from './person-commands';
import { brokenPromises } from './promises';
import { wasIn } from './queries';
import { groupOf, code as hashOf, id, LIMITS, World } from './world';

const SESSIONS = [1, 2, 3].map(id);
const ROOMS = ['lobby', 'Lobby', 'garden', '#x', 'no name'];
const NICKS = ['alice', 'Alice', 'bob', 'b0b', 'n1', 'a b'];

const BOT = id(0xb07);
const session = fc.constantFrom(...SESSIONS, ...SESSIONS, BOT);
const room = fc.constantFrom(...ROOMS);
const nick = fc.constantFrom(...NICKS);
const text = fc.oneof(fc.string({ maxLength: 10 }), fc.string({ unit: 'binary', maxLength: 60 }));

const key = fc.constantFrom(...SESSIONS.map(keyFor));
const who = fc.oneof(nick, key);

const command: fc.Arbitrary<Command> = fc.oneof(
  { weight: 3, arbitrary: deviceCommands(key) },
  { weight: 8, arbitrary: personCommands(nick, who, room, text) },
  { weight: 8, arbitrary: programCommands(nick, room, text) },
  {
    weight: 6,
    arbitrary: fc.record({
      type: fc.constant('say' as const),
      room,
      text,
      kind: fc.constantFrom('message' as const, 'action' as const, 'notice' as const),
    }),
  },
  { weight: 4, arbitrary: fc.record({ type: fc.constant('join' as const), room }) },
  {
    weight: 2,
    arbitrary: fc.record({
      type: fc.constant('say' as const),
      room: nick.map((one) => `@${one}`),
      text,
      kind: fc.constantFrom('message' as const, 'action' as const, 'notice' as const),
    }),
  },
  { weight: 1, arbitrary: fc.record({ type: fc.constant('leave' as const), room, text }) },
  { weight: 1, arbitrary: fc.record({ type: fc.constant('topic' as const), room, text }) },
  { weight: 1, arbitrary: fc.record({ type: fc.constant('nick' as const), nick }) },
  { weight: 1, arbitrary: fc.record({ type: fc.constant('away' as const), text }) },
  { weight: 1, arbitrary: fc.constant({ type: 'close' as const }) },
);

/**
 * Generates a client's group of commands. `back` is how many earlier commands the group repeats; if negative, how many sequence numbers it
 * skips. `unknown` is the number of earlier commands whose outcome the client has not received.
 */
const group = fc.record({
  type: fc.constant('group' as const),
  session,
  back: fc.oneof({ weight: 3, arbitrary: fc.constant(0) }, fc.integer({ min: -2, max: 8 })),
  unknown: fc.nat(9),
  commands: fc.array(command, { minLength: 1, maxLength: 6 }),
});
const assignment = fc.constantFrom('one', 'two');
const other: fc.Arbitrary<Entry> = fc.oneof(
  fc.record({ type: fc.constant('touch' as const), server: fc.constantFrom(1, 2), sessions: fc.subarray(SESSIONS) }),
  fc.record({ type: fc.constant('unassign' as const), session, assignment }),
  fc.record({ type: fc.constant('sweep' as const) }),
  fc.record({
    type: fc.constant('log-id' as const),
    version: fc.constant(PROTOCOL_VERSION),
    id: fc.constant(id(0xddd)),
  }),
  serverEntries(nick, key),
);

type Step = { readonly ms: number } & (
  | { readonly entry: Entry; readonly group?: undefined }
  | {
      readonly group: { session: SessionId; back: number; unknown: number; commands: readonly Command[] };
      readonly entry?: undefined;
    }
);

const step: fc.Arbitrary<Step> = fc
  .tuple(
    fc.oneof(
      { weight: 40, arbitrary: fc.constant(0) },
      { weight: 10, arbitrary: fc.integer({ min: -100, max: 4000 }) },
      // This pause is long enough for the account of an offline anonymous user to be deleted.
      { weight: 1, arbitrary: fc.constant(2 * ANONYMOUS_MS) },
    ),
    fc.oneof(
      { weight: 6, arbitrary: group.map((made) => ({ group: made })) },
      { weight: 2, arbitrary: opens(SESSIONS, nick).map((entry) => ({ entry })) },
      { weight: 1, arbitrary: other.map((entry) => ({ entry })) },
    ),
  )
  .map(([ms, what]) => ({ ms, ...what }));
const steps = fc.array(step, { minLength: 5, maxLength: 80, size: 'max' });

/** Remembers what each session has sent, so that a repeated sequence number always carries the same command. */
class Clients {
  private readonly sent = new Map<SessionId, Command[]>();

  take(state: ChatMachine, { session: who, back, unknown, commands }: NonNullable<Step['group']>): Entry {
    const sent = this.sent.get(who) ?? [];
    this.sent.set(who, sent);
    const firstSeq = Math.max(1, sent.length + 1 - back);
    const whole = commands.map((made, offset) => sent[firstSeq - 1 + offset] ?? fitted(state, who, made));
    // A group that skips sequence numbers is not remembered, because the skipped commands are generated later.
    if (firstSeq <= sent.length + 1) sent.push(...whole.slice(Math.max(0, sent.length + 1 - firstSeq)));
    return groupOf(who, firstSeq, unknown, whole);
  }

  forget(who: SessionId): void {
    this.sent.delete(who);
  }
}

function play(
  all: readonly Step[],
  look: (world: World, applied: ReturnType<World['apply']>, entry: Entry) => void,
): World {
  const world = new World().governedBy(id(1));
  const clients = new Clients();
  for (const who of SESSIONS) world.open(who, `n${SESSIONS.indexOf(who)}`);
  // The second person also gets a second device, a pending device code, an event consumer and a bot, so that random commands can use them.
  const other = id(0xee);
  const code = CODES[0] as string;
  world.open(other, '', { key: keyFor(id(2)) });
  const bot = { type: 'add-bot', nick: 'robot', room: '', renew: false, code: hashOf('token') } as const;
  world.does(other, { type: 'invite', code }, { type: 'add-consumer', name: 'main' }, bot, { type: 'close' });
  world.open(BOT, '', { code: bot.code });
  world.open(SPARE[0] as SessionId, '', { code });
  for (const { ms, entry, group: made } of all) {
    world.timeMs = Math.max(0, world.timeMs + ms);
    const next = made ? clients.take(world.state, made) : timed(world.state, entry);
    const applied = world.apply(next);
    for (const { session: closed } of applied.closed) clients.forget(closed);
    look(world, applied, next);
  }
  return world;
}

test("log positions and each room's message indexes have no gaps, and time never goes back", async () => {
  await fc.assert(
    fc.property(steps, (all) => {
      const { history } = play(all, () => {});
      const messages = new Map<string, number>();
      let time = 0;
      history.forEach(({ position, kind, room: of, index, time: at }, before) => {
        expect(position).toBe(before + 1);
        const expected = (messages.get(of) ?? 0) + (ALL_MESSAGE_KINDS.has(kind) ? 1 : 0);
        expect(index).toBe(expected);
        messages.set(of, index);
        expect(at).toBeGreaterThanOrEqual(time);
        time = at;
      });
    }),
    { numRuns: 25 },
  );
});

test('each command of a session is applied once, in order, and always has the same outcome', async () => {
  await fc.assert(
    fc.property(steps, (all) => {
      const outcomes = new Map<string, string>();
      const last = new Map<SessionId, number>();
      play(all, (world, applied, entry) => {
        const forget = (closed: SessionId) => {
          last.delete(closed);
          for (const key of outcomes.keys()) if (key.startsWith(closed)) outcomes.delete(key);
        };
        if (entry.type !== 'group') {
          for (const { session: closed } of applied.closed) forget(closed);
          return;
        }
        const { session: who, firstSeq, commands } = entry;
        const before = last.get(who) ?? 0;
        const total = countOfAll(commands);
        const known = world.state.sessions.get(who);
        for (const { session: of, firstSeq: first, count, firstPosition, round, refusal } of applied.outcomes) {
          assert.equal(of, who);
          if (refusal?.code === 'session-gone') continue;
          for (let seq = first; seq < first + count; seq += 1) {
            const verdict = `${firstPosition + seq - first} ${round} ${refusal?.code ?? 'ok'}`;
            // A repeated command gets its first outcome again.
            if (seq <= before) expect(outcomes.get(`${who} ${seq}`)).toBe(verdict);
            outcomes.set(`${who} ${seq}`, verdict);
          }
        }
        const seqs = applied.events.filter(({ seq }) => seq > 0).map(({ seq }) => seq);
        expect(seqs.every((seq) => seq > before)).toBe(true);
        expect([...seqs].sort((a, b) => a - b)).toEqual(seqs);
        if (applied.gaps.length > 0) expect([applied.events, applied.outcomes]).toEqual([[], []]);
        // A command can also end other people's sessions, as when an admin removes somebody. The model forgets every session that
        // has ended.
        for (const { session: closed } of applied.closed) forget(closed);
        if (applied.closed.some(({ session }) => session === who)) return;
        if (known && applied.gaps.length === 0) {
          expect(known.lastSeq).toBe(Math.max(before, firstSeq + total - 1));
          last.set(who, known.lastSeq);
        }
      });
    }),
    { numRuns: 25 },
  );
});

test("the outcome of a command is stored until the client confirms it or it falls out of the session's window of recent commands", async () => {
  await fc.assert(
    fc.property(steps, (all) => {
      const settled = new Map<SessionId, number>();
      play(all, ({ state }, applied, entry) => {
        for (const { session: closed } of applied.closed) settled.delete(closed);
        const known = state.sessions.get(entry.type === 'group' ? entry.session : '');
        if (!known || entry.type !== 'group' || applied.gaps.length > 0) return;
        const { id: who, lastSeq, outcomes } = known;
        settled.set(who, Math.max(settled.get(who) ?? 0, entry.settled));
        const dropped = Math.max(settled.get(who) ?? 0, lastSeq - LIMITS.sessionWindow);
        expect(outcomes.droppedThrough).toBe(Math.max(0, dropped));
        const seqs = outcomes
          .of(1, lastSeq)
          .flatMap(({ firstSeq, count }) => Array.from({ length: count }, (_, at) => firstSeq + at));
        expect(seqs).toEqual(
          Array.from({ length: lastSeq - outcomes.droppedThrough }, (_, at) => outcomes.droppedThrough + 1 + at),
        );
      });
    }),
    { numRuns: 25 },
  );
});

test("there is always an admin, names are unique, and a person's sessions belong to their own devices", async () => {
  await fc.assert(
    fc.property(steps, (all) => {
      play(all, ({ state }) => expect(brokenPromises(state)).toEqual([]));
    }),
    { numRuns: 25 },
  );
});

test("an event consumer's position only moves forward, as requested, and fencing tokens never decrease", async () => {
  await fc.assert(
    fc.property(steps, (all) => {
      let before = new Map<string, number>();
      let fence = 0;
      play(all, ({ state }, { events }, entry) => {
        const now = new Map(
          [...state.people.values()].flatMap(({ key, consumers }) =>
            consumers.map(({ name, position }) => [`${key} ${name}`, position] as const),
          ),
        );
        const sent = entry.type === 'group' ? entry.commands : [];
        const isAnew = sent.some(({ type }) => type === 'remove-consumer');
        for (const [consumer, position] of isAnew ? [] : now) {
          if (position === (before.get(consumer) ?? position)) continue;
          expect(position).toBeGreaterThan(before.get(consumer) as number);
          expect(sent).toContainEqual(expect.objectContaining({ type: 'advance', to: position }));
        }
        before = now;
        for (const { kind, details = '' } of events.filter(({ kind }) => kind === 'locked')) {
          const next = (decodeDetails(kind, details) as { readonly fence: number }).fence;
          // The same fencing token can appear twice, because one lock event is sent to each room from which the lock was requested.
          expect(next).toBeGreaterThanOrEqual(fence);
          fence = next;
        }
      });
    }),
    { numRuns: 15 },
  );
});

test("the rooms' member lists match the people's room lists", async () => {
  await fc.assert(
    fc.property(steps, (all) => {
      play(all, ({ state }) => {
        for (const { key, members } of state.roomsByKey.values()) {
          assert.equal(new Set(members).size, members.length);
          for (const who of members) assert.equal(state.people.get(who)?.rooms.has(key), true);
        }
        for (const { key: who, rooms } of state.people.values()) {
          for (const key of rooms.keys()) expect(state.roomsByKey.get(key)?.members).toContain(who);
        }
      });
    }),
    { numRuns: 25 },
  );
});

test('a client that resumes its session gets the same events as if it had stayed connected', async () => {
  await fc.assert(
    fc.property(steps, (all) => {
      const { state, history, audiences } = play(all, () => {});
      for (const { person, since, read } of state.sessions.values()) {
        history.forEach(({ room: of, kind, position }, at) => {
          if (position <= Math.max(since, read)) return;
          // A deleted room keeps only its room-deleted event, and a new room that reuses a room key has none of the old room's events.
          const now = state.roomsByKey.get(of);
          const isKept = position > (now?.since ?? 0) && (!now?.isDeleted || kind === 'room-deleted');
          const heard = isKept && (audiences[at] ?? []).includes(person);
          expect([position, person, wasIn(state, person, of, position)]).toEqual([position, person, heard]);
        });
      }
    }),
    { numRuns: 25 },
  );
});

test('two servers have equal state digests if and only if they have applied the same log', async () => {
  await fc.assert(
    fc.property(steps, (all) => {
      const one = play(all, () => {});
      const two = play(all, () => {});
      expect(two.state.digest()).toBe(one.state.digest());
      expect(two.history).toEqual(one.history);
      const { position } = two.state;
      two.governedBy(id(9)).open(id(9), 'stranger');
      two.join(id(9), 'hall');
      expect(two.state.position).toBeGreaterThan(position);
      expect(two.state.digest()).not.toBe(one.state.digest());
    }),
    { numRuns: 25 },
  );
});
