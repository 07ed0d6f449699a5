/** Tests that a server which was down, was wiped or lost a file recovers from peers that have already truncated their logs. */

import { eventsOf } from '../../../../src/chat/values/events';
import { DEFAULT_LIMITS, DEFAULT_TIMEOUTS, limitsOf } from '../../../../src/config/limits';
import { seededRandom } from '../../../../src/lib/prng';
import { loadStored } from '../../../../src/store/data-folder/load';
import { KINDS } from '../../../../src/store/journal/files';
import type { MemoryDisk } from '../../../../src/store/journal/memory-disk';
import { VirtualCluster, type VirtualOptions } from '../virtual';

const { server } = limitsOf(DEFAULT_TIMEOUTS, DEFAULT_LIMITS);
const RESTORE_CREDIT_MS = server.restoreCreditMs;
/** Small limits, so that a few hundred messages fill several snapshots, pages and chunks. */
const LIMITS = {
  snapshotBytes: 4000,
  snapshotPartBytes: 100,
  pageEvents: 50,
  transferChunkBytes: 1000,
};
const MESSAGES = 1000;

async function started(options: Partial<VirtualOptions> = {}): Promise<{ cluster: VirtualCluster; server: number }> {
  const cluster = await VirtualCluster.start({ limits: LIMITS, ...options });
  const server = cluster.leader();
  await cluster.enter(server, 1);
  await cluster.say(server, 1, 2, MESSAGES);
  await cluster.until('all said', () => cluster.core(server).status().position >= MESSAGES + 1);
  return { cluster, server };
}

function followers(cluster: VirtualCluster): [number, number] {
  const [one = 0, other = 0] = cluster.ids.filter((id) => id !== cluster.leader());
  return [one, other];
}

test('all servers write the same segments and snapshots, and truncate the log at the second newest snapshot', async () => {
  const { cluster } = await started();
  await cluster.until('equal servers', () => cluster.equal());
  await cluster.pass(1000);
  const [first, ...others] = await Promise.all(cluster.ids.map((id) => filesOf(cluster.disk(id))));
  expect(first?.size).toBeGreaterThan(3);
  for (const files of others) expect(files).toEqual(first);
  for (const id of cluster.ids) {
    cluster.kill(id);
    const storage = await cluster.storage(id);
    const [older] = await storage.list('snapshots');
    const { log, snapshot, missing } = await loadStored(storage);
    expect(missing).toEqual([]);
    expect(snapshot?.segments.at(-1)?.through).toBe(snapshot?.position);
    expect(Number(older?.name.match(/\d+/))).toBe(log?.first);
  }
});

/** The content of all immutable files, by name. */
async function filesOf(disk: MemoryDisk): Promise<ReadonlyMap<string, string>> {
  const files = new Map<string, string>();
  for (const folder of KINDS) {
    for (const name of await disk.list(folder)) {
      const file = await disk.open(`${folder}/${name}`, false);
      files.set(`${folder}/${name}`, (await file.read(0, await file.size())).toString('base64'));
    }
  }
  return files;
}

test("a server's two latest snapshots have no file in common, so the server can still start after it loses any one snapshot file", async () => {
  const { cluster, server } = await started({ servers: 1 });
  await cluster.pass(1000);
  cluster.kill(server);
  const disk = cluster.disk(server);
  const rounds = new Set<number | undefined>();
  for (const name of await disk.list('parts')) {
    await disk.rename(`parts/${name}`, 'parts/hidden');
    rounds.add((await loadStored(await cluster.storage(server))).snapshot?.round);
    await disk.rename('parts/hidden', `parts/${name}`);
  }
  expect([...rounds]).toEqual([expect.any(Number), expect.any(Number)]);
});

test('a replaced topic is erased from all snapshot and history files', async () => {
  const { cluster, server } = await started({ servers: 1 });
  await cluster.do(server, 1, MESSAGES + 2, { type: 'topic', room: 'lobby', text: 'hunter2' });
  await cluster.say(server, 1, MESSAGES + 3, MESSAGES);
  expect(await hasText(cluster, server, 'hunter2')).toBe(true);
  await cluster.do(server, 1, 2 * MESSAGES + 3, { type: 'topic', room: 'lobby', text: 'harmless' });
  await cluster.pass(60_000);
  expect(await hasText(cluster, server, 'hunter2')).toBe(false);
});

