/**
 * Checks paging under faults. A team posts, acknowledges and deletes urgent messages while its on-call groups change. Each gateway runs the
 * real push sender, and urgent-model.ts checks the log and the pushes that reach the devices. Waiting for an hour is cheap, because the
 * scenario only sets the wall clocks forward. A monitor's alerts page the same groups (alert-pages.ts).
 */

import type { Command } from '../../../src/chat/api/commands';
import { NOTICE_SENDER_NICK } from '../../../src/chat/values/names';
import { Client, type ConnectOptions } from '../../../src/client/session/client';
import type { ClientEvent } from '../../../src/client/session/events';
import { webMessage } from '../../../src/gateway/channels/web-push/web-message';
import { type Deliver, webPushChannel } from '../../../src/gateway/channels/web-push/web-push';
import { AS_GATEWAY } from '../../../src/gateway/multiplexer/upstream';
import { OutboxSender } from '../../../src/gateway/outbox/sender';
import { type Random, randomInt } from '../../../src/lib/prng';
import { person } from '../../support/people';
import { VERSION_0_6 } from '../../support/releases';
import { subscribing, VAPID } from '../../unit/chat/subscribing';
import { ADD_MONITOR, ALERTS_ROOM, AlertPages, MONITOR, reportOf } from './alert-pages';
import type { VirtualCluster } from './cluster';
import { FIRST_ADMIN, GATEWAY } from './config';
import { type FaultContext, pick } from './fault-context';
import type { VirtualGateway } from './gateways';
import { streamOf } from './plan';
import { Host, type VirtualProcess } from './process';
import { Violation } from './trace';
import { CHAIN, HOUR_MS, MINUTE_MS, OPTED_OUT, ROOM, type Urgent, UrgentModel } from './urgent-model';

const PAUSE: Command = { type: 'pause', minutes: 24 * 60 };
/** Each teammate's notification settings. Runs begin at 22:13 UTC, which is within the quiet hours below. */
const SETTINGS: Readonly<Record<string, readonly Command[]>> = {
  ann: [],
  bob: [PAUSE],
  cy: [{ type: 'quiet-hours', from: '18:00', to: '09:00', timeZone: 'UTC' }],
  [OPTED_OUT]: [PAUSE, { type: 'allow-urgent', on: false }],
  eve: [{ type: 'level', room: ROOM, level: 'muted' }],
};
const NICKS = Object.keys(SETTINGS);
/** The only teammate who leaves the room, and so misses events. */
const ROAMER = 'eve';
const JOIN: Command = { type: 'join', room: ROOM };

/** The approximate number of random actions during the faults. */
const ACTS = 40;
/**
 * The maximum number of urgent messages during the faults. It stays within a member's rate limit, and leaves room in a contact method's
 * queue for the three messages of the final phase.
 */
const MAX_POSTS = 5;
/** The share of pushes that fail during the faults. */
const FAILING = 0.3;
/** The time within which a due escalation step must happen and its pushes must be sent, even if the sending gateway fails. */
const ON_TIME_MS = 10_000;
/** How long the cluster may take to settle after the faults. It allows for the longest delay before a failed push is retried. */
const RECOVERED_MS = 60_000;
/** When the clocks skip forward to an escalation step, they stop this much short of it, to detect a step that happens too early. */
const LEAD_MS = 1500;

export type Until = (condition: () => boolean, atMs: number) => Promise<void>;

/** The private part of a gateway's `OutboxSender` that the simulator reads. */
interface Sender {
  readonly isSending: boolean;
}

class Teammate {
  readonly process: VirtualProcess;
  readonly client: Client;
  /** The commands without an outcome, by ID. */
  readonly pending = new Map<string, Command>();
  readonly errors: string[] = [];
  /** The outcomes of urgent messages that this teammate has seen. */
  private readonly outcomes: [index: number, outcome: string][] = [];
  private posts = 0;

