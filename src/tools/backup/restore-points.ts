/**
 * A restore point is a moment to which a backup can be restored (ADR 73). Restore points share the objects that they have
 * in common, so a new one adds only what has changed. A backup's folder or bucket holds:
 *
 *   points/TIME     a manifest, which names the following objects. It is written last and removed first
 *   indexes/HASH    the list of a snapshot's files, which changes only with the snapshot
 *   snapshots/, parts/, history/   these files, as a server has them
 *   rounds/HASH     a piece of the log after the snapshot
 *   setup/HASH      in a bucket: the configuration and the keys
 *
 * Others may be able to write to the destination, so a listed name proves nothing. Only a manifest that decrypts and
 * verifies decides the time of a new restore point, or makes another one expire (ADR 107).
 */

import * as z from 'zod';
import { DAY_MS, HOUR_MS } from '../../chat/values/limits';
import { attempt } from '../../lib/attempt';
import { EXIT, ExitError } from '../../lib/exit';
import { hashOfContent, isContentOf } from '../../store/journal/files';
import { FORMAT } from '../../store/journal/folder';
import { type Destination, INDEXES, type Listed, RESTORE_POINTS } from './destination';

/**
 * How long a superseded restore point, or an object that no restore point needs, is kept. Somebody who is copying the
 * backup elsewhere has this long to finish.
 */
const GRACE_MS = DAY_MS;
/** A manifest has about a kilobyte. A much larger object is not read into memory. */
const MAX_MANIFEST_BYTES = 1_000_000;
const RESTORE_POINT_NAME = /^points\/(\d{4}-\d\d-\d\dT\d\d)-(\d\d)-(\d\d\.\d{3}Z)$/;

/** The suffix of a segment's name if no server had an intact copy of it. */
export const DAMAGED = '.damaged';

/** An object's name. It becomes part of a file path, so the pattern allows nothing that could leave the folder. */
const Name = z.string().regex(/^[a-z]+\/[\w-]+(\.damaged)?$/);

const Index = z.object({ snapshot: z.object({ name: Name, bytes: z.int() }).optional(), files: z.array(Name) });
export type Index = z.infer<typeof Index>;

const Manifest = z.object({
  format: z.int(),
  logId: z.string(),
  /** How many other logs wrote to this backup before this one. Each restore of the cluster starts a new log. */
  generation: z.int(),
  /** The gateways' public key. It identifies the cluster, because unlike the log ID it survives a restore. */
  owner: z.string().optional(),
  /** The restore point includes all rounds below this one. */
  round: z.int(),
  tip: z.object({ position: z.int(), epoch: z.object({ id: z.string(), from: z.int() }) }).optional(),
  index: Name,
  /** The objects that hold the log after the snapshot. Empty in a full backup, whose snapshot is at `round`. */
  rounds: z.array(Name),
  /** The length of each object in `rounds`, so that a truncated object is detected when the next restore point is added. */
  roundBytes: z.array(z.int()).optional(),
  /** The digest of the chat's state after all of `rounds` are applied. */
  digest: z.string().optional(),
  setup: Name.optional(),
});
export type Manifest = z.infer<typeof Manifest>;

export interface RestorePoint {
  readonly name: string;
  readonly timeMs: number;
}

/** A restore point whose manifest is authentic. */
export interface Verified {
  readonly point: RestorePoint;
  readonly manifest: Manifest;
}

/** A restore point whose objects all exist. */
export interface Complete extends Verified {
  readonly index: Index;
}

/**
 * Returns the restore points that may be deleted. A restore point is kept if it was the newest one at any time in the
 * last day, or at any midnight (UTC) in the last `keepDays` days. The result changes only once an hour, because each
 * pruning has to read all remaining manifests.
 * @param points oldest first
 */
export function expiredOf(points: readonly RestorePoint[], nowMs: number, keepDays: number): readonly RestorePoint[] {
  const hourMs = Math.floor(nowMs / HOUR_MS) * HOUR_MS;
  return points.filter(({ timeMs }, at) => {
    const replacedMs = points[at + 1]?.timeMs ?? Number.POSITIVE_INFINITY;
    if (replacedMs > hourMs - GRACE_MS) return false;
    const lastMidnightMs = Math.floor((replacedMs - 1) / DAY_MS) * DAY_MS;
    return lastMidnightMs < timeMs || lastMidnightMs < hourMs - keepDays * DAY_MS;
  });
}

