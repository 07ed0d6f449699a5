/** Converts the screen of an emulated terminal to an SVG picture or animation, for the documentation. */
import type { IBufferCell, Terminal } from '@xterm/headless';

const CELL_WIDTH = 8.4;
const CELL_HEIGHT = 18;
const FONT_SIZE = 14;
/** The distance from the top of a cell to the baseline of its character, in pixels. */
const BASELINE = 13.5;
const MARGIN = 12;
const BACKGROUND = '#16181d';
const FOREGROUND = '#d7dae0';
/** The 16 basic terminal colours, as in a typical dark theme. */
const PALETTE = [
  ...['#3b4048', '#e5484d', '#98c379', '#e5c07b', '#61afef', '#c678dd', '#56b6c2', '#d7dae0'],
  ...['#6b717d', '#ff7b86', '#b5e890', '#ffd68a', '#7cc4ff', '#de8ff5', '#6fd3df', '#ffffff'],
];
/** The six levels of red, green and blue from which the terminal colours 16 to 231 are mixed. */
const STEPS = [0, 95, 135, 175, 215, 255];

interface Looks {
  readonly foreground: string;
  readonly background: string;
  readonly bold: boolean;
  readonly dim: boolean;
  readonly underline: boolean;
}

/** Adjacent cells of one row that have the same style, and are drawn as one text element. */
interface Run extends Looks {
  readonly column: number;
  cells: number;
  text: string;
}

export interface Frame {
  readonly atMs: number;
  readonly rows: readonly string[];
}

/** Returns the SVG elements of each screen row. All are positioned as the top row, and the caller moves them down. */
export function rowsOf(terminal: Terminal): readonly string[] {
  return Array.from({ length: terminal.rows }, (_, row) => runsOf(terminal, row).flatMap(drawn).join(''));
}

export function screenSvg(terminal: Terminal, title: string): string {
  const rows = rowsOf(terminal).map((row, at) => `<g transform="translate(0 ${at * CELL_HEIGHT})">${row}</g>`);
  return svgOf(terminal, title, rows);
}

/** An animation that repeats. The frames lie side by side on a strip that moves in steps, and each distinct row is stored once. */
export function recordingSvg(terminal: Terminal, title: string, all: readonly Frame[], durationMs: number): string {
  const frames = all.filter(({ rows }, at) => rows.join() !== all[at - 1]?.rows.join());
  const distinct = [...new Set(frames.flatMap(({ rows }) => rows))];
  const offset = (frame: number) => 2 * frame * Math.ceil(terminal.cols * CELL_WIDTH);
  const steps = frames.map(
    ({ atMs }, at) => `${fixed((100 * atMs) / durationMs)}%{transform:translateX(${-offset(at)}px)}`,
  );
  const strip = frames.map(({ rows }, frame) => {
    const uses = rows.map((row, at) => `<use href="#r${distinct.indexOf(row)}" y="${at * CELL_HEIGHT}"/>`);
    return `<g transform="translate(${offset(frame)})">${uses.join('')}</g>`;
  });
  const animation = `@media (prefers-reduced-motion:no-preference){#strip{animation:play ${durationMs}ms step-end infinite}}`;
  return svgOf(terminal, title, [
    `<style>@keyframes play{${steps.join('')}}${animation}</style>`,
    `<defs>${distinct.map((row, id) => `<g id="r${id}">${row}</g>`).join('\n')}</defs>`,
    `<g id="strip">${strip.join('\n')}</g>`,
  ]);
}

