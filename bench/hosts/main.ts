/** `npm run bench:hosts`: checks this machine, installs the packed package, starts `run.ts` in namespaces, and cleans up. */
import path from 'node:path';
import { Command, Option } from 'commander';
import { installPackage } from '../../test/e2e/packed';
import { endWith } from '../../test/support/harness/command';
import { CLIENTS } from './clients';
import { prepareLab, runInLab } from './lab';
import { FAULTS, HOSTS } from './network';
import type { Settings } from './run';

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
  const uses = (browser: string) => chosen.clients.some((name) => name.startsWith(browser));
  const folder = prepareLab({
    chromium: uses('chromium'),
    firefox: uses('firefox'),
    delays: chosen.faults.includes('slow'),
  });
  installPackage(path.join(folder, 'package'));
  await runInLab(path.join(__dirname, 'run.ts'), folder, chosen, logs);
}
