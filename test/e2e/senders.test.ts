/** Tests third-party programs, and our examples for them, against the HTTP gateway. All tests share one cluster. */
import { type ExecFileOptions, execFile } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, realpathSync } from 'node:fs';
import { connect, createServer, type Socket } from 'node:net';
import path from 'node:path';
import { pipeline } from 'node:stream';
import { promisify } from 'node:util';
import { findProgram } from '../support/harness/browser';
import { Cluster, synod } from '../support/harness/cluster';
import type { JsonClient } from '../support/harness/json-client';
import { freePorts } from '../support/harness/ports';
import { closeAll, closedLater, killProgram, startProgram, testWith } from '../support/harness/programs';
import { until } from '../support/harness/until';

const EXAMPLES = path.resolve(__dirname, '../../examples');

let cluster: Cluster;
let alice: JsonClient;
let port: number;
let url: string;

beforeAll(async () => {
  cluster = await Cluster.start();
  port = await freePorts(1);
  url = `http://127.0.0.1:${port}`;
  alice = cluster.client('alice');
  await Promise.all([cluster.startGateway('--web-port', String(port)), alice.joined()]);
});
afterEach(closeAll);
afterAll(async () => {
  // The gateway stops first, or it would wait a few seconds for the stopped servers.
  await cluster.signal('gateway', 'SIGTERM');
  await cluster.stop();
});

testWith(['git', 'curl'], 'the example Git hook posts what was pushed', async () => {
  const shared = path.join(cluster.folder, 'shop.git');
  const own = path.join(cluster.folder, 'own');
  const env = { PATH: process.env.PATH, HOME: cluster.folder };
  const git = (folder: string, ...words: string[]) =>
    run('git', ['-C', folder, '-c', 'user.name=Zoë', '-c', 'user.email=zoe@example.org', ...words], { env });
  await git(cluster.folder, 'init', '--bare', shared);
  await git(cluster.folder, 'init', own);
  await git(shared, 'config', 'synod.webhook', url + (await addWebhook('git')));
  copyFileSync(path.join(EXAMPLES, 'post-receive'), path.join(shared, 'hooks/post-receive'));
  const commit = async (title: string) => {
    await git(own, 'commit', '--allow-empty', '-m', title);
    return git(own, 'rev-parse', '--short', 'HEAD');
  };

  const first = await commit('Begin');
  await git(own, 'push', shared, 'HEAD:refs/heads/fix/cart');
  const second = await commit('Take 10% off <b> & "c"');
  const third = await commit('payload=a+b');
  await git(own, 'push', shared, 'HEAD:refs/heads/fix/cart');
  await git(own, 'push', shared, ':fix/cart');

  expect(await textsOf('git')).toEqual([
    `shop: fix/cart is new, at ${first} Begin (Zoë)`,
    `shop: fix/cart has moved to ${third}\n${third} payload=a+b (Zoë)\n${second} Take 10% off <b> & "c" (Zoë)`,
    'shop: fix/cart was deleted',
  ]);
});

testWith(
  ['python3'],
  'the example Python bot answers each command once, although it is killed, a second copy runs, and the gateway restarts',
  async () => {
    const env = { ...process.env, SYNOD_TOKEN: await alice.add('bot', 'pinger') };
    const startBot = async () => {
      const bot = startProgram('python3', [path.join(EXAMPLES, 'bot.py'), url], env);
      await until('the bot reads', () => bot.output().includes('reads on'));
      return bot.child;
    };
    const ping = (id: string) => {
      alice.post(id, '!ping');
      return alice.allAcked();
    };
    const answered = () => alice.transcript().flatMap(({ nick, target }) => (nick === 'pinger' ? [target] : []));
    const untilAnswered = (count: number) => until(`${count} answers`, () => answered().length >= count);

    const first = await startBot();
    alice.write(JSON.stringify({ type: 'post', text: '!ping', notice: true }));
    await fetch(url + (await addWebhook('robot')), { method: 'POST', body: '!ping' });
    await ping('first');
    await untilAnswered(1);

    await killProgram(first);
    await ping('while it is dead');
    await Promise.all([startBot(), startBot()]);
    await ping('to both');
    await untilAnswered(3);

    await cluster.restartGateway('SIGKILL', () => ping('while there is no gateway'));
    await untilAnswered(4);
    await ping('last');
    await untilAnswered(5);

    const pings = alice.transcript().filter(({ text }) => text === '!ping');
    expect(pings.slice(0, 2)).toMatchObject([{ notice: true }, { nick: 'robot', bot: true }]);
    expect(answered()).toEqual(pings.slice(2).map(({ index }) => index));
  },
);

