/** Opens any backup for reading: a full one, or a point of a continuous one, which becomes a full one in a temporary folder. */

import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { ENDING_SIGNALS, EXIT, ExitError } from '../../lib/exit';
import { errorCode } from '../../lib/files';
import { UNBOUNDED, unpack } from '../../protocol/wire/msgpack';
import { openStored } from '../../store/data-folder/load';
import { openFiles, openUnlocked } from '../../store/journal/server-storage';
import { type Destination, FolderDestination, ROUNDS } from './destination';
import { Backup, type Progress, withBackup } from './folder';
import { replay } from './from-cluster';
import { DAMAGED, type Index, type Manifest, objectsOf, type Point, Points } from './points';

export interface ReadOptions {
  /** Use no point after this time, in milliseconds since 1970. */
  readonly atMs?: number | undefined;
  /** The IDs of the logs that are wanted, if that is known. */
  readonly logIds?: readonly string[];
  readonly progress: Progress;
  /** Called with what the user must know: that a point was skipped, or lacks messages. */
  readonly warn: (text: string) => void;
}

export interface Chosen {
  readonly point: Point;
  readonly manifest: Manifest;
  readonly index: Index;
}

/** The newest point whose objects are all there. Newer ones are incomplete in a copy that overlapped a run. @throws ExitError */
export async function choosePoint(points: Points, options: ReadOptions): Promise<Chosen | undefined> {
  const { atMs = Infinity, logIds, warn } = options;
  const candidates = points.all.filter(({ timeMs }) => timeMs <= atMs).toReversed();
  for (const [skipped, point] of candidates.entries()) {
    const chosen = await ifComplete(points, point);
    if (!chosen) continue;
    if (skipped > 0) warn(`${points.destination.place}: the points after ${timeOf(point)} are incomplete`);
    if (point.timeMs !== atMs && !logIds?.includes(chosen.manifest.logId)) await refuseFork(points, chosen, candidates);
    return chosen;
  }
  return undefined;
}

async function ifComplete(points: Points, point: Point): Promise<Chosen | undefined> {
  const manifest = await points.manifestOf(point);
  const index = manifest && (await points.indexOf(manifest));
  const isComplete = index && objectsOf(manifest, index).every((name) => points.has(name));
  return isComplete ? { point, manifest, index } : undefined;
}

/** An old host may write after a restore, and so may the original after a rehearsal. Only the operator knows which chat counts. */
async function refuseFork(points: Points, chosen: Chosen, newestFirst: readonly Point[]): Promise<void> {
  for (const point of newestFirst) {
    const { generation = 0 } = (await points.manifestOf(point)) ?? {};
    if (generation <= chosen.manifest.generation || !(await ifComplete(points, point))) continue;
    const choice = `--at ${timeOf(point)} for the restored one, or --at ${timeOf(chosen.point)} for the earlier one`;
    const what = 'a restored chat and the one before it have both written here, and each may have messages of its own';
    throw new ExitError(EXIT.data, `${points.destination.place}: ${what}; give ${choice}`);
  }
}

/** Says why `choosePoint` has found nothing. */
export function noPoint({ all: [first], destination }: Points, { atMs = Infinity }: ReadOptions): ExitError {
  const refusal = (why: string) => new ExitError(EXIT.data, `${destination.place}: ${why}`);
  if (!first) return refusal('holds no backup; check its address');
  if (atMs < first.timeMs) return refusal(`its oldest point is of ${timeOf(first)}; give --at a later time`);
  return refusal('its points are incomplete, damaged, or encrypted for another recovery file; use another backup');
}

