import { accepted, Bench, ballot, ofType, requestsTo, sent } from './bench';

const heartbeat = (committed: number) =>
  ({ type: 'Heartbeat', ballot: ballot(1, 2), committed, beat: 1, clients: 0 }) as const;
const values = (from: number, count: number, committed: number) =>
  ({
    type: 'Values',
    from,
    values: Array.from({ length: count }, (_, index) => accepted(from + index, ballot(1, 2), `v${from + index}`)),
    committed,
    first: 0,
  }) as const;

describe('a replica that is catching up', () => {
  test('asks the leader for committed rounds that have not arrived after a short time', () => {
    const bench = new Bench();
    bench.step(2, heartbeat(3));
    expect(sent(bench.wait(30), 'RequestValue')).toEqual([]);
    const effects = bench.wait(50);
    expect(requestsTo(effects, 'RequestValue')).toEqual([2]);
    expect(sent(effects, 'RequestValue')).toEqual([{ type: 'RequestValue', from: 0 }]);
    expect(ofType(effects, 'persist')).toEqual([]);
  });

  test('does not request rounds while they keep arriving from the leader', () => {
    const bench = new Bench();
    for (let round = 0; round < 30; round += 1) {
      bench.step(2, { type: 'Accept', ballot: ballot(1, 2), round, value: Buffer.from('a'), committed: round });
      bench.step(2, heartbeat(round + 1));
      bench.step(2, heartbeat(round + 2));
      expect(sent(bench.wait(30), 'RequestValue')).toEqual([]);
    }
  });

  test('requests the next page of values as soon as the previous one arrives', () => {
    const bench = new Bench();
    bench.step(2, heartbeat(9));
    bench.wait(80);
    expect(sent(bench.step(2, values(0, 4, 9)), 'RequestValue')).toEqual([{ type: 'RequestValue', from: 4 }]);
    expect(sent(bench.step(2, values(4, 4, 9)), 'RequestValue')).toEqual([{ type: 'RequestValue', from: 8 }]);
    expect(sent(bench.step(2, values(8, 1, 9)), 'RequestValue')).toEqual([]);
    expect(bench.committed).toHaveLength(9);
    expect(bench.replica.view().behind).toBe(0);
  });

  test('asks the next peer if the leader does not answer', () => {
    const bench = new Bench({ servers: 5 });
    bench.step(2, heartbeat(3));
    for (const peer of [3, 4, 5])
      bench.step(peer, { type: 'Alive', ballot: ballot(1, 2), committed: 3, beat: 1, clients: 0, busy: false });
    const order = requestsTo(bench.wait(1200), 'RequestValue');
    expect(order.slice(0, 4)).toEqual([2, 3, 4, 5]);
  });

  test('has only one request outstanding at a time, and still uses the values of a late answer', () => {
    const bench = new Bench();
    bench.step(2, heartbeat(3));
    expect(sent(bench.wait(140), 'RequestValue')).toHaveLength(1);
    bench.step(3, values(0, 2, 3));
    expect(bench.committed).toEqual(['v0', 'v1']);
  });

  test("answers a peer's request with committed values only, in pages", () => {
    const held = Array.from({ length: 7 }, (_, round) => accepted(round, ballot(1, 2), `v${round}`));
    const bench = new Bench({ state: { promised: ballot(1, 2), committed: 6 }, accepted: held });
    const first = bench.sendRequest(3, { type: 'RequestValue', from: 1 });
    expect(first).toMatchObject({ type: 'Values', from: 1, committed: 6 });
    expect(first).toMatchObject({ values: [{ round: 1 }, { round: 2 }, { round: 3 }, { round: 4 }] });
    expect(bench.sendRequest(3, { type: 'RequestValue', from: 5 })).toMatchObject({ values: [held[5]] });
    expect(bench.sendRequest(3, { type: 'RequestValue', from: 99 })).toMatchObject({ values: [], committed: 6 });
  });

  test("requests values from a peer that has just connected, because it has missed that peer's earlier broadcasts", () => {
    const bench = new Bench();
    expect(requestsTo(bench.setConnection(3, 'up'), 'RequestValue')).toEqual([3]);
  });

  test.each([
    [2, 80, 3],
    [3, 280, 2],
  ])(
    'soon asks another peer if the connection closes to the peer that it has asked (server %d)',
    (gone, requestedAfterMs, other) => {
      const bench = new Bench();
      bench.step(2, heartbeat(3));
      bench.step(3, { type: 'Alive', ballot: ballot(1, 2), committed: 3, beat: 1, clients: 0, busy: false });
      expect(requestsTo(bench.wait(requestedAfterMs), 'RequestValue').at(-1)).toBe(gone);
      bench.setConnection(gone, 'down');
      expect(requestsTo(bench.wait(110), 'RequestValue')).toEqual([other]);
    },
  );

  test('catches up even while it is not allowed to vote', () => {
    const bench = new Bench({ state: { standing: 'recovering' } });
    bench.step(2, heartbeat(2));
    expect(requestsTo(bench.wait(80), 'RequestValue')).toEqual([2]);
    bench.step(2, values(0, 2, 2));
    expect(bench.committed).toEqual(['v0', 'v1']);
  });
});

