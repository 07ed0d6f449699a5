/** `synod members` with real processes. */

import { readFileSync, writeFileSync } from 'node:fs';
import { EXIT } from '../../src/lib/exit';
import { Cluster, synod } from '../support/harness/cluster';
import { checkTranscripts, Load } from '../support/harness/load';
import { freePorts } from '../support/harness/ports';

let cluster: Cluster;
afterEach(() => cluster.stop());

test('a cluster grows from three servers to five, shrinks to three and replaces a dead one, under load', async () => {
  cluster = await Cluster.create();
  cluster.configure(({ limits }) => Object.assign(limits, { snapshotBytes: 65_536 }));
  cluster.startAll();
  await cluster.untilServing();
  const load = await Load.start(cluster, 2);
  await load.acks(300);
  const port = await freePorts(6);
  const at = (id: number) => `${id}=127.0.0.1:${port + 2 * Math.abs(id - 4)}`;
  const members = (...words: string[]) => synod(['members', ...words, '--config', cluster.config]);
  const change = async (newcomers: readonly number[], ...words: string[]) => {
    if (newcomers.length > 0) expect((await members(...words, '--timeout', '1')).status).toBe(EXIT.unconfirmed);
    for (const id of newcomers) cluster.startServer(id);
    expect(await members(...words, '--timeout', '60')).toMatchObject({ status: EXIT.ok });
    await load.acks(100);
  };
  const refusal = async (...words: string[]) => {
    const before = readFileSync(cluster.config, 'utf8');
    const { status, stderr } = await members(...words);
    expect(readFileSync(cluster.config, 'utf8')).toBe(before);
    return `${status} ${stderr}`;
  };

  expect(await refusal('add', at(4))).toMatch(/^1 .*would have 4 members/);
  expect(await refusal('add', '4')).toMatch(/^2 .*like: synod members add/);
  const older = `${cluster.config}.older`;
  writeFileSync(older, readFileSync(cluster.config));
  await change([4, 5], 'add', at(4), at(5));
  expect((await synod(['members', 'remove', '1', '2', '--config', older])).stderr).toContain('before server 4 became');
  await change([], 'remove', '1', '2');
  for (const id of [1, 2]) expect(await cluster.ended(`server ${id}`)).toBe(EXIT.removed);
  await cluster.signal('server 3', 'SIGKILL');
  expect(await refusal('replace', '3', at(2))).toMatch(/^1 .*the server id 2 was used before; choose 6/);
  // This replacement stays unfinished, because the new server 6 does not run. The configuration then lists four servers, but only three of
  // them are members, so the two running servers must still be a majority.
  await members('replace', '3', at(6), '--timeout', '1');
  await cluster.until(({ leader, servers }) => leader !== 0 && servers.length === 4, 'the status shows a leader');
  await change([6], 'replace', '3', at(6));

  // None of the original servers is left. A wiped server must still find the cluster.
  await cluster.signal('server 4', 'SIGKILL');
  cluster.wipe(4);
  cluster.startServer(4);
  await cluster.until(({ servers }) => servers.every(({ state }) => /follower|leader/.test(state)), 'all vote');
  await load.stop();
  checkTranscripts(load.clients);
  await cluster.untilEqual();
  expect(JSON.parse((await members('--json')).stdout)).toMatchObject({ members: [4, 5, 6], generation: 3 });
}, 300_000);