  constructor(
    cluster: VirtualCluster,
    readonly nick: string,
    number: number,
    private readonly onConfirmed: (command: Command, nick: string) => void,
    login: { readonly nick: string; readonly code?: string } = { nick },
  ) {
    this.process = cluster.process(new Host(nick));
    const onEvent = (event: ClientEvent) => this.onEvent(event);
    this.client = connect(cluster, this.process, number, { ...login, device: 'phone', history: 0, onEvent });
  }

  post(...commands: readonly Command[]): void {
    for (const command of commands) {
      this.posts += 1;
      const id = String(this.posts);
      this.pending.set(id, command);
      this.process.guard(() => this.client.post(command, id))();
    }
  }

  hasSeen({ index, outcomes }: Urgent): boolean {
    return String(this.outcomes.flatMap(([target, outcome]) => (target === index ? outcome : []))) === String(outcomes);
  }

  private onEvent(event: ClientEvent): void {
    if (event.type === 'message' && event.nick === NOTICE_SENDER_NICK && event.room === ROOM)
      this.outcomes.push([event.target ?? 0, 'the room is told']);
    if (event.type === 'room-event' && event.room === ROOM && event.event === 'urgency' && event.state !== 'waiting') {
      const { target = 0, state, nick } = event;
      this.outcomes.push([target, state === 'acknowledged' ? `${state} ${nick}` : state]);
    }
    if (event.type !== 'ack' && event.type !== 'error') return;
    const command = this.pending.get(event.id ?? '');
    this.pending.delete(event.id ?? '');
    if (event.type === 'error') this.errors.push(event.message);
    else if (command) this.onConfirmed(command, this.nick);
  }
}

export class OnCall {
  private readonly random: Random;
  private readonly delays: readonly number[];
  private readonly model: UrgentModel;
  private readonly alerts: AlertPages;
  private monitor: Teammate | undefined;
  private readonly admin: Teammate;
  private readonly people: readonly Teammate[];
  /** The push sender of each gateway. A killed gateway's entry stays until the faults are over, as its last commands may still commit. */
  private readonly senders = new Map<VirtualGateway, Sender>();
  /**
   * The urgent messages for which a teammate's acknowledgement was confirmed. They are compared with the model later, because in a
   * one-server cluster the confirmation can be sent before the model has seen the round.
   */
  private readonly confirmed = new Set<Urgent>();
  private posts = 0;
  private failing = 0;

  constructor(
    private readonly cluster: VirtualCluster,
    seed: number,
    private readonly until: Until,
  ) {
    this.random = streamOf(seed, 94);
    this.delays = CHAIN.slice(1).map(() => this.one([1, 3, 7, 12]));
    const delaysMs = this.delays.map((minutes) => minutes * MINUTE_MS);
    this.model = new UrgentModel(delaysMs, cluster.checks.paths);
    cluster.checks.onRound = (events) => this.model.onRound(events);
    this.alerts = new AlertPages(cluster, seed, NICKS);
    const onConfirmed = this.onConfirmed.bind(this);
    this.admin = new Teammate(cluster, FIRST_ADMIN.nick, FIRST_ADMIN.number, onConfirmed);
    this.people = NICKS.map((nick, at) => new Teammate(cluster, nick, 9300 + at, onConfirmed));
  }

  /**
   * Prepares the scenario before the faults: all teammates register for pushes, and the admin creates the on-call groups.
   * @throws Violation
   */
  async setUp(): Promise<void> {
    const { cluster, admin, people } = this;
    this.startSenders();
    await this.settle('the start', RECOVERED_MS, () => !!this.sending && cluster.checks.version >= VERSION_0_6);
    for (const one of people) one.post(JOIN, subscribing(one.nick, { form: 'web' }), ...(SETTINGS[one.nick] ?? []));
    await this.settle('the start', ON_TIME_MS);
    admin.post(JOIN, ...CHAIN.map((group) => this.newMembers(group)));
    for (const [at, afterMinutes] of this.delays.entries())
      admin.post({ type: 'set-group-fallback', group: CHAIN[at] ?? '', fallback: CHAIN[at + 1] ?? '', afterMinutes });
    admin.post(...ADD_MONITOR);
    await this.settle('the start', ON_TIME_MS);
    this.monitor = new Teammate(cluster, MONITOR.nick, MONITOR.number, () => {}, { nick: '', code: MONITOR.code });
    const [error] = [admin, ...people].flatMap(({ errors }) => errors);
    if (error) throw new Violation('no errors', `the team was told: ${error}`);
  }

