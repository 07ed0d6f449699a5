/** `npm run bench:hosts`: checks this machine, installs the packed package, starts `run.ts` in namespaces, and cleans up. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdirSync } from 'node:fs';
import path from 'node:path';
import { Command, Option } from 'commander';
import { installPackage } from '../../test/e2e/packed';
import { buildGo, OWN_NAMESPACES } from '../../test/faults/chaos/tools';
import { CHROMIUM, findProgram } from '../../test/support/harness/browser';
import { endWith } from '../../test/support/harness/command';
import { temporaryFolder } from '../lib/folders';
import { FIREFOX } from './browsers';
import { CLIENTS } from './clients';
import { FAULTS, HOSTS } from './network';
import type { Settings } from './run';

/** Each program, and the Debian package that has it. */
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

const some = (flag: string, all: readonly string[]) =>
  new Option(`--${flag} <names...>`, 'only these').choices(all).default(all, 'all');

const { logs, ...chosen } = new Command('bench:hosts')
  .description('Installs three hosts in network namespaces, and measures how long clients wait when one of them fails.')
  .addOption(some('faults', [...Object.keys(FAULTS), 'slow']))
  .addOption(some('hosts', HOSTS))
  .addOption(some('clients', Object.keys(CLIENTS)))
  .option('--logs <folder>', 'keep the logs of all programs there')
  .parse()
  .opts<Settings & { logs?: string }>();

endWith(main());

async function main(): Promise<void> {
  if (process.getuid?.() !== 0) throw new Error('network namespaces need root; run it with sudo');
  const missing = missingPackages();
  if (missing.length > 0) throw new Error(`programs are missing; run: apt-get install ${missing.join(' ')}`);
  const folder = temporaryFolder('hosts');
  const failure = chosen.faults.includes('slow') && buildGo('badlink', folder);
  if (failure) throw new Error(`the fault "slow" needs Go, but ${failure}`);
  installPackage(path.join(folder, 'package'));
  mkdirSync(path.join(folder, 'logs'));

  const node = [process.execPath, ...process.execArgv, path.join(__dirname, 'run.ts'), folder, JSON.stringify(chosen)];
  const env = { PATH: process.env.PATH, LANG: 'C.UTF-8', HOME: folder, TMPDIR: folder };
  const child = spawn('unshare', [...OWN_NAMESPACES, ...node], { stdio: 'inherit', env });
  // Prepended, so that the logs are copied before the folder is removed.
  process.prependOnceListener('exit', () => {
    child.kill('SIGKILL');
    if (logs) cpSync(path.join(folder, 'logs'), logs, { recursive: true });
  });
  const [status] = await once(child, 'exit');
  if (status !== 0) throw new Error(logs ? `the logs are in ${logs}` : 'run it with --logs FOLDER to keep the logs');
}

function missingPackages(): string[] {
  const uses = (browser: string) => chosen.clients.some((name) => name.startsWith(browser));
  return [
    ...Object.entries(PROGRAMS).flatMap(([program, debian]) => (findProgram(program) ? [] : [debian])),
    ...(uses('chromium') && !CHROMIUM ? ['chromium'] : []),
    ...(uses('firefox') && !FIREFOX ? ['firefox-esr'] : []),
  ];
}
