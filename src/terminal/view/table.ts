/** Shares the width of a pane among the columns of a table. Pure. */
import { cellsOf } from '../state/cells';

export const COLUMN_GAP = '  ';
/** `wrap` makes no rows narrower than this. */
const MIN_WRAPPED_CELLS = 4;

/** The width of each column; undefined if the table does not fit into `width` cells without breaking a word or a link. */
export function columnWidths(rows: readonly (readonly string[])[], width: number): readonly number[] | undefined {
  const widest = (texts: readonly string[]) => Math.max(0, ...texts.map(cellsOf));
  const columns = (rows[0] ?? []).map((_, at) => {
    const cells = rows.map((row) => row[at] ?? '');
    const words = cells.flatMap((cell) => cell.split(/\s/));
    return { whole: widest(cells), least: Math.max(MIN_WRAPPED_CELLS, widest(words)) };
  });
  // Lower the maximum column width until the table fits, so that the widest columns wrap first.
  for (let limit = width; limit >= 0; limit -= 1) {
    const widths = columns.map(({ whole, least }) => Math.min(whole, Math.max(least, limit)));
    if (widths.reduce((sum, one) => sum + COLUMN_GAP.length + one) <= width) return widths;
  }
  return undefined;
}
