/** How a session sends and receives read markers. */

import type { SessionEffect } from '../../../../src/client/session/effects';
import { MAX_READ_MARKERS, READ_MARKER_MS, READ_MARKERS_AT_ONCE } from '../../../../src/config/client-limits';
import { decodeGroup } from '../../../../src/protocol/wire/batch';
import { eventsIn, message, requestsIn, Script } from './script';

/** The read markers that were sent, in order. */
function readIn(effects: readonly SessionEffect[]): readonly string[] {
  return requestsIn(effects, 'submit').flatMap(({ group: bytes }) => {
    const group = decodeGroup(bytes);
    if ('bad' in group) throw new Error(group.bad);
    return group.commands.map((command) =>
      command.type === 'read' ? `${command.room} ${command.index}` : command.type,
    );
  });
}

/** An idle online session, which sends nothing but read markers. */
function online(options: ConstructorParameters<typeof Script>[0] = {}): Script {
  const script = new Script(options).online();
  script.look();
  return script;
}

test('the first read marker is sent at once, and later ones are throttled so that only the newest for each room is sent', () => {
  const script = online({ limits: { resendMs: 600_000 } });
  for (const index of [1, 2]) script.session.markRead('lobby', index);
  expect(readIn(script.pass(100).look())).toEqual(['lobby 2']);
  for (const index of [2, 1, 3]) script.session.markRead('lobby', index);
  script.session.markRead('@bob', 7);
  script.session.markRead('lobby', 4);
  expect(readIn(script.pass(READ_MARKER_MS - 100).look())).toEqual([]);
  expect(readIn(script.pass(100).look())).toEqual(['lobby 4', '@bob 7']);
  script.session.markRead('lobby', 4);
  expect(readIn(script.pass(10 * READ_MARKER_MS).look())).toEqual([]);
});

test('the read markers of all rooms are sent together', () => {
  const script = online();
  const rooms = ['attic', 'cellar', 'garden', 'lobby'];
  for (const room of rooms) script.session.markRead(room, 5);
  expect(readIn(script.pass(100).look())).toEqual(rooms.map((room) => `${room} 5`));
});

test('read markers that do not fit into the queue are sent later', () => {
  const script = online({ limits: { queue: 2, resendMs: 600_000 } }).post('a');
  script.look();
  for (const room of ['attic', 'cellar']) script.session.markRead(room, 5);
  expect(readIn(script.pass(100).look())).toEqual(['attic 5']);
  script.acks(1, 2, 1);
  expect(readIn(script.pass(READ_MARKER_MS).look())).toEqual(['cellar 5']);
});

test('read markers are held back until the client has a server', () => {
  const script = new Script().assigned(1);
  script.session.markRead('lobby', 1);
  expect(readIn(script.pass(1000).look())).toEqual([]);
  expect(readIn(script.welcome().pass(100).look())).toEqual(['lobby 1']);
});

test('a read marker emits no event, does not count as a message, and delays no query', () => {
  const script = online();
  script.session.markRead('lobby', 1);
  script.pass(100);
  script.look();
  expect([script.session.unconfirmedMessages, script.session.unconfirmed]).toEqual([0, 1]);
  expect(
    requestsIn(script.sendQuery({ type: 'query', what: 'names', args: { room: 'lobby' } }).look(), 'query'),
  ).toHaveLength(1);
  script.says({ type: 'failed', seq: 1, code: 'not-in-room', message: 'no' });
  expect(script.look().filter(({ type }) => type === 'event')).toEqual([]);
  expect(script.session.unconfirmed).toBe(0);
});

test('all pending read markers are sent before the session ends', () => {
  const script = online();
  script.session.markRead('lobby', 1);
  script.pass(100).look();
  for (const room of ['attic', 'cellar']) script.session.markRead(room, 1);
  expect(readIn(script.did(script.session.close(script.nowMs)).look())).toEqual(['attic 1', 'cellar 1']);
  expect(readIn(script.acks(1, 3, 1).look())).toEqual(['close']);
});

test('a read marker waits without an error while the send queue is full, and is sent afterwards', () => {
  const script = online({ limits: { queue: 1, resendMs: 60_000 } }).post('a');
  script.session.markRead('lobby', 1);
  expect(eventsIn(script.pass(READ_MARKER_MS).look(), 'error')).toEqual([]);
  expect(readIn(script.acks(1, 1, 1).pass(READ_MARKER_MS).look())).toEqual(['lobby 1']);
});

