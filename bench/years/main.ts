/** `npm run bench:years`: what operations cost in a chat that has been used for years, in this build and in another. */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, realpathSync } from 'node:fs';
import path from 'node:path';
import { Command, InvalidArgumentError, Option } from 'commander';
import { endWith, progress } from '../../test/support/harness/command';
import { built, commitOf, ROOT } from '../against/build';
import { tableHead, tableLine } from '../lib/table';
import { compareCosts } from './costs';
import type { Figure, Settings } from './side';

const atLeast = (min: number) => (text: string) => {
  if (/^\d+$/.test(text) && Number(text) >= min) return Number(text);
  throw new InvalidArgumentError(`Give a whole number of at least ${min}.`);
};

const { against, ...settings } = new Command('bench:years')
  .description('Generates years of use, and measures three servers that have this data.')
  .option('--messages <n>', 'messages, of which a tenth are direct', atLeast(1000), 1_000_000)
  .option('--people <n>', 'people', atLeast(5), 10_000)
  .option('--rooms <n>', 'rooms', atLeast(1), 5000)
  .option('--files-mb <n>', 'megabytes of stored files', atLeast(0), 2000)
  .option('--upload-mb <n>', 'megabytes of the measured upload', atLeast(1), 100)
  .option('--data <dir>', 'keep the generated data there, and reuse it; on the disk of the temporary folder')
  .option('--against <commit>', 'measure that commit too, or the build in that folder, and print the ratios')
  .addOption(
    new Option(
      '--only <part>',
      'reads: their times, on one server; costs: what each request is charged, and its CPU time',
    ).choices(['reads', 'costs']),
  )
  .parse()
  .opts<Settings & { against?: string }>();

endWith(run());

async function run(): Promise<void> {
  const { messages, people, rooms, filesMb, only } = settings;
  if (only === 'costs' && against) throw new Error('--only costs measures this build alone; leave out --against');
  const result = only === 'costs' ? await compareCosts(settings) : await compareBuilds();
  progress('');
  process.stdout.write(`${messages} messages, ${people} people, ${rooms} rooms, ${filesMb} MB of files.\n${result}\n`);
}

async function compareBuilds(): Promise<string> {
  const there = against ? await measureOther(against) : undefined;
  const here = await measure(ROOT, settings);
  const width = Math.max(...Array.from(here.keys(), (name) => name.length));
  const columns = [' '.repeat(width), 'this build', ...(against ? [against.padStart(8), 'ratio'] : [])];
  const rows = Array.from(here, ([name, value]) => {
    const other = there?.get(name);
    const compared = other === undefined ? [] : [rounded(other), other > 0 ? (value / other).toPrecision(2) : ''];
    return tableLine(columns, [name.padEnd(width), rounded(value), ...compared]);
  });
  return `CPU, memory and disk are per server.\n\n${tableHead(columns)}${rows.join('\n')}`;
}

function measureOther(given: string): Promise<ReadonlyMap<string, number>> {
  progress(`building ${given}`);
  const root = existsSync(path.join(given, 'package.json')) ? realpathSync(given) : built(commitOf(given));
  // Each build keeps its own data, because the formats may differ.
  return measure(root, { ...settings, data: settings.data && path.join(settings.data, path.basename(root)) });
}

async function measure(root: string, given: Settings): Promise<ReadonlyMap<string, number>> {
  const figures = new Map<string, number>();
  const side = fork(path.join(__dirname, 'side.ts'), [root, JSON.stringify(given)]);
  side.on('message', (figure: Figure) => figures.set(...figure));
  const [status] = await once(side, 'close');
  if (status === 0) return figures;
  throw new Error(`the build in ${root} failed, after these figures: ${JSON.stringify(Object.fromEntries(figures))}`);
}

function rounded(value: number): number {
  return Number(value.toPrecision(3));
}
