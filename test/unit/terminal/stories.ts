/** Scenarios ("stories") for the screen snapshots: one for each pane and state. */

import type { ClusterEvent, OutageEvent, StatusEvent } from '../../../src/client/session/events';
import { message, OWN, roomEvent, TIME } from '../client/events';
import { Story } from './window-model';

const LONG_WORD = 'Donaudampfschifffahrtselektrizitätenhauptbetriebswerkbauunterbeamtengesellschaft';

/** Each story has a snapshot in every size. */
export const STORIES: Readonly<Record<string, (story: Story) => Story>> = {
  'a conversation, and rooms with unread messages': evening,
  'scrolled back, and something new below': (story) => {
    story.hear(...Array.from({ length: 60 }, (_, at) => message({ index: 2 + at, text: `line ${2 + at}` })));
    story.press('pageup', 'pageup').effects();
    return story.hear(message({ index: 62, text: 'unseen' }));
  },
  'long words and long lines': (story) =>
    story.hear(
      message({ index: 2, text: LONG_WORD }),
      message({ index: 3, text: `see https://example.com/${'path/'.repeat(12)} for all of it` }),
      message({ index: 4, nick: 'a-very-long-nick-of-somebody', text: 'word '.repeat(30) }),
      roomEvent({ index: 4, position: 5, event: 'topic', text: `${LONG_WORD} and more` }),
    ),
  'wide characters and emoji': (story) =>
    story.hear(
      message({ index: 2, text: '漢字かな交じり文と한국어 '.repeat(4) }),
      message({ index: 3, text: `${'👍'.repeat(30)} 👨‍👩‍👧 🇩🇪 ❤️ 👋🏽` }),
      message({ index: 4, nick: '名前', text: 'a漢b字c👍d' }),
      message({ index: 5, text: 'שלום עולם, مرحبا, नमस्ते, ไทย' }),
    ),
  'the first connection': () => new Story(),
  'changing the server': connectionIs({ state: 'rerouted', server: 0, reason: 'server 2 is gone' }),
  'no server': connectionIs({ state: 'waiting', server: 0, reason: 'the balancer has no server for it' }),
  'no majority': connectionIs({ state: 'no-majority', server: 2, reason: '1 of 3 servers answers' }),
  'posting too fast': connectionIs({ state: 'slowed', server: 2, reason: 'you post faster than the server takes' }),
  'a long line being typed': (story) => story.type(`the beginning ${'of a long line '.repeat(12)}ends`),
  'the cursor in the middle of a long draft': (story) => story.type('word '.repeat(60)).press('home', 'M-f', 'M-f'),
  'Ctrl-C pressed once': (story) => story.type('a draft').press('C-c'),
  'a server lost': (story) => evening(story).hear(outage({ resent: 1 })),
  'a server lost, and a message lost with it': (story) => evening(story).hear(outage({ lost: 1 })),
  'messages that were not delivered': (story) =>
    evening(story).hear({ type: 'discontinuity', room: 'lobby', after: 1, before: 4, missing: 2 }),
  'the server pane with all servers up': (story) => clusterOf(story, []),
  'the server pane with one server down': (story) => clusterOf(story, [3]),
  'the server pane without a majority': (story) => clusterOf(story, [1, 3]),
  'the copy view (F3)': (story) => evening(story).press('f3'),
  help: (story) => story.press('f1'),
  'completion suggestions': (story) => evening(story).press('C-u').type('/re').press('tab', 'tab'),
  'a long paste': (story) => evening(story).happen({ type: 'paste', text: 'x\n'.repeat(6), time: TIME }),
  'a gap in the loaded messages': (story) =>
    story.hear(message({ index: 2 }), message({ index: 5002, text: 'much later' })),
  'new messages': (story) => {
    story.hear(message({ index: 2, text: 'seen' })).happen({ type: 'focus', focused: false });
    story.hear(message({ index: 3, text: 'unseen' })).happen({ type: 'focus', focused: true });
    return story;
  },
  'after /goto': (story) =>
    story
      .hear(...Array.from({ length: 60 }, (_, at) => message({ index: 2 + at, text: `line ${2 + at}` })))
      .enter('/goto #20'),
  'command output while scrolled back': (story) =>
    story
      .hear(...Array.from({ length: 60 }, (_, at) => message({ index: 2 + at, text: `line ${2 + at}` })))
      .press('pageup')
      .enter('/help retry'),
  'posts queued, sent and failed': (story) => {
    story.enter('failed').enter('sent').enter('queued');
    story.hear({ type: 'error', id: '1', code: 'no', message: 'this room is shut' });
    return story.hear({ type: 'sent', posts: [{ id: '2' }] });
  },
  'timestamps off': (story) => evening(story).prefer({ timestamps: 'off' }),
};

/** Opens the cluster pane (F2) with a report in which these servers do not respond. */
function clusterOf(story: Story, silent: readonly number[]): Story {
  const servers = [1, 2, 3].map((id): ClusterEvent['servers'][number] => {
    const isSilent = silent.includes(id);
    const state = isSilent ? 'silent' : id === 2 ? 'leader' : 'follower';
    return {
      id,
      state,
      committed: 40 - id,
      lag: id,
      clients: isSilent ? 0 : 7,
      silentMs: isSilent ? 12_000 : 0,
      erased: 0,
    };
  });
  const has = servers.filter(({ state }) => state !== 'silent').length > 1;
  const event = { type: 'cluster', server: 2, leader: has ? 2 : 0, ballot: has ? '3.2' : '', servers } as const;
  return story
    .press('f2')
    .hear({ ...event, balancers: [{ name: 'balancer 1', isUp: true, isOwn: true }], id: 'cluster pane' });
}

/** An outage event for the loss of server 2. */
export function outage(fields: Partial<OutageEvent>): OutageEvent {
  return { type: 'outage', reason: 'lost', from: 2, to: 3, afterMs: 420, lost: 0, resent: 0, doubled: 0, ...fields };
}

/** A room with a typical mix of messages and events. */
function evening(story: Story): Story {
  story.hear(
    roomEvent({ nick: 'bob', index: 1, position: 2 }),
    roomEvent({ nick: 'carol', index: 1, position: 3 }),
    roomEvent({ nick: 'bob', event: 'topic', text: 'the log', index: 1, position: 4 }),
    message({ text: 'has everybody seen round 1042?', index: 2, position: 5 }),
    message({ nick: 'alice', session: OWN, text: 'yes, here\nand there', index: 3, position: 6 }),
    message({ nick: 'carol', text: 'nods', action: true, index: 4, position: 7 }),
    roomEvent({ nick: 'carol', event: 'away', text: 'lunch', room: '', index: 0 }),
    message({ room: 'dev', text: 'alice: look', index: 1, position: 9 }),
    message({ room: '@bob', text: 'psst', index: 1, position: 10 }),
  );
  return story.enter('on its way').type('and a draft');
}

/** The `evening` story, followed by this connection status. */
function connectionIs(status: Omit<StatusEvent, 'type'>): (story: Story) => Story {
  return (story) => evening(story).hear({ type: 'status', ...status });
}