test('a restarted server continues from its snapshot', async () => {
  const { cluster, server } = await started();
  await cluster.until('equal servers', () => cluster.equal());
  const [follower] = followers(cluster);
  cluster.kill(follower);
  await cluster.startServer(follower);
  await cluster.until('equal servers', () => cluster.equal());
  await cluster.say(server, 1, MESSAGES + 2, 50);
  await cluster.until('equal servers', () => cluster.equal());
  expect(cluster.sent.get('FindSnapshot') ?? 0).toBe(0);
});

/** Whether any immutable file contains this text. */
async function hasText(cluster: VirtualCluster, server: number, text: string): Promise<boolean> {
  const files = await filesOf(cluster.disk(server));
  return [...files.values()].some((content) => Buffer.from(content, 'base64').includes(text));
}

async function everyMessageOf(
  cluster: VirtualCluster,
  server: number,
  client: number,
  messages: number,
): Promise<void> {
  const found: string[] = [];
  for (let before = 0, more = true; more;) {
    const request = { type: 'history', id: 1, room: 'lobby', before, limit: 50 } as const;
    const page = await cluster.sendQuery(server, client, request, 'history');
    const some = eventsOf(page.runs).filter(({ kind }) => kind === 'message');
    found.unshift(...some.map(({ text }) => text));
    before = some[0]?.index ?? 0;
    more = page.more && some.length > 0;
  }
  expect(found).toEqual(Array.from({ length: messages }, (_, at) => `line ${at + 2}`));
}

test.each([
  ['comes back wiped', true],
  ['was down during a log truncation', false],
])('a server that %s fetches all messages from its peers, and votes again', async (_, wiped) => {
  const cluster = await VirtualCluster.start({ limits: LIMITS });
  const server = cluster.leader();
  const [away, other] = followers(cluster);
  await cluster.enter(server, 1);
  await cluster.say(server, 1, 2, 100);
  await cluster.until('equal servers', () => cluster.equal());
  cluster.kill(away);
  if (wiped) cluster.wipe(away);
  await cluster.say(server, 1, 102, MESSAGES - 100);
  await cluster.startServer(away);
  await cluster.until('equal servers', () => cluster.equal());
  expect(cluster.sent.get('FileChunk')).toBeGreaterThan(0);
  cluster.kill(other);
  await cluster.say(server, 1, MESSAGES + 2, 50);
  await cluster.until('a vote', () => cluster.core(away).status().position >= MESSAGES + 51);
  await cluster.enter(away, 2);
  await everyMessageOf(cluster, away, 2, MESSAGES + 50);
});

test('lost chunks are requested again, from another peer if necessary', async () => {
  const random = seededRandom(7);
  const lost = ['FindSnapshot', 'LatestSnapshot', 'FetchChunk', 'FileChunk'];
  let giver = 0;
  const { cluster } = await started({
    loses: (from, _, { type }) => {
      if (!lost.includes(type)) return false;
      if (type === 'FileChunk') giver ||= from;
      // The first peer that sends a chunk then loses most of its messages, which forces a switch to another peer.
      return from === giver ? random.next() < 0.9 : random.next() < 0.3;
    },
  });
  await cluster.until('equal servers', () => cluster.equal());
  const [away] = followers(cluster);
  cluster.kill(away);
  cluster.wipe(away);
  await cluster.startServer(away);
  await cluster.until('equal servers', () => cluster.equal());
  await cluster.enter(away, 2);
  await everyMessageOf(cluster, away, 2, MESSAGES);
});

test('a server that is killed repeatedly while it fetches a snapshot restarts each time, and eventually catches up', async () => {
  const { cluster, server } = await started();
  await cluster.until('equal servers', () => cluster.equal());
  const [away] = followers(cluster);
  cluster.kill(away);
  cluster.wipe(away);
  await cluster.startServer(away);
  for (let lives = 0; lives < 20 && !cluster.equal(); lives += 1) {
    await cluster.pass(30 * lives);
    if (cluster.equal()) break;
    cluster.kill(away);
    await cluster.startServer(away);
  }
  await cluster.until('equal servers', () => cluster.equal());
  await cluster.say(server, 1, MESSAGES + 2, 50);
  await cluster.until('equal servers', () => cluster.equal());
  await cluster.enter(away, 2);
  await everyMessageOf(cluster, away, 2, MESSAGES + 50);
});

