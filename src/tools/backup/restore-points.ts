/**
 * A restore point is a moment to which a backup can be restored (ADR 73). Restore points share the objects that they have
 * in common, so a new one adds only what has changed. A backup's folder or bucket holds:
 *
 *   points/TIME     a manifest, which names the following objects. It is written last and removed first
 *   indexes/HASH    the list of a snapshot's files, which changes only with the snapshot
 *   snapshots/, parts/, history/   these files, as a server has them
 *   rounds/HASH     a piece of the log after the snapshot
 *   setup/HASH      in a bucket: the configuration and the keys
 */

import * as z from 'zod';
import { DAY_MS } from '../../chat/values/limits';
import { attempt } from '../../lib/attempt';
import { EXIT, ExitError } from '../../lib/exit';
import { PROTOCOL_VERSION } from '../../protocol/wire/frames';
import { hashOfContent, isContentOf } from '../../store/journal/files';
import { FORMAT, OLDEST_FORMAT } from '../../store/journal/folder';
import { type Destination, INDEXES, type Listed, RESTORE_POINTS } from './destination';

const HOUR_MS = 3_600_000;
/**
 * How long a superseded restore point, or an object that no restore point needs, is kept. Somebody who is copying the
 * backup elsewhere has this long to finish.
 */
const GRACE_MS = DAY_MS;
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
export function objectsOf({ index, rounds, setup }: Manifest, listed: Index | undefined): readonly string[] {
  const { snapshot, files = [] } = listed ?? {};
  return [index, ...rounds, ...(setup ? [setup] : []), ...(snapshot ? [snapshot.name] : []), ...files];
}

/**
 * The format version in which to write a backup, given the protocol version that the cluster has enabled. Until the
 * cluster enables the newest version, the old format is used, so that the previous release can still restore the
 * backup and add to it.
 */
export function backupFormatOf(version: number): number {
  return version >= PROTOCOL_VERSION ? FORMAT : OLDEST_FORMAT;
}

/** Reads and writes the restore points and objects of one backup. Errors of the destination are passed on. */
export class RestorePoints {
  /** The size of all objects that were written through this instance. */
  writtenBytes = 0;
  private readonly indexes = new Map<string, Index | undefined>();
  private readonly manifests = new Map<string, Manifest | undefined>();

  private constructor(
    readonly destination: Destination,
    private readonly stored: Map<string, Listed>,
  ) {}

  static async open(destination: Destination): Promise<RestorePoints> {
    return new RestorePoints(destination, await destination.list());
  }

  /** All restore points, oldest first. */
  get all(): readonly RestorePoint[] {
    const names = [...this.stored.keys()].filter((key) => RESTORE_POINT_NAME.test(key)).sort();
    return names.map((name) => ({ name, timeMs: Date.parse(name.replace(RESTORE_POINT_NAME, '$1:$2:$3')) }));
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

  /** Reads an object. @returns undefined if it is missing, or its content does not match the hash in its name */
  async read(name: string): Promise<Uint8Array | undefined> {
    const content = await this.destination.read(name);
    return content && isContentOf(name, content) ? content : undefined;
  }

  async write(name: string, content: Uint8Array): Promise<void> {
    await this.destination.write(name, content);
    this.stored.set(this.destination.keyOf(name), { writtenMs: Number.POSITIVE_INFINITY, bytes: content.length });
    this.writtenBytes += content.length;
  }

  /**
   * Reads a restore point's manifest.
   * @returns undefined if it is damaged, or encrypted with another key
   * @throws ExitError if a later version of Synod wrote it
   */
  async manifestOf({ name }: RestorePoint): Promise<Manifest | undefined> {
    if (!this.manifests.has(name)) this.manifests.set(name, await this.readManifest(name));
    return this.manifests.get(name);
  }

  private async readManifest(name: string): Promise<Manifest | undefined> {
    const [text = '', hash] = Buffer.from((await this.destination.read(name)) ?? [])
      .toString()
      .split('\n');
    if (hash !== hashOfContent(Buffer.from(name + text))) return undefined;
    const { data } = Manifest.safeParse(JSON.parse(text));
    if (data && data.format <= FORMAT) return data;
    throw new ExitError(EXIT.data, `${this.destination.place}: written by a later version of Synod; use that version`);
  }

  /** The readable restore points with their manifests, oldest first. */
  async withManifests(): Promise<readonly { readonly point: RestorePoint; readonly manifest: Manifest }[]> {
    const found = [];
    for (const point of this.all) {
      const manifest = await this.manifestOf(point);
      if (manifest) found.push({ point, manifest });
    }
    return found;
  }

  /** Reads the list of a restore point's files. @returns undefined if the list is missing or damaged */
  async indexOf({ index }: Manifest): Promise<Index | undefined> {
    if (!this.indexes.has(index)) {
      const text = Buffer.from((await this.read(index)) ?? []).toString();
      this.indexes.set(index, Index.safeParse(attempt(() => JSON.parse(text))).data);
    }
    return this.indexes.get(index);
  }

  /**
   * Writes the list of a snapshot's files (its index), unless the backup already has an intact copy.
   * @returns the name of the object
   */
  async putIndex(index: Index): Promise<string> {
    const content = Buffer.from(JSON.stringify(Index.parse(index)));
    const name = nameOf(INDEXES, content);
    if (!this.has(name) || !(await this.read(name))) await this.write(name, content);
    return name;
  }

  /** Adds a restore point, whose objects must already be written. It sorts as the newest even if the clock has gone back. */
  async add(nowMs: number, manifest: Manifest): Promise<RestorePoint> {
    const timeMs = Math.max(Math.floor(nowMs), (this.all.at(-1)?.timeMs ?? 0) + 1);
    const name = `${RESTORE_POINTS}/${new Date(timeMs).toISOString().replaceAll(':', '-')}`;
    const text = JSON.stringify(manifest);
    await this.write(name, Buffer.from(`${text}\n${hashOfContent(Buffer.from(name + text))}\n`));
    return { name, timeMs };
  }

  /**
   * Deletes the expired restore points, and then the old objects that no remaining one needs.
   * @returns the keys of the objects that are still needed
   */
  async prune(nowMs: number, keepDays: number): Promise<ReadonlySet<string>> {
    const { destination, stored } = this;
    for (const { name } of expiredOf(this.all, nowMs, keepDays)) {
      await destination.remove(name);
      stored.delete(name);
    }
    const needed = new Set<string>();
    let isAllKnown = true;
    for (const point of this.all) {
      const manifest = await this.manifestOf(point);
      const index = manifest && (await this.indexOf(manifest));
      isAllKnown &&= index !== undefined;
      const names = manifest ? objectsOf(manifest, index) : [];
      for (const name of [point.name, ...names]) needed.add(destination.keyOf(name));
    }
    // Delete no objects if a restore point is unreadable, because it may need any of them.
    if (!isAllKnown) return needed;
    // Keep recent objects: they may belong to a restore point that another host is still writing.
    for (const [key, { writtenMs }] of stored)
      if (!needed.has(key) && writtenMs < nowMs - GRACE_MS) await destination.remove(key);
    return needed;
  }
}
