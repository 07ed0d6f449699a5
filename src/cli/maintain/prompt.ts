/** Interactive prompts at a terminal. They go to standard error, so that standard output has only results. */
import { createInterface } from 'node:readline/promises';
import { EXIT, ExitError } from '../../lib/exit';
import { usageError } from '../common/errors';

/** Asks the user a question at the terminal. @returns the answer in lower case; '' after Ctrl-C or Ctrl-D */
export async function prompt(text: string): Promise<string> {
  const lines = createInterface({ input: process.stdin, output: process.stderr });
  const closed = new Promise<string>((resolve) => lines.once('close', () => resolve('')));
  const answer = await Promise.race([lines.question(text).catch(() => ''), closed]);
  lines.close();
  return answer.trim().toLowerCase();
}

/**
 * Asks the user to confirm a destructive command.
 * @param what a description of what the command would do
 * @throws ExitError unless the user types "yes"
 */
export async function confirm(what: string): Promise<void> {
  if (!process.stdin.isTTY) throw usageError(`${what}; add --yes to do that`);
  if ((await prompt(`${what}. Type yes to do that: `)) !== 'yes')
    throw new ExitError(EXIT.failure, 'cancelled; nothing was changed');
}
