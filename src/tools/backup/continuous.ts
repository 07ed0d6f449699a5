/**
 * Adds a restore point to a continuous backup (ADR 73). A restore point consists of a server's latest snapshot, its
 * history segments, and the log's rounds after the snapshot.
 *
 * Only the objects that the destination lacks are copied. The state is neither loaded nor replayed, which keeps
 * frequent runs cheap.
 */

import { formatOf } from '../../chat/values/cluster';
import { Epochs } from '../../chat/values/epochs';
import { beganFromBackup } from '../../chat/values/log-id';
import { EXIT, ExitError } from '../../lib/exit';
import { formatBytes } from '../../lib/format';
import { freshRandom } from '../../lib/machine';
import { decodeBatch } from '../../protocol/wire/batch';
import { pack } from '../../protocol/wire/msgpack';
import type { ServerStatus } from '../../protocol/wire/peer';
import { filesOf } from '../../store/data-folder/snapshot-file';
import { isSegment } from '../../store/history/copying';
import { finish } from '../../store/journal/file-tasks';
import { isContentOf } from '../../store/journal/files';
import { memoryStorage } from '../../store/journal/server-storage';
import type { KeptFile } from '../../store/journal/storage';
import { ROUNDS } from './destination';
import type { Progress } from './folder';
import { DAMAGED, type Manifest, nameOf, type RestorePoint, type RestorePoints } from './restore-points';
import {
  type CopyOptions,
  fromAnyServer,
  isMarker,
  type LogTail,
  type Rounds,
  type Source,
  SourceError,
} from './source';

/**
 * If a restored cluster and the cluster that it was restored from both write to one backup, the restored cluster stops
 * backing up until the original has written nothing for this long.
 */
const ORIGINAL_GONE_MS = 3_600_000;

/** The types of the log entries that record a backup's result. */
const BACKUP_ENTRIES: readonly string[] = ['backed-up', 'backup-report', 'backup-figures'];

export interface RestorePointOptions extends CopyOptions {
  /** The gateways' public key, which identifies the cluster even after a restore. */
  readonly owner: string | undefined;
  /** The configuration and the keys, if the destination is encrypted. */
  readonly setup: Uint8Array | undefined;
  /** The probability with which each object that is already in the backup is read back and verified while a restore point is added. */
  readonly checkedShare: number;
  readonly progress: Progress;
  /**
   * Called before anything is written, once the backup is known to be this cluster's. Pruning belongs here, because a
   * full destination accepts no write until something is deleted.
   * @param nowMs the time on the server's clock
   * @param uploading the names of the files that the new restore point will need
   */
  readonly makeRoom: (nowMs: number, uploading: readonly string[]) => Promise<void>;
}

export interface Added {
  /** The new restore point; undefined if nothing has changed since the previous one. */
  readonly point: RestorePoint | undefined;
  readonly tail: LogTail;
  /** How many objects were damaged in the destination, and were written again. */
  readonly repaired: number;
  /** How many segments of the new restore point lack blocks, because no server had an intact copy. */
  readonly incomplete: number;
}

/** Adds a restore point, unless nothing has changed. @throws ExitError; all earlier restore points then remain valid */
export function addRestorePoint(points: RestorePoints, options: RestorePointOptions): Promise<Added> {
  const upload = new Upload(points, options);
  return fromAnyServer(options, (source, others) => upload.from(source, others));
}

interface Piece extends Rounds {
  /** The name of the backup object that holds these rounds of the log. */
  readonly name: string;
  readonly bytes: number;
}

class Upload {
  private readonly damaged = new Set<string>();

  constructor(
    private readonly points: RestorePoints,
    private readonly options: RestorePointOptions,
  ) {}