function svgOf(terminal: Terminal, title: string, elements: readonly string[]): string {
  const width = terminal.cols * CELL_WIDTH + 2 * MARGIN;
  const height = terminal.rows * CELL_HEIGHT + 2 * MARGIN;
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${fixed(width)} ${height}" xml:space="preserve" role="img" aria-label="${escaped(title)}">
<style>text{font:${FONT_SIZE}px ui-monospace,'DejaVu Sans Mono',Menlo,Consolas,monospace;white-space:pre}</style>
<rect width="100%" height="100%" rx="6" fill="${BACKGROUND}"/>
${elements.join('\n')}
</svg>
`;
}

function runsOf(terminal: Terminal, row: number): readonly Run[] {
  const line = terminal.buffer.active.getLine(terminal.buffer.active.viewportY + row);
  const runs: Run[] = [];
  for (let column = 0; column < terminal.cols; column += 1) {
    const cell = line?.getCell(column);
    // Skip the second cell of a wide character, which has no content.
    if (!cell || cell.getWidth() === 0) continue;
    const looks = looksOf(cell);
    const text = cell.getChars() || ' ';
    const last = runs.at(-1);
    const goesOn = last && last.column + last.cells === column && isAlike(last, looks) && isNarrow(last.text + text);
    if (goesOn) {
      last.cells += cell.getWidth();
      last.text += text;
    } else runs.push({ ...looks, column, cells: cell.getWidth(), text });
  }
  return runs;
}

/**
 * Whether a text has the same width in every monospace font. Other text gets its own element, so it cannot shift the
 * rest.
 */
function isNarrow(text: string): boolean {
  return /^([\u0020-\u007e]*|─*)$/.test(text);
}

function isAlike(one: Looks, other: Looks): boolean {
  const isSame = one.foreground === other.foreground && one.background === other.background;
  return isSame && one.bold === other.bold && one.dim === other.dim && one.underline === other.underline;
}

function looksOf(cell: IBufferCell): Looks {
  const foreground = cell.isFgDefault() ? FOREGROUND : colourOf(cell.getFgColor(), cell.isFgRGB());
  const background = cell.isBgDefault() ? BACKGROUND : colourOf(cell.getBgColor(), cell.isBgRGB());
  const [front, behind] = cell.isInverse() ? [background, foreground] : [foreground, background];
  const styles = { bold: cell.isBold() !== 0, dim: cell.isDim() !== 0, underline: cell.isUnderline() !== 0 };
  return { foreground: front, background: behind, ...styles };
}

function colourOf(colour: number, isRgb: boolean): string {
  if (isRgb) return `#${colour.toString(16).padStart(6, '0')}`;
  if (colour < 16) return PALETTE[colour] ?? FOREGROUND;
  const grey = 8 + 10 * (colour - 232);
  const parts =
    colour < 232 ? [36, 6, 1].map((unit) => STEPS[Math.floor((colour - 16) / unit) % 6] ?? 0) : [grey, grey, grey];
  return `#${parts.map((part) => part.toString(16).padStart(2, '0')).join('')}`;
}

function drawn({ column, cells, text, foreground, background, bold, dim, underline }: Run): readonly string[] {
  const x = MARGIN + column * CELL_WIDTH;
  const y = MARGIN;
  const width = cells * CELL_WIDTH;
  const box =
    background === BACKGROUND
      ? []
      : [`<rect x="${fixed(x)}" y="${y}" width="${fixed(width)}" height="${CELL_HEIGHT}" fill="${background}"/>`];
  if (text.trim() === '') return box;
  // Trim the spaces at both ends and position the text explicitly, because SVG viewers disagree on whether they count.
  const before = text.length - text.trimStart().length;
  const after = text.length - text.trimEnd().length;
  const looks = `${bold ? ' style="font-weight:bold"' : ''}${dim ? ' opacity="0.6"' : ''}${underline ? ' text-decoration="underline"' : ''}`;
  const length = fixed(width - (before + after) * CELL_WIDTH);
  const place = `x="${fixed(x + before * CELL_WIDTH)}" y="${fixed(y + BASELINE)}" textLength="${length}"`;
  return [
    ...box,
    `<text ${place} lengthAdjust="spacingAndGlyphs" fill="${foreground}"${looks}>${escaped(text.trim())}</text>`,
  ];
}

function escaped(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;').replaceAll('"', '&quot;');
}

function fixed(value: number): string {
  return String(Number(value.toFixed(2)));
}
