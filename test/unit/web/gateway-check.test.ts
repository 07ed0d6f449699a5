/** Tests the web app's check for a new version of itself, on a network that loses requests. */

// Uses `require`, because an import would need the browser's types, which the tests are not compiled with.
const { GatewayCheck } = require('../../../src/web/core/gateway-check');

const NEW_VERSION = 'n'.repeat(43);
const realFetch = fetch;
const fetched = jest.fn<Promise<Response>, [string, RequestInit?]>();

beforeEach(() => {
  jest.useFakeTimers();
  // Node's `AbortSignal.timeout` does not use Jest's fake timers, so it is replaced with a version that does.
  jest.spyOn(AbortSignal, 'timeout').mockImplementation((delayMs) => {
    const controller = new AbortController();
    setTimeout(() => controller.abort(), delayMs);
    return controller.signal;
  });
  fetched.mockReset().mockImplementation(async () => ({ text: async () => NEW_VERSION }) as Response);
  const document = { documentElement: { dataset: { version: 'o'.repeat(43) } } };
  Object.assign(globalThis, { document, navigator: {}, addEventListener() {}, fetch: fetched });
});

afterEach(() => {
  jest.useRealTimers();
  jest.restoreAllMocks();
  globalThis.fetch = realFetch;
});

test.each<[string, Parameters<typeof fetched.mockImplementationOnce>[0]]>([
  ['fails', () => Promise.reject(new TypeError('Failed to fetch'))],
  ['is answered by a proxy', async () => ({ text: async () => 'Bad Gateway' }) as Response],
  ['is never answered', (_, init) => new Promise((_, reject) => init?.signal?.addEventListener('abort', reject))],
])('if the version check after a reconnection %s, a retry finds the new version', async (_, first) => {
  fetched.mockImplementationOnce(first);
  const check = new GatewayCheck(() => {});
  check.onOpened();
  await jest.advanceTimersByTimeAsync(3_600_000);
  expect([check.isOutdated, fetched.mock.calls.length]).toEqual([true, 2]);
});

test('an earlier version check that fails after a reconnection does not delay the next check', async () => {
  const hanging = Promise.withResolvers<Response>();
  fetched.mockReturnValueOnce(hanging.promise);
  const check = new GatewayCheck(() => {});
  check.onOpened();
  await jest.advanceTimersByTimeAsync(3000);
  jest.spyOn(Math, 'random').mockReturnValue(0.5);
  check.onOpened();
  hanging.resolve({ text: async () => 'Gateway Timeout' } as Response);
  await jest.advanceTimersByTimeAsync(3000);
  expect(check.isOutdated).toBe(true);
});

test('a web app whose own host is down checks for a new version only a few times an hour, however often it has reconnected to another host', async () => {
  fetched.mockRejectedValue(new TypeError('Failed to fetch'));
  const check = new GatewayCheck(() => {});
  for (let count = 0; count < 10; count += 1) {
    check.onOpened();
    await jest.advanceTimersByTimeAsync(5000);
  }
  fetched.mockClear();
  await jest.advanceTimersByTimeAsync(3_600_000);
  expect(fetched.mock.calls.length).toBeLessThan(20);
});
