/** `--workload crowd`, `host` and `team`: runs a realistic chat load on this build, on another build, and on the IRC server Ergo. */

import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { progress } from '../../test/support/harness/command';
import { figure, quantile } from '../../test/support/harness/figures';
import { BIN } from '../../test/support/harness/real-cluster';
import { built, commitOf } from '../against/build';
import { cpuMsOf, proportionalMbOf } from '../lib/usage';
import { measuredHere } from '../measure';
import { type Chat, Synod, startErgo, type Way } from './chats';
import { startHost } from './host';
import { People, type Shape } from './people';

/** Concurrent logins when the crowd first connects. */
const AT_ONCE = 200;
/** The durations in seconds for letting the chat settle, measuring it while idle, and warming it up with traffic. */
const SETTLE = 15;
const REST = 5;
const WARM_UP = 6;
const STARTS = 9;

export interface CrowdSettings extends Shape {
  /** The workload's name. `crowd` uses three servers. `team` uses one server under `synod run`. `host` uses three hosts, and kills one. */
  readonly workload: string;
  readonly seconds: number;
  readonly way: Way;
  readonly against?: string;
  readonly peers?: boolean;
}

/** The measured values, by name. If a phase of the benchmark fails, its error is stored under `failed`, and later phases are skipped. */
type Figures = Record<string, number | string>;

export interface CrowdResult {
  readonly settings: CrowdSettings;
  /** The figures of each system, by name. This build comes first. */
  readonly chats: Readonly<Record<string, Figures>>;
  readonly machine: string;
}

export async function measureCrowd(settings: CrowdSettings): Promise<CrowdResult> {
  const { against, peers, way } = settings;
  if (way !== 'irc' && peers) throw new Error(`--way ${way} is only for Synod`);
  const other = against && path.join(built(commitOf(against)), 'src', 'bin.js');
  const chats: Record<string, Figures> = { 'this build': await ofSynod(BIN, settings) };
  if (other) chats[against] = await ofSynod(other, settings);
  if (peers) chats.Ergo = await ofChat(await startErgo(), settings);
  progress('');
  return { settings, chats, machine: measuredHere().machine };
}

export function showCrowd({ settings: { clients, rooms, members, every, way }, chats, machine }: CrowdResult): string {
  const [own = {}, ...others] = Object.values(chats);
  const rows = [...new Set(Object.values(chats).flatMap(Object.keys))].map((what) => {
    const ours = own[what];
    const withRatio = ({ [what]: theirs }: Figures) =>
      typeof ours === 'number' && typeof theirs === 'number' && theirs > 0
        ? `${theirs} (${(ours / theirs).toFixed(2)})`
        : theirs;
    return [what, ours, ...others.map(withRatio)];
  });
  const table = [['', ...Object.keys(chats)], ...rows].map(([what, ...cells]) =>
    [String(what).padEnd(48), ...cells.map((cell) => String(cell ?? '').padStart(17))].join(' '),
  );
  const ratios = others.length > 0 ? '; in brackets: how many times that this build has' : '';
  const load = `${clients} people (${way}), each in ${rooms} rooms of ${members}, with a post every ${every} s`;
  return [`crowd: ${load}`, ...table, `${machine}${ratios}`].join('\n');
}

async function ofSynod(bin: string, settings: CrowdSettings): Promise<Figures> {
  if (settings.workload === 'team') return ofChat(await startHost(bin), settings);
  if (settings.workload === 'host') return ofKilledHost(bin, settings);
  const synod = await Synod.start(bin);
  await synod.expect(settings.clients, settings.way);
  return { ...(await ofChat(synod, settings)), ...(settings.against !== undefined && (await ofEmptyCluster(bin))) };
}

async function ofChat(chat: Chat, settings: CrowdSettings): Promise<Figures> {
  const people = new People(settings, (visitor) => chat.enter(visitor));
  const figures: Figures = {};
  const timed = async (what: string, act: () => Promise<void>) => {
    progress(what);
    const startedMs = performance.now();
    await act();
    figures[`${what}, s`] = rounded((performance.now() - startedMs) / 1000);
  };
  try {
    await timed('until all are in', () => people.come(AT_ONCE));
    progress('at rest');
    await sleep(1000 * SETTLE);
    figures['CPU at rest, % of a core'] = await cpuDuring(chat, () => sleep(1000 * REST));
    progress('they talk');
    await people.talk(WARM_UP);
    let times: readonly number[] = [];
    figures['CPU while they talk, % of a core'] = await cpuDuring(chat, async () => {
      times = await people.talk(settings.seconds);
    });
    figures['memory, MB'] = memoryOf(chat);
    await people.settle();
    Object.assign(figures, quantilesOf('a line', times));
    await timed('until all have reconnected at once', async () => {
      const bystanders = await chatter(chat, settings);
      people.drop();
      await people.come(settings.clients).finally(() => Object.assign(figures, bystanders()));
    });
    if (chat instanceof Synod) figures['servers taken for dead'] = chat.silentServers;
    // Kill the gateway only if the users are browsers, which reconnect and resend unconfirmed posts by themselves. The IRC clients do not.
    const victims = ['leader', 'balancer', ...(settings.way === 'web' ? (['gateway'] as const) : [])] as const;
    for (const whom of chat instanceof Synod ? victims : []) {
      const talking = people.talk(4);
      await sleep(2000);
      await (chat as Synod).kill(whom);
      people.offlineNotices = 0;
      await timed(`until all hear again after a killed ${whom}`, async () => {
        figures[`slowest probe after a killed ${whom}, ms`] = (await people.allHear()).stayed;
      });
      await talking;
      await people.settle();
      figures[`false offline notices after a killed ${whom}`] = people.offlineNotices;
    }
    if (chat instanceof Synod && settings.way !== 'web') {
      const { cutOff } = people.faults;
      await timed('until all are back after a restart of the gateway', async () => {
        await chat.restartGateway('SIGTERM');
        people.drop();
        await people.come(settings.clients);
      });
      people.faults.cutOff = cutOff;
    }
  } catch (error) {
    figures.failed = (error as Error).message;
  }
  return { ...figures, ...(await stop(chat, people)) };
}

