/**
 * `npm run search`: looks for bugs with new random seeds, for a given time. CI uses fixed seeds, so it misses bugs that these never hit.
 */
import { randomInt } from 'node:crypto';
import { constants } from 'node:os';
import { Command, InvalidArgumentError, Option } from 'commander';
import { EXIT } from '../../../src/lib/exit';
import { type Finding, PARTS } from './parts';

/** The highest starting seed. It leaves room to count upwards without exceeding the nine digits that the simulator accepts. */
const MAX_SEED = 900_000_000;
/** The longest allowed search. There is a limit because one stage, the chaos test, keeps all recorded events in memory. */
const MAX_MINUTES = 1440;

const flags = new Command('search')
  .description('Looks for faults with new seeds, and checks that the simulator finds the planted bugs.')
  .option('--minutes <n>', 'for how long', upTo(MAX_MINUTES), 60)
  .option('--seed <seed>', 'where all parts begin (default: by chance)', upTo(MAX_SEED))
  .addOption(new Option('--only <parts...>', 'give all the time to these').choices(PARTS.map(({ name }) => name)))
  .addHelpText('after', '\nEnds with 0 when it found nothing, 1 when it found something, 2 when it was called wrong.')
  .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? EXIT.ok : EXIT.usage))
  .parse()
  .opts<{ minutes: number; seed?: number; only?: string[] }>();

// Exit normally on a signal, so that the exit handlers stop the child processes too.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
  process.once(signal, () => process.exit(128 + constants.signals[signal]));
}
main().then(process.exit);

async function main(): Promise<number> {
  const { minutes, seed = 1 + randomInt(MAX_SEED), only } = flags;
  console.log(`search --minutes ${minutes} --seed ${seed}`);
  const parts = PARTS.filter(({ name }) => only?.includes(name) ?? true);
  const findings: Finding[] = [];
  for (const [at, { name, share, search }] of parts.entries()) {
    // Time that one stage does not use goes to the later stages.
    const shares = parts.slice(at).reduce((sum, part) => sum + part.share, 0);
    const forMs = Math.max(0, Math.floor(((60_000 * minutes - performance.now()) * share) / shares));
    console.log(`\n== ${name}, for up to ${Math.round(forMs / 1000)} s`);
    findings.push(...(await search({ seed, forMs, signal: AbortSignal.timeout(forMs) })));
  }
  console.log(`\n== ${findings.length === 0 ? 'nothing' : findings.length} found`);
  for (const { what, again, keep } of findings) console.log(`\n${what}\n  again: ${again}\n  then:  ${keep}`);
  return findings.length === 0 ? EXIT.ok : EXIT.failure;
}

function upTo(max: number): (text: string) => number {
  return (text) => {
    if (/^[1-9]\d*$/.test(text) && Number(text) <= max) return Number(text);
    throw new InvalidArgumentError(`It is a whole number from 1 to ${max}.`);
  };
}
