/** Messages that outlive the process which sent them or asked for them. */
import type { PaxosMessage, PaxosReply, PaxosRequest } from '../../../src/paxos/messages';
import { createPeerCodec } from '../../../src/protocol/wire/peer';
import { Bench, ballot, knowsNothing, ofType } from './bench';
import { Cluster } from './harness';

const LEADER = ballot(1, 2);

/** Servers 1 and 3 commit a value while server 2 is cut off. Then server 1 is cut off instead. */
function commitWithoutSecond(cluster: Cluster): void {
  cluster.isolate(2);
  cluster.run(3000).propose(1, 'first');
  cluster.run(1000);
  expect(cluster.values(3)).toContain('first');
  cluster.heal();
  cluster.isolate(1);
}

/** Server 3 starts, and gets the messages of its earlier processes. It must not vote before server 1 is back. */
function expectWaitsForFirst(cluster: Cluster): void {
  cluster.start(3);
  cluster.redeliver(3);
  cluster.run(3000).propose(2, 'second');
  cluster.run(1000);
  expect(cluster.node(3).replica?.view().standing).not.toBe('voter');
  cluster.heal();
  expect(cluster.runUntil(() => cluster.values(3).includes('second'))).toBe(true);
  expect(cluster.values(2)).toContain('first');
}

describe('a server that gets the replies to its earlier processes', () => {
  test('does not take a wipe for its first start', () => {
    const cluster = new Cluster(3).startAll();
    cluster.elect();
    commitWithoutSecond(cluster);
    cluster.forget(3);
    expectWaitsForFirst(cluster);
  });

  test('does not take a second wipe for the first, from which it has recovered', () => {
    const cluster = new Cluster(3).startAll();
    cluster.elect();
    cluster.forget(3);
    cluster.start(3);
    cluster.run(2000);
    commitWithoutSecond(cluster);
    cluster.forget(3);
    cluster.node(3).received.shift();
    expectWaitsForFirst(cluster);
  });

  test('does not trust a rolled-back disk because of them', () => {
    const cluster = new Cluster(3).startAll();
    cluster.elect();
    cluster.save(3);
    cluster.crash(3);
    cluster.start(3);
    commitWithoutSecond(cluster.run(2000));
    cluster.rollBack(3);
    cluster.start(3);
    cluster.redeliver(3);
    expect(cluster.node(3).replica?.view().standing).toBe('starting');
  });
});

function requesterOf(bench: Bench): string | undefined {
  return ofType(bench.flush(), 'request')[0]?.message.requester;
}

test('two processes with the same options, disk and clock name themselves differently in their requests', () => {
  const [one, other] = [new Bench({ empty: true }), new Bench({ empty: true })].map(requesterOf);
  expect(one).not.toBe(other);
});

test.each<PaxosRequest>([
  { type: 'PreVote', ballot: LEADER, committed: 0 },
  { type: 'Prepare', ballot: LEADER, from: 0 },
  { type: 'Prepare', ballot: ballot(2 ** 32 + 1, 2), from: 0 },
  { type: 'RequestValue', from: 0 },
  { type: 'Forward', serial: 1, commands: [] },
  { type: 'Recover', incarnation: 0, from: 0 },
])('the reply to %j names the process that asked, and another process ignores it', (request) => {
  const peer = new Bench();
  for (const requester of ['earlier', 'later']) peer.sendRequest(2, { ...request, requester });
  peer.flush();
  const [earlier, later] = ofType(peer.done, 'reply').map(({ message }) => message) as [PaxosReply, PaxosReply];
  const bench = new Bench({ me: 2, options: { processId: 'later' } });
  expect(bench.step(1, earlier)).toEqual([]);
  bench.step(1, later);
  expect(bench.ignored('other process')).toBe(1);
});

test('a follower sends its commands again if the leader only confirmed those of an earlier process', () => {
  const bench = new Bench();
  bench.step(2, { type: 'Heartbeat', ballot: LEADER, committed: 0, beat: 1, clients: 0 });
  bench.propose('a');
  const { serial } = bench.waitFor('Forward');
  bench.step(2, { type: 'Taken', serial, requester: 'earlier' });
  expect(bench.waitFor('Forward')).toMatchObject({ serial, commands: [Buffer.from('a')] });
});

test('a wiped server recovers although the replies of its peers name no process', () => {
  const bench = new Bench({ empty: true });
  for (const peer of [2, 3]) bench.step(peer, { ...knowsNothing(0, [1, 1, 1]), known: 1 } as PaxosMessage);
  for (const peer of [2, 3]) bench.step(peer, { ...knowsNothing(0, [2, 1, 1]), incarnation: 2 } as PaxosMessage);
  expect(bench.replica.view().standing).toBe('voter');
});

test('the process ID does not change the bytes that a server sends', () => {
  const encode = (message: PaxosRequest) =>
    Buffer.from(createPeerCodec('test').encodePeer({ logId: '', from: 1, requestId: 1, wallMs: 0, message }));
  const request: PaxosRequest = { type: 'Recover', incarnation: 0, from: 0 };
  expect(encode({ ...request, requester: 'one' })).toEqual(encode(request));
});
