/** Tests the npm package as installed in another project: its command, its examples and the client library, against a real cluster. */

import { type ChildProcess, execFile, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { type Chat, type ChatEvent, connect, type Message } from '../../src/client/library';
import { allProcesses } from '../../src/lib/processes';
import { addBot, until } from '../support/harness/bots';
import { Cluster, synod } from '../support/harness/cluster';
import { BIN } from '../support/harness/constants';
import { killBot } from './kill-bot';
import { projectWithPackage } from './packed';

let project: string;
let cluster: Cluster;
let key: string;
/** The token of the bot `helper`, which is in #ops. */
let token: string;
const programs: ChildProcess[] = [];
const chats: Chat[] = [];

beforeAll(async () => {
  project = projectWithPackage();
  cluster = await Cluster.start();
  key = path.join(cluster.folder, 'keys/client.key');
  token = await addBot(cluster, 'helper', 'ops');
}, 600_000);
afterEach(async () => {
  for (const program of programs.splice(0)) program.kill('SIGKILL');
  await Promise.all(chats.splice(0).map((chat) => chat.close()));
});
afterAll(async () => {
  await cluster.stop();
  rmSync(path.dirname(project), { recursive: true, force: true });
});

/** The environment variables for the bot's process. `HOME` names a folder that does not exist, because a bot must work without one. */
const asBot = () => ({ SYNOD_TOKEN: token, PATH: process.env.PATH, HOME: path.join(cluster.folder, 'no-home') });

function start(args: readonly string[], env: NodeJS.ProcessEnv = asBot()) {
  const child = spawn(process.execPath, args, { env, cwd: project });
  programs.push(child);
  const program = {
    child,
    stdout: '',
    stderr: '',
    ended: once(child, 'close').then(([status, signal]) => status ?? signal),
  };
  for (const name of ['stdout', 'stderr'] as const) child[name].on('data', (text) => (program[name] += text));
  return program;
}

async function person(nick: string, room = 'ops'): Promise<Chat> {
  const chat = await connect({ key, nick });
  chats.push(chat);
  await chat.send({ type: 'join', room });
  return chat;
}

async function bot(): Promise<Chat> {
  const chat = await connect({ token });
  chats.push(chat);
  return chat;
}

/** Waits for the next event that matches. */
async function next(chat: Chat, isWanted: (event: ChatEvent) => boolean): Promise<ChatEvent> {
  for await (const event of chat) if (isWanted(event)) return event;
  throw new Error('the connection to the chat is closed');
}

/** Runs a module in the project. @returns what it printed */
async function evaluate(code: string, ...args: string[]): Promise<string> {
  const flags = ['--input-type=module', '--eval', code, '--', ...args];
  const { stdout } = await promisify(execFile)(process.execPath, flags, { cwd: project });
  return stdout.trim();
}

describe('the installed package', () => {
  const root = path.resolve(__dirname, '../..');
  const installed = (name: string) => path.join(project, 'node_modules/synod', name);
  const command = (args: readonly string[], input = '') =>
    execFileSync('node_modules/.bin/synod', args, {
      cwd: project,
      env: process.env,
      input,
      encoding: 'utf8',
      stdio: 'pipe',
    });

  test('is the version that was packed', () => {
    const { version } = JSON.parse(readFileSync(path.join(root, 'package.json'), 'utf8'));
    expect(command(['--version'])).toBe(`${version}\n`);
  });

  test('has the web app', () => {
    expect(readdirSync(installed('dist/web'))).toEqual(expect.arrayContaining(['index.html', 'main.js.br']));
  });

  test('has only the bundled program, and is smaller than 10 MB', () => {
    const files = readdirSync(installed(''), { recursive: true, encoding: 'utf8' });
    const unbundled = files.filter((name) => /^dist\/(?!program\/|web\/).*\.js$/.test(name));
    expect(unbundled.sort()).toEqual(['dist/client/library/index.js', 'dist/paxos/index.js']);
    expect(files.reduce((bytes, name) => bytes + statSync(installed(name)).size, 0)).toBeLessThan(10_000_000);
  });

  test('has the files for operators', () => {
    const filesIn = (folder: string) => readdirSync(folder, { recursive: true }).sort();
    expect(filesIn(installed('ops'))).toEqual(filesIn(path.join(root, 'ops')));
  });

  test('starts a cluster that confirms a message', () => {
    // `synod demo` exits with status 0 only once the message is confirmed, and `command` throws on any other status.
    expect(command(['demo', '--nick', 'alice'], 'hello\n')).toContain('#lobby <alice> hello\n');
  });

  test('ships no cluster configuration, so no data is written into it', () => {
    expect(() => command(['status'])).toThrow('no configuration: name one with --config');
    expect(existsSync(installed('config'))).toBe(false);
  });
});

test('in the example program replicas.js, three replicas agree although their leader crashes', async () => {
  const { stdout } = await promisify(execFile)(process.execPath, [path.join(project, 'replicas.js')]);
  const words = stdout
    .trim()
    .split('\n')
    .map((line) => line.replace(/^server \d: /, ''));
  expect(words).toHaveLength(3);
  expect(new Set(words).size).toBe(1);
  expect(words[0]?.match(/still-here-\d/g)).toHaveLength(2);
});

test('the example bot answers !ping in rooms and direct messages, ignores notices and bots, and exits on SIGTERM', async () => {
  const alice = await person('alice');
  const twin = await bot();
  await twin.send({ type: 'add-consumer', name: 'pings' });
  await alice.post('ops', '!ping', { isNotice: true });
  await twin.post('ops', '!ping');
  const requested = [await alice.post('ops', '!ping'), await alice.post('@helper', '!ping')];
  const { child, ended } = start(['bot.js']);
  for (const { room, index } of requested)
    expect(await next(alice, ({ text }) => text === 'pong')).toMatchObject({ room, target: index, isFromBot: true });
  child.kill('SIGTERM');
  expect(await ended).toBe(0);
  expect(existsSync(asBot().HOME)).toBe(false);
});

test('the example bot answers each command once and in order, while it and the leader are killed', async () => {
  const plan = { commands: 200, kills: 3, serverKills: 1, seed: 1 };
  const result = await killBot(cluster, path.join(project, 'bot.js'), plan);
  expect(result).toMatchObject({ answers: 200, missing: 0, doubled: 0, disordered: 0 });
});

test("the example deploy bot waits for a second person's approval, even if it is killed meanwhile, and deploys once", async () => {
  const alice = await person('alice');
  const bob = await person('bob');
  const twin = await bot();
  await twin.send({ type: 'add-consumer', name: 'deploys' });
  const command = ['deploy-bot.js', 'sh', '-c', 'echo "$0 $SYNOD_FENCE"'];
  const first = start(command);
  const { index } = await alice.post('ops', '!deploy staging');
  const approve = (who: Chat) => who.send({ type: 'react', room: 'ops', index, emoji: '👍' });
  await next(alice, ({ target }) => target === index);
  first.child.kill('SIGKILL');
  for (const who of [alice, twin, bob, bob]) await approve(who);
  const last = await alice.post('ops', '!deploy production');
  const second = start(command);
  const locked = await next(alice, ({ type }) => type === 'locked');
  expect(locked).toMatchObject({ lock: 'staging', text: 'alice asked, bob approved' });
  const after: ChatEvent[] = [];
  await next(alice, (event) => after.push(event) > 0 && event.target === last.index);
  expect(after).toMatchObject([{ emoji: '✅', target: index }, { type: 'unlocked' }, { isNotice: true }]);
  await until(() => second.stdout !== '', 'what the deploy printed');
  expect(first.stdout + second.stdout).toBe(`staging ${'fence' in locked && locked.fence}\n`);
});

test('the example deploy bot rechecks a request after waiting for the lock, and kills a running deploy if it loses the lock', async () => {
  const alice = await person('alice');
  const bob = await person('bob');
  const twin = await bot();
  await twin.send({ type: 'remove-consumer', name: 'deploys' });
  await twin.send({ type: 'add-consumer', name: 'deploys' });
  const deployer = start(['deploy-bot.js', 'sh', '-c', 'sleep 600 & echo "$0 $!"; wait']);
  const approved = async (place: string) => {
    const message = { room: 'ops', index: (await alice.post('ops', `!deploy ${place}`)).index };
    await bob.send({ type: 'react', ...message, emoji: '👍' });
    return message;
  };
  const changes: readonly ((message: { room: string; index: number }) => Promise<void>)[] = [
    (message) => bob.send({ type: 'react', ...message, emoji: '👍', on: false }),
    (message) => alice.send({ type: 'edit', ...message, text: 'never mind' }),
    (message) => alice.send({ type: 'delete', ...message }),
  ];
  for (const change of changes) {
    const held = await alice.lock('staging');
    const message = await approved('staging');
    await next(alice, ({ type, nick }) => type === 'lock-wanted' && nick === 'helper');
    await change(message);
    await held.release();
  }
  await approved('production');
  await until(() => deployer.stdout.endsWith('\n'), 'the deploy');
  const [place, pid] = deployer.stdout.trim().split(' ');
  expect(place).toBe('production');
  await twin.send({ type: 'unlock', name: 'production' });
  await until(() => !allProcesses().some((one) => one.pid === Number(pid)), 'the end of what the deploy has started');
  await next(alice, (event) => event.type === 'unlocked' && event.lock === 'production' && event.how === 'released');
});

test("a consumer's reply to a direct message reaches the sender, even if somebody else has taken the sender's nick", async () => {
  const carol = await person('carol');
  const dave = await person('dave');
  const chat = await bot();
  await chat.send({ type: 'add-consumer', name: 'private' });
  const { index } = await carol.post('@helper', 'question');
  await carol.post('ops', 'end');
  for await (const event of chat.consume('private')) {
    if (event.text === 'end') break;
    await carol.send({ type: 'nick', nick: 'caroline' });
    await dave.send({ type: 'nick', nick: 'carol' });
    event.reply('one');
    event.post(event.room, 'two');
    event.send({ type: 'react', room: event.room, index, emoji: '👍' });
  }
  expect(await carol.history('@helper')).toMatchObject([{ reactions: [{}] }, { text: 'one' }, { text: 'two' }]);
});

test('a bot that handles an event can already find that event in the history, even if its query goes to a lagging server', async () => {
  const alice = await person('alice');
  const missing: number[] = [];
  const handle = async (chat: Chat, name: string) => {
    for await (const { type, index, text } of chat.consume(name) as AsyncIterable<Message>) {
      if (text === 'enough') return;
      const [last] = await chat.history('ops', { limit: 1 });
      if (type === 'message' && (last?.index ?? 0) < index) missing.push(index);
    }
  };
  // Connect several bots, so that at least one is assigned to a follower. The test makes the followers lag by freezing them briefly.
  const handlers: Promise<void>[] = [];
  for (const name of ['a', 'b', 'c', 'd']) {
    const chat = await bot();
    await chat.send({ type: 'add-consumer', name });
    handlers.push(handle(chat, name));
  }
  const { servers, leader } = await cluster.untilServing();
  const followers = servers.filter(({ id }) => id !== leader).map(({ pid }) => Number(pid));
  for (const pid of Array(10).fill(followers).flat()) {
    process.kill(pid, 'SIGSTOP');
    const posted = alice.post('ops', 'next');
    await sleep(60);
    process.kill(pid, 'SIGCONT');
    await Promise.all([posted, sleep(40)]);
  }
  await alice.post('ops', 'enough');
  await Promise.all(handlers);
  expect(missing).toEqual([]);
});

test('an event consumer gets an event again if its loop was left while handling it, and keeps going if one of its replies is refused', async () => {
  const alice = await person('alice');
  const chat = await bot();
  await chat.send({ type: 'add-consumer', name: 'careful' });
  for (const text of ['one', 'two', 'end']) await alice.post('ops', text);
  for await (const event of chat.consume('careful')) {
    event.reply('never');
    break;
  }
  const refused: string[] = [];
  for await (const event of chat.consume('careful', {
    onRefused: ({ code }, { text }) => refused.push(`${text}: ${code}`),
  })) {
    if (event.text === 'end') break;
    if (event.text === 'one') event.reply('x'.repeat(70_000));
    event.reply(`got ${event.text}`);
    if (event.text === 'two') event.post('elsewhere', 'not let in');
  }
  expect(refused).toEqual(['one: text-too-long', 'two: not-in-room']);
  expect((await chat.history('ops', { limit: 3 })).map(({ text }) => text)).toEqual(['end', 'got one', 'got two']);
});

test('when the leader is killed, each library post is logged once, and a running lock holder keeps its lock', async () => {
  const code = `
    import { connect } from 'synod';
    const chat = await connect({ key: process.argv[1], nick: 'writer' });
    await chat.send({ type: 'join', room: 'once' });
    const posts = await Promise.all(Array.from({ length: 2000 }, (_, index) => chat.post('once', String(index))));
    const read = [];
    for await (const event of chat) if (event.type === 'message' && read.push(event) === posts.length) break;
    const isSame = read.every(({ text, position }, index) => text === String(index) && position === posts[index].position);
    await chat.close();
    console.log(isSame, await chat.post('once', 'late').catch(({ code }) => code));`;
  const { leader } = await cluster.untilServing();
  const holder = start([BIN, 'lock', 'steady', '--', 'sh', '-c', 'echo held; read line']);
  const watcher = await person('watcher', 'once');
  await until(() => holder.stdout !== '', 'the lock');
  const done = evaluate(code, key);
  await next(watcher, ({ type }) => type === 'message');
  await cluster.signal(`server ${leader}`, 'SIGKILL');
  expect(await done).toBe('true closed');
  cluster.startServer(leader);
  holder.child.stdin.end('\n');
  expect(await holder.ended).toBe(0);
  expect(await watcher.query('locks', { name: 'steady' })).toEqual([]);
});

test.each(['ops', '@alice'])('a bot replies, reacts, edits, deletes and sends a file in %s', async (room) => {
  const alice = await person('alice');
  const chat = await bot();
  const original = await alice.post(room === 'ops' ? room : '@helper', 'helper: good?');
  const secret = await chat.post(room, 'secret');
  const answer = await chat.post(room, 'teh answer', { target: original.index });
  await chat.send({ type: 'react', room, index: original.index, emoji: '👍' });
  await chat.send({ type: 'edit', room, index: answer.index, text: 'the answer' });
  await chat.send({ type: 'delete', room, index: secret.index });
  await chat.upload(room, 'a.txt', Buffer.from('a'));
  const events: ChatEvent[] = [];
  await next(chat, (event) => events.push(event) > 0 && event.text === 'a.txt');
  expect(events.filter(({ type }) => type !== 'join')).toMatchObject([
    { type: 'message', room, author: original.author, isOwn: false, isFromBot: false, mentionsYou: true },
    { type: 'message', room, isOwn: true, isFromBot: true, isNotice: false },
    answer,
    { type: 'reaction', room, target: original.index, emoji: '👍', isOwn: true },
    { type: 'edit', target: answer.index },
    { type: 'delete', target: secret.index },
    { file: { name: 'a.txt' } },
  ]);
  expect(await chat.history(room, { before: answer.index + 1, limit: 3 })).toMatchObject([
    { reactions: [{ by: [{ nick: 'helper' }] }], replies: [answer.index] },
    { deleted: true, text: '' },
    { edited: true, text: 'the answer' },
  ]);
  await expect(chat.send({ type: 'edit', room, index: original.index, text: 'x' })).rejects.toMatchObject({
    code: 'not-author',
  });
  await expect(chat.send({ type: 'react', room, index: 1 } as never)).rejects.toThrow('emoji is missing');
});

test("a lock is granted to its waiters in turn with increasing fencing numbers, and a bot's owner can take a lock away from the bot", async () => {
  const owner = await person('owner');
  const chat = await bot();
  const first = await chat.lock('Shared');
  await expect(owner.lock('shared', { wait: false })).rejects.toMatchObject({ code: 'locked' });
  const impatience = new AbortController();
  const impatient = owner.lock('shared', { signal: impatience.signal });
  const patient = owner.lock('shared');
  impatience.abort('no time');
  await expect(impatient).rejects.toMatchObject({ code: 'aborted', cause: 'no time' });
  await owner.send({ type: 'unlock', name: 'shared', nick: 'helper' });
  await until(() => first.signal.aborted, 'the signal');
  expect(first.signal.reason).toMatchObject({ code: 'no-claim' });
  await first.release();
  const second = await patient;
  expect(second.fence).toBeGreaterThan(first.fence);
  await second.release();
  expect(await owner.query('locks', { name: 'shared' })).toEqual([]);
});

describe('synod lock', () => {
  /** A command whose processes ignore SIGTERM. One of them is orphaned, and one has an empty environment. */
  const STUBBORN = 'trap "" TERM; (sleep 600 & echo $!); env -i sleep 600 & echo $!; echo $$; wait';
  /**
   * The lease of the lock, in seconds. `synod lock` derives its deadlines from it: a sixth of the lease for killing its command, and half
   * for a renewal. The lease is long so that these deadlines hold on a busy machine, which adds seconds of delay.
   */
  const LEASE_S = '24';
  const running = (stdout: string) => allProcesses().filter(({ pid }) => stdout.split('\n').includes(String(pid)));

  test('waits for the lock, runs the command with its fencing number, and forwards signals and exit status', async () => {
    const chat = await bot();
    const held = await chat.lock('turn', { why: 'tests' });
    const script = 'trap "exit 7" TERM; echo $SYNOD_FENCE; sleep 600 & echo $!; wait';
    const flags = ['--config', cluster.config, '--nick', 'newcomer'];
    const run = start([BIN, 'lock', 'turn', ...flags, '--', 'sh', '-c', script], process.env);
    await until(() => run.stderr.includes('waiting for the lock turn, which helper holds'), 'the wait');
    expect(await synod(['lock', 'turn', '--no-wait', '--', 'true'], '', asBot())).toMatchObject({ status: 1 });
    await held.release();
    await until(() => /\n.*\n/.test(run.stdout), 'the command');
    const [fence, child = ''] = run.stdout.split('\n');
    expect(await chat.query('locks', { name: 'turn' })).toMatchObject([{ nick: 'newcomer', fence: Number(fence) }]);
    run.child.kill('SIGTERM');
    expect(await run.ended).toBe(7);
    expect([running(child), await chat.query('locks', { name: 'turn' })]).toEqual([[], []]);
  });

  test('if it is killed or stopped by a signal, the command that it runs has ended before the next holder gets the lock', async () => {
    const chat = await bot();
    const survive = async (signal: NodeJS.Signals) => {
      const run = start([BIN, 'lock', signal, '--lease', LEASE_S, '--', 'sh', '-c', STUBBORN]);
      await until(() => running(run.stdout).length === 3, 'the command');
      run.child.kill(signal);
      const lock = await chat.lock(signal);
      const left = running(run.stdout);
      await lock.release();
      run.child.kill('SIGCONT');
      return left.length > 0 ? left : run.ended;
    };
    expect(await Promise.all([survive('SIGKILL'), survive('SIGSTOP')])).toEqual(['SIGKILL', 75]);
  });
});

test('with SYNOD_TOKEN, commands act as the bot and need no file', async () => {
  const run = (input: string, ...args: string[]) => synod(args, input, asBot());
  expect(await run('', 'post', '--room', 'ops', 'by post')).toMatchObject({ status: 0 });
  const chatted = await run('{"type":"post","room":"ops","text":"by chat"}\n', 'chat', '--json');
  expect(chatted).toMatchObject({ status: 0, stdout: expect.stringContaining('"text":"by chat"') });
  expect((await run('', 'history', '--room', 'ops')).stdout).toMatch(/helper.* by post\n.*helper.* by chat\n$/);
  await person('alice');
  expect(await run('', 'post', '--room', '@alice', 'in private')).toMatchObject({ status: 0 });
  expect((await run('', 'history', '--room', '@alice')).stdout).toContain('in private');
  expect(existsSync(asBot().HOME)).toBe(false);
});

test('every error of the client library has an error code', async () => {
  const code = `
    import { connect, SynodError } from 'synod';
    import { DEFAULT_PAXOS_LIMITS, PaxosError, Replica, seededRandom } from 'synod/paxos';
    const [, key, token] = process.argv;
    const tries = [
      undefined, { token: undefined }, { key, nick: 'a b' }, { key: '/none', nick: 'x' }, { token: token.replace(/\\w{26}\\./, 'a'.repeat(26) + '.') },
      { key, nick: 'x', signal: AbortSignal.abort() },
    ];
    const codes = [];
    for (const options of tries) {
      await connect(options).catch((error) => codes.push(error instanceof SynodError ? error.code : error));
    }
    const options = { me: 4, servers: [1, 2, 3], random: seededRandom(1), limits: DEFAULT_PAXOS_LIMITS, assemble: () => new Uint8Array() };
    try { new Replica(options, undefined); } catch (error) { codes.push(error instanceof PaxosError ? error.code : error); }
    console.log(codes.join(' '));`;
  expect(await evaluate(code, key, token)).toBe(
    'bad-option bad-option bad-option bad-key bad-token aborted bad-options',
  );
});

test('a slow library client or event consumer misses no message, and does not hold them all in memory', async () => {
  // The script posts more messages than the library can buffer, so it succeeds only if the library applies backpressure.
  const code = `
    import { connect } from 'synod';
    const key = process.argv[1];
    const [reader, writer] = [await connect({ key, nick: 'slow' }), await connect({ key, nick: 'fast' })];
    for (const chat of [reader, writer]) await chat.send({ type: 'join', room: 'flood' });
    await reader.send({ type: 'add-consumer', name: 'later' });
    const posts = Array.from({ length: 15000 }, (_, index) => writer.post('flood', String(index)));
    for (const events of [reader, reader.consume('later')]) {
      let next = 0;
      for await (const { type, text, isOwn } of events) {
        if (type !== 'message' || isOwn) continue;
        if (next === 0) await Promise.all(posts);
        if (text !== String(next)) throw new Error(text + ' came instead of ' + next);
        next += 1;
        if (next === 7000) await reader.post('flood', 'half');
        if (next === posts.length) break;
      }
      console.log(next);
    }
    await Promise.all([reader.close(), writer.close()]);`;
  expect(await evaluate(code, key)).toBe('15000\n15000');
});

test('a library client uploads a file, cancels another upload, then finds and downloads the first', async () => {
  const printed = await evaluate(
    `import { connect } from 'synod';
    const chat = await connect({ key: process.argv[1], nick: 'sender' });
    await chat.send({ type: 'join', room: 'files' });
    const [content, stop, steps] = [Buffer.alloc(200_000, 'é'), new AbortController(), []];
    const cancelled = chat.upload('files', 'large', Buffer.alloc(9e6), { signal: stop.signal, onProgress: (sent) => sent && stop.abort() });
    console.log(await cancelled.catch(({ code }) => code));
    await chat.upload('files', 'notes.txt', new Blob([content]), { text: 'the minutes', onProgress: (sent) => steps.push(sent) });
    // After a flood of posts, the index takes a while to catch up.
    let found;
    do found = await chat.search('minu in:files');
    while (!found.isComplete);
    const { messages } = found;
    const parts = [];
    for await (const part of chat.download(messages[0].file)) parts.push(part);
    console.log(JSON.stringify([steps.at(-1), messages[0].room, messages[0].matches, Buffer.concat(parts).equals(content)]));
    await chat.close();`,
    key,
  );
  expect(printed.split('\n')).toEqual(['cancelled', '[200000,"files",[[4,11]],true]']);
});

test('a bot can post, edit and reply with cards, and receives the updates of its own alert marked as its own messages', async () => {
  const helper = await bot();
  const vic = await person('vic');
  const cards = [{ color: 'green', title: 'passed' }] as const;
  const { index, text } = await helper.post('ops', cards);
  expect(text).toBe('✓ passed');
  await helper.send({ type: 'edit', room: 'ops', index, cards: [{ title: 'again' }] });
  await helper.send({ type: 'add-consumer', name: 'cards' });
  await vic.post('ops', '!status');
  const seen: unknown[] = [];
  for await (const event of helper.consume('cards')) {
    if (event.text === '!status') event.reply(cards);
    if (event.type !== 'message' || !event.isOwn) continue;
    seen.push(event.alertChange ?? event.alert?.state ?? event.cards);
    if (event.alertChange) break;
    const alerts = [{ key: 'db', state: event.alert ? 'resolved' : 'firing' }] as const;
    await helper.send({ type: 'alert', room: 'ops', alerts, card: { title: 'db is down' } });
  }
  expect(seen).toEqual([cards, 'firing', true]);
  await helper.send({ type: 'remove-consumer', name: 'cards' });
});

test('an event consumer replies once with an urgent message and receives its state changes, and posting an urgent message returns its state', async () => {
  const helper = await bot();
  const una = await person('una');
  await helper.send({ type: 'add-consumer', name: 'pager' });
  await una.post('ops', '!page');
  const seen: string[] = [];
  // Each loop is a new instance of the consumer, which continues after the last event that the previous one handled.
  for (const last of ['waiting', 'acknowledged']) {
    for await (const event of helper.consume('pager')) {
      if (event.type === 'urgency' && event.state === last) {
        await una.send({ type: 'acknowledge', room: 'ops', index: event.target ?? 0 });
        break;
      }
      if (event.type === 'message') seen.push(`${event.text} ${event.urgent}`);
      if (event.text === '!page') event.reply('@una wake up', { urgent: true });
    }
  }
  expect(seen).toEqual(['!page undefined', '@una wake up true']);
  expect(await helper.post('@una', 'again', { urgent: true })).toMatchObject({
    urgent: true,
    urgency: { state: 'waiting' },
  });
  expect(await helper.post('ops', 'nobody', { urgent: true })).toMatchObject({ urgency: { state: 'no-recipient' } });
  await expect(helper.post('ops', 'x', { urgent: true, isNotice: true })).rejects.toMatchObject({ code: 'bad-option' });
  await helper.send({ type: 'remove-consumer', name: 'pager' });
});
