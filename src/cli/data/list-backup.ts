/** `synod backup --list`: shows a backup's restore points. It reads only their manifests and lists of files. */

import { formatBytes } from '../../lib/format';
import { noRestorePoint, openForReading, timeOf } from '../../tools/backup/reading';
import { DAMAGED, type RestorePoint, type RestorePoints } from '../../tools/backup/restore-points';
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
  const options = readOptionsOf({});
  const points = await openForReading(await destination, options);
  if (points.all.length === 0) throw noRestorePoint(points, options);
  const lines = [lineOf('time', 'generation', 'round', 'size', 'state')];
  for (const point of points.all) lines.push(await describe(points, point));
  return lines.join('\n');
}

async function describe(points: RestorePoints, point: RestorePoint): Promise<string> {
  const manifest = await points.manifestOf(point);
  if (!manifest) return lineOf(timeOf(point), '-', '-', '-', 'unreadable: damaged, or needs another recovery file');
  const known = [timeOf(point), `${manifest.generation}`, `${manifest.round}`] as const;
  const complete = await points.ifComplete(point);
  if (!complete) return lineOf(...known, '-', 'incomplete: objects are missing');
  const hasOlderKey = points.destinationOf(manifest) !== points.destination;
  const notes = [
    complete.index.files.some((name) => name.endsWith(DAMAGED)) ? 'has placeholders for lost messages' : 'complete',
    ...(points.needsOldVersions(complete) ? ["deleted or overwritten, but in the bucket's old versions"] : []),
    ...(hasOlderKey ? ['has an older recovery key'] : []),
  ];
  return lineOf(...known, hasOlderKey ? '-' : formatBytes(bytesOf(points, complete)), notes.join('; '));
}

function lineOf(time: string, generation: string, round: string, size: string, state: string): string {
  return [time.padEnd(24), generation.padStart(10), round.padStart(10), size.padStart(10), state].join('  ');
}
