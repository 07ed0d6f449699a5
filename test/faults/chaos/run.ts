/** One chaos run: episodes of faults, and then the checks. `main.ts` starts it, and kills whatever it leaves running. */
import { appendFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { EXIT } from '../../../src/lib/exit';
import { type Random, randomInt, seededRandom } from '../../../src/lib/prng';
import { Cluster } from './cluster';
import { FAULTS, type Fault } from './faults';
import { type HistoryEvent, toJsonLines, violationsOf } from './history';
import { Programs } from './http';
import { Lockers } from './lockers';
import { Network } from './network';
import { People, withoutPadding } from './people';
import { aim, episodesOf } from './plan';
import { type Lacks, run } from './tools';
import { type Episode, tableOf, unavailabilityIn } from './unavailability';

export interface RunSettings {
  readonly minutes: number;
  readonly servers: number;
  readonly seed: number;
  readonly faults: readonly string[];
  readonly folder: string;
  readonly lacks: Lacks;
}

/** The faults of one episode start at random times within this period, so that one can strike while the cluster recovers from another. */
const STAGGER_MS = 1500;
const SHOWN_VIOLATIONS = 20;
const LOCKERS = ['locker1', 'locker2', 'locker3'];

const { minutes, servers, seed, faults, folder, lacks }: RunSettings = JSON.parse(process.argv[2] ?? '');
const history: HistoryEvent[] = [];
const episodes: Episode[] = [];

let fail: (why: string) => void;
const failed = new Promise<never>((_, reject) => {
  fail = (why) => reject(new Error(why));
});
const lockers = new Lockers((why) => fail(why));

// If main.ts is killed, standard input closes, and this whole process group must end too. The `exit` call is needed when this is the first
// process of a PID namespace, because such a process ignores a SIGKILL that it sends to itself.
process.stdin.resume().once('end', () => {
  process.kill(0, 'SIGKILL');
  process.exit(EXIT.failure);
});
main().then(process.exit);

async function main(): Promise<number> {
  const hosts = lacks.namespaces
    ? undefined
    : { network: await Network.create(path.join(folder, 'badlink')), diskBytes: (32 + minutes) * 1024 * 1024 };
  const cluster = new Cluster(folder, fail, hosts);
  try {
    await Promise.race([failed, talk(cluster).then(() => check(cluster))]);
    return EXIT.ok;
  } catch (error) {
    note(`FAILED: ${(error as Error).message}`);
    await cluster.keepData();
    return EXIT.failure;
  } finally {
    writeFileSync(path.join(folder, 'history.jsonl'), toJsonLines(history));
    writeFileSync(path.join(folder, 'locks.jsonl'), toJsonLines(lockers.history));
    console.log(`\n${tableOf(episodes)}\n`);
  }
}

async function talk(cluster: Cluster): Promise<void> {
  const people = new People(history, fail);
  await cluster.create(servers);
  const programs = new Programs(cluster);
  await people.start(cluster, programs);
  for (const [at, nick] of LOCKERS.entries()) {
    lockers.add(nick, (await programs.add(nick, 'locks')).client, seededRandom(seed + 1 + at));
  }
  programs.allAdded();
  const random = seededRandom(seed);
  const chosen = FAULTS.filter(({ name }) => faults.includes(name));
  const endMs = performance.now() + 60_000 * minutes;
  for (const candidates of episodesOf(random, chosen)) {
    const from = history.length;
    const kind = await cause(cluster, candidates, fork(random));
    await cluster.untilHealthy();
    await people.untilServed();
    const waited = unavailabilityIn(history.slice(from));
    episodes.push({ kind, ...waited });
    note(`  recovered: everybody waited ${waited.everybodyMs} ms, somebody ${waited.somebodyMs} ms`);
    if (performance.now() > endMs) break;
  }
  people.stop();
  await Promise.all([people.untilServed(), lockers.stop()]);
  note(`HTTP: ${programs.summary()}`);
}

/** Injects the faults of one episode. @returns the name of the episode's row in the downtime table */
async function cause(cluster: Cluster, candidates: readonly Fault[], random: Random): Promise<string> {
  const { leader } = cluster;
  const names = await Promise.all(
    [...aim(random, candidates, cluster)].map(async ([victim, { name, happen }], at) => {
      const own = fork(random);
      if (at > 0) await sleep(randomInt(own, 0, STAGGER_MS));
      note(`${name}: ${victim}${victim === leader ? ', the leader' : ''}`);
      await happen({ cluster, victim, random: own, tell: (detail) => note(`  ${name} ${detail}`) });
      return name;
    }),
  );
  return names.length > 1 ? 'several at once' : `${names}`;
}

async function check(cluster: Cluster): Promise<void> {
  for (const line of (await cluster.synod('history', '--json')).split('\n')) {
    const { nick, text } = JSON.parse(line);
    history.push({ type: 'kept', who: nick, text: withoutPadding(text), atMs: Math.round(performance.now()) });
  }
  const violations = violationsOf(history);
  if (violations.length > 0) {
    throw new Error([`${violations.length} violations`, ...violations.slice(0, SHOWN_VIOLATIONS)].join('\n'));
  }
  note(`checker: no violation in ${history.filter(({ type }) => type === 'ack').length} acknowledged posts`);
  for (const [what, events] of lacks.porcupine ? [] : Object.entries({ posts: history, locks: lockers.history })) {
    note(`Porcupine, ${what}: ${await run(path.join(folder, 'porcupine'), [what], toJsonLines(events))}`);
  }
  note(`locks: ${lockers.summary()}`);
  await Promise.all(cluster.servers.map((server) => cluster.shutDown(server)));
  note(`synod verify: ${(await cluster.synod('verify')).split('\n').at(-1)}`);
}

/** Derives an independent random generator, so that the numbers that one fault draws do not depend on the timing of other faults. */
function fork(random: Random): Random {
  return seededRandom(randomInt(random, 0, 2 ** 32));
}

function note(text: string): void {
  const line = `${new Date().toISOString().slice(11, 23)} ${text}`;
  console.log(line);
  appendFileSync(path.join(folder, 'chaos.log'), `${line}\n`);
}
