/** One line in a terminal that says what a long command is doing. It disappears with the next message, and at the end. */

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
