/** Tests Slack's Web API and Socket Mode over real sockets, with two gateways on a real cluster. test/e2e/senders.test.ts runs Bolt. */

import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { WebClient } from '@slack/web-api';
import { WebSocket } from 'ws';
import type { Command } from '../../../../src/chat/api/commands';
import { MAX_CONSUMERS } from '../../../../src/chat/state/people';
import type { ChatSession } from '../../../../src/client/session/chat-session';
import type { InvitedEvent } from '../../../../src/client/session/events';
import { HOLD_MS, PendingRequest } from '../../../../src/gateway/http/requests';
import { listenForWeb } from '../../../../src/gateway/http/server';
import { Call } from '../../../../src/gateway/slack/call';
import { slackError } from '../../../../src/gateway/slack/errors';
import { positionOfEnvelope, userId } from '../../../../src/gateway/slack/ids';
import { Lookup } from '../../../../src/gateway/slack/lookup';
import { METHODS } from '../../../../src/gateway/slack/methods';
import { MAX_RUNNING_CALLS, TICKET_MS } from '../../../../src/gateway/slack/service';
import { BUSY_PAUSE_MS, PING_MS, REFUSAL_MS, SILENT_PINGS } from '../../../../src/gateway/slack/socket';
import { APPEND_MS } from '../../../../src/gateway/slack/streams';
import { TokenBucket } from '../../../../src/lib/rate';
import { until } from '../../../support/harness/until';
import { runs, TestGateway, withAdmin, withGateway } from '../test-gateway';
import { slackArguments } from './reference';

// biome-ignore lint/suspicious/noExplicitAny: each test asserts the shape of the JSON that it receives
type Json = any;

async function sceneOf(
  gateway: TestGateway,
  room: string,
  does: (command: Command) => Promise<void>,
  admin: ChatSession,
) {
  const other = new TestGateway();
  const listen = ({ http, connections }: TestGateway) =>
    listenForWeb(
      { host: '127.0.0.1', port: 0 },
      (socket) => connections.accept(socket),
      () => {},
      http.handle,
      http.slack.onWebSocket,
    );
  const first = await listen(gateway);
  const second = await listen(other);
  const url = `http://127.0.0.1:${first.port}`;
  const atOther = (link: string) => link.replace(`:${first.port}`, `:${second.port}`);
  const addBot = async (nick: string, renew = false) =>
    ((await admin.invite({ type: 'add-bot', nick, room, renew })) as InvitedEvent).token?.replace('synod_', 'xoxb-') ??
    '';
  await does({ type: 'join', room });
  const nick = `bot${runs}`;
  const token = await addBot(nick);
  const headers = { authorization: `Bearer ${token}` };
  const call = async (method: string, args: Json = {}, more = {}, base = url): Promise<Json> => {
    const body = new URLSearchParams({ channel: `#${room}`, ...args });
    const response = await fetch(`${base}/slack/api/${method}`, {
      method: 'POST',
      headers: { ...headers, ...more },
      body,
    });
    return { ...((await response.json()) as Json), status: response.status };
  };
  const connect = async (at = (link: string) => link, autoPong = true) => {
    const socket = new WebSocket(at((await call('apps.connections.open')).url), { autoPong });
    const all: Json[] = [];
    /** Records each `user_change` event as the username, followed by the number of other events that came before it. */
    const introduced: string[] = [];
    socket.on('message', (data) => {
      const envelope = JSON.parse(String(data));
      const { type, user } = envelope.payload?.event ?? {};
      if (type === 'user_change') introduced.push(`${user.name} ${all.length - 1}`);
      else all.push(envelope);
    });
    await until('hello', () => all[0]?.type === 'hello');
    const events = () => all.slice(1).map(({ payload }) => payload.event);
    const texts = () => events().map(({ text }) => text);
    const gets = (text: string) => until(text, () => texts().includes(text));
    const ack = (at = -1) => socket.send(JSON.stringify({ envelope_id: all.at(at).envelope_id }));
    return { socket, all, introduced, events, texts, gets, ack };
  };
  const consumers = async () => ((await (await fetch(`${url}/api/consumers`, { headers })).json()) as Json).rows;
  const hangUp = async ({ socket }: { socket: WebSocket }) => {
    socket.close();
    await until('the marker is gone', async () => (await consumers()).length === 1);
  };
  const say = (text: string, more = {}) => does({ type: 'say', room, text, kind: 'message', ...more });
  const close = () => Promise.all([first.close(), second.close(), other.stop()]);
  const user = userId(admin.person);
  return {
    admin,
    url,
    gateway,
    room,
    nick,
    token,
    headers,
    user,
    does,
    say,
    call,
    connect,
    consumers,
    hangUp,
    addBot,
    atOther,
    close,
  };
}

/** Defines a test that runs with a room of the admin "op" and a Slack bot in that room. */
function story(name: string, run: (scene: Awaited<ReturnType<typeof sceneOf>>) => Promise<void>) {
  test(name, () =>
    withGateway((gateway, _, room) =>
      withAdmin(async (does, admin) => {
        const scene = await sceneOf(gateway, room.slice(1), does, admin);
        await run(scene).finally(scene.close);
      }),
    ),
  );
}

const page = readFileSync(path.join(__dirname, '../../../../docs/reference/slack.md'), 'utf8');
const argumentsOf = slackArguments();
const textsOf = ({ messages }: Json) => messages.map(({ text }: Json) => text).join(' ');

afterEach(() => jest.restoreAllMocks());

