/** Tests who receives presence changes, and how an idle cluster behaves. */

import { OPEN_TO_ALL } from '../../../../src/chat/values/access-rules';
import { encodeEntry } from '../../../../src/protocol/wire/batch';
import { personKey, sessionId } from '../../../support/people';
import { LIMITS, ServerHarness } from '../harness';
import { VirtualCluster } from '../virtual';

const NICKS = ['ann', 'neighbour', 'partner', 'watcher', 'stranger'];

/** Connects five people, with assignment numbers 1 to 5. Only the one named `neighbour` shares a room with Ann. */
function withFive(): ServerHarness {
  const server = new ServerHarness();
  for (const [at, nick] of NICKS.entries()) server.enter(at + 1, at + 1, nick);
  for (const one of [3, 4, 5]) server.submit(one, one, 2, [{ type: 'leave', room: 'lobby', text: '' }]);
  server.submit(3, 3, 3, [{ type: 'say', room: '@ann', text: 'hi', kind: 'message' }]);
  server.request(4, { type: 'read', after: server.core.status().position, watched: ['bob', 'ANN'] });
  server.pass(1000);
  server.told.length = 0;
  return server;
}

function toldOf(server: ServerHarness, nick: string): readonly string[] {
  server.pass(1000);
  const isTold = (at: number) =>
    server.toldTo(at + 1, 'presence').some(({ people }) => people.some((one) => one.nick === nick));
  const told = NICKS.filter((_, at) => isTold(at));
  server.told.length = 0;
  return told;
}

test('a presence change is sent to the person, to those who share a room or a direct conversation with them, and to explicit watchers', () => {
  const server = withFive();
  server.submit(1, 1, 2, [{ type: 'away', text: 'lunch' }]);
  expect(toldOf(server, 'ann')).toEqual(['ann', 'neighbour', 'partner', 'watcher']);
  server.submit(5, 5, 3, [{ type: 'away', text: 'lunch' }]);
  expect(toldOf(server, 'stranger')).toEqual(['stranger']);
});

test('a guest gets no presence updates for a watched person who shares no room with the guest', () => {
  const server = withFive();
  server.propose(encodeEntry({ type: 'access', rules: { ...OPEN_TO_ALL, firstAdmin: personKey(1) } }));
  server.submit(1, 1, 2, [
    { type: 'make-guest', who: 'watcher', until: 0 },
    { type: 'away', text: 'lunch' },
  ]);
  expect(toldOf(server, 'ann')).toEqual(['ann', 'neighbour', 'partner']);
});

test('when a person who is away joins a room, its members are told the away status', () => {
  const server = withFive();
  server.submit(5, 5, 3, [{ type: 'away', text: 'lunch' }]);
  server.pass(1000);
  server.submit(5, 5, 4, [{ type: 'join', room: 'lobby' }]);
  expect(toldOf(server, 'stranger')).toEqual(['ann', 'neighbour', 'stranger']);
});

test('a server whose clients are idle writes nothing, and runs its timer less often until a request arrives', () => {
  const server = withFive();
  server.pass(60_000);
  server.effects.length = 0;
  server.pass(600_000, 100);
  expect(server.effects.filter(({ type }) => type === 'persist')).toEqual([]);
  expect(server.core.tickMs).toBe(100);
  server.request(1, { type: 'query', id: 1, what: 'people', args: {} });
  expect(server.core.tickMs).toBe(10);
  expect(server.toldTo(1, 'answer')).toMatchObject([{ rows: { length: 5 } }]);
});

test('a connected person whom the log marks as offline is set online again', () => {
  const server = withFive();
  server.propose(encodeEntry({ type: 'unassign', session: sessionId(1), assignment: 'abcd-1' }));
  server.pass(2 * LIMITS.server.touchMs);
  expect(server.toldTo(2, 'presence').map(({ people }) => people[0]?.online)).toEqual([false, true]);
});

describe('in a cluster', () => {
  async function withTwo() {
    const cluster = await VirtualCluster.start({ limits: {} });
    const leader = cluster.leader();
    const other = (leader % 3) + 1;
    await cluster.enter(leader, 1);
    await cluster.enter(other, 2);
    const here = async () => {
      const answer = await cluster.sendQuery(leader, 1, { type: 'query', id: 1, what: 'people', args: {} }, 'answer');
      return answer.rows.length;
    };
    return { cluster, leader, other, here };
  }

  test('idle servers commit nothing and run their timers less often, and a follower returns to the normal rate when it misses a heartbeat', async () => {
    const { cluster, leader, other, here } = await withTwo();
    await cluster.pass(5000);
    const before = cluster.core(leader).status().committed;
    await cluster.pass(60_000);
    expect(cluster.ids.map((id) => cluster.core(id).isIdle)).toEqual([true, true, true]);
    expect(cluster.core(leader).tickMs).toBe(100);
    expect([cluster.core(leader).status().committed, await here()]).toEqual([before, 2]);
    cluster.nowMs += 200;
    cluster.core(other).tick();
    expect(cluster.core(other).tickMs).toBe(10);
  });

  test.each(['stays away', 'returns with other clients'])(
    'after a server crashes and %s, its former clients are marked offline',
    async (how) => {
      const { cluster, other, here } = await withTwo();
      cluster.kill(other);
      if (how !== 'stays away') {
        await cluster.startServer(other);
        cluster.assign(other, 9);
      }
      await cluster.pass(15_000);
      expect(await here()).toBe(2);
      await cluster.pass(45_000);
      expect(await here()).toBe(1);
    },
  );
});
