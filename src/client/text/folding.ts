/** Collapses long messages: only their start is shown until the user expands them. */
import { counted } from '../../lib/format';

/** A message with more lines or UTF-16 units than this is collapsed. */
const MAX = { lines: 16, units: 2000 };
/** How much of a collapsed message is shown. */
const SHOWN = { lines: 10, units: 1000 };

/** The visible `start` of a long text, and a label for the hidden `rest`, such as "12 more lines". undefined for a short text. */
export function folded(text: string): { readonly start: string; readonly rest: string } | undefined {
  if (text.length <= MAX.units && text.split('\n', MAX.lines + 1).length <= MAX.lines) return undefined;
  const start = text
    .slice(0, SHOWN.units)
    .replace(/[\ud800-\udbff]$/, '')
    .split('\n', SHOWN.lines)
    .join('\n');
  let lines = 0;
  for (let at = text.indexOf('\n', start.length); at >= 0; at = text.indexOf('\n', at + 1)) lines += 1;
  if (/\n`{3,}$/.test(text.slice(-16))) lines -= 1;
  return {
    start,
    rest: lines > 1 ? counted(lines, 'more line') : counted(text.length - start.length, 'more character'),
  };
}
