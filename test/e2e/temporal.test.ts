/** Tests the program on a Node that was built without `Temporal`, as some distributions have it. */
import path from 'node:path';
import { EXIT } from '../../src/lib/exit';
import { ROOT } from '../../src/lib/version';
import { Cluster, synod } from '../support/harness/cluster';

const WITH_SCHEDULE = path.join(ROOT, 'test/e2e/releases/recorded/0.6.0/export.jsonl');
const env = { ...process.env, NODE_OPTIONS: '--import "data:text/javascript,delete globalThis.Temporal"' };

let cluster: Cluster;
beforeAll(async () => {
  cluster = await Cluster.create({ servers: 1 });
});
afterAll(() => cluster.stop());

test.each([
  ['the import of a schedule', ['import', WITH_SCHEDULE]],
  ['a server', ['server', '--id', '1']],
])('without Temporal, %s ends with an error that blames Node, and not a time zone', async (_, words) => {
  const { status, stderr } = await synod([...words, '--config', cluster.config], '', env);
  expect([status, stderr]).toEqual([EXIT.config, expect.stringContaining('this Node has no Temporal')]);
});
