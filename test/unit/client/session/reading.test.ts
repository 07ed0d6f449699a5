import { DEFAULT_SETTINGS } from '../../../../src/chat/features/settings/settings';
import { runOf } from '../../../../src/chat/values/events';
import { idOfRoom, syncOf } from '../rows';
import { eventsIn, message, ownJoin, requestsIn, Script, SESSION } from './script';

describe('when a client receives events,', () => {
  test('an event that arrives twice is emitted once', () => {
    const script = new Script().online();
    script.deliver(ownJoin(1, 0), message(2, 1));
    script.look();
    const shown = script.deliver(message(2, 1), message(3, 2)).look();
    expect(eventsIn(shown, 'message').map(({ index }) => index)).toEqual([2]);
  });

  test('user settings that arrive before the welcome are emitted, and are refetched after a lost delivery', () => {
    const news = (word: string) =>
      syncOf({ what: 'own-settings', args: {}, rows: [{ ...DEFAULT_SETTINGS, keywords: [word] }] });
    const script = new Script().assigned(1).says(news('a'));
    expect(eventsIn(script.look(), 'answer')).toMatchObject([{ isNews: true }]);
    const queries = requestsIn(
      script.welcome().loses().deliver().loses().page({ after: 0, through: 0, live: true }).look(),
      'sync',
    );
    expect(queries.map(({ subscriptions }) => subscriptions[0]?.digest)).toEqual([news('a').updates[0].digest]);
    expect(eventsIn(script.says({ ...news('b'), id: queries[0]?.id ?? 0 }).look(), 'answer')).toMatchObject([
      { isNews: true },
    ]);
  });

  test('after a lost delivery, the client catches up from its last position before it shows more', () => {
    const script = new Script().online();
    script.deliver(ownJoin(1, 0), message(2, 1));
    script.look();
    const gap = script.loses().deliver(message(4, 3)).look();
    expect(requestsIn(gap, 'read')).toEqual([{ type: 'read', after: 2 }]);
    expect(eventsIn(gap, 'message')).toEqual([]);
    expect(eventsIn(script.deliver(message(5, 4)).look(), 'message')).toEqual([]);
    const events = [message(3, 2), message(4, 3), message(5, 4)];
    const filled = script.page({ after: 2, through: 5, live: true, events }).deliver(message(6, 5)).look();
    expect(eventsIn(filled, 'message').map(({ index }) => index)).toEqual([2, 3, 4, 5]);
  });

  test('after a lost delivery, messages of all rooms are held back until the gap is filled', () => {
    const script = new Script().online();
    script.deliver(ownJoin(1, 0), ownJoin(2, 0, 'attic'));
    script.look();
    const gap = script
      .loses()
      .deliver(message(4, 1, { room: 'attic' }))
      .look();
    expect(eventsIn(gap, 'message')).toEqual([]);
    expect(requestsIn(gap, 'read')).toEqual([{ type: 'read', after: 2 }]);
  });

  test('a gap in the payload numbers makes the client request the missed events', () => {
    const script = new Script().online();
    script.look();
    expect(requestsIn(script.says({ type: 'alive' }).look(), 'read')).toEqual([]);
    expect(requestsIn(script.loses().says({ type: 'alive' }).look(), 'read')).toEqual([{ type: 'read', after: 0 }]);
  });

  test('no further page of the log is requested once the client has caught up', () => {
    const script = new Script().online();
    script.look();
    script.loses().page({ after: 0, through: 1, live: true, events: [ownJoin(1, 0)] });
    script.look();
    expect(eventsIn(script.deliver(message(2, 1)).look(), 'message')).toMatchObject([{ index: 1 }]);
  });

  test('an unanswered read request is retried', () => {
    const script = new Script().assigned(1).welcome();
    script.look();
    expect(requestsIn(script.pass(4000).look(), 'read')).toEqual([{ type: 'read', after: 0 }]);
  });

  test('a page of events that stops before the end of the log triggers a request for the next page', () => {
    const script = new Script().online();
    script.look();
    // This page answers a duplicate read request that the server handled late. The server now sends no live events until the client
    // has read up to the last page.
    const page = script.page({ after: 0, through: 500, live: false }).look();
    expect(requestsIn(page, 'read')).toEqual([{ type: 'read', after: 500 }]);
  });

  test('a duplicate or late delivery triggers no catch-up request', () => {
    const script = new Script().assigned(1).welcome();
    script.look();
    const first = script.page({ after: 0, through: 500, live: false }).look();
    expect(requestsIn(first, 'read')).toEqual([{ type: 'read', after: 500 }]);
    expect(requestsIn(script.page({ after: 0, through: 500, live: false }).look(), 'read')).toEqual([]);
    script.page({ after: 500, through: 501, live: true, events: [ownJoin(501, 0)] });
    script.look();
    const again = script.again().deliver(message(502, 1)).look();
    expect(requestsIn(again, 'read')).toEqual([]);
    expect(eventsIn(again, 'message').map(({ index }) => index)).toEqual([1]);
    expect(requestsIn(script.deliver(message(503, 2)).look(), 'read')).toEqual([]);
  });

  test('a delayed page of the log that arrives after newer live events does not end the catch-up', () => {
    const script = new Script().assigned(1).welcome();
    script.look();
    script.loses().deliver(message(3, 2));
    const late = script.late({ after: 0, through: 2, live: true, events: [ownJoin(1, 0), message(2, 1)] }, 1).look();
    expect(requestsIn(late, 'read')).toEqual([{ type: 'read', after: 2 }]);
    expect(eventsIn(script.deliver(message(4, 3)).look(), 'message')).toEqual([]);
    const events = [message(3, 2), message(4, 3)];
    const rest = script.page({ after: 2, through: 4, live: true, events }).look();
    expect(eventsIn(rest, 'message').map(({ index }) => index)).toEqual([2, 3]);
  });

  test('a page of the log is ignored during catch-up if accepting it would leave a gap in the events', () => {
    const script = new Script().online();
    script.look();
    expect(script.page({ after: 5, through: 9, live: true, events: [message(6, 1)] }).look()).toEqual([]);
  });

  test("the user's own message is fetched if it was acknowledged but never delivered", () => {
    const script = new Script().online();
    script.deliver(ownJoin(1, 0)).post('a').acks(1, 1, 2);
    script.look();
    expect(requestsIn(script.pass(4000).look(), 'read')).toEqual([{ type: 'read', after: 1 }]);
    script.page({ after: 1, through: 2, live: true, events: [message(2, 1, { session: SESSION })] });
    script.look();
    expect(requestsIn(script.pass(60_000).look(), 'read')).toEqual([]);
  });
});

