/** Tests how a client acquires and renews a leased lock, against scripted servers and with fake timers. */
import type { Command } from '../../../../src/chat/api/commands';
import type { ClientEvent } from '../../../../src/client/session/events';
import { Lease } from '../../../../src/client/session/lease';
import { thisMachine } from '../../../../src/lib/machine';

const LEASE_MS = 6000;
const pass = (ms: number) => jest.advanceTimersByTimeAsync(ms);

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

/** Creates a lease on scripted servers. If `isTaken` is true, another person already holds the lock. */
function leaseOf(isTaken = false) {
  const world = {
    claims: isTaken ? ['bob'] : [],
    /** How long the servers take to answer a command. */
    delayMs: 0,
    sent: [] as Command['type'][],
    told: [] as (string | number)[],
  };
  const post = async (command: Command) => {
    world.sent.push(command.type);
    const claim = 'claim' in command ? command.claim : '';
    const isGone = command.type !== 'lock' && !world.claims.includes(claim);
    if (command.type === 'lock') world.claims.push(claim);
    if (command.type === 'unlock') world.claims = world.claims.filter((one) => one !== claim);
    if (world.delayMs > 0) await new Promise((resolve) => setTimeout(resolve, world.delayMs));
    return isGone ? { type: 'error', code: 'no-claim', message: '' } : { type: 'ack' };
  };
  const query = async () =>
    world.claims.map((claim, at) => ({ claim, nick: claim, holds: at === 0, fence: at === 0 ? 7 : 0 }));
  const lease = new Lease({ post, query } as never, thisMachine, {
    ...{ name: 'staging', room: '', why: '', leaseMs: LEASE_MS, wait: true },
    onWait: ({ nick }) => world.told.push(`waits for ${nick}`),
    onLost: ({ code }) => world.told.push(code),
  });
  void lease.granted.then((fence) => world.told.push(typeof fence === 'number' ? fence : fence.code));
  return Object.assign(world, { lease });
}

const LOCKED = { type: 'room-event', event: 'locked', lock: 'staging' } as ClientEvent;

test('a client gives up a lock when two thirds of the lease have passed since its last confirmed renewal', async () => {
  const world = leaseOf();
  await pass(999);
  world.delayMs = 2000;
  await pass(1);
  world.delayMs = 60_000;
  // The renewal sent at 1,000 ms is confirmed at 3,000 ms, and the next one never.
  await pass(3999);
  expect(world.told).toEqual([7]);
  await pass(2);
  expect(world.told).toEqual([7, 'lease-over']);
  await pass(120_000);
  expect([world.told, world.sent]).toEqual([
    [7, 'lease-over'],
    ['lock', 'renew', 'renew'],
  ]);
});

test('a lock is held while renewals are confirmed, and lost when one is refused', async () => {
  const world = leaseOf();
  await pass(10 * LEASE_MS);
  expect(world.told).toEqual([7]);
  world.claims = [];
  await pass(1000);
  expect(world.told).toEqual([7, 'no-claim']);
});

test.each(['other-log', 'log-rolled-back'])("a lock's holder and waiter both give up on the error %s", async (code) => {
  const holder = leaseOf();
  const waiter = leaseOf(true);
  await pass(1);
  for (const { lease } of [holder, waiter]) lease.onEvent({ type: 'error', code, message: '' });
  expect(holder.told).toEqual([7, code]);
  await pass(LEASE_MS);
  expect([waiter.told, holder.sent]).toEqual([['waits for bob', code], ['lock']]);
});

test('a client that waits for a lock renews its place in the queue, queues again if the place expires, and learns when it gets the lock', async () => {
  const world = leaseOf(true);
  await pass(1500);
  world.claims = ['bob'];
  await pass(1000);
  expect(world.sent).toEqual(['lock', 'renew', 'renew', 'unlock', 'lock']);
  world.claims.shift();
  world.lease.onEvent(LOCKED);
  await pass(1);
  expect(world.told).toEqual(['waits for bob', 7]);
});

test('if a lock is granted after its lease has already run out, the client renews the lease before it reports the lock as held', async () => {
  const world = leaseOf(true);
  await pass(999);
  world.delayMs = 5000;
  await pass(1);
  world.claims.shift();
  world.delayMs = 10;
  await pass(5005);
  expect(world.told).toEqual(['waits for bob']);
  await pass(10 * LEASE_MS);
  expect(world.told).toEqual(['waits for bob', 7]);
});

test("when aborted, a client leaves a lock's queue, but keeps a lock that it holds until it releases it", async () => {
  const waiter = leaseOf(true);
  const holder = leaseOf();
  await pass(1);
  for (const { lease } of [waiter, holder]) lease.stop({ type: 'error', code: 'closed', message: '' });
  await pass(LEASE_MS);
  expect([waiter.claims, waiter.told.at(-1), holder.sent, holder.told]).toEqual([
    ['bob'],
    'closed',
    ['lock'],
    [7, 'closed'],
  ]);
  await holder.lease.release();
  expect(holder.claims).toEqual([]);
});
