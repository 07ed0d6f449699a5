/**
 * One week. The monitors and the phones keep the real time. Between two days, while nothing is broken, the hosts' wall clocks are set forward
 * to some minutes before the next handover. So each handover happens in real time, in the middle of that day's outages.
 */
import { writeFileSync } from 'node:fs';
import { loadavg } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { EXIT } from '../../../src/lib/exit';
import { counted } from '../../../src/lib/format';
import { seededRandom } from '../../../src/lib/prng';
import { figure } from '../../support/harness/figures';
import { MailSink } from '../../support/harness/mail-sink';
import { startNtfy } from '../../support/harness/pager-services';
import { ROUTER } from '../chaos/network';
import { shuffled } from '../chaos/plan';
import { Hosts } from './hosts';
import { judge, type Span, type Verdict, type Week } from './judge';
import { Monitors } from './monitors';
import { type Breakage, type Day, type Loss, planWeek } from './plan';
import { log, timeOf } from './programs';
import { FALLBACK, ROTATION, Team } from './team';

export interface RunSettings {
  readonly minutes: number;
  readonly seed: number;
  readonly folder: string;
  readonly kuma: string;
}

const DAY_MS = 86_400_000;
const SKEWS_MS = [-8000, 0, 25_000];
/** A service is repaired this long after its page was acknowledged, and without an acknowledgement after `MAX_OUTAGE_MS`. */
const REPAIR_MS = 30_000;
const MAX_OUTAGE_MS = 330_000;
/** The quiet time at the end of a day, in which the monitors report the last repairs. */
const NIGHT_MS = 80_000;

class Run {
  private readonly withoutMajority: Span[] = [];
  private readonly handovers: number[] = [];

  constructor(
    private readonly hosts: Hosts,
    private readonly monitors: Monitors,
    private readonly team: Team,
  ) {}

  /** @param handover the time of this day's handover on the hosts' clocks */
  async live(day: Day, handover: number): Promise<void> {
    const start = Date.now();
    const waitUntil = (atMs: number) => sleep(Math.max(0, start + atMs - Date.now()));
    this.hosts.setClocks(handover - day.handoverMs - start);
    this.handovers.push(start + day.handoverMs);
    this.team.answers.clear();
    const loseHosts = async () => {
      for (const loss of day.losses) await waitUntil(loss.atMs).then(() => this.lose(loss));
    };
    await Promise.all([
      waitUntil(day.handoverMs).then(() => log(`handover to ${ROTATION[this.handovers.length % ROTATION.length]}`)),
      ...day.breakages.map((one) => waitUntil(one.atMs).then(() => this.breakService(one))),
      loseHosts(),
      day.deadAlertmanager !== undefined && this.loseAlertmanager(day.deadAlertmanager, day.lengthMs / 2),
    ]);
    await Promise.all([sleep(NIGHT_MS), waitUntil(day.lengthMs)]);
  }

  async record(): Promise<Week> {
    const shifts = [0, ...this.handovers].map((from, index) => ({
      person: ROTATION[index % ROTATION.length] ?? '',
      from,
      to: this.handovers[index] ?? Date.now(),
    }));
    const outages = await this.monitors.outages();
    return { outages, withoutMajority: this.withoutMajority, shifts, fallback: FALLBACK, pages: this.team.pages };
  }

  private async breakService({ service, answer }: Breakage): Promise<void> {
    const from = Date.now();
    log(`${service} breaks, and the person on call will answer ${answer}`);
    this.team.answers.set(service, answer);
    this.monitors.broken.add(service);
    const isRepaired = () =>
      this.team.pages.some(
        ({ at, text, acknowledgedAt }) =>
          at > from && text.includes(service) && acknowledgedAt && acknowledgedAt + REPAIR_MS < Date.now(),
      );
    while (!isRepaired() && Date.now() < from + MAX_OUTAGE_MS) await sleep(1000);
    this.monitors.broken.delete(service);
    log(`${service} is repaired`);
  }

  private async lose({ hosts, kind, forMs }: Loss): Promise<void> {
    const from = Date.now();
    log(`lost (${kind}): ${hosts.join(', ')}`);
    const returns = await Promise.all(hosts.map((host) => this.hosts.lose(host, kind)));
    await sleep(forMs);
    const ready = returns.map((bringBack) => bringBack());
    await Promise.race(ready);
    if (hosts.length > 1) this.withoutMajority.push({ from, to: Date.now() });
    await Promise.all(ready);
    log(`ready again: ${hosts.join(', ')}`);
  }

