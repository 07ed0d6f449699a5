/** The list queries behind the web app's dialogs. access.test.ts covers their permissions. */

import fc from 'fast-check';
import type { Command } from '../../../src/chat/api/commands';
import { answerQuery, queryOf } from '../../../src/chat/api/queries';
import type { Room } from '../../../src/chat/state/rooms';
import { DIRECTORY_ROWS, MAX_RESULT_BYTES } from '../../../src/chat/values/limits';
import { createClientCodec } from '../../../src/protocol/wire/client';
import { keyFor, sender } from '../../support/people';
import { runQuery } from './queries';
import { ALICE, BOB, code, id, World } from './world';

const CAROL = id(0xc);
const WEEK_MS = 7 * 24 * 3600 * 1000;
const invite = (nick: string): Command => ({ type: 'invite-person', nick, code: code(nick) });
const personOf = ({ state }: World, session: string) => state.personOf(keyFor(session));

const CROWD = DIRECTORY_ROWS + 10;
/** A chat with the admin Alice, Bob, and many more people, each of whom has one item of every kind that a query can list. */
const crowd = World.withTwo({ people: 9999, sessions: 9999, rooms: 9999 }).governedBy(ALICE);
for (let at = 1; at <= CROWD; at += 1) {
  const who = id(0x1000 + at);
  const name = at === CROWD ? 'nna' : `anna${at}`;
  crowd.open(who, name);
  crowd.does(
    who,
    { type: 'join', room: name },
    { type: 'say', room: '@alice', text: 'hello', kind: 'message' },
    { type: 'lock', name, claim: '', room: name, text: '', leaseMs: 0, wait: false },
    { type: 'add-bot', nick: `bot${at}`, room: name, renew: false, code: code(`bot${at}`) },
    invite(`friend${at}`),
  );
}

test.each([
  ['rooms', 1],
  ['people', 2],
  ['conversations', 0],
  ['locks', 0],
  ['bots', 0],
  ['invitations', 0],
] as const)('in a very large chat, the "%s" query returns all rows', (what, others) => {
  expect(runQuery(crowd.state, keyFor(ALICE), what)?.length).toBe(CROWD + others);
});

test('a room list that is too large for one response omits the topics, and if it is still too large, is refused with its row count', () => {
  const { state } = World.withTwo();
  const lobby = state.roomsByKey.get('lobby') as Room;
  const listOf = (length: number) => {
    for (let at = state.roomsByKey.size; at < length; at += 1) {
      const name = String(at).padStart(128, 'r');
      state.addRoom({ ...lobby, key: name, name, topic: 't'.repeat(400) });
    }
    const { answer } = answerQuery(queryOf('rooms'), { state, ...sender(keyFor(BOB)) });
    if ('code' in answer) return answer;
    expect(createClientCodec('').encodeMessage({ type: 'answer', id: 1, ...answer }).length).toBeLessThan(
      MAX_RESULT_BYTES,
    );
    return [answer.rows.length, answer.rows.at(-1)];
  };
  expect(listOf(5000)).toMatchObject([5000, { topic: 't'.repeat(400) }]);
  expect(listOf(6000)).toMatchObject([6000, { topic: '…' }]);
  expect(listOf(22_000)).toEqual({ code: 'too-many-rows', message: expect.stringContaining('has 22000 rows') });
});

test('a room list near the response size limit keeps all its rows and fits in one response, even with multi-byte characters', async () => {
  await fc.assert(
    fc.property(fc.constantFrom('t', 'é', '語', '😀'), fc.integer({ min: 90, max: 110 }), (letter, percent) => {
      const { state } = World.withTwo();
      const lobby = state.roomsByKey.get('lobby') as Room;
      const topic = letter.repeat(1000);
      const length = Math.floor((MAX_RESULT_BYTES * percent) / 100 / Buffer.byteLength(topic));
      for (let at = 1; at < length; at += 1) state.addRoom({ ...lobby, key: `r${at}`, name: `r${at}`, topic });
      const { answer } = answerQuery(queryOf('rooms'), { state, ...sender(keyFor(BOB)) });
      if ('code' in answer) throw new Error(answer.message);
      expect(answer.rows.length).toBe(length);
      const encoded = createClientCodec('').encodeMessage({ type: 'answer', id: 1, ...answer });
      expect(encoded.length).toBeLessThan(MAX_RESULT_BYTES);
    }),
    { numRuns: 5, examples: [['語', 101]] },
  );
});

