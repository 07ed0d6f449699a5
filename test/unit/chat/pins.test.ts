import { type Command, messagesNeededBy, PLACEHOLDER, versionNeededBy } from '../../../src/chat/api/commands';
import { MAX_PINS_IN_ROOM, MAX_PINS_OF_ONE, Pins } from '../../../src/chat/features/messages/pins';
import type { SessionId } from '../../../src/chat/values/ids';
import type { MessageEvent } from '../../../src/client/session/events';
import { eventOf, withLater } from '../../../src/client/session/log-events';
import { keyFor } from '../../support/people';
import { runQuery } from './queries';
import { ALICE, BOB, code, id, restored, say, told, verdicts, World } from './world';

const pin = (index: number, room = 'lobby'): Command => ({ type: 'pin', room, index });
const unpin = (index: number, room = 'lobby'): Command => ({ type: 'unpin', room, index });
const listed = ({ state }: World, room = 'lobby') =>
  runQuery(state, keyFor(ALICE), 'pins', { room })?.map(({ index }) => index);

/** Builds the log entry for commands that refer to messages, including the result of the server's lookup of those messages. */
function checked(world: World, session: SessionId, ...commands: readonly Command[]) {
  const { state, history } = world;
  const group = world.group(session, ...commands);
  const messages = messagesNeededBy(group).flatMap(({ room: name, index }) => {
    const room = state.resolveRoom(state.personOf(keyFor(session)), name) ?? '';
    const found = history.find((one) => one.kind === 'message' && one.room === room && one.index === index);
    return found
      ? [{ room, index, position: found.position, author: found.author, isText: true, isDeleted: false }]
      : [];
  });
  return { type: 'resolved', resolved: [], group, messages, erasedAt: state.lastErasure.round } as const;
}

const does = (world: World, session: SessionId, ...commands: readonly Command[]) =>
  world.apply(checked(world, session, ...commands));

/** Alice is an admin. She wrote messages 1 and 3, and Bob wrote message 2. */
function withMessages(): World {
  const world = World.withTwo({ sessionWindow: 4096 }).governedBy(ALICE, { anonymousUsers: true });
  for (const session of [ALICE, BOB, ALICE]) {
    world.timeMs += 10;
    world.say(session, 'lobby', 'text');
  }
  return world;
}

test('pins are listed newest first, pinning twice changes nothing, and any room member may unpin', () => {
  const world = withMessages();
  const done = does(world, BOB, pin(2), pin(1), pin(2));
  expect([verdicts(done), told(done)]).toEqual([
    ['ok', 'ok', 'ok'],
    ['pin lobby bob', 'pin lobby bob'],
  ]);
  expect(listed(world)).toEqual([1, 2]);
  expect(verdicts(does(world, ALICE, unpin(1), unpin(1)))).toEqual(['ok', 'ok']);
  expect(listed(world)).toEqual([2]);
  const messages = world.history
    .filter(({ kind }) => kind === 'message')
    .map((one) => withLater(eventOf(one) as MessageEvent, world.history));
  expect(messages.map(({ pinnedBy }) => pinnedBy)).toEqual([undefined, 'bob', undefined]);
  expect(restored(world.state).table(Pins).rows()).toEqual([{ room: 'lobby', index: 2, author: 2, by: 2 }]);
});

test('a person who may not post in a room cannot pin or unpin there', () => {
  const world = withMessages();
  world.does(ALICE, { type: 'silence', room: 'lobby', who: 'bob', on: true });
  expect(verdicts(does(world, BOB, pin(1), unpin(1)))).toEqual(['muted', 'muted']);
  world.does(ALICE, { type: 'set-room-option', room: 'lobby', option: 'archived', on: true });
  expect(verdicts(does(world, ALICE, pin(1), unpin(1)))).toEqual(['archived', 'archived']);
});

test('a message that is missing, deleted or erased cannot be pinned, even if it still existed when the server looked it up', () => {
  const world = withMessages();
  does(
    world,
    ALICE,
    { type: 'delete', room: 'lobby', index: 1 },
    { type: 'erase-person', who: 'bob', confirmed: true },
  );
  expect(verdicts(does(world, ALICE, pin(0), pin(1), pin(2), pin(4)))).toEqual(new Array(4).fill('no-such-message'));
  const late = checked(world, ALICE, pin(1));
  world.apply({ type: 'erase' });
  expect(world.apply(late).stale.size).toBe(1);
  expect(listed(world)).toEqual([]);
});

test.each<[string, Command, readonly number[]]>([
  ['its message is deleted', { type: 'delete', room: 'lobby', index: 2 }, [1, 3]],
  ['its author or pinner is erased', { type: 'erase-person', who: 'bob', confirmed: true }, [1]],
  ['retention deletes its message', { type: 'retain', room: 'lobby', ageMs: 10, confirmed: true }, [3]],
  ['its room is deleted', { type: 'delete-room', room: 'lobby', confirmed: true }, []],
  [
    'its message is gone, but not when its pinner is removed',
    { type: 'remove-person', who: 'bob', text: '' },
    [1, 2, 3],
  ],
])('a pin is dropped when %s', (_, command, left) => {
  const world = withMessages();
  does(world, ALICE, pin(1), pin(2));
  does(world, BOB, pin(3));
  does(world, ALICE, command);
  world.sweep(5);
  const table = world.state.table(Pins);
  expect([table.rows().map(({ index }) => index), table.size]).toEqual([left, left.length]);
});

test('a conversation can have pins, which are deleted with it', () => {
  const world = withMessages();
  world.open(id(3), 'anon', { anonymous: true });
  expect(listed(world, '@anon')).toEqual([]);
  world.does(ALICE, { type: 'say', room: '@anon', text: 'hello', kind: 'message' });
  does(world, ALICE, pin(1, '@anon'));
  expect(listed(world, '@anon')).toEqual([1]);
  world.state.removeRoom(world.state.conversations(keyFor(ALICE))[0] as string);
  expect(world.state.table(Pins).rows()).toEqual([]);
});

test('pins are limited per room, and per person together with their bots', () => {
  const world = withMessages();
  const indexes = Array.from({ length: MAX_PINS_IN_ROOM + 1 }, (_, at) => at + 1);
  world.does(BOB, ...indexes.map(() => say('lobby', 'text')));
  expect(does(world, ALICE, ...indexes.map((index) => pin(index))).outcomes.at(-1)?.refusal).toEqual({
    code: 'list-full',
    message: '#lobby has 50 pinned messages, the most allowed; unpin one first',
  });
  does(world, BOB, unpin(1), unpin(2), {
    type: 'add-bot',
    nick: 'robot',
    room: 'lobby',
    renew: false,
    code: code('token'),
  });
  world.open(id(3), '', { code: code('token') });
  for (let at = 1; at < MAX_PINS_OF_ONE; at += 1)
    world.state.table(Pins).put({ room: `room${at}`, index: 1, author: 1, by: 2 });
  expect(verdicts(does(world, id(3), pin(1), pin(2)))).toEqual(['ok', 'list-full']);
  expect(verdicts(does(world, BOB, pin(2)))).toEqual(['list-full']);
  expect(verdicts(does(world, ALICE, pin(2)))).toEqual(['ok']);
});

test('the no-op that is logged in place of a command from a newer protocol version is refused, and the commands after it are applied', () => {
  const world = World.withTwo();
  const group = world.group(BOB, PLACEHOLDER, { type: 'join', room: 'garden' });
  expect(versionNeededBy(group)).toBe(0);
  expect(verdicts(world.apply(group))).toEqual(['not-allowed', 'ok']);
});
