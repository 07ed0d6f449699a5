/**
 * Makes a backup from exports and logs. It keeps only people, rooms and the targets of events in memory. Lines are sorted on
 * disk, so that several files about one room are merged by time.
 */

import { rmSync, statSync } from 'node:fs';
import path from 'node:path';
import { type Backup, SCRATCH } from '../backup/folder';
import { EVENT_BYTES } from '../chat/retention';
import type { Snapshot } from '../data-folder/snapshot-file';
import { History } from '../history/history';
import { counted } from '../lib/format';
import { Catalogue, type Origin, originOfRecords } from './catalogue';
import { linesOf, namesIn, reading, Sorter } from './files';
import { formatOf } from './irc-formats';
import { originOfLog, readIrcLog } from './irc-logs';
import { type LogName, logNames } from './log-names';
import { IMPORT_ROUND, NewChat, type NewChatOptions } from './new-chat';
import { Omissions } from './omissions';
import { badInput, type ChatRecord, type Reading, type RecordOf, readRecords } from './records';
import { isSlackExport, SlackExport } from './slack';

const SORTED_AT_ONCE = 8 * 1024 * 1024;
/** So many lines of a file are looked at to see what it is. */
const HEAD_LINES = 5;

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
    const lines = new Sorter<Line>(scratch, SORTED_AT_ONCE);
    const targets: Targets = new Map();
    const origins = collect(paths, catalogue, lines, targets, options);
    if (catalogue.isEmpty) throw badInput(paths.join(', '), 'found nothing to import; see docs/EXPORT.md');
    const chat = new NewChat(catalogue, options);
    const history = new History([], 0);
    let [bytes, strays] = [0, 0];
    const add = (line: RecordOf<'line' | 'event'>, origin: Origin, source: number, key: number) => {
      const name = nameOfLine(source, line, line.type === 'line' ? line.id : undefined);
      const target = line.target === undefined ? undefined : targets.get(nameOfLine(source, line, line.target));
      const runs =
        line.type === 'line' ? chat.addLine(line, origin, key, target) : chat.addEvent(line, origin, key, target);
      if (line.type === 'line' && targets.has(name)) targets.set(name, runs[0]?.index);
      else if (line.type === 'event' && runs.length === 0) strays += 1;
      return runs;
    };
    for (const {
      key,
      item: [source, line],
    } of lines.sorted()) {
      const origin = origins[source] as Origin;
      const runs = line.type === 'piece' ? chat.addPiece(line, origin, key) : add(line, origin, source, key);
      history.append(runs);
      for (const { texts } of runs) bytes += EVENT_BYTES + texts.bytes.length;
      if (bytes < options.volumeBytes) continue;
      await backup.flush(history);
      bytes = 0;
    }
    if (strays > 0)
      options.tell(`left out ${counted(strays, 'event')}, as the target is no earlier line of the same file`);
    return await backup.commit(chat.finish(), history, IMPORT_ROUND + 1);
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

/** A line, an event or a piece of a file, after the number of its source. */
type Line = readonly [number, RecordOf<'line' | 'event' | 'piece'>];
/** The new indexes of the lines that are the target of an event or a reply, by `nameOfLine`; undefined until the line is in its room. */
type Targets = Map<string, number | undefined>;

/** Names a line of the room of a record. */
function nameOfLine(source: number, record: RecordOf<'line' | 'event'>, id: number | undefined): string {
  return `${source} ${id} ${roomOf(record)}`;
}

function roomOf({ room }: Line[1]): string {
  return [room].flat().sort().join();
}

interface Source {
  readonly origin: Origin;
  readonly records: Iterable<ChatRecord>;
  readonly warning?: string | undefined;
}

/** Reads all files, and says what it left out. @returns the origin of each source */
function collect(
  paths: readonly string[],
  catalogue: Catalogue,
  lines: Sorter<Line>,
  targets: Targets,
  { me, tell }: ImportOptions,
) {
  const omissions = new Omissions();
  const how: Reading = { me: me.nick, leaveOut: (what, where, count) => omissions.add(what, where, count) };
  const places = paths.flatMap(placesAt);
  const absolute = (all: readonly string[]) => all.map((one) => path.resolve(one));
  const names = logNames(absolute(places), absolute(paths));
  const warnings = new Set<string>();
  const origins = places.map((place, source) => {
    const { origin, records, warning } = sourceAt(place, names.get(path.resolve(place)) as LogName, how);
    if (warning) warnings.add(warning);
    // The lines that one source has of a room keep their order, also where its clock was put back.
    const latest = new Map<string, number>();
    for (const record of records) {
      catalogue.add(record, origin, place);
      if (record.type !== 'line' && record.type !== 'event' && record.type !== 'piece') continue;
      if (record.type !== 'piece' && record.target !== undefined)
        targets.set(nameOfLine(source, record, record.target), undefined);
      const room = roomOf(record);
      const time = Math.max(record.time, latest.get(room) ?? 0);
      latest.set(room, time);
      lines.add(time, [source, record]);
    }
    return origin;
  });
  for (const line of [...omissions.lines(), ...warnings]) tell(line);
  return origins;
}

/** Files, and the folders of Slack's exports. */
function placesAt(place: string): readonly string[] {
  if (!reading(place, () => statSync(place)).isDirectory() || isSlackExport(place)) return [place];
  return namesIn(place).flatMap((name) => placesAt(path.join(place, name)));
}

/** The first line says what kind of file it is. */
function sourceAt(place: string, name: LogName, how: Reading): Source {
  if (isSlackExport(place)) {
    const slack = new SlackExport(place, how.leaveOut);
    return { origin: slack.origin, records: slack.records() };
  }
  const { head, lines } = peek(linesOf(place));
  const [first = '{'] = head;
  if (first.startsWith('{')) {
    const isExport = /"type"\s*:\s*"synod"/.test(first);
    return { origin: originOfRecords(isExport ? place : undefined), records: readRecords(place, lines) };
  }
  const format = formatOf(first);
  if (format) {
    const records = readIrcLog({ file: place, name, format, head, lines }, how);
    return { origin: originOfLog(name), records, warning: format.warning };
  }
  const advice = /\.(?:zip|gz|zst|xz|bz2)$/.test(place) ? 'unpack it first' : 'leave it out, or see docs/EXPORT.md';
  throw badInput(place, `neither JSON Lines nor a log of irssi, WeeChat or ZNC; ${advice}`);
}

/** A pipe can be read only once. @returns the first lines that are not empty, and all lines */
function peek(rest: Generator<string, void>) {
  const [read, head]: [string[], string[]] = [[], []];
  while (head.length < HEAD_LINES) {
    const { done, value } = rest.next();
    if (done) break;
    read.push(value);
    if (value.trim() !== '') head.push(value);
  }
  function* all() {
    yield* read;
    yield* rest;
  }
  return { head, lines: all() };
}
