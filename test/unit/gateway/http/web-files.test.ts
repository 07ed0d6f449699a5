/** Tests the cache of the web app's files. routes.test.ts checks what is served. */
import fs from 'node:fs/promises';
import { webAppFiles } from '../../../../src/gateway/web/web-files';

const app = webAppFiles(
  { get: async () => ({ name: '', icon: '', picture: Buffer.alloc(0) }) },
  { addresses: () => ({ balancers: [], gateways: [] }) },
);

test('a static web file is read from disk at most once a second, and an unknown name causes no read', async () => {
  jest.useFakeTimers();
  const readdir = jest.spyOn(fs, 'readdir').mockResolvedValue(['main.js'] as never);
  const readFile = jest.spyOn(fs, 'readFile').mockResolvedValue(Buffer.from('old'));
  const get = async (address: string) => (await app.request(address)).text();
  expect(await Promise.all(['/main.js', '/main.js', '/invented.js'].map(get))).toEqual(['old', 'old', '404 Not Found']);

  readFile.mockResolvedValue(Buffer.from('upgraded'));
  expect(await get('/main.js')).toBe('old');
  expect([readdir.mock.calls.length, readFile.mock.calls.length]).toEqual([1, 1]);
  jest.advanceTimersByTime(1000);
  expect(await get('/main.js')).toBe('upgraded');
});

afterEach(() => {
  jest.useRealTimers();
  jest.restoreAllMocks();
});
