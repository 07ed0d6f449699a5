/** Tests how group mentions and urgent messages are shown to IRC clients. */

import type { Command } from '../../../../src/chat/api/commands';
import type { ChatSession } from '../../../../src/client/session/chat-session';
import type { MessageEvent, RoomEvent } from '../../../../src/client/session/events';
import { RecentMessages } from '../../../../src/client/text/recent-messages';
import { GatewayCache } from '../../../../src/gateway/irc/cache';
import { readMissed } from '../../../../src/gateway/irc/history';
import { linesOfEvent, linesOfMessage } from '../../../../src/gateway/irc/relay';
import { runs, type TestGateway, withAdmin, withGateway } from '../test-gateway';

type Client = ReturnType<TestGateway['client']>;
interface Scene {
  readonly bob: Client;
  readonly eve: Client;
  readonly room: string;
  readonly group: string;
  /** Posts as the admin, and resolves once both clients have received the message and any notices that it causes. */
  say(text: string, more?: object): Promise<void>;
}

const shown = ({ lines }: Client) =>
  lines
    .flatMap((line) => / (?:PRIVMSG|NOTICE) \S+ :?(.*)/.exec(line)?.[1] ?? [])
    .filter((text) => !text.startsWith('sync'));

/** Runs a test in a room with the admin and two IRC users. Bob is a member of the on-call group, and Eve is not. */
function withGroup(story: (scene: Scene) => Promise<void>) {
  return withGateway((gateway, enter, room) =>
    withAdmin(async (does) => {
      const bob = gateway.client();
      const eve = gateway.client();
      const group = `oncall${runs}`;
      await bob.does('CAP REQ :message-tags draft/event-playback batch', 'CAP END', ...enter('bob'));
      await eve.does(...enter('eve'));
      await does({ type: 'join', room });
      await does({ type: 'set-group', group, nicks: [`bob${runs}`] });
      for (const { lines } of [bob, eve]) lines.length = 0;
      let syncs = 0;
      const say = async (text: string, more = {}) => {
        const sync = `sync ${++syncs}.`;
        await does({ type: 'say', room, text, kind: 'message', ...more } as Command);
        await does({ type: 'say', room, text: sync, kind: 'message' });
        for (const client of [bob, eve]) await client.gets(sync);
      };
      await story({ bob, eve, room, group, say });
    }),
  );
}

test('a group mention sends each member an extra line that highlights them, unless the message already contains their nick', () =>
  withGroup(async ({ bob, eve, group, say }) => {
    const texts = [`@${group} look`, `@${group} @bob${runs}`];
    for (const text of texts) await say(text);
    expect(shown(bob)).toEqual([texts[0], `bob${runs}: op mentioned @${group}`, texts[1]]);
    expect(shown(eve)).toEqual(texts);
  }));

test('an IRC notice about a page goes only to the paged person, and a notice about its acknowledgement goes to everybody in the room', () =>
  withGroup(async ({ bob, eve, room, group, say }) => {
    await say(`@${group} down`, { kind: 'urgent' });
    const message = `[urgent] @${group} down`;
    const quoted = `[re op: @${group} down]`;
    const winner = `acknowledged by bob${runs}`;
    const page = `bob${runs}: ${quoted} this is urgent; answer with /quote ACKNOWLEDGE ${room} 1`;
    expect([shown(bob), shown(eve)]).toEqual([[message, page], [message]]);
    await bob.does(`ACKNOWLEDGE ${room} 1`);
    await eve.gets(winner);
    await eve.does(`ACKNOWLEDGE ${room} 1`, `ACKNOWLEDGE ${room} 2`, `ACKNOWLEDGE ${room} x`);
    expect(shown(eve).slice(1)).toEqual([
      `${quoted} urgent message ${winner}`,
      `that message was already ${winner}`,
      expect.stringContaining('not an urgent message'),
      expect.stringContaining('Usage'),
    ]);
    const history = (await bob.does(`CHATHISTORY LATEST ${room} * 50`)).join();
    expect([history.includes(winner), history.includes('/quote')]).toEqual([true, false]);
  }));