  /** Acts at random times, until the faults are repaired. */
  talk(faults: FaultContext, durationMs: number): void {
    this.failing = FAILING;
    faults.later((2 * this.random.next() * durationMs) / ACTS, () => {
      this.startSenders();
      this.act();
      const [nick, command] = this.alerts.nextCommand();
      this.everybody.find((one) => one.nick === nick)?.post(command);
      this.talk(faults, durationMs);
    });
  }

  /**
   * The final phase, after the faults. Checks that escalation steps come on time, also when clocks go back, after a long outage and when
   * the sending gateway fails, and that paging stops after an hour.
   * @throws Violation
   */
  async finish(isEqual: () => boolean): Promise<void> {
    const { cluster, model, admin, people, random } = this;
    const { balancers, gateways } = cluster;
    this.failing = 0;
    this.startSenders();
    for (const { host } of cluster.slots) host.setRight(cluster.nowMs);
    const isAwake = () => [...cluster.servers, ...balancers, ...gateways].every(({ process }) => !process?.isPaused);
    await this.settle('the faults', RECOVERED_MS, () => isEqual() && isAwake() && !!this.sending);
    for (const gateway of this.senders.keys()) if (!gateway.process.isAlive) this.senders.delete(gateway);

    // This alert is never answered, so it must page throughout the final phase.
    this.monitor?.post(reportOf('Unanswered', 'firing', 'critical'));
    await this.pageNow('@oncall');
    await this.settle('a post', ON_TIME_MS);
    for (let steps = 2; steps > 0; steps -= 1) {
      const dueAt = Math.min(...model.waiting.map((message) => message.dueAt));
      this.skip(Math.max(0, dueAt - LEAD_MS - cluster.wallMs));
      await this.settle('a step was due', LEAD_MS + ON_TIME_MS, () => cluster.wallMs >= dueAt);
    }

    this.skip(-20 * MINUTE_MS);
    await this.settle('the clocks were set back', ON_TIME_MS);

    if (cluster.config.storage === 'disk') for (const slot of cluster.servers) cluster.killServer(slot);
    this.skip(randomInt(random, 6, 25) * MINUTE_MS);
    for (const slot of cluster.servers) cluster.startServer(slot);
    await this.settle('a long outage', RECOVERED_MS, () => isEqual() && !!this.sending);

    await this.pageNow('@oncall @bob');
    this.failSender();
    await this.settle("the failure of the sender's host", ON_TIME_MS);

    // From now on all pushes fail, so a push that wrongly stays queued shows up as a retry.
    this.failing = 1;
    await this.pageNow('@ann @bob');
    this.acknowledge(model.waiting.at(-1) as Urgent, 2);
    await this.until(() => people.every(({ pending }) => pending.size === 0), cluster.nowMs + ON_TIME_MS);
    this.skip(HOUR_MS);
    await this.settle('an hour', ON_TIME_MS);
    // A message whose fallback groups had not been paged has taken one more step.
    this.skip(5 * MINUTE_MS);
    await this.settle('the last step', ON_TIME_MS, () => model.waiting.length === 0);
    // Check that paging has stopped for good: the model reports any further push or escalation. The posts wake up the push sender.
    for (let turns = 2; turns > 0; turns -= 1) {
      admin.post({ type: 'say', room: ROOM, text: 'all quiet', kind: 'message' });
      this.skip(10 * MINUTE_MS);
      await this.until(() => false, cluster.nowMs + LEAD_MS);
    }
  }

