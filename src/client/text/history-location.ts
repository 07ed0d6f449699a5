/** Parses and formats references to a point in a room's history: positions, indexes, times and `synod://` links. */

import { conversationName, fold, isConversation, nicksIn } from '../../chat/values/names';
import { clipped } from '../../chat/values/text';
import { attempt } from '../../lib/attempt';
import { baseUrlOf, toDate } from '../../lib/format';
import { endOfDay, to24Hours } from './dates';

/** `position`: a position in the log. `index`: the index of a message in its room. `time`: milliseconds since the epoch. */
export type HistoryLocation =
  | { readonly type: 'position'; readonly position: number; readonly room?: string }
  | { readonly type: 'index'; readonly index: number }
  | { readonly type: 'time'; readonly time: number };

export type Link = Required<Extract<HistoryLocation, { readonly type: 'position' }>>;

/** Max length of the user's input when an error quotes it, including the ellipsis. */
const MAX_QUOTED_UNITS = 61;

/**
 * A link to a message. It works for everybody, because room names and log positions are global.
 * @param nick the user's own nick. A link into a direct conversation names all participants, as in `synod://ann+bob/1042`
 */
export function linkTo(room: string, position: number, nick = ''): string {
  const names = isConversation(room) ? [nick, ...nicksIn(room)] : [room];
  return `synod://${names.map(encodeURIComponent).join('+')}/${position}`;
}

/**
 * If an address is a link into this chat's web app, returns its `synod://` part. Other addresses are returned unchanged.
 * @param chatUrls returns the chat's URLs. If the chat has none, a link to any port of this machine counts as a link to its web app
 */
export function withoutChatUrl(address: string, chatUrls: () => readonly string[]): string {
  const [, url = '', place] = /^([^#]+)#(synod:\/\/.*)/.exec(address) ?? [];
  if (!place) return address;
  const urls = chatUrls().map(baseUrlOf);
  const isLocal = urls.length === 0 && /^http:\/\/(localhost|127\.0\.0\.1):\d+\/$/.test(url);
  return isLocal || urls.includes(baseUrlOf(url)) ? place : address;
}

/** Appends a link to a draft, as a word of its own. */
export function withLink(draft: string, link: string): string {
  return `${draft.replace(/\S$/, '$& ')}${link} `;
}

/** Converts a link's room to this user's name for it; undefined if it is a conversation between other people. */
export function linkedRoom(room: string, nick: string): string | undefined {
  const people = room.split('+');
  if (people.length < 2) return room.replace(/^#/, '');
  const ownAt = people.findIndex((each) => fold(each) === fold(nick));
  return ownAt < 0 ? undefined : conversationName(people.filter((_, at) => at !== ownAt));
}

/** Parses the argument of `/goto`, or returns undefined if it is invalid. `now` is in milliseconds since the epoch. */
export function parsePlace(text: string, now: number): HistoryLocation | undefined {
  if (text.startsWith('synod://')) return parseLink(text);
  const line = /^(#?)(\d{1,15})$/.exec(text);
  if (line) {
    const number = Number(line[2]);
    if (number === 0) return undefined;
    return line[1] === '#' ? { type: 'index', index: number } : { type: 'position', position: number };
  }
  const time = timeOf(text, now);
  return time === undefined ? undefined : { type: 'time', time };
}

/** The error message for a text that `parsePlace` rejects. */
export function placeProblem(text: string): string {
  const quoted = clipped(text, MAX_QUOTED_UNITS);
  if (/^synod:/i.test(text))
    return `${quoted} is not a valid link: links look like synod://lobby/1042, with a room and a position from 1 on`;
  return `${quoted} is not a message or a time to go to: use a position (1042), a message (#12), 14:05, today, yesterday, 2026-11-24, or a synod:// link`;
}

/** Parses a `synod://` link to a message. Returns undefined if the text is not such a link. */
export function parseLink(text: string): Link | undefined {
  const [, encoded = '', position = '0'] = /^synod:\/\/([^/\s]+)\/(\d{1,15})$/.exec(text) ?? [];
  const room = attempt(() => decodeURIComponent(encoded));
  return room && Number(position) > 0 ? { type: 'position', position: Number(position), room } : undefined;
}

/** Parses a date or time in the user's time zone. A bare time of day that is later than now refers to yesterday. */
function timeOf(text: string, now: number): number | undefined {
  const words = /^(?:(today|yesterday|\d{4}-\d{2}-\d{2})(?: +|$))?(?:(\d{1,2}):(\d{2})(?::(\d{2}))?)?$/i.exec(
    to24Hours(text),
  );
  const [, day = '', hour, minute = '0', second = '0'] = words ?? [];
  if (!words || (day === '' && hour === undefined)) return undefined;
  const date = dayOf(day.toLowerCase(), now);
  if (date === undefined || Number(hour ?? 0) > 23 || Number(minute) > 59 || Number(second) > 59) return undefined;
  const at = toDate(date);
  at.setHours(Number(hour ?? 0), Number(minute), Number(second), 0);
  if (day === '' && at.getTime() > now) at.setDate(at.getDate() - 1);
  return Math.max(0, at.getTime());
}

/** Parses a day and returns an arbitrary timestamp within it; undefined if the day does not exist. */
function dayOf(day: string, now: number): number | undefined {
  const date = toDate(now);
  if (day === '' || day === 'today') return now;
  if (day === 'yesterday') return date.setDate(date.getDate() - 1);
  return endOfDay(day);
}
