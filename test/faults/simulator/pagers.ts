/**
 * Checks the delivery of pages through all channels. Each gateway runs the real `OutboxSender` with the failing services of
 * notification-services.ts, and delivery-model.ts checks what they get. The cluster begins with the previous protocol version, and is upgraded while
 * a page waits. People then set up pagers, and acknowledge in the chat, by link and in Pushover's app. Gateways are killed and frozen.
 */

import { createHash } from 'node:crypto';
import type { Command } from '../../../src/chat/api/commands';
import { methodNumbered } from '../../../src/chat/features/outbox/contact-methods';
import { Pagers as PagerRows } from '../../../src/chat/features/outbox/pager-state';
import { ChannelOffers, senderOf } from '../../../src/chat/features/outbox/senders';
import { CHANNEL_NAMES, type ChannelName, type PageReference } from '../../../src/chat/values/outbox';
import { PAGER_SERVICE_NAMES, type PagerService } from '../../../src/chat/values/pager-services';
import { ChatSession, type SessionHooks } from '../../../src/client/session/chat-session';
import { AS_GATEWAY } from '../../../src/gateway/multiplexer/upstream';
import { OutboxSender, type SenderOptions } from '../../../src/gateway/outbox/sender';
import type { Random } from '../../../src/lib/prng';
import { PROTOCOL_VERSION } from '../../../src/protocol/wire/frames';
import { endpointOf, subscribing, VAPID } from '../../unit/chat/subscribing';
import type { VirtualCluster } from './cluster';
import { FIRST_ADMIN, GATEWAY } from './config';
import { type Address, DeliveryModel, type Page } from './delivery-model';
import { type FaultContext, pick } from './fault-context';
import { VirtualGateway } from './gateways';
import { type Attempt, DEADLINE_MS, NotificationService, SERVICE_FAULTS } from './notification-services';
import { connect, type Until } from './on-call';
import { streamOf } from './plan';
import { Host } from './process';
import { Violation } from './trace';
import { ROOM } from './urgent-model';

const NICKS = ['ann', 'bob', 'cy'];
/** The approximate number of random actions during the faults. */
const ACTS = 40;
/** The maximum number of urgent messages during the faults, which leaves room in a queue for those of the final phase. */
const MAX_POSTS = 4;
/** The time within which a page reaches a working service, and a pager is told that it is over, even if the sending gateway fails. */
const ON_TIME_MS = 10_000;
/** The time within which an acknowledgement in Pushover's app arrives, even if the polling gateway fails. */
const POLLED_MS = ON_TIME_MS + 5000;
/** The time within which a channel catches up after its service has recovered: the longest wait for an answer, a pause and a backoff. */
const RECOVERED_MS = DEADLINE_MS + 5000 + 30_000 + ON_TIME_MS;
/** A gateway that could not use a service checks it again after this time. */
const CHECKED_MS = 60_000 + DEADLINE_MS;
/** A gateway that is frozen for this long loses its channels. */
const FROZEN_MS = 12_000;
/** Longer than a request to a working service takes, and too short for a failover. */
const SILENT_MS = 500;

/** The private part of an `OutboxSender` that the simulator reads. */
interface Sender {
  readonly connection?: { readonly client: { readonly session: { readonly identity: { readonly session: string } } } };
  readonly isQuerying: boolean;
  readonly inFlight: ReadonlyMap<number, unknown>;
  readonly monitors: ReadonlyMap<ChannelName, { readonly pauseMs: number }>;
}

export class Pagers {
  private readonly random: Random;
  private readonly model: DeliveryModel;
  private readonly services: Readonly<Record<ChannelName, NotificationService>>;
  private readonly people = new Map<string, ChatSession>();
  /** Each gateway's sender, and the session with which it serves the links in pages. */
  private readonly gateways = new Map<VirtualGateway, { readonly sender: Sender; readonly links: ChatSession }>();
  /** The number of the people's commands that have no outcome yet. */
  private pending = 0;
  /** The number of urgent messages during the faults. */
  private posts = 0;
  /** Called when a gateway begins an attempt to send a page. */
  private onPageBegun: ((attempt: Attempt) => void) | undefined;

