import { NO_BALLOT } from '../../../src/paxos/ballot';
import { Bench, ballot, bytes, ofType, requestsTo, sent } from './bench';

const heartbeat = (counter: number, server: number) =>
  ({ type: 'Heartbeat', ballot: ballot(counter, server), committed: 0, beat: 1, clients: 0 }) as const;
const forwards = (effects: Parameters<typeof sent>[0]) =>
  sent(effects, 'Forward').map(
    ({ serial, commands }) => `${serial}:${commands.map((one) => Buffer.from(one).toString())}`,
  );

function follower(limits = {}): Bench {
  const bench = new Bench({ limits });
  bench.step(2, heartbeat(1, 2));
  return bench;
}

describe('a follower', () => {
  test('forwards one batch of commands at a time to the leader, and collects the next batch meanwhile', () => {
    const bench = follower();
    expect(forwards(bench.propose('a'))).toEqual(['1:a']);
    expect(forwards(bench.propose('b', 'c'))).toEqual([]);
    expect(forwards(bench.propose('d'))).toEqual([]);
    expect(forwards(bench.step(2, { type: 'Taken', serial: 1 }))).toEqual(['2:b,c,d']);
  });

  test('sends the same batch again if no answer comes', () => {
    const bench = follower();
    bench.propose('a');
    bench.propose('b');
    const effects = bench.wait(160);
    expect(forwards(effects)).toEqual(['1:a']);
    expect(requestsTo(effects, 'Forward')).toEqual([2]);
  });

  test('ignores a late answer to an earlier batch', () => {
    const bench = follower();
    bench.propose('a');
    bench.step(2, { type: 'Taken', serial: 1 });
    bench.propose('b');
    bench.propose('c');
    expect(forwards(bench.step(2, { type: 'Taken', serial: 1 }))).toEqual([]);
    expect(forwards(bench.step(3, { type: 'Taken', serial: 2 }))).toEqual([]);
    expect(bench.ignored('late answer')).toBe(2);
    expect(forwards(bench.step(2, { type: 'Taken', serial: 2 }))).toEqual(['3:c']);
  });

  test('drops its queued commands when the leader changes, because the server above the Paxos layer proposes them again', () => {
    const bench = follower();
    bench.propose('a');
    bench.propose('b');
    const effects = bench.step(3, heartbeat(2, 3));
    expect(ofType(effects, 'role')).toEqual([
      { type: 'role', role: 'follower', leader: ballot(2, 3), reason: 'heard from it' },
    ]);
    expect(forwards(effects)).toEqual([]);
    expect(bench.replica.capacityBytes).toBe(256);
    expect(forwards(bench.propose('a', 'b'))).toEqual(['2:a,b']);
  });

  test('limits the size of a batch', () => {
    const bench = follower({ batchBytes: 8 });
    expect(forwards(bench.propose('1234', '5678', '9'))).toEqual(['1:1234,5678']);
  });

  test('forgets its leader when that server says that it does not lead', () => {
    const bench = follower();
    bench.propose('a');
    bench.step(2, { type: 'NotLeader', serial: 9, leader: NO_BALLOT });
    expect(bench.replica.view().leader).toBe(2);
    bench.step(2, { type: 'NotLeader', serial: 1, leader: NO_BALLOT });
    expect(bench.replica.view().leader).toBe(0);
  });

  test("resends a batch of commands later if the leader's queue is full", () => {
    const bench = follower();
    bench.propose('a');
    bench.step(2, { type: 'NotLeader', serial: 1, leader: ballot(1, 2) });
    expect(bench.replica.view().leader).toBe(2);
    expect(forwards(bench.wait(40))).toEqual([]);
    expect(forwards(bench.wait(20))).toEqual(['1:a']);
  });

  test('limits how many commands wait to be forwarded to the leader', () => {
    const bench = follower({ backlogBytes: 1000, capacityBytes: 700 });
    bench.propose('a');
    bench.propose('x'.repeat(600));
    bench.propose('y'.repeat(600));
    expect(bench.replica.capacityBytes).toBe(100);
  });

  test('forwards commands even if it may not vote', () => {
    const bench = new Bench({ state: { standing: 'recovering' } });
    bench.step(2, heartbeat(1, 2));
    expect(forwards(bench.propose('a'))).toEqual(['1:a']);
  });
});

describe('a server that gets forwarded commands', () => {
  const forward = (serial: number, text: string) => ({ type: 'Forward', serial, commands: [bytes(text)] }) as const;

  test('accepts and proposes them if it is the leader', () => {
    const bench = new Bench();
    bench.lead();
    const before = bench.done.length;
    expect(bench.sendRequest(2, forward(4, 'a'))).toEqual({ type: 'Taken', serial: 4 });
    expect(sent(bench.done.slice(before), 'Accept')).toHaveLength(1);
  });

  test('names the leader if it does not lead itself', () => {
    const bench = follower();
    expect(bench.sendRequest(3, forward(4, 'a'))).toEqual({ type: 'NotLeader', serial: 4, leader: ballot(1, 2) });
  });

  test('refuses them if its backlog is full', () => {
    const bench = new Bench({ limits: { capacityBytes: 1 } });
    bench.lead();
    for (const text of ['a', 'b', 'c']) bench.propose(text);
    expect(bench.sendRequest(2, forward(1, 'x'))).toEqual({ type: 'Taken', serial: 1 });
    expect(bench.sendRequest(2, forward(2, 'y'))).toEqual({ type: 'NotLeader', serial: 2, leader: ballot(1, 1) });
    expect(bench.sendRequest(3, forward(1, 'z'))).toEqual({ type: 'Taken', serial: 1 });
  });

  test('proposes the commands of all servers round-robin, even if one server has many more waiting', () => {
    const bench = new Bench({ limits: { batchBytes: 4, windowRounds: 2 } });
    const own = bench.lead();
    bench.propose('1');
    bench.wait(10);
    for (const text of ['2', 'a', 'b', 'c', 'd', 'e']) bench.propose(text);
    bench.sendRequest(2, forward(1, 'x'));
    bench.sendRequest(3, forward(1, 'y'));
    bench.flush();
    const before = bench.done.length;
    bench.vote(2, own, 0);
    const [accept] = sent(bench.done.slice(before), 'Accept');
    expect(Buffer.from(accept?.value ?? bytes('')).toString()).toBe('a x y b');
  });
});