  async from(source: Source, others: readonly Source[]): Promise<Added> {
    const { points, options } = this;
    const { file: snapshot, round: first } = await source.latestSnapshot();
    const files = snapshot ? await listedIn(snapshot, source) : [];
    const earlier = await this.piecesAfter(snapshot, first, await source.status());
    const tail = await source.tailFrom(earlier.at(-1)?.start ?? first);
    const { newest, generation } = await placeAmong(points, tail, options.owner);
    await options.makeRoom(
      tail.wallMs,
      files.map(({ name }) => name),
    );
    const names: string[] = [];
    for (const [at, file] of files.entries()) {
      options.progress(`copying file ${at + 1} of ${files.length}, ${formatBytes(points.writtenBytes)} written`);
      const name = await this.putFile(file, source, others);
      // If no server has an intact copy of the segment and there is a newer snapshot, the segment was probably not
      // damaged but rewritten to erase deleted messages. Fail this attempt, so that the backup starts again.
      if (name !== file.name && (await source.latestSnapshot()).round !== first)
        throw new SourceError('replaces its files faster than the backup can copy them');
      names.push(name);
    }
    const index = await points.putIndex({ snapshot, files: names });
    const setup = options.setup && (await this.put('setup', options.setup));
    const reusable = await this.reusableOf(earlier, tail);
    const isUnchanged = newest?.index === index && newest.setup === setup && newest.rounds.length === reusable.length;
    if (isUnchanged && isQuiet(tail.values.slice(newest.round - tail.first)))
      return { point: undefined, tail, repaired: this.repaired, incomplete: 0 };
    const rounds: string[] = [];
    for (const piece of piecesOf(first, tail.status.applied)) {
      const same = reusable.find(({ start, end }) => start === piece.start && end === piece.end);
      rounds.push(same?.name ?? (await this.put(ROUNDS, pack(await source.valuesIn(piece, tail)))));
    }
    const { logId, applied: round, digest } = tail.status;
    const objects = { index, rounds, roundBytes: rounds.map((name) => points.sizeOf(name) ?? 0), setup };
    const format = formatOf(await source.version());
    const manifest = { format, logId, generation, owner: options.owner, round, tip: tail.tip, digest, ...objects };
    const incomplete = names.filter((name) => name.endsWith(DAMAGED)).length;
    return { point: await points.add(tail.wallMs, manifest), tail, repaired: this.repaired, incomplete };
  }

  private get repaired(): number {
    return [...this.damaged].filter((name) => this.points.has(name)).length;
  }

  /**
   * Returns the stored pieces of the log that belong to the newest restore point, as candidates for reuse. The result
   * is empty unless that restore point starts from the same snapshot, and the server has applied all of its rounds.
   */
  private async piecesAfter(snapshot: KeptFile | undefined, first: number, { logId, applied }: ServerStatus) {
    const { manifest } = (await this.points.newest()) ?? {};
    if (manifest?.logId !== logId || manifest.round > applied) return [];
    const index = await this.points.indexOf(manifest);
    if (!index || index.snapshot?.name !== snapshot?.name) return [];
    return Array.from(piecesOf(first, manifest.round), (range, at) => ({
      ...range,
      name: manifest.rounds[at] ?? '',
      bytes: manifest.roundBytes?.[at] ?? 0,
    }));
  }

  /**
   * Returns the stored log pieces that the new restore point can reuse. The last piece is compared with the server's
   * log, because after a rollback the same rounds can hold other values, even if no message was lost.
   */
  private async reusableOf(pieces: readonly Piece[], { values }: LogTail): Promise<readonly Piece[]> {
    const last = pieces.at(-1);
    if (!last || last.name !== nameOf(ROUNDS, pack(values.slice(0, last.end - last.start)))) return [];
    const isStored = await Promise.all(pieces.map(({ name, bytes }) => this.isStored(name, bytes)));
    return pieces.filter((_, at) => isStored[at]);
  }

  /** Writes an object unless it is already stored. @returns the object's name */
  private async put(kind: string, content: Uint8Array): Promise<string> {
    const name = nameOf(kind, content);
    if (!(await this.isStored(name, content.length))) await this.points.write(name, content);
    return name;
  }

  /**
   * Copies a file to the backup. If no server has an intact copy of a segment, its intact blocks are stored under a
   * name that ends in `.damaged`.
   * @returns the object's name
   */
  private async putFile(file: KeptFile, source: Source, others: readonly Source[]): Promise<string> {
    if (await this.isStored(file.name, file.bytes)) return file.name;
    const memory = memoryStorage();
    if (!isSegment(file)) await source.fetch(file, memory);
    else for (const server of [source, ...others]) if (await server.fetchIfIntact(file, memory)) break;
    const content = await memory.readRange(file.name, 0, file.bytes).catch(() => new Uint8Array());
    const name = isContentOf(file.name, content) ? file.name : file.name + DAMAGED;
    const isKept = name !== file.name && (this.points.sizeOf(name) ?? -1) >= content.length;
    if (!isKept) await this.points.write(name, content);
    return name;
  }

