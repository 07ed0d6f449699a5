/** `npm run bench:years`: what operations cost in a chat that has been used for years, in this build and in another. */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import path from 'node:path';
import { Command, InvalidArgumentError } from 'commander';
import { endWith, progress } from '../../test/support/harness/command';
import { built, commitOf, ROOT } from '../against/build';
import { tableHead, tableLine } from '../lib/table';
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
  .option('--data <dir>', "keep this build's generated data there, and reuse it; on the disk of the temporary folder")
  .option('--against <commit>', 'measure that commit too, and print the ratios')
  .parse()
  .opts<Settings & { against?: string }>();

endWith(run());

async function run(): Promise<void> {
  if (against) progress(`building ${against}`);
  const there = against ? await measure(built(commitOf(against)), { ...settings, data: undefined }) : undefined;
  const here = await measure(ROOT, settings);
  const width = Math.max(...Array.from(here.keys(), (name) => name.length));
  const columns = [' '.repeat(width), 'this build', ...(against ? [against.padStart(8), 'ratio'] : [])];
  const rows = Array.from(here, ([name, value]) => {
    const other = there?.get(name);
    const compared = other === undefined ? [] : [rounded(other), other > 0 ? (value / other).toFixed(2) : ''];
    return tableLine(columns, [name.padEnd(width), rounded(value), ...compared]);
  });
  const { messages, people, rooms, filesMb } = settings;
  progress('');
  process.stdout.write(
    `${messages} messages, ${people} people, ${rooms} rooms, ${filesMb} MB of files. CPU, memory and disk are per server.\n\n` +
      `${tableHead(columns)}${rows.join('\n')}\n`,
  );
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
