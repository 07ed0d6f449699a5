/** What is left of a guest who was forgotten. */

import { OPEN_TO_ALL } from '../../src/chat/access';
import type { Command } from '../../src/chat/commands';
import { ReadMarkers } from '../../src/chat/features/read-markers';
import { MAX_ORPHANED } from '../../src/chat/forgetting';
import type { SessionId } from '../../src/chat/ids';
import { ChatMachine } from '../../src/chat/machine';
import { GUEST_MS } from '../../src/chat/people';
import { missedRanges } from '../../src/chat/visibility';
import { backupOf, messagesIn } from '../backup/folders';
import { keyFor } from '../people';
import { ask } from './queries';
import { ALICE, BOB, code, id, say, verdicts, World } from './world';

const GUEST = id(1);
const room = 'lobby';
const DEPART: Command = { type: 'depart', text: '' };
const direct = (nick: string): Command => ({ type: 'direct', nick, text: 'psst', kind: 'message' });

function withGuests(limits = {}): World {
  const world = World.withTwo({ offlineAfterMs: 1e12, sessionTtlMs: 1e12, people: 1000, sessions: 1000, ...limits });
  world.apply({ type: 'access', rules: { ...OPEN_TO_ALL, guests: true, firstOperator: keyFor(ALICE) } });
  return world;
}

/** @returns the key of the person */
function enter(world: World, session: SessionId, nick: string): string {
  world.open(session, nick, { guest: true });
  return world.state.personOf(keyFor(session));
}

function chunksOf(state: ChatMachine): readonly unknown[] {
  const walk = state.beginSnapshot();
  const chunks: unknown[] = [];
  for (let chunk = walk.next(1000); chunk; chunk = walk.next(1000)) chunks.push(chunk);
  return chunks;
}

test.each([true, false])('whoever comes with the same key and nick inherits nothing (as a guest: %s)', (guest) => {
  const world = withGuests();
  const { state } = world;
  const before = enter(world, GUEST, 'gus');
  world.does(GUEST, { type: 'join', room }, say(room, 'x'), { type: 'read', room, index: 1 }, direct('bob'));
  const lists = (['appoint', 'let-speak', 'silence'] as const).map((type) => ({ type, room, who: 'gus', on: true }));
  world.does(ALICE, ...lists, { type: 'set-rule', room, rule: 'invite-only', on: true });
  expect(ChatMachine.restore(chunksOf(state)).personOf(keyFor(GUEST))).toBe(before);
  world.does(GUEST, DEPART);
  expect(state.roomsByKey.get(room)).toMatchObject({ operators: [keyFor(ALICE)], speakers: [], quiet: [] });
  expect(state.table(ReadMarkers).size).toBe(0);
  expect(JSON.stringify(chunksOf(state))).not.toContain(keyFor(GUEST));

  world.open(GUEST, 'gus', { guest });
  const now = state.personOf(keyFor(GUEST));
  expect([state.conversations(now), missedRanges(state, now, 0)]).toEqual([[], []]);
  expect(verdicts(world.join(GUEST, room))).toEqual(['invite-only']);
  // Bob can still read what was written to him.
  expect(ask(state, keyFor(BOB), 'conversations')).toEqual([{ name: `@${state.nickOf(before)}`, messages: 1 }]);
  expect(verdicts(world.does(BOB, direct(state.nickOf(before))))).toEqual(['no-such-nick']);
});

test('a guest who is removed is told so, and forgotten at once', () => {
  const world = withGuests();
  enter(world, GUEST, 'gus');
  const { closed } = world.does(ALICE, { type: 'remove-person', who: 'gus', text: '' });
  expect(closed).toMatchObject([{ session: GUEST, refusal: { code: 'removed' } }]);
  expect([world.state.people.size, world.state.nicks.holderOf('gus')]).toEqual([2, undefined]);
});

test('a guest can neither be made an operator nor be recovered', () => {
  const world = withGuests();
  enter(world, GUEST, 'gus');
  const done = world.does(
    ALICE,
    { type: 'role', who: 'gus', role: 'operator' },
    { type: 'recover', nick: 'gus', code: code('x') },
  );
  expect(verdicts(done)).toEqual(['no-such-person', 'no-such-person']);
});

test('a guest cannot add a device or a password', () => {
  const world = withGuests();
  enter(world, GUEST, 'gus');
  expect(verdicts(world.does(GUEST, { type: 'invite', code: code('x') }))).toEqual(['too-many-devices']);
  expect(verdicts(world.does(GUEST, { type: 'add-password', name: '', code: code('x') }))).toEqual([
    'too-many-devices',
  ]);
});

test('guests leave half of all places to members', () => {
  const world = withGuests({ people: 6 });
  const refusals = [true, true, false].map(
    (guest, at) => world.open(id(at + 1), `n${at}`, { guest }).opened[0]?.refusal,
  );
  expect(refusals.map((refusal) => refusal?.code)).toEqual([undefined, 'too-many-people', undefined]);
});

test('guests who come, talk and go do not make the state grow', () => {
  const world = withGuests({ rooms: 10_000 });
  const { state } = world;
  for (let visit = 0; visit < MAX_ORPHANED + 20; visit += 1) {
    enter(world, GUEST, 'gus');
    enter(world, id(2), 'gil');
    world.does(GUEST, direct('gil'), direct('gus'), direct('bob'));
    if (visit < 10) world.does(BOB, { type: 'read', room: '@gus', index: 1 });
    for (const who of [GUEST, id(2)]) world.does(who, DEPART);
  }
  expect(state.conversations(keyFor(BOB))).toHaveLength(MAX_ORPHANED);
  // Besides them there are the lobby and the audit room.
  expect([state.roomsByKey.size, state.people.size, state.nicks.size]).toEqual([MAX_ORPHANED + 2, 2, 2]);
  expect(state.table(ReadMarkers).size).toBe(0);
  expect(ChatMachine.restore(chunksOf(state)).fullDigest()).toBe(state.fullDigest());
});

test('a backup with messages of a conversation that has ended is whole, and does not export them', async () => {
  const world = withGuests();
  enter(world, GUEST, 'gus');
  for (let index = 0; index < 8; index += 1) world.does(GUEST, direct('gus'));
  world.does(GUEST, DEPART);
  expect((await messagesIn(await backupOf(world))).filter(({ text }) => text === 'psst')).toEqual([]);
});

test('a sweep forgets at most 2,000 guests, and the next ones the others', () => {
  const world = withGuests();
  world.apply({ type: 'limits', limits: { ...world.state.limits, sessions: 10_000, people: 10_000 } });
  for (let number = 101; number <= 4150; number += 1) {
    enter(world, id(number), `n${number}`);
    world.detach(id(number));
  }
  const left = [GUEST_MS + 1, 0, 0].map((ms) => {
    world.sweep(ms);
    return world.state.people.size - 2;
  });
  expect([left, world.state.sweepDue(world.timeMs)]).toEqual([[2050, 50, 0], false]);
});
