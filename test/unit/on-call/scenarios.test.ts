/**
 * Runs the scenario files in `scenarios/`: events go in, and a timeline of the pages on people's phones comes out.
 * `SYNOD_REWRITE=1 npx jest test/unit/on-call/scenarios` records the timelines again; review the diff afterwards.
 *
 * Each scenario begins at 00:00. The critical alerts of the webhook `monitor` page @oncall, which is Bob, and after 15
 * minutes its fallback @leads, which is Carol. Alice is the admin, Dave a member and Gus a guest. All but Gus have a phone.
 * A DURATION is written as 90s, 5m, 4h or 2d. A CARD is named by its title. The commands are:
 *
 *   fire KEY [SEVERITY] [on CARD]     the monitor reports an alert; by default it is critical, on a card named KEY
 *   resolve KEY                       the monitor reports the alert's end
 *   storm N [on CARD]                 the monitor reports N alerts at once, by default each with a card of its own
 *   wait DURATION                     lets time pass
 *   every DURATION N times: COMMAND   plays COMMAND and waits, N times; `{n}` counts, and `;` separates commands
 *   outage DURATION                   lets time pass while no server runs
 *   clocks DURATION back              sets the clocks of all servers back
 *   NICK acks                         acknowledges the last page on their phone
 *   NICK acks CARD                    acknowledges a card as an open client shows it
 *   NICK answers                      from now on, acknowledges each page after a minute
 *   NICK snoozes CARD DURATION        snoozes a card; 0m ends its snooze
 *   NICK resolves CARD                resolves a card by hand
 *   NICK sends JSON                   sends any other command; so can `monitor`, and Bob's bot `rota`
 *   NICK loses the phone              removes their contact method
 *   cards                             prints the state that each card shows
 *   rings                             prints how often each phone has rung since the last `rings`
 */
import { join } from 'node:path';
import type { Command } from '../../../src/chat/api/commands';
import { Contacts } from '../../../src/chat/features/outbox/contact-methods';
import { MAX_ALERTS_IN_REPORT, SEVERITIES } from '../../../src/chat/values/alerts';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '../../../src/chat/values/limits';
import { storedDetails } from '../../../src/chat/values/notified';
import { formatUrgency } from '../../../src/chat/values/urgency';
import { dueOf } from '../../../src/server/outbox/due';
import { asPage } from '../../../src/server/outbox/pages';
import { withEdits } from '../../../src/store/history/target-index';
import { testScenarios } from '../../support/scenario-files';
import { alert, cardsOf, HOOK, monitored, START_MS } from '../chat/monitor';
import { BOT, CAROL, DAVE, GATEWAY, GUEST, nicksOf, post, setFallback, setGroup } from '../chat/on-call';
import { endpointOf, subscribing, VAPID } from '../chat/subscribing';
import { ALICE, BOB, sweepDue } from '../chat/world';

const SESSIONS: Record<string, string> = {
  alice: ALICE,
  bob: BOB,
  carol: CAROL,
  dave: DAVE,
  gus: GUEST,
  monitor: HOOK,
  rota: BOT,
};
const UNITS_MS: Record<string, number> = { s: 1000, m: MINUTE_MS, h: HOUR_MS, d: DAY_MS };
const TICK_MS = 30_000;

const msOf = (duration = '') => Number.parseInt(duration, 10) * UNITS_MS[duration.slice(-1)]!;

testScenarios('the paging scenario %s produces its recorded timeline', join(__dirname, 'scenarios'), () => new Story());

class Story {
  private readonly world = monitored();
  private lines: string[] = [];
  private seenEvents = 0;
  /** The last page on each person's phone. */
  private readonly phones = new Map<string, { room: string; index: number; revision: number }>();
  private readonly rings = new Map<string, number>();
  /** When each person who answers by themselves will do so next. */
  private readonly answersAt = new Map<string, number>();

