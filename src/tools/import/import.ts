/**
 * Makes a backup from a file of JSON Lines or from a Slack export. It keeps only people, rooms and the targets of events in memory.
 * Messages are sorted on disk, because the log needs those of all rooms in order of time.
 */

import { rmSync } from 'node:fs';
import path from 'node:path';
import { safeName } from '../../chat/values/attachments';
import type { EventRun } from '../../chat/values/events';
import { IMPORT_ROUND } from '../../chat/values/events';
import type { ChatLimits } from '../../chat/values/limits';
import { DAY_MS } from '../../chat/values/limits';
import { isLongerThan } from '../../chat/values/text';
import { counted } from '../../lib/format';
import type { Snapshot } from '../../store/data-folder/snapshot-file';
import { History } from '../../store/history/history';
import { type Backup, SCRATCH } from '../backup/folder';
import { badInput, type ChatRecord, hasControls, type RecordOf, readRecords, shown } from '../export/records';
import { contentOf } from './build/cards';
import { Catalogue, JSON_LINES } from './build/catalogue';
import { ExportedLinks, reportingLostLinks } from './build/links';
import { type ImportedMessage, type ImportOptions, NewChat } from './build/new-chat';
import { isArchive, withArchive } from './read/archive';
import { linesOf, Sorter } from './read/files';
import { SlackExport } from './slack/export';
import { hasSlackLink, type SlackLinks } from './slack/links';

/** The estimated size of a stored event besides its text. */
const EVENT_BYTES = 64;

const SORTED_AT_ONCE = 8 * 1024 * 1024;
const PROGRESS_RECORDS = 10_000;

interface Source {
  readonly catalogue: Catalogue;
  /** Present if all people and rooms are known before the records are read. */
  readonly chat?: NewChat;
  readonly records: Iterable<ChatRecord>;
  /** The time in milliseconds by which a record is sorted. */
  readonly keyOf: (record: RoomRecord) => number;
  /** The Slack export, which supplies photos and file contents. In JSON Lines, those come as records. */
  readonly slack?: SlackExport;
  readonly links: SlackLinks | ExportedLinks;
}

/** A record that goes into the history: a message, an event or a chunk of a file. */
type RoomRecord = RecordOf<'message' | 'event' | 'chunk'>;
/** A record that is sorted on disk. Pictures are included, because they can be imported only once all people exist. */
type SortedRecord = RoomRecord | RecordOf<'photo' | 'chat'>;
/**
 * The messages that replies and events refer to, keyed by room and by ID in the input. Each value is the message's new
 * index and author, or undefined until the message is imported.
 */
type Targets = Map<string, Map<number | undefined, ImportedMessage | undefined>>;

/** @param input a file or pipe of JSON Lines, or the zip file or folder of a Slack export @throws ExitError, StorageError */
export async function importFiles(input: string, backup: Backup, options: ImportOptions): Promise<Snapshot> {
  if (backup.label()) throw badInput(backup.folder, 'holds a backup already; name an empty folder');
  const scratch = path.join(backup.folder, SCRATCH);
  return withSource(input, options, async (source) => {
    await source.slack?.files.download(options.progress);
    const sorter = new Sorter<SortedRecord>(scratch, SORTED_AT_ONCE);
    const { chat, targets } = await collect(input, source, options, sorter);
    const history = await writeHistory(chat, sorter, targets, backup, { ...options, ...source });
    return backup.commit(chat.finish(), history, IMPORT_ROUND + 1);
  }).finally(() => rmSync(scratch, { recursive: true, force: true }));
}

/** Reads and reports like `importFiles`, but writes and downloads nothing. @throws ExitError */
export function dryRun(input: string, options: ImportOptions): Promise<void> {
  return withSource(input, options, async (source) => {
    (await collect(input, source, options)).chat.finish();
  });
}

