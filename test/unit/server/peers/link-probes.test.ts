/** Tests when a server probes whether its links to other servers can carry large packets. */
import { DEFAULT_LIMITS, DEFAULT_TIMEOUTS, limitsOf } from '../../../../src/config/limits';
import { LinkProbes } from '../../../../src/server/peers/link-probes';
import type { ServerContext } from '../../../../src/server/state/context';

function server({ electionTimeoutMs = 400 } = {}) {
  let nowMs = 0;
  const send = jest.fn();
  const options = { limits: limitsOf({ ...DEFAULT_TIMEOUTS, electionTimeoutMs }, DEFAULT_LIMITS) };
  const context = { nowMs: () => nowMs, send, options };
  const probes = new LinkProbes(context as unknown as ServerContext);
  /** Advances the clock. @returns the number of seconds in which the server probed, and how often it announced a probe to peers */
  const pass = (seconds: number, isServing = true) => {
    send.mockClear();
    let probed = 0;
    for (let left = seconds; left > 0; left -= 1, nowMs += 1000) {
      probes.tick(isServing);
      if (probes.areRunning) probed += 1;
    }
    return { probed, announced: send.mock.calls.length };
  };
  pass(10);
  return { probes, pass };
}

test('an idle server tests its links to other servers with large packets for two seconds after each minute', () => {
  expect(server().pass(620)).toEqual({ probed: 20, announced: 10 });
});

test('a server announces a link probe that it starts itself, but does not re-announce one that a peer started', () => {
  const { probes, pass } = server();
  probes.onOwnReason();
  expect(pass(10)).toEqual({ probed: 2, announced: 1 });
  probes.prolong();
  expect(pass(10)).toEqual({ probed: 2, announced: 0 });
});

test('a server that cannot serve clients probes its links continuously, and keeps asking its peers to do the same', () => {
  expect(server().pass(10, false)).toEqual({ probed: 10, announced: 10 });
});

test('a server with a longer election timeout probes its links to other servers for longer', () => {
  const { probes, pass } = server({ electionTimeoutMs: 1600 });
  probes.onOwnReason();
  expect(pass(20).probed).toBe(8);
});
