/** A rescue and a repair use every intact copy of a damaged history file, with real processes and files. */
import { cpSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { EXIT } from '../../src/lib/exit';
import { Cluster, synod } from '../support/harness/cluster';
import { until } from '../support/harness/until';

jest.setTimeout(120_000);

let cluster: Cluster;
/** The history file that the tests damage on server 1, relative to a data folder. */
let name: string;
let intact: Buffer;
const at = (...names: string[]) => path.join(cluster.folder, ...names);
const run = (...words: string[]) => synod([...words, '--config', cluster.config]);
const complete = { status: 0, stderr: expect.not.stringContaining('placeholders') };

beforeAll(async () => {
  cluster = await Cluster.create({ servers: 3 });
  cluster.configure(({ limits }) => Object.assign(limits, { snapshotBytes: 65_536 }));
  cluster.startAll();
  await cluster.untilServing();
  const ann = cluster.client('ann');
  await ann.joined();
  const texts = Array.from({ length: 70 }, (_, index) => `${index} ${'x'.repeat(3000)}`);
  for (const [index, text] of texts.entries()) {
    ann.post(String(index), text);
    await ann.sees([text]);
  }
  const filesOf = (id: number) => readdirSync(at(`server-${id}/history`)).join();
  await until('all servers have the same history files', () => [2, 3].every((id) => filesOf(id) === filesOf(1)));
  for (const id of [1, 2, 3]) await cluster.signal(`server ${id}`, 'SIGTERM');
  name = `history/${readdirSync(at('server-1/history')).toSorted()[0]}`;
  intact = readFileSync(at('server-1', name));
});
beforeEach(() => writeFileSync(at('server-1', name), Buffer.from(intact).fill('?', 8, 9)));
afterAll(() => cluster.stop());

test('a backup without a majority takes a damaged file from a stopped server on the same host', async () => {
  cluster.logs.delete('server 1');
  cluster.startServer(1);
  await cluster.untilLogged('server 1', /started/);
  const result = await run('backup', at('rescued'), '--without-majority');
  await cluster.signal('server 1', 'SIGTERM');
  expect(result).toMatchObject(complete);
});

test('a backup of a stopped server takes a missing file from another stopped server', async () => {
  rmSync(at('server-1', name));
  expect(await run('backup', at('stopped'), '--id', '1')).toMatchObject(complete);
});

test('verify --repair takes a damaged file from another stopped server', async () => {
  expect((await run('verify', '--repair')).status).toBe(0);
  expect(readFileSync(at('server-1', name))).toEqual(intact);
});

describe('if the other servers are on other hosts', () => {
  const backUp = (folder: string, ...options: string[]) => run('backup', at(folder), '--id', '1', ...options);
  beforeAll(() => {
    for (const id of [2, 3]) renameSync(at(`server-${id}`), at(`remote-${id}`));
  });

  test('a backup gives nothing up, and says which file to copy from where', async () => {
    const advice = `${name} was found; copy that from the data folder of server 2 on 127.0.0.1 or server 3`;
    expect(await backUp('copied')).toMatchObject({ status: EXIT.data, stderr: expect.stringContaining(advice) });
    cpSync(at('remote-2', name), at('copied', name));
    expect(await backUp('copied')).toMatchObject(complete);
  });

  test('a backup with --accept-loss has placeholders, and says so', async () => {
    const stderr = expect.stringContaining('only placeholders');
    expect(await backUp('lossy', '--accept-loss')).toMatchObject({ status: 0, stderr });
  });
});
