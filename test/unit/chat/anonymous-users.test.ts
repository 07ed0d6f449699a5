/** Limits on anonymous users, and the cleanup after they depart. */

import type { Command } from '../../../src/chat/api/commands';
import { ReadMarkers } from '../../../src/chat/features/notifications/read-markers';
import type { ChatMachine } from '../../../src/chat/machine';
import { MAX_ORPHANED } from '../../../src/chat/rules/temporary-accounts';
import { missedRanges } from '../../../src/chat/rules/visibility';
import { ANONYMOUS_MS } from '../../../src/chat/state/people';
import { OPEN_TO_ALL } from '../../../src/chat/values/access-rules';
import type { SessionId } from '../../../src/chat/values/ids';
import { keyFor } from '../../support/people';
import { backupOf, messagesIn } from '../tools/backup/folders';
import { fullDigest } from './full-digest';
import { runQuery } from './queries';
import { ALICE, BOB, code, fromChunks, id, say, sweepDue, verdicts, World } from './world';

const ANONYMOUS = id(1);
const room = 'lobby';
const DEPART: Command = { type: 'depart', text: '' };
const direct = (nick: string): Command => ({ type: 'say', room: `@${nick}`, text: 'psst', kind: 'message' });

function withAnonymousUsers(limits = {}): World {
  const world = World.withTwo({ offlineAfterMs: 1e12, sessionTtlMs: 1e12, people: 1000, sessions: 1000, ...limits });
  world.apply({ type: 'access', rules: { ...OPEN_TO_ALL, anonymousUsers: true, firstAdmin: keyFor(ALICE) } });
  return world;
}

/** Lets an anonymous user enter the chat, and returns their person key. */
function enter(world: World, session: SessionId, nick: string): string {
  world.open(session, nick, { anonymous: true });
  return world.state.personOf(keyFor(session));
}

function chunksOf(state: ChatMachine): readonly unknown[] {
  const walk = state.beginSnapshot();
  const chunks: unknown[] = [];
  for (let chunk = walk.next(1000); chunk; chunk = walk.next(1000)) chunks.push(chunk);
  return chunks;
}

test.each([true, false])(
  'a new user with the same key and nick as a departed anonymous user inherits nothing from them (new user is anonymous: %s)',
  (anonymous) => {
    const world = withAnonymousUsers();
    const { state } = world;
    const before = enter(world, ANONYMOUS, 'gus');
    world.does(ANONYMOUS, { type: 'join', room }, say(room, 'x'), { type: 'read', room, index: 1 }, direct('bob'));
    const lists = (['set-moderator', 'silence'] as const).map((type) => ({
      type,
      room,
      who: 'gus',
      on: true,
    }));
    world.does(ALICE, ...lists, { type: 'set-room-option', room, option: 'invite-only', on: true });
    expect(fromChunks(chunksOf(state)).personOf(keyFor(ANONYMOUS))).toBe(before);
    world.does(ANONYMOUS, DEPART);
    expect(state.roomsByKey.get(room)).toMatchObject({ moderators: [keyFor(ALICE)], quiet: [] });
    expect(state.table(ReadMarkers).rows()).toEqual([]);
    expect(JSON.stringify(chunksOf(state))).not.toContain(keyFor(ANONYMOUS));

    world.open(ANONYMOUS, 'gus', { anonymous });
    const now = state.personOf(keyFor(ANONYMOUS));
    expect([state.conversations(now), missedRanges(state, now, 0)]).toEqual([[], []]);
    expect(verdicts(world.join(ANONYMOUS, room))).toEqual(['invite-only']);
    // Bob can still read the direct message that the departed user sent him.
    expect(runQuery(state, keyFor(BOB), 'conversations')).toEqual([{ name: `@${state.nickOf(before)}`, messages: 1 }]);
    expect(verdicts(world.does(BOB, direct(state.nickOf(before))))).toEqual(['no-such-nick']);
  },
);

