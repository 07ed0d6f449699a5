/**
 * Checks snapshots and history segments. All servers must write identical files, each server must have all files that its snapshot lists,
 * and every retained message must be readable on every server, even after a file was damaged.
 */
import { ALL_MESSAGE_KINDS } from '../../../src/chat/api/event-kinds';
import { withoutErased } from '../../../src/chat/api/scrub';
import type { ChatMachine } from '../../../src/chat/machine';
import { eventsOf } from '../../../src/chat/values/events';
import type { Checkpoints } from '../../../src/server/disk/checkpoints';
import type { ServerContext } from '../../../src/server/state/context';
import { readPage } from '../../../src/store/history/reading';
import type { SegmentInfo } from '../../../src/store/history/segment';
import type { Work } from '../../../src/store/journal/file-tasks';
import { numberOf } from '../../../src/store/journal/storage';
import { beyondBounds } from '../../support/greedy/bounds';
import type { CoreInternals, Watched } from './checks';
import { hasItsHash, type VirtualDisk } from './disk';
import type { RarePaths } from './rare-paths';
import { Violation } from './trace';

const PAGE_MESSAGES = 50;
const KEPT_FILE = /^(history|snapshots|parts)\/\d{15}-[0-9a-f]{32}$/;

/** A message in a room's history, with the fields that the simulator compares. */
export interface KeptMessage {
  readonly position: number;
  readonly index: number;
  readonly text: string;
}

export class KeptFiles {
  /** The file name of the snapshot taken at each round. It contains a hash of the content, so equal names mean equal snapshots. */
  private readonly snapshots = new Map<number, string>();
  private readonly latest = new WeakMap<object, Checkpoints['latest']>();

  constructor(private readonly paths: RarePaths) {}

  /** Checks a server's latest snapshot, if it has changed since the last call. @returns whether it had changed */
  after({ id, core, disk }: Watched, reference: ChatMachine): boolean {
    const { latest } = (core as unknown as CoreInternals).checkpoints;
    const before = this.latest.get(core);
    if (!latest || before === latest) return false;
    const { round, file, parts, segments } = latest;
    if (parts.some(({ isReused }) => isReused)) this.paths.take('a part of a snapshot reused');
    this.latest.set(core, latest);
    this.countPruned(before?.segments ?? [], segments);
    const known = this.snapshots.get(round);
    this.snapshots.set(round, file.name);
    const [beyond] = known === undefined ? beyondBounds(reference) : [];
    if (beyond) throw new Violation('bounded', `the state has too much of ${beyond}`);
    if (known !== undefined && known !== file.name) {
      throw new Violation('equal files', `server ${id} has another snapshot at round ${round} than others`);
    }
    // A server whose snapshots were all damaged may restart from one that it had only partly downloaded. It then fetches the missing
    // segments as it would repair damaged ones, so record them as damaged instead of reporting them as missing.
    if (disk?.hasLostSnapshots && !before) for (const { name } of segments) disk.noteMissing(name);
    if (disk && segments.every(({ name }) => disk.hasWhole(name))) disk.hasLostSnapshots = false;
    const missing = [file, ...parts, ...segments].find(
      ({ name }) => disk && !disk.hasWhole(name) && !disk.isDamaged(name),
    );
    if (!missing) return true;
    throw new Violation('nothing is left out', `server ${id} has a snapshot at round ${round} without ${missing.name}`);
  }

  private countPruned(before: readonly SegmentInfo[], after: readonly SegmentInfo[]): void {
    const kept = new Set(after.map(({ name }) => name));
    for (const segment of before) {
      if (kept.has(segment.name)) continue;
      const isLeft = after.some(({ after }) => after === segment.after);
      this.paths.take(
        isLeft ? 'a segment written again without what was deleted' : 'a segment dropped as all of it was deleted',
      );
    }
  }

  /** Whether the server has no snapshot or segment left to write. */
  isDone({ core }: Watched): boolean {
    const { due } = (core as unknown as CoreInternals).checkpoints as unknown as { readonly due: readonly unknown[] };
    return due.length === 0;
  }

  /** Checks that all servers list the same segments, and that files match the hashes in their names. */
  atEnd(servers: readonly Watched[]): void {
    const lists = servers.map(({ core }) => segmentsOf(core).join(' '));
    if (new Set(lists).size > 1)
      throw new Violation('equal files', `servers have other segments: ${lists.join(' | ')}`);
    for (const { id, disk } of servers) if (disk) checkNames(id, disk);
  }
}

/** The files that a server uses, and that are damaged or missing on its disk. */
export function unrepairedOn({ core, disk }: Watched): readonly string[] {
  const files = (core as unknown as CoreInternals).checkpoints.filesInUse();
  return files.flatMap(({ name }) => (!disk || disk.hasWhole(name) ? [] : name));
}

/** Whether a server's snapshot and journal together cover every committed round. */
export function hasAllRounds({ core, disk }: Watched): boolean {
  const { latest } = (core as unknown as CoreInternals).checkpoints;
  return !disk || ((latest?.round ?? 0) >= disk.durable.first && !disk.durable.hasGaps);
}

export function segmentsOf(core: object): readonly string[] {
  return (core as CoreInternals).context.history.segments.map(({ name }) => name);
}

/** The paths of the part files into which a snapshot is split, as listed in its main file. */
export function partsIn(disk: VirtualDisk, snapshot: string): readonly string[] {
  return textOf(disk, snapshot).match(/parts\/\d{15}-[0-9a-f]{32}/g) ?? [];
}

/**
 * The history segments that belong only to a snapshot which the server is still downloading to catch up. Other servers cannot rely on these
 * copies, because the server deletes them if it abandons the download.
 */
export function provisionalSegments(disk: VirtualDisk): readonly string[] {
  const committed = disk.durable.state?.committed ?? 0;
  const segmentsIn = (snapshot: string) => textOf(disk, snapshot).match(/history\/\d{15}-[0-9a-f]{32}/g) ?? [];
  const snapshots = disk.files.paths('snapshots');
  const installed = new Set(snapshots.filter((path) => numberOf(path) <= committed).flatMap(segmentsIn));
  return snapshots.flatMap(segmentsIn).filter((path) => !installed.has(path));
}

function textOf({ files }: VirtualDisk, path: string): string {
  const file = files.get(path);
  return Buffer.from(file.read(0, file.size)).toString('latin1');
}

function checkNames(id: number, { files, isDamaged }: VirtualDisk): void {
  for (const path of files.paths()) {
    if (KEPT_FILE.test(path) && !isDamaged(path) && !hasItsHash(path, files.get(path)))
      throw new Violation('equal files', `server ${id} has ${path}, which is something else`);
  }
}

/** Reads a room's messages, newest first, back to the log position `floor`. Retention has deleted the messages up to that position. */
export function* readRoom(context: ServerContext, room: string, floor: number): Work<readonly KeptMessage[]> {
  const messages: KeptMessage[] = [];
  for (let before = Number.POSITIVE_INFINITY; ;) {
    const { history, chat } = context;
    const erasures = [...history.owed, chat.unerased];
    const { runs, more } = yield* readPage(history, { room, before, limit: PAGE_MESSAGES, floor });
    const found = eventsOf(withoutErased(runs, erasures)).filter(({ kind }) => ALL_MESSAGE_KINDS.has(kind));
    messages.push(...found.map(({ position, index, text }) => ({ position, index, text })).reverse());
    if (!more || found.length === 0) return messages;
    before = found[0]?.index ?? 0;
  }
}
