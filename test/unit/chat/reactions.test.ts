import type { Command } from '../../../src/chat/api/commands';
import type { MessageEvent } from '../../../src/client/session/events';
import { eventOf, withLater } from '../../../src/client/session/log-events';
import { badgesFor, type Ignored } from '../../../src/client/text/relevance';
import { ALICE, BOB, id, verdicts, World } from './world';

const react = (emoji: string, more = {}): Command => ({
  type: 'react',
  room: 'lobby',
  index: 1,
  emoji,
  on: true,
  ...more,
});

function withMessage(): World {
  const world = World.withTwo();
  world.say(ALICE, 'lobby', 'one');
  return world;
}

/** The first message, as a history page returns it. */
function messageOf({ history }: World): MessageEvent {
  const [message] = history.filter(({ kind }) => kind === 'message').map(eventOf);
  return withLater(message as MessageEvent, history);
}

const titles = (world: World, ...ignored: Ignored) => badgesFor(messageOf(world), ignored).map(({ title }) => title);

test("a person's reaction counts once per emoji, even after a nick change, and only they can remove it", () => {
  const world = withMessage();
  world.does(BOB, react('❤️'), react('👍'), { type: 'nick', nick: 'rob' }, react('👍'));
  world.does(ALICE, react('❤'), react('👍', { on: false }));
  expect(titles(world)).toEqual(['❤️ bob, alice', '👍 bob']);
  expect(titles(world, { person: 2, nick: 'rob' })).toEqual(['❤️ alice']);
  expect(badgesFor(messageOf(world), [], 1).map(({ label, command }) => [label, command?.on])).toEqual([
    ['❤️ 2', false],
    ['👍 1', true],
  ]);
  world.does(BOB, react('👍', { on: false }), react('❤', { on: false }));
  expect(titles(world)).toEqual(['❤️ alice']);
});

test("a person's ninth reaction to a message replaces their own oldest reaction, and leaves other people's reactions alone", () => {
  const world = withMessage();
  world.does(ALICE, react('a'));
  world.does(BOB, ...[...'abcdefghi'].map((emoji) => react(emoji)));
  expect(titles(world)).toEqual(['a alice', ...[...'bcdefghi'].map((emoji) => `${emoji} bob`)]);
});

test("a reaction does not get a message number of its own, and a reaction to message number 0 goes to the room's latest message", () => {
  const world = withMessage();
  world.say(BOB, 'lobby', 'two');
  world.does(BOB, { type: 'say', room: '@alice', text: 'psst', kind: 'message' });
  const { events, audiences } = world.does(ALICE, react('x', { index: 0 }), react('x', { room: '@bob' }));
  expect(events.map(({ index, target }) => [index, target])).toEqual([
    [2, 2],
    [1, 1],
  ]);
  expect(audiences.map(({ length }) => length)).toEqual([2, 2]);
});

test('a reaction needs a retained message in a room where the sender may post', () => {
  const world = withMessage();
  world.open(id(3), 'carol');
  expect(verdicts(world.does(id(3), react('x'), react('x', { room: '@bob' })))).toEqual(['not-in-room', 'not-in-room']);
  const wrong = [react('x', { index: 2 }), react(' '), react('a\nb'), react('\u001b')];
  expect(verdicts(world.does(BOB, ...wrong))).toEqual(['no-such-message', 'bad-text', 'bad-text', 'bad-text']);
  world.does(ALICE, { type: 'silence', room: 'lobby', who: 'bob', on: true });
  expect(verdicts(world.does(BOB, react('x')))).toEqual(['muted']);
  world.timeMs += 10;
  world.say(ALICE, 'lobby', 'two');
  world.does(ALICE, { type: 'retain', room: 'lobby', ageMs: 10, confirmed: true });
  world.sweep(5);
  expect(verdicts(world.does(ALICE, react('x'), react('x', { index: 2 })))).toEqual(['no-such-message', 'ok']);
});

test("a message with many reactions shows the first ones, the viewer's own, and a count of the rest", () => {
  const reactions = Array.from({ length: 30 }, (_, author) => ({ emoji: `e${author}`, by: [{ nick: 'n', author }] }));
  const badges = badgesFor({ ...messageOf(withMessage()), reactions }, [], 28);
  expect(badges.slice(23).map(({ label }) => label)).toEqual(['e23 1', 'e28 1', '5 more reactions']);
});
