/** An edit that reaches the log after its message was deleted and erased. */
import type { Command } from '../../../src/chat/api/commands';
import { keyFor } from '../../support/people';
import { ALICE, verdicts, World } from './world';

const edit: Command = { type: 'edit', room: 'lobby', index: 1, text: 'the secret, again' };

function afterErasure() {
  const world = World.withTwo();
  const position = world.say(ALICE, 'lobby', 'the secret').events[0]?.position ?? 0;
  const author = world.state.people.get(keyFor(ALICE))?.number ?? 0;
  const checked = (command: Command, isDeleted: boolean, erasedAt: number) => {
    const messages = [{ room: 'lobby', index: 1, position, author, isText: true, isDeleted }];
    return { type: 'resolved', resolved: [], group: world.group(ALICE, command), messages, erasedAt } as const;
  };
  world.apply(checked({ type: 'delete', room: 'lobby', index: 1 }, false, 0), { type: 'erase' });
  return { world, checked };
}

test("an edit that races with the erasure of its message is validated again, and the edit's text is queued for erasure from disk", () => {
  const { world, checked } = afterErasure();
  const { events, outcomes, stale } = world.apply(checked(edit, false, 0));
  expect([events, outcomes, stale.size, world.state.unerased.isEmpty]).toEqual([[], [], 1, false]);
});

test('an edit of an already erased message is refused, and its text is queued for erasure', () => {
  const { world, checked } = afterErasure();
  expect(verdicts(world.apply(checked(edit, true, world.state.lastErasure.round)))).toEqual(['no-such-message']);
  expect(world.state.unerased.isEmpty).toBe(false);
});