  constructor(
    private readonly cluster: VirtualCluster,
    seed: number,
    private readonly until: Until,
  ) {
    const random = streamOf(seed, 115);
    const model = new DeliveryModel(cluster);
    const onBegin = (attempt: Attempt) => {
      model.onBegin(attempt);
      if (attempt.notification.kind === 'page') this.onPageBegun?.(attempt);
    };
    const observer = { onBegin, onDelivered: (attempt: Attempt) => model.onDelivered(attempt) };
    const services = CHANNEL_NAMES.map((name) => [name, new NotificationService(name, cluster, random, observer)]);
    this.random = random;
    this.model = model;
    this.services = Object.fromEntries(services);
    for (const service of Object.values(this.services)) service.obeysAbort = random.next() < 0.6;
    cluster.checks.onRound = (events) => model.onRound(events);
    for (const [at, nick] of [FIRST_ADMIN.nick, ...NICKS].entries()) {
      const login = { nick, device: 'phone', history: 0 };
      const number = at === 0 ? FIRST_ADMIN.number : 9400 + at;
      const machine = cluster.process(new Host(nick));
      const open = (hooks: SessionHooks) => connect(cluster, machine, number, { ...login, ...hooks });
      this.people.set(nick, new ChatSession(open, { onEvent: () => {} }));
    }
  }

  /** @throws Violation */
  async setUp(): Promise<void> {
    const { cluster } = this;
    this.startSenders();
    await this.settle('the start', RECOVERED_MS, () => !!this.senderOf('mail'));
    for (const nick of this.people.keys()) void this.post(nick, { type: 'join', room: ROOM });
    await this.addPushAndMail();
    await this.upgradeWhilePaging();

    // Ann has a pager of each service, and the others have any of them.
    const pagers = NICKS.flatMap((nick) =>
      PAGER_SERVICE_NAMES.flatMap((one) => (nick === 'ann' || this.isLikely(0.5) ? this.addPager(nick, one) : [])),
    );
    await this.settle('the pagers were added', ON_TIME_MS, () => pagers.every((one) => this.lastTo(one)));
    const confirmed = pagers.filter(({ nick }) => nick === 'ann' || this.isLikely(0.7));
    for (const pager of confirmed) this.answer(this.lastTo(pager) as Attempt);
    const rows = () => cluster.checks.chat.table(PagerRows).rows();
    const isConfirmed = () => rows().filter((one) => !one.unconfirmedUntil).length === confirmed.length;
    await this.settle('the pagers were confirmed', POLLED_MS, isConfirmed);
    for (const pager of confirmed) pager.state = 'confirmed';
    this.posts = 0;
  }

  /** Acts at random times, until the faults are repaired. */
  talk(faults: FaultContext, durationMs: number): void {
    faults.later((2 * this.random.next() * durationMs) / ACTS, () => {
      this.startSenders();
      this.act();
      this.talk(faults, durationMs);
    });
  }

  /** The final phase, in which the servers work, and only services and gateways fail. @throws Violation */
  async finish(isEqual: () => boolean): Promise<void> {
    const { cluster, model } = this;
    this.startSenders();
    for (const { host } of cluster.slots) host.setRight(cluster.nowMs);
    await this.recover('the faults', isEqual);
    await this.acknowledgeAll();
    model.isCalm = true;
    await this.pageWhileServicesFail();
    await this.pageWhileGatewayIsRefused();
    await this.pageDuringFailover();
    await this.acknowledgeWhileFrozen();
  }

  // ---- Phases -----------------------------------------------------------------------------------------------------