  private async loseAlertmanager(index: number, forMs: number): Promise<void> {
    log(`Alertmanager ${index} is killed`);
    await this.monitors.killAlertmanager(index);
    await sleep(forMs);
    await this.monitors.startAlertmanager(index);
    log(`Alertmanager ${index} is ready again`);
  }
}

function reportOf({ pages }: Week, { outages, missed, needless }: Verdict): string {
  const delaysOf = (some: Verdict['outages']) => {
    const { max, median } = figure(
      some.flatMap(({ delayMs }) => (delayMs === undefined ? [] : delayMs / 1000)),
      1,
    );
    return `longest delay ${max} s, median ${median} s`;
  };
  const byMonitor = [...new Set(outages.map(({ monitor }) => monitor))].sort().map((name) => {
    const own = outages.filter(({ monitor }) => monitor === name);
    return `  of ${name}: outages ${own.length}, ${delaysOf(own)}`;
  });
  const onlyCounted = outages.filter(({ delayMs, isNamed }) => delayMs !== undefined && !isNamed);
  return [
    `outages ${outages.length}, pages ${pages.length}, missed pages ${missed.length}, needless pages ${needless.length}, ${delaysOf(outages)}`,
    ...byMonitor,
    `  pages to the fallback: ${pages.filter(({ person }) => person === FALLBACK.person).length}`,
    `  outages that a page has counted, but none has named: ${onlyCounted.length}`,
    ...missed.map(
      ({ outage, why }) => `missed: ${outage.subject}, ${timeOf(outage.from)} to ${timeOf(outage.to)}: ${why}`,
    ),
    ...needless.map(
      ({ page, why }) => `needless: ${timeOf(page.at)} to ${page.person}, "${page.text.split('\n')[0]}": ${why}`,
    ),
  ].join('\n');
}

async function main({ minutes, seed, folder, kuma }: RunSettings): Promise<number> {
  process.chdir(folder);
  const random = seededRandom(seed);
  const days = planWeek(random, minutes);
  const hosts = await Hosts.create(shuffled(random, SKEWS_MS));
  const ntfy = await startNtfy('*', [], ROUTER);
  const mail = await MailSink.start({ host: ROUTER, withoutTls: true });
  await hosts.install(ntfy.url, mail.port);
  const team = new Team(random, ntfy, mail);
  const firstHandover = new Date(Date.now() + DAY_MS).setUTCHours(9, 0, 0, 0);
  const monitors = new Monitors();
  await monitors.start(await team.setUp(firstHandover), kuma);

  const run = new Run(hosts, monitors, team);
  const [start, mailsBefore] = [Date.now(), mail.mails.length];
  const loads: number[] = [];
  setInterval(() => loads.push(loadavg()[0] ?? 0), 10_000);
  for (const [index, day] of days.entries()) {
    log(`day ${index + 1} of ${days.length}`);
    await run.live(day, firstHandover + index * DAY_MS);
    writeFileSync('record.json', JSON.stringify(await run.record(), null, 1));
  }

  const week = await run.record();
  const verdict = judge(week);
  const { median, max } = figure(loads, 1);
  const length = `${counted(days.length, 'day')} in ${Math.round((Date.now() - start) / 60_000)} minutes`;
  console.log(`\n${length}, with ${mail.mails.length - mailsBefore} mails; load average ${median}, at most ${max}`);
  console.log(reportOf(week, verdict));
  console.log(await hosts.synod('backup', '--check'));
  // A monitor that has noticed nothing would make any pager look perfect.
  const caused = days.flatMap(({ breakages }) => breakages).length;
  if (week.outages.length < caused)
    throw new Error(`the monitors have recorded ${week.outages.length} of ${caused} outages`);
  return verdict.missed.length > 0 ? EXIT.failure : EXIT.ok;
}

// The standard input ends when main.ts is gone, however that has happened.
process.stdin.on('end', () => process.exit(EXIT.failure)).resume();
main(JSON.parse(process.argv[2] ?? '')).then(process.exit, (error: Error) => {
  console.error(`week: ${error.message}`);
  process.exit(EXIT.failure);
});
