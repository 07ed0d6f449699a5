/**
 * `npm run greedy`: tests fairness on three real servers, each of which is killed once. One abusive ("greedy") member floods the cluster,
 * helped by its bots and invitees, while eight ordinary ("calm") members must still be served. Needs Linux.
 */

import { fork } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { constants, setPriority } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { Command, Option } from 'commander';
import { clientSecurity } from '../../../src/cli/common/security';
import { loadConfig } from '../../../src/config/load';
import { EXIT } from '../../../src/lib/exit';
import { thisMachine } from '../../../src/lib/machine';
import { seededRandom } from '../../../src/lib/prng';
import { createZeroMqTransport } from '../../../src/protocol/transport/zeromq';
import { MAX_SUBSCRIBED } from '../../../src/protocol/wire/limits';
import { Cluster, synod } from '../../support/harness/cluster';
import { endWith } from '../../support/harness/command';
import { person } from '../../support/people';
import { CalmMember, GreedyMember, type Seat } from './members';

const CALM = Array.from({ length: 8 }, (_, at) => `calm${'abcdefgh'[at]}`);
const MAX_MB = 300;
/** The test fails if a calm member has to wait longer than this. */
const MAX_WAIT_MS = 10_000;
const POST_MS = 250;
/** Each ordinary ("calm") member also creates a room and an invitation once per this many posts. */
const SHARE_EVERY = 40;
const BURST_MS = 20;
/** How long the ordinary members post before the abusive one starts, to measure their normal latency. */
const ALONE_MS = 15_000;
/** The factor by which the median latency of a post may exceed the normal one. */
const MAX_SLOWDOWN = 2;

const flags = new Command('greedy')
  .description('One member sends the largest and the most of every command to a real cluster, while eight others talk.')
  .option('--minutes <n>', 'for how long', Number, 10)
  .option('--sessions <n>', 'of the greedy member', Number, 24)
  .option('--bots <n>', 'of the greedy member', Number, 20)
  .option('--invitees <n>', 'of the greedy member; each tries to get a bot and an invitee of their own', Number, 20)
  .option('--seed <seed>', 'chooses the commands (default: by chance)', Number, randomInt(1e9))
  .addOption(new Option('--member <config>').hideHelp())
  .parse()
  .opts<{ minutes: number; sessions: number; bots: number; invitees: number; seed: number; member?: string }>();

if (flags.member) beGreedy(flags.member);
else endWith(run());