testWith(['apprise'], 'apprise posts exactly once although the leader is killed', async () => {
  const gate = await openGate();
  const { leader } = await cluster.untilServing();
  // `rto=60` raises Apprise's read timeout, because its default of 4 s may be too short on a busy machine.
  const address = `mmost://${gate.host}${(await addWebhook('backup')).replace('/hooks', '')}?rto=60`;
  const apprise = run('apprise', ['--title', 'Backup failed', '--body', '2 <warnings> & 1 error', address]);
  await Promise.race([apprise, until('apprise sends', () => gate.waiting.length > 0)]);

  await Promise.all([cluster.signal(`server ${leader}`, 'SIGKILL'), gate.open(), apprise]);
  expect(await textsOf('backup')).toEqual(['Backup failed\n2 <warnings> & 1 error']);
  cluster.startServer(leader);
});

testWith(
  ['schemathesis', 'curl'],
  'the Python library httpx-sse reads the event stream, including the event for a file that curl posts to a webhook',
  async () => {
    const webhook = url + (await addWebhook('builds'));
    const reader = startProgram(python(), [
      path.join(__dirname, 'read-events.py'),
      url,
      await alice.add('bot', 'reader'),
    ]);
    const printed = (count: number) => until('an event', () => reader.output().split('\n').length > count);
    await printed(1);
    await run('curl', ['-sf', '-F', 'payload_json={"content":"failed"}', '-F', `files[0]=@${__filename}`, webhook]);
    await printed(2);
    expect(JSON.parse(`[${reader.output().trim().replaceAll('\n', ',')}]`)).toMatchObject([
      ['ready', expect.stringMatching(/^\d+$/), { type: 'ready' }],
      ['message', expect.stringMatching(/^\d+$/), { text: 'failed', file: { name: 'senders.test.ts' } }],
    ]);
  },
);

testWith(['schemathesis'], 'schemathesis finds no difference between the API and its OpenAPI document', async () => {
  const token = await alice.add('bot', 'fuzzer');
  const options = ['--seed=1', '--max-examples=3', '--phases=fuzzing', '--generation-database=none', '--no-color'];
  const config = `--config-file=${path.join(__dirname, 'schemathesis.toml')}`;
  const words = [config, 'run', `${url}/api/openapi.json`, `--header=Authorization: Bearer ${token}`, ...options];
  await run('schemathesis', words, { cwd: cluster.folder });
});

