/** An interactive shell on a pseudo-terminal, and what a person would see of it. */
import { type IPty, spawn } from '@lydell/node-pty';
import { openEmulator } from '../../support/harness/emulator';
import { allCellsOf } from './terminal';

const DEADLINE_MS = 20_000;

export class Shell {
  private readonly terminal = openEmulator({
    cols: 80,
    rows: 24,
    windowOptions: { pushTitle: true, popTitle: true },
  });
  private readonly pty: IPty;
  private hears: () => void = () => {};
  private ended = false;
  private readonly end: Promise<void>;
  private cursorIsShown = true;
  private title = '';
  /** The keyboard modes that are switched on. They are tracked here, because the headless terminal does not implement them. */
  private readonly keyModes: string[] = [];
  /** How often the terminal has switched between its normal and its alternate screen. */
  screenSwitches = 0;

  constructor(env: Readonly<Record<string, string>> = {}) {
    this.pty = spawn('bash', ['--norc', '--noprofile', '-i'], {
      cols: 80,
      rows: 24,
      env: {
        PATH: process.env.PATH ?? '',
        HOME: '/',
        XDG_DATA_HOME: process.env.XDG_DATA_HOME ?? '',
        XDG_STATE_HOME: process.env.XDG_STATE_HOME ?? '',
        PS1: 'prompt$ ',
        TERM: 'xterm-256color',
        LANG: 'C.UTF-8',
        ...env,
      },
    });
    // The headless terminal does not tell whether its cursor is shown.
    for (const [final, isShown] of [
      ['h', true],
      ['l', false],
    ] as const) {
      this.terminal.parser.registerCsiHandler({ prefix: '?', final }, (params) => {
        if (params.includes(25)) this.cursorIsShown = isShown;
        return false;
      });
    }
    const track = (prefix: string, final: string, mode: string, isOn: (first: unknown) => boolean | undefined) =>
      this.terminal.parser.registerCsiHandler({ prefix, final }, ([first, second]) => {
        const on = isOn(final === 'm' ? second : first);
        if (on) this.keyModes.push(mode);
        else if (on === false && this.keyModes.includes(mode)) this.keyModes.splice(this.keyModes.indexOf(mode), 1);
        return false;
      });
    // The kitty keyboard mode is kept separately for the normal and the alternate screen. The chat may change it only on the alternate one.
    track('>', 'u', 'kitty', () => this.isAlternate);
    track('<', 'u', 'kitty', () => !this.isAlternate);
    track('>', 'm', 'modifyOtherKeys', (level) => level === 1);
    track('?', 'h', 'altSendsEscape', (mode) => (mode === 1036 ? true : undefined));
    track('?', 'r', 'altSendsEscape', (mode) => (mode === 1036 ? false : undefined));
    this.terminal.onTitleChange((title) => {
      this.title = title;
    });
    this.terminal.buffer.onBufferChange(() => {
      this.screenSwitches += 1;
    });
    this.end = new Promise((resolve) => {
      this.pty.onExit(() => {
        this.ended = true;
        resolve();
      });
    });
    this.pty.onData((data) => this.terminal.write(data, () => this.hears()));
  }

  write(keys: string): void {
    this.pty.write(keys);
  }

  get text(): string {
    const { active } = this.terminal.buffer;
    return Array.from({ length: this.terminal.rows }, (_, row) =>
      (active.getLine(active.viewportY + row)?.translateToString(true) ?? '').trimEnd(),
    ).join('\n');
  }

  /** The text and style of every cell. */
  get cells(): readonly (readonly string[])[] {
    return allCellsOf(this.terminal);
  }

  /** Whether the alternate screen buffer is active. */
  get isAlternate(): boolean {
    return this.terminal.buffer.active.type === 'alternate';
  }

  /** The terminal modes that a program must restore. */
  get state() {
    return {
      keys: [...this.keyModes, ...(this.terminal.modes.applicationKeypadMode ? ['keypad'] : [])],
      mouse: this.terminal.modes.mouseTrackingMode !== 'none',
      focus: this.terminal.modes.sendFocusMode,
      title: this.title,
      alternate: this.isAlternate,
      paste: this.terminal.modes.bracketedPasteMode,
      cursor: this.cursorIsShown,
    };
  }

  /** @returns the first group of the pattern, once the screen shows it */
  until(pattern: RegExp, alternate: boolean): Promise<string> {
    return new Promise((resolve, reject) => {
      const late = setTimeout(
        () => reject(new Error(`never saw ${pattern} (alternate: ${alternate}) on:\n${this.text}`)),
        DEADLINE_MS,
      );
      this.hears = () => {
        const match = pattern.exec(this.text);
        if (!match || this.isAlternate !== alternate) return;
        clearTimeout(late);
        this.hears = () => {};
        resolve(match[1] ?? '');
      };
      this.hears();
    });
  }

  resize(columns: number, rows: number): void {
    this.terminal.resize(columns, rows);
    this.pty.resize(columns, rows);
  }

  /** Closes the pseudo-terminal, as when the user closes the terminal's window. */
  close(): void {
    this.pty.kill('SIGHUP');
  }

  /** Kills the shell, if it still runs. */
  async dispose(): Promise<void> {
    if (!this.ended) this.pty.kill('SIGKILL');
    await this.end;
    this.terminal.dispose();
  }
}
