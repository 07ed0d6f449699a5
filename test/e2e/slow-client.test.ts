/**
 * Tests a client that stops reading for a minute under heavy traffic. The cluster's memory may grow only by that client's bounded queue,
 * and the client must receive every message afterwards.
 */

import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { Cluster, type StatusReport } from '../support/harness/cluster';
import type { JsonClient } from '../support/harness/json-client';
import { checkTranscripts } from '../support/harness/load';
import { TIMES } from '../support/seeds';

jest.setTimeout(240_000);

/** One server is enough, because only the client's own server queues messages for it. Longer test runs (`npm run search`) use three. */
const SERVERS = TIMES > 1 ? 3 : 1;
/** The posts add up to 120 megabytes, far more than all queues between the server and the client may hold. */
const POSTS = 30_000;
const TEXT_BYTES = 4_000;
/** How long the client stays frozen. After the bulk of the posts is sent, occasional posts continue until this time is over. */
const SILENT_MS = 60_000;
const BETWEEN_MS = 100;
/** How much more memory a process may use with a frozen client than under the same load without one. Allows for uncollected garbage. */
const MAX_MORE_MB = 80;

let cluster: Cluster | undefined;
afterEach(async () => {
  await cluster?.stop();
});

/** The resident memory of each process in megabytes, starting with the balancer. */
function residentMb({ balancer, servers }: StatusReport): readonly number[] {
  return [balancer, ...servers].map(({ pid }) => {
    return Number(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1024;
  });
}

/** Posts in bulk, and waits for all acknowledgements. @returns the texts */
async function talk(poster: JsonClient, from: number): Promise<readonly string[]> {
  const texts: string[] = [];
  for (let post = from; post < from + POSTS; post += 1) {
    const id = `${poster.nick}-${post}`;
    const text = `${id} `.padEnd(TEXT_BYTES, 'x');
    texts.push(text);
    poster.post(id, text);
    if (post % 3000 === 0) await poster.allAcked();
  }
  return texts;
}

/** Posts occasionally until `untilMs`. @returns the texts */
async function chat(poster: JsonClient, untilMs: number): Promise<readonly string[]> {
  const texts: string[] = [];
  while (performance.now() < untilMs) {
    const text = `${poster.nick}-${2 * POSTS + 1 + texts.length} is still there`;
    texts.push(text);
    poster.post(text.split(' ')[0] as string, text);
    await sleep(BETWEEN_MS);
  }
  await poster.allAcked();
  return texts;
}

test('a frozen client costs the cluster bounded memory, and catches up in order when it resumes', async () => {
  const all = await Cluster.start({ servers: SERVERS });
  cluster = all;
  const sleeper = all.client('sleeper');
  const poster = all.client('poster');
  const clients = [sleeper, poster];
  await Promise.all(clients.map((client) => client.joined()));
  const heard = await talk(poster, 1);
  await Promise.all(clients.map((client) => client.sees(heard)));
  const before = residentMb(await all.status());
  sleeper.signal('SIGSTOP');
  const wakesAtMs = performance.now() + SILENT_MS;
  const missed = [...(await talk(poster, POSTS + 1)), ...(await chat(poster, wakesAtMs))];
  const after = residentMb(await all.status());
  for (const [at, megabytes] of after.entries()) expect(megabytes - (before[at] ?? 0)).toBeLessThan(MAX_MORE_MB);
  sleeper.signal('SIGCONT');
  await Promise.all(clients.map((client) => client.sees(missed)));
  checkTranscripts(clients);
});
