/** `npm run bench`: starts a cluster on this machine, measures it, and prints the results. */

import { Command, Option } from 'commander';
import { endWith } from '../test/support/harness/command';
import { compareWith, showAgainst } from './against';
import { measureCrowd, showCrowd } from './crowd';
import { WAYS, type Way } from './crowd/chats';
import { measure, WORKLOADS } from './measure';
import { checkPeers } from './peers';
import { showResult } from './result';

interface Flags {
  readonly workload: string;
  readonly clients: number;
  readonly rooms?: number;
  readonly members: number;
  readonly every: number;
  readonly way: Way;
  readonly window: number;
  readonly size: number;
  readonly seconds: number;
  readonly runs: number;
  readonly kills: number;
  readonly servers: number;
  readonly storage: 'disk' | 'memory';
  readonly peers?: boolean;
  readonly against?: string;
  readonly json?: boolean;
}

const CROWDS = ['crowd', 'host', 'team'];
/** Defaults that differ by workload. */
const DEFAULTS: Readonly<Record<string, Partial<Flags>>> = {
  crowd: { clients: 2000, rooms: 3 },
  host: { clients: 3000, rooms: 3, every: 60, way: 'web' },
  team: { clients: 25, rooms: 3, members: 25 },
  balancers: { window: 1 },
  http: { clients: 64, peers: true },
};
/** The defaults for `--against`: the two builds alternate in many short measurements, so that machine noise affects both equally. */
const IN_TURNS: Partial<Flags> = { seconds: 1.5, runs: 20 };
/** The settings for measuring latency, which override the command line: one client, with one post in flight. */
const ALONE = { clients: 1, window: 1 };
/** The settings for the HTTP workload, which override the command line: each connection has one request in flight. */
const ONE_REQUEST = { window: 1, rooms: 1 };

const command = new Command('bench')
  .description('Measures a cluster of its own, clients included, on this machine.')
  .addOption(new Option('--workload <name>').choices([...Object.keys(WORKLOADS), ...CROWDS]).default('throughput'))
  .option('--clients <n>', 'clients, all in one process; 2000 in a crowd, 64 connections for http', Number, 8)
  .option(
    '--rooms <n>',
    'rooms that the clients share out; one for each of them, for delivery one for all. In a crowd, those of each: 3',
    Number,
  )
  .option('--members <n>', 'in a crowd: people in a room', Number, 50)
  .option('--every <seconds>', 'in a crowd: how often each of them posts', Number, 20)
  .addOption(
    new Option('--way <way>', 'how a crowd comes in: as IRC anonymous users, with IRC passwords, or as pages')
      .choices(WAYS)
      .default('irc'),
  )
  .option('--window <n>', 'posts of each client that are sent and not acknowledged', Number, 128)
  .option('--size <bytes>', 'bytes of a post', Number, 100)
  .option('--seconds <n>', 'seconds of each run; with --against 1.5', Number, 10)
  .option('--runs <n>', 'runs, of which the median counts; with --against 20 of each build', Number, 3)
  .option('--kills <n>', 'how often failover kills the leader, and balancers a balancer', Number, 20)
  .addOption(new Option('--servers <n>').choices(['1', '3', '5', '7']).argParser(Number).default(3))
  .addOption(new Option('--storage <kind>').choices(['disk', 'memory']).default('disk'))
  .option('--peers', 'etcd, NATS and RabbitMQ beside it, or Ergo for a crowd, where they are installed')
  .option('--against <commit>', 'build that commit too, load both in turns, and print the ratios')
  .option('--json', 'one JSON object a line')
  .parse();

endWith(run(settingsOf(command)));

async function run(flags: Flags): Promise<void> {
  const load = { ...flags, rooms: flags.rooms ?? (flags.workload === 'delivery' ? 1 : flags.clients) };
  const print = <Result>(result: Result, show: (result: Result) => string) => {
    process.stdout.write(`${flags.json ? JSON.stringify(result) : show(result)}\n`);
  };
  if (CROWDS.includes(flags.workload)) return print(await measureCrowd(load), showCrowd);
  if (flags.peers) checkPeers(flags);
  if (flags.against !== undefined) return print(await compareWith(flags.against, load), showAgainst);
  print(await measure(load), showResult);
}

/** Explicit flags take precedence over the workload's defaults, and those over the general defaults. */
function settingsOf(said: Command): Flags {
  const flags = said.opts<Flags>();
  const defaults = { ...DEFAULTS[flags.workload], ...(flags.against && !CROWDS.includes(flags.workload) && IN_TURNS) };
  const own = Object.entries(defaults).filter(([name]) => {
    return said.getOptionValueSource(name) !== 'cli';
  });
  return { ...flags, ...Object.fromEntries(own), ...{ latency: ALONE, http: ONE_REQUEST }[flags.workload] };
}