  constructor() {
    const { world } = this;
    world.open(GATEWAY, '', { visit: 'reading' });
    world.does(GATEWAY, { type: 'send-pushes', vapid: VAPID, position: 0 });
    for (const nick of ['alice', 'bob', 'carol', 'dave'])
      world.does(SESSIONS[nick]!, subscribing(nick, { form: 'web' }));
    world.does(ALICE, setGroup('leads', 'carol'), setFallback('oncall', 'leads', 15));
    this.seenEvents = world.history.length;
  }

  take(): string[] {
    return this.lines.splice(0);
  }

  play(line: string): void {
    const [command = '', ...words] = line.split(' ');
    const card = / on (.+)/.exec(line)?.[1];
    const severity = SEVERITIES.find((one) => one === words[1]) ?? 'critical';
    if (command === 'fire') this.report([words[0]!], card ?? words[0]!, { severity });
    else if (command === 'resolve') this.report([words[0]!], words[0]!, { state: 'resolved' });
    else if (command === 'storm') this.storm(Number(words[0]), card);
    else if (command === 'wait') this.wait(msOf(words[0]));
    else if (command === 'every') this.repeat(msOf(words[0]), Number(words[1]), words.slice(3).join(' '));
    else if (command === 'outage') this.world.timeMs += msOf(words[0]);
    else if (command === 'clocks') this.world.jumpMs -= msOf(words[0]);
    else if (command === 'cards') this.printCards();
    else if (command === 'rings') this.printRings();
    else if (command in SESSIONS) this.act(command, words[0]!, words.slice(1));
    else throw new Error(`no such command: ${line}`);
    this.settle();
  }

  private act(nick: string, verb: string, words: readonly string[]): void {
    const rest = words.join(' ');
    const shown = (title: string) => (title ? this.shown(title) : this.phones.get(nick)!);
    if (verb === 'acks') this.send(nick, { type: 'acknowledge-alerts', ...shown(rest) });
    else if (verb === 'answers') this.answersAt.set(nick, Number.POSITIVE_INFINITY);
    else if (verb === 'resolves') this.send(nick, { type: 'resolve-alert', ...shown(rest) });
    else if (verb === 'sends') this.send(nick, JSON.parse(rest));
    else if (verb === 'loses') this.send(nick, { type: 'unsubscribe', endpoint: endpointOf(nick) });
    else if (verb === 'snoozes') {
      const minutes = msOf(words.at(-1)) / MINUTE_MS;
      this.send(nick, { type: 'snooze', ...shown(words.slice(0, -1).join(' ')), minutes });
    } else throw new Error(`no such action: ${verb}`);
  }

  private send(nick: string, command: Command): void {
    const { refusal } = post(this.world, SESSIONS[nick]!, command).outcomes[0] ?? {};
    if (refusal) this.note(`${nick} is refused: ${refusal.message}`);
  }

  private report(keys: readonly string[], title: string, event: Omit<Parameters<typeof alert>[0], 'key'>): void {
    const alerts = keys.map((key) => ({ key, label: key, ...event }));
    this.send('monitor', alert(alerts, { cardKey: title, card: { title } }));
  }

  private storm(size: number, card: string | undefined): void {
    const step = card ? MAX_ALERTS_IN_REPORT : 1;
    for (let first = 0; first < size; first += step) {
      const keys = Array.from({ length: Math.min(step, size - first) }, (_, at) => `alert${first + at + 1}`);
      this.report(keys, card ?? keys[0]!, { severity: 'critical' });
      this.settle();
    }
  }

  private repeat(ms: number, times: number, commands: string): void {
    for (let n = 1; n <= times; n += 1) {
      for (const command of commands.split('; ')) this.play(command.replaceAll('{n}', String(n)));
      this.wait(ms);
    }
  }

  private wait(ms: number): void {
    for (let left = ms; left > 0; left -= TICK_MS) {
      this.world.timeMs += Math.min(left, TICK_MS);
      for (const [nick, at] of this.answersAt) {
        if (at > this.world.timeMs) continue;
        this.answersAt.set(nick, Number.POSITIVE_INFINITY);
        this.act(nick, 'acks', []);
      }
      this.settle();
    }
  }

