import { mkdtempSync, rmSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { init } from '../../../../src/cli/install/init';
import { verify } from '../../../../src/cli/maintain/verify';
import { openStorage } from '../../../../src/store/journal/server-storage';
import type { Storage } from '../../../../src/store/journal/storage';

const out = mkdtempSync(path.join(os.tmpdir(), 'synod-verify-'));
const config = path.join(out, 'cluster.json');
const opened: Storage[] = [];

beforeAll(() => init({ servers: 3, basePort: 40_000, out }));
afterEach(() => jest.restoreAllMocks());
afterAll(async () => {
  for (const storage of opened) await storage.close();
  rmSync(out, { recursive: true });
});

async function verified(): Promise<{ status: number; problems: readonly string[] }> {
  const write = jest.spyOn(process.stdout, 'write').mockReturnValue(true);
  const status = await verify({ config, json: true });
  const [[text] = ['']] = write.mock.calls;
  write.mockRestore();
  return { status, problems: JSON.parse(String(text)).problems };
}

test('verify exits with 0 for new data folders, with 73 if one folder is in use, and with 65 if another folder is missing as well', async () => {
  expect(await verified()).toEqual({ status: 0, problems: [] });
  const folder = (id: number) => path.join(out, `server-${id}`);
  opened.push(await openStorage(folder(1), { cluster: 'synod-3', server: 1, members: [1, 2, 3] }));
  expect(await verified()).toMatchObject({ status: 73, problems: [expect.stringContaining('server 1: ')] });
  rmSync(folder(2), { recursive: true });
  expect(await verified()).toMatchObject({
    status: 65,
    problems: [expect.stringContaining('server 1: '), expect.stringContaining('server 2: ')],
  });
});
