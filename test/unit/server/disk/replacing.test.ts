/** Tests that a server keeps each history segment until it has the replacement, even if it is killed during the repair. */
import type { ServerContext } from '../../../../src/server/state/context';
import { loadStored } from '../../../../src/store/data-folder/load';
import { VirtualCluster } from '../virtual';

const MESSAGES = 800;
/** The numbers of the messages to delete, one in each of the first two segments. Message n has the index n - 1. */
const DELETED = [11, 491];

const startOf = (name: string) => name.split('-')[0];

async function contentOf(cluster: VirtualCluster, server: number, name: string): Promise<Buffer> {
  const file = await cluster.disk(server).open(`history/${name}`, false);
  return file.read(0, await file.size());
}

async function hasDeletedText(cluster: VirtualCluster, server: number): Promise<boolean> {
  const names = await cluster.disk(server).list('history');
  const contents = await Promise.all(names.map((name) => contentOf(cluster, server, name)));
  return contents.some((content) => DELETED.some((index) => content.includes(`line ${index}line`)));
}

/**
 * Makes a follower lose its first segment. Its peers then rewrite the first two segments, so it must repair from their snapshot.
 * @returns the cluster, and copies of the follower's data folder taken after each change during the repair
 */
async function repaired() {
  let own = 0;
  let isCutOff = false;
  const cluster = await VirtualCluster.start({
    limits: { snapshotBytes: 4000, transferChunkBytes: 1000, erasePauseMs: 3000 },
    loses: (_, to, { type }) => isCutOff && to === own && (type === 'FileChunk' || type === 'LatestSnapshot'),
    taskMs: (server) => (server === own ? 10 : 0),
  });
  const leader = cluster.leader();
  await cluster.enter(leader, 1);
  await cluster.say(leader, 1, 2, MESSAGES);
  // Erasures are rate-limited. This deletion triggers one now, so that the two deletions in `DELETED` must wait and are erased together.
  await cluster.do(leader, 1, MESSAGES + 2, { type: 'delete', room: 'lobby', index: MESSAGES });
  own = cluster.ids.find((id) => id !== leader) ?? 0;
  const peers = cluster.ids.filter((id) => id !== own);
  const [lost = '', ...intact] = await cluster.disk(own).list('history');
  await cluster.disk(own).remove(`history/${lost}`);
  isCutOff = true;
  for (const [at, index] of DELETED.entries())
    await cluster.do(leader, 1, MESSAGES + 3 + at, { type: 'delete', room: 'lobby', index: index - 1 });
  await cluster.pass(5000);
  expect([await hasDeletedText(cluster, leader), await hasDeletedText(cluster, own)]).toEqual([false, true]);
  isCutOff = false;
  const files = async (id: number) => [
    await cluster.disk(id).list('history'),
    await cluster.disk(id).list('snapshots'),
  ];
  const copies = new Map<string, () => void>();
  for (let now = ''; now !== String(await files(leader)); await cluster.pass(10)) {
    now = String(await files(own));
    if (!copies.has(now)) copies.set(now, await cluster.save(own));
    expect(cluster.nowMs).toBeLessThan(120_000);
  }
  for (const id of cluster.ids) cluster.kill(id);
  return { cluster, own, peers, lost, intact, copies: [...copies.values()] };
}

test('a server that is killed at any step of a history repair, and restarts without its peers, still has all its undamaged segments', async () => {
  const { cluster, own, lost, intact, copies } = await repaired();
  expect(copies.length).toBeGreaterThan(3);
  /** Lists the segments that the follower still has, in their original or their rewritten version. */
  const starts = async () => {
    const names = (await cluster.disk(own).list('history')).filter((name) => !name.endsWith('.part'));
    return [lost, ...intact].map(startOf).filter((start) => names.map(startOf).includes(start));
  };
  for (const rollBack of copies) {
    rollBack();
    const { missing } = await loadStored(await cluster.storage(own));
    expect(missing.filter(({ name }) => name !== `history/${lost}`)).toEqual([]);
    const before = await starts();
    await cluster.startServer(own);
    await cluster.pass(500);
    cluster.kill(own);
    expect(await starts()).toEqual(before);
  }
});

test.each(['missing', 'damaged'])(
  'a server keeps an old history segment that still has deleted text until a peer has supplied its replacement (local replacement: %s)',
  async (how) => {
    const { cluster, own, peers, intact, copies } = await repaired();
    const [old = ''] = intact;
    const names = await cluster.disk(peers[0] ?? 0).list('history');
    const replacement = names.find((name) => startOf(name) === startOf(old)) ?? '';
    for (const rollBack of copies) {
      rollBack();
      const present = await cluster.disk(own).list('history');
      if (names.every((name) => present.includes(name))) break;
    }
    const disk = cluster.disk(own);
    for (const name of (await disk.list('snapshots')).slice(0, -1)) await disk.remove(`snapshots/${name}`);
    if (how === 'missing') await disk.remove(`history/${replacement}`);
    else await (await disk.open(`history/${replacement}`, false)).write(20, [Buffer.from('damage')]);
    await cluster.startServer(own);
    await cluster.pass(1000);
    cluster.kill(own);
    await cluster.startServer(own);
    await cluster.pass(1000);
    expect(await disk.list('history')).toContain(old);
    const erasedOn = (id: number) => (cluster.core(id) as unknown as { context: ServerContext }).context.erasedOn(id);
    expect(erasedOn(own)).toBe(0);
    for (const id of peers) await cluster.startServer(id);
    await cluster.until('the erasure', () => erasedOn(own) > 0);
    expect(await disk.list('history')).toEqual(names);
    expect(await hasDeletedText(cluster, own)).toBe(false);
  },
);

test('a segment with one damaged chunk is kept on disk until a peer has sent an intact copy', async () => {
  let isCutOff = true;
  const cluster = await VirtualCluster.start({
    limits: { snapshotBytes: 4000 },
    loses: (_from, _to, { type }) => isCutOff && type === 'FileChunk',
  });
  const own = cluster.leader();
  await cluster.enter(own, 1);
  await cluster.say(own, 1, 2, MESSAGES);
  const [name = ''] = await cluster.disk(own).list('history');
  const whole = await contentOf(cluster, own, name);
  await (await cluster.disk(own).open(`history/${name}`, false)).write(20, [Buffer.from('damage')]);
  cluster.request(own, 1, { type: 'history', id: 1, room: 'lobby', before: 5, limit: 3 });
  await cluster.pass(500);
  expect(cluster.sent.get('FetchChunk')).toBeGreaterThan(0);
  expect(await cluster.disk(own).list('history')).toContain(name);
  isCutOff = false;
  await cluster.until('the page', () => cluster.told.some(({ message }) => message.type === 'history'));
  expect(await contentOf(cluster, own, name)).toEqual(whole);
});