export function nameOf(kind: string, content: Uint8Array): string {
  return `${kind}/${hashOfContent(content)}`;
}

/** The names of all objects that a restore point needs. */
function objectsOf({ index, rounds, setup }: Manifest, listed: Index | undefined): readonly string[] {
  const { snapshot, files = [] } = listed ?? {};
  return [index, ...rounds, ...(setup ? [setup] : []), ...(snapshot ? [snapshot.name] : []), ...files];
}

/** Returns the JSON of a stored manifest; undefined if its second line is not the hash of its name and that JSON. */
function verifiedTextOf(name: string, content: Uint8Array | undefined): string | undefined {
  const [text = '', hash] = Buffer.from(content ?? [])
    .toString()
    .split('\n');
  return hash === hashOfContent(Buffer.from(name + text)) ? text : undefined;
}

/** Reads and writes the restore points and objects of one backup. Errors of the destination are passed on. */
export class RestorePoints {
  /** The size of all objects that were written through this instance. */
  writtenBytes = 0;
  /** Whether a bucket with versioning shows that a restore point after the newest remaining one was deleted. */
  readonly hasLostNewest: boolean;
  private readonly indexes = new Map<string, Index | undefined>();
  private readonly manifests = new Map<string, Manifest | undefined>();
  /** The manifests that an older recovery key has decrypted, each with the destination that uses that key. */
  private readonly olderKeys = new Map<Manifest, Destination>();

  private constructor(
    readonly destination: Destination,
    private readonly stored: Map<string, Listed>,
    withDeleted: boolean,
  ) {
    this.hasLostNewest = stored.get(this.all.at(-1)?.name ?? '')?.isDeleted ?? false;
    for (const [key, { isDeleted }] of stored) if (isDeleted && !withDeleted) stored.delete(key);
  }

  /** @param withDeleted whether objects count that a bucket has only as old versions; only for reading */
  static async open(destination: Destination, withDeleted = false): Promise<RestorePoints> {
    return new RestorePoints(destination, await destination.list(withDeleted), withDeleted);
  }

  /** All objects that are named like a restore point, oldest first. */
  get all(): readonly RestorePoint[] {
    const names = [...this.stored.keys()].filter((key) => RESTORE_POINT_NAME.test(key)).sort();
    const points = names.map((name) => ({ name, timeMs: Date.parse(name.replace(RESTORE_POINT_NAME, '$1:$2:$3')) }));
    return points.filter(({ timeMs }) => !Number.isNaN(timeMs));
  }

  /** The size of all objects, without old versions. */
  get bytes(): number {
    return [...this.stored.values()].reduce((sum, { bytes, isDeleted }) => (isDeleted ? sum : sum + bytes), 0);
  }

  /** When the destination received a restore point, by its own clock. */
  writtenMsOf({ name }: RestorePoint): number {
    return this.stored.get(name)?.writtenMs ?? 0;
  }

  /**
   * Whether an unreadable object may have been a restore point. One whose name is more than a day ahead of the time at
   * which it was written was not, and is ignored.
   */
  isPlausible(point: RestorePoint): boolean {
    return point.timeMs < this.writtenMsOf(point) + DAY_MS;
  }

  /** Whether a restore point's manifest was deleted or overwritten, so that an old version of it is read. */
  isOldVersion({ name }: RestorePoint): boolean {
    const { isDeleted = false, firstVersion } = this.stored.get(name) ?? {};
    return isDeleted || firstVersion !== undefined;
  }

  /** Treats a damaged object as missing, so that it is written again. */
  forget(name: string): void {
    this.stored.delete(this.destination.keyOf(name));
  }

  has(name: string): boolean {
    return this.sizeOf(name) !== undefined;
  }

  /** @returns the listed size in bytes, which encryption may have increased; undefined if the object is not listed */
  sizeOf(name: string): number | undefined {
    return this.stored.get(this.destination.keyOf(name))?.bytes;
  }

  /** The destination with the recovery key of a manifest, which is also the key of all objects that the manifest names. */
  destinationOf(manifest: Manifest): Destination {
    return this.olderKeys.get(manifest) ?? this.destination;
  }

