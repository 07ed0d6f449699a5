/**
 * Tests whole clusters that truncate their logs. Servers that are behind or have lost their disk get a snapshot, and no chosen
 * value is lost.
 */

import assert from 'node:assert/strict';
import { type Random, seededRandom } from '../../../src/lib/prng';
import { seeds } from '../../support/seeds';
import { CALM, Cluster, HASTY_LIMITS, type Node } from './harness';

const others = (cluster: Cluster, ...ids: number[]) => cluster.servers.filter((id) => !ids.includes(id));
const viewOf = (node: Node) => node.replica!.view();
const between = (random: Random, low: number, high: number) => low + Math.floor(random.next() * (high - low + 1));

function proposeSome(cluster: Cluster, id: number, count: number): void {
  for (let index = 0; index < count; index += 1) cluster.propose(id);
}

function shuffled(random: Random, ids: readonly number[]): number[] {
  const keyed = ids.map((id) => ({ id, key: random.next() }));
  return keyed.sort((a, b) => a.key - b.key).map(({ id }) => id);
}

/** Loses all messages between the two groups. */
function divide(cluster: Cluster, one: readonly number[], other: readonly number[]): void {
  for (const a of one) {
    for (const b of other) {
      cluster.cut(a, b);
      cluster.cut(b, a);
    }
  }
}

/** Ends all faults, and checks that all servers then apply the same values, including new commands. */
function expectWhole(cluster: Cluster): void {
  cluster.heal();
  cluster.faults = CALM;
  for (const id of cluster.servers) {
    cluster.start(id);
    cluster.resume(id);
  }
  const last = cluster.servers.map((id) => cluster.propose(id));
  const done = cluster.runUntil(() => {
    const logs = cluster.servers.map((id) => cluster.values(id).join('\n'));
    const words = new Set(logs[0]?.split(/\s/));
    return last.every((command) => words.has(command)) && logs.every((log) => log === logs[0]);
  });
  if (!done) throw new Error(`seed ${cluster.seed}: ${JSON.stringify(cluster.living.map(viewOf), undefined, 1)}`);
  for (const [round, value] of cluster.chosen) assert.equal(cluster.values(1)[round], value);
}

describe('no chosen value is lost', () => {
  /**
   * This sequence could lose a chosen value. The leader and one follower choose the value while the other servers are cut off. The leader
   * truncates its log, and the follower loses its disk, so the value remains only in the leader's snapshot. Then the leader crashes. If the
   * follower voted again without that snapshot, the remaining servers could choose a different value for the same round.
   */
  test('when logs are truncated, a server is wiped and the leader changes, in any order', () => {
    for (const seed of seeds(150)) {
      const random = seededRandom(seed);
      const cluster = new Cluster(seed % 3 === 0 ? 5 : 3, seed, HASTY_LIMITS).startAll();
      const leader = cluster.elect();
      proposeSome(cluster, leader.id, between(random, 0, 6));
      cluster.run(30);
      const followers = shuffled(random, others(cluster, leader.id));
      const deaf = followers.slice(0, cluster.f);
      const hearing = followers.slice(cluster.f);
      divide(cluster, [leader.id], deaf);
      if (random.next() < 0.5) divide(cluster, hearing, deaf);
      for (let times = between(random, 1, 5); times > 0; times -= 1) {
        cluster.propose(leader.id);
        cluster.run(between(random, 1, 5));
      }
      cluster.run(5);
      for (const id of [leader.id, ...hearing])
        if (random.next() < 0.8) cluster.cutLog(id, 1, random.next() < 0.7 ? 1 : 0.5);
      cluster.run(5);
      cluster.heal();
      divide(cluster, [leader.id], deaf);
      const [wiped] = hearing as [number];
      cluster.forget(wiped);
      cluster.start(wiped);
      cluster.run(between(random, 2, 60));
      const fate = between(random, 0, 2);
      if (fate === 0) cluster.crash(leader.id);
      else if (fate === 1) cluster.pause(leader.id);
      else cluster.isolate(leader.id);
      for (const id of cluster.servers) cluster.setConnection(id, leader.id, 'down');
      for (const id of others(cluster, leader.id)) proposeSome(cluster, id, 2);
      cluster.run(between(random, 20, 300));
      expectWhole(cluster);
    }
  });

  /**
   * A leader is cut off together with a minority, which holds what it proposed. The majority elects another leader,
   * chooses other values for these rounds, and cuts its logs. If the old leader continued to lead after installing
   * their snapshot, it would announce these rounds as committed in its own ballot, and its minority would commit values
   * that were never chosen.
   */
  test('when a leader that was cut off installs a snapshot of the servers that continued without it', () => {
    let installed = 0;
    for (const seed of seeds(60)) {
      const random = seededRandom(seed);
      const cluster = new Cluster(5, seed).startAll();
      const leader = cluster.elect();
      const [friend, ...max] = shuffled(random, others(cluster, leader.id)) as [number, ...number[]];
      divide(cluster, [leader.id, friend], max);
      proposeSome(cluster, leader.id, between(random, 1, 4));
      for (const id of max) {
        proposeSome(cluster, id, 1);
        cluster.setConnection(id, leader.id, 'down');
      }
      cluster.run(between(random, 60, 250));
      for (const id of max) cluster.cutLog(id);
      const [giver] = shuffled(random, max) as [number];
      const led = viewOf(leader).role === 'leader' && cluster.node(giver).disk.snapshot.length > leader.applied.length;
      cluster.copySnapshot(giver, leader.id, random.next() < 0.8 ? 'install' : 'crash after');
      installed += led ? 1 : 0;
      cluster.run(between(random, 10, 200));
      expectWhole(cluster);
    }
    expect(installed).toBeGreaterThan(10);
  });
});

