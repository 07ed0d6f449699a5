/** The package in somebody else's project: its examples, and what a program can rely on, against a real cluster. */
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { rmSync } from 'node:fs';
import path from 'node:path';
import { promisify } from 'node:util';
import { Cluster } from './cluster';
import { projectWithPackage } from './packed';

let project: string;
let cluster: Cluster;
let key: string;
const programs: ChildProcess[] = [];

beforeAll(async () => {
  project = projectWithPackage();
  cluster = await Cluster.start();
  key = path.join(cluster.folder, 'keys/client.key');
}, 180_000);
afterAll(async () => {
  for (const program of programs) program.kill('SIGKILL');
  await cluster.stop();
  rmSync(path.dirname(project), { recursive: true, force: true });
});

/** Starts an example, and waits for its first line. */
async function start(example: string, ...args: string[]): Promise<ChildProcess> {
  const program = spawn(process.execPath, [path.join(project, example), ...args], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  programs.push(program);
  await new Promise<void>((resolve, reject) => {
    program.stdout?.once('data', () => resolve());
    program.once('exit', (status) => reject(new Error(`${example} ended with ${status}`)));
  });
  return program;
}

/** Runs a module in the project. @returns what it printed */
async function evaluate(code: string, ...args: string[]): Promise<string> {
  const flags = ['--input-type=module', '--eval', code, '--', ...args];
  const { stdout } = await promisify(execFile)(process.execPath, flags, { cwd: project });
  return stdout.trim();
}

test('three replicas agree, though their leader crashes', async () => {
  const { stdout } = await promisify(execFile)(process.execPath, [path.join(project, 'replicas.js')]);
  const words = stdout
    .trim()
    .split('\n')
    .map((line) => line.replace(/^server \d: /, ''));
  expect(words).toHaveLength(3);
  expect(new Set(words).size).toBe(1);
  expect(words[0]?.match(/still-here-\d/g)).toHaveLength(2);
});

test('the bot answers, and leaves on SIGTERM', async () => {
  const bot = await start('bot.js', key);
  const alice = cluster.client('alice');
  await alice.joined();
  alice.write('!ping');
  await alice.until(({ type, nick, text }) => type === 'message' && nick === 'bot' && text === 'alice: pong', 'a pong');
  const ended = new Promise((resolve) => bot.once('exit', resolve));
  bot.kill('SIGTERM');
  await alice.until(({ type, event, nick }) => type === 'presence' && event === 'offline' && nick === 'bot', 'the end');
  expect(await ended).toBe(0);
});

test('the bridge copies each line once, even if it is killed meanwhile', async () => {
  const args = [key, 'origin', key, 'mirror'];
  const speaker = cluster.client('speaker', '--room', 'origin');
  const reader = cluster.client('reader', '--room', 'mirror');
  await Promise.all([speaker.joined('origin'), reader.joined('mirror')]);
  const copied = (line: string) =>
    reader.until(({ type, text }) => type === 'message' && String(text).endsWith(line), line);

  const first = await start('bridge.js', ...args);
  for (let line = 1; line <= 50; line += 1) speaker.write(`line ${line}.`);
  await copied('line 20.');
  first.kill('SIGKILL');
  for (let line = 51; line <= 60; line += 1) speaker.write(`line ${line}.`);
  await start('bridge.js', ...args);
  await copied('line 60.');
  const texts = reader.transcript('mirror').map(({ text }) => text.replace(/^#\d+ /, ''));
  expect(texts).toEqual(Array.from({ length: 60 }, (_, index) => `speaker: line ${index + 1}.`));
});

test('a post is in the log once, even if its server dies', async () => {
  const code = `
    import { connect } from 'synod';
    const chat = await connect({ key: process.argv[1], nick: 'writer', room: 'once' });
    console.log('in');
    const posts = Array.from({ length: 2000 }, (_, index) => chat.post(String(index)));
    const positions = (await Promise.all(posts)).map(({ position }) => position);
    const read = [];
    for await (const { text, position } of chat) if (read.push([text, position]) === posts.length) break;
    const isSame = read.every(([text, position], index) => text === String(index) && position === positions[index]);
    await chat.close();
    console.log(isSame, await chat.post('late').catch(({ code }) => code));`;
  const { leader } = await cluster.untilServing();
  const watcher = cluster.client('watcher', '--room', 'once');
  await watcher.joined('once');
  const done = evaluate(code, key);
  await watcher.until(({ type }) => type === 'message', 'the first line');
  await cluster.signal(`server ${leader}`, 'SIGKILL');
  expect(await done).toBe('in\ntrue closed');
  cluster.startServer(leader);
});

test('a program reacts, hears of it, and a later one finds it on the line', async () => {
  const code = `
    import { connect } from 'synod';
    const how = { key: process.argv[1], room: 'reactions' };
    let onEvent;
    const heard = new Promise((resolve) => { onEvent = (event) => event.kind === 'reaction' && resolve(event); });
    const chat = await connect({ ...how, nick: 'fan', onEvent });
    await chat.post('good?');
    await chat.send({ type: 'react', index: 1, emoji: '👍' });
    const { nick, target, emoji, on } = await heard;
    const wrong = await chat.send({ type: 'react', index: 1 }).catch(({ message }) => message);
    const later = await connect({ ...how, nick: 'late', history: 1 });
    console.log(nick, target, emoji, on, wrong, later.earlier[0].reactions[0].by[0].nick);
    await Promise.all([chat.close(), later.close()]);`;
  expect(await evaluate(code, key)).toBe('fan 1 👍 true emoji is missing fan');
});

test('a program replies, edits and deletes', async () => {
  const code = `
    import { connect } from 'synod';
    const how = { key: process.argv[1], room: 'changes' };
    const chat = await connect({ ...how, nick: 'fan' });
    await chat.post('secret');
    await chat.post('teh answer', { target: 1 });
    await chat.send({ type: 'edit', index: 2, text: 'the answer' });
    await chat.send({ type: 'delete', index: 1 });
    const later = await connect({ ...how, nick: 'late', history: 2 });
    const forged = await later.send({ type: 'edit', index: 2, text: 'x' }).catch(({ code }) => code);
    const [one, two] = later.earlier;
    console.log(one.deleted, one.text === '', one.replies, two.text, two.edited, two.target, forged);
    await Promise.all([chat.close(), later.close()]);`;
  expect(await evaluate(code, key)).toBe('true true [ 2 ] the answer true 1 not-author');
});

test('every error has a code', async () => {
  const code = `
    import { connect, SynodError } from 'synod';
    import { DEFAULT_PAXOS_LIMITS, PaxosError, Replica, seededRandom } from 'synod/paxos';
    const key = process.argv[1];
    const tries = [
      undefined, {}, { key, nick: 'a b' }, { key, nick: 'x', room: '' }, { key, nick: 'x', history: 501 }, { key: '/none', nick: 'x' },
      { key, nick: 'x', signal: AbortSignal.abort() },
    ];
    const codes = [];
    for (const options of tries) {
      await connect(options).catch((error) => codes.push(error instanceof SynodError ? error.code : error));
    }
    const options = { me: 4, servers: [1, 2, 3], random: seededRandom(1), limits: DEFAULT_PAXOS_LIMITS, assemble: () => new Uint8Array() };
    try { new Replica(options, undefined); } catch (error) { codes.push(error instanceof PaxosError ? error.code : error); }
    console.log(codes.join(' '));`;
  expect(await evaluate(code, key)).toBe(
    'bad-option bad-option bad-option bad-option bad-option bad-key aborted bad-options',
  );
});

test('a slow program misses no message, and does not hold them all in memory', async () => {
  // More than a chat keeps for somebody who does not read: without a pause on the way it would give up.
  const code = `
    import { connect } from 'synod';
    const key = process.argv[1];
    const reader = await connect({ key, nick: 'slow', room: 'flood' });
    const writer = await connect({ key, nick: 'fast', room: 'flood' });
    const posts = Array.from({ length: 15000 }, (_, index) => writer.post(String(index)));
    let next = 0;
    for await (const { text } of reader) {
      if (next === 0) await Promise.all(posts);
      if (text !== String(next)) throw new Error(text + ' came instead of ' + next);
      next += 1;
      if (next === 7000) await reader.post('half');
      if (next === posts.length) break;
    }
    await Promise.all([reader.close(), writer.close()]);
    console.log(next);`;
  expect(await evaluate(code, key)).toBe('15000');
});

test('a program sends a file, cancels another, finds the first, and reads it', async () => {
  const printed = await evaluate(
    `import { connect } from 'synod';
    const chat = await connect({ key: process.argv[1], nick: 'sender', room: 'files' });
    const [content, stop, steps] = [Buffer.alloc(200_000, 'é'), new AbortController(), []];
    const cancelled = chat.upload('large', Buffer.alloc(9e6), { signal: stop.signal, onProgress: (sent) => sent && stop.abort() });
    console.log(await cancelled.catch(({ code }) => code));
    await chat.upload('notes.txt', new Blob([content]), { text: 'the minutes', onProgress: (sent) => steps.push(sent) });
    const { messages, isComplete } = await chat.search('minu in:files');
    const parts = [];
    for await (const part of chat.download(messages[0].file)) parts.push(part);
    console.log(JSON.stringify([steps.at(-1), isComplete, messages[0].room, messages[0].matches, Buffer.concat(parts).equals(content)]));
    await chat.close();`,
    key,
  );
  expect(printed.split('\n')).toEqual(['cancelled', '[200000,true,"files",[[4,11]],true]']);
});