test('an anonymous user who is removed is told so, and their account is deleted at once', () => {
  const world = withAnonymousUsers();
  enter(world, ANONYMOUS, 'gus');
  const { closed } = world.does(ALICE, { type: 'remove-person', who: 'gus', text: '' });
  expect(closed).toMatchObject([{ session: ANONYMOUS, refusal: { code: 'removed' } }]);
  expect([world.state.people.size, world.state.nicks.holderOf('gus')]).toEqual([2, undefined]);
});

test('an anonymous user can neither be made an admin nor be recovered', () => {
  const world = withAnonymousUsers();
  enter(world, ANONYMOUS, 'gus');
  const done = world.does(
    ALICE,
    { type: 'role', who: 'gus', role: 'admin' },
    { type: 'recover', nick: 'gus', code: code('x') },
  );
  expect(verdicts(done)).toEqual(['no-such-person', 'no-such-person']);
});

test('an anonymous user cannot add a device or a password', () => {
  const world = withAnonymousUsers();
  enter(world, ANONYMOUS, 'gus');
  expect(verdicts(world.does(ANONYMOUS, { type: 'invite', code: code('x') }))).toEqual(['too-many-devices']);
  expect(verdicts(world.does(ANONYMOUS, { type: 'add-password', name: '', code: code('x') }))).toEqual([
    'too-many-devices',
  ]);
});

test('anonymous users are refused once the cluster has reached half of its maximum number of people', () => {
  const world = withAnonymousUsers({ people: 6 });
  const refusals = [true, true, false].map(
    (anonymous, at) => world.open(id(at + 1), `n${at}`, { anonymous }).opened[0]?.refusal,
  );
  expect(refusals.map((refusal) => refusal?.code)).toEqual([undefined, 'too-many-people', undefined]);
});

test('anonymous users who join, post and leave do not make the state grow', () => {
  const world = withAnonymousUsers({ rooms: 10_000 });
  const { state } = world;
  for (let visit = 0; visit < MAX_ORPHANED + 20; visit += 1) {
    enter(world, ANONYMOUS, 'gus');
    enter(world, id(2), 'gil');
    world.does(ANONYMOUS, direct('gil'), direct('gus'), direct('bob'));
    if (visit < 10) world.does(BOB, { type: 'read', room: '@gus', index: 1 });
    for (const who of [ANONYMOUS, id(2)]) world.does(who, DEPART);
  }
  expect(state.conversations(keyFor(BOB))).toHaveLength(MAX_ORPHANED);
  // The room count includes the lobby and the audit room.
  expect([state.roomsByKey.size, state.people.size, state.nicks.size]).toEqual([MAX_ORPHANED + 2, 2, 2]);
  expect(state.table(ReadMarkers).rows()).toEqual([]);
  expect(fullDigest(fromChunks(chunksOf(state)))).toBe(fullDigest(state));
});

test("a backup with a departed anonymous user's direct messages is readable, and does not export them", async () => {
  const world = withAnonymousUsers();
  enter(world, ANONYMOUS, 'gus');
  for (let index = 0; index < 8; index += 1) world.does(ANONYMOUS, direct('gus'));
  world.does(ANONYMOUS, DEPART);
  expect((await messagesIn(await backupOf(world))).filter(({ text }) => text === 'psst')).toEqual([]);
});

test('one periodic cleanup deletes at most 200 departed anonymous users, and later cleanups delete the rest', () => {
  const world = withAnonymousUsers();
  world.apply({ type: 'limits', limits: { ...world.state.limits, sessions: 10_000, people: 10_000 } });
  for (let number = 101; number <= 550; number += 1) {
    enter(world, id(number), `n${number}`);
    world.unassign(id(number));
  }
  const left = [ANONYMOUS_MS + 1, 0, 0].map((ms) => {
    world.sweep(ms);
    return world.state.people.size - 2;
  });
  expect([left, sweepDue(world.state, world.timeMs)]).toEqual([[250, 50, 0], false]);
});
