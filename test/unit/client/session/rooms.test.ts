/** Tests joining a room that the person is already in, because another of their clients has joined it. */

import { runOf } from '../../../../src/chat/values/events';
import type { SessionEffect } from '../../../../src/client/session/effects';
import type { WireEvent } from '../../../../src/protocol/wire/client';
import { sessionId } from '../../../support/people';
import { idOfRoom } from '../rows';
import { eventsIn, message, ownJoin, requestsIn, Script } from './script';

const ROOMS = [
  { id: idOfRoom('lobby'), name: 'lobby', messages: 5, read: 0 },
  { id: idOfRoom('attic'), name: 'attic', messages: 3, read: 0 },
];

/** The messages and joins that were shown, in order. */
function shownIn(effects: readonly SessionEffect[]): readonly string[] {
  return effects.flatMap((effect) => {
    if (effect.type !== 'event') return [];
    const { event } = effect;
    if (event.type === 'message') return `${event.earlier ? 'earlier ' : ''}${event.room} ${event.index}`;
    return event.type === 'room-event'
      ? `${event.event} ${event.room} ${event.index}${event.again ? ' again' : ''}`
      : [];
  });
}

/** Somebody posts in both rooms after the client was welcomed, and before it has joined the lobby. */
function joining(options: ConstructorParameters<typeof Script>[0]): Script {
  const script = new Script(options).command({ type: 'join', room: '#Lobby' }).assigned(1);
  script.welcome({ position: 10, rooms: ROOMS }).page({ after: 10, through: 10, live: true });
  return script.deliver(message(11, 6), message(12, 4, { room: 'attic' }), message(13, 1, { room: '@bob' }));
}

function answer(script: Script, ...events: readonly WireEvent[]): readonly string[] {
  const [{ id } = { id: 0 }] = requestsIn(script.look(), 'history');
  return shownIn(
    script.says({ type: 'history', id, room: 'lobby', runs: events.map(runOf), more: true, later: [] }).look(),
  );
}

test('with the option onlyJoined, joining a room emits its recent messages, then the join event, then later messages, each once', () => {
  const script = joining({ history: 2, onlyJoined: true });
  expect(shownIn(script.look())).toEqual(['@bob 1']);
  script.acks(1, 1, 13).deliver(message(14, 7), message(15, 5, { room: 'attic' }));
  expect(answer(script, message(9, 5), message(11, 6))).toEqual([
    'earlier lobby 5',
    'earlier lobby 6',
    'join lobby 6 again',
    'lobby 7',
  ]);
  expect(shownIn(script.deliver(message(16, 8)).look())).toEqual(['lobby 8']);
});

test("without the option onlyJoined, messages of all the user's rooms are emitted at once, and are not repeated after a join", () => {
  const script = joining({ history: 2 });
  expect(shownIn(script.look())).toEqual(['lobby 6', 'attic 4', '@bob 1']);
  expect(shownIn(script.acks(1, 1, 13).deliver(message(14, 7)).look())).toEqual(['join lobby 6 again', 'lobby 7']);
});

test('rejoining a room emits the join only after the client has caught up', () => {
  const script = new Script({ onlyJoined: true })
    .online()
    .assigned(2, 'moved')
    .command({ type: 'join', room: 'lobby' });
  script.welcome({ position: 10, rooms: ROOMS }).acks(1, 1, 10).look();
  expect(shownIn(script.page({ after: 0, through: 8, live: false, events: [message(8, 4)] }).look())).toEqual([]);
  const last = script.page({ after: 8, through: 12, live: true, events: [message(9, 5), message(12, 6)] });
  expect(shownIn(last.look())).toEqual(['join lobby 6 again']);
});

test('with the option onlyJoined, a room that the user joined on another device is shown only if this client has also asked to join it', () => {
  const script = new Script({ onlyJoined: true }).online().command({ type: 'join', room: 'lobby' }).flush();
  const other = sessionId(1, 9);
  script.deliver(
    ownJoin(1, 0, 'attic', other),
    message(2, 1, { room: 'attic' }),
    ownJoin(3, 0, 'lobby', other),
    message(4, 1),
  );
  expect(shownIn(script.look())).toEqual(['join lobby 0', 'lobby 1']);
  script.deliver(
    message(5, 1, { kind: 'leave', nick: 'alice', session: other }),
    ownJoin(6, 1, 'lobby', other),
    message(7, 2),
  );
  expect(shownIn(script.look())).toEqual(['leave lobby 1', 'join lobby 1', 'lobby 2']);
  script
    .command({ type: 'leave', room: 'lobby', text: '' })
    .deliver(message(8, 2, { kind: 'leave', nick: 'alice' }))
    .look();
  expect(shownIn(script.deliver(ownJoin(9, 2, 'lobby', other), message(10, 3)).look())).toEqual([]);
});

test('after a kick and a rejoin, the client emits only the earlier messages that it had not received', () => {
  const script = new Script({ history: 5 }).assigned(1);
  script.welcome({ position: 10, rooms: ROOMS }).page({ after: 10, through: 10, live: true });
  script.deliver(message(11, 6), { ...ownJoin(13, 7), kind: 'kick', details: '{"by":"bob"}' }, ownJoin(14, 7));
  expect(answer(script, message(11, 6), message(12, 7))).toEqual(['earlier lobby 7', 'join lobby 7']);
});

test('a newly created room is shown even if an older room with the same name was renamed while the join was in flight', () => {
  const script = new Script({ onlyJoined: true }).online();
  script.command({ type: 'join', room: 'lobby' }).deliver(ownJoin(1, 0));
  script.command({ type: 'join', room: 'lobby' });
  script.deliver(
    message(2, 0, { kind: 'renamed', text: 'hall' }),
    { ...ownJoin(3, 0), roomId: 7 },
    message(4, 1, { roomId: 7 }),
  );
  expect(eventsIn(script.look(), 'message')).toMatchObject([{ roomId: 7 }]);
});
