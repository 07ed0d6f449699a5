/** `npm run chaos`: finds out which faults this machine supports, starts `run.ts`, and cleans up after it. */
import { spawn } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { constants, tmpdir } from 'node:os';
import path from 'node:path';
import { Command, InvalidArgumentError, Option } from 'commander';
import { EXIT } from '../../../src/lib/exit';
import { errorCode } from '../../../src/lib/files';
import { FAULTS } from './faults';
import type { RunSettings } from './run';
import { type Lacks, OWN_NAMESPACES, prepareTools } from './tools';

/** The length of a run is limited because its whole history is kept in memory. */
const MAX_MINUTES = 360;
const MAX_SEED = 999_999_999;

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

const interrupted = new Promise<number>((resolve) => {
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    process.on(signal, () => resolve(128 + constants.signals[signal]));
  }
});
main().then(process.exit);

async function main(): Promise<number> {
  const { minutes, servers, seed = 1 + randomInt(MAX_SEED) } = flags;
  const folder = mkdtempSync(path.join(tmpdir(), 'synod-chaos-'));
  console.log(`chaos --minutes ${minutes} --servers ${servers} --seed ${seed}, in ${folder}`);
  const lacks = prepareTools(folder);
  if (lacks.porcupine) console.log(`left out: Porcupine, as ${lacks.porcupine}`);
  const faults = possibleFaults(lacks);
  const settings = { minutes, servers: Number(servers), seed, faults, folder, lacks };
  const isRefused = process.env.CI === 'true' && Object.values(lacks).some(Boolean);
  if (isRefused) console.log('With CI=true nothing may be left out.');
  const status = faults.length > 0 && !isRefused ? await runApart(settings) : EXIT.usage;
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

/** Runs `run.ts` as a process group, in namespaces if possible, and kills the group at the end. @returns the exit status */
async function runApart(settings: RunSettings): Promise<number> {
  const { folder, lacks } = settings;
  const node = [process.execPath, ...process.execArgv, path.join(__dirname, 'run.ts'), JSON.stringify(settings)];
  const [program = '', ...args] = lacks.namespaces ? node : ['unshare', ...OWN_NAMESPACES, ...node];
  const env = { ...process.env, XDG_CONFIG_HOME: folder, XDG_DATA_HOME: folder, XDG_STATE_HOME: folder };
  const child = spawn(program, args, { detached: true, stdio: ['pipe', 'inherit', 'inherit'], env });
  const ended = once(child, 'exit').then(([status]) => (status === 0 ? EXIT.ok : EXIT.failure));
  const status = await Promise.race([ended, interrupted]);
  try {
    process.kill(-Number(child.pid), 'SIGKILL');
  } catch (error) {
    if (errorCode(error) !== 'ESRCH') throw error;
  }
  await ended;
  return status;
}

function upTo(max: number): (text: string) => number {
  return (text) => {
    if (/^[1-9]\d*$/.test(text) && Number(text) <= max) return Number(text);
    throw new InvalidArgumentError(`It is a whole number from 1 to ${max}.`);
  };
}
