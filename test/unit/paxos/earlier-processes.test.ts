/** Tests delayed messages that were sent by, or meant for, an earlier process of a server that has since restarted. */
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

/** Starts server 3, replays the messages to its earlier processes, and checks that it does not vote until server 1 is back. */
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

describe('a restarted server that receives delayed replies meant for its earlier processes', () => {
  test('does not mistake a wiped disk for its very first start', () => {
    const cluster = new Cluster(3).startAll();
    cluster.elect();
    commitWithoutSecond(cluster);
    cluster.forget(3);
    expectWaitsForFirst(cluster);
  });

  test('does not mistake a second wipe of its disk for an earlier wipe from which it has already recovered', () => {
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

  test('does not treat the delayed replies as confirmation that its rolled-back disk is up to date', () => {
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

test('two processes with the same options, disk and clock put different process IDs in their requests', () => {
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
])(
  'the reply to the Paxos request %j carries the ID of the requesting process, and a restarted process ignores a reply with an old ID',
  (request) => {
    const peer = new Bench();
    for (const requester of ['earlier', 'later']) peer.sendRequest(2, { ...request, requester });
    peer.flush();
    const [earlier, later] = ofType(peer.done, 'reply').map(({ message }) => message) as [PaxosReply, PaxosReply];
    const bench = new Bench({ me: 2, options: { processId: 'later' } });
    expect(bench.step(1, earlier)).toEqual([]);
    bench.step(1, later);
    expect(bench.ignored('other process')).toBe(1);
  },
);

test("a restarted follower forwards its commands again if the leader's confirmation was meant for the follower's previous process", () => {
  const bench = new Bench();
  bench.step(2, { type: 'Heartbeat', ballot: LEADER, committed: 0, beat: 1, clients: 0 });
  bench.propose('a');
  const { serial } = bench.waitFor('Forward');
  bench.step(2, { type: 'Taken', serial, requester: 'earlier' });
  expect(bench.waitFor('Forward')).toMatchObject({ serial, commands: [Buffer.from('a')] });
});

test("a wiped server recovers even if its peers' replies carry no process ID", () => {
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
