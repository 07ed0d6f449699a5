/**
 * Tests continuous backups into a folder, from real servers that run in this process. Each backup run adds a restore point. The log rounds
 * since the last snapshot are stored in objects called pieces.
 */

import { cpSync, readdirSync, rmSync, statSync, truncateSync } from 'node:fs';
import path from 'node:path';
import { importedLogId } from '../../../../src/chat/values/log-id';
import type { Client } from '../../../../src/client/session/client';
import { freshRandom, systemTimers, thisMachine } from '../../../../src/lib/machine';
import type { Requester } from '../../../../src/protocol/transport/transport';
import { OLDEST_VERSION, PROTOCOL_VERSION } from '../../../../src/protocol/wire/frames';
import { createPeerCodec, type PeerEnvelope } from '../../../../src/protocol/wire/peer';
import { FORMAT } from '../../../../src/store/journal/folder';
import { addRestorePoint, type RestorePointOptions } from '../../../../src/tools/backup/continuous';
import { FolderDestination } from '../../../../src/tools/backup/destination';
import { withBackup } from '../../../../src/tools/backup/folder';
import type { ReadOptions } from '../../../../src/tools/backup/reading';
import { type Manifest, type RestorePoint, RestorePoints } from '../../../../src/tools/backup/restore-points';
import { say, World } from '../../chat/world';
import { createTestTransport } from '../../protocol/transport/limits';
import { LocalCluster } from '../../server/local-cluster';
import { backupOf, damage, messagesIn, mixturesOf, newFolder } from './folders';
import { requestOutsideElections } from './requester';

const DAY_MS = 86_400_000;
const codec = createPeerCodec('test');
const transport = createTestTransport();
const posted: string[] = [];
let cluster: LocalCluster;
let client: Client;

beforeAll(async () => {
  const noLoss = () => ({ random: freshRandom(), loss: 0, reorder: 0, late: 0 });
  cluster = await LocalCluster.start(3, noLoss, undefined, { snapshotBytes: 65_536 });
  client = cluster.client('alice', () => {});
  client.post({ type: 'join', room: 'lobby' });
  for (const count of [20, 20, 20]) await post(count);
});
afterAll(() => Promise.all([cluster.stop(), transport.close()]));

/** Posts messages. With the default size, about twenty of them fill a history segment. */
async function post(count: number, bytes = 3000): Promise<void> {
  for (let left = count; left > 0; left -= 1) {
    posted.push(`${posted.length} ${'x'.repeat(bytes)}`);
    client.post(say('lobby', posted.at(-1) as string));
  }
  await cluster.until('all is acknowledged', () => client.state.unconfirmed === 0);
}

interface Run extends Partial<RestorePointOptions> {
  /** Changes a server's answers. */
  readonly change?: (answer: PeerEnvelope, server: number) => PeerEnvelope;
  /** Simulates a crash: the backup run is aborted once it has written this many objects. */
  readonly writes?: number;
}

async function backUp(folder: string, { change = (answer) => answer, writes = Infinity, ...options }: Run = {}) {
  const requesters: Requester[] = [];
  const servers = new Map(
    cluster.config.servers.map(({ id, rep }) => {
      const requester = transport.connectRequester(rep);
      requesters.push(requester);
      const sendRequest = async (payload: Uint8Array) => {
        const bytes = await requestOutsideElections(requester, payload);
        return bytes?.length ? codec.encodePeer(change(codec.decodePeer(bytes) as PeerEnvelope, id)) : bytes;
      };
      return [id, { sendRequest }];
    }),
  );
  const written: string[] = [];
  const destination = new (class extends FolderDestination {
    override write(name: string, content: Uint8Array) {
      return written.push(name) > writes ? Promise.reject('killed') : super.write(name, content);
    }
  })(folder);
  const machine = {
    ...thisMachine,
    timers: { ...systemTimers, after: (ms: number, act: () => void) => systemTimers.after(ms / 50, act) },
  };
  const defaults = {
    makeRoom: async () => {},
    owner: 'ours',
    setup: undefined,
    checkedShare: 0,
    progress: () => {},
    withoutMajority: false,
  };
  const points = await RestorePoints.open(destination);
  try {
    return {
      ...(await addRestorePoint(points, { cluster: 'test', servers, machine, ...defaults, ...options })),
      written,
    };
  } finally {
    for (const requester of requesters) requester.close();
  }
}

