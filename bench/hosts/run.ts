/**
 * The measurement of `bench:hosts`. This script runs as the first process of new Linux namespaces, so all its children end when it does.
 * Its arguments are a working folder, and `Settings` as JSON.
 */
import { copyFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { endWith } from '../../test/support/harness/command';
import { tableHead, tableLine } from '../lib/table';
import { CLIENTS, type Client, LOBBY, openBystander, type Terminal, TICK_MS } from './clients';
import { CHAT_URL, install, putFirst, synod, until, untilHealthy } from './install';
import { connections, createNetwork, delayPackets, FAULTS, filter, HOSTS, steerTo } from './network';
import { longestWaitMs, type Sent, Traffic } from './traffic';

export type Settings = Readonly<Record<'faults' | 'hosts' | 'clients', readonly string[]>>;

/** A fault ends after this long even if a client has not recovered. */
const MAX_FAULT_MS = 20_000;
/**
 * How long to wait for a webhook post during a fault. This covers curl's first retry. If that retry fails, later ones would fail too,
 * because they connect to the same address.
 */
const MAX_WEBHOOK_MS = 13_000;
const MAX_RUN_MS = 30 * 60_000;
const MAX_PICTURE_MS = 10_000;
/** The slow network: the affected sites, the delay in each direction, and how long reconnections are counted. */
const SLOW = { sites: ['office', 'hotel'], delayMs: 600, forMs: 30_000 };
const PICTURE = path.join(__dirname, '../../src/web/static/icon.png');

/** The outage of each client in milliseconds; infinite if it was not served again while the fault lasted. */
type Outages = ReadonlyMap<Client, number>;

const [folder = '', json = ''] = process.argv.slice(2);
const settings: Settings = JSON.parse(json);
const problems: string[] = [];
const seconds = (ms: number) => (Number.isFinite(ms) ? `${(ms / 1000).toFixed(1)} s` : 'down');

process.chdir(folder);
endWith(Promise.race([measure(), sleep(MAX_RUN_MS).then(() => Promise.reject(new Error('the run took too long')))]));

async function measure(): Promise<void> {
  await createNetwork();
  console.log(`All hosts had their certificates after ${seconds(await install())}.`);
  const bystander = await openBystander();
  const clients: Client[] = [bystander];
  for (const [name, create] of Object.entries(CLIENTS)) {
    if (settings.clients.includes(name)) clients.push(await create(name, bystander));
  }

  const traffic = new Traffic(clients);
  const rounds = new Map<string, Outages[]>();
  for (const fault of settings.faults.filter((name) => name in FAULTS)) {
    rounds.set(fault, await atEachHost(fault, traffic, bystander));
  }
  const slow = settings.faults.includes('slow') ? await slowDown(traffic) : undefined;
  if (slow) rounds.set('slow', [slow.waits]);
  traffic.stop();
  await untilDone(clients, traffic.sent.slice(-1));

  const columns = [
    'client'.padEnd(15),
    ...[...rounds.keys(), 'moves', 'lost', 'doubled'].map((one) => one.padStart(6)),
  ];
  process.stdout.write(`\nThe longest wait at any host, and the moves on a slow network:\n\n${tableHead(columns)}`);
  for (const client of clients) {
    const worst = [...rounds.values()].map((all) => Math.max(...all.map((outages) => outages.get(client) ?? 0)));
    const { lost, doubled } = await countErrors(client, traffic, bystander);
    if (lost + doubled > 0) problems.push(`${client.name} lost or doubled messages`);
    console.log(tableLine(columns, [client.name, ...worst.map(seconds), slow?.moves.get(client) ?? '', lost, doubled]));
  }
  if (problems.length > 0) throw new Error(problems.join('; '));
}

/**
 * Injects the fault at each selected host in turn. It picks a follower's host first and the leader's host next, so that both roles are hit.
 */
async function atEachHost(fault: string, traffic: Traffic, bystander: Terminal): Promise<Outages[]> {
  const rounds: Outages[] = [];
  for (let left = settings.hosts; left.length > 0;) {
    const leader = await untilHealthy();
    const host = left.find((one) => (one === leader) === rounds.length > 0) ?? String(left[0]);
    left = left.filter((one) => one !== host);
    await gatherAt(host, traffic, bystander);
    const time = new Date().toISOString().slice(11, 23);
    const outages = await inflict(fault, host, traffic, bystander);
    const waits = [...outages].map(([{ name }, ms]) => `${name} ${seconds(ms)}`);
    console.log(`${time} ${fault}, ${host}${host === leader ? ' (leader)' : ''}: ${waits.join(', ')}`);
    rounds.push(outages);
  }
  return rounds;
}

/**
 * Moves all clients to the host that is about to fail, because a fault that hits no client would prove nothing. Only `bystander`, the
 * client that must keep working, is moved away from that host.
 */
async function gatherAt(host: string, traffic: Traffic, bystander: Client): Promise<void> {
  await putFirst(host);
  await until(`all clients to be at ${host}`, async () => {
    await filter(steerTo(host));
    // A tab's WebSocket may use the host's own name instead of the chat's name. Send a request to the chat's name as well, so that the
    // tab's HTTP connection also goes to the host that will fail.
    for (const { tab } of traffic.clients) await tab?.page.evaluate(`void fetch('version')`);
    await sleep(1000);
    await filter([]);
    const [probe] = traffic.sent.slice(-1);
    const astray = [...(await traffic.busiestConnections())].filter(
      ([client, at]) =>
        !at || !client.doneMs.has(Number(probe?.number)) || (at.host === host) === (client === bystander),
    );
    if (astray.length === 0) return true;
    throw new Error(astray.map(([{ name }, at]) => `${name} is at ${at?.host ?? 'no host'}`).join(', '));
  });
}

async function inflict(fault: string, host: string, traffic: Traffic, bystander: Terminal): Promise<Outages> {
  const { clients } = traffic;
  const closed = clients.flatMap(({ tab }) => (tab?.role === 'opens' ? [tab.page] : []));
  await Promise.all(closed.map((page) => page.open('about:blank')));
  await filter(FAULTS[fault]?.(host) ?? []);
  traffic.isLarge = fault === 'mtu';
  const startMs = Date.now();
  // A tab that cannot load is reported as down.
  for (const page of closed) page.open(CHAT_URL).catch(() => {});
  const isGivenUp = ({ home }: Client) => !home && Date.now() - startMs > MAX_WEBHOOK_MS;
  await waitAtMost(MAX_FAULT_MS, () => clients.every((one) => traffic.hasRecovered(one, startMs) || isGivenUp(one)));
  if (fault === 'gone') await checkPicture(host, clients, bystander);
  traffic.isLarge = false;
  const endMs = Date.now();
  await filter([]);

  const messages = traffic.between(startMs, endMs);
  await untilDone(clients, messages);
  const outageOf = (client: Client) => {
    const wasServed = messages.some(({ number }) => Number(client.doneMs.get(number)) < endMs);
    // Only the webhook sender (the client without a home folder) may stay down during the fault. It resolves the chat's name for each
    // message, and cannot fail over to another host.
    if (!wasServed && client.home) problems.push(`${client.name} was down while ${host} was ${fault}`);
    return wasServed ? longestWaitMs(client, messages) : Number.POSITIVE_INFINITY;
  };
  return new Map(clients.map((client) => [client, outageOf(client)]));
}

async function checkPicture(host: string, clients: readonly Client[], bystander: Terminal): Promise<void> {
  const file = `${host}.png`;
  copyFileSync(PICTURE, file);
  await synod('post', '--file', file, '--identity', bystander.identity);
  const without = () => clients.filter(({ send, tab }) => !send && !tab?.screen.pictures.has(file));
  await waitAtMost(MAX_PICTURE_MS, () => without().length === 0);
  for (const { name } of without()) problems.push(`${name} loaded no picture while ${host} was gone`);
}

/** Runs the last part of the traffic on a slow network. @returns the longest waits, and how often each client dropped its connection */
async function slowDown(traffic: Traffic): Promise<{ waits: Outages; moves: Map<Client, number> }> {
  await untilHealthy();
  const used = await traffic.busiestConnections();
  const moves = new Map([...used.keys()].map((client) => [client, 0]));
  const { sites, delayMs } = SLOW;
  const heal = await delayPackets(
    { name: 'up-line', from: sites, to: HOSTS, delayMs },
    { name: 'down-line', from: HOSTS, to: sites, delayMs },
  );
  const startMs = Date.now();
  while (Date.now() < startMs + SLOW.forMs) {
    const busiest = await traffic.busiestConnections();
    const open = new Set((await connections()).map(({ id }) => id));
    for (const [client, connection] of used) {
      if (connection && open.has(connection.id)) continue;
      if (connection) moves.set(client, Number(moves.get(client)) + 1);
      // `busiest` was sampled earlier, so it may still name the connection that has just closed. Do not track that connection again, or its
      // closing would be counted twice.
      const next = busiest.get(client);
      used.set(client, next?.id === connection?.id ? undefined : next);
    }
  }
  // Let the traffic finish first, because removing the delay drops the packets that are in flight.
  traffic.stop();
  const messages = traffic.between(startMs);
  await untilDone(traffic.clients, messages);
  heal();
  for (const [{ name }, count] of moves) if (count > 1) problems.push(`${name} moved back and forth`);
  return { moves, waits: new Map(traffic.clients.map((client) => [client, longestWaitMs(client, messages)])) };
}

/** Counts the messages that are missing or repeated in the log, or on the screen of a tab. */
async function countErrors({ name, send, home, doneMs, tab }: Client, { sent }: Traffic, admin: Terminal) {
  const lost = new Set(tab?.screen.lost);
  const doubled = new Set(tab?.screen.doubled);
  if (send) {
    const room = name === admin.name ? LOBBY : name;
    const history = await synod('history', '--json', '--room', room, '--identity', admin.identity);
    const logged = new Set<number>();
    for (const number of history.match(/(?<="text":"m)\d+/g)?.map(Number) ?? []) {
      (logged.has(number) ? doubled : logged).add(number);
    }
    // A message on which curl gave up does not count as lost, because curl reported the failure.
    for (const { number } of sent) if (!logged.has(number) && (home || doneMs.has(number))) lost.add(number);
  }
  return { lost: lost.size, doubled: doubled.size };
}

function untilDone(clients: readonly Client[], messages: readonly Sent[]): Promise<void> {
  return waitAtMost(MAX_FAULT_MS, () => clients.every((client) => Number.isFinite(longestWaitMs(client, messages))));
}

async function waitAtMost(maxMs: number, isOver: () => boolean): Promise<void> {
  for (const endMs = Date.now() + maxMs; Date.now() < endMs && !isOver();) await sleep(TICK_MS);
}
