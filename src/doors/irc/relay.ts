/** What happens in the chat, as lines for an IRC client. */

import { fold, isConversation } from '../../chat/names';
import type { MessageEvent, PresenceEvent } from '../../client/session/events';
import { clockOf, dateOf } from '../../client/text/dates';
import { presenceText } from '../../client/text/events';
import { toDate } from '../../lib/format';
import type { DoorCache, Who } from './cache';
import { type Answer, formatMessage, formatTags, LINE_BYTES, parseTags, type Tags } from './message';
import { splitLine } from './text';

/** The client for whom lines are written. */
export interface Recipient {
  readonly nick: string;
  readonly me: Who;
  readonly capabilities: ReadonlySet<string>;
  /** The name of the server, which stands for the door. */
  readonly server: string;
  readonly cache: DoorCache;
  newBatch(): string;
}

const NO_TAGS: Tags = new Map();
/** Longer tags come only with the first part of a text. Otherwise one line could become a megabyte for each recipient. */
const REPEATED_CHARS = 128;
/** The tag with which the log has where a client has split a long line, as offsets. Clients do not see it. */
export const JOINTS = '+synod/joints';

/** ISO 8601 with milliseconds, as IRCv3 wants it. @param time milliseconds since the epoch */
export function timeText(time: number): string {
  return toDate(time).toISOString();
}

/** Identifies a line. Positions and indexes are in it, so that it leads back to the line. */
export function idOfLine({ position, index }: Pick<MessageEvent, 'position' | 'index'>): string {
  return `${position.toString(36)}-${index.toString(36)}`;
}

/** @returns undefined: no such id */
export function parseLineId(id: string): { readonly position: number; readonly index: number } | undefined {
  const [, position, index] = /^([\da-z]{1,10})-([\da-z]{1,10})$/.exec(id) ?? [];
  if (position === undefined || index === undefined) return undefined;
  return { position: Number.parseInt(position, 36), index: Number.parseInt(index, 36) };
}

/** `#lobby`; the nick of the other person for a conversation. */
export function targetOf(room: string): string {
  return isConversation(room) ? room.slice(1) : `#${room}`;
}

/** To whom a line goes: the room, the recipient, or the one to whom the recipient has written. */
function addresseeOf({ room, author }: MessageEvent | PresenceEvent, { me }: Recipient): string {
  return isConversation(room) && author !== me.author ? me.nick : targetOf(room);
}

/**
 * A line of the chat. If it is long or has several lines, it becomes several: in a batch for clients that put them together again.
 * @param marks tags that the author's client added @param late whether it is from before: without a time tag, the text has the time
 */
export function linesOfMessage(
  line: MessageEvent,
  recipient: Recipient,
  marks = NO_TAGS,
  late = false,
): readonly Answer[] {
  const { text, action, notice, time, invitation } = line;
  const tags = new Map([...marks].filter(([name]) => name !== JOINTS));
  const { cache, capabilities } = recipient;
  const source = cache.sourceOf(line);
  const isOwn = line.author === recipient.me.author;
  const target = addresseeOf(line, recipient);
  const { account } = cache.profileOf(line);
  const shared: Tags = new Map([['time', timeText(time)], ...(account === '' ? [] : [['account', account] as const])]);
  const first: Tags = new Map([['msgid', idOfLine(line)], ...shared, ...tags]);
  if (invitation !== undefined) {
    // Whoever invites somebody has got a reply to that.
    if (isOwn) return [];
    return [{ tags: first, source, command: 'INVITE', params: [target, `#${invitation}`] }];
  }
  const command = notice ? 'NOTICE' : 'PRIVMSG';
  const clock = late && !capabilities.has('server-time') ? `[${dateOf(time)} ${clockOf(time)}] ` : '';
  const params = (part: string) => [target, action ? `\u0001ACTION ${clock}${part}\u0001` : `${clock}${part}`];
  const overhead = Buffer.byteLength(formatMessage({ source, command, params: params('') }));
  const bytes = LINE_BYTES - 2 - overhead;
  const lines = linesIn(text, marks.get(JOINTS));
  if (!action && capabilities.has('draft/multiline')) {
    const parts = lines.flatMap(({ part, isConcat }) => {
      const [start = '', ...more] = splitLine(part, bytes, true);
      return [{ part: start, isConcat }, ...more.map((rest) => ({ part: rest, isConcat: true }))];
    });
    if (parts.length > 1) return batchOf(recipient, { tags: first, source, command, params: [target] }, parts);
  }
  const later = formatTags(tags).length > REPEATED_CHARS ? shared : new Map([...shared, ...tags]);
  return lines
    .flatMap(({ part }) => splitLine(part, bytes))
    .map((part, at) => ({
      tags: at === 0 ? first : later,
      source,
      command,
      params: params(part),
    }));
}

interface Part {
  readonly part: string;
  /** Whether it goes on with the line before it. */
  readonly isConcat: boolean;
}

/** The lines of a text, with long ones split where its author's client did. */
function linesIn(text: string, joints = ''): readonly Part[] {
  const at = new Set(joints.split('.').map(Number));
  const parts: Part[] = [];
  let [from, isConcat] = [0, false];
  for (let to = 0; to <= text.length; to += 1) {
    const isEnd = to === text.length || text[to] === '\n';
    if (!isEnd && !(to > from && at.has(to))) continue;
    parts.push({ part: text.slice(from, to), isConcat });
    [from, isConcat] = isEnd ? [to + 1, false] : [to, true];
  }
  return parts;
}