describe('history', () => {
  test("after a join, new events of all rooms wait until the room's recent messages have been emitted", () => {
    const script = new Script({ history: 2 }).online();
    script.deliver(ownJoin(1, 0, 'quiet'));
    script.look();
    const joined = script.deliver(ownJoin(20, 7), message(21, 1, { room: 'quiet' })).look();
    const [history] = requestsIn(joined, 'history');
    expect(history).toMatchObject({ room: idOfRoom('lobby'), before: 8, limit: 2 });
    expect(eventsIn(joined, 'message')).toEqual([]);
    const answer = { type: 'history', id: history?.id ?? 0, room: 'lobby', more: true, later: [] } as const;
    const events = [message(9, 6), message(10, 6, { kind: 'join' }), message(12, 7), message(20, 7, { kind: 'join' })];
    const shown = script.says({ ...answer, runs: events.map(runOf) }).look();
    expect(
      shown.map((effect) => effect.type === 'event' && 'position' in effect.event && effect.event.position),
    ).toEqual([9, 12, 20, 21]);
    expect(eventsIn(shown, 'message').map(({ earlier }) => earlier)).toEqual([true, true, undefined]);
  });

  test('a history page is emitted as an event, and the query is resent after a change of server', () => {
    const script = new Script().online();
    script.look();
    const sendQuery = () =>
      script
        .did(script.session.sendQuery({ type: 'history', room: 'lobby', before: 5, limit: 10 }, script.nowMs))
        .look();
    expect(requestsIn(sendQuery(), 'history')).toEqual([
      { type: 'history', id: 1, room: 'lobby', before: 5, limit: 10 },
    ]);
    script.assigned(2, 'moved');
    expect(requestsIn(script.welcome().look(), 'history')).toMatchObject([{ id: 1 }]);
    const answer = {
      type: 'history',
      id: 1,
      room: 'lobby',
      runs: [runOf(message(3, 4))],
      more: false,
      later: [],
    } as const;
    expect(eventsIn(script.says(answer).look(), 'history')).toMatchObject([
      { room: 'lobby', more: false, messages: [{ index: 4 }] },
    ]);
    expect(script.says(answer).look()).toEqual([]);
  });

  test('a room is shown without its earlier messages if they cannot be read', () => {
    const script = new Script({ history: 5 }).online();
    script.deliver(ownJoin(20, 7));
    script.look();
    const failed = script.says({ type: 'error', id: 1, seq: 0, code: 'no-such-room', message: 'none' }).look();
    expect(eventsIn(failed, 'room-event')).toMatchObject([{ event: 'join' }]);
    expect(eventsIn(failed, 'error')).toEqual([]);
  });

  test('a query that fails gives an error', () => {
    const script = new Script().online();
    script.did(script.session.sendQuery({ type: 'query', what: 'whois', args: { nick: 'nobody' } }, 0));
    script.look();
    const failed = script.says({ type: 'error', id: 1, seq: 0, code: 'not-found', message: 'there is no nobody' });
    expect(eventsIn(failed.look(), 'error')).toEqual([
      { type: 'error', code: 'not-found', message: 'there is no nobody' },
    ]);
    expect(script.session.unanswered).toBe(0);
  });

  test('a query about an invalid name is not sent', () => {
    const script = new Script().online();
    script.look();
    const requested = script
      .did(script.session.sendQuery({ type: 'query', what: 'names', args: { room: 'n'.repeat(300) } }, 0))
      .look();
    expect(eventsIn(requested, 'error')).toMatchObject([{ code: 'not-found' }]);
    expect(requestsIn(requested, 'query')).toEqual([]);
  });
});

describe('a session told to start after a given log position (`after`)', () => {
  const firstRead = (script: Script) => requestsIn(script.look(), 'read').map(({ after }) => after);

  test('reads from that position, and from its latest position after a change of server', () => {
    const script = new Script({ after: 3 }).assigned(1).welcome({ position: 5 });
    expect(firstRead(script)).toEqual([3]);
    const shown = script.page({ after: 3, through: 5, live: true, events: [message(4, 7), message(5, 8)] }).look();
    expect(eventsIn(shown, 'message').map(({ position }) => position)).toEqual([4, 5]);
    expect(firstRead(script.assigned(2).welcome({ position: 9 }))).toEqual([5]);
  });

  test('starts at the end of the log if `after` is beyond it', () => {
    expect(firstRead(new Script({ after: 9 }).assigned(1).welcome({ position: 5 }))).toEqual([5]);
  });

  test('ignores `after` once the log has been rolled back', () => {
    const script = new Script({ after: 3 }).assigned(1).welcome({ position: 5 });
    script.refused('log-rolled-back').look();
    expect(firstRead(script.welcome({ position: 4 }))).toEqual([4]);
  });
});
