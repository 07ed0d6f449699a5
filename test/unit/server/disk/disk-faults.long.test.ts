/** Tests the disk faults that servers handle without an operator. They are listed in a table in docs/explanation/safety.md. */
import { encodeDiskEvent, lastCopyDiskEvent } from '../../../../src/chat/values/disk-events';
import { PERMIT, readNote, writeNote } from '../../../../src/store/journal/folder';
import { VirtualCluster } from '../virtual';

const SCRUB_MS = 4000;
const MESSAGES = 11_000;

/** Starts a cluster and fills it with several history segments of several chunks each. The newest rounds are in the journal. */
async function filled(servers: number, snapshotBytes = 50_000, scrubMs = SCRUB_MS): Promise<VirtualCluster> {
  const cluster = await VirtualCluster.start({ servers, scrubMs, limits: { snapshotBytes } });
  await cluster.enter(1, 1);
  await cluster.say(1, 1, 2, MESSAGES);
  await cluster.pass(2000);
  return cluster;
}

async function fileOf(cluster: VirtualCluster, id: number, folder: string, at = 0) {
  const name = `${folder}/${(await cluster.disk(id).list(folder)).at(at)}`;
  const file = await cluster.disk(id).open(name, false);
  const bytes = await file.read(0, await file.size());
  /**
   * Corrupts one byte of the file.
   * @param where a text to find in the file, or an offset as a fraction of the file's length
   */
  const spoil = (where: string | number) => {
    const offset = typeof where === 'string' ? bytes.indexOf(where) : Math.floor(where * bytes.length);
    return file.write(offset, [Uint8Array.of(~(bytes[offset] as number))]);
  };
  return { name, bytes, spoil };
}

const diskEventsOf = (cluster: VirtualCluster, id = 1) => cluster.core(id).figures().incidents;
const kindsOf = (cluster: VirtualCluster) => [...new Set(diskEventsOf(cluster).map(({ kind }) => kind))];
const votes = (cluster: VirtualCluster, id: number) => ['follower', 'leader'].includes(cluster.core(id).status().state);
const untilAllVote = (cluster: VirtualCluster) =>
  cluster.until('all vote', () => cluster.ids.every((id) => votes(cluster, id)) && cluster.equal());

/** Stops all servers, calls `harm` with the ID of each, and starts them again. */
async function whileStopped(cluster: VirtualCluster, harm: (id: number) => unknown): Promise<void> {
  for (const id of cluster.ids) cluster.kill(id);
  for (const id of cluster.ids) await harm(id);
  for (const id of cluster.ids) await cluster.startServer(id);
}

test('servers whose data folders have all been wiped do not bootstrap a new cluster, and log what the operator should do', async () => {
  const cluster = await filled(3);
  expect(await readNote(cluster.disk(1), PERMIT)).toBeUndefined();
  await whileStopped(cluster, (id) => cluster.wipe(id));
  await cluster.pass(20_000);
  expect(cluster.ids.map((id) => cluster.core(id).status().logId)).toEqual(['', '', '']);
  expect(cluster.logged.at(-1)).toMatch(/has no data.*mount the volume/);
});

test('a single wiped server catches up from its peers without permission to bootstrap a cluster, and admins are told of the repair', async () => {
  const cluster = await filled(3);
  await whileStopped(cluster, (id) => id === 2 && cluster.wipe(id));
  await untilAllVote(cluster);
  await cluster.pass(5000);
  expect(diskEventsOf(cluster)).toMatchObject([
    { kind: 'repair', text: 'server 2 lost its data, and began to fetch them from the others' },
  ]);
});

test('the scrubber repairs a history file that is damaged at a different offset on each server, without any client reading it', async () => {
  const cluster = await filled(3);
  const { bytes } = await fileOf(cluster, 1, 'history');
  for (const id of cluster.ids)
    await (await fileOf(cluster, id, 'history')).spoil([0.01, 0.5, 0.9999][id - 1] as number);
  await cluster.pass(4 * SCRUB_MS);
  for (const id of cluster.ids) expect((await fileOf(cluster, id, 'history')).bytes.equals(bytes)).toBe(true);
  expect(kindsOf(cluster)).toEqual(['repair']);
});