  private async addPushAndMail(): Promise<void> {
    const mailboxes = NICKS.map((nick) => this.addAddress(nick, 'mail', `${nick}@example.org`));
    for (const { nick, address } of mailboxes) {
      this.addAddress(nick, 'web-push', endpointOf(nick)).state = 'confirmed';
      void this.post(nick, subscribing(nick, { form: 'web' }));
      void this.post(nick, { type: 'set-mailbox', email: address });
    }
    await this.settle('the addresses were added', ON_TIME_MS, () => mailboxes.every((one) => this.lastTo(one)));
    for (const mailbox of mailboxes) {
      mailbox.state = 'confirmed';
      void this.post(mailbox.nick, { type: 'confirm-mailbox', code: this.lastTo(mailbox)?.notification.code ?? '' });
    }
    await this.settle('the addresses were confirmed', ON_TIME_MS);
  }

  /** Checks that a page is delivered before the upgrade, and that a page which waits during the upgrade is delivered after it. */
  private async upgradeWhilePaging(): Promise<void> {
    const { cluster, model, services } = this;
    await this.page();
    await this.settle('a page before the upgrade', ON_TIME_MS);
    for (const service of [services['web-push'], services.mail]) service.state = this.one(['down', 'hangs', 'slow']);
    await this.page();
    if (cluster.checks.version >= PROTOCOL_VERSION)
      throw new Violation('delivery', 'the cluster was upgraded too early');
    model.isCalm = false;
    for (const slot of cluster.servers) {
      slot.version = PROTOCOL_VERSION;
      cluster.killServer(slot);
      cluster.startServer(slot);
    }
    await this.until(() => cluster.checks.version >= PROTOCOL_VERSION, cluster.nowMs + RECOVERED_MS);
    await this.recover('the upgrade');
    await this.acknowledgeAll();
  }

  /** Checks that failing services delay no other channel, and that their channels catch up. */
  private async pageWhileServicesFail(): Promise<void> {
    const working = CHANNEL_NAMES.filter(() => this.isLikely(0.5));
    for (const name of CHANNEL_NAMES) if (!working.includes(name)) this.services[name].state = this.one(SERVICE_FAULTS);
    await this.page();
    await this.settle('a page while other services fail', ON_TIME_MS, undefined, working);
    if (this.isLikely(0.5)) await this.acknowledgeAll(working);
    await this.wait(this.one([0, 10_000, 70_000]));
    await this.recover('the failure of services');
    await this.acknowledgeAll();
  }

  /** Checks that another gateway takes over a channel whose service refuses its sender. */
  private async pageWhileGatewayIsRefused(): Promise<void> {
    const { cluster } = this;
    const channel = this.one(['mail', ...PAGER_SERVICE_NAMES] as const);
    const hasOffers = () => this.workingOffers(channel) === cluster.gateways.length;
    await this.settle('the services have recovered', CHECKED_MS, hasOffers);
    this.services[channel].refused = [this.senderOf(channel)?.process.host.name ?? ''];
    await this.page();
    await this.settle(`${channel} has refused its sender`, ON_TIME_MS);
    await this.acknowledgeAll();
    this.services[channel].repair();
  }

  /** Checks that a failover causes at most one duplicate, and loses no acknowledgement in Pushover's app. */
  private async pageDuringFailover(): Promise<void> {
    const { model, random } = this;
    const fail = (channel: ChannelName) => this.fail(this.senderOf(channel) as VirtualGateway, this.isLikely(0.5));
    this.onPageBegun = ({ notification }) => {
      this.onPageBegun = undefined;
      this.cluster.scheduler.after(400 * random.next(), () => fail(notification.channel));
    };
    const page = await this.page();
    await this.settle('a failover', ON_TIME_MS);
    await this.wait(FROZEN_MS + 1000);
    const twice = [...model.addresses.values()].find((one) => model.duplicatesOf(page, one) > 1);
    if (twice) throw new Violation('delivery', `one failover has caused several duplicates at ${twice.address}`);

    const ringing = [...this.services.pushover.ringing.values()].filter((one) => model.pageOf(one) === page);
    if (ringing.length > 0) this.acknowledgeInApp(this.one(ringing));
    if (this.isLikely(0.5)) fail('pushover');
    await this.settle('an acknowledgement in the app', POLLED_MS + ON_TIME_MS);
    await this.recover('a failover');
    await this.acknowledgeAll();
  }

