/** Renders the notices above the input. They take less than half of the window, and scroll if they need more. Pure. */

import { getOrInsert } from '../../lib/multimap';
import type { Notice } from '../../ui/model';
import { printable, truncate } from '../state/cells';
import type { WindowState } from '../state/state';
import { textRows } from './room-view';
import { ASCII_GLYPHS, type Glyphs, SGR } from './style';

const STYLES = { info: '', secret: '', error: SGR.red, warning: SGR.loud };
/** Caches the wrapped rows of each notice, because the layout is recomputed for every incoming message. */
const cache = new WeakMap<Notice, Map<string, readonly string[]>>();

export const isProblem = ({ kind }: Notice) => kind === 'error' || kind === 'warning';

/** Whether a notice disappears automatically after a while, which only single-line informational notices do. */
export const isBrief = ({ kind, text }: Notice) => kind === 'info' && !text.includes('\n');

function rowsOf(notice: Notice, width: number, glyphs: Glyphs): readonly string[] {
  const known = getOrInsert(cache, notice, () => new Map());
  const mark = isProblem(notice) ? '!! ' : '-- ';
  const render = () => textRows(mark, printable(notice.text), { width, glyphs }, STYLES[notice.kind]);
  return getOrInsert(known, width + glyphs.continued, render);
}

/**
 * Returns the rows of all notices and the range that is visible. Until the user scrolls, that range begins with the
 * latest notice. While an overlay is open, only errors and warnings are included.
 */
export function noticePage({ chat, size, overlay, noticeTop }: WindowState, glyphs = ASCII_GLYPHS) {
  const each = chat.notices.filter((one) => !overlay || isProblem(one)).map((one) => rowsOf(one, size.columns, glyphs));
  const rows = ([] as string[]).concat(...each);
  const height = Math.max(1, Math.floor(size.rows / 2) - 2);
  const wanted = noticeTop ?? rows.length - (each.at(-1)?.length ?? 0);
  return { rows, height, top: Math.max(0, Math.min(wanted, rows.length - height)) };
}

export function noticeRows(state: WindowState, glyphs: Glyphs): readonly string[] {
  const { notices } = state.chat;
  if (notices.length === 0) return [];
  const { rows, top, height } = noticePage(state, glyphs);
  const visible = rows.slice(top, top + height);
  const isCut = rows.length > height;
  if (state.overlay || height === 1 || (!isCut && notices.every(isBrief))) return visible;
  const keys = [
    isCut && `${top + 1}-${top + height} of ${rows.length}: PgUp, PgDn`,
    notices.some(({ kind }) => kind === 'secret') && 'F3 lets you copy it',
    'Esc dismisses',
  ];
  return [...visible, SGR.dim + truncate(`   ${keys.filter(Boolean).join(' | ')}`, state.size.columns) + SGR.reset];
}
