/**
 * A gateway prefers the balancer and the server on its own host, which are called its home. These tests check when it moves back
 * to them after a failover. The simulator tests the move itself.
 */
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
  /** Moves the gateway to another host, while its home reports itself healthy. @returns the seconds until the gateway moves back */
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

test('the delay before a gateway moves back to its own host doubles after each failed attempt, up to ten minutes, and resets after ten stable minutes', () => {
  const { state, leave } = gateway();
  expect(Array.from({ length: 10 }, leave)).toEqual([3, 6, 12, 24, 48, 96, 192, 384, 600, 600]);
  state.nowMs += 600_000;
  expect([leave(), leave()]).toEqual([3, 6]);
});

test("a gateway that has failed over to another host answers the checks of its own host's balancer, and moves back only once the server there has served for long enough", () => {
  const { state, homing, answer } = gateway();
  for (const _ of [1, 2]) homing.onServed('home', 2);
  state.nowMs += 1e6;
  answer({ type: 'preferred', servingMs: 2999 });
  answer({ type: 'check', token: 7 });
  expect(state.sent).toMatchObject([{ servers: [1] }, { type: 'ping', token: 7 }]);
  expect(state.returns).toBe(0);
});

test('a gateway on a host without a server stops trying to move back once it uses the balancer on its own host, whichever server it is assigned to', () => {
  const { state, homing } = gateway([]);
  homing.onServed('other', 2);
  expect(state.deliver).toBeDefined();
  homing.onServed('home', 2);
  expect(state.deliver).toBeUndefined();
});
