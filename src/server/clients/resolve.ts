/**
 * Resolves the mentions, keywords and threads in a group of commands. That needs Unicode tables and the history, so the server
 * that receives the group does it, and logs the result (ADR 51).
 */

import {
  carriedBy,
  countOf,
  type Entry,
  type Group,
  type GroupCommand,
  type PlainCommand,
  unbatched,
} from '../../chat/commands';
import type { EventRun } from '../../chat/events';
import { Settings } from '../../chat/features/settings';
import { Threads } from '../../chat/features/threads';
import type { PersonKey } from '../../chat/ids';
import { findMentions, mayMention } from '../../chat/mentions';
import { MAX_RESOLVED, Resolution, storedDetails } from '../../chat/notified';
import { isReachable } from '../../chat/notify';
import { listenersOf } from '../../chat/rooms';
import type { ChatState } from '../../chat/state';
import { toRow } from '../../lib/schema';
import { editedMessage, messageAt, readPageWithLater } from '../../store/history/reading';
import { unlessDamaged, type Work } from '../../store/journal/file-tasks';
import type { ServerContext } from '../context';

export type ResolvedGroup = Omit<Extract<Entry, { readonly type: 'resolved' }>, 'type'>;
type Store = Pick<ServerContext, 'chat' | 'history'>;

/** The maximum number of lookups for one group. The client has to resend further replies. */
const MAX_LOOKUPS = 128;
/** Replies of 0.2.0 do not record their root, so it is found by walking up at most this many parents. */
const MAX_DEPTH = 256;

/** A command that has a text or names a thread. `index`: the message that it answers, edits or follows. */
interface Post {
  readonly room: string;
  readonly text: string;
  readonly index?: number | undefined;
  readonly isEdit?: true;
}

function postsOf(command: GroupCommand | PlainCommand, needsTexts: (room: string) => boolean): readonly Post[] {
  switch (command.type) {
    case 'messages': {
      const { room, texts, target: index } = command;
      const isPlain = !index && !mayMention(texts.bytes) && !needsTexts(room);
      return isPlain ? [] : texts.toStrings().map((text) => ({ room, text, index }));
    }
    case 'say':
    case 'share':
      return [{ room: command.room, text: command.text, index: command.target }];
    case 'direct':
      return [{ room: `@${command.nick}`, text: command.text, index: command.target }];
    case 'edit':
      return [{ ...command, isEdit: true }];
    case 'follow':
      return [{ ...command, text: '' }];
    default:
      return [];
  }
}

/** Whether the group has replies or follows a thread, so that it needs `resolveWithHistory`. */
export function refersToMessages(chat: ChatState, { commands }: Group): boolean {
  return (
    !chat.isLegacy &&
    commands.some((command) =>
      carriedBy(command).some((one) => one.type === 'follow' || ('target' in one && one.target)),
    )
  );
}

/** Finds the mentions and keywords in a text. @param room a room's key */
export function resolveText(
  chat: ChatState,
  room: string,
  text: string,
): Pick<Resolution, 'mentions' | 'everyone' | 'keyword'> {
  const { keywords } = chat.table(Settings);
  const owners = keywords.owners.size === 0 ? [] : keywords.ownersIn(text).map((key) => chat.people.get(key));
  const { mentions, everyone } = findMentions(text, (nick) => chat.personNamed(nick)?.number);
  return {
    mentions,
    everyone,
    keyword: owners.filter((one) => isReachable(chat, one, room)).map(({ number }) => number),
  };
}

/** Resolves the texts of a group. Plain posts, which are most, are left out. `max`: how many people each list may have. */
export function resolveTexts(
  chat: ChatState,
  sender: PersonKey,
  group: Group,
): readonly (Resolution & { post: Post; max: number })[] {
  if (chat.isLegacy) return [];
  const { owners } = chat.table(Settings).keywords;
  const hasKeywords = (name: string) => {
    const room = owners.size > 0 && chat.roomsByKey.get(chat.resolveRoom(sender, name) ?? '');
    return room ? listenersOf(room).some((key) => owners.has(key)) : false;
  };
  const found = [];
  let seq = group.firstSeq;
  for (const command of group.commands) {
    const carried = carriedBy(command);
    const max = Math.floor(MAX_RESOLVED / carried.length);
    for (const [part, one] of carried.entries()) {
      for (const [offset, post] of postsOf(one, hasKeywords).entries()) {
        // A text that is too long will be refused, so it is not worth parsing.
        const text = post.text.length > chat.limits.textBytes ? '' : post.text;
        const { mentions, everyone, keyword } = resolveText(chat, chat.resolveRoom(sender, post.room) ?? '', text);
        if (post.index || mentions.length + keyword.length > 0)
          found.push({ seq: seq + offset, part, mentions, everyone, keyword: keyword.slice(0, max), post, max });
      }
    }
    seq += countOf(command);
  }
  return found;
}

