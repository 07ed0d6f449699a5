/** The servers on F2, and the alarms about the history. */

import type { ClusterEvent } from '../../../src/client/session/events';
import { UNICODE_GLYPHS } from '../../../src/client/terminal/view/style';
import { view } from '../../../src/client/terminal/view/view';
import { message, TIME } from '../events';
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
  id: 'cluster pane',
};

function open(): Story {
  const story = Story.online();
  story.effects();
  return story.press('f2');
}

test('F2 shows the servers and how many may fail, and polls while it is open', () => {
  const story = open();
  expect(story.effects()).toEqual([QUERY]);
  expect(bare(shown(story).conversation)).toContain('asking the servers');
  story.happen({ type: 'tick', time: TIME });
  expect(story.effects()).toEqual([]);
  const rows = bare(shown(story.hear(CLUSTER)).conversation);
  expect(rows[0]).toBe(' Cluster: Esc or F2 closes');
  expect(rows[1]).toBe('2 of 3 servers are up; one more failure stops posting');
  expect(rows.join('\n')).toMatch(/3 +silent +20 +20 +0 +9 s/);
  expect(story.happen({ type: 'tick', time: TIME + 1000 }).effects()).toEqual([QUERY]);
});

test('F2 says how old its report is when no server answers', () => {
  const story = open().hear(CLUSTER);
  story.happen({ type: 'tick', time: TIME + 12_000 });
  expect(bare(shown(story).conversation)[0]).toMatch(/^ Cluster 12 s ago: /);
});

test('the server pane (F2) polls again after an error', () => {
  const story = open();
  story.effects();
  story.hear({ type: 'error', code: 'x', message: 'not now', id: 'cluster pane' });
  expect(story.happen({ type: 'tick', time: TIME }).effects()).toEqual([QUERY]);
});

test.each(['f2', 'escape'])('%s closes the server pane, and stops the polling', (key) => {
  const story = open().press(key);
  story.effects();
  expect(story.happen({ type: 'tick', time: TIME }).effects()).toEqual([]);
  expect(bare(shown(story.hear(CLUSTER)).conversation).join('\n')).not.toContain('servers');
});

describe('when the cluster cannot accept posts,', () => {
  const LOST = { type: 'status', state: 'no-majority', server: 2, reason: 'too few servers are connected' } as const;
  const paneOf = (story: Story) => bare(shown(story).conversation).slice(1);

  test('the server pane (F2) shows for how long, with the latest cluster status', () => {
    const [leader, own, silent] = CLUSTER.servers;
    if (!leader || !own || !silent) throw new Error('there are three');
    const story = open().hear(LOST);
    story.hear({ ...CLUSTER, leader: 0, ballot: '', servers: [{ ...leader, state: 'silent' }, own, silent] });
    expect(paneOf(story).slice(0, 4)).toEqual([
      'no majority for 0 s: too few servers are connected',
      '',
      'the latest report:',
      'posting has stopped: 1 of 3 servers is up, 2 are needed',
    ]);
  });

  test("the server pane (F2) shows the balancer's status first if the client has no server", () => {
    const reason = '1 of 3 servers connected, 2 needed; what you post waits';
    const story = open().hear(CLUSTER, { ...LOST, server: 0, reason });
    story.happen({ type: 'tick', time: TIME + 12_000 });
    const text = paneOf(story).join(' ').replace(/ +/g, ' ');
    expect(text).toContain(`no majority for 12 s: ${reason}`);
    expect(text).toMatch(/the latest report: .*2 of 3 servers are up/);
    expect(shown(open().hear({ ...LOST, server: 0, reason })).conversation.join(' ')).not.toContain('requesting');
    // Also when the pane was closed meanwhile.
    expect(paneOf(story.press('escape', 'f2')).join(' ')).toMatch(/the latest report: .*2 of 3 servers are up/);
  });
});

describe('missing messages', () => {
  const MISSING = { type: 'discontinuity', room: 'lobby', after: 1, before: 4, missing: 2 } as const;
  const statusOf = (story: Story) => bare([shown(story).status])[0]?.trimEnd();

  test('raise an alarm, and the window is not "up to date" until they are loaded', () => {
    const story = Story.online();
    story.hear(message({ index: 1, position: 1 }), message({ index: 4, position: 4 }), MISSING);
    expect(bare(shown(story).banner)[0]).toMatch(
      /^ MESSAGES MISSING \(Esc hides this\): 2 messages of #lobby are missing/,
    );
    expect(statusOf(story)).toMatch(/\| 2 messages not loaded +F1 help$/);
    story.press('escape');
    expect(shown(story).banner).toEqual([]);
    expect(statusOf(story)).toMatch(/\| 2 messages not loaded +F1 help$/);
    const messages = [message({ index: 2, position: 2 }), message({ index: 3, position: 3 })];
    story.answer('gap', { type: 'history', room: 'lobby', messages, more: true });
    expect(statusOf(story)).toMatch(/\| up to date +F1 help$/);
  });

  test('raise no alarm if they were deleted', () => {
    const story = Story.online();
    story.hear(message({ index: 1, position: 1 }), message({ index: 4, position: 4 }));
    story.answer('gap', { type: 'history', room: 'lobby', messages: [], more: false });
    expect(statusOf(story)).toMatch(/\| up to date +F1 help$/);
  });
});

test('/cluster prints a table, or sentences where that is too wide', () => {
  for (const [columns, expected] of [
    [120, /^ +server {2}state/m],
    [50, /^ +1 leader: round 40, lag 0, clients 3$/m],
  ] as const) {
    const story = Story.online({ columns, rows: 24 })
      .enter('/cluster')
      .hear({ ...CLUSTER, id: '' });
    const rows = bare(shown(story).input);
    expect(rows.join('\n')).toMatch(expected);
    expect(rows.join('\n').includes('committed')).toBe(columns === 120);
  }
});