/** Makes backups until the servers have written their last snapshot, so that later backups see a stable state. */
async function settled(folder: string): Promise<void> {
  while ((await backUp(folder)).point);
}

const textsIn = async (folder: string, options?: Partial<ReadOptions>) =>
  (await messagesIn(folder, options)).map(({ text }) => text);
const restorePointsIn = (folder: string) => RestorePoints.open(new FolderDestination(folder));
const firstSegmentIn = (folder: string) => `history/${readdirSync(path.join(folder, 'history')).sort()[0]}`;

/** Adds a modified copy of the newest restore point, as a backup of a different log would have written it. */
async function addLike(folder: string, change: (newest: Manifest) => Partial<Manifest>): Promise<void> {
  const points = await restorePointsIn(folder);
  const newest = (await points.manifestOf(points.all.at(-1) as RestorePoint)) as Manifest;
  await points.add(Date.now(), { ...newest, ...change(newest) });
}

/** Makes the servers' log look like one that was restored from a backup. */
const asRestored = (answer: PeerEnvelope) => withOrigin(answer, '0'.repeat(16));

function withOrigin(answer: PeerEnvelope, origin: string): PeerEnvelope {
  const { message } = answer;
  if (message.type !== 'StatusReply') return answer;
  const logId = `${origin}-${message.status.logId}`;
  return { ...answer, message: { ...message, status: { ...message.status, logId } } };
}

test.each([
  [OLDEST_VERSION, FORMAT - 1],
  [PROTOCOL_VERSION, FORMAT],
])(
  'a cluster on protocol version %d writes restore points in format %d, so that a release with that protocol version can read them',
  async (version, format) => {
    const folder = newFolder();
    const change = ({ message, ...answer }: PeerEnvelope): PeerEnvelope => ({
      ...answer,
      message: message.type === 'MembersReply' ? { ...message, report: { ...message.report, version } } : message,
    });
    const { point } = await backUp(folder, { change });
    expect(await (await restorePointsIn(folder)).manifestOf(point as RestorePoint)).toMatchObject({ format });
  },
);

test('a continuous backup writes only new data, writes nothing for an idle chat, and leaves every restore point readable', async () => {
  const folder = newFolder();
  await settled(folder);
  const earlier = [...posted];
  const atMs = (await restorePointsIn(folder)).all.at(-1)?.timeMs;
  expect((await backUp(folder)).written).toEqual([]);
  const first = firstSegmentIn(folder);
  await post(1);
  const { written } = await backUp(folder);
  expect(written).not.toContain(first);
  expect(written.at(-1)).toMatch(/^points/);
  expect(await textsIn(folder)).toEqual(posted);
  expect(await textsIn(folder, { atMs })).toEqual(earlier);
  await expect(textsIn(folder, { atMs: 1 })).rejects.toThrow('give --at a later time');
});

test('a repeated continuous backup skips log rounds that it has already stored, instead of downloading all rounds since the last snapshot again', async () => {
  const folder = newFolder();
  await settled(folder);
  const skipped: number[] = [];
  for (let runs = 0; runs < 8; runs += 1) {
    client.post(say('lobby', posted[posted.push(`short ${runs}`) - 1] as string));
    await post(0);
    let first = 0;
    let lowest = Infinity;
    const change = (answer: PeerEnvelope) => {
      if (answer.message.type === 'LatestSnapshot') first = answer.message.round;
      if (answer.message.type === 'Values') lowest = Math.min(lowest, answer.message.from);
      return answer;
    };
    await backUp(folder, { change });
    skipped.push(lowest - first);
  }
  expect(Math.max(...skipped)).toBeGreaterThan(0);
  expect(await textsIn(folder)).toEqual(posted);
});

