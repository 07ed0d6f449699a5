/**
 * Measures one build once for `bench:distance`. This script runs as the first process of new Linux namespaces. Its arguments are a working
 * folder, and `Settings` as JSON.
 */
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { request } from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';
import { endWith } from '../../test/support/harness/command';
import { openBystander, type Terminal, TICK_MS } from '../hosts/clients';
import { install, nameOf, putFirst, ROOT_CERTIFICATE, SYNOD, start, untilHealthy } from '../hosts/install';
import { bytesOn, createNetwork, delayPackets, FAULTS, filter, HOSTS, peersOf } from '../hosts/network';
import { FIGURES_FILE, type Figures, type Row, type Settings } from './rows';
import { slowestDuring, timed } from './timing';
import { measureWebApp } from './web-app';

/** The bandwidth of the user's connection, in Mbit/s. */
const UP_MBITS = 20;
const DOWN_MBITS = 50;
const SETTLE_MS = 4000;
/** How long to measure idle hosts. Some of their work happens only once a minute. */
const IDLE_MS = 60_000;
const GONE_MS = 3000;
/**
 * The pause between reconnecting one host and cutting off the next. The reconnected host's gateway keeps using another host's server for a
 * few seconds. It must be back on its own server before that other host is cut off.
 */
const RETURN_MS = 8000;
const MONTH_MS = 30 * 24 * 3600_000;
const MAX_RUN_MS = 5 * 60_000;

const [folder = '', json = ''] = process.argv.slice(2);
const { rows, host, userMs, hostsMs }: Settings = JSON.parse(json);
const wants = (...some: Row[]) => some.some((row) => rows.includes(row));
const betweenHosts = { name: 'hosts-line', from: HOSTS, to: HOSTS, delayMs: hostsMs / 2 };

process.chdir(folder);
endWith(Promise.race([measure(), sleep(MAX_RUN_MS).then(() => Promise.reject(new Error('the run took too long')))]));

async function measure(): Promise<void> {
  await createNetwork();
  await install();
  await delayPackets(betweenHosts);
  await putFirst(host);
  const figures: Figures = wants('idle') ? { idle: await idleGbPerMonth() } : {};
  const bystander = await openBystander();
  const heal = await delayPackets(
    { name: 'up-line', from: ['office'], to: HOSTS, delayMs: userMs / 2, mbits: UP_MBITS },
    { name: 'down-line', from: HOSTS, to: ['office'], delayMs: userMs / 2, mbits: DOWN_MBITS },
  );
  if (rows.some((row) => !['command', 'vanish', 'idle'].includes(row)))
    Object.assign(figures, await measureWebApp(bystander, wants));
  if (wants('command')) figures.command = await timed(() => postByCommand(bystander));
  heal();
  if (wants('vanish')) figures.vanish = await waitWithoutFollower(bystander);
  writeFileSync(FIGURES_FILE, JSON.stringify(figures));
}

async function idleGbPerMonth(): Promise<number> {
  await sleep(SETTLE_MS);
  const before = await bytesOn(betweenHosts);
  await sleep(IDLE_MS);
  return (((await bytesOn(betweenHosts)) - before) / HOSTS.length / 1e9) * (MONTH_MS / IDLE_MS);
}

async function postByCommand({ home, identity }: Terminal): Promise<void> {
  const env = { HOME: home, NODE_EXTRA_CA_CERTS: ROOT_CERTIFICATE };
  const child = start('post', 'office', [SYNOD, 'post', 'from a script', '--identity', identity], env);
  child.stdin.end();
  const [status] = await once(child, 'exit');
  if (status !== 0) throw new Error(`synod post exited with ${status}`);
}

/**
 * Cuts each follower's host off the network in turn, while posting webhook messages to the other two hosts.
 * @returns the longest time that such a post took, without the user's network latency
 */
async function waitWithoutFollower(admin: Terminal): Promise<number> {
  const url = await admin.addWebhook('probe');
  const ca = readFileSync(ROOT_CERTIFICATE);
  const post = async (at: string) => {
    const sent = request(url, { hostname: nameOf(at), method: 'POST', ca }).end('probe');
    const [response] = await once(sent, 'response');
    if (response.resume().statusCode >= 300) throw new Error(`${at} answered a webhook with ${response.statusCode}`);
  };
  const waits: number[] = [];
  for (const follower of peersOf(await untilHealthy())) {
    const postAtOthers = () => Promise.all(peersOf(follower).map(post));
    if (waits.length > 0) await sleep(RETURN_MS);
    // Skip this host if it has become the leader meanwhile.
    if (follower === (await untilHealthy())) continue;
    await postAtOthers();
    await filter(FAULTS.gone?.(follower) ?? []);
    waits.push(await slowestDuring(sleep(GONE_MS), TICK_MS, () => timed(postAtOthers)));
    await filter([]);
  }
  return Math.max(...waits);
}
