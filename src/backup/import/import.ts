/**
 * Makes a backup from a file of JSON Lines or from a Slack export. It keeps only people, rooms and the targets of events in memory.
 * Messages are sorted on disk, because the log needs those of all rooms in order of time.
 */

import { rmSync } from 'node:fs';
import path from 'node:path';
import type { EventRun } from '../../chat/events';
import { EVENT_BYTES } from '../../chat/retention';
import type { ImportedMessage } from '../../chat/table';
import { counted } from '../../lib/format';
import type { Snapshot } from '../../store/data-folder/snapshot-file';
import { History } from '../../store/history/history';
import { badInput, type ChatRecord, type RecordOf, readRecords } from '../export/records';
import { type Backup, SCRATCH } from '../folder';
import { isArchive, withArchive } from './archive';
import { Catalogue, JSON_LINES } from './catalogue';
import { linesOf, Sorter } from './files';
import { IMPORT_ROUND, NewChat, type NewChatOptions } from './new-chat';
import type { Report } from './report';
import { SlackExport } from './slack';
import type { Downloads } from './slack-downloads';
import { SlackFiles } from './slack-files';

const SORTED_AT_ONCE = 8 * 1024 * 1024;

export interface ImportOptions extends NewChatOptions {
  /** The approximate size of each history segment. */
  readonly segmentBytes: number;
  readonly downloads: Downloads;
  readonly report: Report;
  /** Called for every record with what the import is doing. */
  readonly progress: (text: string) => void;
}

interface Source {
  readonly catalogue: Catalogue;
  readonly records: Iterable<ChatRecord> | AsyncIterable<ChatRecord>;
  /** The time in milliseconds by which a record is sorted. */
  readonly keyOf: (record: RoomRecord) => number;
  /** The contents of files, if they do not come as `chunk` records. */
  readonly files?: SlackFiles;
}

/** A record that goes into the history: a message, an event or a chunk of a file. */
type RoomRecord = RecordOf<'message' | 'event' | 'chunk'>;
/** Pictures wait on disk too, until the people exist. */
type SortedRecord = RoomRecord | RecordOf<'photo' | 'chat'>;
/** The new index and author of each message that is replied to or otherwise referenced; undefined until it is imported. */
type Targets = Map<string, ImportedMessage | undefined>;

/** @param input a file or pipe of JSON Lines, or the zip file or folder of a Slack export @throws ExitError, StorageError */
export async function importFiles(input: string, backup: Backup, options: ImportOptions): Promise<Snapshot> {
  if (backup.label()) throw badInput(backup.folder, 'holds a backup already; name an empty folder');
  const scratch = path.join(backup.folder, SCRATCH);
  return withSource(input, options, async (source) => {
    await source.files?.download(options.progress);
    const sorter = new Sorter<SortedRecord>(scratch, SORTED_AT_ONCE);
    const targets = await collect(input, source, sorter);
    const chat = new NewChat(source.catalogue, options);
    const history = new History([], 0);
    let bytes = 0;
    for await (const runs of replay(chat, sorter, targets, source, options)) {
      history.append(runs);
      for (const { texts } of runs) bytes += EVENT_BYTES + texts.bytes.length;
      if (bytes < options.segmentBytes) continue;
      await backup.flush(history);
      bytes = 0;
    }
    return backup.commit(chat.finish(), history, IMPORT_ROUND + 1);
  }).finally(() => rmSync(scratch, { recursive: true, force: true }));
}

/** Reads and reports like `importFiles`, but writes and downloads nothing. @throws ExitError */
export function dryRun(input: string, options: ImportOptions): Promise<void> {
  return withSource(input, options, async (source) => {
    await collect(input, source);
    new NewChat(source.catalogue, options).finish();
  });
}

