/** Webhooks and the API over real HTTP, with a gateway on a real cluster. */
import { once } from 'node:events';
import { connect } from 'node:net';
import type { Command } from '../../../src/chat/commands';
import type { Invitation } from '../../../src/client/session/invitations';
import { COMMENT_MS } from '../../../src/gateway/http/api/events';
import { HOLD_MS } from '../../../src/gateway/http/api/exchange';
import { OPERATIONS } from '../../../src/gateway/http/api/operations';
import { uploadRoute } from '../../../src/gateway/http/api/upload';
import { serveFiles } from '../../../src/gateway/http/file-server';
import { listenForWeb } from '../../../src/gateway/http/server';
import { ircOverWebSocket } from '../../../src/gateway/irc/sockets';
import { until } from '../../transport/until';
import { runs, type TestGateway, withGateway, withOperator } from '../test-gateway';

// biome-ignore lint/suspicious/noExplicitAny: the tests say what they expect of it
type Json = any;

async function listening(gateway: TestGateway) {
  const nothing = () => {};
  const api = { callerOf: (header: string, address: string) => gateway.api.callerOf(header, address) };
  const files = await serveFiles(uploadRoute(api, 'http://gateway/'), nothing);
  const place = { host: '127.0.0.1', port: 0 };
  const web = await listenForWeb(
    place,
    (socket) => gateway.connections.accept(socket),
    nothing,
    ircOverWebSocket(false),
    () => files.port,
  );
  const close = () => Promise.all([web.close(), files.close()]);
  return { port: web.port, close, url: `http://127.0.0.1:${web.port}` };
}

/** A room with a bot and a hook, both of the operator. */
function withPrograms(
  story: (scene: Awaited<ReturnType<typeof sceneOf>> & { does(command: Command): Promise<void> }) => Promise<void>,
) {
  return withGateway((gateway, _, room) =>
    withOperator(async (does, session) => {
      await does({ type: 'join', room });
      const make = async (invitation: Invitation) => {
        const made = await session.invite(invitation);
        return made.type === 'invited' ? (made.token ?? made.link ?? '') : made.message;
      };
      const scene = await sceneOf(gateway, room.slice(1), make);
      await story({ ...scene, does }).finally(scene.close);
    }),
  );
}

async function sceneOf(gateway: TestGateway, room: string, make: (invitation: Invitation) => Promise<string>) {
  const { url, port, close } = await listening(gateway);
  const [botNick, hookNick] = [`bot${runs}`, `hook${runs}`];
  const token = await make({ type: 'add-bot', nick: botNick, room, renew: false });
  const hookPath = await make({ type: 'add-hook', nick: hookNick, room, renew: false });
  const request = (path: string, init: RequestInit = {}, as = token) =>
    fetch(`${url}/api/${path}`, { ...init, headers: { authorization: `Bearer ${as}`, ...init.headers } });
  const call = async (path: string, body?: object, headers = {}, as = token) => {
    const answer = await request(path, { headers, ...(body && { method: 'POST', body: JSON.stringify(body) }) }, as);
    return { ...((await answer.json()) as Json), status: answer.status };
  };
  const hook = (body: string, init: RequestInit = {}) => fetch(url + hookPath, { method: 'POST', body, ...init });
  const texts = async () =>
    (await call(`history?room=${room}`)).lines.flatMap(({ type, text }: Json) => (type === 'message' ? text : []));
  const stream = async (query = '', headers = {}) => {
    const answer = await request(`events${query}`, { headers });
    const read = { status: answer.status, all: '', hasEnded: false };
    void (async () => {
      for await (const part of answer.body ?? []) read.all += Buffer.from(part).toString();
    })()
      .catch(() => {})
      .finally(() => Object.assign(read, { hasEnded: true }));
    const events = (): Json[] =>
      Array.from(read.all.matchAll(/^data: (.*)\n\n/gm), ([, data]) => JSON.parse(data ?? ''));
    return { read, events, lastId: () => [...read.all.matchAll(/^id: (\d+)$/gm)].at(-1)?.[1] ?? '' };
  };
  return {
    gateway,
    room,
    url,
    port,
    close,
    token,
    hookPath,
    botNick,
    hookNick,
    make,
    request,
    call,
    hook,
    texts,
    stream,
  };
}

