/** The faults of `npm run chaos`: how each one is injected, and how it is removed again. */
import { appendFileSync, existsSync } from 'node:fs';
import { cp, readdir, rm } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { EXIT } from '../../../src/lib/exit';
import { errorCode } from '../../../src/lib/files';
import { type Random, randomInt } from '../../../src/lib/prng';
import type { Cluster } from './cluster';
import type { Heal } from './network';
import { pick, type Scope, shuffled } from './plan';
import type { Lacks } from './tools';

export interface Scene {
  readonly cluster: Cluster;
  /** The server or balancer that the fault hits. */
  readonly victim: string;
  readonly random: Random;
  /** Logs the fault's random choices. */
  tell(detail: string): void;
}

export interface Fault {
  readonly name: string;
  readonly scope: Scope;
  readonly needs?: keyof Lacks;
  /** Injects the fault, and resolves once it has been removed. The cluster may not have recovered by then. */
  happen(scene: Scene): Promise<void>;
}

export const FAULTS: readonly Fault[] = [
  { name: 'none', scope: 'cluster', happen: last },
  { name: 'kill-leader', scope: 'leader', happen: killServer },
  { name: 'kill-follower', scope: 'follower', happen: killServer },
  { name: 'stop-leader', scope: 'leader', happen: stop },
  { name: 'stop-follower', scope: 'follower', happen: stop },
  { name: 'one-way-cut', scope: 'server', needs: 'namespaces', happen: cutOneWay },
  { name: 'partition', scope: 'server', needs: 'namespaces', happen: partition },
  { name: 'delay', scope: 'server', needs: 'badlink', happen: degrade('-delay=20ms', '-delay=100ms', '-delay=300ms') },
  { name: 'loss', scope: 'server', needs: 'badlink', happen: degrade('-loss=0.05', '-loss=0.15', '-loss=0.3') },
  { name: 'full-disk', scope: 'server', needs: 'namespaces', happen: fillDisk },
  { name: 'wiped-folder', scope: 'server', happen: wipe },
  { name: 'restored-folder', scope: 'server', happen: restore },
  { name: 'wrong-clock', scope: 'server', happen: setClock },
  { name: 'kill-balancer', scope: 'balancer', happen: killBalancer },
  { name: 'stop-balancer', scope: 'balancer', happen: stop },
  // This fault is never combined with others. If the servers were unavailable too, a reconnecting IRC client could not tell whether its
  // last message is lost or will still be committed, and so whether to resend it.
  { name: 'kill-gateway', scope: 'cluster', happen: ({ cluster }) => cluster.crashGateway() },
  { name: 'rolling-restart', scope: 'cluster', happen: restartAll },
  { name: 'replace-server', scope: 'cluster', happen: replaceServer },
  { name: 'grow-and-shrink', scope: 'cluster', happen: growAndShrink },
];

/** Waits for the random duration of a fault, which ranges from less than an election timeout to more than ZeroMQ's connection timeout. */
function last({ random, tell }: Scene): Promise<void> {
  const ms = randomInt(random, 200, 8000);
  tell(`for ${ms} ms`);
  return sleep(ms);
}

// ---- processes ------------------------------------------------------------------------------------------------------

async function killServer(scene: Scene): Promise<void> {
  await whileDead(scene, () => last(scene));
}

async function whileDead({ cluster, victim }: Scene, act: (data: string) => Promise<void>): Promise<void> {
  await cluster.kill(victim);
  await act(cluster.dataOf(victim));
  cluster.restart(victim);
}

async function killBalancer(scene: Scene): Promise<void> {
  await scene.cluster.kill(scene.victim);
  await last(scene);
  scene.cluster.restart(scene.victim);
}

async function stop(scene: Scene): Promise<void> {
  await scene.cluster.signal(scene.victim, 'SIGSTOP');
  await last(scene);
  await scene.cluster.signal(scene.victim, 'SIGCONT');
}

async function restartAll({ cluster, random }: Scene): Promise<void> {
  for (const name of shuffled(random, [...cluster.servers, ...cluster.balancers])) {
    await cluster.shutDown(name);
    cluster.restart(name);
    await cluster.untilHealthy();
  }
}

async function setClock(scene: Scene): Promise<void> {
  const { cluster, victim, random, tell } = scene;
  const minutes = pick(random, [1, -1]) * pick(random, [5, 60, 24 * 60, 365 * 24 * 60]);
  tell(`by ${minutes} minutes`);
  cluster.setClock(victim, 60_000 * minutes);
  await last(scene);
  cluster.setClock(victim, 0);
}