describe('a server that lacks rounds which all others have truncated', () => {
  /** Creates a cluster of three in which one server is isolated while the other two commit 40 rounds. */
  function leftBehind(seed: number): { cluster: Cluster; leader: Node; away: Node; third: Node } {
    const cluster = new Cluster(3, seed).startAll();
    const leader = cluster.elect();
    const [away, third] = others(cluster, leader.id) as [number, number];
    cluster.propose(leader.id);
    cluster.run(100);
    cluster.isolate(away);
    for (let index = 0; index < 40; index += 1) {
      cluster.propose(leader.id);
      cluster.run(10);
    }
    return { cluster, leader, away: cluster.node(away), third: cluster.node(third) };
  }

  test('gets a snapshot and then the rounds after it, while the others continue', () => {
    const { cluster, leader, away } = leftBehind(3);
    for (const { id } of cluster.living) cluster.cutLog(id, 0.8);
    cluster.heal();
    cluster.propose(leader.id);
    expect(cluster.runUntil(() => away.applied.length === leader.applied.length, 2000)).toBe(true);
    expect(viewOf(away).first).toBe(leader.disk.snapshot.length);
    expect(cluster.values(away.id)).toEqual(cluster.values(leader.id));
    expect(leader.leaders).toHaveLength(1);
  });

  test('gets the rounds from a peer that still has them', () => {
    const { cluster, leader, away } = leftBehind(3);
    cluster.cutLog(leader.id);
    cluster.transfers = false;
    cluster.heal();
    expect(cluster.runUntil(() => away.applied.length === leader.applied.length, 4000)).toBe(true);
    expect(viewOf(away).first).toBe(0);
  });

  test('does not disturb the current leader, and wins no election, while it is behind', () => {
    const { cluster, leader, away } = leftBehind(5);
    for (const { id } of cluster.living) cluster.cutLog(id);
    cluster.transfers = false;
    cluster.heal();
    cluster.setConnection(away.id, leader.id, 'down');
    cluster.run(5000);
    expect(viewOf(leader).role).toBe('leader');
    expect(leader.leaders).toHaveLength(1);
    cluster.pause(leader.id);
    for (const id of cluster.servers) cluster.setConnection(id, leader.id, 'down');
    const next = () => cluster.leader()?.id;
    expect(cluster.runUntil(() => next() !== undefined, 3000)).toBe(true);
    expect(next()).not.toBe(away.id);
    const command = cluster.propose(away.id);
    const { id } = cluster.leader()!;
    expect(cluster.runUntil(() => cluster.values(id).includes(command), 3000)).toBe(true);
    expect(away.leaders.every(({ server }) => server !== away.id)).toBe(true);
  });

  test('reports that it is behind, and requests the rounds, at a limited rate', () => {
    const { cluster, away } = leftBehind(7);
    for (const { id } of cluster.living) cluster.cutLog(id);
    cluster.transfers = false;
    let told = 0;
    let requested = 0;
    cluster.onEffect = (node, effect) => {
      if (node !== away) return;
      told += effect.type === 'behind' ? 1 : 0;
      requested += effect.type === 'request' && effect.message.type === 'RequestValue' ? 1 : 0;
    };
    cluster.heal();
    cluster.run(3000);
    expect(told).toBeGreaterThan(0);
    expect(told).toBeLessThanOrEqual(3000 / cluster.limits.requestTimeoutMs);
    expect(requested).toBeLessThanOrEqual(3000 / cluster.limits.heartbeatMs);
    cluster.transfers = true;
    cluster.propose(away.id);
    expectWhole(cluster);
  });
});

