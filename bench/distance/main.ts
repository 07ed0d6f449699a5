/**
 * `npm run bench:distance`: measures latency over long network distances. This build and another are measured alternately in the simulated
 * network of `bench:hosts`, and the medians are printed. Each measurement installs a new cluster, because latency depends on which server
 * leads and which server each gateway uses, and both are decided at startup.
 */
import { mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import path from 'node:path';
import { Command, InvalidArgumentError, Option } from 'commander';
import { endWith } from '../../test/support/harness/command';
import { figure } from '../../test/support/harness/figures';
import { built, commitOf, ROOT } from '../against/build';
import { SYNOD } from '../hosts/install';
import { prepareLab, runInLab } from '../hosts/lab';
import { HOSTS } from '../hosts/network';
import { tableHead, tableLine } from '../lib/table';
import { FIGURES_FILE, type Figures, ROWS, type Row, type Settings } from './rows';

const wholeFrom = (min: number) => (text: string) => {
  if (/^\d+$/.test(text) && Number(text) >= min) return Number(text);
  throw new InvalidArgumentError(`It must be a whole number from ${min}.`);
};

const NAMES = Object.keys(ROWS) as Row[];
const command = new Command('bench:distance')
  .description('Measures three hosts that are far from each other, and from their user.')
  .argument('[commit]', 'compare with this commit')
  .addOption(new Option('--rows <names...>', 'only these').choices(NAMES).default(NAMES, 'all'))
  .option('--runs <count>', 'the turns of each build', wholeFrom(1), 5)
  .option('--user-ms <ms>', "the user's round trip to a host", wholeFrom(0), 100)
  .option('--hosts-ms <ms>', 'the round trip between two hosts', wholeFrom(0), 40)
  .option('--logs <folder>', 'keep the logs of all programs there')
  .parse();
const { runs, logs, ...chosen } = command.opts<Omit<Settings, 'host'> & { runs: number; logs?: string }>();

endWith(main(command.args[0]));

async function main(commit: string | undefined): Promise<void> {
  const other = commit === undefined ? [] : [{ name: commit, root: built(commitOf(commit)) }];
  const builds = [...other, { name: 'this build', root: ROOT }].map((one) => ({ ...one, turns: [] as Figures[] }));
  for (let run = 1; run <= runs; run += 1) {
    for (const { name, root, turns } of run % 2 === 1 ? builds : builds.toReversed()) {
      const settings = { ...chosen, host: String(HOSTS[run % HOSTS.length]) };
      turns.push(await measure(root, settings, logs && path.join(logs, `${name} ${run}`)));
      console.log(
        `${name}, run ${run}: ${chosen.rows.map((row) => `${row} ${turns.at(-1)?.[row]?.toFixed()}`).join(', ')}`,
      );
    }
  }

  const width = Math.max(...chosen.rows.map((row) => ROWS[row].length));
  const columns = [''.padEnd(width), ...builds.map(({ name }) => name.padStart(6)), ...other.map(() => 'ratio')];
  const title = `Hosts ${chosen.hostsMs} ms apart, the user at ${chosen.userMs} ms; medians of ${runs}:`;
  process.stdout.write(`\n${title}\n\n${tableHead(columns)}`);
  for (const row of NAMES.filter((name) => chosen.rows.includes(name))) {
    const medians = builds.map(
      ({ turns }) =>
        figure(
          turns.map((figures) => Number(figures[row])),
          1,
        ).median,
    );
    const ratio = other.map(() => (Number(medians[1]) / Number(medians[0])).toFixed(2));
    console.log(tableLine(columns, [ROWS[row].padEnd(width), ...medians.map(Math.round), ...ratio]));
  }
}

async function measure(root: string, settings: Settings, logsTo: string | undefined): Promise<Figures> {
  const folder = prepareLab({ chromium: true, firefox: false, delays: true });
  const { bin } = JSON.parse(readFileSync(path.join(root, 'package.json'), 'utf8'));
  mkdirSync(path.dirname(path.join(folder, SYNOD)), { recursive: true });
  symlinkSync(path.join(root, bin.synod), path.join(folder, SYNOD));
  await runInLab(path.join(__dirname, 'run.ts'), folder, settings, logsTo);
  return JSON.parse(readFileSync(path.join(folder, FIGURES_FILE), 'utf8'));
}