test.each(['directory', 'room-directory'] as const)(
  'the "%s" query lists an exact name match first, however many names contain the search text',
  (what) => {
    const world = World.withTwo();
    for (const [at, name] of ['anna', 'hanna', 'nna'].entries()) {
      world.open(id(at + 1), name);
      world.join(id(at + 1), name);
    }
    world.join(BOB, 'hanna');
    const names = (name: string) =>
      runQuery(world.state, personOf(world, ALICE), what, { text: name })?.map((row) => row.name);
    expect(names('ann')).toEqual(what === 'directory' ? ['anna', 'hanna'] : ['hanna', 'anna']);
    expect(runQuery(crowd.state, keyFor(ALICE), what, { text: 'NNA' })).toMatchObject({
      0: { name: 'nna' },
      length: DIRECTORY_ROWS,
    });
  },
);

test('a renamed room is found once by its current or former name, and not after it is deleted', () => {
  const world = World.withTwo();
  const found = (name: string) =>
    runQuery(world.state, personOf(world, BOB), 'room-directory', { text: name })?.map((row) => row.name);
  world.join(ALICE, 'old-plan');
  world.does(ALICE, { type: 'rename-room', room: 'old-plan', name: 'new-plan' });
  expect(['old', 'plan'].map(found)).toEqual([['new-plan'], ['new-plan']]);
  world.does(
    ALICE,
    { type: 'set-room-option', room: 'new-plan', option: 'invite-only', on: true },
    { type: 'delete-room', room: 'new-plan', confirmed: true },
  );
  expect(world.state.roomsNamedWith('plan')).toEqual([]);
});

test("the invitations query lists a member's own unused links, and all of them for an admin", () => {
  const world = World.withTwo().governedBy(ALICE);
  world.does(ALICE, invite('eve'), { type: 'invite', code: code('phone') });
  world.does(BOB, invite('tom'), invite('ida'), { type: 'invite', code: code('tablet') });
  world.open(CAROL, '', { code: code('ida') });
  const open = (session: string) => runQuery(world.state, personOf(world, session), 'invitations');
  expect(open(BOB)).toEqual([
    { name: 'tom', person: world.state.personNamed('tom')?.number, by: 'bob', until: WEEK_MS },
  ]);
  expect(open(ALICE)?.map(({ name }) => name)).toEqual(['tom', 'eve']);
  world.timeMs += WEEK_MS;
  world.say(ALICE, 'lobby', 'a week later');
  expect(open(ALICE)).toEqual([]);
});

test("a room's settings include the requester's permissions there", () => {
  const world = World.withTwo();
  world.open(CAROL, 'carol');
  const settings = (session: string) =>
    runQuery(world.state, personOf(world, session), 'settings', { room: 'lobby' })?.[0];
  const rights = (session: string) => {
    const { mayModerate, mayDelete } = settings(session) ?? {};
    return [mayModerate, mayDelete].map(Number).join('');
  };
  expect([ALICE, BOB, CAROL].map(rights)).toEqual(['11', '00', '00']);
  world.does(
    ALICE,
    { type: 'silence', room: 'lobby', who: 'bob', on: true },
    { type: 'retain', room: 'lobby', ageMs: 5000, confirmed: true },
    { type: 'set-moderator', room: 'lobby', who: 'alice', on: false },
  );
  expect(settings(BOB)).toMatchObject({ muted: ['bob'], retentionMs: 5000 });
  // The lobby has lost its only moderator. Only an admin could manage it now, so none of these three members has any rights there.
  expect([ALICE, BOB, CAROL].map(rights)).toEqual(['00', '00', '00']);
});
