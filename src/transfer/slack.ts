/** Reads an unpacked Slack export: lists of users and channels, and a folder for each channel with a file for each day. */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import { z } from 'zod';
import { withEmoji } from '../client/window/emoji';
import { reading } from './files';
import { badInput, type ChatRecord, parse, type RecordOf } from './records';

/** Each file is read as a whole. */
const MAX_FILE_BYTES = 256 * 1024 * 1024;
const DAY_FILE = /^\d{4}-\d\d-\d\d\.json$/;
/** Public channels, private ones, conversations of several people, and of two. Most exports have only the first. */
const LISTS = ['channels', 'groups', 'mpims', 'dms'] as const;
/** Subtypes of what nobody said: comings and goings, settings, and the records of edits and deletions. */
const NOT_SAID = /^(?:channel_|group_|message_|bot_(?!message)|(?:un)?pinned_item|tombstone)/;
const ENTITIES: Readonly<Record<string, string>> = { '&amp;': '&', '&lt;': '<', '&gt;': '>' };
/** Marks a reply in a thread, which stands among the other lines of its room. */
const REPLY = '↳ ';

const text = z.string().nullish();
const named = z.object({ name: text }).nullish();
const note = z.object({ value: text }).nullish();
const User = z.object({ id: z.string(), name: z.string().min(1), deleted: z.boolean().nullish() });
const Channel = z.object({
  id: z.string(),
  name: text,
  creator: text,
  members: z.array(z.string()).nullish(),
  is_private: z.boolean().nullish(),
  is_archived: z.boolean().nullish(),
  topic: note,
  purpose: note,
});
const Message = z.object({
  ts: z.string().regex(/^\d{1,11}(?:\.\d+)?$/),
  thread_ts: text,
  subtype: text,
  text,
  user: text,
  username: text,
  user_profile: named,
  bot_profile: named,
  comment: z.object({ user: text }).nullish(),
  files: z.array(z.object({ name: text, permalink: text })).nullish(),
  attachments: z.array(z.object({ fallback: text, text })).nullish(),
});

/** The names of users and channels, by their ids. */
type Names = ReadonlyMap<string, string>;

export function isSlackExport(folder: string): boolean {
  return ['users.json', 'channels.json'].every((name) => existsSync(path.join(folder, name)));
}

/** @throws ExitError */
export function* readSlack(folder: string, tell: (text: string) => void): Iterable<ChatRecord> {
  const users = listIn(path.join(folder, 'users.json'), User);
  const channels = LISTS.flatMap((list) =>
    listIn(path.join(folder, `${list}.json`), Channel).map((channel) => ({ ...channel, list })),
  );
  // The name of a private channel is not for everybody who reads a link to it.
  const open = channels.filter(({ list, is_private }) => list === 'channels' && !is_private);
  const names: Names = new Map([...users, ...open].map(({ id, name }) => [id, name ?? id]));
  const active = new Set(users.filter(({ deleted }) => !deleted).map(({ id }) => id));
  const nickOf = (id: string) => names.get(id) ?? id;
  const present = (ids: readonly string[]) => ids.filter((id) => active.has(id)).map(nickOf);
  const entries = reading(folder, () => readdirSync(folder, { withFileTypes: true }));
  const unread = new Map(entries.filter((one) => one.isDirectory()).map(({ name }) => [name.normalize(), name]));
  for (const { name } of users) yield { type: 'person', nick: name };
  for (const channel of channels) {
    const name = (channel.name || channel.id).normalize();
    const [one, other] = channel.list === 'dms' ? (channel.members ?? []).map(nickOf) : [];
    if (!one) {
      const [members, isOpen] = [present(channel.members ?? []), open.includes(channel)];
      yield {
        type: 'room',
        name,
        topic: plainText(channel.topic?.value || channel.purpose?.value || '', names),
        rules: isOpen ? [] : ['invite-only'],
        members: channel.is_archived ? [] : members,
        invited: isOpen ? [] : members,
        // An operator can read a private room, so it must not be one who has left.
        operators: present([channel.creator ?? '']).filter((nick) => members.includes(nick)),
      };
    }
    const days = unread.get(name);
    unread.delete(name);
    if (days) yield* linesIn(path.join(folder, days), one ? [one, other ?? one] : name, names);
  }
  for (const name of unread.values()) tell(`${path.join(folder, name)}: left out, as the export lists no such channel`);
}

function* linesIn(folder: string, room: RecordOf<'line'>['room'], names: Names): Iterable<ChatRecord> {
  const days = reading(folder, () => readdirSync(folder)).filter((name) => DAY_FILE.test(name));
  for (const day of days.sort()) {
    for (const message of listIn(path.join(folder, day), Message).sort((a, b) => Number(a.ts) - Number(b.ts))) {
      const { ts, subtype, user, comment, user_profile, username, bot_profile } = message;
      if (NOT_SAID.test(subtype ?? '')) continue;
      const id = user ?? comment?.user ?? '';
      const nick = names.get(id) || user_profile?.name || username || bot_profile?.name || id || 'bot';
      const kind = subtype === 'me_message' ? 'action' : subtype === 'bot_message' ? 'notice' : 'message';
      const time = Math.floor(Number(`${ts}e3`));
      yield { type: 'line', room, time, nick, kind, text: textOf(message, names) };
    }
  }
}

function textOf({ text: own, attachments, files, ts, thread_ts }: z.infer<typeof Message>, names: Names): string {
  // Beside a text, attachments are previews of its links.
  const said = own ? [own] : (attachments ?? []).map((one) => one.fallback || one.text || '');
  // The other addresses of a file have a token that opens all files of the export.
  const shared = (files ?? []).map(({ name, permalink }) => `[file: ${name ?? 'gone'}] ${permalink ?? ''}`.trim());
  const all = [...said.map((one) => plainText(one, names)), ...shared].join('\n');
  return all !== '' && thread_ts && thread_ts !== ts ? REPLY + all : all;
}

/** Without Slack's markup for mentions, links and emoji. */
function plainText(marked: string, names: Names): string {
  const linked = marked.replace(
    /<([@#!]?)([^<>|]*)(?:\|([^<>]*))?>/g,
    (_, sign: string, to: string, label?: string) => {
      if (sign === '!') return label || `@${to}`;
      if (sign !== '') return sign + (names.get(to) || label || to);
      if (!label || to.endsWith(`//${label}`) || to === label) return to;
      return to === `mailto:${label}` ? label : `${label} (${to})`;
    },
  );
  // Every second part is code.
  const parts = linked.split(/(```[^`]*```|`[^`\n]*`)/).map((part, at) => (at % 2 === 0 ? withEmoji(part) : part));
  return parts.join('').replace(/&(?:amp|lt|gt);/g, (entity) => ENTITIES[entity] as string);
}

/** @returns nothing if there is no such file */
function listIn<Item>(file: string, item: z.ZodType<Item>): Item[] {
  if (!existsSync(file)) return [];
  const { size } = reading(file, () => statSync(file));
  if (size > MAX_FILE_BYTES) throw badInput(file, `has more than ${MAX_FILE_BYTES} bytes; make it smaller`);
  const json = reading(file, () => readFileSync(file, 'utf8'));
  return parse(z.array(item), json, file);
}
