/** Converts the messages of one Slack channel, with their threads, files, reactions and pins. They may come in any order. */

import { crc32 } from 'node:zlib';
import * as z from 'zod';
import type { MessageKind } from '../../../chat/features/messages/messages';
import { MAX_PINS_IN_ROOM } from '../../../chat/features/messages/pins';
import { MAX_EMOJI_UNITS, MAX_REACTIONS_OF_PERSON } from '../../../chat/features/messages/reactions';
import { safeName } from '../../../chat/values/attachments';
import { emojiOf } from '../../../client/text/emoji';
import { plainMessage, type Workspace } from '../../../client/text/slack/slack-message';
import { addCount } from '../../../lib/multimap';
import { type ChatRecord, clean, hasControls, type RecordOf } from '../../export/records';
import type { ImportReport } from '../build/report';
import { AuthorFields, type Authors, isAboutBot, maybeText, Reactions, SLACKBOT } from './authors';
import type { SlackFiles } from './files';
import type { SlackLinks } from './links';

/** Matches the subtypes of Slack's system messages, such as joins and pins. */
const EVENT = /^(?:channel|group)_(?!topic|purpose)|^(?:un)?pinned_item/;
/** Subtypes of the records of edits and deletions. */
const CHANGE = /^(?:message_(?:changed|deleted|replied)|tombstone)$/;
const MISSING_ROOT = 'The first message of this thread was deleted, or is not in the export.';
const NO_MESSAGE = 'of a message that is not imported';

const pixels = z.int().min(1).max(65_535).optional().catch(undefined);
const File = z.looseObject({
  id: maybeText,
  name: maybeText,
  title: maybeText,
  mimetype: maybeText,
  reactions: Reactions.catch(undefined),
  size: z.number().optional().catch(undefined),
  url_private: maybeText,
  url_private_download: maybeText,
  original_w: pixels,
  original_h: pixels,
});
type File = z.infer<typeof File>;

/** A pinned item of a Slack channel. `id` is the timestamp of the pinned message or, in old exports, the ID of a pinned file. */
export const Pin = z.object({ id: z.coerce.string(), user: maybeText });

export const SlackMessage = z.looseObject({
  ...AuthorFields.shape,
  files: z.array(File.catch({})).nullish(),
  file: File.nullish(),
  reactions: Reactions,
  pinned_to: z.array(z.string()).nullish(),
  pinned_info: z.object({ pinned_by: maybeText }).nullish(),
});
type SlackMessage = z.infer<typeof SlackMessage>;

interface Context {
  readonly channel: { readonly id: string; readonly pins?: readonly z.infer<typeof Pin>[] | null | undefined };
  readonly room: RecordOf<'message'>['room'];
  readonly authors: Authors;
  readonly files: SlackFiles;
  readonly links: SlackLinks;
  readonly report: ImportReport;
}

/** Converts one channel's messages to records. The `id` of each resulting message is its Slack timestamp in microseconds. */
export class ChannelHistory {
  /** A checksum of each imported message by its ID, to recognize one that the export has twice. */
  private readonly imported = new Map<number, number>();
  private readonly roots = new Set<number>();
  /** Who pinned each message, by its ID. A pinned file is listed by the file's ID until its message is found. */
  private readonly pins = new Map<number | string, string>();

  constructor(private readonly context: Context) {
    for (const { id, user = SLACKBOT } of context.channel.pins ?? []) this.pins.set(idOf(id) ?? id, user);
  }

  *convert(message: SlackMessage, workspace: Workspace, where: string): Iterable<ChatRecord> {
    const { authors, files, links, report, room } = this.context;
    const id = idOf(message.ts) ?? 0;
    const root = idOf(message.thread_ts) ?? id;
    const nick = authors.of(message);
    const checksum = crc32(`${nick} ${message.text}`) | 0;
    const refusal = refuseMessage(message) ?? (this.imported.get(id) === checksum ? 'listed twice' : undefined);
    if (refusal) return this.skip(message, refusal, where);
    const attached = filesOf(message).filter((file) => {
      const { missing, how } = files.statusOf(file.id ?? '', file.size);
      if (missing) report.skipped('files', missing, where);
      else report.imported('files', how);
      return !missing;
    });
    const written = plainMessage(without(attached, message), workspace);
    const text = clean(written);
    const [first, ...others] = attached.map(attachmentOf);
    if (text.trim() === '' && !first) return this.skip(message, 'without text', where);
    report.imported('messages');
    report.lost(where, {
      'the mark that a message was edited': message.edited,
      'the control characters of a text': hasControls(written),
      'the thread of a reply that is older than it': root > id,
      "a file's title, as its message has a text":
        first && text.trim() && !`${text} ${first.file.name}`.includes(first.text),
    });
    this.imported.set(id, checksum);
    if (root < id) this.roots.add(root);
    this.notePin(id, message);
    links.place({ room, id });
    links.count(text, room, where);
    const record: RecordOf<'message'> = {
      type: 'message',
      room,
      time: timeOf(id),
      id,
      nick: typeof room === 'string' ? nick : authors.inConversation(nick),
      kind: first ? 'message' : kindOf(message.subtype),
      text,
      target: root < id ? root : undefined,
      threadOnly: (root < id && !message.subtype?.endsWith('_broadcast')) || undefined,
      bot: authors.isOfBot(message) || undefined,
    };
    yield first ? { ...record, ...first, ...(text.trim() && { text }) } : record;
    yield* this.reactionsTo(id, message, where);
    // A message holds one file, so each further file gets a message of its own.
    for (const other of others) yield { ...record, ...other };
  }

