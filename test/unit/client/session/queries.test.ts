import { queryOf } from '../../../../src/chat/api/queries';
import { MAX_PROFILE_NICKS } from '../../../../src/chat/values/limits';
import { eventsIn, requestsIn, Script } from './script';

describe('in a client session,', () => {
  const names = (script: Script) =>
    script.did(script.session.sendQuery({ type: 'query', what: 'names', args: { room: 'garden' } }, script.nowMs));

  test("a query is held back until the client's earlier state-changing commands are answered", () => {
    const script = new Script().online();
    script.command({ type: 'join', room: 'garden' }).flush();
    script.post('a line');
    expect(requestsIn(names(script).look(), 'query')).toEqual([]);
    expect(requestsIn(script.pass(10_000).look(), 'query')).toEqual([]);
    expect(requestsIn(script.acks(1, 1, 1).look(), 'query')).toEqual([
      { type: 'query', id: 1, what: 'names', args: { room: 'garden' } },
    ]);
    expect(requestsIn(script.acks(2, 1, 2).look(), 'query')).toEqual([]);
  });

  test('a query whose response was lost is resent, although later queries keep being answered', () => {
    const script = names(new Script().online());
    script.look();
    for (const id of [2, 3]) names(script.pass(1400)).says({ type: 'answer', id, what: 'names', rows: [] });
    expect(requestsIn(script.pass(1200).look(), 'query').map(({ id }) => id)).toEqual([2, 3, 1]);
  });

  test('the timeout of a query that was held back behind a command starts only when the query is sent', () => {
    const script = names(new Script().online().command({ type: 'join', room: 'garden' }).flush());
    script.pass(30_000).acks(1, 1, 0).look();
    expect(requestsIn(script.pass(4000).look(), 'query')).toHaveLength(1);
  });

  test('a response of the wrong type fails the query', () => {
    const script = names(new Script().online());
    script.says({ type: 'place', id: 1, index: 0, position: 0 });
    expect(eventsIn(script.look(), 'error')).toMatchObject([{ code: 'bad-answer' }]);
  });

  test('the inbox fails, instead of looking empty, if one of its messages cannot be fetched', () => {
    const script = new Script().online().sendQuery({ type: 'inbox' });
    script.says({ type: 'sidebar', id: 1, rows: [], next: 0 });
    script.says({ type: 'answer', id: 2, what: 'threads', rows: [] });
    script.says({ type: 'answer', id: 3, what: 'reminders', rows: [] });
    script.says({ type: 'answer', id: 4, what: 'notifications', rows: [{ room: 'lobby', index: 1, unread: true }] });
    const effects = script.says({ type: 'place', id: 5, index: 0, position: 0 }).look();
    expect([eventsIn(effects, 'error'), eventsIn(effects, 'inbox')]).toMatchObject([[{ code: 'bad-answer' }], []]);
  });

  test.each([
    ['room-directory', 499, undefined],
    ['room-directory', 500, true],
    ['rooms', 500, undefined],
  ] as const)(
    'only a full directory page is flagged as having more rows (query %s, %i rows, more: %s)',
    (what, length, more) => {
      const script = new Script().online().sendQuery({ type: 'query', what, args: {} });
      const rows = Array(length).fill({ name: 'a', topic: '', members: 1, private: false, archived: false });
      expect(
        eventsIn(script.says({ type: 'answer', id: 1, what, rows }).look(), 'answer').map((one) => one.more),
      ).toEqual([more]);
    },
  );

  test('a query does not wait for posts', () => {
    const script = new Script().online().post('a line');
    expect(requestsIn(names(script).look(), 'query')).toHaveLength(1);
  });

  test('a held-back query is sent even if the command before it is refused', () => {
    const script = new Script().online();
    script.command({ type: 'nick', nick: 'root' }).flush();
    names(script).look();
    script.says({ type: 'failed', seq: 1, code: 'nick-in-use', message: 'root is here already' });
    expect(requestsIn(script.look(), 'query')).toHaveLength(1);
  });

  test('after the old session has ended, a query waits until the commands resent in the new session are acknowledged', () => {
    const script = new Script().online();
    script.command({ type: 'topic', room: 'garden', text: 'roses' }).flush();
    names(script);
    script.refused('session-gone').welcome();
    expect(requestsIn(script.page({ after: 0, through: 0, live: true }).look(), 'query')).toEqual([]);
    expect(requestsIn(script.acks(1, 1, 1).look(), 'query')).toHaveLength(1);
  });

  test('queries are resent after a change of server, and after a timeout', () => {
    const script = new Script().online();
    expect(requestsIn(names(script).look(), 'query')).toHaveLength(1);
    expect(requestsIn(script.pass(4000).look(), 'query')).toHaveLength(1);
    expect(requestsIn(script.assigned(2, 'moved').welcome({ server: 2 }).look(), 'query')).toHaveLength(1);
  });

  test('only queries about the cluster are sent before the session is open', () => {
    const script = new Script().assigned(1);
    script.look();
    for (const what of ['rooms', 'devices', 'accounts', 'markers'] as const)
      script.sendQuery({ type: 'query', what, args: {} });
    script.sendQuery({ type: 'cluster' });
    const requested = script.look();
    expect([requestsIn(requested, 'query'), requestsIn(requested, 'cluster')]).toMatchObject([[], [{ id: 5 }]]);
    expect(requestsIn(script.pass(4000).look(), 'cluster')).toHaveLength(1);
    expect(requestsIn(script.assigned(2, 'lost').look(), 'cluster')).toHaveLength(1);
    const ballot = { counter: 0, server: 0 };
    script.says({ type: 'cluster', id: 5, server: 2, ballot, servers: [], balancers: [] });
    expect(eventsIn(script.look(), 'cluster')).toMatchObject([{ server: 2, leader: 0 }]);
    expect(requestsIn(script.welcome({ server: 2 }).look(), 'query')).toHaveLength(4);
  });

  test("the caller's query ID is returned with the result or the error", () => {
    const script = new Script().online();
    const origin = { id: 'q', line: 7 };
    for (const room of ['one', 'two'])
      script.did(script.session.sendQuery({ type: 'history', room: room, before: 0, limit: 5 }, script.nowMs, origin));
    script.did(script.session.sendQuery({ type: 'query', what: 'rooms', args: {} }, script.nowMs, origin));
    script.did(
      script.session.sendQuery({ type: 'search', room: 'one', text: 'tea', before: 0, limit: 3 }, script.nowMs, origin),
    );
    script.look();
    const told = script
      .says({ type: 'history', id: 1, room: 'one', runs: [], more: false, later: [] })
      .says({ type: 'error', id: 2, seq: 0, code: 'no-such-room', message: 'no' })
      .says({ type: 'answer', id: 3, what: 'rooms', rows: [] })
      .says({ type: 'found', id: 4, runs: [], before: 0, indexed: 100 })
      .look();
    expect(told.flatMap((effect) => (effect.type === 'event' ? [effect.event] : []))).toMatchObject([
      { type: 'history', id: 'q' },
      { type: 'error', id: 'q', line: 7 },
      { type: 'answer', id: 'q' },
      { type: 'found', id: 'q' },
    ]);
  });

  test('queries are sent in order, a few at a time', () => {
    const script = new Script().online();
    for (let room = 1; room <= 7; room += 1) names(script);
    const ids = () => requestsIn(script.look(), 'query').map(({ id }) => id);
    expect(ids()).toEqual([1, 2, 3, 4]);
    script.says({ type: 'answer', id: 2, what: 'names', rows: [] });
    expect(ids()).toEqual([5]);
    script.says({ type: 'error', id: 1, seq: 0, code: 'not-found', message: 'no' });
    expect(ids()).toEqual([6]);
    script.assigned(2, 'moved').welcome({ server: 2 });
    expect(ids()).toEqual([3, 4, 5, 6]);
  });

  test('queries that a busy server rejected are retried silently', () => {
    const script = new Script().online();
    names(script).look();
    script.says({ type: 'error', id: 1, seq: 0, code: 'too-many-queries', message: 'no' });
    expect(script.look()).toEqual([]);
    expect(requestsIn(script.pass(4000).look(), 'query')).toHaveLength(1);
  });
});

test.each([
  ['too long a list', queryOf('profiles', { nicks: new Array(MAX_PROFILE_NICKS + 1).fill('bob') })],
  ['a malformed name in a list', queryOf('profiles', { nicks: ['\ud800'] })],
  ['too large a number', queryOf('own-rooms', { id: 2 ** 53 })],
])('a query with %s fails without being sent', (_, query) => {
  const effects = new Script().online().sendQuery(query).look();
  expect(requestsIn(effects, 'query')).toEqual([]);
  expect(eventsIn(effects, 'error')).toMatchObject([{ code: 'not-found' }]);
});
