/**
 * `npm run bench:irc`: what the gateway for IRC clients costs. How long a message takes from one IRC client to another, compared with two
 * clients of the chat, in turns on the same cluster; and how long while others abuse the gateway.
 */
import type { ChildProcess } from 'node:child_process';
import { connect, type Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ClientEvent } from '../../src/client/session/events';
import { endWith, progress } from '../../test/harness/command';
import { quantile } from '../../test/harness/figures';
import { freePorts } from '../../test/harness/ports';
import { BenchCluster } from '../lib/cluster';
import { residentMbOf } from '../lib/usage';

const TURNS = 20;
const MESSAGES_A_TURN = 25;
/** Messages before the first one that counts: a process that has just started is slow. */
const FIRST_MESSAGES = 200;
endWith(run());

async function run(): Promise<void> {
  const cluster = await BenchCluster.start({ servers: 3, storage: 'disk' });
  const port = await freePorts(1);
  const gateway = cluster.start('gateway', ['gateway', '--port', String(port)]);
  try {
    const say = await ircPair(port);
    await compareLatency(cluster, say);
    await measureAbuse(gateway, port, say);
  } finally {
    await cluster.signal('gateway', 'SIGTERM');
    await cluster.stop();
  }
}

/** Posts a message, and waits until another client has received it. */
type Say = (text: string) => Promise<void>;

async function compareLatency(cluster: BenchCluster, overIrc: Say): Promise<void> {
  const pairs = [overIrc, await chatPair(cluster)] as const;
  for (const say of pairs) for (let index = 0; index < FIRST_MESSAGES; index += 1) await say(`first ${index}`);
  const times: readonly number[][] = [[], []];
  for (let turn = 0; turn < TURNS; turn += 1) {
    progress(`latency, turn ${turn + 1} of ${TURNS}`);
    for (const [which, say] of pairs.entries()) {
      for (let index = 0; index < MESSAGES_A_TURN; index += 1) {
        const startMs = performance.now();
        await say(`line ${turn} ${index}`);
        times[which]?.push(performance.now() - startMs);
      }
    }
  }
  const [irc = 0, chat = 0] = times.map((all) =>
    quantile(
      [...all].sort((a, b) => a - b),
      0.5,
    ),
  );
  progress('');
  const ratio = (irc / chat).toFixed(2);
  process.stdout.write(
    `a message: ${irc.toFixed(2)} ms between IRC clients, ${chat.toFixed(2)} ms without the gateway, ${ratio} times\n`,
  );
}

async function ircPair(port: number): Promise<Say> {
  const [sender, reader] = [await user(port, 'sender'), await user(port, 'reader')];
  for (const { socket, until } of [sender, reader]) {
    socket.write('JOIN #irc\r\n');
    await until(' 366 ');
  }
  return async (text) => {
    const heard = reader.until(` PRIVMSG #irc :${text}`);
    sender.socket.write(`PRIVMSG #irc :${text}\r\n`);
    await heard;
  };
}

async function chatPair(cluster: BenchCluster): Promise<Say> {
  const waiting = new Map<string, () => void>();
  const wait = (key: string) => new Promise<void>((resolve) => waiting.set(key, resolve));
  const onEvent = (event: ClientEvent) => {
    if (event.type === 'message') waiting.get(event.text)?.();
    if (event.type === 'room-event' && event.event === 'join') waiting.get(event.nick)?.();
  };
  const [sender, reader] = [cluster.client('one', () => {}), cluster.client('other', onEvent)];
  const joined = [wait('other'), wait('one')];
  reader.post({ type: 'join', room: 'chat' });
  await joined[0];
  sender.post({ type: 'join', room: 'chat' });
  await joined[1];
  return async (text) => {
    const heard = wait(text);
    sender.post({ type: 'say', room: 'chat', text, kind: 'message' });
    await heard;
    waiting.delete(text);
  };
}

async function measureAbuse(gateway: ChildProcess, port: number, say: Say): Promise<void> {
  const report = async (what: string) => {
    const times: number[] = [];
    for (let index = 0; index < 200; index += 1) {
      await sleep(20);
      const startMs = performance.now();
      await say(`${what} ${index}`);
      times.push(performance.now() - startMs);
    }
    times.sort((a, b) => a - b);
    const [p50, p99] = [0.5, 0.99].map((share) => quantile(times, share).toFixed(1));
    process.stdout.write(
      `${what}: a message of others p50 ${p50} ms, p99 ${p99} ms; ${residentMbOf(gateway.pid as number).toFixed(0)} MB\n`,
    );
  };
  await report('calm');
  const floods = {
    'a flood of posts': 'PRIVMSG #flood :more',
    'a flood of pings': 'PING more',
    'answers that nobody reads': 'HELP',
  };
  for (const [at, [what, line]] of Object.entries(floods).entries()) {
    const { socket } = await user(port, `flooder-${at}`);
    if (line === 'HELP') socket.pause();
    socket.write(`JOIN #flood\r\n${`${line}\r\n`.repeat(100_000)}`);
    await report(what);
    socket.resetAndDestroy();
  }
  for (let count = 0; count < 10_000; count += 1) await dial(port);
  await user(port, 'latecomer');
  await report('10,000 silent connections, and somebody got in after them');
}

interface User {
  readonly socket: Socket;
  /** Resolves with the next line that contains this. */
  until(text: string): Promise<void>;
}

/** Connects an IRC client, as soon as the gateway is open, and waits until it is in. */
async function user(port: number, nick: string): Promise<User> {
  const socket = await dial(port);
  let wanted: { readonly text: string; readonly resolve: () => void } | undefined;
  createInterface({ input: socket }).on('line', (line) => {
    if (line.includes(' PING ')) socket.write(`PONG ${line.split(' ').at(-1)}\r\n`);
    if (wanted && line.includes(wanted.text)) wanted.resolve();
  });
  const until = (text: string) => {
    return new Promise<void>((resolve) => {
      wanted = { text, resolve };
    });
  };
  const isIn = until(' 376 ');
  socket.write(`NICK ${nick}\r\nUSER ${nick} 0 * :${nick}\r\n`);
  await isIn;
  return { socket, until };
}

async function dial(port: number): Promise<Socket> {
  for (;;) {
    const socket = connect({ port, host: '127.0.0.1', noDelay: true });
    const isUp = await new Promise<boolean>((resolve) => {
      socket.once('connect', () => resolve(true)).once('error', () => resolve(false));
    });
    if (isUp) return socket;
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
}