/** A text of several lines for clients that put it together again. */
function batchOf(
  recipient: Recipient,
  { tags, source, command, params: [target = ''] }: Answer,
  parts: readonly Part[],
): readonly Answer[] {
  const batch = recipient.newBatch();
  const tagsOfPart = (isConcat: boolean): Tags => {
    return new Map([['batch', batch], ...(isConcat ? ([['draft/multiline-concat', '']] as const) : [])]);
  };
  return [
    { ...(tags && { tags }), source, command: 'BATCH', params: [`+${batch}`, 'draft/multiline', target] },
    ...parts.map(({ part, isConcat }) => ({ tags: tagsOfPart(isConcat), source, command, params: [target, part] })),
    { source: recipient.server, command: 'BATCH', params: [`-${batch}`] },
  ];
}

/** Something that somebody else did in a room, or that happened to them. */
export function linesOfPresence(event: PresenceEvent, recipient: Recipient): readonly Answer[] {
  const { event: what, room, nick, text, time } = event;
  const { cache, capabilities, server } = recipient;
  const source = cache.sourceOf(event);
  const tags: Tags = new Map([
    ['msgid', idOfLine(event)],
    ['time', timeText(time)],
  ]);
  const target = targetOf(room);
  const line = (command: string, ...params: string[]): Answer => ({ tags, source, command, params });
  /** What an operator did: the text names them, and maybe a reason. */
  const [, by = '', reason = ''] = /^([^:]*)(?:: (.*))?$/s.exec(text) ?? [];
  const byOperator = (command: string, ...params: string[]): Answer => ({
    tags,
    source: cache.sourceOf({ nick: by, author: event.author }),
    command,
    params,
  });
  switch (what) {
    case 'join': {
      const { account, realName } = cache.profileOf(event);
      const more = capabilities.has('extended-join') ? [account || '*', realName] : [];
      return [line('JOIN', target, ...more)];
    }
    case 'leave':
      return [line('PART', target, ...(text === '' ? [] : [text]))];
    case 'quit':
      return [line('QUIT', text)];
    case 'nick':
      return [line('NICK', text)];
    case 'topic':
      return [line('TOPIC', target, text)];
    case 'kick':
      return [byOperator('KICK', target, nick, reason || by)];
    case 'operator':
      return [byOperator('MODE', target, '+o', nick)];
    case 'no-operator':
      return [byOperator('MODE', target, '-o', nick)];
    case 'speaker':
      return [byOperator('MODE', target, '+v', nick)];
    case 'no-speaker':
      return [byOperator('MODE', target, '-v', nick)];
    case 'rule':
    case 'no-rule':
      return [line('MODE', target, modeOf(text, what === 'rule'))];
    case 'tags':
      return [{ ...line('TAGMSG', addresseeOf(event, recipient)), tags: tagsOf(event) }];
    case 'shut':
      return [line('KICK', target, recipient.nick, presenceText(event))];
    case 'tags-next':
    case 'online':
    case 'offline':
    case 'away':
      return [];
    case 'reopen':
    case 'slow':
    case 'retain':
    case 'uninvited':
    case 'mute':
    case 'unmute':
      return [{ tags, source: server, command: 'NOTICE', params: [target, presenceText(event)] }];
  }
}

/** The modes of a room, by the rules that they mean; `t` means that a rule is off. */
export const MODES: Readonly<Record<string, { readonly mode: string; readonly when: boolean }>> = {
  'invite-only': { mode: 'i', when: true },
  moderated: { mode: 'm', when: true },
  'free-topic': { mode: 't', when: false },
};

function modeOf(rule: string, on: boolean): string {
  const { mode = '', when = true } = MODES[rule] ?? {};
  return `${on === when ? '+' : '-'}${mode}`;
}

function tagsOf(event: PresenceEvent): Tags {
  return new Map([['msgid', idOfLine(event)], ['time', timeText(event.time)], ...clientTags(parseTags(event.text))]);
}

/** The tags that clients may add: their names begin with `+`. Names cannot be escaped, and the log may have any text as one. */
export function clientTags(tags: Tags): Tags {
  return new Map([...tags].filter(([name]) => /^\+[\w./-]+$/.test(name)));
}

/**
 * Puts together what the log has as two events: tags of a client, and the line that they are for. Also leaves out what reaches an IRC
 * client once, though each room has an event of it.
 */
export class Sequence {
  private tags: PresenceEvent | undefined;
  private last = '';

  /** The tags of a line; none for most. */
  tagsFor({ session, position }: MessageEvent): Tags {
    const { tags } = this;
    this.tags = undefined;
    return tags?.session === session && tags.position === position - 1 ? clientTags(parseTags(tags.text)) : NO_TAGS;
  }

  /** @returns false if the client knows it already, or if it is for the next line */
  isNew(event: PresenceEvent): boolean {
    const { event: what, nick, text, time } = event;
    if (what === 'tags-next') {
      this.tags = event;
      return false;
    }
    if (what !== 'nick' && what !== 'quit') return true;
    const same = JSON.stringify([what, fold(nick), text, time]);
    const isNew = same !== this.last;
    this.last = same;
    return isNew;
  }
}
