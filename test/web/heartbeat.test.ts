import { systemTimers } from '../../src/lib/machine';
import { Heartbeat } from '../../src/web/heartbeat';

beforeEach(() => jest.useFakeTimers());
afterEach(() => jest.useRealTimers());

const IDLE_MS = 15_000;

/** A connection on which something has just arrived. */
function connected() {
  const seen: string[] = [];
  const startMs = Date.now();
  const note = (what: string) => () => seen.push(`${what} at ${Date.now() - startMs}`);
  const heartbeat = new Heartbeat(systemTimers, note('ping'), note('dead'));
  heartbeat.onReceived(IDLE_MS);
  return { heartbeat, seen };
}

test("an idle connection sends nothing while the gateway's pings arrive, and is given up when they stop", () => {
  const { heartbeat, seen } = connected();
  jest.advanceTimersByTime(IDLE_MS + 1000);
  heartbeat.onReceived(IDLE_MS);
  jest.runAllTimers();
  expect(seen).toEqual(['ping at 33000', 'dead at 37000']);
});

test('a dead connection is noticed five seconds after the first request, however many follow', () => {
  const { heartbeat, seen } = connected();
  for (let sent = 0; sent < 20; sent += 1) {
    heartbeat.onActivity();
    jest.advanceTimersByTime(500);
  }
  expect(seen).toEqual(['ping at 1000', 'dead at 5000']);
});

test('a request that is answered causes no ping', () => {
  const { heartbeat, seen } = connected();
  heartbeat.onActivity();
  heartbeat.onReceived(IDLE_MS);
  jest.advanceTimersByTime(IDLE_MS);
  expect(seen).toEqual([]);
});
