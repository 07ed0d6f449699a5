/**
 * Renders message headings. A heading shows the author's name and the time, and consecutive messages from one author share one heading.
 * It is in a column beside the text if the pane is wide, and otherwise above the text. Pure.
 *
 * A message's text is always indented further than any heading, so that it cannot imitate one, even without colours.
 */

import type { ProfileLookup } from '../../client/session/profiles';
import { clockOf } from '../../client/text/dates';
import { botMark } from '../../client/text/events';
import { type Author, guestMark, nameOf, profileOf, shownNick } from '../../client/text/names';
import type { Preferences, ThemeName } from '../../config/preferences';
import { isLoggedEntry } from '../../ui/messages';
import type { DisplayedMessage } from '../../ui/room-model';
import { continuesRun, type Item, isPost } from '../../ui/runs';
import { cellsOf, printableLine, truncate } from '../state/cells';
import { colourOf, SGR } from './style';

/** What the headings of a pane depend on. */
export interface HeadingFormat {
  readonly width: number;
  readonly theme: ThemeName;
  /** The nicks of the room's members, each of whom gets a different colour. */
  readonly nicks: readonly string[];
  readonly profiles?: ProfileLookup | undefined;
  /** The current time, in milliseconds since the epoch. */
  readonly now: number;
  /** What a heading shows besides the name: nothing, the time, or the log position. */
  readonly timestamps: Preferences['timestamps'];
  /** The highest log position seen. Positions in a column are padded to its width. */
  readonly position: number;
}

/** The minimum width of message text, in cells. The name column and the side lists are hidden if it would get less. */
export const MIN_TEXT_WIDTH = 60;
/** The width of the gutter, the cells to the left of each row of text. It holds a one-cell mark between two spaces. */
export const GUTTER_WIDTH = 3;
const NAME_WIDTH = { min: 12, max: 18 };
/** The minimum width of a log position, in cells. */
const POSITION_WIDTH = 4;

/**
 * Whether `item` is shown under the heading of the previous item. A `/me` action always gets its own heading, because the name is the
 * subject of its sentence. So does every item if the headings show log positions, which differ for each message.
 */
export function sharesHeading(before: Item, item: Item, { now, timestamps, profiles }: HeadingFormat): boolean {
  const isAction = (one: Item) => isPost(one) && one.action;
  return timestamps !== 'position' && !isAction(before) && !isAction(item) && continuesRun(before, item, now, profiles);
}

/** The width of the column of times and names, with the pane's margin; 0 if the pane is too narrow for it. */
export function columnWidth(format: HeadingFormat): number {
  const before = 1 + timestampWidth(format);
  const names = Math.min(NAME_WIDTH.max, format.width - before - GUTTER_WIDTH - MIN_TEXT_WIDTH);
  return names < NAME_WIDTH.min ? 0 : before + names;
}

/** Renders an item's heading. If `isAbove`, it needs a row of its own; otherwise it exactly fills the name column. */
export function headingOf(item: Item, format: HeadingFormat): { readonly text: string; readonly isAbove: boolean } {
  const { width, profiles, theme, nicks } = format;
  const column = columnWidth(format);
  const time = timestampOf(item, format);
  const lead = ` ${time.padStart(timestampWidth(format) - 1)}`.padEnd(1 + timestampWidth(format));
  if (!isPost(item)) return { text: SGR.dim + lead.padEnd(column) + SGR.reset, isAbove: false };
  const [start, end] = aroundNick(item);
  const suffix = botMark(item) + guestMark(profiles, item) + end;
  const around = cellsOf(start + suffix);
  const name = fittingName(profiles, item, (column || width - 1) - lead.length - around);
  const who = truncate(name, Math.max(1, width - 1 - around));
  const named = `${start}${SGR.bold}${colourOf(shownNick(item), theme, nicks)}${who}${SGR.reset}${SGR.dim}`;
  if (column === 0) {
    const left = width - 1 - cellsOf(start + who);
    const rest = truncate(time !== '' && cellsOf(`${suffix}  ${time}`) <= left ? `${suffix}  ${time}` : suffix, left);
    return { text: ` ${named}${rest}${SGR.reset}`, isAbove: true };
  }
  // A username that is too long for the column gets its own row. Cutting it could make two people look alike.
  const padding = column - lead.length - around - cellsOf(who);
  const text = `${SGR.dim}${lead}${SGR.reset}${' '.repeat(Math.max(0, padding))}${named}${suffix}${SGR.reset}`;
  return { text, isAbove: padding < 0 };
}

/** A person's display name if it fits into `width` cells, and otherwise their username, which may not fit either. */
export function fittingName(profiles: HeadingFormat['profiles'], who: Author, width: number): string {
  const name = printableLine(nameOf(profiles, who));
  const profile = profileOf(profiles, who);
  // Use the username instead of a display name that is too long, or that begins with a dash and so looks like a room event. But never
  // show the username of a person whose profile no longer exists, because somebody else may have taken it.
  return (cellsOf(name) <= width && !name.startsWith('-')) || profile === null
    ? name
    : printableLine(profile?.nick ?? shownNick(who));
}

/** The text before and after the nick, as in `* bob` for an action and `-bob-` for a notice. */
export function aroundNick({ action, notice }: DisplayedMessage): readonly [string, string] {
  if (action) return ['* ', ''];
  return notice ? ['-', '-'] : ['', ''];
}

/** The time or log position of an item; '' if it has none, or if the user hides it. */
export function timestampOf(item: Item, { timestamps }: HeadingFormat): string {
  if (timestamps === 'off' || !('type' in item)) return '';
  if (timestamps === 'position') return isLoggedEntry(item) ? String(item.position) : '';
  return timestamps === 'seconds' ? clockOf(item.time, 'seconds') : clockOf(item.time);
}

function timestampWidth({ timestamps, position }: HeadingFormat): number {
  return {
    off: 0,
    time: '09:10 '.length,
    seconds: '09:10:00 '.length,
    position: Math.max(POSITION_WIDTH, String(position).length) + 1,
  }[timestamps];
}
