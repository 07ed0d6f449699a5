/** Tests the balancer's rate limit on frames. A client that exceeds it is told so, and its excess frames are dropped. */

import { DROPPED_BYTES, DROPS_BEFORE_PAUSE, MAX_PAUSE_MS, PAUSE_MS } from '../../../src/config/balancer-limits';
import { type FakeClient, LIMITS, World } from './world';

const { framesPerSec, framesAtOnce, frameBytes } = LIMITS;

/** Sends `pings` pings at once, and returns how many of them are answered. */
function answered(world: World, client: FakeClient, pings: number): number {
  const pongs = () => client.told.filter(({ type }) => type === 'pong').length;
  const before = pongs();
  for (let ping = 0; ping < pings; ping += 1) world.ping(client);
  return pongs() - before;
}

describe('at the balancer, a client that sends too fast', () => {
  test('has its frames handled only at the allowed rate', () => {
    const world = World.open();
    const client = world.join('alice');
    expect(answered(world, client, 3 * framesAtOnce)).toBe(framesAtOnce - 1); // The hello used one frame.
    world.nowMs += 500;
    expect(answered(world, client, framesPerSec)).toBe(framesPerSec / 2);
    world.nowMs += 3_600_000;
    expect(answered(world, client, 3 * framesAtOnce)).toBe(framesAtOnce);
  });

  test('is told once per second that it is throttled, and the throttling is logged', () => {
    const world = World.open();
    const client = world.join('alice');
    const told = () => client.told.filter(({ type }) => type === 'throttled');
    for (let tenth = 0; tenth < 25; tenth += 1) {
      answered(world, client, framesAtOnce);
      world.nowMs += 100;
    }
    expect(told()).toEqual(Array(3).fill({ type: 'throttled', framesPerSec }));
    const lines = world.logs.filter((line) => line.includes('frames from clients that send more than'));
    expect(lines).toHaveLength(3);
    expect(lines[0]).toBe(`dropped 1 frames from clients that send more than ${framesPerSec} a second`);
  });

  test('is allowed fewer frames if its frames are large', () => {
    const world = World.open();
    const client = world.join('alice');
    const payload = new Uint8Array(9 * frameBytes + 1);
    world.effects.length = 0;
    for (let frame = 0; frame < framesAtOnce; frame += 1) {
      world.fromClient(client, { type: 'data', assignment: client.assignment }, payload);
    }
    const passed = world.effects.filter((effect) => effect.type === 'toServer' && effect.payload);
    expect(passed).toHaveLength(Math.floor((framesAtOnce - 1) / 10));
  });

  test('may send more frames when its own server refunds part of its rate limit, but not when another server does', () => {
    const world = World.open();
    const client = world.join('alice');
    answered(world, client, framesAtOnce);
    for (const id of [1, 2, 3])
      world.fromServer(world.server(id), { type: 'refund', assignment: client.assignment, bytes: 7 * frameBytes });
    expect(answered(world, client, 100)).toBe(7);
  });

  test('makes the balancer pause briefly, for a time that grows with the amount of data that the balancer has dropped', () => {
    const world = World.open();
    const client = world.join('alice');
    const rests = () => world.effects.filter(({ type }) => type === 'pause').length;
    answered(world, client, framesAtOnce - 1);
    expect(rests()).toBe(0);
    answered(world, client, 10 * DROPS_BEFORE_PAUSE);
    expect(rests()).toBe(10);
    const large = new Uint8Array(3 * DROPS_BEFORE_PAUSE * DROPPED_BYTES);
    world.fromClient(client, { type: 'data', assignment: client.assignment }, large);
    expect(world.effects.at(-1)).toEqual({ type: 'pause', ms: 3 * PAUSE_MS });
    world.fromClient(client, undefined, new Uint8Array(100 * DROPS_BEFORE_PAUSE * DROPPED_BYTES));
    expect(world.effects.at(-1)).toEqual({ type: 'pause', ms: MAX_PAUSE_MS });
  });

  test('does not affect other clients, and is not dropped as dead', () => {
    const world = World.open();
    const [client, other] = world.joinMany(2) as [FakeClient, FakeClient];
    answered(world, client, 3 * framesAtOnce);
    expect(answered(world, other, 10)).toBe(10);
    for (let second = 0; second < 20; second += 1) {
      for (let ping = 0; ping < 2 * framesAtOnce; ping += 1) world.ping(client);
      world.pass(1000);
    }
    expect(world.info().clients).toBe(2);
  });

  test('gets a bounded number of responses, even before it says hello', () => {
    const world = World.open();
    const count = (peer: string, frame: Parameters<World['balancer']['onClient']>[1]) => {
      let effects = 0;
      for (let at = 0; at < 2 * framesAtOnce; at += 1) {
        const told = world.balancer.onClient(peer, frame, new Uint8Array(0), world.nowMs);
        effects += told.filter(({ type }) => type !== 'pause').length;
      }
      return effects;
    };
    const max = framesAtOnce + 2; // One response per allowed frame, plus one throttling notice and one log line.
    expect(count('one', { type: 'data', assignment: 7 })).toBeLessThanOrEqual(max);
    world.nowMs += 5000;
    expect(count('two', undefined)).toBe(3); // Two log lines, and one message to the client.
    // This client never confirms that it has read the responses, so the limit on its send queue bounds how many it gets.
    expect(count('three', { type: 'info-request' })).toBeLessThanOrEqual(LIMITS.clientQueueBytes / 256 + 2);
  });
});

test("the balancer forgets a client that sends only undecodable frames, and the client's rate limit, once the connection has closed", () => {
  const world = World.open();
  const before = world.balancer.peerCount;
  world.balancer.onClient('stranger', undefined, new Uint8Array(0), world.nowMs);
  expect(world.balancer.peerCount).toBe(before + 1);
  world.perform(world.balancer.onDisconnect('client'));
  world.tick();
  expect(world.balancer.peerCount).toBeLessThanOrEqual(before);
});