  /**
   * Reads an object.
   * @param manifest names the object. Without it, the object is read with the current recovery key
   * @returns undefined if it is missing, or its content does not match the hash in its name
   */
  async read(name: string, manifest?: Manifest): Promise<Uint8Array | undefined> {
    const isIntact = (content: Uint8Array) => isContentOf(name, content);
    const content = await (manifest ? this.destinationOf(manifest) : this.destination).read(name, isIntact);
    return content && isIntact(content) ? content : undefined;
  }

  async write(name: string, content: Uint8Array): Promise<void> {
    await this.destination.write(name, content);
    this.stored.set(this.destination.keyOf(name), { writtenMs: Number.POSITIVE_INFINITY, bytes: content.length });
    this.writtenBytes += content.length;
  }

  /**
   * Reads a restore point's manifest. Once the current recovery key has written a restore point, later ones with an older
   * key do not count, because whoever made it necessary to replace that key could have forged them.
   * @returns undefined if it is damaged, or encrypted with another key
   * @throws ExitError if a later version of Synod wrote it
   */
  async manifestOf(point: RestorePoint): Promise<Manifest | undefined> {
    const manifest = await this.decrypted(point);
    if (!manifest || !this.olderKeys.has(manifest)) return manifest;
    const sinceMs = (this.destination.keyMs ?? 0) - GRACE_MS;
    for (const earlier of this.all.filter(({ timeMs }) => timeMs > sinceMs && timeMs < point.timeMs)) {
      const other = await this.decrypted(earlier);
      if (other && !this.olderKeys.has(other)) return undefined;
    }
    return manifest;
  }

  private async decrypted({ name }: RestorePoint): Promise<Manifest | undefined> {
    if (!this.manifests.has(name)) this.manifests.set(name, await this.readManifest(name, this.destination));
    return this.manifests.get(name);
  }

  private async readManifest(name: string, from: Destination | undefined): Promise<Manifest | undefined> {
    const { bytes = 0, firstVersion } = this.stored.get(name) ?? {};
    if (!from || bytes > MAX_MANIFEST_BYTES) return undefined;
    // Synod never rewrites a manifest, so its first version is the genuine one.
    const text = verifiedTextOf(name, await from.read(name, undefined, firstVersion));
    if (text === undefined) return this.readManifest(name, from.withOlderKey);
    const { data } = Manifest.safeParse(attempt(() => JSON.parse(text)));
    if (data && data.format <= FORMAT) {
      if (from !== this.destination) this.olderKeys.set(data, from);
      return data;
    }
    // Whoever has a replaced key must not be able to stop the backup.
    if (from !== this.destination) return undefined;
    throw new ExitError(EXIT.data, `${from.place}: written by a later version of Synod; use that version`);
  }

  /** The newest restore point whose manifest is authentic. */
  async newest(): Promise<Verified | undefined> {
    for (const point of this.all.toReversed()) {
      const manifest = await this.manifestOf(point);
      if (manifest) return { point, manifest };
    }
    return undefined;
  }

  /** The readable restore points with their manifests, oldest first. */
  async withManifests(): Promise<readonly Verified[]> {
    const found = [];
    for (const point of this.all) {
      const manifest = await this.manifestOf(point);
      if (manifest) found.push({ point, manifest });
    }
    return found;
  }

  /** Reads the list of a restore point's files. @returns undefined if the list is missing or damaged */
  async indexOf(manifest: Manifest): Promise<Index | undefined> {
    const key = this.destinationOf(manifest).keyOf(manifest.index);
    if (!this.indexes.has(key)) {
      const text = Buffer.from((await this.read(manifest.index, manifest)) ?? []).toString();
      this.indexes.set(key, Index.safeParse(attempt(() => JSON.parse(text))).data);
    }
    return this.indexes.get(key);
  }

  /** Reads a restore point's manifest and index. @returns undefined unless all objects that they name are listed */
  async ifComplete(point: RestorePoint): Promise<Complete | undefined> {
    const manifest = await this.manifestOf(point);
    const index = manifest && (await this.indexOf(manifest));
    return index && (await this.hasObjectsOf(manifest)) ? { point, manifest, index } : undefined;
  }