  /** Checks that a gateway sends no page when it thaws after the acknowledgement, if its channel can give up a request. */
  private async acknowledgeWhileFrozen(): Promise<void> {
    const { cluster, model, services } = this;
    const gateway = this.senderOf(this.one(CHANNEL_NAMES)) as VirtualGateway;
    // The gateway freezes with requests that it has not sent yet, or with the answer to a poll in its socket.
    const freeze = () => {
      this.onPageBegun = undefined;
      this.fail(gateway, true);
      // The gateway hears nothing just after its thaw. Otherwise the servers would make it give up its requests in time.
      cluster.scheduler.after(FROZEN_MS - 1, () => {
        for (const { process } of cluster.balancers) process?.pause(SILENT_MS);
      });
    };
    if (this.isLikely(0.5)) this.onPageBegun = (attempt) => attempt.gateway === gateway.process && freeze();
    else this.freezeAtAnswer(gateway, freeze);
    const page = await this.page();
    await this.settle('the freeze of a gateway', ON_TIME_MS);
    await this.acknowledgeAll();
    const before = model.delivered.length;
    const isFrozen = gateway.process.isPaused;
    await this.until(() => !gateway.process.isPaused, cluster.nowMs + FROZEN_MS);
    await this.wait(2000);
    await this.settle('the thaw of a gateway', ON_TIME_MS);
    const late = model.delivered.slice(before).filter((one) => isFrozen && model.pageOf(one) === page);
    const { address } = late.find(({ notification }) => services[notification.channel].obeysAbort)?.notification ?? {};
    if (address) throw new Violation('delivery', `a thawed gateway has paged ${address} after the acknowledgement`);
  }

  /** Calls `freeze` when the gateway has sent its first poll after the next page, so that the answer waits for its thaw. */
  private freezeAtAnswer(gateway: VirtualGateway, freeze: () => void): void {
    const { cluster, model } = this;
    const isDue = () => model.open.length > 0 && this.gateways.get(gateway)?.sender.isQuerying;
    const watch = (leftMs: number) => {
      if (isDue()) freeze();
      else if (leftMs > 0) cluster.scheduler.after(0.2, () => watch(leftMs - 0.2));
    };
    watch(300);
  }

  // ---- Actions ----------------------------------------------------------------------------------------------------

  private act(): void {
    const { cluster, model, random } = this;
    const dice = random.next();
    const service = this.services[this.one(CHANNEL_NAMES)];
    const recent = model.delivered.filter(({ notification }) => notification.page).at(-this.one([1, 2, 4, 8, 16]));
    if (dice < 0.2 || model.open.length === 0) {
      if (this.posts < MAX_POSTS && this.isLikely(0.5)) void this.postUrgent();
    } else if (dice < 0.45) service.state = this.one(['works', ...SERVICE_FAULTS]);
    else if (dice < 0.55) service.refused = this.isLikely(0.7) ? [this.one(cluster.gateways).process.host.name] : [];
    else if (dice < 0.65) this.fail(this.senderOf(service.name) ?? this.one(cluster.gateways), this.isLikely(0.7));
    else if (dice < 0.72) this.addPager(this.one(NICKS.slice(1)), this.one(PAGER_SERVICE_NAMES));
    else if (dice < 0.76) void this.acknowledge(this.one(model.open));
    else if (recent && dice < 0.9) this.answer(recent);
  }

  private postUrgent(): Promise<unknown> {
    const text = NICKS.flatMap((nick) => (nick === 'ann' || this.isLikely(0.6) ? `@${nick}` : [])).join(' ');
    this.posts += 1;
    return this.post(FIRST_ADMIN.nick, { type: 'say', room: ROOM, text, kind: 'urgent' });
  }

  private async page(): Promise<Page> {
    const { cluster, model } = this;
    const { size } = model.pages;
    void this.postUrgent();
    await this.until(() => model.pages.size > size, cluster.nowMs + ON_TIME_MS);
    if (model.pages.size === size) throw new Violation('delivery', 'an urgent message has paged nobody');
    return [...model.pages.values()].at(-1) as Page;
  }

