/** What the dialogs of the page ask. access.test.ts says who gets an answer. */

import type { Command } from '../../src/chat/commands';
import { answerQuery } from '../../src/chat/queries';
import { keyFor } from '../people';
import { runQuery } from './queries';
import { ALICE, BOB, code, id, World } from './world';

const CAROL = id(0xc);
const WEEK_MS = 7 * 24 * 3600 * 1000;
const invite = (nick: string): Command => ({ type: 'invite-person', nick, code: code(nick) });
const personOf = ({ state }: World, session: string) => state.personOf(keyFor(session));

test.each(['directory', 'room-directory'] as const)(
  '%s finds a name, however many others have it in theirs',
  (what) => {
    const world = World.withTwo();
    for (const [at, name] of ['anna', 'hanna', 'nna'].entries()) {
      world.open(id(at + 1), name);
      world.join(id(at + 1), name);
    }
    world.join(BOB, 'hanna');
    const names = (name: string, limit: number) => {
      const { answer } = answerQuery(what, {
        state: world.state,
        person: personOf(world, ALICE),
        device: '',
        name,
        limit,
      });
      return typeof answer === 'string' ? answer : answer.rows.map((row) => (row as { name: string }).name);
    };
    expect(names('NNA', 1)).toEqual(['nna']);
    expect(names('ann', 9)).toEqual(what === 'directory' ? ['anna', 'hanna'] : ['hanna', 'anna']);
  },
);

test('a room is found once by its name and its earlier one, and not after it is deleted', () => {
  const world = World.withTwo();
  const found = (name: string) =>
    runQuery(world.state, personOf(world, BOB), 'room-directory', name)?.map((row) => row.name);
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

test('invitations are the open links for others: those of the asker, or all for an admin', () => {
  const world = World.withTwo().governedBy(ALICE);
  world.does(ALICE, invite('eve'), { type: 'invite', code: code('phone') });
  world.does(BOB, invite('tom'), invite('ida'), { type: 'invite', code: code('tablet') });
  world.open(CAROL, '', { code: code('ida') });
  const open = (session: string) => runQuery(world.state, personOf(world, session), 'invitations');
  expect(open(BOB)).toEqual([{ name: 'tom', by: 'bob', until: WEEK_MS }]);
  expect(open(ALICE)?.map(({ name }) => name)).toEqual(['tom', 'eve']);
  world.timeMs += WEEK_MS;
  world.say(ALICE, 'lobby', 'a week later');
  expect(open(ALICE)).toEqual([]);
});

test('the settings of a room say what the asker may do there', () => {
  const world = World.withTwo();
  world.open(CAROL, 'carol');
  const settings = (session: string) => runQuery(world.state, personOf(world, session), 'settings', 'lobby')?.[0];
  const rights = (session: string) => {
    const { mayModerate, maySetModerator, mayDelete } = settings(session) ?? {};
    return [mayModerate, maySetModerator, mayDelete].map(Number).join('');
  };
  expect([ALICE, BOB, CAROL].map(rights)).toEqual(['111', '000', '000']);
  world.does(
    ALICE,
    { type: 'silence', room: 'lobby', who: 'bob', on: true },
    { type: 'retain', room: 'lobby', ageMs: 0, count: 5, bytes: 0, confirmed: true },
    { type: 'set-moderator', room: 'lobby', who: 'alice', on: false },
  );
  expect(settings(BOB)).toMatchObject({ muted: ['bob'], retention: { count: 5 } });
  // Now the room has no moderators, and Carol is still not in it.
  expect([ALICE, BOB, CAROL].map(rights)).toEqual(['100', '100', '000']);
});
