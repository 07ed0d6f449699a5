/** When a gateway returns to its own host. The simulator tests the whole move. */
import type { Balancers } from '../../../src/client/session/balancers';
import { Homing } from '../../../src/gateway/multiplexer/homing';
import type { ClientTransport, OnFrames } from '../../../src/protocol/transport/transport';
import { decodeClient, encodeToClient, type ToClientFrame } from '../../../src/protocol/wire/frames';

function gateway(servers = [1]) {
  const state = { nowMs: 0, returns: 0, sent: [] as unknown[], deliver: undefined as OnFrames | undefined };
  const connectDealer: ClientTransport['connectDealer'] = (_, onFrames, onConnectionChange) => {
    state.deliver = onFrames;
    onConnectionChange('up');
    return {
      send: ([route]) => state.sent.push(decodeClient(route as Uint8Array)),
      close: () => (state.deliver = undefined),
    };
  };
  const balancers = { transport: { connectDealer }, machine: { clock: { monotonicMs: () => state.nowMs } } };
  const homing = new Homing({ endpoint: 'home', servers }, balancers as Balancers, () => (state.returns += 1));
  const answer = (frame: ToClientFrame) => state.deliver?.([encodeToClient(frame)]);
  /** Leaves a home that has always been healthy. @returns the seconds until the return */
  const leave = () => {
    const { returns, nowMs: leftMs } = state;
    for (; state.returns === returns; state.nowMs += 1000) {
      homing.onServed('other', 2);
      answer({ type: 'preferred', servingMs: 1e9 });
    }
    return (state.nowMs - leftMs) / 1000 - 1;
  };
  return { state, homing, answer, leave };
}

test('each failed return doubles the wait up to ten minutes, and one that lasts as long resets it', () => {
  const { state, leave } = gateway();
  expect(Array.from({ length: 10 }, leave)).toEqual([3, 6, 12, 24, 48, 96, 192, 384, 600, 600]);
  state.nowMs += 600_000;
  expect([leave(), leave()]).toEqual([3, 6]);
});

test("a gateway that is away for long answers the balancer's flow control, and waits for its server", () => {
  const { state, homing, answer } = gateway();
  for (const _ of [1, 2]) homing.onServed('home', 2);
  state.nowMs += 1e6;
  answer({ type: 'preferred', servingMs: 2999 });
  answer({ type: 'check', token: 7 });
  expect(state.sent).toMatchObject([{ servers: [1] }, { type: 'ping', token: 7 }]);
  expect(state.returns).toBe(0);
});

test('on a host without a server, a gateway is at home at its balancer with any server', () => {
  const { state, homing } = gateway([]);
  homing.onServed('other', 2);
  expect(state.deliver).toBeDefined();
  homing.onServed('home', 2);
  expect(state.deliver).toBeUndefined();
});
