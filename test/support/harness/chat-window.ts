/** Drives the real chat window on a pseudo-terminal, as a user would, and reads its screen. */
import { mkdirSync } from 'node:fs';
import path from 'node:path';
import { type IPty, spawn } from '@lydell/node-pty';
import type { Terminal } from '@xterm/headless';
import { BIN, PATIENCE_MS } from './constants';
import { openEmulator } from './emulator';

export const F2 = '\u001bOQ';

export interface ChatWindowOptions {
  /** The file of the cluster's configuration; undefined runs the demo. */
  readonly config: string | undefined;
  /** The folder for the user's key and unsent posts. */
  readonly folder: string;
  readonly nick: string;
  readonly flags?: readonly string[];
  readonly columns?: number;
  readonly rows?: number;
  /** A script that Node loads first. */
  readonly preload?: string;
  /** A script to run in place of `synod`. */
  readonly program?: string;
}

export class ChatWindow {
  readonly terminal: Terminal;
  private readonly pty: IPty;
  /** The exit status. */
  readonly end: Promise<number>;
  private hasEnded = false;
  private onChange: () => void = () => {};

  constructor({
    config,
    folder,
    nick,
    flags = [],
    columns = 80,
    rows = 24,
    preload,
    program = BIN,
  }: ChatWindowOptions) {
    const home = path.join(folder, `home-${nick}`);
    mkdirSync(home, { recursive: true });
    this.terminal = openEmulator({ cols: columns, rows });
    const before = preload ? ['--require', preload] : [];
    const command = config === undefined ? ['demo'] : ['chat', '--config', config];
    this.pty = spawn(process.execPath, [...before, program, ...command, '--nick', nick, ...flags], {
      cols: columns,
      rows,
      env: {
        PATH: process.env.PATH ?? '',
        HOME: home,
        TMPDIR: folder,
        TERM: 'xterm-256color',
        LANG: 'C.UTF-8',
        TZ: 'UTC',
        SYNOD_LOG: 'error',
      },
    });
    // Answer the query for the background colour, which the headless terminal does not do itself.
    this.terminal.parser.registerOscHandler(11, () => {
      if (!this.hasEnded) this.pty.write('\u001b]11;rgb:1616/1818/1d1d\u0007');
      return true;
    });
    this.pty.onData((data) => this.terminal.write(data, () => this.onChange()));
    this.end = new Promise((resolve) => {
      this.pty.onExit(({ exitCode }) => {
        this.hasEnded = true;
        resolve(exitCode);
      });
    });
  }

  write(keys: string): void {
    this.pty.write(keys);
  }

  resize(columns: number): void {
    this.terminal.resize(columns, this.terminal.rows);
    this.pty.resize(columns, this.terminal.rows);
  }

  /** Types a line and enters it. */
  say(line: string): void {
    this.write(`${line}\r`);
  }

  get text(): string {
    const { active } = this.terminal.buffer;
    return Array.from({ length: this.terminal.rows }, (_, row) =>
      (active.getLine(active.viewportY + row)?.translateToString(true) ?? '').trimEnd(),
    ).join('\n');
  }

  /** @returns the first group of the pattern, once the screen shows it */
  until(pattern: RegExp): Promise<string> {
    return new Promise((resolve, reject) => {
      const late = setTimeout(() => reject(new Error(`never saw ${pattern} on:\n${this.text}`)), PATIENCE_MS);
      this.onChange = () => {
        const match = pattern.exec(this.text);
        if (!match) return;
        clearTimeout(late);
        this.onChange = () => {};
        resolve(match[1] ?? match[0]);
      };
      this.onChange();
    });
  }

  /** @returns the ID of the window's server, as the cluster pane (F2) shows it */
  async server(): Promise<number> {
    this.write(F2);
    const server = await this.until(/server (\d) .*, you/);
    this.write(F2);
    await this.until(/^(?!.*─ Cluster)/s);
    return Number(server);
  }

  /** Quits with /quit, as a user would. @returns the exit status */
  async quit(): Promise<number> {
    this.say('\u0015/quit');
    return this.end;
  }

  /** Kills the process, if it still runs. */
  async dispose(): Promise<void> {
    if (!this.hasEnded) this.pty.kill('SIGKILL');
    await this.end;
    this.terminal.dispose();
  }
}
