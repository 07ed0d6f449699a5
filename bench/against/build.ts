/** Builds another commit of this repository, with that commit's own npm dependencies. The build is kept for later benchmark runs. */
import { type SpawnSyncOptions, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import path from 'node:path';

export const ROOT = path.join(__dirname, '..', '..');
/** Where builds of other commits are kept. The folder must not be inside node_modules, where compiling them fails on package types. */
const BUILDS = path.join(ROOT, 'dist-other');

/** Builds the commit with this full hash, unless that was done before. @returns the build's folder @throws if the build fails */
export function built(commit: string): string {
  const folder = path.join(BUILDS, commit);
  if (existsSync(folder)) return folder;
  mkdirSync(BUILDS, { recursive: true });
  const next = mkdtempSync(`${folder}-`);
  try {
    const archive = run('git', ['archive', commit], { cwd: ROOT });
    run('tar', ['-x'], { cwd: next, input: archive });
    run('npm', ['ci', '--prefix', next], { cwd: next });
    run('npm', ['run', 'build', '--prefix', next], { cwd: next });
    renameSync(next, folder);
  } finally {
    rmSync(next, { recursive: true, force: true });
  }
  return folder;
}

/** Resolves a Git revision to the full hash of its commit. @throws if there is no such commit */
export function commitOf(revision: string): string {
  return run('git', ['rev-parse', '--verify', '--end-of-options', `${revision}^{commit}`], { cwd: ROOT })
    .toString()
    .trim();
}

/** Runs a program. @returns its output @throws with the end of its output if it fails */
function run(program: string, args: readonly string[], options: SpawnSyncOptions): Buffer {
  const { status, error, stdout, stderr } = spawnSync(program, args, { ...options, maxBuffer: 2 ** 30 });
  if (status === 0) return stdout as Buffer;
  const why = error?.message ?? `${stdout}${stderr}`.trim().split('\n').slice(-5).join('\n');
  throw new Error(`${program} ${args.join(' ')}: ${why}`);
}
