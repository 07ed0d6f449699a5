/**
 * Inspects other processes: whether they still run, their parents and their process groups.
 *
 * A process writes a mark (an identifier) into its files, so that others can check later whether it still runs. Hosts and
 * containers may share a home folder, and a PID is unique only within one boot and one PID namespace, so the mark includes both.
 * It omits the host name, which may change at any time.
 */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, readlinkSync } from 'node:fs';
import path from 'node:path';
import { attempt } from './attempt';
import { shellWord } from './format';
import { ROOT } from './version';

/** A string that identifies a local process even if its PID is reused: a hash of boot and namespace, the PID, the start time. */
export function processMark(pid: number): string {
  return `${pidSpace()}-${pid}-${startOf(pid)}`;
}

/** Whether the process that a `processMark` identifies still runs; `unknown` if it is on another host or in another container. */
export function stateOfProcess(mark: string): 'runs' | 'gone' | 'unknown' {
  const [, where, number, start] = /^([0-9a-f]+)-([1-9]\d*)-(\d+)$/.exec(mark) ?? [];
  if (number === undefined) return 'gone';
  if (where !== pidSpace()) return 'unknown';
  const pid = Number(number);
  return isAlive(pid) && String(startOf(pid)) === start ? 'runs' : 'gone';
}

/** Whether any user's process has this id. */
export function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM';
  }
}

/** The parent and the process group of a process; both 0 if /proc does not provide them. */
export function groupOf(pid: number): {
  readonly parent: number;
  readonly group: number;
  /** True if the process has a terminal on which another process group is in the foreground. */
  readonly isInBackground: boolean;
} {
  const [, parent = 0, group = 0, , terminal = 0, foreground = 0] = statOf(pid).map(Number);
  return { parent, group, isInBackground: terminal !== 0 && foreground !== group };
}

/** All running processes, with their parents. `start` distinguishes a process from a later one that reuses its PID. */
export function allProcesses(): readonly { readonly pid: number; readonly parent: number; readonly start: number }[] {
  const rows =
    startOf(process.pid) > 0
      ? readdirSync('/proc')
          .filter((name) => /^\d+$/.test(name))
          .map((pid) => [pid, ...statOf(Number(pid))])
      : execFileSync('ps', ['-A', '-o', 'pid=', '-o', 'stat=', '-o', 'ppid='], { encoding: 'latin1' })
          .split('\n')
          .map((line) => line.trim().split(/\s+/));
  return rows
    .filter(([, state]) => state && !state.startsWith('Z'))
    .map((row) => ({ pid: Number(row[0]), parent: Number(row[2]), start: Number(row[20] ?? 0) }));
}

/** Whether a process was started with this environment variable; false if /proc does not provide its environment. */
export function hasVariable(pid: number, name: string): boolean {
  return `\0${attempt(() => readFileSync(`/proc/${pid}/environ`, 'latin1')) ?? ''}`.includes(`\0${name}=`);
}

let ownSpace: string | undefined;

/** A hash of the boot ID and the PID namespace. On systems without /proc it is a constant. */
function pidSpace(): string {
  ownSpace ??= createHash('sha256')
    .update(attempt(() => readFileSync('/proc/sys/kernel/random/boot_id', 'latin1')) ?? '')
    .update(attempt(() => readlinkSync('/proc/self/ns/pid')) ?? '')
    .digest('hex')
    .slice(0, 12);
  return ownSpace;
}

/** When a process started, in clock ticks since boot; 0 if /proc does not provide it. */
function startOf(pid: number): number {
  return Number(statOf(pid)[19] ?? 0);
}

/** The fields of /proc/PID/stat from the process state on (proc(5)). */
function statOf(pid: number): readonly string[] {
  const stat = attempt(() => readFileSync(`/proc/${pid}/stat`, 'latin1')) ?? '';
  // The second field is the program's name in brackets, which may contain anything.
  return stat.slice(stat.lastIndexOf(')') + 2).split(' ');
}

/**
 * The command that users should type to run this program, for use in hints. It is `npx synod` only if that would run
 * this installation, and not download an unrelated package of that name.
 */
export function ownName(): string {
  const program = process.argv[1] ?? '';
  if (process.env.npm_command) return 'npx synod';
  if (path.basename(program) === 'synod') return 'synod';
  return existsSync(path.join(ROOT, 'src/main.ts')) ? 'npx synod' : shellWord(program);
}