test('if the last log rounds in a backup differ from those of the cluster, the next backup stores the log anew instead of reusing the stored log files', async () => {
  const folder = newFolder();
  await settled(folder);
  await (await restorePointsIn(folder)).write('rounds/other', Buffer.of(1));
  await addLike(folder, ({ rounds }) => ({ rounds: rounds.map(() => 'rounds/other') }));
  await backUp(folder);
  expect(await textsIn(folder)).toEqual(posted);
});

test('a backup run that is killed between two writes leaves the previous restore point intact, and the next run continues', async () => {
  const folder = newFolder();
  await backUp(folder);
  const earlier = [...posted];
  await post(30);
  for (let writes = 0; (await backUp(folder, { writes }).catch(String)) === 'killed'; writes += 1)
    expect(await textsIn(folder)).toEqual(earlier);
  expect(await textsIn(folder)).toEqual(posted);
});

test('a copy of a backup is readable even if a backup run happened while its folders were being copied', async () => {
  const folder = newFolder();
  const before = newFolder();
  await backUp(folder);
  cpSync(folder, before, { recursive: true });
  const earlier = [...posted];
  await post(30);
  await backUp(folder);
  for (const mixed of mixturesOf(before, folder)) expect([earlier, posted]).toContainEqual(await textsIn(mixed));
});

test('two concurrent backup runs leave readable restore points', async () => {
  const folder = newFolder();
  await Promise.all([backUp(folder, { local: [1] }), post(30), backUp(folder, { local: [2] })]);
  for (const { timeMs: atMs } of (await restorePointsIn(folder)).all) {
    const texts = await textsIn(folder, { atMs });
    expect(texts).toEqual(posted.slice(0, texts.length));
  }
});

test('pruning a backup deletes the files that only expired restore points need, but keeps recent files that a concurrent backup may be writing', async () => {
  const folder = newFolder();
  await backUp(folder);
  await post(30);
  await settled(folder);
  await (await restorePointsIn(folder)).write('rounds/young', Buffer.of(1));
  await (await restorePointsIn(folder)).prune(Date.now(), 1);
  expect(readdirSync(path.join(folder, 'rounds'))).toContain('young');
  await (await restorePointsIn(folder)).prune(Date.now() + 3 * DAY_MS, 1);
  expect(readdirSync(path.join(folder, 'rounds'))).not.toContain('young');
  for (const kind of ['points', 'indexes', 'snapshots']) expect(readdirSync(path.join(folder, kind))).toHaveLength(1);
  expect(await textsIn(folder)).toEqual(posted);
});

test('a backup makes room before its first write, but not in the backup of another cluster', async () => {
  const folder = newFolder();
  const makeRoom = jest.fn(async () => {});
  await expect(backUp(folder, { makeRoom, writes: 0 })).rejects.toBe('killed');
  expect(makeRoom).toHaveBeenCalledTimes(1);
  await backUp(folder);
  await expect(backUp(folder, { makeRoom, change: asRestored, owner: 'theirs' })).rejects.toThrow('another cluster');
  expect(makeRoom).toHaveBeenCalledTimes(1);
});

test('pruning deletes no object while the index of any restore point is unreadable', async () => {
  const folder = newFolder();
  await backUp(folder);
  const segments = readdirSync(path.join(folder, 'history'));
  damage(folder, `indexes/${readdirSync(path.join(folder, 'indexes'))[0]}`);
  await (await restorePointsIn(folder)).prune(Date.now() + 3 * DAY_MS, 1);
  expect(readdirSync(path.join(folder, 'history'))).toEqual(segments);
});

