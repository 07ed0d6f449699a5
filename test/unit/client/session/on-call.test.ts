/** The queries about urgent messages, with present servers and with those of 0.4.0. */

import { type QueryKind, queryOf } from '../../../../src/chat/api/queries';
import { runOf } from '../../../../src/chat/values/events';
import { isNewQuery } from '../../../../src/client/session/queries';
import { eventsIn, message, requestsIn, Script, SESSION } from './script';

const UNDECODED = { type: 'error', id: 0, seq: 0, code: 'bad-request', message: 'unknown query' } as const;

/** Answers all queries, and those that follow from them. A server of 0.4.0 cannot decode those in `lacks`. */
function serve(script: Script, rowsOf: Partial<Record<QueryKind, readonly object[]>>, lacks: readonly string[] = []) {
  const events = [];
  for (let effects = script.look(); effects.length > 0; effects = script.look()) {
    events.push(...effects);
    for (const { id, what } of requestsIn(effects, 'query'))
      script.says(lacks.includes(what) ? UNDECODED : ({ type: 'answer', id, what, rows: rowsOf[what] ?? [] } as never));
    for (const { id } of requestsIn(effects, 'sidebar')) script.says({ type: 'sidebar', id, rows: [], next: 0 });
    for (const { id, room } of requestsIn(effects, 'history'))
      script.says({
        type: 'history',
        id,
        room,
        runs: [message(1, 1), message(2, 2)].map(runOf),
        later: [],
        more: false,
      });
  }
  return events;
}

test('subscriptions that an old server refuses are repeated without the new queries, and the next server gets all', () => {
  const script = new Script().online();
  const subscribed = () =>
    requestsIn(script.look(), 'sync').map(({ subscriptions }) => subscriptions.slice(3).map(({ call }) => call.what));
  script.did(script.session.subscribe('test', [queryOf('threads'), queryOf('paused')], 0));
  expect(subscribed()).toEqual([['threads', 'paused']]);
  const effects = script.says(UNDECODED).says(UNDECODED).look();
  const [again, ...more] = requestsIn(effects, 'sync');
  expect([again?.subscriptions.length, more, eventsIn(effects, 'error')]).toEqual([4, [], []]);
  script.says({ type: 'sync', id: again?.id ?? 0, updates: [], more: false });
  script.assigned(2).welcome().page({ after: 0, through: 0, live: true });
  expect(subscribed()).toEqual([['threads', 'paused']]);
});

test.each([
  [[], ['urgent 1', 'notified 2']],
  [['urgent-messages'], ['notified 2', 'notified 1']],
])('with a server that lacks %j, the inbox lists %j', (lacks, items) => {
  const notifications = [1, 2].map((index) => ({ room: 'lobby', index, unread: true }));
  const rows = { notifications, 'urgent-messages': [{ room: 'lobby', index: 1, state: 'waiting' }] };
  const effects = serve(new Script().online().sendQuery({ type: 'inbox' }), rows, lacks);
  expect(eventsIn(effects, 'inbox')[0]?.items.map((one) => `${one.reason} ${one.message?.index}`)).toEqual(items);
  expect(eventsIn(effects, 'error')).toEqual([]);
});

test.each([
  [[], ['absent outside', 'unreachable no-device']],
  [['unreachable'], ['absent offline,outside']],
])('after a mention, with a server that lacks %j, each person is reported once: %j', (lacks, reports) => {
  const rowsFor = (...whys: string[]) => whys.map((why, at) => ({ person: at + 2, why }));
  const script = new Script().online().deliver(message(1, 1, { session: SESSION, nick: 'alice', text: '@bob @carol' }));
  const effects = serve(
    script,
    { absent: rowsFor('offline', 'outside'), unreachable: rowsFor('no-device', 'outside') },
    lacks,
  );
  const answers = eventsIn(effects, 'answer').map(
    ({ what, rows }) => `${what} ${rows.map((row) => 'why' in row && row.why)}`,
  );
  expect([answers, eventsIn(effects, 'error')]).toEqual([reports, []]);
});

test('through a gateway of the previous release, which would drop them, no new queries are sent, and none stays unanswered', () => {
  const script = new Script({ isOldGateway: true }).online();
  script.did(script.session.subscribe('test', [queryOf('paused'), queryOf('threads')], 0));
  const effects = serve(script.sendQuery({ type: 'inbox' }).sendQuery(queryOf('groups')), {});
  const calls = requestsIn(effects, 'sync').flatMap(({ subscriptions }) => subscriptions.map(({ call }) => call));
  expect([...calls, ...requestsIn(effects, 'query')].filter(isNewQuery)).toEqual([]);
  expect([calls.at(-1)?.what, eventsIn(effects, 'inbox').length]).toEqual(['threads', 1]);
  expect(eventsIn(effects, 'error')).toMatchObject([{ code: 'upgrading' }]);
});
