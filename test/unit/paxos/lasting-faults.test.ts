/**
 * Tests faults that do not go away: disks that stay slow, and connections that stay cut in one direction. As long as a majority
 * can communicate, commands must get committed. A server that reports that it can serve must get its clients' commands committed.
 */

import { DEFAULT_LIMITS, DEFAULT_TIMEOUTS, limitsOf } from '../../../src/config/limits';
import { type Random, randomInt, seededRandom } from '../../../src/lib/prng';
import type { PaxosMessage } from '../../../src/paxos/messages';
import { seeds } from '../../support/seeds';
import { Cluster } from './harness';

const RUNS = 5;

const { paxos: limits, server } = limitsOf(DEFAULT_TIMEOUTS, DEFAULT_LIMITS);

function healthy(count: number, seed: number): Cluster {
  const cluster = new Cluster(count, seed, limits).startAll();
  cluster.elect();
  cluster.propose(1);
  return cluster.run(500);
}

const isCommitted = (cluster: Cluster, command: string) =>
  [...cluster.chosen.values()].some((value) => value.split(' ').includes(command));

function pick<T>(random: Random, from: readonly T[]): T {
  return from[randomInt(random, 0, from.length)] as T;
}

test('a server that cannot catch up stores only a bounded amount of newer rounds, and votes again once it has caught up', () => {
  const cluster = new Cluster(3, 1, { ...limits, aheadBytes: 100 }).startAll();
  const leader = cluster.elect();
  const [behind, other] = cluster.living.filter((node) => node !== leader);
  const missed = cluster.run(500).chosen.size;
  cluster.filter = (_, to, message) =>
    to !== behind!.id || !(message.type === 'Values' || (message.type === 'Accept' && message.round === missed));
  for (let count = 0; count < 200; count += 1) cluster.run(20).propose(leader.id);
  const { openBytes } = behind!.replica!.context.memory.log;
  expect(openBytes).toBeGreaterThanOrEqual(100);
  expect(openBytes).toBeLessThan(110);
  cluster.crash(other!.id);
  cluster.filter = () => true;
  const command = cluster.propose(leader.id);
  expect(cluster.runUntil(() => isCommitted(cluster, command), 5000)).toBe(true);
});

describe('an overloaded server', () => {
  test.each(['leader', 'follower'])(
    'applies no new rounds while the other servers continue, and catches up later (its role: %s)',
    (role) => {
      const cluster = healthy(3, 1);
      const slow = cluster.living.find(({ replica }) => replica?.view().role === role)!;
      const other = cluster.living.find((node) => node !== slow)!;
      const before = slow.applied.length;
      slow.overloaded = true;
      cluster.run(10);
      for (let count = 0; count < 20; count += 1) {
        const command = cluster.propose(other.id);
        expect(cluster.runUntil(() => isCommitted(cluster, command))).toBe(true);
        cluster.run(100);
      }
      expect(slow.applied).toHaveLength(before);
      slow.overloaded = false;
      expect(cluster.runUntil(() => slow.applied.length === other.applied.length)).toBe(true);
    },
  );

  test('stalls the cluster only while the majority needs its vote', () => {
    const cluster = healthy(3, 1);
    const [dead, slow] = cluster.living.filter((node) => node !== cluster.leader());
    cluster.crash(dead!.id);
    slow!.overloaded = true;
    const command = cluster.propose(cluster.leader()!.id);
    expect(isCommitted(cluster.run(5000), command)).toBe(false);
    slow!.overloaded = false;
    expect(cluster.runUntil(() => isCommitted(cluster, command), 2000)).toBe(true);
  });
});

/** Counts how often any server becomes the leader from now on. */
function countElections(cluster: Cluster): () => number {
  let elections = 0;
  cluster.onEffect = (_, effect) => {
    if (effect.type === 'role' && effect.role === 'leader') elections += 1;
  };
  return () => elections;
}

describe('a leader whose heartbeats are answered, but which commits nothing', () => {
  test.each([3, 5])('is replaced permanently if its Accept messages are lost, in a cluster of %i servers', (count) => {
    const cluster = healthy(count, count);
    const leader = cluster.leader()!.id;
    const elections = countElections(cluster);
    cluster.filter = (from, _, { type }) => from !== leader || type !== 'Accept';
    const command = cluster.propose(leader);
    expect(cluster.runUntil(() => isCommitted(cluster, command), 4000)).toBe(true);
    cluster.run(10_000);
    expect(elections()).toBe(1);
  });

  test('is replaced if its disk hangs and it reaches only one of two followers', () => {
    const cluster = healthy(3, 1);
    const leader = cluster.leader()!.id;
    const [near, far] = cluster.servers.filter((id) => id !== leader);
    cluster.filter = (from, to) => ![from, to].includes(leader) || ![from, to].includes(far!);
    cluster.slowDisks.set(leader, 1_000_000);
    const command = cluster.propose(near!);
    expect(cluster.runUntil(() => isCommitted(cluster, command), 12_000)).toBe(true);
    expect(cluster.node(leader).replica!.view().stalled).toBe(true);
  });

  test.each<[string, (cluster: Cluster, followers: readonly number[]) => void]>([
    ['all disks are slow', (cluster) => cluster.servers.forEach((id) => void cluster.slowDisks.set(id, 3500))],
    ["the followers' disks are slow", (cluster, ids) => ids.forEach((id) => void cluster.slowDisks.set(id, 10_000))],
    [
      'the followers are overloaded',
      (cluster, ids) => {
        for (const id of ids) cluster.node(id).overloaded = true;
      },
    ],
    [
      'its own disk is slow, and a follower is gone',
      (cluster, [gone]) => {
        cluster.crash(gone!);
        cluster.slowDisks.set(cluster.leader()!.id, 3500);
      },
    ],
  ])('keeps leading if %s', (_, slowDown) => {
    const cluster = healthy(3, 1);
    const leader = cluster.leader()!;
    const elections = countElections(cluster);
    slowDown(
      cluster,
      cluster.servers.filter((id) => id !== leader.id),
    );
    for (let count = 0; count < 4; count += 1) cluster.run(4000).propose(leader.id);
    expect([cluster.leader(), elections()]).toEqual([leader, 0]);
  });
});

