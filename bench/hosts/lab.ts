/**
 * Checks that this machine has the required tools, and runs a measurement in new Linux namespaces, where it can build the simulated network
 * of `network.ts`.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdirSync } from 'node:fs';
import path from 'node:path';
import { buildGo, OWN_NAMESPACES } from '../../test/faults/chaos/tools';
import { CHROMIUM, findProgram } from '../../test/support/harness/browser';
import { temporaryFolder } from '../lib/folders';
import { FIREFOX } from './browsers';

/** The programs that the measurement needs, each with the Debian package that provides it. */
const PROGRAMS = {
  unshare: 'util-linux',
  ip: 'iproute2',
  nft: 'nftables',
  openssl: 'openssl',
  certutil: 'libnss3-tools',
  curl: 'curl',
  caddy: 'caddy',
  pebble: 'pebble',
};

/** Checks this machine, and creates a temporary folder for one measurement. @returns the folder @throws Error that names what is missing */
export function prepareLab(needs: Readonly<Record<'chromium' | 'firefox' | 'delays', boolean>>): string {
  if (process.getuid?.() !== 0) throw new Error('network namespaces need root; run it with sudo');
  const missing = [
    ...Object.entries(PROGRAMS).flatMap(([program, debian]) => (findProgram(program) ? [] : [debian])),
    ...(needs.chromium && !CHROMIUM ? ['chromium'] : []),
    ...(needs.firefox && !FIREFOX ? ['firefox-esr'] : []),
  ];
  if (missing.length > 0) throw new Error(`programs are missing; run: apt-get install ${missing.join(' ')}`);
  const folder = temporaryFolder('hosts');
  const failure = needs.delays && buildGo('badlink', folder);
  if (failure) throw new Error(`delaying packets needs Go, but ${failure}`);
  mkdirSync(path.join(folder, 'logs'));
  return folder;
}

/** Runs a script with two arguments: the folder, and the settings as JSON. The logs of all programs are copied to `logs`. */
export async function runInLab(script: string, folder: string, settings: object, logs?: string): Promise<void> {
  const node = [process.execPath, ...process.execArgv, script, folder, JSON.stringify(settings)];
  const env = { PATH: process.env.PATH, LANG: 'C.UTF-8', HOME: folder, TMPDIR: folder };
  const child = spawn('unshare', [...OWN_NAMESPACES, ...node], { stdio: 'inherit', env });
  const end = () => {
    child.kill('SIGKILL');
    if (logs) cpSync(path.join(folder, 'logs'), logs, { recursive: true });
  };
  // Put this exit listener first, so that it copies the logs before another listener removes the folder.
  process.prependOnceListener('exit', end);
  const [status] = await once(child, 'exit');
  process.off('exit', end);
  end();
  if (status !== 0) throw new Error(logs ? `the logs are in ${logs}` : 'run it with --logs FOLDER to keep the logs');
}
