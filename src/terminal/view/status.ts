/** Renders the banner and the status line, which report connection problems and missing messages. Pure. */

import { REHEARSAL_NOTICE } from '../../chat/values/rehearsal';
import { missingText } from '../../client/text/events';
import { counted } from '../../lib/format';
import { countsOf, formatTyping, formatUnread } from '../../ui/attention';
import { inboxCount } from '../../ui/inbox';
import type { List } from '../../ui/list';
import { isLoggedEntry, messagesBefore } from '../../ui/messages';
import type { ChatModel } from '../../ui/model';
import type { RoomEntry, RoomModel } from '../../ui/room-model';
import { roomsOf } from '../../ui/rooms';
import { hasUnread } from '../../ui/unread';
import { formatUpload } from '../../ui/uploads';
import { cellsOf, padTo, printableLine, truncate } from '../state/cells';
import { editOf, type WindowState } from '../state/state';
import { selectionKeys } from './selection-keys';
import { SGR, statusStyle, themeOf } from './style';

const HINT = 'F1 help';

/** Windows with fewer rows have no banner. The status line shows its text instead. */
export const BANNER_FROM_ROWS = 8;

/**
 * Whether there is a problem to show: the client is not online, or a warning about missing messages is not dismissed.
 */
export function hasConnectionProblem({ connection, discontinuity }: ChatModel): boolean {
  return connection.state !== 'online' || discontinuity !== undefined;
}

/** Whether the banner shows the warning about missing messages. A connection problem takes precedence over it. */
export function isDiscontinuityShown({ connection, discontinuity }: ChatModel): boolean {
  return connection.state === 'online' && discontinuity !== undefined;
}

/** Whether the first connection attempt is still within its grace period, during which it is not styled as a problem. */
function isConnecting({ connecting, time }: ChatModel): boolean {
  return connecting !== undefined && time < connecting.until;
}

function troubleStyle(chat: ChatModel): string {
  return isConnecting(chat) ? SGR.reverse : SGR.loud;
}

/** The banner: one row as wide as the window. Without a problem, only a rehearsal has one. */
export function bannerRow(state: WindowState): string {
  const { chat, size } = state;
  const text = hasConnectionProblem(chat) ? troubleText(state, '') : REHEARSAL_NOTICE;
  return `${troubleStyle(chat)}${padTo(` ${text}`, size.columns)}${SGR.reset}`;
}

/**
 * Describes the problem, most important part first, as it may be truncated.
 * @param posts e.g. "2 not confirmed", or ''
 */
function troubleText({ chat, cluster }: WindowState, posts: string): string {
  const { connection, discontinuity, connecting } = chat;
  const waiting = posts === '' ? '' : ` (${posts})`;
  if (connecting && isConnecting(chat)) return `${connecting.what}${waiting}`;
  if (connection.state === 'online' && discontinuity) {
    return `MESSAGES MISSING${waiting} (Esc hides this): ${printableLine(missingText(discontinuity))}`;
  }
  if (connection.state === 'slowed') return `Sending too fast${waiting}. Your messages will be sent.`;
  // If the client has never been online, the cause may be a wrong address or key, which waiting does not fix.
  if (connecting) return `Cannot connect${waiting}: ${printableLine(connection.reason)}`;
  return `Reconnecting${waiting}. Your messages will be sent.${cluster ? '' : ' F2 shows details.'}`;
}

/**
 * Renders the status line. If there is no banner, a problem is shown here instead, first and in alert colours.
 * @param where the user's nick and current room
 */
export function statusRow(state: WindowState, where: string, hasBanner: boolean): string {
  const { chat, size, quitWarned } = state;
  const { columns } = size;
  const unconfirmed = unconfirmedIn(chat);
  const posts = unconfirmed > 0 ? `${unconfirmed} not confirmed` : '';
  const after = posts === '' ? '' : ` | ${posts}`;
  const row = (style: string, text: string) => `${style}${padTo(text, columns)}${SGR.reset}`;
  if (chat.quitting) return row(SGR.reverse, ` leaving${after} | Ctrl-C leaves at once`);
  if (quitWarned) return row(SGR.loud, ' Ctrl-C again leaves; your drafts are kept');
  if (!hasBanner && hasConnectionProblem(chat))
    return row(troubleStyle(chat), ` ${troubleText(state, posts)} | ${where}`);
  const keys = selectionKeys(state, columns - cellsOf(after) - 1);
  if (keys !== '') return row(statusStyle(themeOf(state)), ` ${keys}${after}`);
  const completeness = completenessOf(chat);
  const line = ` ${where}${completeness === '' ? '' : ` | ${completeness}`}${after}`;
  const shown = cellsOf(line) > columns ? ` ${where}${after}` : line;
  const [upload] = chat.uploads;
  const sending =
    upload && truncate(printableLine(`sending ${formatUpload(upload)} (/cancel)`), Math.floor(0.6 * columns));
  const typing = sending ?? printableLine(formatTyping(chat));
  // End the row with text: some terminals drop trailing spaces, which would cut the row's background colour short.
  const right =
    typing || (hintsFor(chat, editOf(state) !== undefined).find((hint) => cellsOf(shown + hint) + 1 < columns) ?? HINT);
  const left = columns - cellsOf(right) - 1;
  const style = statusStyle(themeOf(state));
  if (typing === '' && cellsOf(shown) >= left) return row(style, shown);
  return row(style, `${padTo(shown, Math.max(0, left))} ${right}`);
}

/** How many of the user's messages wait for their confirmation. */
export function unconfirmedIn(chat: ChatModel): number {
  const echoes = [...roomsOf(chat), chat.thread].flatMap((room) => room?.echoes ?? []);
  return echoes.filter(({ state }) => state !== 'committed').length;
}

/** The key hints for the status line that apply at the moment, the most useful first. */
function hintsFor(chat: ChatModel, isEditing: boolean): readonly string[] {
  const { draft, scrolled } = chat.current;
  if (chat.covered || chat.thread) return [];
  return [
    chat.alertRooms.some(({ unowned }) => unowned > 0) && `Alt-C open alerts | ${HINT}`,
    hasUnread(chat.current) &&
      !scrolled &&
      chat.focused &&
      `${formatUnread(chat.current)} unread: Alt-N shows, Alt-End clears`,
    inboxCount(chat) > 0 && `F4 inbox | ${HINT}`,
    // Suggest Alt-K while there is a draft or an edit, because Ctrl-K then cuts text instead of opening the switcher.
    `${draft === '' && !isEditing ? 'Ctrl-K' : 'Alt-K'} go to | ${HINT}`,
  ].filter((hint) => hint !== false);
}

/** A room's unread messages and mentions, such as ` 12 !1`; '' if it has none. */
export function formatCounts(room: RoomModel): string {
  const { unread, mentions, capped } = countsOf(room);
  return (unread > 0 ? ` ${unread}${capped ? '+' : ''}` : '') + (mentions > 0 ? ` !${mentions}` : '');
}

/** Says whether all rooms' messages are loaded without gaps, or how many are missing; '' while the client is not online. */
function completenessOf(chat: ChatModel): string {
  if (chat.connection.state !== 'online') return '';
  const missing = roomsOf(chat).reduce((sum, room) => sum + missingIn(room), 0);
  if (missing === 0) return 'up to date';
  return `${counted(missing, 'message')} not loaded`;
}

/** Caches `missingIn` by the identity of the message list, so that unchanged rooms are not recounted at each draw. */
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