test("messages past a room's retention are no longer returned, and are deleted from the store", async () => {
  const { cluster, server } = await started();
  expect(await hasText(cluster, server, 'line 200')).toBe(true);
  await deleteOldMessages(cluster, server);
  await cluster.enter(server, 2);
  const request = { type: 'history', id: 1, room: 'lobby', before: 0, limit: 50 } as const;
  const last = await cluster.sendQuery(server, 2, request, 'history');
  expect(eventsOf(last.runs).at(-1)?.index).toBe(2 * MESSAGES);
  const gone = await cluster.sendQuery(server, 2, { ...request, before: MESSAGES - 200 }, 'history');
  expect(gone.runs).toEqual([]);
  expect(gone.more).toBe(false);
  expect(await hasText(cluster, server, 'line 200')).toBe(false);
  expect(await hasText(cluster, server, `line ${MESSAGES + 400}`)).toBe(true);
  await cluster.until('equal servers', () => cluster.equal());
});

test("sending a snapshot to a lagging server takes only a limited share of its peers' time, and the peers keep serving clients", async () => {
  const readMs = 20;
  const { cluster, server } = await started({
    taskMs: (_, task) => (task.call === 'readRange' ? readMs : 0),
    limits: { ...LIMITS, snapshotBytes: 4500, transferChunkBytes: 1000, restoreShare: 0.25 },
  });
  await cluster.until('equal servers', () => cluster.equal());
  const [away] = followers(cluster);
  cluster.kill(away);
  cluster.wipe(away);
  await cluster.startServer(away);
  await cluster.until('that it restores', () => cluster.core(away).status().state === 'restoring');
  const givers = cluster.ids.filter((id) => id !== away);
  const before = new Map(givers.map((id) => [id, cluster.rangesRead.get(id) ?? 0]));
  const beganMs = cluster.nowMs;
  for (let seq = MESSAGES + 2; cluster.core(away).status().state === 'restoring'; seq += 1) {
    const { position } = cluster.core(server).status();
    await cluster.say(server, 1, seq, 1);
    // A message is committed within one tick, whatever is being read at the same time.
    expect(cluster.core(server).status().position).toBe(position + 1);
  }
  const tookMs = cluster.nowMs - beganMs;
  const givenMs = givers.map((id) => readMs * ((cluster.rangesRead.get(id) ?? 0) - (before.get(id) ?? 0)));
  for (const ms of givenMs) {
    expect(ms).toBeGreaterThan(readMs);
    expect(ms).toBeLessThanOrEqual(0.25 * (tookMs + RESTORE_CREDIT_MS) + 4 * readMs);
  }
  await cluster.until('equal servers', () => cluster.equal());
});

test('a server whose cleanup of old files is slow does not delete the files that it fetches in the meantime', async () => {
  let slow = 0;
  let away = 0;
  const { cluster, server } = await started({
    loses: (from, to) => from === away || to === away,
    taskMs: (id, task) => (id === slow && task.call === 'removeOthers' ? 400 : 0),
  });
  [slow] = followers(cluster);
  await cluster.say(server, 1, MESSAGES + 2, 200);
  away = slow;
  await cluster.say(server, 1, MESSAGES + 202, 1200);
  away = 0;
  await cluster.until('equal servers', () => cluster.equal());
  expect(cluster.sent.get('FileChunk')).toBeGreaterThan(0);
  await cluster.pass(1000);
  cluster.kill(slow);
  const { snapshot, missing } = await loadStored(await cluster.storage(slow));
  expect([snapshot !== undefined, missing]).toEqual([true, []]);
});

/** Sets a short retention on the lobby and posts more messages, so that the servers delete the oldest messages from disk. */
async function deleteOldMessages(cluster: VirtualCluster, server: number): Promise<void> {
  const retain = { type: 'retain', room: 'lobby', ageMs: 5000, confirmed: true } as const;
  await cluster.do(server, 1, MESSAGES + 2, retain);
  await cluster.pass(40_000);
  await cluster.say(server, 1, MESSAGES + 3, MESSAGES);
  await cluster.pass(1000);
}

test("a server that restarts with a missing file which its peers have since deleted recovers from a peer's snapshot", async () => {
  const { cluster, server } = await started();
  await cluster.until('equal servers', () => cluster.equal());
  await cluster.pass(1000);
  const [away] = followers(cluster);
  cluster.kill(away);
  const [name] = await cluster.disk(away).list('history');
  await cluster.disk(away).remove(`history/${name}`);
  await deleteOldMessages(cluster, server);
  expect(await cluster.disk(server).list('history')).not.toContain(name);
  await cluster.startServer(away);
  await cluster.until('equal servers', () => cluster.equal() || cluster.damaged.size > 0);
  expect([...cluster.damaged]).toEqual([]);
});

