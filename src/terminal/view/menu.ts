/** Renders the completion menu. Pure. */
import type { Menu } from '../../ui/model';
import { printableLine, truncate } from '../state/cells';
import { type Glyphs, moreMark, SGR } from './style';

const MAX_ROWS = 8;

/** The menu as rows, for the bottom of a pane. The chosen candidate is highlighted, and marks show where there are more. */
export function menuRows(menu: Menu, width: number, height: number, glyphs: Glyphs): readonly string[] {
  const { candidates, at } = menu;
  const max = Math.max(1, Math.min(MAX_ROWS, height - 1));
  const first = Math.max(0, Math.min(at - Math.floor(max / 2), candidates.length - max));
  return candidates.slice(first, first + max).map((candidate, index) => {
    const mark = moreMark(index, first, max, candidates.length, glyphs) || ' ';
    const note = candidate.note === '' ? '' : `  ${candidate.note}`;
    const row = truncate(`${mark}${printableLine(candidate.text + note)}`, width);
    return `${first + index === at ? SGR.reverse : SGR.dim}${row}${SGR.reset}`;
  });
}
