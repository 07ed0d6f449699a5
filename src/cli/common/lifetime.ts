/**
 * How a long-running command ends: by a signal, by a failure, by using too much memory, or because the process that
 * started it is gone.
 */

import { closeSync, openSync } from 'node:fs';
import { constants } from 'node:os';
import path from 'node:path';
import type { ProcessLimits } from '../../config/limits';
import { attempt } from '../../lib/attempt';
import { ENDING_SIGNALS, EXIT, ExitError } from '../../lib/exit';
import { groupOf, hasVariable } from '../../lib/processes';

const MIB = 1024 * 1024;
/**
 * The memory limit includes an allowance for each client. When clients disconnect, the total allowance shrinks only by this
 * factor at each check, because ZeroMQ is slow to free their memory.
 */
const LEFT_CLIENTS_SHARE = 0.999;

/** A started server, balancer or gateway. */
export interface Running {
  /** Resolves with the error if the service fails. */
  readonly failed: Promise<Error>;
  /** How many clients are connected. ZeroMQ needs memory for each of them. */
  readonly clients?: () => number;
  /** Called at SIGHUP. */
  readonly reload?: () => void;
  close(): Promise<void>;
}

/**
 * Runs a service until it fails or a signal arrives. A signal closes it; a second signal ends the process at once. If the memory
 * limit is exceeded, the service is not closed, because flushing its queues could need even more memory.
 * @param starting the service, possibly still starting. Signal handlers are installed at once, because PID 1 in a container
 * receives only signals that it handles
 * @returns the exit status: 128 + the signal's number
 * @throws the failure
 */
export async function untilSignal(starting: Running | Promise<Running>, limits: ProcessLimits): Promise<number> {
  let reload: Running['reload'];
  const signal = Promise.withResolvers<EndingSignal>();
  const onSignal = (name: EndingSignal) => {
    wasSignalled = true;
    stopListening();
    signal.resolve(name);
  };
  const stopListening = onServiceSignal(onSignal, () => reload?.());
  let memoryTimer: NodeJS.Timeout | undefined;
  try {
    const running = await Promise.race([starting, signal.promise]);
    if (typeof running === 'string') return signalStatus(running);
    reload = running.reload;
    const tooMuchMemory = Promise.withResolvers<ExitError>();
    memoryTimer = watchMemory(limits, tooMuchMemory.resolve, running.clients);
    const ending = await Promise.race([signal.promise, running.failed, tooMuchMemory.promise]);
    if (typeof ending !== 'string') throw ending;
    await running.close();
    return signalStatus(ending);
  } finally {
    stopListening();
    clearInterval(memoryTimer);
  }
}

/** The exit status of a process that `signal` has ended, as a shell reports it. */
export function signalStatus(signal: NodeJS.Signals): number {
  return 128 + constants.signals[signal];
}

let wasSignalled = false;

/** Whether this process has received a shutdown signal. */
export function isEnding(): boolean {
  return wasSignalled;
}

/** Calls `onExceeded` when this process's native memory, which is mostly ZeroMQ's, exceeds the limit. */
function watchMemory(
  { nativeBytes, clientBytes, memoryCheckMs }: ProcessLimits,
  onExceeded: (error: ExitError) => void,
  clients: () => number = () => 0,
): NodeJS.Timeout {
  let counted = 0;
  return setInterval(() => {
    counted = Math.max(clients(), counted * LEFT_CLIENTS_SHARE);
    // The usage cannot be read while the process is out of file descriptors.
    const usage = attempt(() => process.memoryUsage());
    const native = usage ? usage.rss - usage.heapTotal - usage.external : 0;
    if (native <= nativeBytes + clientBytes * counted) return;
    const megabytes = Math.round(native / MIB);
    const text = `ZeroMQ uses ${megabytes} MiB, far more than it should: exiting so that this process can be restarted`;
    onExceeded(new ExitError(EXIT.memory, text));
  }, memoryCheckMs).unref();
}

// ---- signals, and detecting that the parent process is gone --------------------------------------------------------