test('a history read that waits for a missing file ends when the server installs a snapshot that no longer has that file', async () => {
  let reader = 0;
  let away = 0;
  let failures = 0;
  let damaged = '';
  const { cluster, server } = await started({
    loses: (from, to) => from === away || to === away,
    taskMs: (id, task) => {
      if (id === reader && task.call === 'read' && task.args[0] === damaged) failures += 1;
      if (failures > 10) throw new Error('it is read again and again');
      return 0;
    },
  });
  await cluster.until('equal servers', () => cluster.equal());
  [reader] = followers(cluster);
  await cluster.enter(reader, 2);
  damaged = `history/${(await cluster.disk(reader).list('history'))[0]}`;
  await cluster.disk(reader).remove(damaged);
  away = reader;
  cluster.request(reader, 2, { type: 'history', id: 1, room: 'lobby', before: 50, limit: 10 });
  await deleteOldMessages(cluster, server);
  expect(failures).toBe(1);
  away = 0;
  await cluster.until('equal servers', () => cluster.equal());
  await cluster.pass(1000);
  expect([...cluster.damaged]).toEqual([]);
});

test("a server replaces a damaged history segment with its peers' rewritten version if they no longer have the original", async () => {
  let reader = 0;
  const { cluster, server } = await started({
    // Drops all file transfers to the server whose ID is in `reader`, so that this server cannot repair its segment until the test
    // allows it.
    loses: (_, to, { type }) => to === reader && (type === 'FileChunk' || type === 'LatestSnapshot'),
  });
  await cluster.until('equal servers', () => cluster.equal());
  await cluster.pass(1000);
  [reader] = followers(cluster);
  const own = reader;
  await cluster.enter(own, 2);
  const names = await cluster.disk(own).list('history');
  for (const name of names) await cluster.disk(own).remove(`history/${name}`);
  await deleteOldMessages(cluster, server);
  await cluster.say(server, 1, 2 * MESSAGES + 3, MESSAGES);
  expect(await cluster.disk(server).list('history')).not.toContain(names[0]);
  reader = 0;
  const filesAt = async (id: number) =>
    [...(await filesOf(cluster.disk(id))).keys()].filter((name) => name.startsWith('hist'));
  await cluster.pass(20_000);
  await cluster.say(server, 1, 3 * MESSAGES + 3, MESSAGES);
  await cluster.pass(5000);
  expect(await filesAt(own)).toEqual(await filesAt(server));
  expect([cluster.damaged.size, cluster.core(own).status().clients]).toEqual([0, 1]);
  const request = { type: 'history', id: 1, room: 'lobby', before: 0, limit: 50 } as const;
  expect(eventsOf((await cluster.sendQuery(own, 2, request, 'history')).runs)).toHaveLength(50);
});

test("a server writes no snapshot while it waits for a damaged file, and ends up with its peers' files", async () => {
  let reader = 0;
  const { cluster, server } = await started({
    loses: (_, to, { type }) => to === reader && (type === 'FileChunk' || type === 'LatestSnapshot'),
  });
  await cluster.until('equal servers', () => cluster.equal());
  await cluster.pass(1000);
  const own = followers(cluster)[0];
  reader = own;
  const [first] = await cluster.disk(own).list('history');
  await cluster.disk(own).remove(`history/${first}`);
  const snapshots = () => cluster.disk(own).list('snapshots');
  const before = await snapshots();
  await deleteOldMessages(cluster, server);
  expect(await snapshots()).toEqual(before);
  await cluster.say(server, 1, 2 * MESSAGES + 3, 2 * MESSAGES);
  await cluster.pass(1000);
  expect(await snapshots()).toEqual(before);
  reader = 0;
  await cluster.pass(60_000);
  await cluster.say(server, 1, 4 * MESSAGES + 3, MESSAGES);
  await cluster.pass(60_000);
  const ownFiles = await filesOf(cluster.disk(own));
  const others = await filesOf(cluster.disk(server));
  expect([...ownFiles.keys()]).toEqual([...others.keys()]);
});

