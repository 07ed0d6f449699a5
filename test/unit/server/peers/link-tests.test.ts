/** When a server tests its links for large packets. */
import { DEFAULT_LIMITS, limitsOf } from '../../../../src/config/limits';
import { LinkTests } from '../../../../src/server/peers/link-tests';
import type { ServerContext } from '../../../../src/server/state/context';

function server({ isUpgraded = true, electionTimeoutMs = 400 } = {}) {
  let nowMs = 0;
  const send = jest.fn();
  const options = { limits: limitsOf({ electionTimeoutMs }, DEFAULT_LIMITS) };
  const context = { nowMs: () => nowMs, send, options, chat: { isEnabled: () => isUpgraded } };
  const tests = new LinkTests(context as unknown as ServerContext);
  /** @returns in how many of these seconds links were tested, and how often that was announced */
  const pass = (seconds: number, isServing = true) => {
    send.mockClear();
    let tested = 0;
    for (let left = seconds; left > 0; left -= 1, nowMs += 1000) {
      tests.tick(isServing);
      if (tests.areRunning) tested += 1;
    }
    return { tested, announced: send.mock.calls.length };
  };
  pass(10);
  return { tests, pass };
}

test('an idle server tests its links for two seconds after each minute', () => {
  expect(server().pass(620)).toEqual({ tested: 20, announced: 10 });
});

test("a server announces its own reason for a test, but does not echo a peer's", () => {
  const { tests, pass } = server();
  tests.onOwnReason();
  expect(pass(10)).toEqual({ tested: 2, announced: 1 });
  tests.prolong();
  expect(pass(10)).toEqual({ tested: 2, announced: 0 });
});

test('a server that cannot serve keeps all servers testing', () => {
  expect(server().pass(10, false)).toEqual({ tested: 10, announced: 10 });
});

test('with a longer election timeout, a test lasts longer', () => {
  const { tests, pass } = server({ electionTimeoutMs: 1600 });
  tests.onOwnReason();
  expect(pass(20).tested).toBe(8);
});

test('until all servers are upgraded, links are always tested, and nothing is announced', () => {
  expect(server({ isUpgraded: false }).pass(100, false)).toEqual({ tested: 100, announced: 0 });
});