/** Like `resolveTexts`, and looks up the messages that the group answers, edits or follows. */
export function* resolveWithHistory(store: Store, sender: PersonKey, group: Group): Work<readonly Resolution[]> {
  const { chat } = store;
  const logged = chat.sessions.get(group.session)?.lastSeq ?? 0;
  const budget = { lookups: MAX_LOOKUPS };
  const found: Resolution[] = [];
  const edited = new Map<string, Resolution['edited']>();
  for (const { post, max, ...resolution } of resolveTexts(chat, sender, group).filter(({ seq }) => seq > logged)) {
    const { index = 0, isEdit } = post;
    const room = chat.roomsByKey.get(chat.resolveRoom(sender, post.room) ?? '');
    // The first command is always resolved in full, so that resending makes progress.
    const isAffordable = budget.lookups > 0 || resolution.seq === found[0]?.seq;
    if (index === 0) found.push(resolution);
    else if (isEdit) {
      // Edits of further messages are refused (message-checks.ts).
      const key = `${index} ${room?.key}`;
      if (room && !edited.has(key) && edited.size < MAX_LOOKUPS)
        edited.set(key, yield* unlessDamaged(beforeEdit(store, room.key, index)));
      const before = edited.get(key);
      found.push({
        ...resolution,
        edited: before && { ...before, named: before.named.slice(0, max), reply: before.reply.slice(0, max) },
      });
    } else if (room && index <= room.messages && isAffordable) {
      budget.lookups -= 1;
      found.push({ ...resolution, thread: yield* unlessDamaged(threadOf(store, room.key, index, max, budget)) });
    } else found.push({ ...resolution, early: { room: post.room, index } });
  }
  return found;
}

function* beforeEdit({ chat, history }: Store, room: string, index: number): Work<Resolution['edited']> {
  const message = yield* editedMessage(history, room, index);
  if (!message) return undefined;
  const { root = message.target ?? 0, threadOnly = false, notified = {} } = storedDetails(message);
  // The text is parsed again because a message of 0.2.0 has recorded nothing.
  const { mentions, everyone, keyword } = resolveText(chat, room, message.texts.at(0));
  const named = [...(notified.mention ?? []), ...mentions.flatMap(({ person }) => person || []), ...keyword];
  return { position: message.position, root, threadOnly, everyone, named, reply: notified.reply ?? [] };
}

function* threadOf(
  { chat, history }: Store,
  room: string,
  index: number,
  max: number,
  budget: { lookups: number },
): Work<Resolution['thread']> {
  const threads = chat.table(Threads);
  const writers: number[] = [];
  let root = index;
  while (writers.length < MAX_DEPTH) {
    const message: EventRun | undefined = yield* messageAt(history, room, root);
    writers.push(message?.author ?? 0);
    if (!message?.target) break;
    root = storedDetails(message).root ?? message.target;
    if (writers.length > 1) budget.lookups -= 1;
  }
  if (!threads.get(room, root)) {
    const { later } = yield* readPageWithLater(history, { room, before: root + 1, limit: 1, floor: 0 });
    for (const { kind, author } of later) if (kind === 'reply') writers.push(author);
  }
  return { root, answered: writers[0] ?? 0, writers: [...new Set(writers)].slice(0, max) };
}

/** The log entries for a group. It is split between commands if its resolutions would make one entry too large. */
export function entriesOf(whole: ResolvedGroup): readonly Extract<Entry, { readonly group: Group }>[] {
  const { group, resolved } = whole;
  if (resolved.length === 0) return [{ ...whole, type: 'checked' }];
  const values = resolved.reduce((sum, one) => sum + toRow(Resolution, one).flat(2).length, 0);
  const commands = values > MAX_RESOLVED ? unbatched(group.commands) : [];
  if (commands.length < 2) return [{ ...whole, type: 'resolved' }];
  const half = commands.length >> 1;
  const firstSeq = group.firstSeq + half;
  return [
    { group: { ...group, commands: commands.slice(0, half) }, resolved: resolved.filter(({ seq }) => seq < firstSeq) },
    {
      group: { ...group, firstSeq, commands: commands.slice(half) },
      resolved: resolved.filter(({ seq }) => seq >= firstSeq),
    },
  ].flatMap((part) => entriesOf({ ...whole, ...part }));
}