test('if all servers have lost a history file, they keep running, and refuse only reads of its messages', async () => {
  const { cluster, server } = await started();
  await cluster.until('equal servers', () => cluster.equal());
  const [first] = await cluster.disk(server).list('history');
  for (const id of cluster.ids) await cluster.disk(id).remove(`history/${first}`);
  cluster.request(server, 1, { type: 'history', id: 7, room: 'lobby', before: 5, limit: 3 });
  const refused = () => cluster.told.some(({ message }) => message.type === 'error' && message.code === 'damaged');
  await cluster.until('a refusal', refused);
  await cluster.say(server, 1, MESSAGES + 2, MESSAGES);
  await cluster.until('equal servers', () => cluster.equal());
  const page = await cluster.sendQuery(
    server,
    1,
    { type: 'history', id: 8, room: 'lobby', before: 0, limit: 3 },
    'history',
  );
  expect(eventsOf(page.runs).map(({ index }) => index)).toEqual([2 * MESSAGES - 2, 2 * MESSAGES - 1, 2 * MESSAGES]);
  expect([...cluster.damaged]).toEqual([]);
});

test('a server fetches missing history segments from a peer, and then answers all clients that asked for those messages', async () => {
  const { cluster } = await started({ limits: { ...LIMITS, readingsAtOnce: 2 } });
  await cluster.until('equal servers', () => cluster.equal());
  const [reader] = followers(cluster);
  const clients = [2, 3, 4, 5, 6];
  for (const client of clients) await cluster.enter(reader, client);
  const before = await filesOf(cluster.disk(reader));
  const segments = (await cluster.disk(reader).list('history')).map((name) => `history/${name}`);
  for (const name of segments) await cluster.disk(reader).remove(name);
  for (const client of clients) {
    cluster.request(reader, client, { type: 'history', id: client, room: 'lobby', before: 50, limit: 10 });
  }
  const pages = () => cluster.told.filter(({ message }) => message.type === 'history');
  await cluster.until('all pages', () => pages().length === clients.length);
  await everyMessageOf(cluster, reader, 2, MESSAGES);
  const after = await filesOf(cluster.disk(reader));
  for (const name of segments) expect([name, after.get(name)]).toEqual([name, before.get(name)]);
});

test('all servers end up with the same files, even if one restarts repeatedly and another catches up from a snapshot', async () => {
  const random = seededRandom(3);
  let away = 0;
  const { cluster, server } = await started({ loses: (from, to) => from === away || to === away });
  const [restarted, restored] = followers(cluster);
  const retain = { type: 'retain', room: 'lobby', ageMs: 5000, confirmed: true } as const;
  await cluster.do(server, 1, MESSAGES + 2, retain);
  let seq = MESSAGES + 3;
  for (let time = 0; time < 12; time += 1) {
    const messages = 50 * Math.ceil(6 * random.next());
    if (time === 4) away = restored;
    if (time === 8) away = 0;
    // Let enough time pass for the retention to delete the older messages.
    if (time === 6) await cluster.pass(40_000);
    await cluster.say(server, 1, seq, messages);
    seq += messages;
    cluster.kill(restarted);
    await cluster.startServer(restarted);
    await cluster.until('a majority', () => cluster.core(restarted).status().position >= seq - 1);
  }
  await cluster.until('equal servers', () => cluster.equal());
  // Post enough messages for the log to be truncated twice.
  await cluster.say(server, 1, seq, MESSAGES);
  await cluster.until('equal servers', () => cluster.equal());
  await cluster.pass(1000);
  const [first, ...others] = await Promise.all(cluster.ids.map((id) => filesOf(cluster.disk(id))));
  for (const files of others) expect([...files.keys()]).toEqual([...(first?.keys() ?? [])]);
});

test('a server that is still catching up sends a history segment to peers that have lost their own copies', async () => {
  let server = 0;
  let withheld = '';
  const loses: VirtualOptions['loses'] = (_, to, message) =>
    message.type === 'FileChunk' && message.name === withheld && to !== server;
  const cluster = await VirtualCluster.start({ limits: LIMITS, loses });
  server = cluster.leader();
  const [restored, other] = followers(cluster);
  await cluster.enter(server, 1);
  cluster.kill(restored);
  await cluster.say(server, 1, 2, MESSAGES);
  await cluster.pass(1000);
  const [first = '', ...later] = (await cluster.disk(server).list('history'))
    .toSorted()
    .map((name) => `history/${name}`);
  withheld = later.at(-1) ?? '';
  await cluster.startServer(restored);
  await cluster.pass(3000);
  expect(cluster.core(restored).status().state).toBe('restoring');
  for (const id of [server, other]) await cluster.disk(id).remove(first);
  cluster.request(server, 1, { type: 'history', id: 1, room: 'lobby', before: 2, limit: 1 });
  const answer = () => cluster.told.find(({ message }) => message.type === 'history' || message.type === 'error');
  await cluster.until('an answer', () => answer() !== undefined);
  expect(answer()?.message.type).toBe('history');
});
