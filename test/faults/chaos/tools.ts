/** Detects the tools that chaos runs need, and has helpers for running programs and for waiting. */
import { execFile, spawnSync } from 'node:child_process';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { findProgram } from '../../support/harness/browser';

/** The options with which `unshare` runs a program in private namespaces, so that it can leave no process, device or mount behind. */
export const OWN_NAMESPACES = ['--net', '--mount', '--pid', '--mount-proc', '--kill-child'];

/** A timeout that is generous enough for a busy machine. */
export const PATIENCE_S = 120;

/** Why each tool is unavailable here; undefined if it is available. */
export type Lacks = Readonly<Record<'namespaces' | 'badlink' | 'porcupine', string | undefined>>;

function inNamespaces(script: string): string | undefined {
  return failureOf('unshare', [...OWN_NAMESPACES, 'sh', '-ec', script]);
}

/** Why hosts cannot have network namespaces on this machine; undefined if they can. */
export function whyNoNamespaces(): string | undefined {
  const trial = `mount -t tmpfs run /run; ip netns add one; ip link add name one type veth; ip rule add blackhole
    echo 1 >/proc/sys/net/ipv4/ip_forward`;
  return process.getuid?.() === 0 ? inNamespaces(trial) : 'it needs root';
}

/** Checks which tools work on this machine, and builds the Go programs into the folder. */
export function prepareTools(folder: string): Lacks {
  const namespaces = whyNoNamespaces();
  return {
    namespaces,
    badlink: namespaces ?? inNamespaces('ip tuntap add mode tun') ?? buildGo('badlink', folder),
    porcupine: buildGo('porcupine', folder),
  };
}

/** Builds a Go program. @returns the reason if that failed */
export function buildGo(name: string, folder: string): string | undefined {
  return failureOf('go', ['build', '-buildvcs=false', '-o', path.join(folder, name), `./${name}`]);
}

function failureOf(program: string, args: readonly string[]): string | undefined {
  if (!findProgram(program)) return `${program} is not installed`;
  const { status, stderr, error } = spawnSync(program, args, { cwd: __dirname, timeout: 1000 * PATIENCE_S });
  return status === 0 ? undefined : `${program} failed: ${error?.message ?? `${stderr}`.trim().split('\n').at(-1)}`;
}

/** Runs a program. @returns its output @throws Error with its output, unless it exits with 0 */
export async function run(program: string, args: readonly string[], input = ''): Promise<string> {
  const running = promisify(execFile)(program, args, { maxBuffer: Number.POSITIVE_INFINITY });
  running.child.stdin?.on('error', () => {}).end(input); // Ignore a broken pipe: the exit status reports the failure.
  const { stdout } = await running.catch((error) => {
    throw new Error(`${error.message}${error.stdout.slice(-2000)}`.trim());
  });
  return stdout.trim();
}

/** Polls until `wrong` lists no problems. @throws Error with the remaining problems after a timeout */
export async function untilNone(wrong: () => readonly string[]): Promise<void> {
  const deadlineMs = performance.now() + 1000 * PATIENCE_S;
  while (wrong().length > 0) {
    if (performance.now() > deadlineMs) throw new Error(`after ${PATIENCE_S} s: ${wrong().join('; ')}`);
    await sleep(50);
  }
}