  private get everybody(): readonly Teammate[] {
    return [this.admin, ...this.people, ...(this.monitor ? [this.monitor] : [])];
  }

  private get sending(): VirtualGateway | undefined {
    const [one, another] = this.cluster.gateways.filter((gateway) => this.senders.get(gateway)?.isSending);
    return another ? undefined : one;
  }

  /** Waits until every command has an outcome, all due escalation steps and pushes have happened, and everybody has seen the results. */
  private async settle(after: string, withinMs: number, isReady = () => true): Promise<void> {
    const { cluster, model, people } = this;
    const missing = () => [
      ...this.alerts.missing(this.failing < 1),
      ...model.missing(cluster.wallMs, this.failing < 1),
      ...[...this.confirmed].flatMap(({ state, index }) =>
        state === 'waiting' || state === 'unanswered' ? `the confirmed acknowledgement of message ${index}` : [],
      ),
      ...this.everybody.flatMap(({ nick, pending }) => (pending.size > 0 ? `an answer to ${nick}` : [])),
      ...[...model.messages.values()].flatMap((message) =>
        people
          .filter((one) => message.state !== 'deleted' && one.nick !== ROAMER && !one.hasSeen(message))
          .map(({ nick }) => `"${message.outcomes}" of message ${message.index} on the screen of ${nick}`),
      ),
      ...(isReady() ? [] : ['a calm cluster with one sender']),
    ];
    await this.until(() => missing().length === 0, cluster.nowMs + withinMs);
    const [first] = missing();
    if (cluster.violation || first) throw new Violation('urgent', `${withinMs} ms after ${after}, ${first} is missing`);
  }

  private act(): void {
    const { admin, model, random } = this;
    const dice = random.next();
    const somebody = this.one(this.people);
    const message = pick([...model.messages.values()], random.next());
    if (dice < 0.15 || !message) {
      if (this.posts < MAX_POSTS)
        this.page(this.one([admin, somebody]), this.one(['@oncall', '@oncall @cy', '@ann @bob']));
    } else if (dice < 0.45) this.skip(this.one([1, 2, 4, 5, 5, 12]) * MINUTE_MS);
    else if (dice < 0.65) admin.post(this.newMembers(this.one(CHAIN)));
    else if (dice < 0.73) this.acknowledge(message, this.one([1, 2]));
    else if (dice < 0.85) {
      const reply: Command = { type: 'say', room: ROOM, text: 'on it', kind: 'message', target: message.index };
      this.one([admin, somebody]).post(reply);
    } else if (dice < 0.88) admin.post({ type: 'delete', room: ROOM, index: message.index });
    else this.people[NICKS.indexOf(ROAMER)]?.post(dice < 0.93 ? { type: 'leave', room: ROOM, text: '' } : JOIN);
  }

  private page(sender: Teammate, text: string): void {
    this.posts += 1;
    sender.post({ type: 'say', room: ROOM, text, kind: 'urgent' });
  }

  private pageNow(text: string): Promise<void> {
    this.page(this.admin, text);
    return this.until(() => this.admin.pending.size === 0, this.cluster.nowMs + ON_TIME_MS);
  }

  /** Lets `count` people acknowledge the message at the same time. */
  private acknowledge({ index, volunteers }: Urgent, count: number): void {
    const first = randomInt(this.random, 0, NICKS.length - count);
    for (const one of this.people.slice(first, first + count)) {
      volunteers.add(one.nick);
      one.post({ type: 'acknowledge', room: ROOM, index });
    }
  }

  private onConfirmed(command: Command, nick: string): void {
    if (command.type !== 'acknowledge') return;
    const message = this.model.messages.get(command.index) as Urgent;
    this.confirmed.add(message);
    if (message.state === 'acknowledged' && message.outcomes.at(-1) !== `acknowledged ${nick}`)
      this.cluster.checks.paths.take('an acknowledgement that came second');
  }

