/** Log truncation: how a restarted or wiped server catches up, and what the data folders then contain. */
import { readdirSync } from 'node:fs';
import { Cluster, synod } from '../support/harness/cluster';
import type { JsonClient } from '../support/harness/json-client';

jest.setTimeout(240_000);

/** Small enough that a few thousand messages cause several snapshots. */
const SNAPSHOT_BYTES = 65_536;
const MESSAGES = 3000;

interface LoggedEntry {
  readonly round: number;
}

let cluster: Cluster | undefined;
afterEach(async () => {
  await cluster?.stop();
  cluster = undefined;
});

async function started(): Promise<Cluster> {
  cluster = await Cluster.create();
  cluster.configure((config) => {
    Object.assign(config.limits, { snapshotBytes: SNAPSHOT_BYTES });
  });
  cluster.startAll();
  await cluster.untilServing();
  return cluster;
}

/** Posts `count` messages, and waits until they are acknowledged. */
async function say(client: JsonClient, count: number): Promise<void> {
  const from = client.posted.length;
  for (let number = from + 1; number <= from + count; number += 1) {
    client.post(`${client.nick}-${number}`, `${client.nick}-${number} ${'x'.repeat(80)}`);
  }
  await client.allAcked();
}

async function stopAll(running: Cluster): Promise<void> {
  await Promise.all(running.serverIds.map((id) => running.signal(`server ${id}`, 'SIGTERM')));
}

/** The lowest round in the log of a stopped server. */
async function firstRound(running: Cluster, id: number): Promise<number> {
  const { stdout, status } = await synod(['log', '--config', running.config, '--id', String(id), '--json']);
  expect(status).toBe(0);
  return (JSON.parse(stdout.split('\n')[0] ?? '') as LoggedEntry).round;
}

async function verified(running: Cluster): Promise<void> {
  const { stdout, status } = await synod(['verify', '--config', running.config]);
  expect(stdout).toMatch(/^servers 1, 2 and 3 are intact and agree up to round \d+$/m);
  expect(status).toBe(0);
}

test('the log is truncated after snapshots, and a restart continues from there', async () => {
  const running = await started();
  const client = running.client('alice');
  await client.joined();
  await say(client, MESSAGES);
  await running.untilEqual();
  // A server truncates its log after its second snapshot. Wait for that snapshot, which is written in the background. Then post one more
  // message, because the truncation reaches the disk only with the next round.
  const snapshotsOf = (id: number) =>
    readdirSync(`${running.folder}/server-${id}/snapshots`).filter((name) => /^\d/.test(name));
  await running.until(() => running.serverIds.every((id) => snapshotsOf(id).length >= 2), 'two snapshots everywhere');
  await running.untilEqual();
  await say(client, 1);
  await running.untilEqual();
  await stopAll(running);
  for (const id of running.serverIds) expect(await firstRound(running, id)).toBeGreaterThan(0);
  await verified(running);
  for (const id of running.serverIds) running.startServer(id);
  await say(client, 99);
  await running.untilEqual();
  const late = running.client('bob', '--history', '500');
  await late.joined();
  const messages = late.events.filter((event) => event.type === 'message').map(({ index }) => index);
  expect(messages).toEqual(Array.from({ length: 500 }, (_, at) => MESSAGES + 100 - 500 + 1 + at));
});

test('a wiped server gets snapshot and history from its peers, votes, and has the same state', async () => {
  const running = await started();
  const client = running.client('alice');
  await client.joined();
  await say(client, MESSAGES);
  const { leader } = await running.untilEqual();
  const wiped = running.serverIds.find((id) => id !== leader) ?? 0;
  await running.signal(`server ${wiped}`, 'SIGKILL');
  running.wipe(wiped);
  running.startServer(wiped);
  await running.until(
    ({ servers }) => servers.some(({ id, state }) => id === wiped && state === 'follower'),
    'its return',
  );
  const other = running.serverIds.find((id) => id !== leader && id !== wiped) ?? 0;
  await running.signal(`server ${other}`, 'SIGKILL');
  await say(client, 100);
  running.startServer(other);
  await running.untilEqual();
  await stopAll(running);
  expect(await firstRound(running, wiped)).toBeGreaterThan(0);
  await verified(running);
});

test('a server that was down while the log was truncated catches up from a snapshot', async () => {
  const running = await started();
  const client = running.client('alice');
  await client.joined();
  await say(client, 300);
  const { leader } = await running.untilEqual();
  const away = running.serverIds.find((id) => id !== leader) ?? 0;
  await running.signal(`server ${away}`, 'SIGKILL');
  await say(client, MESSAGES);
  running.startServer(away);
  await running.untilEqual();
  await stopAll(running);
  await verified(running);
});
