/** The resource usage of processes, as Linux reports it. */
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { cpus } from 'node:os';

/** The CPU time of all threads of a process, in milliseconds. The kernel counts in hundredths of a second. */
export function cpuMsOf(pid: number): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]?.split(' ') ?? [];
  return 10 * (Number(fields[11]) + Number(fields[12]));
}

/** The CPU time that the hypervisor has taken from this virtual machine so far ("steal"), in milliseconds per core. */
export function stolenMs(): number {
  const total = readFileSync('/proc/stat', 'utf8').split(/\s+/);
  return (10 * Number(total[8])) / cpus().length;
}

/** Resident memory, megabytes. */
export function residentMbOf(pid: number): number {
  const kilobytes = /VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1];
  return Number(kilobytes ?? 0) / 1024;
}

/**
 * The bytes that all processes have written so far to the disk that holds this folder; NaN if the kernel does not report it. The kernel's
 * per-process figure is far too high: from 6.16 on, it counts up to 2 MiB for each small write to an existing file.
 */
export function writtenBytesOn(folder: string): number {
  const { dev } = statSync(folder);
  const major = (dev >> 8) & 0xfff;
  const minor = (dev & 0xff) | ((dev >> 12) & 0xfff00);
  try {
    const sectors = readFileSync(`/sys/dev/block/${major}:${minor}/stat`, 'utf8').trim().split(/\s+/)[6];
    return 512 * Number(sectors);
  } catch {
    return Number.NaN;
  }
}

/** Resident memory, with shared pages divided among the processes that share them (PSS). */
export function proportionalMbOf(pid: number): number {
  return Number(/^Pss:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8'))?.[1] ?? 0) / 1024;
}

/** A process, its children, their children, and so on. */
export function familyOf(pid: number): readonly number[] {
  const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ').filter(Boolean);
  return [pid, ...children.flatMap((child) => familyOf(Number(child)))];
}

/** The bytes that a process has passed to `write` so far. This excludes what ZeroMQ sends, and the file system's overhead. */
export function writtenBytesOf(pid: number): number {
  return Number(/^wchar: (\d+)/m.exec(readFileSync(`/proc/${pid}/io`, 'utf8'))?.[1]);
}

/** Whether a thread of the process is running, or waiting for a processor or the disk. */
export function isBusy(pid: number): boolean {
  return readdirSync(`/proc/${pid}/task`).some((thread) => {
    try {
      return /\) [RD] /.test(readFileSync(`/proc/${pid}/task/${thread}/stat`, 'utf8'));
    } catch {
      return false; // The thread has just ended.
    }
  });
}

/** The disk usage of a folder, in megabytes. */
export function sizeMbOf(folder: string): number {
  return Number(execFileSync('du', ['-sk', folder]).toString().split('\t')[0]) / 1024;
}
