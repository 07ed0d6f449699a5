/**
 * Makes a backup from exports and logs. It reads each file once, and keeps only people and rooms in memory. Lines are sorted on
 * disk, so that several files about one room are merged by time.
 */
import { readdirSync, rmSync, statSync } from 'node:fs';
import path from 'node:path';
import { type Backup, SCRATCH } from '../backup/folder';
import { EVENT_BYTES } from '../chat/retention';
import { History } from '../history/history';
import type { Snapshot } from '../server/snapshot-file';
import { linesOf, reading, Sorter } from './files';
import { isIrcLog, readIrcLog } from './irc-logs';
import { Catalogue, IMPORT_ROUND, NewChat, type NewChatOptions } from './new-chat';
import { badInput, type ChatRecord, type RecordOf, readRecords } from './records';
import { isSlackExport, readSlack } from './slack';

const SORTED_AT_ONCE = 8 * 1024 * 1024;

export interface ImportOptions extends NewChatOptions {
  /** About how large each volume gets. */
  readonly volumeBytes: number;
}

/** @param paths files and folders @throws ExitError, StorageError */
export async function importFiles(paths: readonly string[], backup: Backup, options: ImportOptions): Promise<Snapshot> {
  if (backup.label()) throw badInput(backup.folder, 'holds a backup already; name an empty folder');
  const scratch = path.join(backup.folder, SCRATCH);
  try {
    const catalogue = new Catalogue(options.limits);
    const lines = new Sorter<RecordOf<'line'>>(scratch, SORTED_AT_ONCE);
    for (const source of paths.flatMap((place) => sourcesAt(place, options))) collect(source, catalogue, lines);
    if (catalogue.isEmpty) throw badInput(paths.join(', '), 'found nothing to import; see docs/EXPORT.md');
    const chat = new NewChat(catalogue, options);
    const history = new History([], 0);
    let bytes = 0;
    for (const { key, item } of lines.sorted()) {
      const runs = chat.addLine(item, key);
      history.append(runs);
      for (const { texts } of runs) bytes += EVENT_BYTES + texts.bytes.length;
      if (bytes < options.volumeBytes) continue;
      await backup.flush(history);
      bytes = 0;
    }
    return await backup.commit(chat.finish(), history, IMPORT_ROUND + 1);
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

interface Source {
  readonly place: string;
  readonly records: Iterable<ChatRecord>;
}

/** The lines that one source has of a room keep their order, also where its clock was put back. */
function collect({ place, records }: Source, catalogue: Catalogue, lines: Sorter<RecordOf<'line'>>): void {
  const latest = new Map<string, number>();
  for (const record of records) {
    catalogue.add(record, place);
    if (record.type !== 'line') continue;
    const room = [record.room].flat().sort().join();
    const time = Math.max(record.time, latest.get(room) ?? 0);
    latest.set(room, time);
    lines.add(time, record);
  }
}

function sourcesAt(place: string, options: ImportOptions): readonly Source[] {
  if (!reading(place, () => statSync(place)).isDirectory()) return [{ place, records: recordsIn(place, options) }];
  if (isSlackExport(place)) return [{ place, records: readSlack(place, options.tell) }];
  const names = reading(place, () => readdirSync(place)).filter((name) => !name.startsWith('.'));
  return names.sort().flatMap((name) => sourcesAt(path.join(place, name), options));
}

/** The first line says what kind of file it is. */
function* recordsIn(file: string, { me, tell }: ImportOptions): Iterable<ChatRecord> {
  const rest = linesOf(file);
  for (const first of rest) {
    const lines = startingWith(first, rest);
    if (first.startsWith('{')) return yield* readRecords(file, lines);
    if (isIrcLog(first)) return yield* readIrcLog(file, lines, me.nick, tell);
    const advice = /\.(?:zip|gz|zst|xz|bz2)$/.test(file) ? 'unpack it first' : 'leave it out, or see docs/EXPORT.md';
    throw badInput(file, `neither JSON Lines nor a log of irssi or WeeChat; ${advice}`);
  }
}

function* startingWith(first: string, rest: Iterable<string>): Iterable<string> {
  yield first;
  yield* rest;
}