  private newMembers(group: string): Command {
    return { type: 'set-group', group, nicks: NICKS.filter(() => this.random.next() < 0.3) };
  }

  private skip(ms: number): void {
    this.cluster.note('time', `skips ${Math.round(ms / 1000)} s`);
    this.cluster.scheduler.skippedMs += Math.round(ms);
    // Each server remembers the offsets of its peers' clocks for a minute, and trusts their median. Shift the remembered offsets too.
    // Otherwise those of removed servers, which are never updated, could make the new time look wrong.
    for (const { core } of this.cluster.running) {
      const { heard } = core.logClock as unknown as { heard: Map<number, { offsetMs: number }> };
      for (const clock of heard.values()) clock.offsetMs += Math.round(ms);
    }
  }

  /** Kills or permanently silences the gateway that sends the pushes, usually together with its server and its balancer. */
  private failSender(): void {
    const { cluster, random } = this;
    const gateway = this.sending as VirtualGateway;
    const server = cluster.f > 0 ? cluster.servers.find(({ id }) => id === gateway.server) : undefined;
    const balancer = cluster.balancers.find(({ self }) => self.clients === gateway.home?.endpoint);
    const isSilent = random.next() < 0.5;
    for (const { process } of [gateway, ...[server, balancer].flatMap((one) => (random.next() < 0.8 && one) || [])]) {
      cluster.note(process?.host.name ?? '', isSilent ? 'falls silent' : 'dies');
      if (isSilent) process?.pause(HOUR_MS);
      else process?.kill();
    }
  }

  /** Starts a push sender on each gateway that has none yet. */
  private startSenders(): void {
    const { cluster, model, random } = this;
    for (const gateway of cluster.gateways.filter((one) => !this.senders.has(one))) {
      const { process: machine, multiplexer: sharedConnection } = gateway;
      const deliver: Deliver = ({ nick }, payload) =>
        new Promise((resolve) => {
          const { room, index, time, isUrgent } = JSON.parse(payload);
          let onTaken = () => {};
          try {
            if (room === ROOM) onTaken = model.onPush(machine.pid, nick, index, time);
            if (room === ALERTS_ROOM && isUrgent)
              onTaken = this.alerts.model.onNotified(nick, 'web-push', room, index, true);
          } catch (error) {
            cluster.fail('a push', error);
          }
          const result = random.next() < this.failing ? 'retry' : 'accepted';
          machine.timers.after(300 * random.next(), () => {
            cluster.note(machine.host.name, `pushes ${index ?? 'a dismissal'} to ${nick}: ${result}`);
            if (result === 'accepted') onTaken();
            else model.failing.add(nick);
            machine.timers.after(100 * random.next(), () => resolve({ result, detail: '' }));
          });
        });
      const sender = new OutboxSender({
        connect: (hooks) => connect(cluster, machine, GATEWAY, { ...AS_GATEWAY, sharedConnection, ...hooks }),
        ...{
          vapid: VAPID,
          channels: { 'web-push': webPushChannel(webMessage, deliver) },
          derive: () => new Uint8Array(32),
          chatUrl: () => 'https://chat.example/',
          pageLinkOf: () => 'ack',
          machine,
          log: cluster.logOf(machine.host.name),
        },
      });
      this.senders.set(gateway, sender as unknown as Sender);
    }
  }

  private one<Item>(items: readonly Item[]): Item {
    return pick(items, this.random.next()) as Item;
  }
}

export function connect(
  cluster: VirtualCluster,
  machine: VirtualProcess,
  number: number,
  own: Partial<ConnectOptions> & Pick<ConnectOptions, 'nick' | 'device' | 'history' | 'onEvent'>,
): Client {
  const { balancers, cluster: name, limits } = cluster.config;
  const place = { endpoints: balancers.map(({ clients }) => clients), cluster: name };
  const transport = cluster.transportOf(machine);
  return new Client({ ...place, transport, signer: person(number), limits: limits.client, machine, ...own });
}
