/** Tests restoring a cluster from a backup, and how it treats servers that still have the log from before the restore. */

import { ChatMachine } from '../../../../src/chat/machine';
import { areSameLog, hasLogId } from '../../../../src/chat/values/log-id';
import { History } from '../../../../src/store/history/history';
import { type Events, writeSegment } from '../../../../src/store/history/segment';
import { finish } from '../../../../src/store/journal/file-tasks';
import { memoryStorage } from '../../../../src/store/journal/server-storage';
import { keepSnapshot } from '../../../../src/tools/backup/folder';
import { restoreInto } from '../../../../src/tools/backup/restore';
import { played, roundsOf } from '../rounds';
import { VirtualCluster } from '../virtual';

/** With these limits, logs are truncated early, so that a lagging server needs a snapshot. */
const LIMITS = { snapshotRounds: 4 };

/** Stops these servers, and restores each from a backup with the given number of messages. */
async function restore(cluster: VirtualCluster, ids: readonly number[], messages = 5): Promise<void> {
  for (const id of ids) {
    const rounds = roundsOf(messages);
    const { chat, runs } = played(rounds);
    const files = memoryStorage();
    const history = new History([], 0);
    history.append(runs);
    const segments = [(await finish(writeSegment(history.takeSegment() as Events), files)).info];
    const file = await keepSnapshot(files, chat, segments, rounds.length);
    const snapshot = {
      chat,
      file,
      segments,
      round: rounds.length,
      position: chat.position,
      size: 0,
      since: chat.position,
      owed: [],
      parts: [],
    };
    cluster.kill(id);
    cluster.wipe(id);
    const storage = await cluster.storage(id);
    await storage.load();
    await restoreInto([storage], snapshot, files, { cluster: 'test', server: id, members: cluster.ids });
  }
}

async function start(cluster: VirtualCluster, ids: readonly number[]): Promise<void> {
  for (const id of ids) await cluster.startServer(id);
}

/** A client posts the given number of messages, each in its own round. */
async function talk(cluster: VirtualCluster, client: number, messages: number): Promise<void> {
  await cluster.until('a leader', () => cluster.leader() !== 0);
  await cluster.enter(cluster.leader(), client);
  for (let index = 0; index < messages; index += 1) await cluster.say(cluster.leader(), client, 2 + index, 1);
  await cluster.pass(100);
}

/** Returns a cluster that was restored from a backup, and has committed many rounds since. */
async function afterFirstRestore(servers = 3): Promise<VirtualCluster> {
  const cluster = new VirtualCluster({ limits: LIMITS, servers });
  await restore(cluster, cluster.ids);
  await start(cluster, cluster.ids);
  await talk(cluster, 2, 40);
  return cluster;
}

const factsOf = (cluster: VirtualCluster, id: number) => {
  const { logId, position } = cluster.core(id).status();
  return { logId, position };
};

test.each([1, 3])(
  'a server (ID %i) that was left out when the cluster was restored from a backup treats its own log as damaged, and the others are unaffected',
  async (old) => {
    const cluster = await afterFirstRestore();
    const first = factsOf(cluster, old);
    const [one, other] = cluster.ids.filter((id) => id !== old) as [number, number];
    cluster.kill(old);
    await restore(cluster, [one, other]);
    await start(cluster, [one, other]);
    await talk(cluster, 3, 1);
    const second = factsOf(cluster, one);
    expect(second.logId).not.toBe(first.logId);
    await cluster.startServer(old);
    await cluster.pass(3000);
    expect([...cluster.damaged.keys()]).toEqual([old]);
    expect([one, other].map((id) => factsOf(cluster, id))).toEqual([second, second]);
  },
);

test('a server that was restored from a backup ignores a peer with the log of an earlier restore, and waits for a majority with the same backup', async () => {
  const cluster = await afterFirstRestore();
  const first = factsOf(cluster, 3);
  await restore(cluster, [1, 2]);
  await cluster.startServer(1);
  await cluster.pass(5000);
  expect([hasLogId(cluster.core(1).logId), cluster.leader()]).toEqual([false, 0]);
  await cluster.startServer(2);
  await cluster.until('the old one gives up', () => cluster.damaged.has(3));
  await talk(cluster, 3, 1);
  expect(factsOf(cluster, 1).logId).not.toBe(first.logId);
});

test('after a restore from a backup, a server whose journal has lost the round with the log ID does not help to create a second log', async () => {
  const cluster = new VirtualCluster({ limits: {} });
  await restore(cluster, cluster.ids);
  await start(cluster, [2, 3]);
  await talk(cluster, 2, 5);
  const { logId } = factsOf(cluster, 3);
  for (const id of [2, 3]) cluster.kill(id);
  const file = await cluster.disk(2).open('journal/000000001', false);
  await file.write((await file.read(0, await file.size())).indexOf(logId), [Buffer.from('?')]);
  await start(cluster, [1, 2]);
  await cluster.pass(10_000);
  expect(hasLogId(cluster.core(1).logId)).toBe(false);
  await cluster.startServer(3);
  await cluster.until('all have the log', () => cluster.equal() && factsOf(cluster, 1).logId === logId);
});