async function run(): Promise<void> {
  const { minutes } = flags;
  const options = Object.entries(flags).flatMap(([name, value]) => [`--${name}`, `${value}`]);
  console.log(`greedy ${options.join(' ')}`);
  const cluster = await Cluster.start({ limited: true, membersInvite: true });
  const problems: string[] = [];
  const seatOf = seatsAt(cluster.config);
  const calm = CALM.map((nick, at) => new CalmMember(seatOf(nick, at + 1), (what) => problems.push(what)));
  let posts = 0;
  const talking = setInterval(() => {
    posts += 1;
    for (const [at, one] of calm.entries()) (posts + at) % SHARE_EVERY === 0 ? one.takeShare() : one.say();
  }, POST_MS);
  await sleep(ALONE_MS);
  const usualMs = quantilesOf(calm.flatMap((one) => one.waitsMs.splice(0)))[0];
  // Run the abusive member at low priority. A real one would use another machine, so its own CPU use must not slow the other members.
  const greedy = fork(__filename, ['--member', cluster.config, ...options]);
  setPriority(greedy.pid as number, constants.priority.PRIORITY_LOW);
  try {
    const peaksMb: number[] = [];
    for (const id of [...cluster.serverIds, 0]) {
      await sleep((minutes * 60_000) / 4);
      const { servers } = await cluster.until((status) => status.servers.every(({ pid }) => pid > 0), 'all answer');
      const now = servers.map(({ pid }) => peakMbOf(pid));
      peaksMb.push(...now);
      console.log(`peak memory: ${now.join(', ')} MB; ${Math.max(...servers.map((one) => one.position))} events`);
      if (id > 0) await restart(cluster, id);
    }
    clearInterval(talking);
    greedy.send('report');
    console.log(`the greedy member: ${(await once(greedy, 'message'))[0]}`);
    await cluster.until(() => calm.every((one) => one.isServed), 'all calm members are served');
    const waits = calm.flatMap((one) => one.waitsMs);
    const [p50, p99, max] = quantilesOf(waits);
    console.log(
      `the calm members: ${waits.length} commands, p50 ${p50} ms (alone ${usualMs} ms), p99 ${p99} ms, at most ${max} ms`,
    );
    if (p50 > MAX_SLOWDOWN * usualMs)
      problems.push(`the median post took more than ${MAX_SLOWDOWN} times its usual time`);
    if (max > MAX_WAIT_MS) problems.push(`a calm member waited ${max} ms`);
    if (Math.max(...peaksMb) >= MAX_MB) problems.push(`a server needed ${Math.max(...peaksMb)} MB`);
    problems.push(...(await problemsOfFiles(cluster)));
    if (problems.length > 0) throw new Error([...problems.slice(0, 10), cluster.showLogs()].join('\n'));
    console.log('nothing was wrong');
  } finally {
    clearInterval(talking);
    greedy.kill('SIGKILL');
    for (const one of calm) one.dispose();
    await cluster.stop();
  }
}

/** The median, the 99th percentile and the maximum. */
function quantilesOf(values: readonly number[]): readonly [number, number, number] {
  const sorted = values.toSorted((a, b) => a - b);
  const at = (share: number) => sorted[Math.ceil(share * sorted.length) - 1] ?? 0;
  return [at(0.5), at(0.99), at(1)];
}

async function restart(cluster: Cluster, id: number): Promise<void> {
  await cluster.signal(`server ${id}`, 'SIGKILL');
  const beganMs = performance.now();
  cluster.startServer(id);
  await cluster.until(({ servers }) => servers.every(({ state }) => /follower|leader/.test(state)), 'all vote');
  console.log(`server ${id} was killed, and voted again after ${Math.round(performance.now() - beganMs)} ms`);
}

async function problemsOfFiles(cluster: Cluster): Promise<readonly string[]> {
  await cluster.untilEqual();
  for (const id of cluster.serverIds) await cluster.signal(`server ${id}`, 'SIGTERM');
  const { status, stdout, stderr } = await synod(['verify', '--config', cluster.config]);
  const unreadable = [...cluster.logs.values()].flatMap((log) => log.match(/.*cannot be read back.*/g) ?? []);
  return [...unreadable, ...(status === EXIT.ok ? [] : [stdout + stderr])];
}

function beGreedy(file: string): void {
  const appetite = {
    random: seededRandom(flags.seed),
    sessions: flags.sessions,
    burst: 256,
    subscriptions: MAX_SUBSCRIBED,
    maxBytes: 60_000,
  };
  const member = new GreedyMember(seatsAt(file)('greedy', 0), { ...appetite, accounts: flags, others: CALM });
  setInterval(() => member.act(), BURST_MS);
  process.on('disconnect', () => process.exit());
  process.on('message', () => {
    const { made, applied, refused } = member.tally;
    process.send?.(`${made} more accounts, ${applied} commands applied, ${refused} refused`, () => process.exit());
  });
}

function seatsAt(file: string): (nick: string, number: number) => Seat {
  const config = loadConfig(file);
  const security = clientSecurity(config);
  const transport = createZeroMqTransport({ limits: config.limits.transport, random: seededRandom(1), security });
  return (nick, number) => ({ nick, signer: person(number), config, transport, machine: thisMachine });
}

function peakMbOf(pid: number): number {
  return Math.round(Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1024);
}
