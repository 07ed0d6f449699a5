/**
 * The terminal chat window that `bench:window` measures, with a real client and cluster. It runs on a terminal, and uses signals.ts to tell
 * the benchmark what to type and post, and to report its results.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { statusKeys } from '../../src/cli/common/security';
import type { Client } from '../../src/client/session/client';
import type { ClientEvent } from '../../src/client/session/events';
import { loadConfig } from '../../src/config/load';
import { seededRandom } from '../../src/lib/prng';
import { createZeroMqTransport } from '../../src/protocol/transport/zeromq';
import { showWindow } from '../../src/terminal/window';
import { MAX_ENTRIES_SCROLLED } from '../../src/ui/messages';
import { quantile } from '../../test/support/harness/figures';
import { clientsOf } from '../lib/client';
import { newSigner } from '../lib/signer';
import { residentMbOf } from '../lib/usage';
import { encodeSignal, type Signal, type Typing } from './signals';

const [file = '', room = '', seconds = '10'] = process.argv.slice(2);
const LOOK_MS = 5;
/** The pause after each phase, in which pending messages arrive. */
const SETTLE_MS = 500;
/** How many earlier messages the window requests when it joins a room. `synod chat` requests the same number. */
const HISTORY = 100;

/** Counts what the window has received. */
const seen = { messages: 0, earlierMessages: 0, isOnline: false };
const handled: number[] = [];

function watch(event: ClientEvent): void {
  if (event.type === 'message') seen.messages += 1;
  if (event.type === 'history') seen.earlierMessages += event.messages.length;
  if (event.type === 'status') seen.isOnline = event.state === 'online';
}

async function run(): Promise<void> {
  const config = loadConfig(file);
  const { security } = statusKeys(config);
  const transport = createZeroMqTransport({ limits: config.limits.transport, random: seededRandom(2), security });
  let client: Client | undefined;
  const shown = showWindow({
    nick: 'alice',
    room,
    greeting: [],
    wallMs: () => Date.now(),
    prefer: (preferences) => preferences,
    keepDrafts: () => '',
    connect: (onEvent, ready) => {
      const newClient = clientsOf(config, transport, newSigner, { history: HISTORY, ready });
      client = newClient('alice', (event) => {
        watch(event);
        onEvent(event);
      });
      return client;
    },
  });
  // This listener runs after the window's own, so the window has already handled the key.
  process.stdin.on('data', () => handled.push(performance.now()));
  while (!seen.isOnline) await sleep(LOOK_MS);
  await sleep(SETTLE_MS);
  await phase('open room', 'messages', forSeconds);
  await phase('as long again', 'messages', forSeconds);
  await phase('paging back', 'back', untilBack);
  await phase('scrolled back', 'pages', forSeconds);
  await phase('resizes', 'resizes', forSeconds);
  tell({ type: 'end' });
  client?.close();
  process.exitCode = await shown;
  await transport.close();
}

async function phase(name: string, typing: Typing, until: () => Promise<unknown>): Promise<void> {
  tell({ type: 'phase', phase: name, typing });
  const startedAt = performance.now();
  const { messages } = seen;
  handled.length = 0;
  await until();
  const elapsed = (performance.now() - startedAt) / 1000;
  const messagesPerSec = Math.round((seen.messages - messages) / elapsed);
  const gaps = handled.slice(1).map((at, key) => at - (handled[key] as number));
  const keys = handled.length;
  const sorted = gaps.sort((a, b) => a - b);
  tell({ type: 'rest' });
  await sleep(SETTLE_MS);
  global.gc?.();
  tell({
    type: 'report',
    report: {
      phase: name,
      messagesPerSec,
      keys,
      longestGapMs: rounded(quantile(sorted, 1)),
      p99GapMs: rounded(quantile(sorted, 0.99)),
      earlierMessages: seen.earlierMessages,
      heapMb: rounded(process.memoryUsage().heapUsed / 1e6),
      residentMb: rounded(residentMbOf(process.pid)),
    },
  });
}

function forSeconds(): Promise<unknown> {
  return sleep(Number(seconds) * 1000);
}

/** Waits until scrolling back has loaded the maximum number of earlier messages that the window keeps in memory. */
async function untilBack(): Promise<void> {
  while (seen.earlierMessages < MAX_ENTRIES_SCROLLED) await sleep(LOOK_MS);
}

function tell(signal: Signal): void {
  process.stdout.write(encodeSignal(signal));
}

function rounded(value: number): number {
  return Number(value.toFixed(1));
}

void run();