  /**
   * Call this after the channel's last message. Yields a placeholder for the first message of each thread that lacks
   * it, and then the channel's pins.
   */
  *finish(where: string): Iterable<ChatRecord> {
    const { report, room } = this.context;
    for (const id of this.roots) {
      this.context.links.place({ room, id });
      if (!this.imported.has(id))
        yield {
          type: 'message',
          room,
          time: timeOf(id),
          id,
          nick: SLACKBOT,
          bot: true,
          kind: 'notice',
          text: MISSING_ROOT,
        };
    }
    const found = [...this.pins].filter((pin): pin is [number, string] => this.imported.has(Number(pin[0])));
    report.skipped('pins', NO_MESSAGE, where, this.pins.size - found.length);
    report.skipped('pins', `a room keeps its latest ${MAX_PINS_IN_ROOM}`, where, found.length - MAX_PINS_IN_ROOM);
    for (const [target, nick] of found.sort(([a], [b]) => a - b).slice(-MAX_PINS_IN_ROOM)) {
      report.imported('pins');
      yield { type: 'event', room, time: timeOf(target), nick, target, kind: 'pin' };
    }
  }

  private notePin(id: number, message: SlackMessage): void {
    if (message.pinned_to?.includes(this.context.channel.id) && !this.pins.has(id))
      this.pins.set(id, message.pinned_info?.pinned_by ?? SLACKBOT);
    for (const { id: file = '' } of filesOf(message)) {
      const by = this.pins.get(file);
      if (by) this.pins.set(id, by).delete(file);
    }
  }

  /**
   * Converts a message's reactions. They get the message's own time, because Slack exports none for them. Slack may
   * list fewer users than a reaction's count; the rest are reported as skipped.
   */
  private *reactionsTo(target: number, message: SlackMessage, where: string): Iterable<ChatRecord> {
    const { report, room } = this.context;
    const counts = new Map<string, number>();
    for (const { name, users, count } of reactionsOf(message)) {
      const emoji = emojiOf(`:${name}:`);
      const isValid = name !== undefined && emoji.length <= MAX_EMOJI_UNITS;
      const kept = users.filter((nick) => isValid && (counts.get(nick) ?? 0) < MAX_REACTIONS_OF_PERSON);
      report.skipped('reactions', 'the export does not say whose', where, count - users.length);
      report.skipped(
        'reactions',
        'too long, or too many by one person on one message',
        where,
        users.length - kept.length,
      );
      for (const nick of kept) {
        addCount(counts, nick, 1);
        report.imported('reactions');
        yield { type: 'event', room, time: timeOf(target), nick, target, kind: 'reaction', details: { emoji } };
      }
    }
  }

  private skip(message: SlackMessage, why: string, where: string): void {
    const { report } = this.context;
    report.skipped('messages', why, where);
    report.skipped('files', NO_MESSAGE, where, filesOf(message).length);
    for (const { count } of reactionsOf(message)) report.skipped('reactions', NO_MESSAGE, where, count);
  }
}

/** Why a message is not imported; undefined if it is. */
export function refuseMessage({ ts, subtype = '', is_ephemeral, hidden }: SlackMessage): string | undefined {
  if (EVENT.test(subtype) || isAboutBot(subtype)) return 'joins, leaves and other channel events';
  if (CHANGE.test(subtype)) return 'deleted, or the record of an edit';
  if (is_ephemeral || hidden || subtype === 'ephemeral') return 'not shown to everybody';
  return idOf(ts) === undefined ? 'without a valid time' : undefined;
}

/** The files that a message shares. Old exports have a single `file`, and repeat it with each comment on it. */
export function filesOf({ files, file, subtype }: SlackMessage): readonly File[] {
  return files ?? (file && subtype !== 'file_comment' ? [file] : []);
}

/** Returns a message's reactions. Old exports store them on the message's shared file, or on the comment on that file. */
function reactionsOf(message: SlackMessage) {
  return message.reactions ?? (message.comment ?? filesOf(message)[0])?.reactions ?? [];
}

/**
 * Returns the message without the files that are imported as attachments, so that its converted text names only the
 * files that could not be imported.
 */
function without(attached: readonly File[], message: SlackMessage): object {
  if (attached.length === 0) return message;
  const files = filesOf(message).filter((file) => !attached.includes(file));
  return { ...message, files, file: undefined, comment: message.comment ?? attached[0]?.initial_comment };
}

function attachmentOf({ id = '', name = 'file', title = '', original_w: width, original_h: height }: File) {
  return { text: clean(title).trim() || safeName(name), file: { id, name, width, height } };
}

/** Converts a Slack timestamp to microseconds; undefined if it is invalid. */
function idOf(ts: unknown): number | undefined {
  const isValid = (typeof ts === 'string' || typeof ts === 'number') && /^\d{1,11}(?:\.\d+)?$/.test(`${ts}`);
  return (isValid && Math.floor(Number(`${ts}e6`))) || undefined;
}

function timeOf(id: number): number {
  return Math.floor(id / 1000);
}

function kindOf(subtype = ''): MessageKind {
  if (subtype === 'me_message') return 'action';
  return /^bot_message$|_topic$|_purpose$/.test(subtype) ? 'notice' : 'message';
}