async function withSource<Result>(
  input: string,
  options: ImportOptions,
  use: (source: Source) => Promise<Result>,
): Promise<Result> {
  const { limits } = options;
  if (!isArchive(input)) {
    // Clamp times so that they never decrease within a room. Its messages then keep their order even if the clock went back.
    const latest = new Map<string, number>();
    const keyOf = (record: RoomRecord) => {
      const time = Math.max(record.time, latest.get(roomOf(record)) ?? 0);
      latest.set(roomOf(record), time);
      return time;
    };
    const records = reportingLostLinks(readRecords(input, linesOf(input)), keyOf, options.report);
    return use({ catalogue: new Catalogue(limits, JSON_LINES), records, keyOf, links: new ExportedLinks() });
  }
  return withArchive(input, (archive) => {
    const slack = new SlackExport(input, archive, options);
    const catalogue = new Catalogue(limits, slack.origin);
    for (const record of slack.directory()) catalogue.add(record, input);
    // Create the chat now, because that validates --me before the downloads, which can take hours.
    const chat = new NewChat(catalogue, options);
    // Sort Slack messages by their ID, which is their time in microseconds. An event, such as a reaction, is sorted by
    // the ID of its message, so that it comes directly after that message.
    const keyOf = (record: RoomRecord & Pick<RecordOf<'message'>, 'id' | 'target'>) =>
      (record.id ?? record.target ?? 0) / 1000;
    return use({ catalogue, chat, records: slack.records(chat), keyOf, slack, links: slack.links });
  });
}

/** Reads all records: people and rooms go into the catalogue, and the rest into the sorter. */
async function collect(input: string, source: Source, options: ImportOptions, sorter?: Sorter<SortedRecord>) {
  const { catalogue, records, slack, keyOf } = source;
  const targets: Targets = new Map();
  let last: { readonly room: string; readonly id: number | undefined; readonly key: number } | undefined;
  for await (const photo of slack?.photos() ?? []) sorter?.add(0, photo);
  let done = 0;
  for (const record of records) {
    done += 1;
    if (done % PROGRESS_RECORDS === 0) options.progress(`reading record ${done}`);
    catalogue.add(record, input);
    if (record.type === 'photo' || record.type === 'chat') sorter?.add(0, record);
    if (record.type !== 'message' && record.type !== 'event' && record.type !== 'chunk') continue;
    const key = keyOf(record);
    sorter?.add(key, record);
    if (record.type === 'chunk') continue;
    const room = roomOf(record);
    for (const what of lossesOf(record, options.limits))
      options.report.skipped('other', what, shown(catalogue.origin.nameOf(room)));
    for (const id of targetsOf(record)) {
      // If the record comes directly after the message that it refers to, even after sorting, that message need not be
      // remembered in `targets`. This saves memory, and applies to all reactions from Slack.
      const isAdjacent = id === last?.id && room === last.room && key === last.key;
      if (!isAdjacent) targets.set(room, (targets.get(room) ?? new Map()).set(id, undefined));
    }
    if (record.type === 'message') last = { room, id: record.id, key };
  }
  if (catalogue.isEmpty) throw badInput(input, 'found nothing to import; see docs/reference/export.md');
  const chat = source.chat ?? new NewChat(catalogue, options);
  for (const entry of catalogue.people.all()) chat.addAuthor(entry);
  return { chat, targets };
}

function* lossesOf(record: RecordOf<'message' | 'event'>, limits: ChatLimits): Iterable<string> {
  const { text = '' } = record;
  const file = record.type === 'message' && record.file;
  if (record.type === 'message' && text.trim() === '') yield 'a message without text';
  if (record.kind === 'edit' && isLongerThan(text, limits.textBytes)) yield 'the end of an edit above limits.textBytes';
  const source = record.type === 'message' ? record : record.kind === 'edit' ? record.details : undefined;
  if (source?.cards && !contentOf(text, source, limits).cards) yield 'cards that are invalid or differ from their text';
  if (hasControls(text)) yield 'the control characters of a text';
  if (file && safeName(file.name) !== file.name) yield "a part of a file's name that is unsafe or too long";
}

