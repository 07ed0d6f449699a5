/** What a server records about the rounds that it sees. */
import type { Ballot } from '../../../src/paxos/ballot';
import type { BroadcastMessage } from '../../../src/paxos/messages';
import { RoundTrace, TRACED_AHEAD, TRACED_ROUNDS } from '../../../src/server/reports/round-trace';

const LED: Ballot = { counter: 3, server: 2 };
const NEXT: Ballot = { counter: 4, server: 3 };
const VALUE = new Uint8Array(0);

function accept(round: number, ballot = LED): BroadcastMessage {
  return { type: 'Accept', ballot, round, value: VALUE, committed: 0 };
}

function accepted(from: number, to = from, ballot = LED): BroadcastMessage {
  return { type: 'Accepted', ballot, rounds: [{ from, to }], vector: [1, 1, 1], votes: 0 };
}

function values(...rounds: readonly number[]) {
  const all = rounds.map((round) => ({ round, ballot: LED, value: VALUE }));
  return { type: 'Values', from: rounds[0] ?? 0, values: all, committed: 9, first: 0 } as const;
}

/** Server 1 of three. It has committed this many rounds. */
function seen(committed = 0): RoundTrace {
  const trace = new RoundTrace(1, [1, 2, 3]);
  trace.begin(committed);
  return trace;
}

test('a follower records the ballot of a round, who accepted it, and when each step happened', () => {
  const trace = seen();
  trace.onHeard(2, accept(0), 10);
  trace.onHeard(2, accepted(0), 12);
  trace.onSaid(accepted(0), 13);
  trace.onCommitted(0, LED, 14);
  trace.onOwn(0, 7, 8);
  trace.onDelivered(0, 15);
  trace.onHeard(3, accepted(0), 20);
  expect(trace.of(0)).toEqual({
    ballot: LED,
    accepted: [1, 2, 3],
    repeats: 0,
    steps: [
      { what: 'taken', server: 1, atMs: 7 },
      { what: 'proposed', server: 1, atMs: 8 },
      { what: 'accept', server: 2, atMs: 10 },
      { what: 'accepted', server: 2, atMs: 12 },
      { what: 'accepted', server: 1, atMs: 13 },
      { what: 'committed', server: 1, atMs: 14 },
      { what: 'delivered', server: 1, atMs: 15 },
      { what: 'accepted', server: 3, atMs: 20 },
    ],
  });
});

test('repeated messages change nothing, except that a leader counts its own repetitions', () => {
  const own: Ballot = { counter: 3, server: 1 };
  const trace = seen();
  for (const nowMs of [10, 30, 70]) trace.onSaid(accept(0, own), nowMs);
  for (const nowMs of [71, 72]) trace.onHeard(3, accepted(0, 0, own), nowMs);
  trace.onCommitted(0, own, 73);
  expect(trace.of(0)).toMatchObject({ repeats: 2, accepted: [3] });
  expect(trace.of(0)?.steps.map(({ what, atMs }) => [what, atMs])).toEqual([
    ['accept', 10],
    ['accepted', 71],
    ['committed', 73],
  ]);
  const follower = seen();
  for (const nowMs of [10, 30]) follower.onHeard(2, accept(0), nowMs);
  follower.onCommitted(0, LED, 40);
  expect(follower.of(0)).toMatchObject({ repeats: 0, steps: [{ what: 'accept', atMs: 10 }, {}] });
});

test('a higher ballot replaces a lower one, and a lower one is ignored', () => {
  const trace = seen();
  trace.onHeard(2, accept(0), 10);
  trace.onHeard(2, accepted(0), 11);
  trace.onHeard(3, accept(0, NEXT), 20);
  trace.onHeard(2, accepted(0), 21);
  trace.onHeard(3, accepted(0, 0, NEXT), 22);
  trace.onCommitted(0, NEXT, 23);
  expect(trace.of(0)).toMatchObject({ ballot: NEXT, accepted: [3], steps: [{ what: 'accept', atMs: 20 }, {}, {}] });
});

test('a committed round keeps its ballot, whatever arrives before or later', () => {
  const trace = seen();
  trace.onHeard(3, accepted(0, 0, NEXT), 10);
  trace.onCommitted(0, LED, 20);
  expect(trace.of(0)).toMatchObject({ ballot: LED, accepted: [] });
  trace.onHeard(3, accepted(0, 0, NEXT), 30);
  trace.onHeard(2, accepted(0), 31);
  expect(trace.of(0)).toMatchObject({ ballot: LED, accepted: [2] });
});

test('if a peer sent the value of a round, that peer is named', () => {
  const trace = seen();
  trace.onHeard(3, values(0, 1), 10);
  trace.onCommitted(0, LED, 10);
  trace.onHeard(2, values(0), 20);
  expect(trace.of(0)?.steps).toEqual([
    { what: 'told', server: 3, atMs: 10 },
    { what: 'committed', server: 1, atMs: 10 },
  ]);
  expect(trace.of(1)).toBeUndefined();
});

test('if several clients have commands in a round, the first one counts', () => {
  const trace = seen();
  trace.onCommitted(0, LED, 20);
  trace.onOwn(0, 12, 13);
  trace.onOwn(0, 10, 11);
  trace.onOwn(0, 14, 15);
  expect(
    trace
      .of(0)
      ?.steps.slice(0, 2)
      .map(({ atMs }) => atMs),
  ).toEqual([10, 11]);
});

test('rounds that are replayed at the start are not recorded', () => {
  const trace = new RoundTrace(1, [1, 2, 3]);
  trace.onCommitted(0, LED, 10);
  trace.onHeard(2, accepted(1), 10);
  trace.begin(1);
  expect(trace.of(0)).toBeUndefined();
  trace.onCommitted(1, LED, 20);
  expect(trace.of(1)).toMatchObject({ accepted: [] });
});

test('only the latest rounds are kept, and older ones are not confused with them', () => {
  const trace = seen();
  for (let round = 0; round <= TRACED_ROUNDS; round += 1) trace.onCommitted(round, LED, round);
  expect(trace.of(0)).toBeUndefined();
  expect(trace.of(1)).toBeDefined();
  expect(trace.of(TRACED_ROUNDS)).toBeDefined();
  trace.onHeard(2, accepted(0, 1), 9);
  expect(trace.of(0)).toBeUndefined();
  expect(trace.of(1)).toMatchObject({ accepted: [2] });
  trace.onHeard(2, accept(0), 9);
  expect(trace.of(TRACED_ROUNDS)).toBeDefined();
});

test('no message from a peer can take much time or replace a round that is kept', () => {
  const trace = seen();
  trace.onCommitted(0, LED, 1);
  trace.onHeard(3, accepted(0, Number.MAX_SAFE_INTEGER, NEXT), 2);
  trace.onHeard(3, accept(TRACED_ROUNDS, NEXT), 2);
  trace.onHeard(9, accepted(0), 2);
  expect(trace.of(0)).toMatchObject({ ballot: LED, accepted: [] });
  for (let round = 1; round <= TRACED_AHEAD + 1; round += 1) trace.onCommitted(round, NEXT, 3);
  expect(trace.of(TRACED_AHEAD)).toMatchObject({ accepted: [3] });
  expect(trace.of(TRACED_AHEAD + 1)).toMatchObject({ accepted: [] });
});