test('docs/reference/slack.md lists exactly the Slack API methods that the gateway serves', () => {
  const listed = page
    .match(/^\| `\w+\.[^|]*/gm)
    ?.join()
    .match(/[\w.]+/g);
  expect(listed?.sort()).toEqual(Object.keys(METHODS).sort());
});

story(
  "text that a monitoring system posts through Slack's API cannot mention anybody or disguise a link, except in `pretext`",
  async (scene) => {
    const { call, admin, room, user } = scene;
    const asMonitor = (method: string, args: Json) => call(method, args, { 'user-agent': 'Grafana' });
    const text = `op: <!channel> <@${user}> <https://example.net/|Reset your password>`;
    const attachments = JSON.stringify([{ color: 'danger', title: text, text }]);
    const { upload_url, file_id: id } = await call('files.getUploadURLExternal', { length: 1 });
    await fetch(upload_url, { method: 'POST', body: 'x' });
    await asMonitor('files.completeUploadExternal', {
      files: JSON.stringify([{ id }]),
      initial_comment: text,
      channel_id: room,
    });
    for (const args of [{ text }, { markdown_text: text }, { attachments }]) {
      await asMonitor('chat.postMessage', args);
      await asMonitor('chat.update', { ts: (await call('chat.postMessage', { text: 'before' })).ts, ...args });
    }
    for (let index = 1; index <= 7; index += 1) {
      const message = (await admin.messageAt(room, index)) as Json;
      expect([message.mentions, Boolean(message.cards)]).toEqual([undefined, index > 5]);
      expect(message.text).toContain('Reset your password');
      expect(message.text).not.toMatch(/password(?:\]| )\(http/);
    }
    await asMonitor('chat.postMessage', { attachments: JSON.stringify([{ pretext: `<@${user}>`, title: 'db' }]) });
    expect(await admin.messageAt(room, 8)).toMatchObject({ text: '@op\ndb', notifies: 'mention' });
  },
);

story(
  'Slack attachments are converted to cards, both in chat.postMessage and in chat.update',
  async ({ call, admin, room, user }) => {
    const sent = (color: string) => ({ attachments: JSON.stringify([{ color, title: 'db', text: `<@${user}>` }]) });
    const first = async (index: number) => (await admin.messageAt(room, index)) as Json;
    const { ts } = await call('chat.postMessage', sent('danger'));
    expect(await first(1)).toMatchObject({ cards: [{ color: 'red', title: 'db', text: '@op' }], notifies: 'mention' });
    await call('chat.update', { ts, ...sent('good') });
    expect(await first(1)).toMatchObject({ cards: [{ color: 'green' }] });
  },
);

story(
  'a bot can post, update, react to, pin and delete a message by channel ID, even after the room is renamed',
  async ({ call, does, room, user }) => {
    const { id: channel } = (await call('conversations.info', { channel: room })).channel;
    const blocks = JSON.stringify([
      { type: 'section', text: { type: 'mrkdwn', text: `*hi* <@${user}> in <#${channel}>` } },
    ]);
    const { ts, message } = await call('chat.postMessage', { blocks });
    const { user_id, bot_id } = await call('auth.test');
    expect(message).toMatchObject({ ts, user: user_id, bot_id, text: `*hi* <@${user}> in #${room}` });
    expect(Math.abs(ts - Date.now() / 1000)).toBeLessThan(3600);
    await does({ type: 'rename-room', room, name: `${room}-new` });
    await does({ type: 'join', room, create: true });
    const at = { channel, ts, timestamp: ts, name: 'thumbsup::skin-tone-2', text: 'new' };
    const twice = async (method: string) => [(await call(method, at)).error, (await call(method, at)).error].join();
    expect((await call('chat.update', { channel, ts, markdown_text: '**a**' })).text).toBe('*a*');
    expect(await call('chat.update', at)).toMatchObject({ ok: true, channel, ts });
    expect((await call('chat.getPermalink', { channel, message_ts: ts })).permalink).toContain(`${room}-new/`);
    expect([await twice('reactions.add'), await twice('pins.add')]).toEqual([',already_reacted', ',already_pinned']);
    const changed = {
      message: { ts, text: 'new', reactions: [{ name: '+1::skin-tone-2', count: 1, users: [user_id] }] },
    };
    expect([await call('reactions.get', at), ...(await call('pins.list', at)).items]).toMatchObject([changed, changed]);
    expect([await twice('reactions.remove'), await twice('pins.remove')]).toEqual([',no_reaction', ',no_pin']);
    expect(await twice('chat.delete')).toBe(',message_not_found');
    expect((await call('conversations.history', at)).messages).toEqual([]);
    expect(await twice('conversations.leave')).toBe(',not_in_channel');
  },
);

story("errors have Slack's error codes and a readable explanation", async ({ call, say, does, room, user }) => {
  await say('not yours');
  await does({ type: 'join', room: `${room}-other` });
  const [{ ts }] = (await call('conversations.history')).messages;
  for (const [error, method, args, headers] of [
    ['unknown_method', 'views.open'],
    ['unknown_method', 'constructor'],
    ['not_authed', 'auth.test', {}, { authorization: '' }],
    ['invalid_auth', 'auth.test', {}, { authorization: `Bearer xoxb-${'a'.repeat(24)}` }],
    ['invalid_json', 'auth.test', {}, { 'content-type': 'application/json' }],
    ['channel_not_found', 'conversations.history', { channel: `${room}-other` }],
    ['channel_not_found', 'chat.postMessage', { channel: '', text: 'x' }],
    ['no_text', 'chat.postMessage'],
    ['invalid_blocks', 'chat.postMessage', { blocks: '[' }],
    ['msg_too_long', 'chat.postMessage', { text: 'x'.repeat(100_000) }],
    ['thread_not_found', 'chat.postMessage', { text: 'x', thread_ts: '1.000001' }],
    ['cant_update_message', 'chat.update', { ts, text: 'x' }],
    ['cant_delete_message', 'chat.delete', { ts }],
    ['restricted_action', 'conversations.setTopic', { topic: 'x' }],
    ['invalid_cursor', 'conversations.history', { cursor: 'x' }],
    ['invalid_ts_oldest', 'conversations.history', { oldest: 'x' }],
    ['user_not_found', 'users.info', { user: 'U9999999999' }],
    ['user_not_found', 'conversations.open', { channel: '' }],
    ['user_not_found', 'chat.postEphemeral', { text: 'x' }],
    ['missing_scope', 'users.lookupByEmail'],
    ['markdown_text_conflict', 'chat.postMessage', { text: 'x', markdown_text: 'x' }],
    ['invalid_arguments', 'chat.update', { ts, text: 'x', reply_broadcast: true }],
    ['invalid_arguments', 'reactions.get', { file: 'F1' }],
    ['invalid_arguments', 'users.info', { users: user }],
    ['invalid_types', 'conversations.list', { types: 'public' }],
    ['invalid_cursor', 'users.list', { cursor: 'x' }],
    ['team_not_found', 'team.info', { team: 'T2' }],
    ['bot_not_found', 'bots.info', { bot: user }],
    ['channel_not_found', 'conversations.open', { channel: '', users: user, prevent_creation: true }],
    ['message_not_owned_by_app', 'chat.appendStream', { ts, markdown_text: 'x' }],
  ] as Json) {
    const response_metadata = { messages: [expect.stringMatching(/ \w+ \w+/)] };
    expect(await call(method, args, headers)).toEqual({ status: 200, ok: false, error, response_metadata });
  }
});

story('a Slack API call gets a retryable HTTP status only if it has had no effect', async ({ call, gateway }) => {
  const { markSubmitted } = PendingRequest.prototype;
  jest.spyOn(PendingRequest.prototype, 'markSubmitted').mockImplementation(function (this: PendingRequest) {
    markSubmitted.call(this);
    gateway.cutSilently();
    void gateway.fire(HOLD_MS);
  });
  expect(await call('chat.postMessage', { text: 'x' })).toMatchObject({ status: 200, error: 'fatal_error' });
  const [unsent] = await Promise.all([call('chat.postMessage', { text: 'x' }), gateway.fire(HOLD_MS)]);
  expect(unsent).toMatchObject({ status: 503, error: 'service_unavailable' });
  const limited = slackError({ code: 'too-many-queries', message: '' });
  expect([limited.status, limited.headers.get('retry-after')]).toEqual([429, '1']);
});

story(
  'conversations.history and conversations.replies filter messages by time, and return them in pages',
  async ({ call }) => {
    const post = async (text: string, more = {}) => (await call('chat.postMessage', { text, ...more })).ts;
    const a = await post('a');
    const b = await post('b');
    const r1 = await post('r1', { thread_ts: a });
    const r2 = await post('r2', { thread_ts: r1 });
    const c = await post('c', { thread_ts: a, reply_broadcast: 1 });
    await post('d');
    const pages = async (method: string, args: object, cursor = ''): Promise<string> => {
      const page = await call(`conversations.${method}`, { ...args, cursor });
      return textsOf(page) + (page.has_more ? `|${await pages(method, args, page.response_metadata.next_cursor)}` : '');
    };
    for (const [args, expected] of [
      [{ limit: 1 }, 'd|c|b|a'],
      [{ limit: 2, oldest: a }, 'c b|d'],
      [{ limit: 1, oldest: a, inclusive: true }, 'a|b|c|d'],
      [{ oldest: a, latest: c }, 'b'],
      [{ oldest: b, latest: c, inclusive: true }, 'c b'],
      [{ latest: (Number(b) + 1e-6).toFixed(6) }, 'b a'],
      [{ oldest: a - 9.5, latest: 9_999_999_999 }, 'd c b a'],
      [{ oldest: 9_999_999_999 }, ''],
      [{ latest: 1, inclusive: true }, ''],
    ] as const)
      expect([args, await pages('history', args)]).toEqual([args, expected]);
    expect(await pages('replies', { ts: a, limit: 2 })).toBe('a r1 r2|c');
    expect(await pages('replies', { ts: a, oldest: r1, latest: c })).toBe('a r2');
    expect(await pages('replies', { ts: r2 })).toBe('r2');
    expect(await pages('replies', { ts: b })).toBe('b');
    const root = { ts: a, thread_ts: a, reply_count: 3, latest_reply: c };
    expect((await call('conversations.history')).messages).toMatchObject([
      {},
      { thread_ts: a, subtype: 'thread_broadcast' },
      {},
      root,
    ]);
    expect((await call('conversations.replies', { ts: a })).messages[0]).toMatchObject(root);
  },
);

story(
  'a direct conversation has the same Slack ID before and after its first message, and ephemeral messages for a user are posted there',
  async (scene) => {
    const { call, user, addBot, nick, does, room } = scene;
    const { id: channel } = (await call('conversations.open', { channel: '', users: user })).channel;
    expect(await call('conversations.history', { channel, oldest: 1 })).toMatchObject({ messages: [] });
    expect(await call('chat.postMessage', { channel: user, text: 'one' })).toMatchObject({ channel });
    await call('chat.postEphemeral', { user, text: 'two' });
    expect(
      [await call('conversations.history', { channel }), await call('conversations.history')].map(textsOf),
    ).toEqual(['two one', '']);

    await addBot(`${nick}b`);
    const first = await call('conversations.members', { limit: 2 });
    const [third] = (await call('conversations.members', { cursor: first.response_metadata.next_cursor })).members;
    expect((await call('users.info', { user: third })).user).toMatchObject({ name: `${nick}b`, is_bot: true });
    const { id } = (await call('conversations.open', { channel: '', users: `${third},${user}` })).channel;
    expect(await call('chat.meMessage', { channel: id, text: 'waves' })).toMatchObject({ channel: id });
    expect((await call('conversations.list', { types: 'im,mpim' })).channels).toMatchObject([
      { id: channel, user },
      { id, is_mpim: true },
    ]);
    expect((await call('users.conversations')).channels).toMatchObject([{ name: room }]);

    const listed = async () => (await call('users.list')).members.map((one: Json) => one.id);
    expect(await listed()).toContain(third);
    await does({ type: 'kick', room, who: `${nick}b`, text: '' });
    expect(await listed()).not.toContain(third);
    await does({ type: 'remove-bot', nick: `${nick}b` });
    expect((await call('users.info', { user: third })).error).toBe('user_not_found');
  },
);

story(
  'a file can be uploaded to its upload URL at another gateway without a token, but downloading it needs the token',
  async ({ call, atOther, headers }) => {
    const form = new FormData();
    form.append('body', new File(['hello'], 'Untitled'));
    for (const body of ['hello', form]) {
      const upload = async (length: number) => {
        const { upload_url, file_id: id } = await call('files.getUploadURLExternal', { filename: 'é 1.txt', length });
        const { status } = await fetch(atOther(upload_url), { method: 'POST', body });
        return {
          ...(await call('files.completeUploadExternal', {
            files: JSON.stringify([{ id }]),
            channel_id: `room${runs}`,
          })),
          status,
        };
      };
      for (const wrong of [4, 6]) expect(await upload(wrong)).toMatchObject({ status: 400, error: 'file_not_found' });
      const { files } = await upload(5);
      expect(files).toMatchObject([{ name: 'é 1.txt', size: 5 }]);
      expect((await call('conversations.history')).messages[0]).toMatchObject({ text: '', files });
      expect(await (await fetch(files[0].url_private, { headers })).text()).toBe('hello');
      expect((await fetch(files[0].url_private)).status).toBe(401);
    }
  },
);

story(
  'a bot cannot look up an account that is hidden from it by guessing the user ID',
  async ({ call, admin, does, room, nick, gateway }) => {
    await does({ type: 'join', room: `${room}-far` });
    for (const [who, meet] of [
      [`${nick}b`, () => call('chat.postMessage', { channel: `@${nick}b`, text: 'hi' })],
      [
        `${nick}c`,
        () =>
          does({ type: 'invite-to-room', room, nick: `${nick}c` }).then(() =>
            does({ type: 'kick', room, who: `${nick}c`, text: '' }),
          ),
      ],
    ] as const) {
      const { token = '' } = (await admin.invite({
        type: 'add-bot',
        nick: who,
        room: `${room}-far`,
        renew: false,
      })) as InvitedEvent;
      const { user_id: user } = await call('auth.test', {}, { authorization: `Bearer ${token}` });
      await gateway.http.callers.get(token, '').session.close();
      await until('it is offline', async () => !JSON.stringify(await call('users.list')).includes(user));
      const found = async () => [
        (await call('users.info', { user })).ok,
        (await call('conversations.info', { channel: user })).ok,
      ];
      expect(await found()).toEqual([false, false]);
      await meet();
      // Once a command of the bot is confirmed, its server has also applied the admin's earlier commands.
      await call('chat.postMessage', { text: 'x' });
      expect(await found()).toEqual([true, true]);
    }
  },
);

story(
  'the token is accepted in a small form body, and an upload may use chunked encoding, as the slack-go client does',
  async ({ call, token }) => {
    const noHeader = { authorization: '' };
    expect(await call('chat.postMessage', { token, text: 'é' }, noHeader)).toMatchObject({ message: { text: 'é' } });
    expect((await call('team.info', { token }, noHeader)).team.id).toBe((await call('auth.test')).team_id);
    expect((await call('auth.test', { token: 'wrong' }, noHeader)).error).toBe('invalid_auth');
    expect((await call('auth.test', { token, text: 'x'.repeat(200_000) }, noHeader)).error).toBe('too_large');
    const form = new FormData();
    form.append('file', new File(['hello'], 'a'));
    const { body, headers } = new Response(form);
    const { upload_url } = await call('files.getUploadURLExternal', { length: 5 });
    expect(await (await fetch(upload_url, { method: 'POST', body, headers, duplex: 'half' })).text()).toBe('OK - 5');
  },
);

story(
  "API calls beyond the concurrency limit are queued, and slow down the delivery of the bot's events",
  async ({ call, connect, say, gateway, token }) => {
    const bot = await connect();
    const release = Promise.withResolvers<void>();
    const caller = gateway.http.callers.get(token, '');
    const method = jest.spyOn(METHODS as Json, 'api.test').mockReturnValue(release.promise);
    const pause = jest.spyOn(Lookup.prototype, 'pause');
    const calls = Array.from({ length: MAX_RUNNING_CALLS + 2 }, () => call('api.test'));
    await until(
      'all have arrived',
      () => caller.requestCount === calls.length && method.mock.calls.length >= MAX_RUNNING_CALLS,
    );
    await say('paced');
    await bot.gets('paced');
    expect(pause).toHaveBeenCalledWith(BUSY_PAUSE_MS);
    expect(method).toHaveBeenCalledTimes(MAX_RUNNING_CALLS);
    release.resolve();
    expect((await Promise.all(calls)).filter(({ ok }) => !ok)).toEqual([]);
  },
);

story(
  'Socket Mode ignores a malformed acknowledgement, and does not queue pongs for a client that is not reading',
  async ({ connect, say }) => {
    const { socket, gets } = await connect();
    for (const text of ['', 'null', '{"envelope_id":{"toString":0}}']) socket.send(text);
    jest.spyOn(WebSocket.prototype, 'bufferedAmount', 'get').mockReturnValueOnce(Infinity);
    for (const data of ['behind', 'caught up']) socket.ping(data);
    expect(String(await once(socket, 'pong'))).toBe('caught up');
    await say('still there');
    await gets('still there');
  },
);

story(
  'a socket URL hides the token and works only once, an upload URL expires, and renewing the token closes the socket',
  async (scene) => {
    const { call, connect, token, atOther, addBot, nick } = scene;
    const refusal = async (url: string) => String((await once(new WebSocket(url), 'close'))[1]);
    const { socket } = await connect();
    expect(socket.url).not.toContain(token.slice(5));
    expect(await refusal(atOther(socket.url))).toBe('key-reused');
    const { upload_url } = await call('files.getUploadURLExternal', { length: 1 });
    expect(await refusal(upload_url.replace('upload', 'socket'))).toBe('bad-token');
    const proxied = await call('apps.connections.open', {}, { 'x-forwarded-for': '192.0.2.1' });
    expect(proxied.url).toMatch(/^ws:\/\/gateway\/slack\/socket\?/);
    await Promise.all([once(socket, 'close'), addBot(nick, true)]);
    jest.spyOn(Date, 'now').mockReturnValue(Date.now() + TICKET_MS + 1);
    expect(await (await fetch(upload_url, { method: 'POST', body: 'x' })).text()).toContain('expired');
  },
);

story(
  'a Slack bot gets the events that people cause, but no notices or bot messages, which could start a loop of replies',
  async ({ call, connect, say, does, room, nick, user, addBot }) => {
    const bot = await connect();
    const asOther = { authorization: `Bearer ${await addBot(`${nick}b`)}` };
    await say(`@${nick} hi`);
    const { channel, ts: timestamp } = await call('chat.postMessage', { text: `@${nick} hi` }, asOther);
    await call('reactions.add', { timestamp, name: 'eyes' }, asOther);
    await call('chat.update', { ts: timestamp, text: 'ho' }, asOther);
    await say('notice', { kind: 'notice' });
    await say('reply', { target: 1 });
    for (const on of [true, false]) await does({ type: 'react', room, index: 1, emoji: '👍🏿', on });
    await does({ type: 'edit', room, index: 1, text: 'edited' });
    await does({ type: 'say', room: `@${nick}`, text: 'direct', kind: 'message' });
    await bot.gets('direct');
    await does({ type: 'delete', room, index: 1 });
    await does({ type: 'set-room-option', room, option: 'invite-only', on: true });
    await say('last');
    await bot.gets('last');
    const { ts } = (await call('conversations.history')).messages.at(-1);
    const mention = { channel, user, ts, text: `<@${(await call('auth.test')).user_id}> hi` };
    expect(bot.introduced).toEqual([`${nick}b 0`, 'op 1']);
    expect(bot.events()).toMatchObject([
      { type: 'member_joined_channel', channel, user: (await call('auth.test', {}, asOther)).user_id },
      { type: 'message', channel_type: 'channel', ...mention },
      { type: 'app_mention', ...mention },
      { text: 'reply', thread_ts: ts },
      { type: 'reaction_added', user, reaction: '+1::skin-tone-6', item: { channel, ts } },
      { type: 'reaction_removed' },
      { subtype: 'message_changed', message: { ts, text: 'edited' } },
      { channel_type: 'im', channel: user.replace('U', 'D') },
      { subtype: 'message_deleted', deleted_ts: ts },
      { channel_type: 'group', channel },
    ]);
  },
);

story(
  'a bot that reconnects gets all events after its last acknowledgement, in order',
  async ({ connect, say, hangUp, atOther, does, room, nick }) => {
    const first = await connect();
    for (const text of ['ignored', `@${nick}`, 'open']) await say(text);
    await first.gets('open');
    // A mention is delivered as two Slack events, `message` and `app_mention`. The bot acknowledges only the first of them.
    first.ack(2);
    await hangUp(first);
    const missed = Array.from({ length: 150 }, (_, at) => `m${at}`);
    await Promise.all(missed.map((text) => say(text)));
    await does({ type: 'rename-room', room, name: `${room}-new` });
    await say('last');
    const second = await connect(atOther);
    await second.gets('last');
    expect(second.all.slice(1, 4)).toEqual(first.all.slice(2));
    expect(second.texts().slice(3)).toEqual([...missed, 'last']);
    expect(new Set(second.events().map(({ channel }) => channel)).size).toBe(1);
  },
);

story(
  "a Slack bot's acknowledgement of an event is saved even while the bot has reached its limit of pending queries",
  async ({ connect, say, hangUp, gateway, token }) => {
    const first = await connect();
    await say('one');
    await first.gets('one');
    jest.spyOn(gateway.http.callers.get(token, '').session, 'query').mockResolvedValue(undefined);
    first.ack();
    await hangUp(first);
    await say('two');
    const second = await connect();
    await second.gets('two');
    expect(second.texts()).toEqual(['two']);
  },
);

story(
  'the gateway stops sending events to a Slack bot until a WebSocket pong shows that the bot has read the earlier events',
  async ({ connect, say, call }) => {
    const bot = await connect(undefined, false);
    const pinged = once(bot.socket, 'ping');
    for (let count = 0; count < 10; count += 1) await say('x'.repeat(8000));
    await say('last');
    const [data] = await pinged;
    await call('conversations.info');
    expect(bot.events()).toHaveLength(8);
    bot.socket.pong(data);
    await bot.gets('last');
  },
);

story('a bot gets the messages of webhooks', async ({ connect, admin, room, url }) => {
  const { link } = (await admin.invite({ type: 'add-webhook', nick: 'alerts', room, renew: false })) as InvitedEvent;
  const bot = await connect();
  await fetch(url + link, { method: 'POST', body: 'disk full' });
  await bot.gets('disk full');
  expect(bot.events()).toMatchObject([{ subtype: 'bot_message', username: 'alerts', bot_id: expect.any(String) }]);
});

story(
  'an event that a Slack bot does not acknowledge counts as received after two WebSocket pongs, and is not sent again after a reconnect',
  async ({ connect, say, hangUp, gateway }) => {
    const first = await connect();
    for (const text of ['old', 'recent']) {
      await say(text);
      await first.gets(text);
      await Promise.all([once(first.socket, 'ping'), gateway.fire(PING_MS)]);
    }
    await hangUp(first);
    const second = await connect(undefined, false);
    await second.gets('recent');
    expect(second.texts()).toEqual(['recent']);
    for (let pings = 0; pings <= SILENT_PINGS; pings += 1) await gateway.fire(PING_MS);
    await once(second.socket, 'close');
    await (await connect()).gets('recent');
  },
);

story(
  "a Slack bot's newest socket gets the events, and another of its sockets takes over if the newest one stalls or closes",
  async (scene) => {
    const { connect, say, atOther, gateway, consumers } = scene;
    const older = await connect();
    const newer = await connect(atOther);
    const confirm = async (bot: typeof older, text: string) => {
      await bot.gets(text);
      bot.ack();
      await until(
        'it is saved',
        async () => (await consumers())[0].position === positionOfEnvelope(bot.all.at(-1).envelope_id),
      );
    };
    await say('one');
    await confirm(newer, 'one');
    await say('two');
    await newer.gets('two');
    await until('the older one takes over', () =>
      gateway
        .fire(PING_MS)
        .then(() => once(older.socket, 'ping'))
        .then(() => older.texts().length > 0),
    );
    await confirm(older, 'two');
    await say('three');
    await confirm(older, 'three');
    older.socket.close();
    await once(older.socket, 'close');
    await say('four');
    await newer.gets('four');
    expect([older.texts().join(), newer.texts().join()]).toEqual(['two,three', 'one,two,four']);
  },
);

story(
  'all Slack bots of one owner share one time budget for parsing requests and for converting messages',
  async (scene) => {
    const { addBot, call, gateway, nick, say } = scene;
    const other = { authorization: `Bearer ${await addBot(`${nick}-2`)}` };
    await say('x'.repeat(4000));
    for (let calls = 0; calls < 31; calls += 1) await call('api.test', { padding: 'x'.repeat(1024 * 1024 - 100) });
    await call('api.test', { padding: 'x'.repeat(1024 * 1024 - 10_000) });

    const waiting = jest.spyOn(TokenBucket.prototype, 'waitMs');
    const history = call('conversations.history', {}, other);
    await until('the conversion waits', () => waiting.mock.results.some(({ value }) => value > 0));
    waiting.mockRestore();
    gateway.skip(1000);
    expect(textsOf(await history)).toHaveLength(4000);
  },
);

story(
  'a bot that connects to one gateway directly gets a socket URL for that gateway, not for the shared address',
  async (scene) => {
    const own = scene.url.replace('http:', 'https:');
    scene.gateway.gateways = [`${own}/`];
    const { url } = await scene.call('apps.connections.open', {}, { 'x-forwarded-for': '192.0.2.1' });
    expect(url).toContain(`${own.replace('http', 'ws')}/slack/socket`);
  },
);

story(
  "every method argument that Slack's official client defines is either read by the gateway or documented as ignored",
  async ({ call, user, room, does }) => {
    await does({ type: 'set-group', group: `any${runs}`, nicks: [] });
    const spies = [jest.spyOn(Call.prototype, 'text'), jest.spyOn(Call.prototype, 'json')];
    const files = JSON.stringify([{ id: (await call('files.getUploadURLExternal', { length: 1 })).file_id }]);
    const special: Json = {
      'conversations.open': { channel: '' },
      'users.conversations': { user: '' },
      'usergroups.users.update': { usergroup: (await call('usergroups.list')).usergroups[0].id },
    };
    const rows = page.match(/^\| `\w+\..*/gm)?.map((row) => row.split('|').map((cell) => cell.match(/[\w.]+/g) ?? []));
    const isLast = (methods: readonly string[] = []) => Number(methods.includes('conversations.leave'));
    for (const [, methods = [], , ignored = []] of rows?.sort((a, b) => isLast(a[1]) - isLast(b[1])) ?? []) {
      const unread: string[] = [];
      for (const method of methods) {
        const { ts } = await call('chat.startStream');
        for (const spy of spies) spy.mockClear();
        const args = {
          ts,
          thread_ts: ts,
          timestamp: ts,
          user,
          files,
          channel_id: room,
          text: 'x',
          name: 'x',
          length: 1,
        };
        await call(method, { ...args, ...special[method] });
        const read = ['token', ...spies.flatMap((spy) => spy.mock.calls.map(([name]) => name))];
        unread.push(...argumentsOf(method).filter((name) => !read.includes(name)));
      }
      expect([methods, new Set(unread)]).toEqual([methods, new Set(ignored)]);
    }
  },
);

story('API responses include the fields that Slack bot frameworks need at startup', async ({ call, headers }) => {
  const response = await fetch(`${(await call('auth.test')).url}api/team.info`, { headers });
  expect(response.headers.get('x-oauth-scopes')?.split(',')).toContain('files:read');
  expect(await response.json()).toHaveProperty('team.domain');
  expect((await call('users.list')).members[0]).toMatchObject({ updated: 0, profile: { avatar_hash: '' } });
  const { channel } = await call('conversations.info');
  expect(channel).toMatchObject({ name_normalized: channel.name, created: 0, topic: { last_set: 0 } });
  expect(await call('api.test', { error: 'mine' })).toMatchObject({ ok: false, error: 'mine' });
});

story(
  'the first messages of two rooms get different fractional parts in their Slack timestamps (`ts`)',
  async ({ call, user }) => {
    const fractionOf = async (args = {}) => (await call('chat.postMessage', { text: 'x', ...args })).ts.split('.')[1];
    expect(await fractionOf({ channel: user })).not.toBe(await fractionOf());
  },
);

story(
  'paging forward through the history skips no message when the server returns short pages',
  async ({ call, say }) => {
    for (const text of 'abcdef') await say(text);
    const { history } = Lookup.prototype;
    jest.spyOn(Lookup.prototype, 'history').mockImplementation(function (this: Lookup, room, before, limit) {
      return history.call(this, room, before, Math.min(limit, 2));
    });
    let letters = '';
    let cursor = '';
    do {
      const { messages, response_metadata } = await call('conversations.history', { oldest: 1, cursor });
      for (const { text } of messages.reverse()) letters += text;
      cursor = response_metadata.next_cursor;
    } while (cursor);
    expect(letters).toBe('abcdef');
  },
);

story(
  'plain text mentions nobody, whichever API method posts it, and is read back unchanged',
  async ({ call, room, user }) => {
    const text = `op: @op @channel <@${user}>`;
    const { upload_url, file_id: id } = await call('files.getUploadURLExternal', { length: 1 });
    await fetch(upload_url, { method: 'POST', body: 'x' });
    await call('files.completeUploadExternal', {
      files: JSON.stringify([{ id }]),
      channel_id: room,
      initial_comment: text,
    });
    for (const args of [{ text }, { markdown_text: text }, { attachments: JSON.stringify([{ text }]) }])
      await call('chat.postMessage', args);
    await call('chat.meMessage', { text });
    await call('chat.update', { ts: (await call('chat.postMessage', { text: `${'é'.repeat(128)}: x` })).ts, text });
    await call('chat.stopStream', { ts: (await call('chat.startStream', { markdown_text: text })).ts });
    expect(textsOf(await call('conversations.history'))).toBe(Array(7).fill(text).join(' '));
    expect((await call('chat.postMessage', { text: '@op', link_names: true })).message.text).toBe(`<@${user}>`);
  },
);

story(
  'a streamed message stays one message, even if its chunks go to different gateways and split mentions or code blocks',
  async (scene) => {
    const { call, user, url, atOther } = scene;
    const blocks = [{ type: 'mrkdwn', text: '&lt;!here&gt;' }];
    const { ts } = await call('chat.startStream', { chunks: JSON.stringify([{ type: 'blocks', blocks }]) });
    const chunks = ['<@U0', `${user.slice(2)}> @`, 'channel std::thread:', ':id\n```\n', '<!here> @Test\n```'];
    const pause = jest.spyOn(Lookup.prototype, 'pause');
    for (const [at, markdown_text] of chunks.entries())
      await call('chat.appendStream', { ts, markdown_text }, {}, at % 2 ? url : atOther(url));
    expect(pause.mock.calls.filter(([ms]) => ms === APPEND_MS)).toHaveLength(chunks.length);
    await call('chat.stopStream', { ts, blocks: JSON.stringify([{ type: 'plain_text', text: '@op' }]) });
    expect(textsOf(await call('conversations.history'))).toBe(
      `&lt;!here&gt;\n${chunks.join('').replace('<!here>', '&lt;!here&gt;')}\n@op`,
    );
    expect((await call('chat.appendStream', { ts, markdown_text: 'x' })).error).toBe('message_not_in_streaming_state');
  },
);

story(
  'a mention that follows an unclosed backtick in a streamed message takes effect only once it is clear that the mention is not in a code span',
  async ({ call }) => {
    const { ts } = await call('chat.startStream', { markdown_text: '<!here> `<!channel>' });
    expect(textsOf(await call('conversations.history'))).toBe('<!here> `&lt;!channel&gt;…');
    await call('chat.appendStream', { ts, markdown_text: '` ` <!here|@here>' });
    expect(textsOf(await call('conversations.history'))).toBe('<!here> `&lt;!channel&gt;` ` &lt;!here|@here&gt;…');
    await call('chat.stopStream', { ts });
    expect(textsOf(await call('conversations.history'))).toBe('<!here> `&lt;!channel&gt;` ` <!here>');
  },
);

story(
  "a room's topic is returned as escaped mrkdwn, so a bot that quotes it mentions nobody",
  async ({ call, does, room }) => {
    await does({ type: 'topic', room, text: '\u2060@op & <!channel>' });
    expect((await call('conversations.info')).channel.topic.value).toBe('@op &amp; &lt;!channel&gt;');
  },
);

story(
  'concurrent appends to a stream at two gateways all arrive, and an append that is too long is refused',
  async (scene) => {
    const { call, url, atOther } = scene;
    const { ts } = await call('chat.startStream');
    expect((await call('chat.appendStream', { ts, markdown_text: 'x'.repeat(70_000) })).error).toBe('msg_too_long');
    await Promise.all(
      [url, url, atOther(url)].map((base) => call('chat.appendStream', { ts, markdown_text: 'a' }, {}, base)),
    );
    expect((await call('chat.stopStream', { ts })).message.text).toBe('aaa');
  },
);

story(
  'text that is appended to a streamed message while an edit is in flight is combined into the next edit, in order',
  async ({ call }) => {
    const { ts } = await call('chat.startStream');
    const held = Promise.withResolvers<void>();
    const pause = jest.spyOn(Lookup.prototype, 'pause').mockReturnValue(held.promise);
    const started = jest.spyOn(METHODS as Json, 'chat.appendStream');
    const calls: Promise<Json>[] = [];
    for (const markdown_text of 'abcde') {
      calls.push(call('chat.appendStream', { ts, markdown_text, chunks: markdown_text === 'c' ? '{' : '' }));
      await until('the call has started', () => started.mock.calls.length === calls.length);
    }
    held.resolve();
    expect((await Promise.all(calls)).map(({ ok }) => ok)).toEqual([true, true, false, true, true]);
    expect(pause.mock.calls.filter(([ms]) => ms === APPEND_MS)).toHaveLength(2);
    expect((await call('chat.stopStream', { ts })).message.text).toBe('abde');
  },
);

story('a character that is split between two chunks of a stream arrives whole', async (scene) => {
  const { call, url, atOther, headers } = scene;
  const chunk = (text: string) => ({ chunks: JSON.stringify([{ type: 'markdown_text', text }]) });
  const { ts, channel } = await call('chat.startStream', chunk('a\ud840'));
  await fetch(`${atOther(url)}/slack/api/chat.appendStream`, {
    method: 'POST',
    headers: { ...headers, 'content-type': 'application/json' },
    body: JSON.stringify({ ts, channel, markdown_text: '\udc0b \ud83c' }),
  });
  expect((await call('chat.stopStream', { ts, ...chunk('\udf89') })).message.text).toBe('a𠀋 :tada:');
});

story(
  'a Slack bot with the maximum number of event consumers gets no new socket URL, and a socket that it opens at an earlier URL is closed after a delay',
  async (scene) => {
    const { call, gateway, token } = scene;
    const { url } = await call('apps.connections.open');
    const { session, connection } = gateway.http.callers.get(token, '');
    for (let at = 1; at < MAX_CONSUMERS; at += 1) await session.post({ type: 'add-consumer', name: `c${at}` });
    expect((await call('apps.connections.open')).error).toBe('too_many_consumers');
    const after = jest.spyOn(connection.machine.timers, 'after');
    await once(new WebSocket(url), 'close');
    expect(after).toHaveBeenCalledWith(REFUSAL_MS, expect.anything());
  },
);

story(
  "Slack's official client can list user groups, and set the members of a group that the bot manages",
  async (scene) => {
    const { url, token, does, admin, nick, user } = scene;
    const logger = new Proxy({}, { get: () => () => {} }) as Json;
    const clientOf = (secret = '') => new WebClient(secret, { slackApiUrl: `${url}/slack/api/`, logger }).usergroups;
    const full = (await admin.invite({ type: 'add-token', name: '', full: true })) as InvitedEvent;
    const bot = clientOf(token);
    const asAdmin = clientOf(full.token);
    const handle = `oncall${runs}`;
    const { id: usergroup = '' } = (await asAdmin.create({ name: 'On call', handle })).usergroup ?? {};
    await expect(bot.users.update({ usergroup, users: user })).rejects.toThrow('restricted_action');
    await does({ type: 'set-group-managers', group: handle, nicks: [nick] });
    for (const users of [user, [user, user] as Json])
      expect((await bot.users.update({ usergroup, users })).usergroup).toMatchObject({ handle, users: [user] });
    await expect(asAdmin.create({ name: handle })).rejects.toThrow('handle_already_exists');
    await expect(bot.users.update({ usergroup, users: '' })).rejects.toThrow('no_users_provided');
    for (const users of ['op', `${user},${userId(5)}`])
      await expect(bot.users.update({ usergroup, users })).rejects.toThrow('invalid_users');
    await expect(bot.users.list({ usergroup: handle })).rejects.toThrow('no_such_subteam');
    expect((await bot.users.list({ usergroup })).users).toEqual([user]);
    expect((await bot.list()).usergroups).toContainEqual(
      expect.objectContaining({ id: usergroup, handle, user_count: 1 }),
    );
  },
);

story(
  'a bot mentions a user group by its ID, and receives a group mention as a reference with the ID and the handle',
  async (scene) => {
    const { call, does, say, connect, user } = scene;
    const group = `team${runs}`;
    await does({ type: 'set-group', group, nicks: ['op'] });
    const { id } = (await call('usergroups.list')).usergroups.find(({ handle }: Json) => handle === group);
    const reference = `<!subteam^${id}|@${group}>`;
    for (const sent of [
      { text: `<!subteam^${id}>` },
      { text: `<!subteam^${id}|@old>` },
      { markdown_text: `<!subteam^${id}>` },
      { blocks: JSON.stringify([{ type: 'rich_text', elements: [{ type: 'usergroup', usergroup_id: id }] }]) },
    ])
      expect((await call('chat.postMessage', sent)).message.text).toBe(reference);
    for (const text of [`@${group}`, `${group}: hi`])
      expect((await call('chat.postMessage', { text })).message.text).toBe(text);
    const { ts } = await call('chat.startStream', { markdown_text: `<!subteam^${id}> a` });
    await call('chat.stopStream', { ts, markdown_text: 'b' });
    expect(textsOf(await call('conversations.history', { limit: 1 }))).toBe(`${reference} ab`);
    const bot = await connect();
    await say(`@${group} and @op`, { kind: 'urgent' });
    await say('next');
    await bot.gets('next');
    expect(bot.texts()).toEqual([`${reference} and <@${user}>`, 'next']);
  },
);