async function withSource<Result>(
  input: string,
  options: ImportOptions,
  use: (source: Source) => Promise<Result>,
): Promise<Result> {
  const { limits, me } = options;
  if (!isArchive(input)) {
    // Clamp times so that they never decrease within a room. Its messages then keep their order even if the clock went back.
    const latest = new Map<string, number>();
    const keyOf = (record: RoomRecord) => {
      const time = Math.max(record.time, latest.get(roomOf(record)) ?? 0);
      latest.set(roomOf(record), time);
      return time;
    };
    return use({ catalogue: new Catalogue(limits, JSON_LINES), records: readRecords(input, linesOf(input)), keyOf });
  }
  return withArchive(input, (archive) => {
    const files = new SlackFiles(options.downloads);
    const slack = new SlackExport(input, archive, { ...options, files, maxFileBytes: limits.fileBytes });
    const catalogue = new Catalogue(limits, slack.origin);
    for (const record of slack.directory()) catalogue.add(record, input);
    // A wrong --me must not show only after hours of downloads.
    if (me.nick !== undefined) catalogue.claim(me.nick);
    // The ID of a Slack message is its time in microseconds, and its events directly follow it.
    const keyOf = (record: RoomRecord & Pick<RecordOf<'message'>, 'id' | 'target'>) =>
      (record.id ?? record.target ?? 0) / 1000;
    return use({ catalogue, records: slack.records(), keyOf, files });
  });
}

/** Reads all records: people and rooms go into the catalogue, and the rest into the sorter. */
async function collect(
  input: string,
  { catalogue, records, keyOf }: Source,
  sorter?: Sorter<SortedRecord>,
): Promise<Targets> {
  const targets: Targets = new Map();
  let last = { name: '', key: 0 };
  for await (const record of records) {
    catalogue.add(record, input);
    if (record.type === 'photo' || record.type === 'chat') sorter?.add(0, record);
    if (record.type !== 'message' && record.type !== 'event' && record.type !== 'chunk') continue;
    const key = keyOf(record);
    sorter?.add(key, record);
    if (record.type === 'chunk') continue;
    // A record that still follows its target after sorting needs no entry. That is true of all reactions from Slack.
    for (const name of targetsOf(record)) if (name !== last.name || key !== last.key) targets.set(name, undefined);
    if (record.type === 'message') last = { name: nameOfMessage(record, record.id), key };
  }
  if (catalogue.isEmpty) throw badInput(input, 'found nothing to import; see docs/reference/export.md');
  return targets;
}

/** Applies the sorted records to the chat, and yields the events of each. */
async function* replay(
  chat: NewChat,
  sorter: Sorter<SortedRecord>,
  targets: Targets,
  { files }: Source,
  { progress, tell }: ImportOptions,
): AsyncIterable<readonly EventRun[]> {
  let last: { readonly name: string; readonly message: ImportedMessage | undefined } | undefined;
  let [done, orphans] = [0, 0];
  const targetOf = (record: RecordOf<'message' | 'event'>) =>
    targetsOf(record)
      .map((name) => targets.get(name) ?? (name === last?.name ? last.message : undefined))
      .find(Boolean);
  for (const { key, item: record } of sorter.sorted()) {
    const time = Math.floor(key);
    done += 1;
    progress(`writing ${done} of ${sorter.count} records`);
    if (record.type === 'chunk') yield chat.addChunk(record, time);
    else if (record.type === 'photo') yield chat.addPicture(record.data, record.nick);
    else if (record.type === 'chat') yield chat.addBranding(record);
    else if (record.type === 'event') {
      const runs = chat.addEvent(record, time, targetOf(record));
      if (runs.length === 0) orphans += 1;
      yield runs;
    } else {
      const [name, target] = [nameOfMessage(record, record.id), targetOf(record)];
      const runs = chat.addMessage(record, time, target, record.file && (await files?.contentOf(record.file.id)));
      const first = runs.find(({ kind }) => kind !== 'chunk');
      last = {
        name,
        message: first && { index: first.index, author: first.author, root: target?.root ?? target?.index },
      };
      if (targets.has(name)) targets.set(name, targets.get(name) ?? last.message);
      yield runs;
    }
  }
  if (orphans > 0)
    tell(`left out ${counted(orphans, 'event')}, whose target is not an earlier message of the same room`);
}

/** The key in `Targets` of the message with this ID in the record's room. */
function nameOfMessage(record: RecordOf<'message' | 'event'>, id: number | undefined): string {
  return [id, roomOf(record)].join(' ');
}

function roomOf({ room }: RoomRecord): string {
  return typeof room === 'string' ? room : room.toSorted().join();
}

/** The names of the messages that a record may refer to. A reply to a deleted reply falls back on the root, to stay in its thread. */
function targetsOf(record: RecordOf<'message' | 'event'>): readonly string[] {
  const ids = [record.target, record.type === 'message' ? record.root : undefined];
  return ids.flatMap((id) => (id === undefined ? [] : nameOfMessage(record, id)));
}
