/** The latest release and this build in one cluster, with real processes. */

import { readFileSync } from 'node:fs';
import { EXIT } from '../../src/lib/exit';
import { PROTOCOL_VERSION } from '../../src/protocol/wire/frames';
import { Cluster, synod } from '../support/harness/cluster';
import { BIN } from '../support/harness/constants';
import { checkTranscripts, Load } from '../support/harness/load';
import { installNextVersion } from '../support/harness/next-version';
import { installRelease } from './releases/program';

let cluster: Cluster;
afterEach(() => cluster.stop());

test('a cluster of the latest release is upgraded one process at a time under load, with one rollback', async () => {
  cluster = await Cluster.create();
  // Snapshots of both versions have to be the same bytes.
  cluster.configure(({ limits }) => Object.assign(limits, { snapshotBytes: 65_536 }));
  const release = installRelease(cluster.folder);
  // Until this build has a protocol of its own, a renumbered copy of it shows the switch.
  const next = PROTOCOL_VERSION > release.protocol ? BIN : installNextVersion(cluster.folder);
  cluster.bin = release.bin;
  // The release's own `init` leaves the data folders empty.
  for (const id of cluster.serverIds) cluster.wipe(id);
  cluster.startAll();
  await cluster.untilServing();
  const load = await Load.start(cluster, 1);
  cluster.bin = next;
  const newer = cluster.client('newer');
  await newer.joined();
  const run = (...words: string[]) => synod([...words, '--config', cluster.config], '', process.env, next);
  const version = async () => JSON.parse((await run('members', '--json')).stdout).version;
  const formatOf = (id: number) => JSON.parse(readFileSync(`${cluster.folder}/server-${id}/owner.json`, 'utf8')).format;
  const restart = async (id: number, bin: string, isWiped = false) => {
    await cluster.signal(`server ${id}`, 'SIGTERM');
    if (isWiped) cluster.wipe(id);
    cluster.bin = bin;
    cluster.startServer(id);
    await cluster.until(({ servers }) => servers.every(({ state }) => /follower|leader/.test(state)), 'all vote');
    await load.acks(200);
  };

  await restart(1, next);
  await restart(2, next);
  expect(await version()).toBe(release.protocol);
  // An old server gets everything from new ones, and reads what a new one wrote.
  await restart(3, release.bin, true);
  await restart(2, release.bin);
  await restart(3, next);
  expect(await version()).toBe(release.protocol);
  await restart(2, next);
  for (const id of cluster.serverIds)
    await cluster.until(() => formatOf(id) === release.format + 1, `a new format at ${id}`);
  expect(await version()).toBe(release.protocol + 1);
  await cluster.signal('balancer', 'SIGTERM');
  cluster.startBalancer();
  await load.acks(200);
  await load.stop();
  checkTranscripts(load.clients);
  await newer.sees(load.clients.flatMap(({ posted }) => posted.slice(-1000)));
  await cluster.untilEqual();
  expect([...cluster.logs.values()].join()).not.toMatch(/different history|damaged|PUB of server/);

  // Now it is too late to go back.
  for (const id of cluster.serverIds) await cluster.signal(`server ${id}`, 'SIGTERM');
  cluster.bin = release.bin;
  cluster.startServer(1);
  expect(await cluster.ended('server 1')).toBe(EXIT.data);
  await cluster.untilLogged('server 1', /holds data of format/);
  expect((await run('verify')).status).toBe(EXIT.ok);
}, 300_000);