  /** Does what the leader and the gateway do by themselves: it sweeps, and sends the notifications that are due. */
  private settle(): void {
    const { world } = this;
    for (let round = 0; round < 3 && sweepDue(world.state, world.timeMs); round += 1) world.sweep(0);
    for (const { kind, room, text } of world.history.slice(this.seenEvents)) {
      const person = kind === 'notice' && [...world.state.people.values()].find(({ key }) => room.includes(key));
      if (person) this.note(`${person.nick} is told: ${text}`);
    }
    this.seenEvents = world.history.length;
    for (const key of world.state.table(Contacts).byKey.keys()) while (this.push(key));
  }

  /** Sends a person's next notification, if one is due. */
  private push(person: string): boolean {
    const { world } = this;
    const subscriber = world.state.table(Contacts).get(person);
    const [method] = subscriber?.methods ?? [];
    const due = subscriber && method && dueOf(world.state, subscriber, method, world.timeMs + world.jumpMs);
    if (!method || (due?.type !== 'announce' && due?.type !== 'withdraw')) return false;
    const report = { subscription: method.number, result: 'done', shown: 0, ended: [] } as const;
    if (due.type === 'withdraw') {
      world.does(GATEWAY, { type: 'pushed', ...report, ended: due.notifications.map(({ position }) => position) });
      return true;
    }
    const { room, index, position, time } = due.notifications[0]!;
    if (due.kind === 'page') this.ring(world.state.people.get(person)!.nick, room, index);
    world.does(GATEWAY, { type: 'pushed-call', ...report, shown: position, time });
    return true;
  }

  private ring(nick: string, room: string, index: number): void {
    const { runs, state, timeMs } = this.world;
    const ofRoom = runs.filter((one) => one.room === room);
    const page = asPage(state, withEdits(ofRoom, ofRoom).find((one) => one.index === index)!);
    this.note(`${nick} is paged: ${page.texts.at(0).split('\n')[0]}`);
    this.phones.set(nick, { room, index, revision: storedDetails(page).alert?.revision ?? 0 });
    this.rings.set(nick, (this.rings.get(nick) ?? 0) + 1);
    const answersAt = this.answersAt.get(nick);
    if (answersAt) this.answersAt.set(nick, Math.min(answersAt, timeMs + MINUTE_MS));
  }

  /** The last `urgency` event of a card in the lobby. */
  private urgencyOf(index: number) {
    const event = this.world.history.findLast((one) => one.kind === 'urgency' && one.target === index);
    return event && { ...JSON.parse(event.details ?? ''), nick: event.nick, time: event.time };
  }

  /** The newest card with this title, with the revision that an open client would name. */
  private shown(title: string) {
    const { index, alert } = cardsOf(this.world).findLast(({ cards }) => cards?.[0]?.title === title)!;
    return { room: 'lobby', index, revision: Math.max(alert?.revision ?? 0, this.urgencyOf(index)?.revision ?? 0) };
  }

  private printCards(): void {
    for (const { index, text } of cardsOf(this.world)) {
      const urgency = this.urgencyOf(index);
      const state = urgency ? formatUrgency(urgency, nicksOf(this.world, urgency.called)) : 'has paged nobody';
      this.note(`message ${index}, ${text.split('\n')[0]}: ${state}`);
    }
  }

  private printRings(): void {
    this.note(`rings: ${[...this.rings].map((one) => one.join(' ')).join(', ') || 'none'}`);
    this.rings.clear();
  }

  private note(text: string): void {
    const ms = this.world.timeMs - START_MS;
    const day = ms >= DAY_MS ? `day ${Math.floor(ms / DAY_MS) + 1}, ` : '';
    this.lines.push(`${day}${new Date(ms).toISOString().slice(11, 19).replace(/:00$/, '')} ${text}`);
  }
}
