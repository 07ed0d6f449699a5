/** `npm run bench:page`: how long a page takes under load and after a host has failed, in this build and in another. */
import { Command, InvalidArgumentError, Option } from 'commander';
import { endWith, progress } from '../../test/support/harness/command';
import { figure } from '../../test/support/harness/figures';
import { built, commitOf, ROOT } from '../against/build';
import { tableHead, tableLine } from '../lib/table';
import { ROWS } from './rows';

type RowName = keyof typeof ROWS;
interface Build {
  readonly name: string;
  readonly root: string;
  /** The samples for each line of the table, by its title. */
  readonly samples: Map<string, readonly number[]>;
}

const NAMES = Object.keys(ROWS);

const { against, rows, runs } = new Command('bench:page')
  .description("Measures the time from a monitor's request to the mail at the mail server, and what storms cost.")
  .option('--against <commit>', 'measure that commit too, alternately, and print the ratios of the medians')
  .addOption(
    new Option('--rows <names...>', 'what to measure; memory takes up to ten minutes, and is measured once')
      .choices(NAMES)
      .default(NAMES.filter((name) => name !== 'memory')),
  )
  .option('--runs <n>', 'how often to measure each row, each time on a new chat', positive, 2)
  .parse()
  .opts<{ against?: string; rows: RowName[]; runs: number }>();

endWith(run());

async function run(): Promise<void> {
  const builds: Build[] = [{ name: 'this build', root: ROOT, samples: new Map() }];
  if (against) {
    progress(`building ${against}`);
    builds.push({ name: against, root: built(commitOf(against)), samples: new Map() });
  }
  const columns = [
    'what',
    ...builds.flatMap(({ name }) => [`${name}: median`, 'highest']),
    ...(against ? ['ratio'] : []),
  ];
  process.stdout.write(tableHead(columns).replace('---:', ':---'));
  for (const row of rows) {
    // Memory does not depend on what else runs, so the builds wait their five minutes at the same time.
    if (row === 'memory') await Promise.all(builds.map((build) => measure(row, build)));
    else await alternate(row, builds);
    progress('');
    for (const title of builds[0]?.samples.keys() ?? [])
      process.stdout.write(`${tableLine(columns, cellsOf(title, builds))}\n`);
    for (const { samples } of builds) samples.clear();
  }
}

/** The builds take turns at going first, so that a change in the machine's speed affects both alike. */
async function alternate(row: RowName, builds: readonly Build[]): Promise<void> {
  for (let turn = 0; turn < runs; turn += 1)
    for (const build of turn % 2 === 0 ? builds : builds.toReversed()) await measure(row, build);
}

/** A failure is reported, and the other measurements go on. */
async function measure(row: RowName, { name, root, samples }: Build): Promise<void> {
  progress(`${row}, ${name}`);
  try {
    await ROWS[row](root, (title, value) => samples.set(title, [...(samples.get(title) ?? []), value]));
  } catch (error) {
    process.stderr.write(`a run of ${row} failed in ${name}: ${(error as Error).message}\n`);
    process.once('exit', () => {
      process.exitCode = 1;
    });
  }
}

function cellsOf(title: string, builds: readonly Build[]): readonly (string | number)[] {
  const figures = builds.map(({ samples }) => figure(samples.get(title) ?? [Number.NaN], 3));
  const [here, there] = figures;
  const ratio = here && there ? [(here.median / there.median).toFixed(2)] : [];
  const rounded = figures.flatMap(({ median, max }) => [median, max]).map((value) => Number(value.toPrecision(3)));
  return [title, ...rounded, ...ratio];
}

function positive(text: string): number {
  if (/^[1-9]\d*$/.test(text)) return Number(text);
  throw new InvalidArgumentError('Give a whole number of at least 1.');
}