testWith(
  ['schemathesis'],
  'Slack Bolt bots (JS and Python) reply, react and upload once per mention, while the leader is killed',
  async () => {
    const bots = { py: python(), js: process.execPath };
    const add = async (nick: string) => {
      const flags = ['--config', cluster.config, '--room', 'lobby', '--url', url];
      const { stdout } = await synod(['bot', 'add', nick, '--slack', ...flags]);
      expect(stdout).toMatch(/^SLACK_API_URL=\S+\nSLACK_BOT_TOKEN=xoxb-\w+\nSLACK_APP_TOKEN=xapp-\w+\n$/);
      return { PATH: process.env.PATH, ...Object.fromEntries(new URLSearchParams(stdout.replaceAll('\n', '&'))) };
    };
    const envs = { py: await add('py'), js: await add('js') };
    const mention = (id: string) => alice.post(id, `@py @js ${id}`);
    const by = (who: string) => alice.transcript().filter(({ nick }) => nick === who);
    const untilPosted = (count: number) =>
      until(`${count} messages of each`, () => Math.min(by('py').length, by('js').length) >= count);
    mention('before the first start');
    await alice.allAcked();
    for (const nick of ['py', 'js'] as const)
      startProgram(bots[nick], [path.join(EXAMPLES, `slack-bot.${nick}`)], envs[nick]);
    await untilPosted(2);

    const { leader } = await cluster.untilServing();
    for (let at = 0; at < 10; at += 1) mention(`before ${at}`);
    await untilPosted(3);
    await cluster.signal(`server ${leader}`, 'SIGKILL');
    for (let at = 0; at < 4; at += 1) mention(`during ${at}`);
    await untilPosted(30);

    const mentions = by('alice').filter(({ text }) => text.startsWith('@py'));
    const expected = mentions.flatMap(({ index }) => [`${index} On it, @alice!`, `${index} request.txt`]).sort();
    for (const nick of ['py', 'js'] as const) {
      expect(
        by(nick)
          .map(({ target, text }) => `${target} ${text}`)
          .sort(),
      ).toEqual(expected);
      const get = (what: string) =>
        fetch(`${url}/${what}`, {
          headers: { authorization: `Bearer ${(envs[nick] as NodeJS.ProcessEnv).SLACK_BOT_TOKEN}` },
        });
      const file = by(nick)[1]?.file as { id: string };
      expect(await (await get(`files/${file.id}/x`)).text()).toMatch(/^<@U\w{10}> <@U\w{10}> before the first start$/);
      expect(await (await get('slack/api/conversations.history?channel=lobby&limit=15')).json()).toMatchObject({
        messages: mentions.map(() => ({ reply_count: 4, reactions: [{ name: 'eyes', count: 2 }] })),
      });
    }
  },
);

/** The Python in schemathesis's environment, which has all packages of requirements.txt. */
function python(): string {
  return path.join(realpathSync(findProgram('schemathesis') as string), '../python3');
}

/** Adds a webhook. @returns the path of its URL */
async function addWebhook(nick: string): Promise<string> {
  return new URL(await alice.add('webhook', nick)).pathname;
}

/** The texts of all messages that this nick has posted so far. */
async function textsOf(nick: string): Promise<string[]> {
  const mark = `all of ${nick}`;
  alice.post(mark, mark);
  await alice.sees([mark]);
  return alice.transcript().flatMap((message) => (message.nick === nick ? [message.text] : []));
}

/** Starts a TCP proxy for the gateway that holds all connections until `open` is called, so that a test decides when requests arrive. */
async function openGate(): Promise<{ host: string; waiting: readonly Socket[]; open(): void }> {
  const waiting: Socket[] = [];
  const pass = (socket: Socket) => pipeline(socket, connect(port, '127.0.0.1'), socket, () => {});
  let onSocket = (socket: Socket): unknown => waiting.push(socket);
  const own = await freePorts(1);
  const server = closedLater(createServer((socket) => onSocket(socket)));
  await once(server.listen(own, '127.0.0.1'), 'listening');
  const open = () => {
    onSocket = pass;
    waiting.forEach(pass);
  };
  return { host: `127.0.0.1:${own}`, waiting, open };
}

/** Runs a program. @returns its output @throws Error with its output, unless it exits with 0 */
async function run(program: string, words: readonly string[], options: ExecFileOptions = {}): Promise<string> {
  const running = promisify(execFile)(program, words, { ...options, encoding: 'utf8' });
  closedLater({ close: () => running.child.kill('SIGKILL') });
  const { stdout } = await running.catch((error) => {
    throw new Error(`${error.message}${error.stdout}`);
  });
  return stdout.trim();
}
