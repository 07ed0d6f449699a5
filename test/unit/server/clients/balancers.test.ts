/** Tests how a server behaves when it is connected to two balancers. */
import { PADDING } from '../../../../src/protocol/wire/frames';
import { UNASSIGN_REPEATS } from '../../../../src/server/clients/balancers';
import { assignmentOf } from '../../../../src/server/state/assigned';
import { ServerHarness } from '../harness';

/** Creates a server with two balancers. Each balancer has assigned one client to it, and both use the assignment number 7. */
function withTwo() {
  const server = new ServerHarness({}, undefined, undefined, ['balancer 1', 'balancer 2']);
  const { core } = server;
  const beat = (at: number, instance = 'first') => core.onBalancer({ type: 'beat', instance }, at);
  for (const at of [0, 1]) {
    beat(at);
    core.onBalancer({ type: 'assign', assignment: 7 }, at);
  }
  const isAssigned = (at: number) => core.onClient(assignmentOf(at, 7), { type: 'greet' })[0]?.type === 'toClients';
  const lastBeat = (at: number) =>
    server.effects.findLast((effect) => effect.type === 'toBalancer' && effect.balancer === at);
  return { server, core, beat, lastBeat, assigned: () => [0, 1].filter(isAssigned) };
}

test("every balancer is told the server's total client count as soon as it changes", () => {
  const { server, core, lastBeat } = withTwo();
  server.pass(10);
  core.onBalancer({ type: 'assign', assignment: 8 }, 1);
  server.pass(10);
  for (const at of [0, 1]) expect(lastBeat(at)).toMatchObject({ frame: { clients: 3 } });
});

test('when one balancer restarts or loses a client, the server keeps the clients of other balancers', () => {
  const restarted = withTwo();
  const left = withTwo();
  restarted.beat(0, 'second');
  left.core.onBalancer({ type: 'gone', assignment: 7, hasLeft: true }, 1);
  expect([restarted.assigned(), left.assigned()]).toEqual([[1], [0]]);
});

test('the server drops the clients of a balancer that goes silent, and tells the balancer about it when it returns', () => {
  const { server, beat, lastBeat, assigned } = withTwo();
  server.pass(11_000, 100);
  expect(assigned()).toEqual([0, 1]);
  beat(0);
  server.pass(10);
  expect(assigned()).toEqual([0]);
  expect([0, 1].map(lastBeat)).toMatchObject([{ frame: { serving: true } }, { frame: { serving: false } }]);
  for (let left = UNASSIGN_REPEATS; left > 0; left -= 1)
    expect(beat(1)).toEqual([{ type: 'toBalancer', frame: { type: 'unassign', assignment: assignmentOf(1, 7) } }]);
  expect(beat(1)).toEqual([]);
});

test('a server pads heartbeats to check that large packets get through: every fourth while it is busy, none while idle, and all to a silent balancer', () => {
  const { server, beat, assigned } = withTwo();
  const paddedShareOf = (at: number) => {
    const beats = server.effects.flatMap((effect) =>
      effect.type === 'toBalancer' && effect.balancer === at && effect.frame.type === 'beat' ? [effect.frame] : [],
    );
    return beats.slice(-8).filter(({ padding }) => padding === PADDING).length / 8;
  };
  for (const isUsed of [true, false]) {
    for (let seconds = 0; seconds < 6; seconds += 1) {
      beat(0);
      if (isUsed) assigned();
      server.pass(1000, 50);
    }
    expect([0, 1].map(paddedShareOf)).toEqual([isUsed ? 1 / 4 : 0, 1]);
  }
});

test("a server that has dropped a client repeats its `unassign` message when the balancer's next heartbeat arrives", () => {
  const server = new ServerHarness();
  const beat = (instance: string) => server.core.onBalancer({ type: 'beat', instance }, 0);
  const unassign = { type: 'toBalancer', frame: { type: 'unassign', assignment: 7 } };
  server.enter(7, 1, 'alice');
  server.assign(8);
  server.open(8, 1, 'alice', { position: 1, resume: true });
  expect(beat('first')).toContainEqual(unassign);
});

test('if a delayed heartbeat makes a server wrongly assume a balancer restart and drop a client, the server tells the balancer about the dropped client', () => {
  const { beat } = withTwo();
  beat(0, 'earlier');
  expect(beat(0)).toContainEqual({ type: 'toBalancer', frame: { type: 'unassign', assignment: 7 } });
});

test('the server reports itself as not serving to a balancer until that balancer has answered a heartbeat', () => {
  const server = new ServerHarness({}, undefined, undefined, ['balancer 1', 'balancer 2']);
  const lastBeat = () => server.effects.findLast((effect) => effect.type === 'toBalancer' && effect.balancer === 1);
  server.pass(3000, 100);
  expect(lastBeat()).toMatchObject({ frame: { serving: false } });
  server.core.onBalancer({ type: 'beat', instance: 'first' }, 1);
  server.pass(10);
  expect(lastBeat()).toMatchObject({ frame: { serving: true } });
});

test('a server with two balancers stops only when both of them refuse it at the same time', () => {
  const { core, beat } = withTwo();
  const refuse = (at: number) =>
    core.onBalancer({ type: 'refused', reason: 'unknown-server' }, at).map(({ type }) => type);
  expect([refuse(0), refuse(0)]).toEqual([['log'], []]);
  beat(0);
  expect([refuse(1), refuse(0)]).toEqual([['log'], ['stop']]);
});

test('a server exits with status 77 when a balancer reports that another server uses the same server ID', () => {
  const effects = withTwo().core.onBalancer({ type: 'refused', reason: 'duplicate-server' }, 1);
  expect(effects).toMatchObject([{ type: 'stop', status: 77, reason: expect.stringMatching(/^balancer 2 refused/) }]);
});

test('a server exits with status 79 when no balancer knows its server ID', () => {
  const { core } = withTwo();
  const effects = [0, 1].flatMap((at) => core.onBalancer({ type: 'refused', reason: 'unknown-server' }, at));
  expect(effects).toMatchObject([{ type: 'log' }, { type: 'stop', status: 79 }]);
});