  /**
   * Whether an object is already stored. A random sample of the objects is verified. So is every object shorter than
   * the expected `bytes`, because an interrupted upload may have left it.
   */
  private async isStored(name: string, bytes: number): Promise<boolean> {
    const { points, options } = this;
    const listedBytes = points.sizeOf(name);
    if (listedBytes === undefined) return false;
    const isTrusted = listedBytes >= bytes && freshRandom(options.machine).next() >= options.checkedShare;
    if (isTrusted || (await points.read(name))) return true;
    points.forget(name);
    this.damaged.add(name);
    return false;
  }
}

/**
 * Lists the files to copy for a snapshot: the snapshot itself, its parts and its history segments. Segments are copied
 * last, because a server deletes the other files sooner.
 */
async function listedIn(snapshot: KeptFile, source: Source): Promise<readonly KeptFile[]> {
  const memory = memoryStorage();
  await source.fetch(snapshot, memory);
  const files = await finish(filesOf(snapshot), memory);
  if ('bad' in files) throw new SourceError(`has a snapshot that this version cannot read (${files.bad})`);
  return [snapshot, ...files];
}

/**
 * Divides the rounds from `first` up to `end` (exclusive) into pieces whose lengths are powers of two. Most pieces then
 * stay the same as the log grows, so they need not be uploaded again.
 */
export function* piecesOf(first: number, end: number): Iterable<Rounds> {
  for (let start = first; start < end;) {
    const length = 2 ** Math.floor(Math.log2(end - start));
    yield { start, end: start + length };
    start += length;
  }
}

/** Whether these rounds contain only the entries that backups themselves add to the log. */
function isQuiet(values: readonly Uint8Array[]): boolean {
  const batches = values.map((value) => decodeBatch(value));
  const entries = batches.flatMap((batch) => ('bad' in batch ? [] : batch.entries));
  return entries.every((entry) => isMarker(entry) || BACKUP_ENTRIES.includes(entry.type));
}

/**
 * Checks that this cluster may add to the backup. Adding makes older restore points expire, which must not destroy the
 * only copy of any messages.
 * @returns the number of logs that wrote to this backup before this cluster's log (`generation`), and the newest
 * restore point if this log wrote it with the current recovery key
 * @throws ExitError if the backup has messages that the log lacks, unless the cluster was deliberately restored
 */
async function placeAmong(points: RestorePoints, tail: LogTail, owner: string | undefined) {
  const { logId } = tail.status;
  const refusal = (what: string) =>
    new ExitError(EXIT.data, `${points.destination.place}: ${what}; keep that backup, and point backup.to elsewhere`);
  const { point: newestPoint, manifest: newest } = (await points.newest()) ?? {};
  const plausible = points.all.filter((point) => points.isPlausible(point));
  for (const point of points.all.toReversed()) {
    const manifest = await points.manifestOf(point);
    if (!newest || manifest?.logId !== logId) continue;
    const isRecent = tail.wallMs - (newestPoint?.timeMs ?? 0) < ORIGINAL_GONE_MS;
    if (manifest.generation > newest.generation && isRecent)
      throw new ExitError(
        EXIT.data,
        `${points.destination.place}: this cluster is a restored copy, and the original cluster still writes to this backup; stop the original and wait an hour, or point backup.to elsewhere`,
      );
    if (isRolledBack(tail, manifest))
      throw refusal('the backup there has messages that the cluster has lost in a rollback');
    const isNewest = manifest === newest && plausible.every(({ timeMs }) => timeMs <= point.timeMs);
    const hasCurrentKey = points.destinationOf(manifest) === points.destination;
    return { newest: isNewest && hasCurrentKey ? manifest : undefined, generation: manifest.generation };
  }
  if (!newest && plausible.length === 0) return { newest: undefined, generation: 0 };
  if (!newest)
    throw refusal('the restore points cannot be read: they are damaged, or encrypted for another recovery file');
  if (!beganFromBackup(logId) || newest.owner !== owner) throw refusal("holds another cluster's backup");
  const generations = (await points.withManifests()).map(({ manifest }) => manifest.generation);
  return { newest: undefined, generation: Math.max(...generations) + 1 };
}

function isRolledBack({ status, tip }: LogTail, earlier: Manifest): boolean {
  if (earlier.round > status.applied) return true;
  if (!tip || !earlier.tip) return false;
  const hasOtherEpoch = new Epochs([tip.epoch]).forksFrom(earlier.tip, tip.position);
  return earlier.tip.position > tip.position || hasOtherEpoch === true;
}
