/** The resource usage of processes, as Linux reports it. */
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { cpus } from 'node:os';

/** Processor time of all its threads, milliseconds; the kernel counts hundredths of a second. */
export function cpuMsOf(pid: number): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]?.split(' ') ?? [];
  return 10 * (Number(fields[11]) + Number(fields[12]));
}

/** Processor time that the host of this virtual machine has kept from it so far ("steal"), milliseconds for each core. */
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
 * Bytes that were written so far to the disk on which a folder lies, by all processes; NaN where the kernel does not say.
 * What it says of each process is many times too much: kernels from 6.16 on count up to 2 MiB for each small write into a
 * file that was written before.
 */
export function writtenBytesOn(folder: string): number {
  const { dev } = statSync(folder);
  const [major, minor] = [(dev >> 8) & 0xfff, (dev & 0xff) | ((dev >> 12) & 0xfff00)];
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

/** Bytes that a process has passed to `write` so far. What ZeroMQ sends does not count, nor what the file system adds. */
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

/** What a folder takes on the disk, megabytes. */
export function sizeMbOf(folder: string): number {
  return Number(execFileSync('du', ['-sk', folder]).toString().split('\t')[0]) / 1024;
}