test.each([0, 40])('a restored server that starts %i rounds late joins the others with its data', async (rounds) => {
  const cluster = new VirtualCluster({ limits: LIMITS });
  await restore(cluster, cluster.ids);
  await start(cluster, [2, 3]);
  await cluster.until('a leader', () => cluster.leader() !== 0);
  if (rounds > 0) await talk(cluster, 2, rounds);
  await cluster.startServer(1);
  await cluster.until('it follows', () => cluster.equal() && cluster.core(1).status().state === 'follower');
  expect(cluster.damaged.size).toBe(0);
});

test('servers that were restored from different backups do not form a cluster', async () => {
  const cluster = new VirtualCluster({ limits: LIMITS });
  await restore(cluster, [1], 5);
  await restore(cluster, [2], 6);
  await start(cluster, cluster.ids);
  await cluster.pass(5000);
  expect(cluster.ids.filter((id) => hasLogId(cluster.core(id).logId))).toEqual([]);
});

test("a server with an empty disk copies the majority's log, and nothing from a server that has the log from before a restore", async () => {
  const cluster = await afterFirstRestore(5);
  await restore(cluster, [1, 2, 3]);
  cluster.kill(4);
  cluster.wipe(4);
  await cluster.startServer(4);
  await cluster.pass(5000);
  expect(factsOf(cluster, 4)).toEqual({ logId: '', position: 0 });
  await start(cluster, [1, 2, 3]);
  await talk(cluster, 3, 1);
  await cluster.until('it follows', () => cluster.core(4).status().state === 'follower');
  expect(factsOf(cluster, 4)).toEqual(factsOf(cluster, 1));
  expect([...cluster.damaged.keys()]).toEqual([5]);
});

test('a server with an empty disk and a server with the log from before a restore cannot outvote the third server', async () => {
  const cluster = await afterFirstRestore();
  cluster.kill(3);
  await restore(cluster, [1, 2]);
  await start(cluster, [1, 2]);
  await talk(cluster, 3, 1);
  const second = factsOf(cluster, 1);
  cluster.kill(2);
  cluster.wipe(2);
  await start(cluster, [3, 2]);
  await cluster.pass(5000);
  expect([cluster.damaged.size, cluster.leader(), factsOf(cluster, 1)]).toEqual([0, 0, second]);
  expect(cluster.core(2).logId).not.toBe(cluster.core(3).logId);
});

test.each([
  ['more', 40, 1],
  ['fewer', 1, 40],
])(
  'after two of three servers are rolled back and continue, the third treats its own log as damaged, even if it has %s rounds than they do',
  async (_, lost, kept) => {
    const cluster = await VirtualCluster.start({ limits: LIMITS });
    await talk(cluster, 1, 2);
    for (const id of cluster.ids) cluster.kill(id);
    const copies = [await cluster.save(1), await cluster.save(2)];
    await start(cluster, cluster.ids);
    await talk(cluster, 2, lost);
    for (const id of cluster.ids) cluster.kill(id);
    for (const rollBack of copies) rollBack();
    await start(cluster, [1, 2]);
    await talk(cluster, 3, kept);
    const facts = factsOf(cluster, 1);
    await cluster.startServer(3);
    await cluster.pass(3000);
    expect([...cluster.damaged.keys()]).toEqual([3]);
    expect([1, 2].map((id) => factsOf(cluster, id))).toEqual([facts, facts]);
    expect(cluster.leader()).not.toBe(0);
  },
);

test('two chat states count as coming from the same log only if their log IDs match, and so do their epochs at the positions that both have', () => {
  const log = (logId: string, position: number, ...epochs: readonly [string, number][]) => {
    const chat = Object.assign(new ChatMachine(), { logId, position });
    for (const [id, from] of epochs) chat.epochs.begin({ id, from });
    return chat;
  };
  const own = log('a-1', 20, ['x', 1], ['y', 11]);
  const others = [
    [log('', 0), true],
    [log('a-', 5, ['x', 1]), true],
    [log('a-1', 30, ['x', 1], ['y', 11], ['z', 21]), true],
    [log('a-2', 30, ['x', 1], ['y', 11]), false],
    [log('a-1', 15, ['x', 1]), false],
    [log('a-1', 40, ['x', 1], ['z', 35]), false],
  ] as const;
  for (const [other, is] of others) expect([areSameLog(own, other), areSameLog(other, own)]).toEqual([is, is]);
});

test('a server that missed the first round of a new cluster gets the log from the only other running server', async () => {
  let hasWriteFailed = true;
  const loses = (_: number, to: number, { type }: { type: string }) =>
    hasWriteFailed && to === 3 && !/Recover/.test(type);
  const cluster = new VirtualCluster({ limits: LIMITS, loses });
  await start(cluster, cluster.ids);
  await cluster.until('a log ID', () => [1, 2].every((id) => hasLogId(cluster.core(id).logId)));
  for (const id of cluster.ids) cluster.kill(id);
  hasWriteFailed = false;
  await start(cluster, [2, 3]);
  await cluster.until('a leader', () => cluster.leader() !== 0);
  expect(cluster.core(3).logId).toBe(cluster.core(2).logId);
});