test.each([1, 3])(
  'a history block that is damaged on all %d servers is reported as one data loss with its message count, until an admin acknowledges the loss',
  async (servers) => {
    const cluster = await filled(servers);
    for (const id of cluster.ids) await (await fileOf(cluster, id, 'history')).spoil('line 9line');
    await cluster.until('a loss', () => kindsOf(cluster).includes('loss'));
    await cluster.pass(30_000);
    const text = expect.stringMatching(/cannot be read: [1-9]\d+ messages, posted .*2023-11-14/);
    expect(diskEventsOf(cluster)).toMatchObject([{ kind: 'loss', text }]);
    await cluster.do(1, 1, MESSAGES + 2, { type: 'acknowledge-incidents' });
    await whileStopped(cluster, () => {});
    await cluster.pass(30_000);
    expect(diskEventsOf(cluster)).toEqual([]);
  },
);

test('new damage to a history file is reported even after an admin has acknowledged an earlier loss in the same file', async () => {
  const cluster = await filled(1);
  for (const [at, share] of [0.01, 0.6].entries()) {
    await (await fileOf(cluster, 1, 'history')).spoil(share);
    await cluster.until('a loss', () => kindsOf(cluster).includes('loss'));
    await cluster.pass(3000);
    await cluster.do(1, 1, MESSAGES + 2 + at, { type: 'acknowledge-incidents' });
    expect(diskEventsOf(cluster)).toEqual([]);
  }
});

test('a single server whose snapshots are deleted writes a new one within seconds, without waiting for the scrubber', async () => {
  const cluster = await filled(1, 50_000, 1e9);
  await cluster.disk(1).remove('snapshots');
  await cluster.pass(2000);
  expect(await cluster.disk(1).list('snapshots')).toHaveLength(1);
});

test('a wiped server catches up even if one history block is damaged on all peers, and receives the rest of that file', async () => {
  const cluster = await filled(3);
  await whileStopped(cluster, async (id) =>
    id === 3 ? cluster.wipe(id) : (await fileOf(cluster, id, 'history')).spoil(0.01),
  );
  await untilAllVote(cluster);
  expect((await fileOf(cluster, 3, 'history')).bytes).toEqual((await fileOf(cluster, 1, 'history')).bytes);
});

test('servers whose journals are each damaged in a different record repair them from each other without losing data', async () => {
  const cluster = await filled(3, 1e7);
  const { position } = cluster.core(1).status();
  await whileStopped(cluster, async (id) => (await fileOf(cluster, id, 'journal')).spoil(`line ${1000 * id}`));
  await untilAllVote(cluster);
  await cluster.pass(5000);
  expect([cluster.core(1).status().position >= position, kindsOf(cluster)]).toEqual([true, ['repair']]);
  expect(cluster.logged.join()).not.toContain('lost its data');
});

test('if the same record is damaged in all journals, no leader is elected, and the server log names the recovery command', async () => {
  const cluster = await filled(3, 1e7);
  await whileStopped(cluster, async (id) => (await fileOf(cluster, id, 'journal')).spoil('line 1000'));
  await cluster.pass(20_000);
  expect([cluster.leader(), cluster.logged.at(-1)]).toEqual([0, expect.stringContaining('backup --without-majority')]);
});

test('two servers whose snapshots are all damaged get one from the third', async () => {
  const cluster = await filled(3);
  await whileStopped(cluster, async (id) => {
    for (const at of id === 3 ? [] : [0, -1]) await (await fileOf(cluster, id, 'snapshots', at)).spoil(0.5);
  });
  await untilAllVote(cluster);
});

test.each([1, 3])('a snapshot that is damaged on all %d running servers is replaced by a new one', async (servers) => {
  const cluster = await filled(servers);
  for (const id of cluster.ids) for (const at of [0, -1]) await (await fileOf(cluster, id, 'snapshots', at)).spoil(0.5);
  await cluster.pass(6 * SCRUB_MS);
  expect(kindsOf(cluster)).toEqual(['repair']);
  await whileStopped(cluster, () => {});
  await untilAllVote(cluster);
});

