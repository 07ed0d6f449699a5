/** Random faults for the property tests. */
import * as fc from 'fast-check';
import type { Cluster, CopyFate, Faults, Node } from './harness';

export type Action =
  | { readonly kind: 'propose'; readonly who: number; readonly count: number }
  | { readonly kind: 'wait'; readonly ms: number }
  | { readonly kind: Fate; readonly who: number }
  | { readonly kind: 'cut'; readonly who: number; readonly other: number }
  | { readonly kind: 'connection'; readonly who: number; readonly other: number; readonly up: boolean }
  | { readonly kind: 'cutLog'; readonly who: number; readonly snapshotShare: number; readonly cutShare: number }
  | { readonly kind: 'copySnapshot'; readonly who: number; readonly other: number; readonly fate: CopyFate }
  | { readonly kind: 'save' | 'rollBack' | 'redeliver'; readonly who: number }
  | { readonly kind: 'heal' | 'doubt' }
  | { readonly kind: 'leader'; readonly fate: 'crash' | 'pause' | 'isolate' | 'forget' };

const who = fc.nat(6);
const share = fc.constantFrom(0, 0.5, 0.9, 1, 1);

export const actions: fc.Arbitrary<Action[]> = fc.array(
  fc.oneof(
    {
      weight: 6,
      arbitrary: fc.record({ kind: fc.constant('propose' as const), who, count: fc.integer({ min: 1, max: 12 }) }),
    },
    {
      weight: 6,
      arbitrary: fc.record({ kind: fc.constant('wait' as const), ms: fc.constantFrom(3, 20, 60, 150, 400) }),
    },
    {
      weight: 5,
      arbitrary: fc.record({
        kind: fc.constantFrom('crash', 'restart', 'restart', 'forget', 'pause', 'resume', 'isolate', 'overload'),
        who,
      }),
    },
    { weight: 3, arbitrary: fc.record({ kind: fc.constantFrom('save', 'rollBack'), who }) },
    { weight: 2, arbitrary: fc.record({ kind: fc.constant('redeliver' as const), who }) },
    { weight: 2, arbitrary: fc.record({ kind: fc.constant('cut' as const), who, other: who }) },
    {
      weight: 4,
      arbitrary: fc.record({ kind: fc.constant('cutLog' as const), who, snapshotShare: share, cutShare: share }),
    },
    {
      weight: 1,
      arbitrary: fc.record({
        kind: fc.constant('copySnapshot' as const),
        who,
        other: who,
        fate: fc.constantFrom<CopyFate>('install', 'crash before', 'crash after'),
      }),
    },
    {
      weight: 1,
      arbitrary: fc.record({ kind: fc.constant('connection' as const), who, other: who, up: fc.boolean() }),
    },
    { weight: 3, arbitrary: fc.record({ kind: fc.constantFrom('heal', 'doubt', 'doubt') }) },
    {
      weight: 2,
      arbitrary: fc.record({
        kind: fc.constant('leader' as const),
        fate: fc.constantFrom('crash', 'pause', 'isolate', 'forget'),
      }),
    },
  ),
  { minLength: 5, maxLength: 40 },
) as fc.Arbitrary<Action[]>;

export const faults: fc.Arbitrary<Faults> = fc.record({
  loss: fc.constantFrom(0, 0.05, 0.3),
  repeat: fc.constantFrom(0, 0.1),
  fastMs: fc.constant(1),
  slowMs: fc.constantFrom(2, 20, 300),
  diskMs: fc.constantFrom(1, 5, 60),
});

/**
 * Performs an action on the cluster. It never leaves more than f of the 2f+1 servers without their data at the same time,
 * because Paxos cannot survive that.
 */
export function act(cluster: Cluster, action: Action): void {
  switch (action.kind) {
    case 'propose':
      for (let index = 0; index < action.count; index += 1) cluster.propose(pick(cluster, action.who).id);
      return;
    case 'wait':
      cluster.run(action.ms);
      return;
    case 'cut':
      return cluster.cut(pick(cluster, action.who).id, pick(cluster, action.other).id);
    case 'connection':
      return cluster.setConnection(
        pick(cluster, action.who).id,
        pick(cluster, action.other).id,
        action.up ? 'up' : 'down',
      );
    case 'cutLog':
      return cluster.cutLog(pick(cluster, action.who).id, action.snapshotShare, action.cutShare);
    case 'copySnapshot':
      return cluster.copySnapshot(pick(cluster, action.who).id, pick(cluster, action.other).id, action.fate);
    case 'save':
      return cluster.save(pick(cluster, action.who).id);
    case 'rollBack':
      return rollBack(cluster, pick(cluster, action.who));
    case 'redeliver':
      return cluster.redeliver(pick(cluster, action.who).id);
    case 'heal':
      return cluster.heal();
    case 'doubt':
      return doubtLeader(cluster);
    case 'leader': {
      const leader = cluster.leader();
      if (leader) doTo(cluster, leader, action.fate);
      return;
    }
    default:
      return doTo(cluster, pick(cluster, action.who), action.kind);
  }
}

/**
 * Rolls a server's disk back to its backup, but only while all other servers are healthy. The server detects the rollback by asking its
 * peers which of its votes they have seen. With a second fault at the same time, no peer might be left that remembers those votes.
 */
function rollBack(cluster: Cluster, node: Node): void {
  if (!node.saved || cluster.f === 0) return;
  cluster.heal();
  for (const id of cluster.servers) {
    cluster.start(id);
    cluster.resume(id);
  }
  const vote = () => cluster.living.every(({ replica }) => replica?.view().standing === 'voter');
  if (!cluster.runUntil(vote, 2000)) return;
  cluster.run(400);
  cluster.rollBack(node.id);
  start(cluster, node);
  cluster.runUntil(vote, 2000);
}

/**
 * Starts a server. In half of the cases, old messages that were sent to its earlier processes are delivered again right away, because a
 * starting server is the most likely to mistake them for current ones.
 */
function start(cluster: Cluster, node: Node): void {
  cluster.start(node.id);
  if (cluster.random.next() < 0.5) cluster.redeliver(node.id);
}

/** Tells the servers that their connections to the leader have closed, so that several of them start an election at about the same time. */
function doubtLeader(cluster: Cluster): void {
  const leader = cluster.leader();
  if (!leader) return;
  for (const id of cluster.servers) cluster.setConnection(id, leader.id, 'down');
}

type Fate = 'crash' | 'restart' | 'forget' | 'pause' | 'resume' | 'isolate' | 'overload';

function doTo(cluster: Cluster, node: Node, fate: Fate): void {
  switch (fate) {
    case 'crash':
      return cluster.crash(node.id);
    case 'restart':
      return start(cluster, node);
    case 'forget': {
      const forgot = [...cluster.nodes.values()].filter((one) => one.forgot && one !== node).length;
      if (forgot < cluster.f) cluster.forget(node.id);
      return start(cluster, node);
    }
    case 'pause':
      return cluster.pause(node.id);
    case 'resume':
      return cluster.resume(node.id);
    case 'isolate':
      return cluster.isolate(node.id);
    case 'overload':
      node.overloaded = true;
  }
}

function pick(cluster: Cluster, number: number): Node {
  return cluster.node(cluster.servers[number % cluster.servers.length] ?? 1);
}