/** Applies the sorted records to the chat, and writes their events to the backup. */
async function writeHistory(
  chat: NewChat,
  sorter: Sorter<SortedRecord>,
  targets: Targets,
  backup: Backup,
  { progress, tell, segmentBytes, slack, links, catalogue, report, machine }: ImportOptions & Source,
): Promise<History> {
  const history = new History([], 0);
  let last:
    | { readonly room: string; readonly id: number | undefined; readonly message: ImportedMessage | undefined }
    | undefined;
  const nowMs = machine.clock.wallMs();
  let done = 0;
  let bytes = 0;
  let orphans = 0;
  let latestMs = 0;
  const withSlackLinks: [RecordOf<'message'>, EventRun][] = [];
  /** The first reply of each thread whose root was deleted, by the room and the root's ID. It becomes the thread's root. */
  const newRoots = new Map<string, ImportedMessage | undefined>();
  const add = (record: SortedRecord, time: number, content?: Uint8Array): readonly EventRun[] => {
    if (record.type === 'chunk') return chat.addChunk(record, time);
    if (record.type === 'photo') return chat.addPicture(record.data, record.nick);
    if (record.type === 'chat') return chat.addChat(record);
    const room = roomOf(record);
    const known = targets.get(room);
    let target = targetsOf(record)
      .map((id) => (id === last?.id && room === last.room ? last.message : known?.get(id)))
      .find(Boolean);
    record.text &&= links.rewrite(record.text, record.room, chat);
    if (record.type === 'event') return chat.addEvent(record, time, target);
    const thread = record.target === undefined ? undefined : `${room} ${record.root ?? record.target}`;
    if (thread && !target) {
      report.skipped('other', 'the unknown target of a reply', shown(room));
      target = newRoots.get(thread);
    }
    const runs = chat.addMessage(record, time, target, content);
    const parts = runs.filter(({ kind }) => kind !== 'chunk');
    const [first] = parts;
    links.place(record, first?.position);
    if (slack && hasSlackLink(record.text)) for (const part of parts) withSlackLinks.push([record, part]);
    // A Slack message with several files becomes several records with one ID. Keep that ID pointing to the first of
    // them.
    const message =
      known?.get(record.id) ??
      (first && { index: first.index, author: first.author, root: target?.root ?? target?.index });
    last = { room, id: record.id, message };
    if (thread && !target) newRoots.set(thread, message);
    if (known?.has(record.id)) known.set(record.id, message);
    return runs;
  };
  for (const { key, item: record } of sorter.sorted()) {
    const file = record.type === 'message' ? record.file : undefined;
    latestMs = Math.floor(key);
    const runs = add(record, retentionTimeOf(latestMs, nowMs), file && (await slack?.files.contentOf(file.id)));
    if (record.type === 'event' && runs.length === 0) orphans += 1;
    done += 1;
    history.append(runs);
    for (const { texts } of runs) bytes += EVENT_BYTES + texts.bytes.length;
    if (bytes < segmentBytes) continue;
    progress(`writing ${done} of ${sorter.count} records`);
    await backup.flush(history);
    bytes = 0;
  }
  // A link to a later message could not be rewritten above, because that message had no position yet. Such a link can
  // only have been added by editing the message in Slack, so rewrite it now by importing an edit.
  for (const [{ room, nick }, part] of withSlackLinks) {
    const text = links.rewrite(part.texts.at(0), room, chat);
    const edit = { type: 'event', kind: 'edit', room, nick, time: latestMs, target: part.index, text } as const;
    if (text !== part.texts.at(0)) history.append(chat.addEvent(edit, retentionTimeOf(latestMs, nowMs), part));
  }
  for (const { id } of catalogue.rooms.all()) chat.setTopic(id, links.rewrite(chat.roomOf(id).topic, id, chat));
  if (orphans > 0)
    tell(`left out ${counted(orphans, 'event')}, whose target is not an earlier message of the same room`);
  return history;
}

/**
 * The time from which retention counts a message's age. Times older than 90 days are rounded up to a whole day, so that
 * the room's retention marks need to be recomputed less often.
 */
function retentionTimeOf(time: number, nowMs: number): number {
  const endOfDay = Math.ceil(time / DAY_MS) * DAY_MS;
  return endOfDay < nowMs - 90 * DAY_MS ? endOfDay : time;
}

function roomOf({ room }: RoomRecord): string {
  return typeof room === 'string' ? room : room.toSorted().join();
}

/**
 * The IDs of the messages that a record refers to, in order of preference. A reply also lists its thread's root, so
 * that it stays in the thread if the message that it answered was deleted.
 */
function targetsOf(record: RecordOf<'message' | 'event'>): readonly number[] {
  const ids = [record.target, record.type === 'message' ? record.root : undefined];
  return ids.filter((id) => id !== undefined);
}
