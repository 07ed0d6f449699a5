/** What an operator of a single server sees when its disk is missing, damaged or reverted, with real processes and files. */
import { cpSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { EXIT } from '../../src/lib/exit';
import { Cluster, synod } from '../support/harness/cluster';
import { until } from '../support/harness/until';

jest.setTimeout(120_000);

let cluster: Cluster;
let folder: string;
const run = (...words: string[]) => synod([...words, '--config', cluster.config]);
const post = (text: string) => run('post', '--room', 'lobby', text);

async function restart(signal: 'SIGTERM' | 'SIGKILL', meanwhile: () => unknown = () => {}): Promise<void> {
  await cluster.signal('server 1', signal);
  await meanwhile();
  cluster.startServer(1);
  await cluster.untilServing();
}

beforeAll(async () => {
  cluster = await Cluster.start({ servers: 1 });
  folder = path.join(cluster.folder, 'server-1');
  await post('the first message');
});
afterAll(() => cluster.stop());

test('a single server whose volume is not mounted exits with 65, and writes nothing', async () => {
  await restart('SIGTERM', async () => {
    renameSync(folder, `${folder}-volume`);
    mkdirSync(folder);
    cluster.startServer(1);
    expect(await cluster.ended('server 1')).toBe(EXIT.data);
    expect([cluster.logs.get('server 1'), readdirSync(folder)]).toEqual([
      expect.stringContaining('mount the volume'),
      [],
    ]);
    renameSync(`${folder}-volume`, folder);
  });
});

test('a running single server rewrites its deleted journal, warns about it, and then survives a kill', async () => {
  rmSync(path.join(folder, 'journal'), { recursive: true });
  await cluster.untilLogged('server 1', /written it anew/);
  expect(await run('status', '--check')).toMatchObject({
    status: 0,
    stdout: expect.stringContaining('warning: server 1 found its journal'),
  });
  await restart('SIGKILL');
  expect(await cluster.history()).toContain('the first message');
});

test('repairing a damaged journal keeps the later messages, and health checks fail until the loss is acknowledged', async () => {
  for (const text of ['the damaged message', 'a later message']) await post(text);
  await restart('SIGTERM', async () => {
    const file = path.join(folder, 'journal', readdirSync(path.join(folder, 'journal'))[0] as string);
    const bytes = readFileSync(file);
    writeFileSync(file, bytes.fill('?', bytes.indexOf('the damaged'), bytes.indexOf('the damaged') + 1));
    cluster.startServer(1);
    expect(await cluster.ended('server 1')).toBe(EXIT.data);
    expect((await run('verify', '--repair')).status).toBe(0);
  });
  expect(await cluster.history()).toMatch(/the first message\n.*a later message\n$/);
  for (const words of [['status', '--check'], ['doctor']])
    expect(await run(...words)).toMatchObject({ status: 1, stdout: expect.stringContaining('has lost 1 round') });
  await until('the loss is acknowledged', async () =>
    /^acknowledged: .*has lost 1 round/m.test((await run('acknowledge')).stdout),
  );
  expect((await run('status', '--check')).status).toBe(0);
  expect(await run('acknowledge')).toMatchObject({
    stdout: '',
    stderr: expect.stringContaining('no disk event to acknowledge'),
  });
});

test('a chat that has lost a block of its history can still be backed up, and the backup says what it lacks', async () => {
  const history = path.join(folder, 'history');
  const file = path.join(history, readdirSync(history)[0] as string);
  const bytes = Buffer.from('?');
  const intact = readFileSync(file);
  writeFileSync(file, Buffer.concat([bytes, intact.subarray(1)]));
  const { status, stderr } = await run('backup', `${folder}-backup`);
  expect([status, stderr]).toEqual([0, expect.stringMatching(/only placeholders: .*\d+ messages?/)]);
  writeFileSync(file, intact);
});

test("a reconnecting client reveals that the server's disk was reverted, and the health checks report it", async () => {
  const ann = cluster.client('ann');
  await ann.joined();
  await restart('SIGTERM', () => cpSync(folder, `${folder}-copy`, { recursive: true }));
  ann.post('1', 'after the copy');
  await ann.sees(['after the copy']);
  await restart('SIGTERM', () => {
    rmSync(folder, { recursive: true });
    renameSync(`${folder}-copy`, folder);
  });
  await cluster.untilLogged('server 1', /rolled back/);
  expect(await run('status', '--check')).toMatchObject({
    status: 1,
    stdout: expect.stringMatching(/ann has seen .* undone/),
  });
});