describe('a hook', () => {
  test('answers exactly ok, and posts the same body twice if it was answered', () =>
    withPrograms(async ({ hook, call, room, hookNick }) => {
      for (const body of ['done', 'done', '{"text":"from Slack"}']) {
        const answer = await hook(body);
        expect([answer.status, await answer.text()]).toEqual([200, 'ok']);
      }
      const { lines } = await call(`history?room=${room}`);
      expect(lines.filter(({ type }: Json) => type === 'message')).toMatchObject(
        ['done', 'done', 'from Slack'].map((text) => ({ text, nick: hookNick, bot: true })),
      );
    }));

  test('reads nothing, and ends when it is removed', () =>
    withPrograms(async ({ hook, call, room, hookPath, hookNick, does }) => {
      const secret = hookPath.split('/').at(-1);
      await hook('first');
      for (const path of [`history?room=${room}`, 'people'])
        expect((await call(path, undefined, {}, secret)).status).toBe(403);
      await does({ type: 'remove-bot', nick: hookNick });
      await until('it is refused', async () => (await hook('second')).status === 404);
    }));

  test('without a majority answers 503, posts the line later, and takes the same body for that line', () =>
    withPrograms(async ({ gateway, hook, texts }) => {
      await hook('before');
      gateway.setCut(true);
      for (let tries = 0; tries < 2; tries += 1) {
        const answer = hook('alert');
        await gateway.ring(HOLD_MS);
        expect([(await answer).status, (await answer).headers.get('retry-after')]).toEqual([503, '1']);
        expect(await (await answer).json()).toMatchObject({ code: 'unconfirmed' });
      }
      gateway.setCut(false);
      expect((await hook('alert')).status).toBe(200);
      expect(await texts()).toEqual(['before', 'alert']);
    }));

  test('that had to wait and got its ok can say the same again', () =>
    withPrograms(async ({ gateway, hook, texts }) => {
      gateway.setCut(true);
      const answer = hook('disk full');
      await until('the worker has it', () => gateway.connections.size === 1);
      gateway.skip(10_000);
      gateway.setCut(false);
      await answer;
      for (const body of ['resolved', 'disk full']) await hook(body);
      expect(await texts()).toEqual(['disk full', 'resolved', 'disk full']);
    }));
});

describe('the API', () => {
  test('a key makes a post count once, also at the next worker, and not for another body', () =>
    withPrograms(async ({ gateway, call, room, texts }) => {
      const post = (text: string) => call('post', { room, text }, { 'idempotency-key': 'one' });
      const first = await post('hello');
      expect(first).toMatchObject({ status: 200, index: 1 });
      await call('post', { room, text: 'between' });
      gateway.restart();
      expect(await post('hello')).toEqual(first);
      expect(await post('other')).toMatchObject({ status: 422, code: 'key-reused' });
      expect(await texts()).toEqual(['hello', 'between']);
    }));

  test('a post that was told that nothing was done is not done later', () =>
    withPrograms(async ({ gateway, call, room, texts }) => {
      gateway.setCut(true);
      const answer = call('post', { room, text: 'late' });
      await gateway.ring(HOLD_MS);
      expect(await answer).toMatchObject({ status: 503, code: 'unavailable' });
      gateway.setCut(false);
      await call('post', { room, text: 'next' });
      expect(await texts()).toEqual(['next']);
    }));

  test('events go on after Last-Event-ID without a gap, and end with the token', () =>
    withPrograms(async ({ gateway, room, stream, does, botNick }) => {
      const say = (text: string) => does({ type: 'say', room, text, kind: 'message' });
      const first = await stream();
      await say('one');
      await until('it has the line', () => first.events().length === 1);
      gateway.restart();
      await until('the stream ends', () => first.read.hasEnded);
      await say('two');
      await does({ type: 'direct', nick: botNick, text: 'three', kind: 'message' });
      const second = await stream('', { 'last-event-id': first.lastId() });
      await does({ type: 'react', room, index: 1, emoji: '👍', on: true });
      await until('it has all', () => second.events().length === 3);
      expect(second.events()).toMatchObject([{ text: 'two' }, { text: 'three', room: '@op' }, { event: 'reaction' }]);
      expect((await stream('', { 'last-event-id': '99999999' })).read.status).toBe(409);
      await does({ type: 'remove-bot', nick: botNick });
      await until('the stream ends', () => second.read.hasEnded);
    }));

  test('of two answers to one event only the first counts, and one that is refused does not stop the consumer', () =>
    withPrograms(async ({ call, room, stream, does, texts }) => {
      await call('add-consumer', { name: 'c' });
      for (const text of ['ping', 'again']) await does({ type: 'say', room, text, kind: 'message' });
      const { events, read } = await stream('?consumer=c');
      await until('it has both', () => events().length === 2);
      const [start, ping, again] = Array.from(read.all.matchAll(/^id: (\d+)$/gm), ([, id]) => Number(id));
      const step = { consumer: 'c', from: start, to: ping, answers: [{ type: 'post', room, text: 'pong', target: 1 }] };
      expect(await call('advance', step)).toEqual({ status: 200 });
      expect(await call('advance', step)).toMatchObject({ status: 409, code: 'consumer-moved' });
      const elsewhere = { ...step, from: ping, to: again, answers: [{ type: 'post', room: 'other', text: 'x' }] };
      expect(await call('advance', elsewhere)).toMatchObject({ status: 200, refused: { code: 'not-in-room' } });
      expect((await call('consumers')).rows).toEqual([{ name: 'c', position: again }]);
      expect(await texts()).toEqual(['ping', 'again', 'pong']);
    }));

  test('a lock says who holds it, with a fence that rises', () =>
    withPrograms(async ({ call, room }) => {
      const claim = (id: string) => ({ name: room, claim: id });
      const first = await call('lock', { ...claim('a'), leaseMs: 600_000 });
      expect([first.holds, (await call('lock', { ...claim('b'), leaseMs: 600_000 })).holds]).toEqual([true, false]);
      expect(await call('lock', { ...claim('c'), wait: false })).toMatchObject({ status: 409, code: 'locked' });
      await call('unlock', claim('a'));
      expect((await call('renew', claim('b'))).fence).toBeGreaterThan(first.fence);
      expect(await call('renew', claim('a'))).toMatchObject({ status: 409, code: 'no-claim' });
    }));

  test('a claim is not renewed once the gateway has learned that the log was rolled back', () =>
    withPrograms(async ({ call, room, gateway, token }) => {
      const claim = { name: room, claim: 'a' };
      await call('lock', { ...claim, leaseMs: 600_000 });
      const caller = (await gateway.api.callerOf(`Bearer ${token}`, '')) as unknown as { onEvent(event: object): void };
      caller.onEvent({ type: 'error', code: 'log-put-back', message: '' });
      expect(await call('renew', claim)).toMatchObject({ status: 409, code: 'no-claim' });
      await call('unlock', claim);
      await call('lock', { ...claim, leaseMs: 600_000 });
      expect(await call('renew', claim)).toMatchObject({ holds: true });
    }));

  test('a file is posted with its line', () =>
    withPrograms(async ({ request, call, room }) => {
      const answer = await request(`upload?room=${room}&name=a.txt&text=report`, { method: 'POST', body: 'abc' });
      expect(await answer.json()).toMatchObject({ url: expect.stringMatching(/\/files\/\w+\/a.txt$/) });
      expect((await call(`history?room=${room}`)).lines.at(-1)).toMatchObject({ text: 'report', file: { bytes: 3 } });
      expect((await request(`upload?room=${room}&name=a`, { method: 'POST', body: 'abc' }, 'wrong')).status).toBe(401);
    }));

  test('the document has each operation, and none fails for want of code', () =>
    withPrograms(async ({ url, call }) => {
      const { paths } = (await (await fetch(`${url}/api/openapi.json`)).json()) as Json;
      expect(new Set(OPERATIONS.map(({ method, name }) => method + name)).size).toBe(OPERATIONS.length);
      for (const { method, name } of OPERATIONS) {
        expect(paths[`/api/${name}`][method.toLowerCase()].summary).toBeTruthy();
        expect([name, (await call(name, method === 'POST' ? {} : undefined)).status < 500]).toEqual([name, true]);
      }
      expect(await call('markers')).toEqual({ status: 200, rows: [] });
    }));
});