test('the next backup rewrites a missing backup file at once, but rewrites a damaged file only when it verifies the content of that file', async () => {
  const folder = newFolder();
  await settled(folder);
  rmSync(path.join(folder, 'rounds'), { recursive: true });
  damage(folder, firstSegmentIn(folder));
  expect((await backUp(folder)).repaired).toBe(0);
  await expect(textsIn(folder)).rejects.toThrow('is missing or damaged');
  expect((await backUp(folder, { checkedShare: 1 })).repaired).toBe(1);
  expect(await textsIn(folder)).toEqual(posted);
});

test('if a backup file with log rounds is found truncated, as after an interrupted upload, the next backup writes it again and all messages can be restored', async () => {
  const folder = newFolder();
  await post(1, 1);
  await settled(folder);
  for (const name of readdirSync(path.join(folder, 'rounds'))) truncateSync(path.join(folder, 'rounds', name), 1);
  await backUp(folder);
  expect(await textsIn(folder)).toEqual(posted);
});

test('a damaged log file in a backup is not counted as repaired if the new restore point does not need that file', async () => {
  const folder = newFolder();
  await settled(folder);
  await post(1, 1);
  await backUp(folder);
  const points = await restorePointsIn(folder);
  const { rounds } = (await points.manifestOf(points.all.at(-1) as RestorePoint)) as Manifest;
  const last = rounds.at(-1) as string;
  damage(folder, last);
  // The last stored piece of the log is the shortest, so the next backup merges it with the new rounds.
  for (let left = 16; left > 0; left -= 1) await post(1, 1);
  const { repaired, written } = await backUp(folder, { checkedShare: 1 });
  expect(repaired).toBe(written.includes(last) ? 1 : 0);
  expect(await textsIn(folder)).toEqual(posted);
});

test.each(['history', 'snapshots', 'rounds'])(
  'a backup run rewrites a truncated object in the folder %s at once',
  async (kind) => {
    const folder = newFolder();
    await post(1);
    await settled(folder);
    // Simulates a backup that was interrupted during its last write, so that no restore point refers to the objects yet.
    rmSync(path.join(folder, 'points'), { recursive: true });
    for (const name of readdirSync(path.join(folder, kind))) {
      const file = path.join(folder, kind, name);
      truncateSync(file, statSync(file).size - 1);
    }
    await backUp(folder);
    expect(await textsIn(folder)).toEqual(posted);
  },
);

test("if a history block is damaged on all servers, the backup lacks only that block's messages, and gets them once a server has an intact copy", async () => {
  const folder = newFolder();
  const other = newFolder();
  await settled(other);
  const lost = firstSegmentIn(other);
  const flip = (answer: PeerEnvelope) => {
    const { message } = answer;
    if (message.type !== 'FileChunk' || message.name !== lost || message.offset > 0) return answer;
    return { ...answer, message: { ...message, bytes: message.bytes.map((byte, at) => (at === 100 ? ~byte : byte)) } };
  };
  await backUp(other, { change: flip, checkedShare: 1 });
  expect(await textsIn(other)).toEqual(posted);
  expect((await backUp(folder, { change: flip })).incomplete).toBe(1);
  const warn = jest.fn();
  expect((await textsIn(folder, { warn })).slice(-20)).toEqual(posted.slice(-20));
  expect(warn).toHaveBeenCalledWith(expect.stringContaining('has only placeholders'));
  await backUp(folder, { change: (answer, server) => (server === 1 ? flip(answer) : answer), local: [1] });
  expect(await textsIn(folder)).toEqual(posted);
});

test.each<[string, (newest: Manifest) => Partial<Manifest>]>([
  ['has more rounds', ({ round }) => ({ round: round + 1000 })],
  ['has another epoch', ({ tip }) => ({ tip: tip && { ...tip, epoch: { ...tip.epoch, id: 'other' } } })],
])('a chat that was rolled back refuses to write to a backup that %s', async (_, change) => {
  const folder = newFolder();
  await backUp(folder);
  await addLike(folder, change);
  await expect(backUp(folder)).rejects.toThrow('has lost in a rollback');
});

