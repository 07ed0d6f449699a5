/** Places in the history of a room, as people type them and as links. */

import { conversationName, fold, isConversation, nicksIn } from '../../chat/names';
import { toDate } from '../../lib/format';

/** `position`: a position in the log. `index`: the index of a line in its room. `time`: milliseconds since the epoch. */
export type Place =
  | { readonly type: 'position'; readonly position: number; readonly room?: string }
  | { readonly type: 'index'; readonly index: number }
  | { readonly type: 'time'; readonly time: number };

export interface Link {
  readonly type: 'position';
  readonly position: number;
  readonly room: string;
}

/** How many characters of the input an error quotes. */
const MAX_QUOTED_CHARS = 60;

/**
 * A link to a line. It is valid for everybody, because rooms and positions are the same for all.
 * @param nick the own one: a link into a conversation names its people, as in `synod://ann+bob/1042`
 */
export function linkTo(room: string, position: number, nick = ''): string {
  const names = isConversation(room) ? [nick, ...nicksIn(room)] : [room];
  return `synod://${names.map(encodeURIComponent).join('+')}/${position}`;
}

/** What the room of a link is called for somebody; undefined: it is a conversation of others. */
export function linkedRoom(room: string, nick: string): string | undefined {
  const people = room.split('+');
  if (people.length < 2) return room.replace(/^#/, '');
  const own = people.findIndex((each) => fold(each) === fold(nick));
  return own < 0 ? undefined : conversationName(people.filter((_, at) => at !== own));
}

/** @param now milliseconds since the epoch @returns undefined if it is not a place */
export function parsePlace(text: string, now: number): Place | undefined {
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

/** The error for a text that is not a place. */
export function placeProblem(text: string): string {
  const typed = [...text];
  const quoted = typed.length > MAX_QUOTED_CHARS ? `${typed.slice(0, MAX_QUOTED_CHARS).join('')}…` : text;
  if (/^synod:/i.test(text))
    return `${quoted} is not a valid link: links look like synod://lobby/1042, with a room and a position from 1 on`;
  return `${quoted} is not a valid place: use a position (1042), a message (#12), 14:05, today, yesterday, 2026-11-24, or a synod:// link`;
}

/** @returns undefined if it is not a link */
export function parseLink(text: string): Link | undefined {
  const [, encoded = '', position = '0'] = /^synod:\/\/([^/\s]+)\/(\d{1,15})$/.exec(text) ?? [];
  return Number(position) === 0 ? undefined : placeIn(encoded, Number(position));
}

function placeIn(encoded: string, position: number): Link | undefined {
  try {
    return { type: 'position', position, room: decodeURIComponent(encoded) };
  } catch {
    return undefined; // A percent sign without a valid code.
  }
}

/** A time in the reader's time zone. A time of day that is later than now is one of yesterday. */
function timeOf(text: string, now: number): number | undefined {
  const words = /^(?:(today|yesterday|\d{4}-\d{2}-\d{2})(?: +|$))?(?:(\d{1,2}):(\d{2})(?::(\d{2}))?)?$/i.exec(text);
  const [, day = '', hour, minute = '0', second = '0'] = words ?? [];
  if (!words || (day === '' && hour === undefined)) return undefined;
  const date = dayOf(day.toLowerCase(), now);
  if (date === undefined || Number(hour ?? 0) > 23 || Number(minute) > 59 || Number(second) > 59) return undefined;
  const at = toDate(date);
  at.setHours(Number(hour ?? 0), Number(minute), Number(second), 0);
  if (day === '' && at.getTime() > now) at.setDate(at.getDate() - 1);
  return Math.max(0, at.getTime());
}

/** Some time on that day; undefined if the day does not exist. */
function dayOf(day: string, now: number): number | undefined {
  const date = toDate(now);
  if (day === '' || day === 'today') return now;
  if (day === 'yesterday') return date.setDate(date.getDate() - 1);
  const [year = 0, month = 0, dayOfMonth = 0] = day.split('-').map(Number);
  // Noon exists on every day, even when the clocks change.
  const found = toDate(now);
  found.setHours(12);
  found.setFullYear(year, month - 1, dayOfMonth);
  return found.getMonth() === month - 1 && found.getDate() === dayOfMonth ? found.getTime() : undefined;
}