describe('a lagging replica that learns that a peer has already truncated the rounds it is missing', () => {
  const cutOff = (from: number, first: number) => ({ type: 'Values', from, values: [], committed: 30, first }) as const;
  const behind = (effects: Parameters<typeof ofType>[0]) =>
    ofType(effects, 'behind').map(({ peer, first }) => `${peer} from ${first}`);
  /** A replica that has asked the leader for round 0. */
  const requesting = (state = {}) => {
    const bench = new Bench({ servers: 5, state });
    bench.step(2, heartbeat(30));
    for (const peer of [3, 4, 5])
      bench.step(peer, { type: 'Alive', ballot: ballot(1, 2), committed: 30, beat: 1, clients: 0, busy: false });
    bench.wait(80);
    return bench;
  };
  /** Waits until the replica requests values from this peer, and then delivers the answer. */
  const answers = (bench: Bench, peer: number, answer: Parameters<typeof bench.step>[1]) => {
    for (let tries = 0; tries < 200; tries += 1) {
      if (requestsTo(bench.wait(10), 'RequestValue').includes(peer)) return bench.step(peer, answer);
    }
    throw new Error(`server ${peer} is not asked`);
  };

  test('reports that it needs a snapshot, and asks the other peers for the rounds in turn', () => {
    const bench = requesting();
    expect(behind(bench.step(2, cutOff(0, 20)))).toEqual(['2 from 20']);
    expect(requestsTo(bench.wait(700), 'RequestValue').slice(0, 3)).toEqual([3, 4, 5]);
    expect(bench.replica.view().behind).toBe(30);
  });

  test('reports once that it needs a snapshot, and again only when a different peer answers that those rounds are truncated', () => {
    const bench = requesting();
    bench.step(2, cutOff(0, 20));
    for (let times = 0; times < 3; times += 1) expect(behind(answers(bench, 2, cutOff(0, 20)))).toEqual([]);
    expect(behind(answers(bench, 4, cutOff(0, 25)))).toEqual(['4 from 25']);
    expect(behind(answers(bench, 4, cutOff(0, 25)))).toEqual([]);
    expect(behind(answers(bench, 2, cutOff(0, 20)))).toEqual(['2 from 20']);
  });

  test('reports its need for a snapshot again if it has made progress and is still behind', () => {
    const bench = requesting();
    bench.step(2, cutOff(0, 20));
    answers(bench, 3, values(0, 2, 30));
    expect(behind(answers(bench, 2, cutOff(2, 20)))).toEqual(['2 from 20']);
  });

  test('reports its need for a snapshot at most once per request timeout', () => {
    const bench = requesting();
    bench.step(2, cutOff(0, 20));
    bench.setConnection(3, 'up');
    expect(behind(bench.step(3, cutOff(0, 20)))).toEqual([]);
    bench.wait(150);
    expect(behind(answers(bench, 3, cutOff(0, 20)))).toEqual(['3 from 20']);
  });

  test('does not ask for a snapshot if the missing rounds have arrived in the meantime', () => {
    const bench = requesting();
    bench.step(3, values(0, 4, 30));
    expect(behind(bench.step(2, cutOff(0, 4)))).toEqual([]);
    expect(behind(answers(bench, 2, cutOff(4, 5)))).toEqual(['2 from 5']);
  });

  test('reports that it needs a snapshot while it recovers from data loss, but not while its status is still "new"', () => {
    const bench = requesting({ standing: 'new' });
    expect(behind(bench.step(2, cutOff(0, 20)))).toEqual([]);
    const other = requesting({ standing: 'recovering' });
    expect(behind(other.step(2, cutOff(0, 20)))).toEqual(['2 from 20']);
  });

  test('requests the later rounds without delay once it has installed a snapshot', () => {
    const bench = requesting();
    bench.step(2, cutOff(0, 20));
    bench.wait(60);
    expect(sent(bench.install(20), 'RequestValue')).toEqual([{ type: 'RequestValue', from: 20 }]);
    expect(requestsTo(bench.step(2, values(20, 4, 30)), 'RequestValue')).toEqual([2]);
    expect(bench.replica.view()).toMatchObject({ first: 20, committed: 24, behind: 6 });
  });
});