  private acknowledge({ index }: Page): Promise<unknown> {
    return this.post('ann', { type: 'acknowledge', room: ROOM, index });
  }

  private acknowledgeAll(channels: readonly ChannelName[] = CHANNEL_NAMES): Promise<void> {
    for (const page of this.model.open) void this.acknowledge(page);
    return this.settle('an acknowledgement', ON_TIME_MS, () => this.model.open.length === 0, channels);
  }

  /** Acknowledges a page or a test where it has arrived, and enters its code. Pushover's notifications have no link. */
  private answer(attempt: Attempt): void {
    const { kind, channel, address, nick, page, pageId, code } = attempt.notification;
    const { model, services } = this;
    if (channel === 'web-push' || (channel === 'pushover' && services.pushover.ringing.get(pageId) !== attempt)) return;
    const isNew = kind === 'test' && model.addresses.get(address)?.state === 'unconfirmed';
    for (const one of model.addresses.values())
      if (
        isNew &&
        one.nick === nick &&
        one.channel === channel &&
        (one.address === address || one.state === 'confirmed')
      )
        one.state = 'uncertain';
    if (code) void this.post(nick, { type: 'confirm-pager', code });
    if (channel === 'pushover') return this.acknowledgeInApp(attempt);
    const reference: PageReference = JSON.parse(decodeURIComponent(page?.acknowledgeUrl.split('/').at(-1) ?? ''));
    const gateway = this.one(this.cluster.gateways);
    gateway.process.guard(async () => {
      const outcome = await this.gateways.get(gateway)?.links.post({ type: 'acknowledge-page', ...reference });
      if (outcome?.type === 'ack') model.onAnswered(attempt);
    })();
  }

  private acknowledgeInApp(attempt: Attempt): void {
    this.cluster.note(attempt.notification.nick, `acknowledges ${attempt.receipt} in the app`);
    this.services.pushover.acknowledgeInApp(attempt);
    this.model.onAnswered(attempt);
  }

  private addPager(nick: string, service: PagerService): Address {
    const address = `${nick}${service}${this.model.addresses.size}`.padEnd(service === 'pushover' ? 30 : 0, 'x');
    void this.post(nick, { type: 'set-pager', service, address });
    return this.addAddress(nick, service, address);
  }

  private addAddress(nick: string, channel: ChannelName, address: string): Address {
    const added: Address = { nick, channel, address, state: 'unconfirmed' };
    this.model.addresses.set(address, added);
    return added;
  }

  /** Freezes a gateway for long enough that it loses its channels, or kills it and starts it again. */
  private fail(gateway: VirtualGateway, isFrozen: boolean): void {
    const { cluster } = this;
    const { process, home } = gateway;
    cluster.note(process.host.name, isFrozen ? 'freezes' : 'dies');
    if (isFrozen) return process.pause(FROZEN_MS);
    process.kill();
    cluster.gateways[cluster.gateways.indexOf(gateway)] = new VirtualGateway(
      cluster,
      process.host.name,
      undefined,
      home,
    );
    this.startSenders();
  }

  private async post(nick: string, command: Command): Promise<void> {
    this.pending += 1;
    const outcome = await this.people.get(nick)?.post(command);
    this.pending -= 1;
    if (outcome?.type === 'error') this.cluster.note(nick, `is told: ${outcome.message}`);
  }

  // ---- Waiting ----------------------------------------------------------------------------------------------------

  /** Repairs the services, and waits until all channels have caught up. */
  private async recover(after: string, isReady = () => true): Promise<void> {
    const { servers, balancers, gateways } = this.cluster;
    const isAwake = () => [...servers, ...balancers, ...gateways].every(({ process }) => !process?.isPaused);
    for (const service of Object.values(this.services)) service.repair();
    // A gateway that has just died remains a channel's sender until its server notices that.
    const hasSenders = () => CHANNEL_NAMES.every((channel) => this.senderOf(channel));
    await this.settle(after, RECOVERED_MS, () => isAwake() && isReady() && hasSenders() && this.isIdle());
  }

