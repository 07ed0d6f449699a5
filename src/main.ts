/** The `synod` program: reads the command line, runs the command, and exits with its status. */

import { closeSync, fstatSync } from 'node:fs';
import { isatty } from 'node:tty';
import { CommanderError } from 'commander';
import { toExitError } from './cli/common/errors';
import { needsReader, outputFlushed } from './cli/common/output';
import { clearProgress } from './cli/common/progress';
import { commandLine } from './cli/program';
import { EXIT, ExitError } from './lib/exit';
import { announce, parseLogLevel } from './lib/log';

void main();

/** Runs the command and exits. No other file ends the process. */
async function main(): Promise<void> {
  process.once('uncaughtException', (error) => process.exit(report(error)));
  process.once('unhandledRejection', (error) => process.exit(report(error)));
  // When a command waits for something that can no longer happen, the event loop runs empty, and Node would exit with 0.
  process.once('beforeExit', () => process.exit(report(new Error('the command stopped before it had finished'))));
  process.once('exit', closeLostTerminals);
  process.stdout.on('error', endWithoutOutput);
  const status = await run().catch(report);
  // After a signal (status 128 + its number), exit without waiting for the output, because nobody may be reading it.
  if (status < 128) await outputFlushed();
  // A write error on standard output is reported asynchronously, so give it one turn of the event loop before exiting.
  await new Promise((resolve) => setImmediate(resolve));
  process.exit(status);
}

/** Closes standard streams whose terminal has hung up. Otherwise Node aborts at exit, when it fails to reset that terminal. */
function closeLostTerminals(): void {
  for (const descriptor of [0, 1, 2]) {
    try {
      if (fstatSync(descriptor).isCharacterDevice() && !isatty(descriptor)) closeSync(descriptor);
    } catch {}
  }
}

/** Runs the command. @returns its exit status */
async function run(): Promise<number> {
  const { SYNOD_LOG: level } = process.env;
  if (level && !parseLogLevel(level))
    throw new ExitError(EXIT.config, `SYNOD_LOG: found ${JSON.stringify(level)}, allowed: debug, info, warn, error`);
  let status: number = EXIT.ok;
  const program = commandLine((ended) => {
    status = ended;
  });
  await program.parseAsync(process.argv);
  return status;
}

/** Prints one line for each thing that went wrong, and the stack only with SYNOD_LOG=debug. @returns the exit status */
function report(error: unknown): number {
  if (error instanceof CommanderError) return error.exitCode === 0 ? EXIT.ok : EXIT.usage;
  clearProgress();
  const expected = toExitError(error);
  const message = expected?.message ?? `internal error: ${error instanceof Error ? error.message : String(error)}`;
  for (const line of message.split('\n')) announce('synod', 'error', line);
  if (process.env.SYNOD_LOG === 'debug' && error instanceof Error) announce('synod', 'debug', `${error.stack}`);
  return expected?.status ?? EXIT.invariant;
}

/** Exits after a write error on standard output. A closed pipe, as in `synod … | head`, is no failure. */
function endWithoutOutput(error: NodeJS.ErrnoException): void {
  if (error.code !== 'EPIPE')
    process.exit(report(new ExitError(EXIT.disk, `cannot write to standard output: ${error.message}`)));
  if (needsReader()) process.exit(EXIT.ok);
}
