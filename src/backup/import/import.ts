/**
 * Makes a backup from a file of JSON Lines or from a Slack export. It keeps only people, rooms and the targets of events in memory.
 * Messages are sorted on disk, because the log needs those of all rooms in order of time.
 */

import { rmSync, statSync } from 'node:fs';
import path from 'node:path';
import { EVENT_BYTES } from '../../chat/retention';
import type { ImportedMessage } from '../../chat/table';
import { counted } from '../../lib/format';
import type { Snapshot } from '../../store/data-folder/snapshot-file';
import { History } from '../../store/history/history';
import { badInput, type ChatRecord, type RecordOf, readRecords } from '../export/records';
import { type Backup, SCRATCH } from '../folder';
import { Catalogue, JSON_LINES, type Origin } from './catalogue';
import { linesOf, reading, Sorter } from './files';
import { IMPORT_ROUND, NewChat, type NewChatOptions } from './new-chat';
import { isSlackExport, SlackExport } from './slack';

const SORTED_AT_ONCE = 8 * 1024 * 1024;

export interface ImportOptions extends NewChatOptions {
  /** The approximate size of each history segment. */
  readonly segmentBytes: number;
}

/** @param input a file, a pipe, or the folder of a Slack export @throws ExitError, StorageError */
export async function importFiles(input: string, backup: Backup, options: ImportOptions): Promise<Snapshot> {
  if (backup.label()) throw badInput(backup.folder, 'holds a backup already; name an empty folder');
  const scratch = path.join(backup.folder, SCRATCH);
  try {
    const { origin, records } = sourceAt(input, options);
    const catalogue = new Catalogue(options.limits, origin);
    const sorter = new Sorter<SortedRecord>(scratch, SORTED_AT_ONCE);
    const targets = collect(input, records, catalogue, sorter);
    if (catalogue.isEmpty) throw badInput(input, 'found nothing to import; see docs/reference/export.md');
    const chat = new NewChat(catalogue, options);
    const history = new History([], 0);
    let [bytes, orphans] = [0, 0];
    const add = (record: SortedRecord, key: number) => {
      if (record.type === 'chunk') return chat.addChunk(record, key);
      if (record.type === 'photo') return chat.addPicture(record.data, record.nick);
      if (record.type === 'chat') return chat.addBranding(record);
      const name = nameOfMessage(record, record.type === 'message' ? record.id : undefined);
      const target = targetsOf(record)
        .map((one) => targets.get(one))
        .find(Boolean);
      const runs =
        record.type === 'message' ? chat.addMessage(record, key, target) : chat.addEvent(record, key, target);
      const [first] = runs;
      if (record.type === 'message' && targets.has(name))
        targets.set(name, first && { index: first.index, author: first.author, root: target?.root ?? target?.index });
      else if (record.type === 'event' && runs.length === 0) orphans += 1;
      return runs;
    };
    for (const { key, item: record } of sorter.sorted()) {
      const runs = add(record, key);
      history.append(runs);
      for (const { texts } of runs) bytes += EVENT_BYTES + texts.bytes.length;
      if (bytes < options.segmentBytes) continue;
      await backup.flush(history);
      bytes = 0;
    }
    if (orphans > 0)
      options.tell(`left out ${counted(orphans, 'event')}, whose target is not an earlier message of the same room`);
    return await backup.commit(chat.finish(), history, IMPORT_ROUND + 1);
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

/** A record that goes into the history: a message, an event or a chunk of a file. */
type RoomRecord = RecordOf<'message' | 'event' | 'chunk'>;
/** Pictures wait on disk too, until the people exist. */
type SortedRecord = RoomRecord | RecordOf<'photo' | 'chat'>;
/** The new index and author of each message that is replied to or otherwise referenced; undefined until it is imported. */
type Targets = Map<string, ImportedMessage | undefined>;

/** The key in `Targets` of the message with this ID in the record's room. */
function nameOfMessage(record: RecordOf<'message' | 'event'>, id: number | undefined): string {
  return `${id} ${roomOf(record)}`;
}

function roomOf({ room }: RoomRecord): string {
  return [room].flat().sort().join();
}

/** Reads all records: people and rooms go into the catalogue, and the rest into the sorter. */
function collect(
  input: string,
  records: Iterable<ChatRecord>,
  catalogue: Catalogue,
  sorter: Sorter<SortedRecord>,
): Targets {
  const targets: Targets = new Map();
  // Clamp times so that they never decrease within a room. Its messages then keep their order even if the clock went back.
  const latest = new Map<string, number>();
  for (const record of records) {
    catalogue.add(record, input);
    if (record.type === 'photo' || record.type === 'chat') sorter.add(0, record);
    if (record.type !== 'message' && record.type !== 'event' && record.type !== 'chunk') continue;
    if (record.type !== 'chunk') for (const name of targetsOf(record)) targets.set(name, undefined);
    const room = roomOf(record);
    const time = Math.max(record.time, latest.get(room) ?? 0);
    latest.set(room, time);
    sorter.add(time, record);
  }
  return targets;
}

function sourceAt(input: string, { tell }: ImportOptions): { origin: Origin; records: Iterable<ChatRecord> } {
  if (!reading(input, () => statSync(input)).isDirectory())
    return { origin: JSON_LINES, records: readRecords(input, linesOf(input)) };
  if (!isSlackExport(input))
    throw badInput(input, 'is not a Slack export; name the folder that has users.json, or a file of JSON Lines');
  const slack = new SlackExport(input, tell);
  return { origin: slack.origin, records: slack.records() };
}

/** The names of the messages that a record may refer to. A reply to a deleted reply falls back on the root, to stay in its thread. */
function targetsOf(record: RecordOf<'message' | 'event'>): readonly string[] {
  const ids = [record.target, record.type === 'message' ? record.root : undefined];
  return ids.flatMap((id) => (id === undefined ? [] : nameOfMessage(record, id)));
}
