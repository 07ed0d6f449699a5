/** How a session fetches the sidebar and keeps it up to date. */

import type { SidebarRowsEvent } from '../../../../src/client/session/events';
import { sidebar } from '../events';
import { eventsIn, requestsIn, Script } from './script';

const rowsOf = (...rows: Parameters<typeof sidebar>) => (sidebar(...rows) as SidebarRowsEvent).rows;
const watching = () => new Script().online().sendQuery({ type: 'sidebar', watch: true });
const answer = (script: Script, rows = rowsOf(), next = 0) =>
  script.says({ type: 'sidebar', id: requestsIn(script.look(), 'sidebar')[0]?.id ?? 0, rows, next });

test('all sidebar pages are merged into one event: rooms first, then conversations by recency', () => {
  const script = answer(watching(), rowsOf({ room: '@old', latest: 1 }, { room: 'dev' }), 5);
  const events = eventsIn(answer(script, rowsOf({ room: '@new', latest: 2 })).look(), 'sidebar-rows');
  expect(events.map(({ rows }) => rows.map(({ room }) => room))).toEqual([['dev', '@new', '@old']]);
});

test('many changes during a sidebar fetch cause only one more fetch', () => {
  const script = watching();
  for (let at = 0; at < 300; at += 1) script.says({ type: 'sidebar-changed', room: at + 1 });
  expect(requestsIn(answer(script).look(), 'sidebar').map(({ room }) => room)).toEqual([undefined]);
});

test('"Mark unread" is not undone by a read marker that was still waiting to be sent', () => {
  const script = new Script().online();
  script.session.markRead('lobby', 9);
  script.command({ type: 'mark-unread', room: 'lobby', index: 3 }, '');
  expect(script.pass(200).session.unconfirmed).toBe(1);
});