  /** Whether all objects are listed that a manifest names, and that its index names if that is readable. */
  async hasObjectsOf(manifest: Manifest): Promise<boolean> {
    return this.keysOf(manifest, await this.indexOf(manifest)).every((key) => this.stored.has(key));
  }

  /** Whether any part of a restore point exists only as an old version. */
  needsOldVersions({ point, manifest, index }: Complete): boolean {
    return this.isOldVersion(point) || this.keysOf(manifest, index).some((key) => this.stored.get(key)?.isDeleted);
  }

  private keysOf(manifest: Manifest, index: Index | undefined): readonly string[] {
    return objectsOf(manifest, index).map((name) => this.destinationOf(manifest).keyOf(name));
  }

  /**
   * Writes the list of a snapshot's files (its index), unless the backup already has an intact copy.
   * @returns the name of the object
   */
  async putIndex(index: Index): Promise<string> {
    const content = Buffer.from(JSON.stringify(Index.parse(index)));
    const name = nameOf(INDEXES, content);
    if (!this.has(name) || !(await this.read(name))) await this.write(name, content);
    this.indexes.set(this.destination.keyOf(name), index);
    return name;
  }

  /** Adds a restore point, whose objects must already be written. It sorts as the newest even if the clock has gone back. */
  async add(nowMs: number, manifest: Manifest): Promise<RestorePoint> {
    const timeMs = Math.max(Math.floor(nowMs), ((await this.newest())?.point.timeMs ?? 0) + 1);
    const name = `${RESTORE_POINTS}/${new Date(timeMs).toISOString().replaceAll(':', '-')}`;
    const text = JSON.stringify(manifest);
    await this.write(name, Buffer.from(`${text}\n${hashOfContent(Buffer.from(name + text))}\n`));
    this.manifests.set(name, manifest);
    return { name, timeMs };
  }

  /**
   * Deletes the expired restore points, and then the old objects that no remaining one needs.
   * @param uploading the names of the objects that the next restore point will need
   * @returns the keys of the objects that are still needed
   */
  async prune(nowMs: number, keepDays: number, uploading: readonly string[] = []): Promise<ReadonlySet<string>> {
    for (const { name } of await this.expired(nowMs, keepDays)) await this.remove(name);
    const needed = new Set(uploading.map((name) => this.destination.keyOf(name)));
    let isAllKnown = true;
    for (const point of this.all) {
      const manifest = await this.manifestOf(point);
      const index = manifest && (await this.indexOf(manifest));
      isAllKnown &&= index !== undefined || (!manifest && !this.isPlausible(point));
      for (const key of [point.name, ...(manifest ? this.keysOf(manifest, index) : [])]) needed.add(key);
    }
    // Delete no objects if a restore point is unreadable, because it may need any of them.
    if (!isAllKnown) return needed;
    // Keep recent objects: they may belong to a restore point that another host is still writing.
    for (const [key, { writtenMs }] of this.stored)
      if (!needed.has(key) && writtenMs < nowMs - GRACE_MS) await this.remove(key);
    return needed;
  }

  /** A cheap guess whether pruning would delete a restore point. Pruning itself reads all manifests. */
  async hasExpired(nowMs: number, keepDays: number): Promise<boolean> {
    for (const point of expiredOf(this.all, nowMs, keepDays)) if (await this.ifComplete(point)) return true;
    return false;
  }

  /**
   * Only a complete restore point replaces an earlier one. An incomplete or unreadable one is deleted once it is older
   * than the retention period, and a later complete one is a day old.
   */
  private async expired(nowMs: number, keepDays: number): Promise<readonly RestorePoint[]> {
    const complete: RestorePoint[] = [];
    const others: RestorePoint[] = [];
    for (const point of this.all) ((await this.ifComplete(point)) ? complete : others).push(point);
    const settledMs = complete.findLast(({ timeMs }) => timeMs < nowMs - GRACE_MS)?.timeMs ?? 0;
    const beforeMs = Math.min(settledMs, nowMs - keepDays * DAY_MS - GRACE_MS);
    const stale = others.filter((point) => this.writtenMsOf(point) < beforeMs);
    return [...expiredOf(complete, nowMs, keepDays), ...stale];
  }

  private async remove(key: string): Promise<void> {
    await this.destination.remove(key);
    this.stored.delete(key);
  }
}
