/** A client loads only a limited part of a large room's member list. */

import { answerQuery, type RowsOf } from '../../../src/chat/api/queries';
import { MAX_LOADED_MEMBERS } from '../../../src/chat/values/limits';
import { keyFor, sender } from '../../support/people';
import { ALICE, id, World } from './world';

test('a capped list of members prefers moderators and people who are online, and keeps the order of joining', () => {
  const world = World.withTwo({ people: 2000, sessions: 2000 });
  const join = { type: 'join', room: 'hall' } as const;
  world.does(ALICE, join);
  const nicks = [...Array.from({ length: MAX_LOADED_MEMBERS }, (_, at) => `offline${at}`), 'moderator', 'online'];
  for (const [at, nick] of nicks.entries()) {
    world.open(id(100 + at), nick);
    world.does(id(100 + at), join);
    if (nick !== 'online') world.does(id(100 + at), { type: 'close' });
  }
  world.does(ALICE, { type: 'set-moderator', room: 'hall', who: 'moderator', on: true });
  const listed = (capped: boolean) => {
    const context = { state: world.state, ...sender(keyFor(ALICE), keyFor(ALICE)) };
    const { answer } = answerQuery({ what: 'names', args: { room: 'hall', capped } }, context);
    return (answer as { rows: RowsOf<'names'> }).rows.map(({ name }) => name);
  };
  expect(listed(false)).toEqual(['alice', ...nicks]);
  expect(listed(true)).toEqual(['alice', ...nicks.slice(0, MAX_LOADED_MEMBERS - 3), 'moderator', 'online']);
});