test.each([1, 3])(
  'journals that are deleted on all %d running servers are rewritten within seconds',
  async (servers) => {
    const cluster = await filled(servers, 1e7);
    const { position } = cluster.core(1).status();
    for (const id of cluster.ids) await cluster.disk(id).remove('journal');
    await cluster.pass(1500);
    await whileStopped(cluster, () => {});
    await untilAllVote(cluster);
    expect(cluster.core(1).status().position).toBeGreaterThanOrEqual(position);
  },
);

test('a server whose disk was rolled back to an older state catches up, and the rollback is reported', async () => {
  const cluster = await filled(3);
  const revert = await cluster.save(2);
  await cluster.say(1, 1, MESSAGES + 2, 100);
  await cluster.pass(2000);
  cluster.kill(2);
  revert();
  await cluster.startServer(2);
  await untilAllVote(cluster);
  await cluster.pass(5000);
  expect(diskEventsOf(cluster)).toMatchObject([{ kind: 'revert', text: expect.stringContaining('server 2') }]);
});

test.each([1, 3])(
  "after all %d servers are rolled back, the rollback is reported if a member's client has seen later events, but not if an unknown client claims so",
  async (servers) => {
    const cluster = await filled(servers);
    await whileStopped(cluster, () => {});
    await untilAllVote(cluster);
    const position = cluster.core(1).status().position + 40;
    await cluster.enter(1, 9, { position });
    expect(diskEventsOf(cluster)).toEqual([]);
    for (let time = 0; time < 2; time += 1) await cluster.enter(1, 1, { position: position + time });
    const text = expect.stringMatching(/rolled back.*nick1 has seen 40 later.* between 2023.* Removals .* undone/);
    expect(diskEventsOf(cluster)).toMatchObject([{ kind: 'revert', text }]);
  },
);

test('after a restart, the scrubber resumes with the file that follows the last one it checked', async () => {
  const cluster = await filled(1);
  const { name } = await fileOf(cluster, 1, 'history');
  while ((await readNote(cluster.disk(1), 'scrubbed')) !== name) await cluster.pass(10);
  await whileStopped(cluster, () => {});
  await cluster.pass(10);
  expect(await readNote(cluster.disk(1), 'scrubbed')).toBe((await fileOf(cluster, 1, 'history', 1)).name);
});

test('files in the `damaged` folder that may hold the only copy of lost messages are not deleted by erasures or restarts until an admin acknowledges the loss', async () => {
  const cluster = await VirtualCluster.start({ servers: 1, limits: { erasePauseMs: 100 } });
  await cluster.enter(1, 1);
  await cluster.say(1, 1, 2, 10);
  const disk = cluster.disk(1);
  const erased = () => cluster.core(1).figures().servers[0]?.erased;
  const restart = async (harm = async () => {}) => {
    await whileStopped(cluster, harm);
    await untilAllVote(cluster);
    await cluster.pass(5000);
  };
  await restart(async () => {
    await disk.open('damaged/last-copy', true);
    await writeNote(disk, 'incidents', encodeDiskEvent(lastCopyDiskEvent('1', 'revert', 'a fork', 'damaged')));
  });
  await cluster.enter(1, 1);
  await cluster.do(1, 1, 12, { type: 'delete', room: 'lobby', index: 1 });
  await cluster.pass(5000);
  await restart();
  expect(await readNote(disk, 'erased')).toBeDefined();
  expect([await disk.list('damaged'), erased(), kindsOf(cluster)]).toEqual([['last-copy'], 0, ['revert']]);
  await cluster.enter(1, 1);
  await cluster.do(1, 1, 13, { type: 'acknowledge-incidents' });
  await cluster.pass(5000);
  expect([await disk.list('damaged'), await readNote(disk, 'incidents')]).toEqual([[], undefined]);
  expect(erased()).toBeGreaterThan(0);
});