test('read markers are resent in a new session, but not after the log was replaced', () => {
  for (const [code, expected] of [
    ['session-gone', ['lobby 3']],
    ['other-log', []],
    ['log-rolled-back', []],
  ] as const) {
    const script = online({ limits: { resendMs: 60_000 } });
    script.session.markRead('lobby', 3);
    script.pass(100);
    script.assigned(2, 'moved').refused(code);
    script.look();
    const told = script.welcome().page({ after: 0, through: 0, live: true }).pass(READ_MARKER_MS).look();
    expect([code, readIn(told)]).toEqual([code, expected]);
    expect(eventsIn(told, 'error')).toEqual([]);
  }
});

test('a read marker that was still unsent when the session ended is sent exactly once in the next session', () => {
  const script = online({ limits: { window: 1, resendMs: 60_000 } }).post('a');
  script.session.markRead('lobby', 3);
  script.pass(100);
  script.assigned(2, 'moved').refused('session-gone').look();
  script.salts = 2;
  script.welcome().page({ after: 0, through: 0, live: true });
  const told: string[] = [];
  for (let seq = 1; seq <= 5; seq += 1) told.push(...readIn(script.acks(seq, 1, seq).pass(READ_MARKER_MS).look()));
  expect(told.filter((what) => what === 'lobby 3')).toHaveLength(1);
});

test('read markers saved by an earlier process are sent after a restart, without ack or error events', () => {
  const first = online({ outbox: { saved: undefined } });
  first.session.markRead('lobby', 3);
  const saved = first
    .pass(100)
    .look()
    .flatMap((effect) => (effect.type === 'save' ? [effect.saved] : []));
  const script = new Script({ outbox: { saved: saved.at(-1) } });
  script.salts = 1;
  const sent = script.assigned(1).welcome().page({ after: 0, through: 0, live: true }).look();
  expect(readIn(sent)).toEqual(['lobby 3']);
  expect(
    requestsIn(script.sendQuery({ type: 'query', what: 'names', args: { room: 'lobby' } }).look(), 'query'),
  ).toHaveLength(1);
  // Unlike the `names` query above, the `markers` query is held back until the client's own read markers are acknowledged.
  expect(requestsIn(script.sendQuery({ type: 'query', what: 'markers', args: {} }).look(), 'query')).toEqual([]);
  const acked = script.acks(1, 1, 0).look();
  expect(eventsIn(acked, 'ack')).toEqual([]);
  expect(requestsIn(acked, 'query')).toMatchObject([{ what: 'markers' }]);
  const gone = new Script({ outbox: { saved: saved.at(-1) } });
  gone.salts = 1;
  expect(eventsIn(gone.assigned(1).refused('session-gone').look(), 'error')).toEqual([]);
});

test('the client limits how many read markers it keeps, and how many it sends at once', () => {
  const script = online({ limits: { window: 2048, queue: 2048, resendMs: 600_000 } });
  for (let room = 0; room <= MAX_READ_MARKERS; room += 1) script.session.markRead(`room${room}`, 1);
  const turns = Array(MAX_READ_MARKERS / READ_MARKERS_AT_ONCE).fill(READ_MARKERS_AT_ONCE);
  const said = turns.map(() => readIn(script.pass(READ_MARKER_MS).look()));
  expect(said.map(({ length }) => length)).toEqual(turns);
  expect([said.flat()[0], said.flat().at(-1)]).toEqual(['room1 1', `room${MAX_READ_MARKERS} 1`]);
});

test('the read markers stored on the servers are emitted as an event', () => {
  const script = online();
  const [requested] = requestsIn(script.sendQuery({ type: 'query', what: 'markers', args: {} }).look(), 'query');
  script.deliver(message(1, 1)).look();
  const rows = [
    { room: 'lobby', index: 4 },
    { room: '@bob', index: 1 },
  ];
  const told = script.says({ type: 'answer', id: requested?.id ?? 0, what: 'markers', rows }).look();
  expect(told.filter(({ type }) => type === 'event')).toEqual([
    {
      type: 'event',
      event: {
        type: 'answer',
        what: 'markers',
        args: {},
        rows: [
          { room: 'lobby', index: 4 },
          { room: '@bob', index: 1 },
        ],
      },
    },
  ]);
});

test('a read command emits an ack or an error only if it has an ID', () => {
  const script = online();
  for (const id of ['first', '', 'third']) script.command({ type: 'read', room: 'lobby', index: 1 }, id);
  script.flush().acks(1, 2, 0).says({ type: 'failed', seq: 3, code: 'no-such-message', message: 'no' });
  const effects = script.look();
  const outcomes = [...eventsIn(effects, 'ack'), ...eventsIn(effects, 'error')];
  expect(outcomes.map(({ id }) => id)).toEqual(['first', 'third']);
});
