/** Tests that the leader expires a lock's lease that was not renewed, but never before the lease has run out for its holder. */
import type { Command } from '../../../src/chat/api/commands';
import { ServerHarness } from './harness';
import { VirtualCluster } from './virtual';

const LEASE_MS = 3000;
const LOCK = {
  type: 'lock',
  name: 'staging',
  claim: 'job',
  room: '',
  text: '',
  leaseMs: LEASE_MS,
  wait: true,
} as const;
const RENEW: Command = { type: 'renew', name: 'staging', claim: 'job' };
const LOCKS = { type: 'query', id: 1, what: 'locks', args: {} } as const;

describe('on one server', () => {
  function holding() {
    const server = new ServerHarness();
    server.enter(1, 1, 'ann');
    server.submit(1, 1, 2, [LOCK]);
    const claimsAfter = (ms: number) => {
      server.pass(ms);
      server.request(1, LOCKS);
      return server.toldTo(1, 'answer').at(-1)?.rows.length;
    };
    return { server, claimsAfter };
  }

  test.each([RENEW, LOCK])(
    "a lock's lease expires one full lease period after the last `$type` command, and not much later",
    (command) => {
      const { server, claimsAfter } = holding();
      for (const seq of [3, 4, 5]) {
        expect(claimsAfter(LEASE_MS)).toBe(1);
        server.submit(1, 1, seq, [command]);
      }
      expect([claimsAfter(LEASE_MS), claimsAfter(300)]).toEqual([1, 0]);
    },
  );

  test('a jump of the wall clock does not end a lease', () => {
    const { server, claimsAfter } = holding();
    server.aheadMs = 3_600_000;
    expect([claimsAfter(LEASE_MS), claimsAfter(300)]).toEqual([1, 0]);
  });

  test('a renewal that is in flight when the leader proposes the expiry keeps the lease', () => {
    const { server, claimsAfter } = holding();
    server.pass(LEASE_MS - 100);
    server.inOneRound(
      () => server.submit(1, 1, 3, [RENEW]),
      () => server.pass(400),
    );
    expect([claimsAfter(LEASE_MS - 500), claimsAfter(1000)]).toEqual([1, 0]);
  });

  test('a lock without a lease causes no further log rounds', () => {
    const { server, claimsAfter } = holding();
    server.submit(1, 1, 3, [
      { type: 'unlock', name: 'staging', claim: 'job', nick: '' },
      { ...LOCK, leaseMs: 0 },
    ]);
    const { committed } = server.core.status();
    expect([claimsAfter(LEASE_MS), server.core.status().committed]).toEqual([1, committed]);
  });
});

describe('in a cluster', () => {
  /** Starts a cluster in which a client that is connected to a follower holds the lock. */
  async function holding(loses = (_from: number, _to: number) => false) {
    const cluster = await VirtualCluster.start({ limits: {}, loses });
    const leader = cluster.leader();
    const server = cluster.ids.find((id) => id !== leader) as number;
    await cluster.enter(server, 1);
    const sentMs = cluster.nowMs;
    await cluster.do(server, 1, 2, LOCK);
    const isHeld = async () => (await cluster.sendQuery(server, 1, LOCKS, 'answer')).rows.length > 0;
    const endMs = async () => {
      const { position } = cluster.core(server).status();
      expect(await isHeld()).toBe(true);
      await cluster.until('an event', () => cluster.core(server).status().position > position);
      expect(await isHeld()).toBe(false);
      return cluster.nowMs;
    };
    return { cluster, leader, server, sentMs, endMs };
  }

  test("after a leader change, the new leader expires a lock's lease, but not before the lease has run out", async () => {
    const { cluster, leader, sentMs, endMs } = await holding();
    cluster.kill(leader);
    expect((await endMs()) - sentMs).toBeGreaterThanOrEqual(LEASE_MS);
  });

  test('a partitioned leader that missed the renewals does not expire the lease when it returns', async () => {
    let cutOff = 0;
    const { cluster, leader, server, endMs } = await holding((from, to) => from === cutOff || to === cutOff);
    cutOff = leader;
    let renewedMs = 0;
    for (let seq = 3; seq < 20; seq += 1) {
      renewedMs = cluster.nowMs;
      await cluster.do(server, 1, seq, RENEW);
    }
    cutOff = 0;
    expect((await endMs()) - renewedMs).toBeGreaterThanOrEqual(LEASE_MS);
    await cluster.until('equal states', () => cluster.equal());
  });
});