test('a follower that gets heartbeats but no proposed values reports a stall, until the values arrive', () => {
  const cluster = healthy(3, 1);
  const follower = cluster.living.find((node) => node !== cluster.leader())!;
  const isStalled = () => follower.replica!.view().stalled;
  cluster.filter = (_, to, { type }) => to !== follower.id || (type !== 'Accept' && type !== 'Values');
  expect(cluster.runUntil(isStalled, 3000)).toBe(false);
  cluster.propose(follower.id);
  expect(cluster.runUntil(isStalled, 3000)).toBe(true);
  cluster.filter = () => true;
  expect(cluster.runUntil(() => !isStalled(), 1000)).toBe(true);
});

describe('with slow disks', () => {
  test.each([400, 1000, 4000])(
    'a cluster whose disk syncs take %i ms elects a new leader when its leader dies',
    (syncMs) => {
      for (const count of [3, 5]) {
        const cluster = healthy(count, syncMs + count);
        for (const id of cluster.servers) cluster.slowDisks.set(id, syncMs);
        cluster.crash(cluster.leader()!.id);
        const command = cluster.propose(cluster.living[0]!.id);
        expect(cluster.runUntil(() => isCommitted(cluster, command), 10_000 + 20 * syncMs)).toBe(true);
      }
    },
  );

  test('a cluster elects a leader if only some disks are slow', () => {
    for (const seed of seeds(RUNS)) {
      const random = seededRandom(seed);
      const cluster = healthy(pick(random, [3, 5]), seed);
      for (const id of cluster.servers) cluster.slowDisks.set(id, pick(random, [1, 50, 500, 1500, 3000]));
      cluster.crash(cluster.leader()!.id);
      const command = cluster.propose(cluster.living[0]!.id);
      if (!cluster.runUntil(() => isCommitted(cluster, command), 90_000)) throw new Error(`seed ${seed}: no leader`);
    }
  });

  test('a cluster elects leaders as fast as before once the disks are fast again', () => {
    const cluster = healthy(5, 3);
    for (const id of cluster.servers) cluster.slowDisks.set(id, 2000);
    cluster.crash(cluster.leader()!.id);
    cluster.runUntil(() => cluster.leader() !== undefined, 60_000);
    cluster.slowDisks.clear();
    cluster.run(5000);
    for (const id of cluster.servers) cluster.start(id);
    cluster.run(2000);
    // The first election still uses the long timeouts from the slow period. The second shows that the servers have adapted.
    for (let time = 0; time < 2; time += 1) {
      const leader = cluster.leader()!.id;
      cluster.crash(leader);
      const command = cluster.propose(cluster.living[0]!.id);
      expect(cluster.runUntil(() => isCommitted(cluster, command), 2000)).toBe(true);
      cluster.start(leader);
      cluster.run(1000);
    }
  });

  test('a server that lost its data recovers and votes again while clients keep posting', () => {
    for (const count of [3, 5]) {
      const cluster = healthy(count, count);
      for (const id of cluster.servers) cluster.slowDisks.set(id, 1500);
      const leader = cluster.leader()!.id;
      const lost = cluster.servers.find((id) => id !== leader)!;
      cluster.forget(lost);
      cluster.start(lost);
      const votes = () => {
        cluster.propose(leader);
        return cluster.node(lost).replica?.view().standing === 'voter';
      };
      expect(cluster.runUntil(votes, 60_000)).toBe(true);
    }
  });
});