/** Opens a backup for the duration of `use`. A writer may go on meanwhile. @throws ExitError, StorageError */
export async function withPoint<Result>(
  destination: Destination,
  options: ReadOptions,
  use: (backup: Backup) => Promise<Result>,
): Promise<Result> {
  const { place } = destination;
  const { atMs, progress } = options;
  const points = await Points.open(destination);
  const chosen = await choosePoint(points, options);
  // `withBackup` says best what is wrong with a folder that has no usable restore point.
  const isFull = destination instanceof FolderDestination && !existsSync(path.join(place, ROUNDS));
  if (!chosen && isFull && atMs === undefined) return withBackup(place, 'read', use, progress);
  if (!chosen) throw noPoint(points, options);
  if (chosen.manifest.rounds.length === 0)
    return use(new Backup(place, openUnlocked(place), progress, chosen.index.snapshot));
  return withScratch(async (folder) => {
    const files = await openFiles(folder, 'write');
    try {
      await download(points, chosen.index, folder, progress);
      const backup = new Backup(folder, files, progress, undefined, place);
      await replayPoint(points, chosen, backup, options);
      return await use(backup);
    } finally {
      await files.close();
    }
  });
}

/** Gives `use` a private temporary folder. @throws ExitError */
export async function withScratch<Result>(use: (folder: string) => Promise<Result>): Promise<Result> {
  // /tmp is often in memory.
  const parent = !process.env.TMPDIR && existsSync('/var/tmp') ? '/var/tmp' : tmpdir();
  const folder = inScratch(parent, () => mkdtempSync(path.join(parent, 'synod-backup-')));
  const remove = () => rmSync(folder, { recursive: true, force: true });
  // A decrypted copy must not stay behind, however the command ends.
  const onSignal = (signal: NodeJS.Signals) => {
    remove();
    process.kill(process.pid, signal);
  };
  process.once('exit', remove);
  for (const signal of ENDING_SIGNALS) process.once(signal, onSignal);
  try {
    return await use(folder);
  } finally {
    process.off('exit', remove);
    for (const signal of ENDING_SIGNALS) process.off(signal, onSignal);
    remove();
  }
}

/** Leaves out what is damaged. `Backup.load` reports that, and a repair can use the rest. */
async function download({ destination }: Points, { files }: Index, folder: string, progress: Progress) {
  for (const [at, name] of files.entries()) {
    progress(`reading file ${at + 1} of ${files.length}`);
    const content = await destination.read(name);
    if (content) inScratch(folder, () => writeFileSync(path.join(folder, name.replace(DAMAGED, '')), content));
  }
}

function inScratch<Result>(folder: string, act: () => Result): Result {
  try {
    return act();
  } catch (cause) {
    const advice = 'set TMPDIR to a folder with room for the whole chat';
    throw new ExitError(EXIT.disk, `${folder}: cannot be written (${errorCode(cause)}); ${advice}`, { cause });
  }
}

/** Makes the state after the point's rounds the snapshot of `backup`, which has the point's files. */
async function replayPoint(points: Points, chosen: Chosen, backup: Backup, options: ReadOptions): Promise<void> {
  const { point, manifest, index } = chosen;
  const { place } = points.destination;
  const damage = (what: string) =>
    new ExitError(
      EXIT.data,
      `${place}: in the point of ${timeOf(point)}, ${what}; run synod backup, or restore an earlier one with --at`,
    );
  options.progress('replaying the log');
  const start = index.snapshot && (await openStored(backup.files, index.snapshot));
  if (start && 'bad' in start) throw damage(`the snapshot cannot be used: ${start.bad}`);
  const values: Uint8Array[] = [];
  for (const name of manifest.rounds) {
    const content = await points.read(name);
    const piece = content && unpack(content, (row) => row as readonly Uint8Array[], UNBOUNDED);
    if (!piece || 'bad' in piece) throw damage(`${name} is damaged`);
    values.push(...piece);
  }
  const [chat, history] = replay(start, values);
  if (chat.digest() !== manifest.digest) throw damage('the log leads to another state than it did on the server');
  if (index.files.some((name) => name.endsWith(DAMAGED)))
    options.warn(
      `${place}: has only placeholders for what no server had: ${await backup.giveUpDamaged(chat, history)}`,
    );
  await backup.writeLabel(chat, manifest.round, await backup.keep(chat, history, manifest.round));
}

function timeOf({ timeMs }: Point): string {
  return new Date(timeMs).toISOString();
}
