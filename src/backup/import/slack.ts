/** Reads an unpacked Slack export: lists of users and channels, and a folder for each channel with a file for each day. */

import { existsSync, readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import * as z from 'zod';
import type { MessageKind } from '../../chat/features/messages';
import { MAX_EMOJI_UNITS } from '../../chat/features/reactions';
import { MAX_IN_CONVERSATION } from '../../chat/limits';
import { emojiOf } from '../../client/text/emoji';
import { plainMessage, type Workspace } from '../../gateway/webhooks/slack-message';
import { pushTo } from '../../lib/multimap';
import { badInput, type ChatRecord, parse, type RecordOf } from '../export/records';
import type { Origin } from './catalogue';
import { namesIn, reading } from './files';
import { AuthorFields, Authors, isAboutBot, maybeText, User } from './slack-authors';

/** The maximum size of a file in the export. Each file is read into memory at once. */
const MAX_FILE_BYTES = 256 * 1024 * 1024;
const DAY_FILE = /^\d{4}-\d\d-\d\d\.json$/;
/** The lists of public channels, private channels, group DMs and one-to-one DMs. Most exports have only the first. */
const LISTS = ['channels', 'groups', 'mpims', 'dms'] as const;
/** The expected top-level files of an export, which are not reported as left out. */
const KNOWN_FILES = [...LISTS, 'users', 'integration_logs'].map((name) => `${name}.json`);
/** Matches the subtypes of Slack's system messages, such as joins and pins. */
const EVENT = /^(?:channel|group)_(?!topic|purpose)|^(?:un)?pinned_item/;
/** Subtypes of the records of edits and deletions. */
const CHANGE = /^(?:message_(?:changed|deleted|replied)|tombstone)$/;
/** The prefix for a thread reply whose parent message is not in the export. */
const REPLY = '↳ ';

const flag = z.boolean().nullish();
const note = z.object({ value: maybeText }).nullish();
const Channel = z.object({
  id: z.string(),
  name: maybeText,
  creator: maybeText,
  members: z.array(z.string()).nullish(),
  is_private: flag,
  is_group: flag,
  is_mpim: flag,
  is_im: flag,
  is_archived: flag,
  topic: note,
  purpose: note,
});
type Channel = z.infer<typeof Channel> & { readonly isOpen: boolean; readonly isDirect: boolean };

const Message = z.looseObject({
  ...AuthorFields.shape,
  ts: z.coerce
    .string()
    .regex(/^\d{1,11}(?:\.\d+)?$/)
    .optional()
    .catch(undefined),
  thread_ts: maybeText,
  reactions: z
    .array(z.object({ name: maybeText, users: z.array(z.string().min(1)).catch([]), count: z.number().catch(1) }))
    .catch([]),
});
type Message = z.infer<typeof Message>;

export function isSlackExport(folder: string): boolean {
  const has = (list: string) => existsSync(path.join(folder, `${list}.json`));
  return has('users') && LISTS.some(has);
}

/** Converts a Slack export to records, which refer to people and rooms by their Slack IDs. */
export class SlackExport {
  /** The number of messages read so far, which is also the record ID of the latest one. */
  private messages = 0;
  /** Maps the `ts` of each top-level message in the current channel to its record ID, to resolve thread replies. */
  private readonly threads = new Map<string | undefined, number>();
  readonly origin: Origin;
  private readonly users: readonly User[];
  /** The ids of the users who are not deactivated. */
  private readonly active: ReadonlySet<string>;
  private readonly authors: Authors;
  private readonly channels = new Map<string, Channel>();
  /** Where each kind of unsupported content was first found, and how often. Each kind is reported once, at the end. */
  private readonly omissions = new Map<string, { readonly first: string; count: number }>();

  /** @throws ExitError */
  constructor(
    private readonly folder: string,
    private readonly report: (text: string) => void,
  ) {
    this.users = listIn(path.join(folder, 'users.json'), User);
    this.active = new Set(this.users.filter(({ deleted }) => !deleted).map(({ id }) => id));
    this.authors = new Authors(this.users);
    for (const list of LISTS) {
      for (const one of listIn(path.join(folder, `${list}.json`), Channel)) {
        const isOpen = list === 'channels' && !(one.is_private || one.is_group || one.is_mpim || one.is_im);
        const isDirect = list === 'dms' || list === 'mpims' || Boolean(one.is_im || one.is_mpim);
        this.channels.set(one.id, { ...one, isOpen, isDirect });
      }
    }
    const nameOf = (id: string) => this.channels.get(id)?.name?.normalize() ?? this.authors.nameOf(id) ?? id;
    this.origin = { kind: 'slack', idOf: (id) => id, nameOf };
  }

  /** @throws ExitError */
  *records(): Iterable<ChatRecord> {
    const days = this.daysOfChannels();
    for (const file of [...days.values()].flat())
      for (const one of listIn(file, AuthorFields)) this.authors.learnFrom(one);
    for (const { id, is_bot } of this.users) yield { type: 'person', nick: id, ...(is_bot && { role: 'bot' }) };
    for (const channel of this.channels.values()) {
      const members = channel.isDirect ? (channel.members ?? []) : [];
      const people = members.length === 1 ? [...members, ...members] : members;
      const isConversation = people.length > 0 && people.length <= MAX_IN_CONVERSATION;
      if (!isConversation) yield this.roomOf(channel);
      this.threads.clear();
      for (const file of days.get(channel) ?? [])
        yield* this.messagesIn(file, channel, isConversation ? people : channel.id);
    }
    for (const [what, { first, count }] of this.omissions) this.report(`${first}: left out ${what}, ${count} in all`);
  }

  /** Counts content that is not imported. @param what its kind, in the singular, such as "a reaction" */
  private leaveOut(what: string, where: string, count = 1): void {
    const known = this.omissions.get(what);
    if (known) known.count += count;
    else this.omissions.set(what, { first: where, count });
  }

  private roomOf(channel: Channel): RecordOf<'room'> {
    const members = (channel.members ?? []).filter((id) => this.active.has(id));
    const text = [...new Set([channel.topic?.value, channel.purpose?.value])].filter(Boolean).join(' | ');
    return {
      type: 'room',
      name: channel.id,
      topic: plainMessage({ text }, this.workspaceFor(channel, this.folder)),
      options: channel.isOpen ? [] : ['invite-only'],
      members: channel.is_archived ? [] : members,
      invited: channel.isOpen ? [] : members,
      // The creator becomes a moderator only if still a member, because moderators can read a private room.
      moderators: members.filter((id) => id === channel.creator),
    };
  }

  /** Finds each channel's daily message files, in date order. Reports all other files as left out. */
  private daysOfChannels(): ReadonlyMap<Channel, readonly string[]> {
    const owners = new Map<string, Channel[]>();
    for (const channel of this.channels.values()) {
      for (const name of new Set([channel.id, channel.name?.normalize() ?? channel.id])) pushTo(owners, name, channel);
    }
    const days = new Map<Channel, string[]>();
    for (const name of namesIn(this.folder).filter((one) => !KNOWN_FILES.includes(one))) {
      const place = path.join(this.folder, name);
      // If a public and a private channel share a folder, their messages cannot be told apart, so all go to the private one.
      const all = owners.get(name.normalize()) ?? [];
      const [channel, second] = all.every(({ isOpen }) => isOpen) ? all : all.filter(({ isOpen }) => !isOpen);
      if (!reading(place, () => statSync(place)).isDirectory()) this.skip(place);
      else if (!channel) this.leaveOut('a folder, as the export lists no such channel', place);
      else if (second) this.leaveOut('a folder that two channels share (rename one in its list)', place);
      else {
        const files = namesIn(place).map((one) => path.join(place, one));
        const isDay = (file: string) => DAY_FILE.test(path.basename(file));
        for (const file of files) if (!isDay(file)) this.skip(file);
        days.set(channel, [...(days.get(channel) ?? []), ...files.filter(isDay)]);
      }
    }
    return days;
  }

  /** Reports an unknown file as not imported. Empty files are ignored, because Slack exports them for unused features. */
  private skip(file: string): void {
    const isEmpty = reading(file, () => statSync(file).size < 16 && /^[\s[\]{}]*$/.test(readFileSync(file, 'utf8')));
    if (!isEmpty) this.leaveOut('a file that is not a known part of a Slack export', file);
  }

  private *messagesIn(file: string, channel: Channel, room: RecordOf<'message'>['room']): Iterable<ChatRecord> {
    const workspace = this.workspaceFor(channel, file);
    for (const message of listIn(file, Message).sort((a, b) => Number(a.ts ?? 0) - Number(b.ts ?? 0))) {
      const { ts, thread_ts, subtype } = message;
      const why = refuse(message);
      const body = why ? '' : plainMessage(message, workspace);
      if (body === '') {
        this.leaveOut(why ?? 'a message without text', file);
        continue;
      }
      const isReply = Boolean(thread_ts) && thread_ts !== ts;
      const target = isReply ? this.threads.get(thread_ts) : undefined;
      const text = isReply && !target ? REPLY + body : body;
      const time = Math.floor(Number(`${ts}e3`));
      this.messages += 1;
      if (!isReply) this.threads.set(ts, this.messages);
      yield {
        type: 'message',
        room,
        time,
        nick: this.authors.of(message),
        id: this.messages,
        ...(target && { target, ...(!subtype?.endsWith('_broadcast') && { threadOnly: true }) }),
        kind: kindOf(subtype),
        ...(this.authors.isOfBot(message) && { bot: true }),
        text,
      };
      for (const { nick, emoji } of this.reactionsTo(message, file)) {
        yield { type: 'event', room, time, nick, target: this.messages, kind: 'reaction', details: { emoji } };
      }
    }
  }

  /** The reactions to a message. Slack exports no time for them, and may list fewer users than its count. */
  private *reactionsTo({ reactions }: Message, file: string): Iterable<{ nick: string; emoji: string }> {
    for (const { name, users, count } of reactions) {
      const emoji = emojiOf(`:${name}:`);
      const named = name !== undefined && emoji.length <= MAX_EMOJI_UNITS ? users : [];
      for (const nick of named) yield { nick, emoji };
      if (count > named.length) this.leaveOut('a reaction', file, count - named.length);
    }
  }

  private workspaceFor(here: Channel, file: string): Workspace {
    const mayQuote = (id: string) => id === here.id || this.channels.get(id)?.isOpen;
    return {
      mayQuote,
      // A link to another private channel shows the channel's ID, so that its name is not disclosed to non-members.
      nameOf: (id) => (mayQuote(id) === false ? id : (this.channels.get(id)?.name ?? this.authors.nameOf(id))),
      leaveOut: (what) => this.leaveOut(what, file),
    };
  }
}

/** @returns a description of the message if it is to be left out, otherwise undefined */
function refuse({ ts, subtype = '', is_ephemeral, hidden }: Message): string | undefined {
  if (EVENT.test(subtype) || isAboutBot(subtype)) return 'a join, a leave or another channel event';
  if (CHANGE.test(subtype)) return 'a deleted message, or the record of an edit';
  if (is_ephemeral || hidden || subtype === 'ephemeral') return 'a message that was not shown to everybody';
  return ts === undefined ? 'a message without a time' : undefined;
}

function kindOf(subtype = ''): MessageKind {
  if (subtype === 'me_message') return 'action';
  return /^bot_message$|_topic$|_purpose$/.test(subtype) ? 'notice' : 'message';
}

/** Reads a JSON array from a file. @returns an empty array if the file does not exist */
function listIn<Item>(file: string, item: z.ZodType<Item>): Item[] {
  if (!existsSync(file)) return [];
  const { size } = reading(file, () => statSync(file));
  if (size > MAX_FILE_BYTES) throw badInput(file, `has more than ${MAX_FILE_BYTES} bytes; make it smaller`);
  const json = reading(file, () => readFileSync(file, 'utf8'));
  return parse(z.array(item), json, file);
}
