/** `synod backup --list`: shows a backup's restore points. It reads only their manifests and lists of files. */

import { formatBytes } from '../../lib/format';
import { noRestorePoint } from '../../tools/backup/reading';
import { DAMAGED, objectsOf, type RestorePoint, RestorePoints } from '../../tools/backup/restore-points';
import { destinationAt, readOptionsOf } from '../common/backup-source';
import type { ConfigFlags } from '../common/context';
import { bytesOf, configuredDestination } from './check-backup';
import { writerOf } from './continuous-backup';

/**
 * Returns a table of the restore points, oldest first.
 * @param source a folder or a recovery file. If omitted, lists the continuous backup
 * @throws ExitError, ConfigError
 */
export async function listBackup(source: string | undefined, flags: ConfigFlags): Promise<string> {
  const destination = source === undefined ? configuredDestination(writerOf(flags).config) : destinationAt(source);
  const points = await RestorePoints.open(await destination);
  if (points.all.length === 0) throw noRestorePoint(points, readOptionsOf({}));
  const lines = [lineOf('time', 'generation', 'round', 'size', 'state')];
  for (const point of points.all) lines.push(await describe(points, point));
  return lines.join('\n');
}

async function describe(points: RestorePoints, point: RestorePoint): Promise<string> {
  const time = new Date(point.timeMs).toISOString();
  const manifest = await points.manifestOf(point);
  if (!manifest) return lineOf(time, '-', '-', '-', 'unreadable: it is damaged, or needs another recovery file');
  const index = await points.indexOf(manifest);
  const names = objectsOf(manifest, index);
  const isComplete = index !== undefined && names.every((name) => points.has(name));
  const ofFiles = names.some((name) => name.endsWith(DAMAGED)) ? 'has placeholders for lost messages' : 'complete';
  const state = isComplete ? ofFiles : 'incomplete: objects are missing';
  return lineOf(time, `${manifest.generation}`, `${manifest.round}`, formatBytes(bytesOf(points, names)), state);
}

function lineOf(time: string, generation: string, round: string, size: string, state: string): string {
  return [time.padEnd(24), generation.padStart(10), round.padStart(10), size.padStart(10), state].join('  ');
}
