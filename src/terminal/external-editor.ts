/** Edits a draft in $VISUAL or $EDITOR, through a file that only the user can read. The caller must release the terminal first. */
import { type ChildProcess, spawn } from 'node:child_process';
import { createReadStream, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { buffer } from 'node:stream/consumers';
import { decodeText } from '../lib/user-text';
import type { EditedDraft } from './on-key';
import { MAX_DRAFT_UNITS } from './state/draft';
import { draftInFile } from './state/editor';

/** How long the external editor may take to restore the terminal after SIGTERM, before it is killed. */
const GRACE_MS = 500;
/** Ctrl-C sends SIGINT to both the editor and this process. This is the longest expected delay between the two signals. */
const SAME_SIGNAL_MS = 100;
/** The largest edited file: up to three bytes for each UTF-16 unit, and five for a byte order mark and a final CRLF. */
const MAX_FILE_BYTES = 3 * MAX_DRAFT_UNITS + 5;
const TOO_LONG = `the text is too long: a message has at most ${MAX_DRAFT_UNITS} characters`;

export type EditedText = Pick<EditedDraft, 'text' | 'problem'>;

export class ExternalEditor {
  private child: ChildProcess | undefined;
  private folder: string | undefined;
  private ended: Promise<string> = Promise.resolve('');

  constructor(private readonly env: NodeJS.ProcessEnv) {}

  /** Whether the external editor is running, and so is in control of the terminal. */
  get isRunning(): boolean {
    return this.child !== undefined;
  }

  /**
   * Opens `text` in the external editor, waits until the editor exits, and returns the edited text. The temporary file
   * is deleted, unless its text is too long or not UTF-8. This never rejects: errors are part of the result.
   */
  async edit(text: string): Promise<EditedText> {
    const command = this.env.VISUAL || this.env.EDITOR;
    if (!command) return failed('no editor is set: set $VISUAL or $EDITOR');
    try {
      // The file gets a folder of its own, because editors write swap and backup files beside it.
      this.folder = mkdtempSync(path.join(tmpdir(), 'synod-draft-'));
      const file = path.join(this.folder, 'message.txt');
      writeFileSync(file, text, { mode: 0o600, flag: 'wx' });
      const problem = await this.run(command, file);
      if (problem !== '') return failed(`${command}: ${problem}`);
      // `end` is inclusive, so this reads one byte more than the limit, which reveals a file that is too long.
      const bytes = await buffer(createReadStream(file, { end: MAX_FILE_BYTES }));
      if (bytes.length > MAX_FILE_BYTES) return this.refuse(file, TOO_LONG);
      const saved = decodeText(bytes);
      if (saved === undefined) return this.refuse(file, 'the text is not UTF-8: set your editor to save UTF-8');
      const edited = draftInFile(saved);
      return edited.length <= MAX_DRAFT_UNITS ? { text: edited, problem: '' } : this.refuse(file, TOO_LONG);
    } catch (error) {
      return failed((error as Error).message);
    } finally {
      this.remove();
    }
  }

  /** Stops the external editor with SIGTERM, or with SIGKILL if it does not exit in time, to free the terminal. */
  async end(): Promise<void> {
    const { child } = this;
    if (!child) return;
    child.kill('SIGTERM');
    const late = setTimeout(() => child.kill('SIGKILL'), GRACE_MS);
    await this.ended;
    clearTimeout(late);
  }

  /** Kills the editor and deletes its file, because this process is about to end. */
  dispose(): void {
    this.child?.kill('SIGKILL');
    this.remove();
  }

  /** Refuses an edited text, and keeps its file, so that the user's work is not lost. */
  private refuse(file: string, why: string): EditedText {
    this.folder = undefined;
    return failed(`${why}; it is in ${file}`);
  }

  /** Runs the editor command on a file until it exits. @returns an error message; '' on success */
  private run(command: string, file: string): Promise<string> {
    // By convention $EDITOR is a shell command, so run it with sh. `exec` lets signals reach the editor itself.
    const child = spawn('/bin/sh', ['-c', `exec env ${command} "$1"`, 'sh', file], { env: this.env, stdio: 'inherit' });
    this.child = child;
    this.ended = new Promise((resolve) => {
      const settle = (problem: string) => {
        this.child = undefined;
        resolve(problem);
      };
      child.on('error', ({ message }) => settle(message));
      child.on('exit', (status, signal) => {
        const problem = status === 0 ? '' : `ended with ${signal ?? `status ${status}`}`;
        // Ctrl-C may kill the editor before this process gets its own SIGINT. Wait for it here, so that it does not close the chat.
        if (signal) setTimeout(settle, SAME_SIGNAL_MS, problem);
        else settle(problem);
      });
    });
    return this.ended;
  }

  private remove(): void {
    if (this.folder !== undefined) rmSync(this.folder, { recursive: true, force: true });
    this.folder = undefined;
  }
}

function failed(problem: string): EditedText {
  return { text: undefined, problem: `${problem}; the draft is unchanged` };
}