describe('bad input', () => {
  test('each fault gets its status and a sentence', () =>
    withPrograms(async ({ request, hook, url, room }) => {
      const post = (body: string | Uint8Array, headers = {}) => request('post', { method: 'POST', body, headers });
      const large = 'x'.repeat(1024 * 1024 + 1);
      const cases = [
        [401, request('me', {}, 'a'.repeat(24))],
        [401, fetch(`${url}/api/me`)],
        [404, fetch(`${url}/hooks/${'a'.repeat(24)}`, { method: 'POST', body: 'x' })],
        [404, request('nothing')],
        [404, request(`thread?room=${room}&index=${Number.MAX_SAFE_INTEGER}`)],
        [405, request('post')],
        [400, post('{"room":')],
        [400, post(Uint8Array.of(0x22, 0xff, 0x22))],
        [400, post('[]')],
        [400, post(JSON.stringify({ room, text: 'x', colour: 'red' }))],
        [400, post(JSON.stringify({ room, text: 7 }))],
        [400, post(JSON.stringify({ room, text: 'x' }), { 'idempotency-key': 'x'.repeat(256) })],
        [400, request(`history?room=${room}&limit=many`)],
        [400, hook('')],
        [403, post(JSON.stringify({ room: 'elsewhere', text: 'x' }))],
        [413, post(JSON.stringify({ room, text: 'x'.repeat(70_000) }))],
        [413, hook(large)],
        [413, hook('', { body: new Blob([large]).stream(), duplex: 'half' })],
      ] as const;
      for (const [status, answer] of cases) {
        expect(await (await answer).json()).toMatchObject({ status, detail: expect.stringMatching(/\w+ \w+/) });
        expect([(await answer).status, (await answer).headers.get('content-type')]).toEqual([
          status,
          'application/problem+json',
        ]);
      }
    }));

  test('senders that never finish lose their place, and the others get through', () =>
    withPrograms(async ({ port, hook, hookPath }) => {
      const answers: string[] = [];
      const slow = Array.from({ length: 40 }, () => {
        const socket = connect(port, '127.0.0.1').on('error', () => {});
        socket.write(`POST ${hookPath} HTTP/1.1\r\nHost: x\r\nContent-Length: 1048576\r\n\r\n${'x'.repeat(1_048_000)}`);
        return socket.on('data', (data) => answers.push(String(data))).on('close', () => answers.push('closed'));
      });
      await until('some are put out', () => answers.filter((one) => one === 'closed').length >= 8);
      expect((await hook('alert')).status).toBe(200);
      await Promise.all(slow.map((socket) => socket.destroyed || once(socket.destroy(), 'close')));
    }));

  test('a body in many small pieces is put together', () =>
    withPrograms(async ({ hook, texts }) => {
      const text = Array.from({ length: 300 }, (_, at) => at).join(' ');
      await hook('', { body: ReadableStream.from(Array.from(text, (one) => Buffer.from(one))), duplex: 'half' });
      expect(await texts()).toEqual([text]);
    }));

  test('a connection that asks without waiting for answers is closed, and its streams end', () =>
    withPrograms(async ({ gateway, port, token, call }) => {
      await call('me');
      const socket = connect(port, '127.0.0.1').on('error', () => {});
      const ask = (times: number) =>
        socket.write(`GET /api/events HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer ${token}\r\n\r\n`.repeat(times));
      ask(3);
      await until('all have begun', () => gateway.connections.size === 3);
      ask(2);
      await until('all have ended', () => gateway.connections.size === 0 && socket.resume().destroyed);
    }));

  test('a stream whose reader takes nothing holds little, and ends', () =>
    withPrograms(async ({ gateway, port, token, room, does, call }) => {
      const socket = connect(port, '127.0.0.1').on('error', () => {});
      socket.write(`GET /api/events HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer ${token}\r\n\r\n`);
      await once(socket, 'readable');
      await until('it has ended', async () => {
        // As JSON each of these characters takes two bytes.
        await Promise.all([1, 2, 3].map(() => does({ type: 'say', room, text: '"'.repeat(60_000), kind: 'message' })));
        await gateway.ring(COMMENT_MS);
        await call('me');
        return gateway.connections.size === 0;
      });
      socket.destroy();
    }));

  test('the many tokens of one member do not keep out another hook', () =>
    withPrograms(async ({ gateway, url, hook, room, make }) => {
      const add = (at: number) => make({ type: 'add-hook', nick: `many${runs}x${at}`, room, renew: false });
      const paths = await Promise.all(Array.from({ length: 10 }, (_, at) => add(at)));
      gateway.setCut(true);
      const [statuses, stop] = [[] as number[], new AbortController()];
      let sent = 0;
      for (const path of paths)
        for (let at = 0; at < 4; at += 1) {
          sent += 1;
          fetch(url + path, { method: 'POST', body: String(at).padEnd(1_000_000), signal: stop.signal }).then(
            ({ status }) => statuses.push(status),
            () => {},
          );
          await until('it waits or is refused', () => statuses.length + (gateway.connections.size ?? 0) >= sent);
        }
      await until('all but 16 MB are refused', () => statuses.length >= 24);
      expect(statuses).toEqual(Array(24).fill(429));
      const answer = hook('alert');
      gateway.setCut(false);
      expect((await answer).status).toBe(200);
      stop.abort();
    }));

  test('too many requests without an answer, and too many guesses, get 429', () =>
    withPrograms(async ({ gateway, hook, call, request }) => {
      await call('me');
      await hook('before');
      gateway.setCut(true);
      const waiting = Array.from({ length: 4 }, (_, at) => hook(String(at).padEnd(1_000_000)));
      await until('all wait', () => gateway.connections.size === 4);
      const refused = await hook('x'.repeat(1_000_000));
      expect([refused.status, refused.headers.get('retry-after')]).toEqual([429, '1']);
      gateway.setCut(false);
      expect((await Promise.all(waiting)).map(({ status }) => status)).toEqual([200, 200, 200, 200]);
      const guess = (at: number) =>
        request('me', {}, [...String(at).padStart(24, '0')].map((digit) => 'abcdefghij'[Number(digit)]).join(''));
      const statuses = await Promise.all(Array.from({ length: 201 }, async (_, at) => (await guess(at)).status));
      expect(statuses.sort()).toEqual([...Array(200).fill(401), 429]);
      expect((await call('me')).status).toBe(200);
      gateway.skip(200);
      expect([(await guess(201)).status, (await guess(202)).status]).toEqual([401, 429]);
    }));
});
