/** Tests the cluster pane (F2), and the warnings about missing messages. */

import type { ClusterEvent } from '../../../src/client/session/events';
import { view } from '../../../src/terminal/screen';
import { UNICODE_GLYPHS } from '../../../src/terminal/view/style';
import { message, TIME } from '../client/events';
import { Story } from './window-model';

// biome-ignore lint/suspicious/noControlCharactersInRegex: our own colours
const SGR = /\u001b\[[\d;]*m/g;
const bare = (rows: readonly string[]) => rows.map((row) => row.replace(SGR, '').trimEnd());
const shown = (story: Story) => view(story.state, UNICODE_GLYPHS);
const QUERY = { type: 'query', query: { type: 'cluster' }, id: 'cluster pane' };

const CLUSTER: ClusterEvent = {
  type: 'cluster',
  server: 2,
  leader: 1,
  ballot: '3.1',
  servers: [
    { id: 1, state: 'leader', committed: 40, lag: 0, clients: 3, silentMs: 12, erased: 0 },
    { id: 2, state: 'follower', committed: 38, lag: 2, clients: 2, silentMs: 0, erased: 0 },
    { id: 3, state: 'silent', committed: 20, lag: 20, clients: 0, silentMs: 9000, erased: 0 },
  ],
  balancers: [
    { name: 'balancer 1', isUp: false, isOwn: false },
    { name: 'balancer 2', isUp: true, isOwn: true },
  ],
  id: 'cluster pane',
};

function open(): Story {
  const story = Story.online({ columns: 80, rows: 24 });
  story.effects();
  return story.press('f2');
}

const paneOf = (story: Story) => bare(shown(story).cluster).map((row) => row.replace(/ ─+$/, ''));

test('F2 shows the servers and balancers, and polls with one query at a time', () => {
  const story = open();
  expect(story.effects()).toEqual([QUERY]);
  expect(story.happen({ type: 'poll', time: TIME }).effects()).toEqual([]);
  expect(paneOf(story.hear(CLUSTER))).toEqual([
    '─ Cluster: 2 of 3 servers are up; one more failure stops posting',
    '  server 1 leader 3.1   3 clients             rounds 35 36 37 38 39',
    '  server 2 follower     2 clients, you        rounds 35 36 37  -  -',
    '  server 3 silent 9 s   0 clients             rounds  -  -  -  -  - 20 behind',
    '  balancer 1 silent    balancer 2 up, you',
  ]);
  expect(story.happen({ type: 'poll', time: TIME + 1000 }).effects()).toEqual([QUERY]);
});

test('the cluster pane stays open while the user writes, and does not cover the conversation', () => {
  const story = open().hear(CLUSTER).type('hello').press('return');
  expect(paneOf(story)).toHaveLength(5);
  expect(bare(shown(story).conversation).join()).toContain('hello');
  expect(story.state.chat.covered).toBe(false);
});

test('the cluster pane briefly marks an election, clients that moved, and a server that caught up', () => {
  const changes = [
    { state: 'silent', clients: 0 },
    { state: 'leader', clients: 5, committed: 40, lag: 0 },
    { state: 'follower', committed: 40, lag: 0 },
  ] as const;
  const servers = CLUSTER.servers.map((server, at) => ({ ...server, ...changes[at] }));
  const after = { ...CLUSTER, leader: 2, ballot: '4.2', servers };
  const story = open().hear(CLUSTER, after);
  expect(paneOf(story).join('\n')).toMatch(/0 clients \(-3\).*\n.*leader 4.2 +5 clients \(\+3\).*elected\n.*caught up/);
  expect(paneOf(story.hear(...Array(40).fill(after))).join()).not.toMatch(/\(|elected|caught up/);
});

test('a server that the demo has killed counts as down before a report says so', () => {
  const demo = { selected: '', faults: new Map([['server 2', 'killed'] as const]), counter: '', hint: '' };
  const rows = paneOf(open().hear(CLUSTER).happen({ type: 'poll', time: TIME, demo }));
  expect(rows[0]).toContain('posting has stopped');
  expect(rows[2]).toMatch(/killed +0 clients \(-2\) +rounds/);
});

test('the cluster pane says so if the gateway of the demo has exited', () => {
  const demo = { selected: '', faults: new Map([['gateway', 'exited'] as const]), counter: '', hint: 'a hint' };
  const rows = paneOf(open().hear(CLUSTER).happen({ type: 'poll', time: TIME, demo }));
  expect(rows[4]).toMatch(/gateway exited: no web app$/);
  expect(rows.at(-1)).toMatch(/Ctrl-X 5 = F5$/);
});

test("at 80 columns, the demo's legend explains the leader and rounds, or the candidate during an election", () => {
  const demo = { selected: '', faults: new Map(), counter: '', hint: 'a hint' };
  const legendOf = (report: ClusterEvent) => paneOf(open().hear(report).happen({ type: 'poll', time: TIME, demo }))[5];
  expect(legendOf(CLUSTER)).toMatch(/leader 3\.1: server 1 won election 3.*rounds: \w/);
  const servers = CLUSTER.servers.map((one) => (one.id === 1 ? { ...one, state: 'candidate' as const } : one));
  expect(legendOf({ ...CLUSTER, leader: 0, servers })).toMatch(/candidate: \w.*rounds: \w/);
});

test('the cluster pane shows "rounds unknown", not zero rounds, for a server that has never reported its progress', () => {
  const servers = CLUSTER.servers.map((one) => (one.id === 3 ? { ...one, committed: 0, lag: 40 } : one));
  expect(paneOf(open().hear({ ...CLUSTER, servers }))[3]).toMatch(/rounds unknown$/);
});

test('the answer to /cluster opens the pane', () => {
  expect(paneOf(Story.online().hear({ ...CLUSTER, id: '' }))).toHaveLength(5);
});

test('while the client has no server, the cluster pane says how old its last report is, and why there is no connection', () => {
  const reason = '1 of 3 servers connected, 2 needed';
  const story = open().hear(CLUSTER, { type: 'status', state: 'no-majority', server: 0, reason });
  const rows = paneOf(story.happen({ type: 'poll', time: TIME + 12_000 }));
  expect(rows[0]).toBe('─ Cluster: out of date; the last report is 12 s old');
  expect(rows.at(-1)).toBe(`  no majority for 12 s: ${reason}`);
});

test('the cluster pane is out of date as soon as the client loses its server, and shows the client on no server', () => {
  const story = open().hear(CLUSTER, { type: 'status', state: 'waiting', server: 0, reason: 'no answer' });
  expect(paneOf(story)[0]).toBe('─ Cluster: out of date; the last report is 0 s old');
  expect(paneOf(story)[2]).not.toContain('you');
  story.hear({ type: 'status', state: 'online', server: 2, reason: '' }, CLUSTER);
  expect(paneOf(story)[0]).toContain('2 of 3 servers are up');
});

test('the cluster pane (F2) polls again after an error', () => {
  const story = open();
  story.effects();
  story.hear({ type: 'error', code: 'x', message: 'not now', id: 'cluster pane' });
  expect(story.happen({ type: 'poll', time: TIME }).effects()).toEqual([QUERY]);
});

test('F2 closes the cluster pane and stops the polling, and a late answer does not open it', () => {
  const story = open().press('f2');
  story.effects();
  expect(story.happen({ type: 'poll', time: TIME }).effects()).toEqual([]);
  expect(paneOf(story.hear(CLUSTER))).toEqual([]);
});

describe('missing messages', () => {
  const MISSING = { type: 'discontinuity', room: 'lobby', after: 1, before: 4, missing: 2 } as const;
  const statusOf = (story: Story) => bare([shown(story).status])[0]?.trimEnd();

  test('raise a red warning banner, and the window is not "up to date" until they are loaded', () => {
    const story = Story.online();
    story.hear(message({ index: 1, position: 1 }), message({ index: 4, position: 4 }), MISSING);
    expect(bare(shown(story).banner)[0]).toMatch(
      /^ MESSAGES MISSING \(Esc hides this\): 2 messages of #lobby are missing/,
    );
    expect(statusOf(story)).toMatch(/\| 2 messages not loaded +Ctrl-K go to \| F1 help$/);
    story.press('escape');
    expect(shown(story).banner).toEqual([]);
    expect(statusOf(story)).toMatch(/\| 2 messages not loaded +Ctrl-K go to \| F1 help$/);
    const messages = [message({ index: 2, position: 2 }), message({ index: 3, position: 3 })];
    story.answer('gap', { type: 'history', room: 'lobby', messages, more: true });
    expect(statusOf(story)).toMatch(/\| up to date +Ctrl-K go to \| F1 help$/);
  });

  test('raise no warning if they were deleted', () => {
    const story = Story.online();
    story.hear(message({ index: 1, position: 1 }), message({ index: 4, position: 4 }));
    story.answer('gap', { type: 'history', room: 'lobby', messages: [], more: false });
    expect(statusOf(story)).toMatch(/\| up to date +Ctrl-K go to \| F1 help$/);
  });
});