/** node-foreman and Ruby's foreman set one of these variables for the processes that they start. */
const FOREMAN_VARIABLES = ['FOREMAN_WORKER_NAME', 'PS'];
/** How often to check whether foreman still runs, milliseconds. */
const FOREMAN_CHECK_MS = 500;
/** How long to wait after SIGHUP before testing whether the terminal has closed. The signal can arrive before it closes. */
const HANG_UP_MS = 250;

/** A signal that asks a process to end. */
export type EndingSignal = (typeof ENDING_SIGNALS)[number];

/**
 * Calls `act` for each shutdown signal. SIGHUP (the terminal closed) is ignored if the process was started in the background or
 * with nohup. That must be checked here, because Node undoes nohup's ignoring of SIGHUP.
 */
export function onEndingSignal(act: (signal: EndingSignal) => void): void {
  const isBound = needsTerminal();
  onSignals((signal) => {
    if (signal !== 'SIGHUP' || isBound) act(signal);
  });
}

/** Like `onEndingSignal`, for a service: SIGHUP calls `reload`, as in other daemons, unless the service's terminal has closed. */
export function onServiceSignal(end: (signal: EndingSignal) => void, reload: () => void): () => void {
  const isBound = needsTerminal() && hasTerminal();
  let timer: NodeJS.Timeout | undefined;
  const stopListening = onSignals((signal) => {
    clearTimeout(timer);
    if (signal !== 'SIGHUP') end(signal);
    else if (!isBound) reload();
    else timer = setTimeout(() => (hasTerminal() ? reload() : end(signal)), HANG_UP_MS);
  });
  return () => {
    clearTimeout(timer);
    stopListening();
  };
}

function needsTerminal(): boolean {
  return !isNohup(process.env) && !groupOf(process.pid).isInBackground;
}

export function hasTerminal(): boolean {
  try {
    closeSync(openSync('/dev/tty', 'r'));
    return true;
  } catch (error) {
    // EMFILE (out of file descriptors) says nothing about the terminal, so assume that it still exists.
    return (error as NodeJS.ErrnoException).code === 'EMFILE';
  }
}

function onSignals(listener: (signal: EndingSignal) => void): () => void {
  for (const signal of ENDING_SIGNALS) process.on(signal, listener);
  return () => {
    for (const signal of ENDING_SIGNALS) process.off(signal, listener);
  };
}

/** Detects nohup by the variable `_`, which shells set to the program that they start. */
function isNohup({ _: program = '' }: NodeJS.ProcessEnv): boolean {
  return path.basename(program) === 'nohup';
}

/**
 * The variable that foreman has set for this process; undefined if foreman has not started it. A process that leads its
 * own process group was not started by foreman, even if it has foreman's variables.
 */
export function foremanVariable(): string | undefined {
  const variable = FOREMAN_VARIABLES.find((name) => process.env[name] !== undefined);
  return variable === undefined || groupOf(process.pid).group === process.pid ? undefined : variable;
}

/** Calls `act` when the foreman that started this process is gone. A killed foreman does not stop its processes. */
export function onForemanGone(act: () => void): void {
  const variable = foremanVariable();
  if (variable === undefined) return;
  const parent = process.ppid;
  const check = () => {
    if (process.ppid === parent && isForemanThere(variable)) return;
    clearInterval(timer);
    act();
  };
  const timer = setInterval(check, FOREMAN_CHECK_MS);
  timer.unref();
  check();
}

/**
 * Whether foreman is still among this process's ancestors in its process group. An ancestor is taken to be foreman if it leads
 * the group, or lacks the environment `variable` that foreman sets for its children. Watching the parent is not enough: it may be
 * a shell, and foreman may have exited before this process started.
 */
function isForemanThere(variable: string): boolean {
  const { group } = groupOf(process.pid);
  for (let pid = process.ppid; groupOf(pid).group === group; pid = groupOf(pid).parent) {
    if (pid === group || !hasVariable(pid, variable)) return true;
  }
  return false;
}
