import fs, { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { idsOf } from '../../../../src/cli/common/context';
import { init } from '../../../../src/cli/install/init';
import { followServers } from '../../../../src/cli/run/follow-servers';
import { makeKeyFor } from '../../../../src/config/keys/generate';
import { Keyring } from '../../../../src/config/keys/keyring';
import { readPublicKeys } from '../../../../src/config/keys/public-keys';
import { loadConfig } from '../../../../src/config/load';
import { Timer } from '../../../../src/lib/machine';
import { newKeyPair } from '../../../../src/protocol/transport/security';

const root = mkdtempSync(path.join(os.tmpdir(), 'synod-follow-'));
afterAll(() => rmSync(root, { recursive: true }));
afterEach(() => jest.restoreAllMocks());

function serverOf(id: number, port = 41_000 + 2 * id) {
  return { id, pub: `tcp://127.0.0.1:${port}`, rep: `tcp://127.0.0.1:${port + 1}`, dataDir: `server-${id}` };
}

/** Simulates a process that watches a configuration file with the servers 1, 2 and 3. */
async function following() {
  const out = path.join(mkdtempSync(path.join(root, 'case-')), 'cluster');
  await init({ servers: 3, basePort: 40_000, out });
  const file = path.join(out, 'cluster.json');
  const first = { ...JSON.parse(readFileSync(file, 'utf8')), founders: [1, 2, 3], members: [1, 2, 3], generation: 1 };
  const write = (ids: readonly number[], more = {}) =>
    writeFileSync(file, JSON.stringify({ ...first, servers: ids.map((id) => serverOf(id)), ...more }));
  write([1, 2, 3]);
  const config = loadConfig(file);
  const keyring = new Keyring(config, readPublicKeys(config), { servers: newKeyPair() });
  const log = { debug: jest.fn(), info: jest.fn(), warn: jest.fn(), error: jest.fn() };
  const seen: string[] = [];
  const watch = jest.spyOn(fs, 'watchFile').mockImplementation();
  const later = jest.spyOn(Timer.prototype, 'within').mockImplementation();
  followServers(config, keyring, log, (next) => seen.push(idsOf(next)));
  const check = watch.mock.lastCall?.at(-1) as () => Promise<void>;
  later.mockClear();
  return { config, keyring, write, check, later, seen, warnings: () => log.warn.mock.calls.flat() };
}

test("a running process admits a newly configured server once that server's key has arrived, and stops admitting a removed server", async () => {
  const { config, keyring, write, check, later, seen, warnings } = await following();
  const keyOf = (id: number) => readPublicKeys(config).get(`server-${id}`) ?? '';
  write([1, 2, 3, 4]);
  await check();
  await check();
  expect(warnings()).toEqual([expect.stringContaining('server-4 has no key')]);
  expect(later).toHaveBeenCalledTimes(2);
  await makeKeyFor(loadConfig(config.file), 'server-4');
  await check();
  expect(keyring.connecting(serverOf(4).pub).theirs).toBe(keyOf(4));
  write([1, 2, 4], { generation: 2, members: [1, 2, 4] });
  await check();
  expect([3, 4].map((id) => keyring.admits('servers', keyOf(id)))).toEqual([false, true]);
  expect(seen).toEqual(['1, 2, 3, 4', '1, 2, 4']);
});

test.each([
  ['member 3 is missing', [1, 2], {}],
  ['older than the last membership change', [1, 2, 3], { generation: 0 }],
  ['now describes another cluster', [1, 2, 3], { cluster: 'other' }],
  ['changed without synod members', [1, 2, 4], { founders: undefined }],
])(
  'a running process ignores a changed configuration file whose server list cannot be trusted, and logs why (%s)',
  async (expected, ids, more) => {
    const { write, check, seen, warnings } = await following();
    write(ids, more);
    await check();
    expect([seen, warnings()]).toEqual([[], [expect.stringContaining(expected)]]);
  },
);

test('a new server whose address is corrected between two reads of the file is reconnected', async () => {
  const { config, write, check, seen, warnings } = await following();
  write([1, 2, 3, 4]);
  await makeKeyFor(loadConfig(config.file), 'server-4');
  await check();
  write([], { servers: [serverOf(1), serverOf(2), serverOf(3), serverOf(4, 42_000)] });
  await check();
  expect([seen, warnings()]).toEqual([['1, 2, 3, 4', '1, 2, 3', '1, 2, 3, 4'], []]);
});

test('a changed address in the configuration logs that a restart is needed', async () => {
  const { write, check, warnings } = await following();
  write([], { servers: [serverOf(1), serverOf(2), serverOf(3, 42_000)] });
  await check();
  expect(warnings()).toEqual([expect.stringContaining('server 3 has a new address')]);
});
