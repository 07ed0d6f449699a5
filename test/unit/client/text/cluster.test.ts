/** The cluster status query, and how its result is formatted. */

import { parseInput, parseJsonInput } from '../../../../src/client/commands/input';
import type { ClusterEvent } from '../../../../src/client/session/events';
import { clusterHealth, clusterLines } from '../../../../src/client/text/cluster';
import type { ServerSummary, SummaryState } from '../../../../src/protocol/wire/client';
import { plainFormat } from '../../../../src/terminal/headless/formats';
import { TIME } from '../events';
import { eventsIn, requestsIn, Script } from '../session/script';

function servers(...states: readonly SummaryState[]): readonly ServerSummary[] {
  return states.map((state, at) => ({ id: at + 1, state, committed: 20, lag: 0, clients: at, silentMs: 0, erased: 0 }));
}

const CLUSTER: ClusterEvent = {
  type: 'cluster',
  server: 1,
  leader: 2,
  ballot: '3.2',
  servers: servers('follower', 'leader', 'follower'),
  balancers: [],
};

describe('/cluster', () => {
  test('works without an open room, and can also be sent as JSON', () => {
    const action = { type: 'query', query: { type: 'cluster' } };
    expect(parseInput('/cluster', '', 'window')).toEqual(action);
    expect(parseJsonInput('{"type":"cluster","id":"c"}', 'lobby').action).toEqual(action);
  });

  test('is sent at once, even while posts are unconfirmed', () => {
    const script = new Script().online();
    script.command({ type: 'join', room: 'garden' }).flush();
    script.did(script.session.sendQuery({ type: 'place', room: 'garden', time: 0, position: 7 }, script.nowMs));
    script.did(script.session.sendQuery({ type: 'cluster' }, script.nowMs, { id: 'c', line: 0 }));
    const requested = script.look();
    expect(requestsIn(requested, 'place')).toEqual([]);
    expect(requestsIn(requested, 'cluster')).toEqual([{ type: 'cluster', id: 2 }]);
    expect(requestsIn(script.acks(1, 1, 1).look(), 'place')).toEqual([
      { type: 'place', id: 1, room: 'garden', time: 0, position: 7 },
    ]);
  });
});

describe('the cluster status', () => {
  test("is emitted once, with the query's ID, even if the response arrives twice", () => {
    const script = new Script().online();
    script.did(script.session.sendQuery({ type: 'cluster' }, script.nowMs, { id: 'c', line: 4 }));
    const ballot = { counter: 3, server: 2 };
    const answer = { type: 'cluster', id: 1, server: 1, ballot, servers: CLUSTER.servers, balancers: [] } as const;
    script.says(answer).says(answer);
    const told = script.look();
    expect(eventsIn(told, 'cluster')).toEqual([{ ...CLUSTER, id: 'c' }]);
  });

  test('names no leader before the first election', () => {
    const script = new Script().online();
    script.did(script.session.sendQuery({ type: 'cluster' }, script.nowMs));
    script.says({ type: 'cluster', id: 1, server: 1, ballot: { counter: 0, server: 0 }, servers: [], balancers: [] });
    expect(eventsIn(script.look(), 'cluster')).toMatchObject([{ leader: 0, ballot: '' }]);
  });

  test('is printed by --plain', () => {
    expect(plainFormat(TIME).show(CLUSTER, 'alice')).toMatch(/^-- all 3 servers are up; one may fail\n-- leader 2/);
  });
});

test('the cluster status prints a summary line, followed by a table of the servers', () => {
  const [one, two, three] = CLUSTER.servers as [ServerSummary, ServerSummary, ServerSummary];
  const late = { ...three, state: 'silent', lag: 7, silentMs: 61_234 } as const;
  expect(clusterLines({ ...CLUSTER, servers: [one, two, late] })).toEqual([
    '2 of 3 servers are up; one more failure stops posting',
    'leader 2, ballot 3.2; as seen by server 1, which serves you',
    '  server  state     committed  lag  clients  silent',
    '  1       follower  20         0    0        -',
    '  2       leader    20         0    1        -',
    '  3       silent    20         7    2        61 s',
  ]);
  expect(clusterLines({ ...CLUSTER, leader: 0, ballot: '' })[1]).toBe(
    'no leader; as seen by server 1, which serves you',
  );
});

describe("in the cluster's fault tolerance summary,", () => {
  const up = (there: number, all: number, other: SummaryState = 'silent') =>
    servers(...Array.from({ length: all }, (_, at) => (at < there ? 'follower' : other)));

  test.each([
    [1, 1, 'running on one server'],
    [3, 3, 'all 3 servers are up; one may fail'],
    [2, 3, '2 of 3 servers are up; one more failure stops posting'],
    [1, 3, 'posting has stopped: 1 of 3 servers is up, 2 are needed'],
    [5, 5, 'all 5 servers are up; two may fail'],
    [4, 5, '4 of 5 servers are up; one more may fail'],
    [3, 5, '3 of 5 servers are up; one more failure stops posting'],
    [2, 5, 'posting has stopped: 2 of 5 servers are up, 3 are needed'],
    [1, 5, 'posting has stopped: 1 of 5 servers is up, 3 are needed'],
    [7, 7, 'all 7 servers are up; three may fail'],
    [6, 7, '6 of 7 servers are up; two more may fail'],
    [5, 7, '5 of 7 servers are up; one more may fail'],
    [4, 7, '4 of 7 servers are up; one more failure stops posting'],
    [3, 7, 'posting has stopped: 3 of 7 servers are up, 4 are needed'],
    [1, 7, 'posting has stopped: 1 of 7 servers is up, 4 are needed'],
  ])('a cluster with %d of %d servers up is described as "%s"', (there, all, expected) => {
    expect(clusterHealth({ servers: up(there, all), leader: 1 })).toBe(expected);
  });

  test.each(['new', 'recovering', 'restoring'] as const)('a server in the state %s does not count as up', (state) => {
    expect(clusterHealth({ servers: up(2, 3, state), leader: 1 })).toContain('2 of 3');
  });

  test.each(['catching-up', 'candidate', 'leader'] as const)('a server in the state %s counts as up', (state) => {
    expect(clusterHealth({ servers: up(2, 3, state), leader: 1 })).toContain('all 3');
  });

  test('a cluster without a leader is reported as waiting for an election', () => {
    expect(clusterHealth({ servers: up(3, 3), leader: 0 })).toBe(
      'all 3 servers are up; one may fail; no leader yet: posting waits for an election',
    );
    expect(clusterHealth({ servers: up(1, 3), leader: 0 })).toBe(
      'posting has stopped: 1 of 3 servers is up, 2 are needed',
    );
  });
});
