/** What happens in the chat, as lines for an IRC client. */

import { fold, isConversation, isGroup, nicksIn } from '../../chat/names';
import { clipped } from '../../chat/text';
import type { MessageEvent, RoomEvent, TypingEvent } from '../../client/session/events';
import { clockOf, dateOf } from '../../client/text/dates';
import { eventText, quotation, shownText } from '../../client/text/events';
import type { RecentMessages } from '../../client/text/recent';
import { toDate } from '../../lib/format';
import type { GatewayCache, Who } from './cache';
import { MAX_LINES } from './capabilities';
import { idOfEvent, idOfMessage } from './ids';
import { batchOf, bytesLeft, formatTags, type OutgoingMessage, parseTags } from './message';
import { clientTags, replyTags, TYPING, tagsOf } from './tag-messages';
import { splitLine } from './text';

/** The client for whom lines are written. */
export interface Recipient {
  readonly me: Who;
  readonly capabilities: ReadonlySet<string>;
  readonly cache: GatewayCache;
  /** The last lines that it got. */
  readonly recent: RecentMessages;
}

/** Longer tags come only with the first part of a text. Otherwise one line could become a megabyte for each recipient. */
const REPEATED_CHARS = 128;
const LEFT_OUT = '[… too many lines: the window and the page show all of them]';
/** How much of an edited text is told, in UTF-16 units. It fits into one line. */
const EDIT_UNITS = 100;
/** The tag with which the log has where a client has split a long line, as offsets. Clients do not see it. */
export const JOINTS = '+synod/joints';
/** In a multiline batch, the tag of a line that continues the one before it. */
export const CONCAT = 'draft/multiline-concat';

/** ISO 8601 with milliseconds, as IRCv3 wants it. @param time milliseconds since the epoch */
export function timeText(time: number): string {
  return toDate(time).toISOString();
}

/** `#lobby`; the nick of the other person for a conversation of two; `#bob+carol` for one of more, as no room can be called. */
export function targetOf(room: string): string {
  if (isGroup(room)) return `#${nicksIn(room).join('+')}`;
  return isConversation(room) ? room.slice(1) : `#${room}`;
}

/** Whether IRC has it as messages between two nicks, and not as a channel. */
export function isOfTwo(room: string): boolean {
  return isConversation(room) && !isGroup(room);
}

/** To whom a line goes: the room, the recipient, or the one to whom the recipient has written. */
function addresseeOf({ room, author }: MessageEvent | RoomEvent, { me }: Recipient): string {
  return isOfTwo(room) && author !== me.author ? me.nick : targetOf(room);
}

/**
 * A line of the chat. If it is long or has several lines, it becomes several: in a batch for clients that put them together again.
 * @param how `isLate`: it is from before, so without a time tag the text has the time. `resends`: how often its author sent it again
 */
export function linesOfMessage(
  message: MessageEvent,
  recipient: Recipient,
  { isLate = false, resends = 0 } = {},
): readonly OutgoingMessage[] {
  if (message.deleted) return [];
  const { [JOINTS]: joints, ...marks } = clientTags(parseTags(message.tags ?? ''));
  const { action, notice, time, invitation } = message;
  const tags = { ...marks, ...replyTags(message), ...(resends > 0 && { 'synod/resent': String(resends) }) };
  const { cache, capabilities } = recipient;
  const isQuoting = message.target !== undefined && !capabilities.has('message-tags');
  const quoted = isQuoting ? `[re ${quotation(message.target ?? 0, recipient.recent.targetOf(message))}] ` : '';
  const text = quoted + shownText(message);
  const source = cache.sourceOf(message);
  const isOwn = message.author === recipient.me.author;
  const target = addresseeOf(message, recipient);
  const { account, isBot } = cache.profileOf(message);
  const shared = { time: timeText(time), ...(account !== '' && { account }), ...((message.bot || isBot) && { bot: '' }) };
  const first = { msgid: idOfMessage(message, message.index), ...shared, ...tags };
  if (invitation !== undefined) {
    // Whoever invites somebody has got a reply to that.
    if (isOwn) return [];
    return [{ tags: first, source, command: 'INVITE', params: [target, `#${invitation}`] }];
  }
  const command = notice ? 'NOTICE' : 'PRIVMSG';
  const clock = isLate && !capabilities.has('server-time') ? `[${dateOf(time)} ${clockOf(time)}] ` : '';
  const params = (part: string) => [target, action ? `\u0001ACTION ${clock}${part}\u0001` : `${clock}${part}`];
  const bytes = bytesLeft(source, command, params(''));
  const lines = linesIn(text, text === message.text ? joints : '');
  if (!action && capabilities.has('draft/multiline')) {
    const parts = lines.flatMap(({ part, isConcat }) => {
      const [start = '', ...more] = splitLine(part, bytes, true);
      return [{ part: start, isConcat }, ...more.map((rest) => ({ part: rest, isConcat: true }))];
    });
    if (parts.length > 1) {
      const answers = atMost(parts, { part: LEFT_OUT, isConcat: false }).map(({ part, isConcat }): OutgoingMessage => {
        return { tags: isConcat ? { [CONCAT]: '' } : {}, source, command, params: [target, part] };
      });
      const start = { tags: first, source, params: ['draft/multiline', target] };
      return batchOf(`m${message.position.toString(36)}`, start, answers);
    }
  }
  const later = formatTags(tags).length > REPEATED_CHARS ? shared : { ...shared, ...tags };
  const parts = lines.flatMap(({ part }) => splitLine(part, bytes));
  return atMost(parts, LEFT_OUT).map((part, at) => {
    return { tags: at === 0 ? first : later, source, command, params: params(part) };
  });
}

