/** Shows the progress of a long command on one terminal line, which is cleared before the next message and at exit. */

const CLEAR = '\r\x1b[K';
let isShown = false;

export function showProgress(text: string): void {
  if (!process.stderr.isTTY || process.env.TERM === 'dumb') return;
  process.stderr.write(`${CLEAR}${text.slice(0, (process.stderr.columns || 80) - 1)}`);
  isShown = true;
}

export function clearProgress(): void {
  if (isShown) process.stderr.write(CLEAR);
  isShown = false;
}