// ---- members --------------------------------------------------------------------------------------------------------

async function replaceServer({ cluster, random, tell }: Scene): Promise<void> {
  const old = pick(random, cluster.servers);
  const isDead = random.next() < 0.5;
  tell(`${old}, ${isDead ? 'killed first' : 'alive'}; ${cluster.leader} leads`);
  if (isDead) await cluster.kill(old);
  await cluster.changeMembers('replace', [old], 1);
}

/** Changes the cluster from three servers to five and back, or from five to three and back. */
async function growAndShrink({ cluster, random, tell }: Scene): Promise<void> {
  const grow = () => cluster.changeMembers('add', [], 2);
  const shrink = () => {
    const leavers = shuffled(random, cluster.servers).slice(0, 2);
    tell(`without ${leavers}; ${cluster.leader} leads`);
    return cluster.changeMembers('remove', leavers, 0);
  };
  const [first, second] = cluster.servers.length === 3 ? [grow, shrink] : [shrink, grow];
  await first();
  await cluster.untilHealthy();
  await second();
}

// ---- the network ----------------------------------------------------------------------------------------------------

function othersOf({ cluster, victim }: Scene): string[] {
  return [...cluster.servers, ...cluster.balancers].filter((name) => name !== victim);
}

async function healLater(scene: Scene, ...heals: Heal[]): Promise<void> {
  await last(scene);
  for (const heal of heals) await heal();
}

async function cutOneWay(scene: Scene): Promise<void> {
  const { cluster, victim, random, tell } = scene;
  const others = shuffled(random, othersOf(scene));
  const some = others.slice(randomInt(random, 0, others.length));
  const [from, to] = random.next() < 0.5 ? [[victim], some] : [some, [victim]];
  tell(`from ${from} to ${to}`);
  await healLater(scene, await cluster.network.cut(from, to));
}

/** Cuts a server off from its peers. Half of the time it still reaches the balancers, and so keeps its clients. */
async function partition(scene: Scene): Promise<void> {
  const { cluster, victim, random, tell } = scene;
  const others = pick(random, [othersOf(scene), cluster.servers.filter((name) => name !== victim)]);
  tell(`from ${others}`);
  await healLater(scene, await cluster.network.cut([victim], others), await cluster.network.cut(others, [victim]));
}

function degrade(...options: string[]): Fault['happen'] {
  return async (scene) => {
    const option = pick(scene.random, options);
    scene.tell(option);
    await healLater(scene, await scene.cluster.network.degrade(scene.victim, othersOf(scene), option));
  };
}

// ---- disks ----------------------------------------------------------------------------------------------------------

/** Fills a server's disk, and keeps it full until the server has exited because of that. */
async function fillDisk(scene: Scene): Promise<void> {
  const { cluster, victim } = scene;
  const ballast = path.join(cluster.diskOf(victim), 'ballast');
  cluster.allow(victim, EXIT.disk);
  // Keep filling the disk, because the server frees space whenever it deletes old files.
  const filling = setInterval(() => fill(ballast), 100);
  await cluster.untilEnded(victim).finally(() => clearInterval(filling));
  await last(scene);
  await rm(ballast);
  cluster.restart(victim);
}

function fill(file: string): void {
  try {
    appendFileSync(file, Buffer.alloc(16 * 1024 * 1024));
  } catch (error) {
    if (errorCode(error) !== 'ENOSPC') throw error;
  }
}

function wipe(scene: Scene): Promise<void> {
  return whileDead(scene, empty);
}

/** Replaces a server's data folder by an older copy, which is either made now and aged a few seconds, or left from an earlier fault. */
async function restore(scene: Scene): Promise<void> {
  const copy = path.join(scene.cluster.folder, `${scene.victim}.copy`);
  if (scene.random.next() < 0.5 || !existsSync(copy)) {
    await rm(copy, { recursive: true, force: true });
    await whileDead(scene, (data) => cp(data, copy, { recursive: true }));
    await scene.cluster.untilHealthy();
    await last(scene);
  }
  scene.cluster.reverted.add(scene.victim);
  await whileDead(scene, async (data) => {
    await empty(data);
    await cp(copy, data, { recursive: true });
  });
}

async function empty(folder: string): Promise<void> {
  for (const name of await readdir(folder)) await rm(path.join(folder, name), { recursive: true });
}
