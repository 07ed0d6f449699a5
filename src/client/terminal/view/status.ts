/**
 * What the banner and the status line say: what is wrong with the connection or the history, or else that the window is up to
 * date. Pure.
 */

import { counted, formatDuration } from '../../../lib/format';
import { typingWords } from '../../model/attention';
import type { List } from '../../model/list';
import { isLoggedEntry, type RoomEntry, messagesBefore } from '../../model/messages';
import type { ChatModel } from '../../model/model';
import type { RoomModel } from '../../model/room';
import { roomsOf } from '../../model/rooms';
import { uploadWords } from '../../model/uploads';
import { missingText } from '../../text/events';
import type { WindowState } from '../state';
import { cellsOf, padTo, printableLine, truncate } from './cells';
import { SGR } from './style';

const HEADLINES: Readonly<Record<ChatModel['link']['state'], string>> = {
  online: '',
  connecting: 'NOT CONNECTED',
  waiting: 'NO SERVER',
  rerouted: 'CHANGING SERVER',
  'no-majority': 'NO MAJORITY',
  slowed: 'SLOWED DOWN',
};

const HINT = 'F1 help';

/** Windows with fewer rows have no banner. The status line shows its text instead. */
export const BANNER_FROM_ROWS = 8;

/** Whether something is wrong that the person must know. */
export function isTroubled({ link, alarm, alarmHidden }: ChatModel): boolean {
  return link.state !== 'online' || (alarm !== undefined && !alarmHidden);
}

/** Whether the banner shows the alarm, and not a problem with the connection. */
export function isAlarmShown({ link, alarm, alarmHidden }: ChatModel): boolean {
  return link.state === 'online' && alarm !== undefined && !alarmHidden;
}

/** Whether the window still connects for the first time. That takes a moment and is no alarm yet. */
function isConnecting({ connecting, time }: ChatModel): boolean {
  return connecting !== undefined && time < connecting.until;
}

function troubleStyle(chat: ChatModel): string {
  return isConnecting(chat) ? SGR.reverse : SGR.loud;
}

/** The banner: one row as wide as the window. */
export function bannerRow({ chat, size }: WindowState): string {
  return `${troubleStyle(chat)}${padTo(` ${troubleText(chat, '')}`, size.columns)}${SGR.reset}`;
}

/** Begins with what matters most, because the end may be cut off. @param posts how many are not confirmed, in words, or '' */
function troubleText(chat: ChatModel, posts: string): string {
  const { link, troubleSince, nextTry, time, alarm, connecting } = chat;
  const waiting = posts === '' ? '' : ` (${posts})`;
  if (connecting && isConnecting(chat)) {
    const progress = link.state === 'connecting' ? '' : `: ${printableLine(link.reason)}`;
    return `${connecting.what}${waiting}${progress}`;
  }
  if (link.state === 'online' && alarm) {
    return `MESSAGES MISSING${waiting} (Esc hides this): ${printableLine(missingText(alarm))}`;
  }
  const since = troubleSince === undefined ? '' : ` for ${formatDuration(time - troubleSince)}`;
  const next = nextTry === undefined ? '' : `, next try in ${formatDuration(nextTry - time)}`;
  return `${HEADLINES[link.state]}${waiting}${since}${next}: ${printableLine(link.reason)}`;
}

/**
 * The status line. A problem is shown in loud colours, and comes first if there is no banner for it.
 * @param where who and in which room the person is
 */
export function statusRow({ chat, size, quitWarned }: WindowState, where: string, hasBanner: boolean): string {
  const { columns } = size;
  const { server } = chat.link;
  const unconfirmed = roomsOf(chat).reduce(
    (sum, { echoes }) => sum + echoes.filter(({ state }) => state !== 'committed').length,
    0,
  );
  const posts = unconfirmed > 0 ? `${unconfirmed} not confirmed` : '';
  const after = posts === '' ? '' : ` | ${posts}`;
  const row = (style: string, text: string) => `${style}${padTo(text, columns)}${SGR.reset}`;
  if (chat.quitting) return row(SGR.reverse, ` leaving${after} | Ctrl-C leaves at once`);
  if (quitWarned) return row(SGR.loud, ' Ctrl-C again leaves; your drafts are kept');
  if (!hasBanner && isTroubled(chat)) return row(troubleStyle(chat), ` ${troubleText(chat, posts)} | ${where}`);
  const served = server === 0 ? 'no server' : `server ${server}`;
  const completeness = completenessOf(chat);
  const line = ` ${where} | ${served}${completeness === '' ? '' : ` | ${completeness}`}${after}`;
  const shown = cellsOf(line) > columns ? ` ${where} | ${served}${after}` : line;
  const [upload] = chat.uploads;
  const sending =
    upload && truncate(printableLine(`sending ${uploadWords(upload)} (/cancel)`), Math.floor(0.6 * columns));
  const typing = sending ?? printableLine(typingWords(chat));
  // The right end is never blank: some terminals and recordings drop blanks at the end of a row, and their colour with them.
  const right = typing || HINT;
  const left = columns - cellsOf(right) - 1;
  if (typing === '' && cellsOf(shown) >= left) return row(SGR.reverse, shown);
  return row(SGR.reverse, `${padTo(shown, Math.max(0, left))} ${right}`);
}

/** Whether the window has every line of the log that is for this person, in few words; '' if the banner says it. */
function completenessOf(chat: ChatModel): string {
  if (chat.link.state !== 'online') return '';
  const missing = roomsOf(chat).reduce((sum, room) => sum + missingIn(room), 0);
  if (missing === 0) return 'up to date';
  return `${counted(missing, 'message')} not loaded`;
}

/** Counts by list, so that rooms without changes are not counted again each time the window is drawn. */
const counts = new WeakMap<List<RoomEntry>, { readonly deletedThrough: number; readonly missing: number }>();

/** How many messages are missing between loaded ones. Deleted messages do not count. */
function missingIn({ entries, deletedThrough }: RoomModel): number {
  const known = counts.get(entries);
  if (known?.deletedThrough === deletedThrough) return known.missing;
  let missing = 0;
  let last: number | undefined;
  for (const entry of entries) {
    if (!isLoggedEntry(entry)) continue;
    if (last !== undefined) missing += Math.max(0, messagesBefore(entry) - Math.max(last, deletedThrough));
    last = Math.max(entry.index, last ?? 0);
  }
  counts.set(entries, { deletedThrough, missing });
  return missing;
}
