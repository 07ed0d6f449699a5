import { floorOf, showBallot } from '../../../src/paxos/ballot';
import type { Change } from '../../../src/paxos/members';
import type { RecoverReply, Values } from '../../../src/paxos/messages';
import { accepted, Bench, type BenchOptions, ballot, bytes, knowsNothing, ofType } from './bench';

const OLD = ballot(1, 2);
const NEW = ballot(floorOf(1).counter + 1, 4);
const CHANGE: Change = { generation: 1, tickets: [1, 4, 5].map((id) => ({ id, disk: 'first', process: 'first' })) };
const VALUES = [accepted(0, OLD, 'change'), accepted(1, OLD, 'void')];
const TOLD: Values = { type: 'Values', from: 0, values: VALUES.slice(0, 1), committed: 1, first: 0 };

/** Creates server 1 of a cluster of servers 1, 2 and 3. Committing the value "change" makes 1, 4 and 5 the members. */
function server(process: string, options: BenchOptions = {}): Bench {
  const changeIn = (value: Uint8Array, generation: number) =>
    String(value) === 'change' && generation === 1 ? CHANGE : undefined;
  const bench = new Bench({ ...options, options: { changeIn, ...options.options } });
  bench.replica.issueTicket(process, bench.nowMs);
  return bench;
}

test.each([
  ['the leader', { type: 'Heartbeat', ballot: OLD, committed: 2, beat: 1, clients: 0 }],
  ['votes', { type: 'Accepted', ballot: OLD, rounds: [{ from: 0, to: 1 }], vector: [1, 1, 1], votes: 0 }],
  ['catch-up', { ...TOLD, values: VALUES }],
] as const)(
  'a server that commits a membership change (learned from %s) permanently discards later rounds that the old members had proposed',
  (_, message) => {
    const bench = server('first');
    for (const value of VALUES) bench.step(2, { type: 'Accept', ...value, committed: 0 });
    bench.flush();
    const effects = bench.step(2, message);
    expect(bench.replica.view()).toMatchObject({ committed: 1, generation: 1, servers: [1, 4, 5] });
    const state = effects.find((effect) => effect.type === 'persist')?.write.state ?? {};
    const restarted = server('second', { state, accepted: VALUES, unanswered: true });
    expect(restarted.replica.view().servers).toEqual([1, 4, 5]);
    for (const { replica } of [bench, restarted]) expect(replica.context.memory.log.end).toBe(1);
  },
);

test.each([
  ['voter', 'first', 'first'],
  ['starting', 'first', 'second'],
  ['recovering', 'second', 'second'],
])(
  'a server that has consented to a membership change votes at once only if it was neither restarted nor wiped since (status: %s, disk: %s, process: %s)',
  (standing, disk, process) => {
    const bench = server(process, { state: { members: { generation: 0, servers: [1, 2, 3], disk } } });
    bench.step(2, TOLD);
    expect(bench.replica.view().standing).toBe(standing);
  },
);

test('a server writes its ticket (consent to a membership change) to disk before it sends anything', () => {
  const [effect, ...others] = new Bench().replica.issueTicket('first', 0);
  expect(effect).toMatchObject({ type: 'persist', write: { state: { members: { disk: 'first' } } } });
  expect(others).toEqual([]);
});

test('a server gives no promise and no vote to a peer with a newer cluster membership than its own', () => {
  const bench = server('first');
  const later = { ...NEW, server: 2 };
  expect(bench.sendRequest(2, { type: 'Prepare', ballot: later, from: 1 })).toMatchObject({
    type: 'Values',
    committed: 0,
  });
  bench.step(2, { type: 'Accept', ballot: later, round: 1, value: bytes('x'), committed: 1 });
  expect(bench.flush()).toEqual([]);
  expect(bench.replica.view().behind).toBe(1);
});

test('a candidate repeats its pre-vote request as soon as a peer adopts the new cluster membership', () => {
  const bench = server('first');
  bench.step(2, TOLD);
  const effects = bench.step(4, { type: 'Alive', ballot: floorOf(1), committed: 1, beat: 0, clients: 0, busy: false });
  expect(ofType(effects, 'request')).toMatchObject([{ type: 'request', to: 4, message: { type: 'PreVote' } }]);
});

test('a server whose disk and memory were rolled back to before a membership change stops voting', () => {
  const bench = server('first');
  bench.step(2, TOLD);
  bench.step(4, { type: 'Heartbeat', ballot: NEW, committed: 1, beat: 1, clients: 0 });
  bench.flush();
  const { vector, incarnation } = bench.replica.context.memory;
  const reply = knowsNothing(1, vector) as RecoverReply;
  bench.step(4, { ...reply, promised: NEW, known: incarnation, voteSummary: { ballot: NEW, votes: 5 } });
  expect(bench.replica.view().standing).toBe('starting');
});

test('an original member with an empty disk that missed the membership change requests a snapshot', () => {
  const bench = server('second', { empty: true });
  bench.step(4, { type: 'Heartbeat', ballot: NEW, committed: 9, beat: 1, clients: 0 });
  bench.waitFor('RequestValue');
  const effects = bench.step(4, { ...TOLD, values: [], committed: 9, first: 5 });
  expect(ofType(effects, 'behind')).toHaveLength(1);
});

test('a removed server does not vote, but still serves committed values', () => {
  const bench = server('first', { me: 3 });
  bench.step(2, TOLD);
  bench.step(4, { type: 'Accept', ballot: NEW, round: 1, value: bytes('x'), committed: 1 });
  expect(bench.flush()).toEqual([]);
  expect(bench.sendRequest(5, { type: 'RequestValue', from: 0 })).toEqual(TOLD);
});

test.each([
  ['an empty disk', { empty: true, options: { generation: 0 } }],
  ['an older copy of its disk', { options: { generation: 1 } }],
])('the first server of a cluster that has since grown does not elect itself if restarted with %s', (_, options) => {
  const bench = server('second', { servers: 1, ...options });
  bench.wait(3000);
  expect(bench.replica.view().role).toBe('follower');
});

test('a printed ballot is prefixed with the number of membership changes, unless there were none', () => {
  expect([OLD, NEW].map(showBallot)).toEqual(['1.2', '1:1.4']);
});

test('a follower resends forwarded commands after a membership change if the only confirmation is a late one for commands from before the change', () => {
  const bench = server('first');
  bench.step(2, { type: 'Heartbeat', ballot: OLD, committed: 0, beat: 1, clients: 0 });
  const before = bench.waitFor('Forward');
  bench.step(2, TOLD);
  bench.step(4, { type: 'Heartbeat', ballot: NEW, committed: 1, beat: 1, clients: 0 });
  bench.propose('a');
  bench.step(4, { type: 'Taken', serial: before.serial });
  expect(bench.waitFor('Forward').commands).toEqual([bytes('a')]);
});