  /** Whether every gateway is connected, has no attempt in flight, and pauses no channel, and no pager waits for a retry. */
  private isIdle(): boolean {
    const { gateways, checks, servers } = this.cluster;
    const time = servers[0]?.process?.clock.wallMs() ?? 0;
    const pagers = checks.chat.table(PagerRows).rows();
    const methods = pagers.flatMap(({ method }) => methodNumbered(checks.chat, method)?.method ?? []);
    // The backoff of an empty queue delays nothing, because the next page clears it. It can last long if the clocks were set back.
    if (methods.some(({ notifications, retryAt }) => notifications.length > 0 && retryAt > time)) return false;
    return gateways.every((gateway) => {
      const { connection, inFlight, monitors } = (this.gateways.get(gateway) as { sender: Sender }).sender;
      const isPausing = [...monitors.values()].some(({ pauseMs }) => pauseMs > 0);
      const session = checks.chat.sessions.get(connection?.client.session.identity.session ?? '');
      return session?.online && inFlight.size === 0 && !isPausing;
    });
  }

  private async settle(
    after: string,
    withinMs: number,
    isReady = () => true,
    channels: readonly ChannelName[] = CHANNEL_NAMES,
  ): Promise<void> {
    const { cluster, model } = this;
    const firstMissing = () =>
      this.pending > 0 ? 'an answer' : (model.missing(channels)[0] ?? (isReady() ? '' : 'a calm cluster'));
    cluster.note('team', `waits after ${after}`);
    await this.until(() => !firstMissing(), cluster.nowMs + withinMs);
    const missing = firstMissing();
    if (cluster.violation || missing)
      throw new Violation('delivery', `${withinMs} ms after ${after}, ${missing} is missing`);
  }

  private wait(ms: number): Promise<void> {
    return this.until(() => false, this.cluster.nowMs + ms);
  }

  // ---- Gateways ---------------------------------------------------------------------------------------------------

  private senderOf(channel: ChannelName): VirtualGateway | undefined {
    const { gateways, checks } = this.cluster;
    const session = senderOf(checks.chat, channel);
    return gateways.find(
      (one) => this.gateways.get(one)?.sender.connection?.client.session.identity.session === session,
    );
  }

  private workingOffers(channel: ChannelName): number {
    const { chat } = this.cluster.checks;
    const offers = chat.table(ChannelOffers).find('channel', channel);
    return offers.filter(({ session, problem }) => problem === '' && chat.sessions.get(session)?.online).length;
  }

  /** Starts a sender on each gateway that has none yet. */
  private startSenders(): void {
    const { cluster } = this;
    for (const gateway of cluster.gateways.filter((one) => !this.gateways.has(one))) {
      const { process: machine, multiplexer: sharedConnection } = gateway;
      const open = (hooks: SessionHooks) =>
        connect(cluster, machine, GATEWAY, { ...AS_GATEWAY, sharedConnection, ...hooks });
      const channels = CHANNEL_NAMES.map((name) => [name, this.services[name].channelAt(machine)]);
      const sender = new OutboxSender({
        connect: open,
        vapid: VAPID,
        channels: Object.fromEntries(channels) as SenderOptions['channels'],
        derive: (purpose) => createHash('sha256').update(purpose).digest(),
        chatUrl: () => 'https://chat.example/',
        pageLinkOf: ({ method, room, index, revision }) =>
          `ack/${encodeURIComponent(JSON.stringify({ method, room, index, revision }))}`,
        machine,
        log: cluster.logOf(machine.host.name),
      });
      const links = new ChatSession(open, { onEvent: () => {} });
      this.gateways.set(gateway, { sender: sender as unknown as Sender, links });
    }
  }

  private lastTo({ address }: Address): Attempt | undefined {
    return this.model.delivered.findLast(({ notification }) => notification.address === address);
  }

  private isLikely(share: number): boolean {
    return this.random.next() < share;
  }

  private one<Item>(items: readonly Item[]): Item {
    return pick(items, this.random.next()) as Item;
  }
}