describe('with connections that are cut in one direction', () => {
  /** A one-way fault between two servers, which loses either the broadcasts or the requests and their replies. */
  type Cut = `${'published' | 'requested'} ${number}>${number}`;

  const published: readonly PaxosMessage['type'][] = ['Accept', 'Accepted', 'Heartbeat', 'Alive'];
  const requests: readonly PaxosMessage['type'][] = ['PreVote', 'Prepare', 'RequestValue', 'Forward', 'Recover'];

  function cutOff(cluster: Cluster, cuts: ReadonlySet<Cut>): void {
    cluster.filter = (from, to, { type }) => {
      if (published.includes(type)) return !cuts.has(`published ${from}>${to}`);
      return !cuts.has(requests.includes(type) ? `requested ${from}>${to}` : `requested ${to}>${from}`);
    };
  }

  const serves = (cluster: Cluster, id: number) => {
    const { majority, behind, stalled } = cluster.node(id).replica!.view();
    return majority && !stalled && behind <= server.servingLagRounds;
  };

  test('a follower that hears its leader but cannot send to it reports that it cannot serve, until the connection is restored', () => {
    const cluster = healthy(3, 7);
    const leader = cluster.leader()!.id;
    const follower = cluster.servers.find((id) => id !== leader)!;
    cutOff(cluster, new Set<Cut>([`requested ${follower}>${leader}`]));
    expect(cluster.runUntil(() => !serves(cluster, follower), 3000)).toBe(true);
    for (let ms = 0; ms < 5000; ms += 50) expect(serves(cluster.run(50), follower)).toBe(false);
    cluster.filter = () => true;
    expect(cluster.runUntil(() => serves(cluster, follower), 1000)).toBe(true);
    for (let ms = 0; ms < 5000; ms += 50) expect(serves(cluster.run(50), follower)).toBe(true);
  });

  test('a follower that can reach no peer keeps reporting that it cannot serve after a leader change', () => {
    const cluster = healthy(5, 7);
    const leader = cluster.leader()!.id;
    const follower = cluster.servers.find((id) => id !== leader)!;
    cutOff(cluster, new Set(cluster.servers.map((id): Cut => `requested ${follower}>${id}`)));
    cluster.run(3000).crash(leader);
    expect(cluster.runUntil(() => serves(cluster, follower), 5000)).toBe(false);
    expect(cluster.leader()).toBeDefined();
  });

  test('commands that a follower drops because its leader does not answer are never committed, and other followers keep theirs', () => {
    const cluster = healthy(3, 1);
    const leader = cluster.leader()!.id;
    const [cut, other] = cluster.servers.filter((id) => id !== leader);
    cutOff(cluster, new Set<Cut>([`requested ${cut!}>${leader}`]));
    const dropped = [cluster.propose(cut!), cluster.propose(cut!)];
    // Their sender no longer waits for them, so it does not propose them again.
    cluster.node(cut!).pending = [];
    cluster.run(3000);
    const kept = [cluster.propose(other!), cluster.propose(other!)];
    expect([cut!, other!].map((id) => cluster.node(id).replica!.dropUnansweredCommands())).toEqual([true, false]);
    cutOff(cluster, new Set());
    cluster.run(3000);
    expect(cluster.leader()?.id).toBe(leader);
    expect([...dropped, ...kept].map((one) => isCommitted(cluster, one))).toEqual([false, false, true, true]);
  });

  test('as long as a majority is connected, some server serves clients, every serving server gets commands committed, and the leader is stable', () => {
    for (const seed of seeds(RUNS)) {
      const random = seededRandom(seed);
      const cluster = healthy(pick(random, [3, 5]), seed);
      const { servers } = cluster;
      const cuts = new Set<Cut>();
      for (let more = randomInt(random, 1, servers.length + 1); more > 0; more -= 1) {
        cuts.add(
          `${pick(random, ['published', 'requested'] as const)} ${pick(random, servers)}>${pick(random, servers)}`,
        );
      }
      cutOff(cluster, cuts);
      cluster.run(5000);
      const said = new Map(servers.map((id) => [id, cluster.propose(id)]));
      const before = new Map(servers.map((id) => [id, serves(cluster, id)]));
      const changes = new Map(servers.map((id) => [id, 0]));
      const servesMs = new Map(servers.map((id) => [id, 0]));
      const leaders = new Map(servers.map((id) => [id, 0]));
      cluster.onEffect = ({ id }, effect) => {
        if (effect.type === 'role' && effect.leader.server !== 0) leaders.set(id, leaders.get(id)! + 1);
      };
      for (let ms = 0; ms < 10_000; ms += 50) {
        cluster.run(50);
        for (const id of servers) {
          const now = serves(cluster, id);
          if (now !== before.get(id)) changes.set(id, changes.get(id)! + 1);
          before.set(id, now);
          servesMs.set(id, now ? servesMs.get(id)! + 50 : 0);
        }
      }
      const done = servers.filter((id) => isCommitted(cluster, said.get(id)!));
      const liars = servers.filter((id) => servesMs.get(id)! >= 8000 && !done.includes(id));
      const fickle = servers.filter((id) => changes.get(id)! > 4 || leaders.get(id)! > 4);
      const isWhole = (one: number, other: number) =>
        ![...cuts].some((cut) => cut.endsWith(` ${one}>${other}`) || cut.endsWith(` ${other}>${one}`));
      const able = servers.filter(
        (id) => servers.filter((other) => id === other || isWhole(id, other)).length > cluster.f,
      );
      const found = { seed, cuts: [...cuts], liars, fickle, nobody: able.length > 0 && done.length === 0 };
      expect(found).toEqual({ seed, cuts: [...cuts], liars: [], fickle: [], nobody: false });
    }
  });
});