test("a new chat, or one restored from elsewhere, refuses to write to another cluster's backup", async () => {
  const folder = newFolder();
  await backUp(folder, { change: asRestored, owner: 'theirs' });
  await expect(backUp(folder, { owner: 'theirs' })).rejects.toThrow("holds another cluster's backup");
  const other = newFolder();
  await backUp(other, { owner: 'theirs' });
  await expect(backUp(other, { change: asRestored })).rejects.toThrow("holds another cluster's backup");
});

test('an imported chat refuses to write to the backup of the chat that it replaces, although it has the same keys', async () => {
  const folder = newFolder();
  await backUp(folder);
  const change = (answer: PeerEnvelope) => withOrigin(answer, importedLogId('0'.repeat(16)));
  await expect(backUp(folder, { change })).rejects.toThrow("holds another cluster's backup");
});

test('a restored chat keeps writing to the backup that it came from, but pauses for an hour if the original chat still writes there', async () => {
  const folder = newFolder();
  await backUp(folder);
  for (const _ of [1, 2]) await backUp(folder, { change: asRestored });
  expect((await backUp(folder)).point).toBeDefined();
  await expect(backUp(folder, { change: asRestored })).rejects.toThrow('the original cluster still writes');
  const later = (answer: PeerEnvelope) => ({ ...asRestored(answer), wallMs: answer.wallMs + 3_600_000 });
  expect((await backUp(folder, { change: later })).point).toBeDefined();
});

test('if the original chat writes to a backup after it was restored, reading the backup requires choosing one of the two chats', async () => {
  const folder = newFolder();
  await backUp(folder);
  const restored = (await backUp(folder, { change: asRestored })).point as RestorePoint;
  const earlier = [...posted];
  expect(await textsIn(folder)).toEqual(earlier);
  await post(1);
  const { point: stale } = await backUp(folder);
  const [one, other] = [restored, stale as RestorePoint].map(({ timeMs }) => new Date(timeMs).toISOString());
  for (const atMs of [undefined, Date.now() + DAY_MS])
    await expect(textsIn(folder, { atMs })).rejects.toThrow(`--at ${one} for the restored cluster, or --at ${other}`);
  expect(await textsIn(folder, { atMs: restored.timeMs })).toEqual(earlier);
  expect(await textsIn(folder, { atMs: stale?.timeMs })).toEqual(posted);
});

test('the error that asks to choose between the original and the restored chat suggests a readable restore point', async () => {
  const folder = newFolder();
  await backUp(folder);
  const restored = (await backUp(folder, { change: asRestored })).point as RestorePoint;
  await addLike(folder, ({ index }) => ({ index: index.replace(/.$/, (last) => (last === '0' ? '1' : '0')) }));
  await post(1);
  await backUp(folder);
  await expect(textsIn(folder)).rejects.toThrow(
    `--at ${new Date(restored.timeMs).toISOString()} for the restored cluster`,
  );
});

test('a chat restored from a backup writes a higher generation number than an earlier restored chat, even if the original chat wrote last', async () => {
  const folder = newFolder();
  for (const change of [undefined, asRestored, undefined]) await backUp(folder, change && { change });
  await backUp(folder, { change: (answer) => withOrigin(answer, '1'.repeat(16)) });
  const all = await (await restorePointsIn(folder)).withManifests();
  expect(all.map(({ manifest }) => manifest.generation)).toEqual([0, 1, 0, 2]);
});

test('full and continuous backups refuse to share a folder', async () => {
  const folder = newFolder();
  await backUp(folder);
  await expect(withBackup(folder, 'write', async () => {})).rejects.toThrow('holds a continuous backup');
  await expect(new FolderDestination(await backupOf(new World())).refuseOtherContent()).rejects.toThrow(
    'holds backup.json',
  );
});
