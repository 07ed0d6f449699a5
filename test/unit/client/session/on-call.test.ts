/** Tests the queries that a session sends about urgent messages. */

import type { QueryKind } from '../../../../src/chat/api/queries';
import { runOf } from '../../../../src/chat/values/events';
import { eventsIn, message, requestsIn, Script, SESSION } from './script';

/** Answers all pending queries, and any further queries that these answers cause. */
function serve(script: Script, rowsOf: Partial<Record<QueryKind, readonly object[]>>) {
  const events = [];
  for (let effects = script.look(); effects.length > 0; effects = script.look()) {
    events.push(...effects);
    for (const { id, what } of requestsIn(effects, 'query'))
      script.says({ type: 'answer', id, what, rows: rowsOf[what] ?? [] } as never);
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

test('the inbox lists an urgent message first, and only once', () => {
  const items = ['urgent 1', 'notified 2'];
  const notifications = [1, 2].map((index) => ({ room: 'lobby', index, unread: true }));
  const rows = { notifications, 'urgent-messages': [{ room: 'lobby', index: 1, state: 'waiting' }] };
  const effects = serve(new Script().online().sendQuery({ type: 'inbox' }), rows);
  expect(eventsIn(effects, 'inbox')[0]?.items.map((one) => `${one.reason} ${one.message?.index}`)).toEqual(items);
  expect(eventsIn(effects, 'error')).toEqual([]);
});

test('after the user mentions people, each one who could not be reached is reported only once', () => {
  const reports = ['absent outside', 'unreachable no-device'];
  const rowsFor = (...whys: string[]) => whys.map((why, at) => ({ person: at + 2, why }));
  const script = new Script().online().deliver(message(1, 1, { session: SESSION, nick: 'alice', text: '@bob @carol' }));
  const effects = serve(script, {
    absent: rowsFor('offline', 'outside'),
    unreachable: rowsFor('no-device', 'outside'),
  });
  const answers = eventsIn(effects, 'answer').map(
    ({ what, rows }) => `${what} ${rows.map((row) => 'why' in row && row.why)}`,
  );
  expect([answers, eventsIn(effects, 'error')]).toEqual([reports, []]);
});