/** @param rest stands for those that are left out */
function atMost<Line>(lines: readonly Line[], rest: Line): readonly Line[] {
  return lines.length <= MAX_LINES ? lines : [...lines.slice(0, MAX_LINES - 1), rest];
}

interface Part {
  readonly part: string;
  /** Whether it goes on with the line before it. */
  readonly isConcat: boolean;
}

/** The lines of a text, with long ones split where its author's client did. Of too many, one too many. */
function linesIn(text: string, joints = ''): readonly Part[] {
  if (joints === '') return text.split('\n', MAX_LINES + 1).map((part) => ({ part, isConcat: false }));
  const at = new Set(joints.split('.').map(Number));
  const parts: Part[] = [];
  let [from, isConcat] = [0, false];
  for (let to = 0; to <= text.length && parts.length <= MAX_LINES; to += 1) {
    const isEnd = to === text.length || text[to] === '\n';
    if (!isEnd && !(to > from && at.has(to))) continue;
    parts.push({ part: text.slice(from, to), isConcat });
    [from, isConcat] = isEnd ? [to + 1, false] : [to, true];
  }
  return parts;
}

/** Somebody enters a room. */
export function lineOfJoin(who: Who, room: string, { cache, capabilities }: Recipient): OutgoingMessage {
  const { account, realName } = cache.profileOf(who);
  const more = capabilities.has('extended-join') ? [account || '*', realName] : [];
  return { source: cache.sourceOf(who), command: 'JOIN', params: [targetOf(room), ...more] };
}

/** Something that somebody else did in a room, or that happened to them. */
export function linesOfEvent(event: RoomEvent, recipient: Recipient): readonly OutgoingMessage[] {
  const { room, nick, text, time } = event;
  const { cache, capabilities, me } = recipient;
  const source = cache.sourceOf(event);
  const tags = { msgid: idOfEvent(event), time: timeText(time) };
  const target = targetOf(room);
  const line = (command: string, ...params: string[]): OutgoingMessage => ({ tags, source, command, params });
  const byOperator = (by: string, command: string, ...params: string[]): OutgoingMessage => {
    return { tags, source: cache.sourceOf({ nick: by, author: event.author }), command, params };
  };
  const inWords = (words = eventText(event)): OutgoingMessage => {
    return { tags, command: 'NOTICE', params: [isOfTwo(room) ? me.nick : target, words] };
  };
  const own = tagsOf(event);
  if (own) return [{ ...line('TAGMSG', addresseeOf(event, recipient)), tags: { ...tags, ...own } }];
  switch (event.event) {
    case 'join':
      return [{ tags, ...lineOfJoin(event, room, recipient) }];
    case 'leave':
      return [line('PART', target, ...(text === '' ? [] : [text]))];
    case 'quit':
      return [line('QUIT', text)];
    case 'nick':
      return [line('NICK', text)];
    case 'topic':
      return [line('TOPIC', target, text)];
    case 'kick':
      return [byOperator(event.by, 'KICK', target, nick, text || event.by)];
    case 'operator':
    case 'no-operator':
      return [byOperator(event.by, 'MODE', target, event.event === 'operator' ? '+o' : '-o', nick)];
    case 'speaker':
    case 'no-speaker':
      return [byOperator(event.by, 'MODE', target, event.event === 'speaker' ? '+v' : '-v', nick)];
    case 'rule':
    case 'no-rule': {
      const { mode, when } = MODES.find(({ rule }) => rule === event.rule) ?? {};
      return [mode ? line('MODE', target, `${(event.event === 'rule') === when ? '+' : '-'}${mode}`) : inWords()];
    }
    case 'edit': {
      // As a notice, so that no bot takes it for a new command.
      const params = [addresseeOf(event, recipient), `(edited) ${clipped(text.replace(/\s+/g, ' '), EDIT_UNITS)}`];
      return [{ tags: { ...tags, ...replyTags(event) }, source, command: 'NOTICE', params }];
    }
    case 'delete':
      if (!capabilities.has('draft/message-redaction')) return [inWords(`${nick} deleted a message`)];
      return [line('REDACT', addresseeOf(event, recipient), idOfMessage(event, event.target ?? 0))];
    case 'room-deleted':
      return [line('KICK', target, me.nick, eventText(event))];
    case 'online':
    case 'offline':
    case 'away':
      return [];
    default:
      return [inWords()];
  }
}

/** Somebody types, or has stopped. */
export function lineOfTyping(event: TypingEvent, { cache, me }: Recipient): OutgoingMessage {
  const params = [isOfTwo(event.room) ? me.nick : targetOf(event.room)];
  return { tags: { [TYPING]: event.on ? 'active' : 'done' }, source: cache.sourceOf(event), command: 'TAGMSG', params };
}

/** The modes of a room. Each is set `when` its rule is on, or off. */
export const MODES = [
  { mode: 'i', rule: 'invite-only', when: true },
  { mode: 'm', rule: 'moderated', when: true },
  { mode: 't', rule: 'free-topic', when: false },
] as const;

/** Leaves out what reaches an IRC client once, though each room has an event of it. */
export class Repeats {
  private last = '';

  /** @returns false if the client knows it already */
  isNew({ event: what, nick, text, time }: RoomEvent): boolean {
    if (what !== 'nick' && what !== 'quit') return true;
    const same = JSON.stringify([what, fold(nick), text, time]);
    const isNew = same !== this.last;
    this.last = same;
    return isNew;
  }
}
