import { untilSignal } from '../../../../src/cli/common/lifetime';
import { EXIT, ExitError } from '../../../../src/lib/exit';

const LIMITS = { nativeBytes: 1, clientBytes: 0, memoryCheckMs: 2 };

afterEach(() => {
  jest.restoreAllMocks();
  jest.useRealTimers();
});

test('a process ends if it uses too much memory', async () => {
  // The memory usage is mocked, because this process may use any amount after other tests.
  jest
    .spyOn(process, 'memoryUsage')
    .mockReturnValue({ rss: 150, heapTotal: 50, external: 20, heapUsed: 0, arrayBuffers: 0 });
  const running = { failed: new Promise<ExitError>(() => {}), close: async () => {} };
  await expect(untilSignal(running, LIMITS)).rejects.toMatchObject({ status: EXIT.memory });
});

test('a signal ends a process, even while it starts', async () => {
  const limits = { ...LIMITS, nativeBytes: Number.POSITIVE_INFINITY };
  const starting = untilSignal(new Promise(() => {}), limits);
  process.emit('SIGTERM', 'SIGTERM');
  expect(await starting).toBe(128 + 15);
  const close = jest.fn(async () => {});
  const running = untilSignal({ failed: new Promise(() => {}), close }, limits);
  await new Promise((resolve) => setImmediate(resolve));
  process.emit('SIGINT', 'SIGINT');
  expect(await running).toBe(128 + 2);
  expect(close).toHaveBeenCalledTimes(1);
});

test.each([
  ['to start', (error: Error) => Promise.reject(error)],
  ['later', (error: Error) => ({ failed: Promise.resolve(error), close: async () => {} })],
])('a service that fails %s leaves no signal listener and no timer behind', async (_, start) => {
  jest.useFakeTimers({ doNotFake: ['nextTick'] });
  const listeners = process.listenerCount('SIGTERM');
  await expect(untilSignal(start(new Error('it failed')), LIMITS)).rejects.toThrow('it failed');
  expect([process.listenerCount('SIGTERM'), jest.getTimerCount()]).toEqual([listeners, 0]);
});

test('each connected client raises the memory limit, until a while after it has left', async () => {
  jest.useFakeTimers();
  jest
    .spyOn(process, 'memoryUsage')
    .mockReturnValue({ rss: 150, heapTotal: 0, external: 0, heapUsed: 0, arrayBuffers: 0 });
  let clients = 20;
  let status: number | undefined;
  const running = { failed: new Promise<ExitError>(() => {}), clients: () => clients, close: async () => {} };
  const limits = { nativeBytes: 50, clientBytes: 10, memoryCheckMs: 1 };
  const ending = untilSignal(running, limits).catch((error) => {
    status = error.status;
  });
  await jest.advanceTimersByTimeAsync(30);
  clients = 0;
  await jest.advanceTimersByTimeAsync(30);
  expect(status).toBeUndefined();
  jest.advanceTimersByTime(1000);
  await ending;
  expect(status).toBe(EXIT.memory);
});

test('a process keeps running if it cannot read its memory usage because no file can be opened', async () => {
  jest.useFakeTimers({ advanceTimers: true });
  const look = jest.spyOn(process, 'memoryUsage').mockImplementation(() => {
    throw Object.assign(new Error('too many open files'), { code: 'EMFILE' });
  });
  const failed = new Promise<ExitError>((resolve) => {
    setTimeout(() => resolve(new ExitError(EXIT.disk, 'it failed')), 50);
  });
  await expect(untilSignal({ failed, close: async () => {} }, LIMITS)).rejects.toMatchObject({ status: EXIT.disk });
  expect(look).toHaveBeenCalled();
});
