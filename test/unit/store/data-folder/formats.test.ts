/**
 * The folder test/unit/store/data-folder/formats holds a data folder in each storage format, and this version must open all
 * released ones. Each belongs to server 1 of three and contains `roundsOf(60)`, with snapshots at rounds 20 and 40 and a journal
 * from round 20 on.
 * Running this test with SYNOD_REWRITE=1 writes the folder for the current format.
 */
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { encodeBatch, encodeEntry } from '../../../../src/protocol/wire/batch';
import { PROTOCOL_VERSION } from '../../../../src/protocol/wire/frames';
import { examine } from '../../../../src/store/data-folder/examine';
import { loadStored } from '../../../../src/store/data-folder/load';
import { snapshotChunks } from '../../../../src/store/data-folder/snapshot-file';
import { History } from '../../../../src/store/history/history';
import { type Events, type SegmentInfo, writeSegment } from '../../../../src/store/history/segment';
import { finish } from '../../../../src/store/journal/file-tasks';
import { FORMAT, LOCK, OLDEST_FORMAT, OWNER } from '../../../../src/store/journal/folder';
import { openStorage } from '../../../../src/store/journal/server-storage';
import { BALLOT, played, roundsOf, STATE } from '../../server/rounds';

const KEPT = path.join(__dirname, 'formats');
const IDENTITY = { cluster: 'test', server: 1, members: [1, 2, 3] };
const formats = Array.from({ length: FORMAT - OLDEST_FORMAT + 1 }, (_, at) => String(OLDEST_FORMAT + at));
const members = { generation: 1, servers: [1, 2, 4], disk: '0123456789abcdef' };

const tickets = members.servers.map((id) => ({ id, disk: members.disk, process: members.disk }));
const ofCluster = [
  encodeEntry({ type: 'version', version: 14 }),
  encodeEntry({ type: 'members', change: { generation: 1, tickets } }),
];

/** Returns the log rounds in the fixture of a format. The log begins with the protocol version that belongs to that format. */
function logOf(format: number): readonly Uint8Array[] {
  const rounds = roundsOf(60, undefined, PROTOCOL_VERSION - (FORMAT - format));
  return rounds.toSpliced(1, 0, encodeBatch({ time: 0, monotonicTime: 0 }, ofCluster));
}

const folder = mkdtempSync(path.join(os.tmpdir(), 'synod-formats-'));
afterAll(() => rmSync(folder, { recursive: true }));

/** Writes a folder of the present format. */
async function write(to: string): Promise<void> {
  const rounds = logOf(FORMAT);
  rmSync(to, { recursive: true, force: true });
  const storage = await openStorage(to, IDENTITY);
  await storage.load();
  const accepted = rounds.slice(20).map((value, at) => ({ round: 20 + at, ballot: BALLOT, value }));
  await storage.write([{ state: { ...STATE, members, committed: rounds.length }, accepted, cut: 20 }]);
  const history = new History([], 0);
  const segments: SegmentInfo[] = [];
  for (const round of [20, 40]) {
    const { chat, runs } = played(rounds.slice(0, round));
    history.append(runs.filter(({ position }) => position > (segments.at(-1)?.through ?? 0)));
    segments.push((await finish(writeSegment(history.takeSegment() as Events), storage)).info);
    const head = { round, position: chat.position, size: 0, segments: [...segments] };
    await storage.keep('snapshots', round, snapshotChunks(head, chat.beginSnapshot()));
  }
  await storage.close();
  rmSync(path.join(to, LOCK));
}

test('the fixtures include a data folder in the current format', async () => {
  const present = path.join(KEPT, String(FORMAT));
  if (process.env.SYNOD_REWRITE) await write(present);
  expect(existsSync(present)).toBe(true);
});

test.each(formats)('a data folder in format %s loads with its log and snapshot intact', async (format) => {
  const copy = path.join(folder, format);
  const rounds = logOf(Number(format));
  cpSync(path.join(KEPT, format), copy, { recursive: true });
  const storage = await openStorage(copy, IDENTITY);
  const { log, snapshot, missing } = await loadStored(storage);
  expect([log?.first, log?.state.committed, snapshot?.round, missing]).toEqual([20, rounds.length, 40, []]);
  expect(log?.accepted.map(({ value }) => Buffer.from(value))).toEqual(rounds.slice(20).map((one) => Buffer.from(one)));
  expect(log?.state.members).toEqual(members);
  expect(snapshot?.chat.digest()).toBe(played(rounds.slice(0, 40)).chat.digest());
  await storage.close();
  const again = await openStorage(copy, IDENTITY);
  expect((await examine(again)).problems).toEqual([]);
  await again.close();
});

test.each([
  [FORMAT - 1, FORMAT],
  [FORMAT, FORMAT - 1],
])('a folder that is raised to formats %i and %i at once ends with the higher one', async (...raised) => {
  const copy = path.join(folder, raised.join('-'));
  cpSync(path.join(KEPT, String(OLDEST_FORMAT)), copy, { recursive: true });
  const storage = await openStorage(copy, IDENTITY);
  await Promise.all(raised.map((format) => storage.raiseFormat(format))).finally(() => storage.close());
  expect(JSON.parse(readFileSync(path.join(copy, OWNER), 'utf8'))).toMatchObject({ format: FORMAT, ...IDENTITY });
});
