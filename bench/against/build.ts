/** Another commit of this repository, built in a folder of its own. It stays there for the next time, until `npm ci`. */
import { type SpawnSyncOptions, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from 'node:fs';
import path from 'node:path';

export const ROOT = path.join(__dirname, '..', '..');
/** Below the packages of this checkout, so that a commit with the same packages finds them there. */
/** Not below node_modules: there the compiler cannot name the types of packages. */
const BUILDS = path.join(ROOT, 'dist-other');
const LOCK = 'package-lock.json';

/** @param commit its whole name @returns the folder @throws when it cannot be built */
export function built(commit: string): string {
  const folder = path.join(BUILDS, commit);
  if (existsSync(folder)) {
    installPackages(folder);
    return folder;
  }
  mkdirSync(BUILDS, { recursive: true });
  const next = mkdtempSync(`${folder}-`);
  try {
    const archive = run('git', ['archive', commit], { cwd: ROOT });
    run('tar', ['-x'], { cwd: next, input: archive });
    installPackages(next);
    run('npm', ['run', 'build', '--prefix', next], { cwd: next });
    renameSync(next, folder);
  } finally {
    rmSync(next, { recursive: true, force: true });
  }
  return folder;
}

/** Unless it has its own, or the same as this checkout. */
function installPackages(folder: string): void {
  const isSame = readFileSync(path.join(folder, LOCK)).equals(readFileSync(path.join(ROOT, LOCK)));
  if (isSame || existsSync(path.join(folder, 'node_modules'))) return;
  run('npm', ['ci', '--prefix', folder], { cwd: folder });
}

/** The whole name of a commit. @throws when there is none */
export function commitOf(revision: string): string {
  return run('git', ['rev-parse', '--verify', '--end-of-options', `${revision}^{commit}`], { cwd: ROOT })
    .toString()
    .trim();
}

/** @returns what it printed @throws with its last words when it fails */
function run(program: string, args: readonly string[], options: SpawnSyncOptions): Buffer {
  const { status, error, stdout, stderr } = spawnSync(program, args, { ...options, maxBuffer: 2 ** 30 });
  if (status === 0) return stdout as Buffer;
  const why = error?.message ?? `${stdout}${stderr}`.trim().split('\n').slice(-5).join('\n');
  throw new Error(`${program} ${args.join(' ')}: ${why}`);
}
