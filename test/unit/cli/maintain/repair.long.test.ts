/** `synod verify --repair` on the data folder of the only server of a cluster, with real files. */

import {
  cpSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { ChatMachine } from '../../../../src/chat/machine';
import { diskEventsIn, isAboutLastCopy } from '../../../../src/chat/values/disk-events';
import { type ChatEvent, eventsOf } from '../../../../src/chat/values/events';
import { mendHistory, type RepairFlags } from '../../../../src/cli/maintain/repair';
import { verify } from '../../../../src/cli/maintain/verify';
import { loadConfig } from '../../../../src/config/load';
import type { ServerConfig } from '../../../../src/config/schema';
import { EXIT } from '../../../../src/lib/exit';
import { seededRandom } from '../../../../src/lib/prng';
import { decodeBatch, encodeBatch, encodeEntry } from '../../../../src/protocol/wire/batch';
import { loadStored } from '../../../../src/store/data-folder/load';
import { snapshotChunks } from '../../../../src/store/data-folder/snapshot-file';
import { History } from '../../../../src/store/history/history';
import { readPage } from '../../../../src/store/history/reading';
import { writeSegment } from '../../../../src/store/history/segment';
import { finish } from '../../../../src/store/journal/file-tasks';
import { readNote } from '../../../../src/store/journal/folder';
import { FolderDisk } from '../../../../src/store/journal/folder-disk';
import { openStorage } from '../../../../src/store/journal/server-storage';
import { StorageError } from '../../../../src/store/journal/storage';
import { withBackup } from '../../../../src/tools/backup/folder';
import { copyStopped } from '../../../../src/tools/backup/from-data-folder';
import { BALLOT, played, roundsOf, STATE } from '../../server/rounds';

const MESSAGES = 600;
const IDENTITY = { cluster: 'test', server: 1, members: [1] };
const rounds = roundsOf(MESSAGES, (seq) => `line ${seq - 1} ${'x'.repeat(150)}`);
/** The rounds at which the history segments end. The last two also have a snapshot. */
const BOUNDARIES = [200, 400, 500];

const root = mkdtempSync(path.join(os.tmpdir(), 'synod-repair-'));
const config = path.join(root, 'cluster.json');
const good = path.join(root, 'good');
const folder = path.join(root, 'server-1');
afterAll(() => rmSync(root, { recursive: true, force: true }));

beforeAll(async () => {
  const server = { id: 1, pub: 'tcp://127.0.0.1:7001', rep: 'tcp://127.0.0.1:7002', dataDir: folder };
  const balancer = { clients: 'tcp://127.0.0.1:7003', servers: 'tcp://127.0.0.1:7004' };
  writeFileSync(config, JSON.stringify({ cluster: 'test', servers: [server], balancer }));
  const storage = await openStorage(good, IDENTITY);
  await storage.load();
  const history = new History([], 0);
  let written = 0;
  for (const round of BOUNDARIES) {
    const { chat, runs } = played(rounds.slice(0, round));
    history.append(runs.slice(written));
    written = runs.length;
    const events = history.takeSegment();
    if (events) history.onKept(await finish(writeSegment(events), storage));
    const head = { round, position: chat.position, size: 0, segments: history.segments };
    if (round > 200) await storage.keep('snapshots', round, snapshotChunks(head, chat.beginSnapshot()));
  }
  for (let round = 0; round < rounds.length; round += 1) {
    const accepted = [{ round, ballot: BALLOT, value: rounds[round] as Uint8Array }];
    const state = { ...STATE, vector: [1], committed: round };
    await storage.write([{ state, accepted, ...(round === 450 && { cut: 400 }) }]);
  }
  await storage.close();
});

async function run(
  repair: boolean,
  flags: RepairFlags = {},
): Promise<{ readonly status: number; readonly lines: readonly string[] }> {
  let written = '';
  const spy = jest.spyOn(process.stdout, 'write').mockImplementation((text) => {
    written += text;
    return true;
  });
  try {
    const status = await verify({ config, repair, ...flags });
    return { status, lines: written.split('\n').slice(0, -1) };
  } finally {
    spy.mockRestore();
  }
}

/** Returns all messages that a server would have after starting on the data folder. */
async function messagesOf(): Promise<readonly ChatEvent[]> {
  const storage = await openStorage(folder, IDENTITY);
  try {
    const { log, snapshot, missing } = await loadStored(storage);
    expect(missing).toEqual([]);
    const chat = snapshot?.chat ?? new ChatMachine();
    const history = new History(snapshot?.segments ?? [], chat.position);
    for (const { round, value } of log?.accepted ?? []) {
      const batch = decodeBatch(value);
      if (round >= (snapshot?.round ?? 0) && !('bad' in batch)) history.append(chat.apply(round, batch).runs);
    }
    const query = { room: 'lobby', before: Number.POSITIVE_INFINITY, limit: 10 * MESSAGES, floor: 0 };
    const { runs } = await finish(readPage(history, query), storage);
    return eventsOf(runs).filter(({ kind }) => kind !== 'join');
  } finally {
    await storage.close();
  }
}

const texts = (messages: readonly ChatEvent[]) =>
  messages.map(({ kind, index, text }) => [index, kind === 'lost' ? '' : text]);
const ALL = Array.from({ length: MESSAGES }, (_, at) => [at + 1, `line ${at + 1} ${'x'.repeat(150)}`]);

/** Returns the numbers of the messages that a repair report lists as lost. */
function lostIn(lines: readonly string[]): ReadonlySet<number> {
  const lost = new Set<number>();
  for (const line of lines) {
    const [, from, to] =
      line.match(/#lobby: messages? (\d+)(?: to (\d+))? (?:is|are) lost, posted (?:between|before) 20/) ?? [];
    for (let index = Number(from); index <= Number(to ?? from); index += 1) lost.add(index);
  }
  return lost;
}

function damaged(name: string, damage: (file: string) => void): void {
  rmSync(folder, { recursive: true, force: true });
  cpSync(good, folder, { recursive: true });
  damage(path.join(folder, name));
}

function fileIn(kind: string, at: number): string {
  return path.join(kind, readdirSync(path.join(good, kind)).sort()[at] as string);
}

function flip(at: number) {
  return (file: string) => {
    const bytes = readFileSync(file);
    bytes.writeUInt8(bytes.readUInt8(Math.floor(at * bytes.length)) ^ 1, Math.floor(at * bytes.length));
    writeFileSync(file, bytes);
  };
}

const DAMAGE: readonly (readonly [string, (file: string) => void])[] = [
  ['removed', (file) => rmSync(file)],
  ['empty', (file) => truncateSync(file)],
  ['cut', (file) => truncateSync(file, Math.floor(readFileSync(file).length * 0.6))],
  ['changed in the middle', flip(0.5)],
  ['changed near its end', flip(0.995)],
];

test('repair leaves an intact folder unchanged', async () => {
  damaged('', () => {});
  const before = readdirSync(folder, { recursive: true }).sort();
  expect((await run(true)).status).toBe(EXIT.ok);
  expect(readdirSync(folder, { recursive: true }).sort()).toEqual(before);
  expect(texts(await messagesOf())).toEqual(ALL);
});

describe.each([0, 1, 2])('repair of history segment %d', (at) => {
  test.each(DAMAGE)('keeps all messages except those that it reports as lost, if the file is %s', async (_, damage) => {
    const name = fileIn('history', at);
    damaged(name, damage);
    const { status, lines } = await run(false);
    expect([status, lines.join()]).toEqual([EXIT.data, expect.stringContaining(path.basename(name))]);
    const repaired = await run(true);
    expect(repaired.status).toBe(EXIT.ok);
    const lost = lostIn(repaired.lines);
    // The journal still has the messages of the last segment.
    if (at === 2) expect([...lost]).toEqual([]);
    expect([...lostIn(lines)]).toEqual(expect.arrayContaining([...lost]));
    expect(texts(await messagesOf())).toEqual(
      ALL.map(([index, text]) => [index, lost.has(index as number) ? '' : text]),
    );
    expect(await run(true)).toMatchObject({ status: EXIT.ok });
  });
});

test('repair handles two damaged segments at once, and reports the lost messages', async () => {
  damaged(fileIn('history', 0), (file) => {
    rmSync(file);
    flip(0.3)(path.join(folder, fileIn('history', 1)));
  });
  const lost = lostIn((await run(true)).lines);
  expect(lost.size).toBeGreaterThan(200);
  expect(texts(await messagesOf())).toEqual(ALL.map(([index, text]) => [index, lost.has(index as number) ? '' : text]));
});

test.each(DAMAGE)('repair loses no message if one of two snapshots is %s', async (_, damage) => {
  for (const at of [0, 1]) {
    damaged(fileIn('snapshots', at), damage);
    expect((await run(true)).status).toBe(EXIT.ok);
    expect(texts(await messagesOf())).toEqual(ALL);
  }
});

test('without any snapshot, repair fails, advises a restore and changes nothing', async () => {
  damaged('snapshots', (file) => rmSync(file, { recursive: true }));
  const refusal = await run(true).catch((error) => error);
  expect(refusal).toBeInstanceOf(StorageError);
  expect(refusal.message).toMatch(/no snapshot .*; name a backup with --from, or restore one/);
  expect(existsSync(path.join(folder, 'damaged'))).toBe(false);
});

test('repair rewrites a damaged or missing owner.json, but not in the folder of another server', async () => {
  for (const [, damage] of DAMAGE) {
    damaged('owner.json', damage);
    expect((await run(false)).status).toBe(EXIT.data);
    expect((await run(true)).status).toBe(EXIT.ok);
    expect(texts(await messagesOf())).toEqual(ALL);
  }
  const server = { id: 2, pub: 'tcp://127.0.0.1:7001', rep: 'tcp://127.0.0.1:7002', dataDir: folder };
  const other = { ...JSON.parse(readFileSync(config, 'utf8')), servers: [server] };
  damaged('owner.json', rmSync);
  const own = readFileSync(config);
  writeFileSync(config, JSON.stringify(other));
  await expect(run(true)).rejects.toMatchObject({ status: 65, cause: { code: 'corrupt' } });
  writeFileSync(config, own);
  expect(existsSync(path.join(folder, 'owner.json'))).toBe(false);
});

test('repair of a damaged journal loses only what it reports, and nothing before the last snapshot', async () => {
  const random = seededRandom(1);
  const names = ['last-write', ...readdirSync(path.join(good, 'journal')).map((name) => `journal/${name}`)];
  let refused = 0;
  for (let time = 0; time < 30; time += 1) {
    const [, damage] = DAMAGE[time % DAMAGE.length] as (typeof DAMAGE)[number];
    const name = names[Math.floor(random.next() * names.length)] as string;
    damaged(name, time % 2 === 0 ? damage : flip(random.next() * 0.8));
    if ((await run(false)).status === EXIT.ok) continue;
    refused += 1;
    const { status, lines } = await run(true);
    const left = (await messagesOf()).map(({ text }) => text);
    const lostRounds = Number(/has lost (\d+) round/.exec(lines.join())?.[1] ?? 0);
    expect([status, left]).toEqual([EXIT.ok, TEXTS.filter((text) => left.includes(text))]);
    if (!lines.join().includes('may be lost')) expect(left).toHaveLength(MESSAGES - lostRounds);
    // The last snapshot has the first 497 messages.
    expect(left.slice(0, 497)).toEqual(TEXTS.slice(0, 497));
  }
  expect(refused).toBeGreaterThan(5);
});

const TEXTS = ALL.map(([, text]) => text as string);

function flipText(text: string) {
  return (file: string) => {
    const bytes = readFileSync(file);
    writeFileSync(file, bytes.fill(0, bytes.indexOf(text), bytes.indexOf(text) + 1));
  };
}

async function notedDiskEvents() {
  return diskEventsIn(await readNote(new FolderDisk(folder), 'incidents'));
}

test('repair of one damaged journal write on a single server loses only that write', async () => {
  damaged(fileIn('journal', 0), flipText('line 520 '));
  const { status, lines } = await run(true);
  expect([status, lines[0]]).toEqual([EXIT.ok, expect.stringMatching(/lost 1 round .* 2023-11-14 .* at least 1\./)]);
  const warning = lines.at(-3) ?? '';
  expect(warning).toMatch(
    /^WARNING: people, devices and tokens that were removed between 2023-11-14 .* have access again/,
  );
  expect((await messagesOf()).map(({ text }) => text)).toEqual(TEXTS.toSpliced(519, 1));
  const diskEvents = await notedDiskEvents();
  expect(diskEvents).toMatchObject([
    { kind: 'loss', text: expect.stringContaining(`${warning}. ${lines[0]}. The last copy`) },
  ]);
  expect(diskEvents.every(isAboutLastCopy)).toBe(true);
});

test('repair saves messages that it cannot apply in the folder `damaged`, where only the file owner can read them', async () => {
  rmSync(folder, { recursive: true, force: true });
  const storage = await openStorage(folder, IDENTITY);
  await storage.load();
  for (const [round, value] of rounds.slice(0, 8).entries())
    await storage.write([
      { state: { ...STATE, vector: [1], committed: round }, accepted: [{ round, ballot: BALLOT, value }] },
    ]);
  await storage.close();
  // Damages the round that opens the author's session, so that the later messages cannot be applied.
  flipText('laptop')(path.join(folder, 'journal', readdirSync(path.join(folder, 'journal'))[0] as string));
  const file = /--json < (.*)/.exec((await run(true)).lines.join('\n'))?.[1] ?? '';
  expect([path.dirname(file), readFileSync(file, 'utf8')]).toEqual([
    path.join(folder, 'damaged'),
    expect.stringContaining('line 5 '),
  ]);
  expect([file, path.dirname(file)].map((one) => statSync(one).mode & 0o777)).toEqual([0o600, 0o700]);
});

test('repair rewrites an owner.json in which a flipped bit has changed the name of the cluster', async () => {
  damaged('owner.json', (file) => writeFileSync(file, readFileSync(file, 'utf8').replace('test', 'tdst')));
  expect(await run(true)).toMatchObject({
    status: EXIT.ok,
    lines: expect.arrayContaining([expect.stringContaining('has been rewritten')]),
  });
});

describe('with a backup', () => {
  const from = path.join(root, 'backup');

  async function backUp(before?: number): Promise<void> {
    const storage = await openStorage(folder, IDENTITY);
    try {
      const server = { id: 1, dataDir: folder, storage, log: await storage.load() };
      await withBackup(from, 'write', (backup) => copyStopped(backup, server, async () => false, before));
    } finally {
      await storage.close();
    }
  }

  beforeEach(async () => {
    rmSync(from, { recursive: true, force: true });
    damaged('', () => {});
    await backUp(550);
  });

  test('repair takes the damaged blocks of a history file from the backup, even if that is damaged elsewhere', async () => {
    damaged(fileIn('history', 0), flip(0.1));
    flip(0.9)(path.join(from, fileIn('history', 0)));
    expect((await run(true, { from })).lines[0]).toContain('nothing is lost');
    expect(texts(await messagesOf())).toEqual(ALL);
  });

  test.each([
    ['a write of the journal is damaged', 'journal', flipText('line 520 ')],
    ['both snapshots are gone', 'snapshots', (file: string) => rmSync(path.dirname(file), { recursive: true })],
  ])('repair continues from the backup and loses nothing if %s', async (_, kind, damage) => {
    damaged(fileIn(kind, 0), damage);
    expect((await run(true, { from })).lines[0]).toContain('nothing is lost');
    expect(texts(await messagesOf())).toEqual(ALL);
  });

  test('repair refuses to discard messages that a recorded backup may contain, unless the operator accepts the loss', async () => {
    damaged(fileIn('history', 0), rmSync);
    const storage = await openStorage(folder, IDENTITY);
    const value = encodeBatch({ time: 2e12, monotonicTime: 2e12 }, [encodeEntry({ type: 'backed-up', round: 550 })]);
    await storage.load();
    await storage.write([{ accepted: [{ round: rounds.length, ballot: BALLOT, value }] }]);
    await storage.close();
    await expect(run(true)).rejects.toThrow(/no data were discarded.*add --from/);
    expect(lostIn((await run(true, { acceptLoss: true })).lines).size).toBe(197);
  });

  /** Replaces the backup with one of these rounds, all in one segment. */
  async function backUpRounds(count: number): Promise<void> {
    rmSync(from, { recursive: true });
    const { chat, runs } = played(rounds.slice(0, count));
    const history = new History([], 0);
    history.append(runs);
    await withBackup(from, 'write', (backup) => backup.commit(chat, history, count));
  }

  test('repair recovers all messages of a lost history file that the backup has, even if the backup splits the history into different files', async () => {
    await backUpRounds(300);
    damaged(fileIn('history', 1), rmSync);
    const lost = lostIn((await run(true, { from })).lines);
    expect([...lost]).toEqual(Array.from({ length: 100 }, (_, at) => 298 + at));
    expect(texts(await messagesOf())).toEqual(
      ALL.map(([index, text]) => [index, lost.has(index as number) ? '' : text]),
    );
  });

  test('in a multi-server cluster, repair restores a history file only from an identical backup file, and otherwise reports what the backup has', async () => {
    const loaded = loadConfig(config);
    const mend = () => mendHistory(loaded, loaded.servers[0] as ServerConfig, { from });
    damaged(fileIn('history', 1), rmSync);
    expect(await mend()).toEqual([expect.stringContaining('is repaired from the backup')]);
    await backUpRounds(300);
    damaged(fileIn('history', 1), rmSync);
    expect(await mend()).toEqual([
      expect.stringMatching(/cannot restore 100 damaged messages that the backup has.*keep that backup/),
    ]);
  });

  test('repair fills a gap in the journal from a backup, even if that backup is damaged elsewhere', async () => {
    damaged(fileIn('journal', 0), flipText('line 520 '));
    flip(0.5)(path.join(from, fileIn('history', 0)));
    await run(true, { from });
    expect(texts(await messagesOf())).toEqual(ALL);
  });

  test('without a snapshot, repair discards the history that is newer than the backup only if the operator accepts the loss', async () => {
    await backUpRounds(100);
    damaged('snapshots', (file) => rmSync(file, { recursive: true }));
    await expect(run(true, { from })).rejects.toThrow(/history after this backup would be lost/);
    expect((await run(true, { from, acceptLoss: true })).lines[0]).toContain('lost 300 rounds');
    expect((await messagesOf()).map(({ text }) => text)).toEqual(TEXTS.toSpliced(97, 300));
  });

  test('without a snapshot, repair refuses the backup of another chat', async () => {
    rmSync(from, { recursive: true });
    await withBackup(from, 'write', (backup) =>
      backup.commit(played(rounds.slice(0, 1)).chat, new History([], 0), 500),
    );
    damaged('snapshots', (file) => rmSync(file, { recursive: true }));
    await expect(run(true, { from })).rejects.toThrow('nothing in common');
  });

  test('a new backup refuses to replace the intact messages of an older backup with the placeholders that a repair wrote for lost messages', async () => {
    damaged(fileIn('history', 0), rmSync);
    await run(true);
    await expect(backUp()).rejects.toThrow('has messages that the cluster has lost');
    expect((await withBackup(from, 'read', (backup) => backup.load())).round).toBe(550);
    rmSync(from, { recursive: true });
    await backUp();
    await backUp();
  });
});