async function ofKilledHost(bin: string, settings: CrowdSettings): Promise<Figures> {
  const synod = await Synod.start(bin, { hosts: 3 });
  await synod.expect(settings.clients, 'web');
  const people = new People(settings, (visitor) => synod.enter(visitor));
  const figures: Figures = {};
  try {
    progress('until all are in');
    await people.come(AT_ONCE);
    await people.talk(WARM_UP);
    progress('a host is killed');
    const talking = people.talk(4);
    const displaced = await synod.killHost();
    people.offlineNotices = 0;
    const { moved, stayed } = await people.allHear((one) => displaced.has(one));
    figures['slowest probe for those who move, ms'] = moved;
    figures['slowest probe for the others, ms'] = stayed;
    await talking;
    await people.settle();
    figures['false offline notices'] = people.offlineNotices;
  } catch (error) {
    figures.failed = (error as Error).message;
  }
  return { ...figures, ...(await stop(synod, people)) };
}

/** Stops the chat. @returns the delivery errors of the whole run */
async function stop(chat: Chat, people: People): Promise<Figures> {
  const { missing, wrong, cutOff } = people.faults;
  people.drop();
  await chat.stop();
  return {
    'messages missing': missing,
    'doubled, misdelivered or out of order': wrong,
    'people cut off': cutOff,
  };
}

/** Two users keep talking while the others reconnect. @returns a function that stops them */
async function chatter(chat: Chat, { size }: CrowdSettings): Promise<() => Figures> {
  const shape = { clients: 2, members: 2, rooms: 1, every: 0.1, size };
  const two = new People(shape, (visitor) => {
    const seat = chat.enter({ ...visitor, nick: `calm-${visitor.nick}`, rooms: ['calm'] });
    return { ...seat, post: (_, text) => seat.post('calm', text) };
  });
  await two.come(2);
  const all: (readonly number[])[] = [];
  let isOver = false;
  void (async () => {
    while (!isOver) all.push(await two.talk(0.5));
    two.drop();
  })();
  return () => {
    isOver = true;
    return quantilesOf('a message of others meanwhile', all.flat());
  };
}

/** Measures a cluster without users. It runs the same processes as `npm start`, apart from the process manager foreman. */
async function ofEmptyCluster(bin: string): Promise<Figures> {
  progress('an empty cluster');
  const synod = await Synod.start(bin, { isSupervised: true });
  const startOf = async (...command: readonly string[]) => {
    const times: number[] = [];
    for (let turn = 0; turn < STARTS; turn += 1) {
      const startedMs = performance.now();
      await synod.command(...command, '--config', synod.file);
      times.push(performance.now() - startedMs);
    }
    return figure(times).median;
  };
  // V8 keeps collecting garbage for half a minute after a start, so wait before measuring.
  await sleep(3000 * SETTLE);
  const figures = {
    'empty cluster: CPU, % of a core': await cpuDuring(synod, () => sleep(2000 * REST)),
    'empty cluster: memory, MB': memoryOf(synod),
    'synod status, ms': await startOf('status'),
    'synod chat, from start to end, ms': await startOf('chat', '--nick', 'alice'),
  };
  await synod.stop();
  return figures;
}

async function cpuDuring(chat: Chat, act: () => Promise<unknown>): Promise<number> {
  const cpuMs = () => chat.pids().reduce((sum, pid) => sum + cpuMsOf(pid), 0);
  const before = cpuMs();
  const startedMs = performance.now();
  await act();
  return rounded((100 * (cpuMs() - before)) / (performance.now() - startedMs));
}

function memoryOf(chat: Chat): number {
  return Math.round(chat.pids().reduce((sum, pid) => sum + proportionalMbOf(pid), 0));
}

function quantilesOf(what: string, times: readonly number[]): Figures {
  const sorted = Float64Array.from(times).sort();
  return {
    [`${what}: p50, ms`]: rounded(quantile(sorted, 0.5)),
    [`${what}: p99, ms`]: rounded(quantile(sorted, 0.99)),
  };
}

function rounded(value: number): number {
  return Number(value.toFixed(1));
}
