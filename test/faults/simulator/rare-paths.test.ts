/**
 * Tests the simulator's recovery check. A server that has lost its data must ask f+1 peers what they have promised and accepted, and take
 * that state over before it votes again. The check must count only the replies that the server's Paxos replica has processed, and not those
 * that the server has received but still holds back.
 */
import type { Ballot } from '../../../src/paxos/ballot';
import type { RecoverReply } from '../../../src/paxos/messages';
import { Recovery } from '../../../src/paxos/recovery';
import type { ServerCore } from '../../../src/server/core';
import { accepted, Bench, ballot } from '../../unit/paxos/bench';
import { RarePaths } from './rare-paths';

const VECTOR = [1, 1, 2, 1, 1];
const EARLIER = ballot(1, 1);
const LATER = ballot(2, 5);

function answer(promised: Ballot): RecoverReply {
  return {
    type: 'RecoverReply',
    incarnation: 2,
    known: 2,
    voteSummary: { ballot: ballot(0, 0), votes: 0 },
    standing: 'voter',
    promised,
    from: 0,
    accepted: [accepted(0, promised, 'a')],
    next: -1,
    first: 0,
    committed: 0,
    vector: VECTOR,
  };
}

/** Sets up server 3 of five in recovery. It holds back all incoming messages, and the test decides which ones reach Paxos. */
function recovering() {
  const bench = new Bench({ servers: 5, me: 3, state: { standing: 'recovering', incarnation: 2, vector: VECTOR } });
  const gateways = { attached: new Map() };
  const core = { replica: bench.replica, restoring: {}, gateways, onPeer: () => [] } as unknown as ServerCore;
  const paths = new RarePaths();
  const check = () => paths.after(core, 0);
  paths.watch(core);
  check();
  return { bench, core, check };
}

afterEach(() => jest.restoreAllMocks());

// A regression test for a false violation that the simulator reported with seed 518263601.
test("the simulator's recovery check ignores a peer's reply that is processed after recovery has finished", () => {
  const { bench, core, check } = recovering();
  for (const peer of [5, 2]) {
    core.onPeer(peer, '', answer(EARLIER));
    bench.step(peer, answer(EARLIER));
  }
  core.onPeer(1, 'log-id', answer(EARLIER));
  core.onPeer(2, 'log-id', answer(LATER));
  bench.step(1, answer(EARLIER));
  bench.step(2, answer(LATER));
  expect(bench.replica.context.memory).toMatchObject({ standing: 'voter', promised: EARLIER });
  expect(check).not.toThrow();
});

test("the simulator's recovery check fails if a recovering server votes again without taking over the state that its peers reported", () => {
  jest.spyOn(Recovery.prototype, 'takeOver').mockImplementation(() => {});
  const { bench, check } = recovering();
  for (const peer of [5, 2, 1]) bench.step(peer, answer(EARLIER));
  expect(check).toThrow('votes again without all that it was told');
});

test("the simulator's recovery check fails if a recovering server votes again before it has processed the replies of f+1 peers", () => {
  const { bench, core, check } = recovering();
  for (const peer of [5, 2, 1]) core.onPeer(peer, 'log-id', answer(EARLIER));
  for (const peer of [5, 2]) bench.step(peer, answer(EARLIER));
  bench.replica.context.memory.become('voter', 2);
  expect(check).toThrow('told by 2 voters');
});

test("the simulator's recovery check fails if a server counts a reply whose sender has since lost its data", () => {
  const { bench, check } = recovering();
  for (const peer of [5, 2]) bench.step(peer, answer(EARLIER));
  bench.step(1, { ...answer(EARLIER), vector: [1, 1, 2, 1, 2] });
  expect(bench.replica.context.memory.standing).toBe('recovering');
  bench.replica.context.memory.become('voter', 2);
  expect(check).toThrow('told by 2 voters');
});

test("the simulator's wrapper around a server's message handler passes all arguments on unchanged", () => {
  const onPeer = jest.fn();
  const core = { replica: new Bench({ servers: 3, me: 1 }).replica, restoring: {}, onPeer } as unknown as ServerCore;
  new RarePaths().watch(core);
  const given = [2, 'log-id', answer(EARLIER), 7, { position: 3, epoch: { id: 'one', from: 1 } }] as const;
  core.onPeer(...given);
  expect(onPeer).toHaveBeenCalledWith(...given);
});
