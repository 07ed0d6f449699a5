/** `npm run chaos`: finds out which faults this machine supports, starts `run.ts`, and cleans up after it. */
import { randomInt } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { Command, Option } from 'commander';
import { EXIT } from '../../../src/lib/exit';
import { FAULTS } from './faults';
import { MAX_SEED, runApart, upTo } from './launch';
import type { RunSettings } from './run';
import { type Lacks, prepareTools } from './tools';

/** The length of a run is limited because its whole history is kept in memory. */
const MAX_MINUTES = 360;

const flags = new Command('chaos')
  .description('Runs a real cluster under real faults while people talk, and checks what they saw.')
  .option('--minutes <n>', 'for how long new faults begin', upTo(MAX_MINUTES), 2)
  .addOption(new Option('--servers <n>', 'how many').choices(['3', '5']).default('3'))
  .option('--seed <seed>', 'chooses the faults (default: by chance)', upTo(MAX_SEED))
  .addOption(new Option('--faults <names...>', 'only these').choices(FAULTS.map(({ name }) => name)))
  .option('--keep', 'keep the logs and the history even if nothing was wrong')
  .addHelpText('after', '\nEnds with 0 when nothing was wrong, 1 when something was, 2 when it was called wrong.')
  .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? EXIT.ok : EXIT.usage))
  .parse()
  .opts<{ minutes: number; servers: string; seed?: number; faults?: string[]; keep?: boolean }>();

main().then(process.exit);

async function main(): Promise<number> {
  const { minutes, servers, seed = 1 + randomInt(MAX_SEED) } = flags;
  const folder = mkdtempSync(path.join(tmpdir(), 'synod-chaos-'));
  console.log(`chaos --minutes ${minutes} --servers ${servers} --seed ${seed}, in ${folder}`);
  const lacks = prepareTools(folder);
  if (lacks.porcupine) console.log(`left out: Porcupine, as ${lacks.porcupine}`);
  const faults = possibleFaults(lacks);
  const settings: RunSettings = { minutes, servers: Number(servers), seed, faults, folder, lacks };
  const isRefused = process.env.CI === 'true' && Object.values(lacks).some(Boolean);
  if (isRefused) console.log('With CI=true nothing may be left out.');
  const script = path.join(__dirname, 'run.ts');
  const status = faults.length > 0 && !isRefused ? await runApart(script, settings, !lacks.namespaces) : EXIT.usage;
  if (status === EXIT.failure || flags.keep) console.log(`The logs and the history are in ${folder}`);
  else rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  return status;
}

function possibleFaults(lacks: Lacks): string[] {
  return FAULTS.filter(({ name }) => flags.faults?.includes(name) ?? true).flatMap(({ name, needs }) => {
    const lack = needs && lacks[needs];
    if (lack) console.log(`left out: ${name}, as ${lack}`);
    return lack ? [] : [name];
  });
}