test('an urgent message is acknowledged by a tagged reply in a room, or by any reply in a direct conversation', () =>
  withGroup(async ({ bob, eve, room, group, say }) => {
    await say(`@${group} down`, { kind: 'urgent' });
    const id = /msgid=([^; ]+)/.exec(bob.lines.find((line) => line.includes('[urgent]')) ?? '')?.[1];
    await bob.does(`@+draft/reply=${id} PRIVMSG ${room} :on it`);
    await eve.gets(`acknowledged by bob${runs}`);
    await say('wake up', { kind: 'urgent', room: `@eve${runs}` });
    await eve.gets('/quote ACKNOWLEDGE op 1');
    await eve.does('PRIVMSG op :awake');
    await eve.gets(`[re op: wake up] urgent message acknowledged by eve${runs}`);
  }));

test('each state change of an alert is sent to IRC clients as one message, and a report that changes nothing sends no message', () =>
  withGroup(async ({ bob, eve, room, group, say }) => {
    const report = (state: string) => {
      const alerts = [{ key: 'db', state, severity: 'error', label: '' }];
      return say('', { type: 'alert', alerts, card: { title: `db is down @${group}` }, urgent: true });
    };
    for (const state of ['firing', 'firing', 'resolved']) await report(state);
    expect(shown(eve)).toEqual([
      `[urgent] [FIRING, error] db is down @${group}`,
      expect.stringMatching(/^\[RESOLVED after \d+ s\] db is down/),
    ]);
    expect((await bob.does(`ACKNOWLEDGE ${room} 1`)).join()).toContain('already resolved');
  }));

test('the command in the notice of a page covers no alert that joins the card later, and a held card has a command of its own', () =>
  withGroup(async ({ bob, room, group, say }) => {
    const report = (key: string) => {
      const alerts = [{ key, state: 'firing', severity: 'error', label: key }];
      return say('', { type: 'alert', alerts, cardKey: 'hosts', card: { title: `down @${group}` }, urgent: true });
    };
    const lastCommand = () =>
      shown(bob)
        .flatMap((text) => /\/quote (.*)/.exec(text)?.[1] ?? [])
        .at(-1) as string;
    await report('build');
    const ofPage = lastCommand();
    await report('db');
    await bob.does(ofPage);
    await bob.gets('not acknowledged; pages within');
    const ofHeld = lastCommand();
    expect((await bob.does(`ACKNOWLEDGE ${room} 1`)).join()).toContain(
      `is not paging by itself; answer with /quote ${ofHeld}`,
    );
    await bob.does(ofHeld);
    await bob.gets(`acknowledged by bob${runs}`);
  }));

const at = { room: '@ann', roomId: 5, time: 0, nick: '_synod', target: 1 };
const step = (position: number, state: string) =>
  ({ type: 'room-event', event: 'urgency', ...at, index: 1, position, state, called: [2] }) as unknown as RoomEvent;

test('an unanswered urgent direct message is reported once, in a notice that names the conversation', () => {
  const bob = {
    me: { nick: 'bob', author: 2 },
    capabilities: new Set<string>(),
    cache: new GatewayCache(),
    recent: new RecentMessages(4),
  };
  bob.recent.add({ type: 'message', ...at, nick: 'ann', index: 1, text: 'wake up' } as MessageEvent);
  const reply = { type: 'message', ...at, index: 2, text: 'Nobody has answered.' } as MessageEvent;
  expect([...linesOfEvent(step(9, 'unanswered'), bob), ...linesOfMessage(reply, bob)]).toMatchObject([
    { command: 'NOTICE', params: ['bob', 'in your conversation with ann: [re ann: wake up] Nobody has answered.'] },
  ]);
});

test('a replay of missed messages contains only the latest state of an urgent message', async () => {
  const messages = [step(7, 'waiting'), step(8, 'waiting'), step(9, 'acknowledged')];
  const session = { sendQuery: async () => ({ type: 'history', messages, more: false }) } as unknown as ChatSession;
  expect((await readMissed(session, '@ann', 0, 0)).events).toEqual(messages.slice(2));
});

test("PAGER passes a test page's code to the servers, and shows their answer", () =>
  withGateway(async (gateway, enter) => {
    const bob = gateway.client();
    await bob.does(...enter('bob'));
    expect((await bob.does('PAGER 123 456 789')).join()).toContain('that code is wrong');
  }));
