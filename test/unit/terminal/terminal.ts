/** A terminal in memory: what is written to its stream ends up on a screen that can be read cell by cell. */
import { Writable } from 'node:stream';
import type { Terminal } from '@xterm/headless';
import type { Size } from '../../../src/terminal/state/state';
import { openEmulator } from '../../support/harness/emulator';

/** A TTY stream with the terminal's size. */
class Output extends Writable {
  readonly isTTY = true;
  constructor(
    private readonly terminal: Terminal,
    public columns: number,
    public rows: number,
  ) {
    super();
  }

  override _write(chunk: Buffer, _: BufferEncoding, done: () => void): void {
    this.terminal.write(chunk, done);
  }
}

export class Screen {
  readonly terminal: Terminal;
  readonly output: Output;

  constructor({ columns, rows }: Size) {
    this.terminal = openEmulator({ cols: columns, rows });
    this.output = new Output(this.terminal, columns, rows);
  }

  resize({ columns, rows }: Size): void {
    this.terminal.resize(columns, rows);
    Object.assign(this.output, { columns, rows });
    this.output.emit('resize');
  }

  /** Waits until all output is on the screen. */
  async settled(): Promise<void> {
    await new Promise<void>((resolve) => this.output.write('', () => this.terminal.write('', resolve)));
  }

  /** The screen as text, without blanks at the ends of its lines. */
  async lines(): Promise<readonly string[]> {
    await this.settled();
    const { active } = this.terminal.buffer;
    return Array.from({ length: this.terminal.rows }, (_, row) =>
      (active.getLine(active.viewportY + row)?.translateToString(true) ?? '').trimEnd(),
    );
  }

  /** Every cell of a line: its text, and how it looks. */
  async cells(row: number): Promise<readonly string[]> {
    await this.settled();
    return cellsOf(this.terminal, row);
  }

  /** Like `cells`, for all lines. */
  async allCells(): Promise<readonly (readonly string[])[]> {
    await this.settled();
    return allCellsOf(this.terminal);
  }
}

/** Every cell of all lines. */
export function allCellsOf(terminal: Terminal): readonly (readonly string[])[] {
  return Array.from({ length: terminal.rows }, (_, row) => cellsOf(terminal, row));
}

/**
 * The style of a cell without colours or attributes. Most cells have it, and some tests read millions of cells, so it is built
 * only once.
 */
const PLAIN = '-1 -1 0 0 0';
const PLAIN_BLANK = `  ${PLAIN}`;

function cellsOf({ buffer: { active }, cols }: Terminal, row: number): readonly string[] {
  const line = active.getLine(active.viewportY + row);
  const reused = active.getNullCell();
  const cells: string[] = [];
  for (let column = 0; column < cols; column += 1) {
    const cell = line?.getCell(column, reused);
    // A cell nobody wrote to and a blank look the same.
    const text = cell?.getChars() || ' ';
    if (!cell || cell.isAttributeDefault()) cells.push(text === ' ' ? PLAIN_BLANK : `${text} ${PLAIN}`);
    else
      cells.push(
        `${text} ${cell.getFgColor()} ${cell.getBgColor()} ${cell.isBold()} ${cell.isInverse()} ${cell.isDim()}`,
      );
  }
  return cells;
}