describe('a server that lost its disk after all others truncated their logs', () => {
  test('recovers with a snapshot, votes again, and can keep the cluster going', () => {
    for (const seed of seeds(10)) {
      const cluster = new Cluster(3, seed).startAll();
      const leader = cluster.elect();
      proposeSome(cluster, leader.id, 30);
      cluster.run(300);
      for (const id of cluster.servers) cluster.cutLog(id);
      const [wiped, third] = others(cluster, leader.id) as [number, number];
      cluster.forget(wiped);
      cluster.start(wiped);
      const node = cluster.node(wiped);
      expect(cluster.runUntil(() => viewOf(node).standing === 'voter', 2000)).toBe(true);
      expect(node.applied.length).toBeGreaterThanOrEqual(leader.disk.snapshot.length);
      cluster.crash(third);
      const command = cluster.propose(leader.id);
      expect(cluster.runUntil(() => cluster.values(wiped).includes(command), 2000)).toBe(true);
      expectWhole(cluster);
    }
  });

  test('does not vote before it gets a snapshot, however long that takes, and still learns new rounds', () => {
    const cluster = new Cluster(3, 2).startAll();
    const leader = cluster.elect();
    proposeSome(cluster, leader.id, 30);
    cluster.run(300);
    for (const id of cluster.servers) cluster.cutLog(id);
    cluster.transfers = false;
    const [wiped] = others(cluster, leader.id) as [number];
    cluster.forget(wiped);
    cluster.start(wiped);
    cluster.run(3000);
    expect(viewOf(cluster.node(wiped))).toMatchObject({ standing: 'recovering', committed: 0, role: 'follower' });
    cluster.propose(leader.id, 'meanwhile');
    cluster.run(500);
    cluster.copySnapshot(leader.id, wiped);
    cluster.run(50);
    expect(viewOf(cluster.node(wiped)).standing).toBe('voter');
    expect(cluster.runUntil(() => cluster.values(wiped).includes('meanwhile'), 500)).toBe(true);
  });

  test('survives a crash while it installs the snapshot', () => {
    for (const fate of ['crash before', 'crash after'] as const) {
      const cluster = new Cluster(3, 4).startAll();
      const leader = cluster.elect();
      proposeSome(cluster, leader.id, 30);
      cluster.run(300);
      for (const id of cluster.servers) cluster.cutLog(id);
      cluster.transfers = false;
      const [wiped] = others(cluster, leader.id) as [number];
      cluster.forget(wiped);
      cluster.start(wiped);
      cluster.run(100);
      cluster.copySnapshot(leader.id, wiped, fate);
      cluster.start(wiped);
      expect(viewOf(cluster.node(wiped)).committed).toBe(leader.disk.snapshot.length);
      expectWhole(cluster);
      expect(viewOf(cluster.node(wiped)).standing).toBe('voter');
    }
  });
});
