/**
 * Lets a gateway page by itself while it reaches no majority (ADR 104). With a majority it only keeps its standby list up to
 * date. outage.ts has the rules, and this file connects them to the clock, the file, the other hosts and the channels.
 *
 *   serving ──▶ outage ──(no host has been ready for two minutes)──▶ paging ──▶ serving: report the gap, give the all-clear
 */

import type { AlertReport } from '../../chat/values/alerts';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '../../chat/values/limits';
import { CHANNELS } from '../../chat/values/outbox';
import type { GapReport, StandbyLink, StandbyList, StandbyWebhook } from '../../chat/values/standby';
import { withShiftsAt } from '../../chat/values/standby';
import type { ChatSession } from '../../client/session/chat-session';
import type { Cancel, Machine } from '../../lib/machine';
import { Deliveries, type DeliveryOptions } from './deliveries';
import { Outage, type OutageRecord, type RefusedAlert, type Ring } from './outage';
import { wordAllClear, wordPage } from './wording';

/** How often the gateway looks at its state, and asks for the list. The servers also tell it when who is paged has changed. */
const TICK_MS = 1000;
/** How often the other hosts are asked whether they are ready. */
const PROBE_MS = 5000;
/** An outage is over once the cluster has served for this long, so that a majority which comes and goes still pages. */
const STEADY_MS = 3000;
/** The least time between two writes of an outage to the file, because a storm changes it with every request. */
const SAVE_MS = 3000;
const STALE_MS = DAY_MS;
/** How often the file's `confirmedAt` is renewed. Where webhooks page, it also dates the start of a power cut. */
const RENEW_MS = { withWebhooks: MINUTE_MS, without: HOUR_MS };

/** The content of the file. `confirmedAt` is when the servers last confirmed the list, in milliseconds since the epoch. */
export interface Saved {
  readonly list: StandbyList;
  readonly confirmedAt: number;
  readonly outage?: OutageRecord | undefined;
  /** Reports of alerts that have got 503 outside an outage, and that the log does not have yet. */
  readonly unreported?: readonly GapReport[];
}

export interface StandbyOptions extends DeliveryOptions {
  /** For how long no host must be ready before this gateway pages, in milliseconds. */
  readonly delayMs: number;
  /** Whether the cluster answers through this gateway. */
  readonly isServing: () => boolean;
  /** Asks all hosts whether one of them is ready. It never rejects, and takes at most a few seconds. */
  readonly isAnyHostReady: () => Promise<boolean>;
  /** The gateway's own session; undefined while it has none. */
  readonly session: () => Pick<ChatSession, 'query' | 'post'> | undefined;
  /** No method throws. `wasRemoved` is true once after somebody else has deleted the file, as a restore does. */
  readonly file: { load(): Saved | undefined; save(saved: Saved): void; wasRemoved?(): boolean };
  readonly chatUrl: () => string;
  /** Returns the URL at which this host takes the answer to a page. */
  readonly urlOf: (link: StandbyLink) => string;
  readonly machine: Pick<Machine, 'clock' | 'timers'>;
}

/** A monitor's request that has no answer yet. `alerts` is set once an outage has taken note of it. */
interface Waiting {
  readonly webhook: StandbyWebhook;
  readonly reports: readonly AlertReport[];
  alerts?: readonly RefusedAlert[];
}

export class Standby {
  private list: StandbyList | undefined;
  private confirmedAt = 0;
  private outage: Outage | undefined;
  /** The alerts that have got 503 although the cluster seemed to serve. They become `unreported` when the next report begins. */
  private failed: Outage | undefined;
  private unreported: readonly GapReport[];
  /** When the servers last confirmed the list before this process started; undefined once that is dealt with. */
  private offSince: number | undefined;
  private readonly waiting = new Set<Waiting>();
  private readonly deliveries: Deliveries;
  private readonly stopTicks: Cancel;
  /** When this host last served and last failed to, and when any host was last ready, on the monotonic clock. */
  private last: { servingMs: number; failingMs: number; readyMs: number };
  private probeAtMs = 0;
  /** Whether the last probe of this outage has found no other host ready. A short delay can pass between two probes. */
  private isAlone = false;
  private mustAskAgain = false;
  private saved = { confirmedAt: 0, atMs: Number.NEGATIVE_INFINITY, isOutdated: false };
  /** The requests to the servers that have no answer yet. */
  private readonly asking = new Set<Question>();

  constructor(private readonly options: StandbyOptions) {
    const { list, confirmedAt = 0, outage, unreported = [] } = options.file.load() ?? {};
    const nowMs = options.machine.clock.monotonicMs();
    this.list = list;
    this.confirmedAt = this.saved.confirmedAt = confirmedAt;
    this.outage = outage && new Outage(outage);
    this.unreported = unreported;
    this.offSince = this.hasWebhooks ? confirmedAt : undefined;
    this.last = { servingMs: nowMs, failingMs: nowMs, readyMs: nowMs };
    this.deliveries = new Deliveries(options);
    for (const person of list?.people.filter((one) => outage?.paged.includes(one.person)) ?? [])
      for (const method of person.methods) this.deliveries.adopt(person, method);
    this.stopTicks = options.machine.timers.every(TICK_MS, () => this.tick());
  }

  close(): void {
    this.stopTicks();
    if (this.saved.isOutdated) this.save();
  }

  /** Asks for the list. If a request is under way, its answer may be older than the change, so another follows it. */
  onListChanged(): void {
    this.mustAskAgain = true;
    void this.ask('list', async (session) => {
      while (this.mustAskAgain) {
        this.mustAskAgain = false;
        await this.refreshList(session);
      }
    });
  }

  /** Counts a webhook's request that has got 503. Without a majority, nobody can tell whether its secret is valid. */
  onRefused(): void {
    if (!this.outage) return;
    this.outage.record.requests += 1;
    this.saved.isOutdated = true;
  }

  get hasWebhooks(): boolean {
    return Boolean(this.list?.webhooks.length);
  }

  /** Finds the paging webhook that has a secret with one of these lookup IDs. */
  webhookWith(secretIds: readonly string[]): StandbyWebhook | undefined {
    return this.list?.webhooks.find((one) => one.secretIds.some((id) => secretIds.includes(id)));
  }

  /**
   * Takes note of the alerts in a request, in case the cluster does not store them.
   * @returns a function to call when the request ends, with whether they were stored, and whether it has got 503
   */
  watch(
    webhook: StandbyWebhook,
    reports: readonly AlertReport[],
  ): (isStored: boolean, isUnavailable?: boolean) => void {
    const startedAt = Math.round(this.options.machine.clock.wallMs());
    const request: Waiting = { webhook, reports };
    this.waiting.add(request);
    this.noteWaiting();
    return (isStored, isUnavailable) => {
      this.waiting.delete(request);
      if (isUnavailable && !request.alerts) {
        this.failed ??= Outage.begin(startedAt);
        request.alerts = this.failed.add(webhook, reports, startedAt);
        this.saved.isOutdated = true;
      }
      for (const alert of request.alerts ?? []) alert[isStored ? 'isStored' : 'wasRefused'] = true;
    };
  }

  /** Takes the answer to a page. @returns false if this gateway does not know that outage */
  answer({ since, person, revision }: StandbyLink): boolean {
    const { outage, list } = this;
    if (!list || outage?.record.since !== since) return false;
    outage.answer(person, revision);
    // Nothing else would end a page that was sent before this process started.
    if (!outage.hasRung(person)) this.withdraw(list, [person]);
    this.saved.isOutdated = true;
    this.tick();
    return true;
  }

  private get isStale(): boolean {
    return this.options.machine.clock.wallMs() - this.confirmedAt > STALE_MS;
  }

  private tick(): void {
    const { isServing, machine, delayMs } = this.options;
    const nowMs = machine.clock.monotonicMs();
    if (this.options.file.wasRemoved?.()) this.forget();
    if (isServing()) {
      this.last.servingMs = nowMs;
      this.isAlone = false;
      if (this.offSince !== undefined) void this.ask('off', (session) => this.reportTimeOff(session));
      if (this.failed || this.unreported.length > 0) void this.ask('failed', (session) => this.reportFailed(session));
      if (!this.asking.has('list')) this.onListChanged();
      const isSteady = nowMs - this.last.failingMs >= STEADY_MS;
      if (isSteady) this.last.readyMs = nowMs;
      if (isSteady && this.outage) void this.ask('report', (session) => this.report(session));
    } else if (this.list) {
      // A process that was frozen has not seen the time pass, so the wait begins when it notices the outage.
      if (!this.outage) this.last.readyMs = nowMs;
      // If the wait ends during a freeze, the majority may be back, so the gateway first gets time to reconnect and to ask.
      const hasThawed = nowMs - this.last.failingMs > PROBE_MS && this.last.failingMs - this.last.readyMs < delayMs;
      if (hasThawed) this.last.readyMs = Math.max(this.last.readyMs, nowMs - delayMs + Math.min(delayMs, PROBE_MS));
      this.last.failingMs = nowMs;
      this.outage ??= Outage.begin(Math.round(machine.clock.wallMs()));
      this.noteWaiting();
      if (nowMs >= this.probeAtMs) void this.probe();
      if (this.isAlone && nowMs - this.last.readyMs >= delayMs) this.page(this.outage, this.list);
    }
    this.deliveries.tick();
    if (this.saved.isOutdated && nowMs - this.saved.atMs >= SAVE_MS) this.save();
  }

  /** Drops the list and the outage, because the people and webhooks that they name may be others in the log that comes next. */
  private forget(): void {
    this.list = this.outage = this.failed = this.offSince = undefined;
    this.unreported = [];
    this.deliveries.withdrawAll();
  }

  /** Sends a request to the servers, unless one of its kind is still waiting for its answer. */
  private async ask(what: Question, request: (session: Session) => Promise<void>): Promise<void> {
    const session = this.options.session();
    if (!session || this.asking.has(what)) return;
    this.asking.add(what);
    await request(session);
    this.asking.delete(what);
  }

  private async refreshList(session: Session): Promise<void> {
    const rows = await session.query('standby-list', { known: this.list?.digest ?? '' });
    if (!rows) return;
    this.confirmedAt = Math.round(this.options.machine.clock.wallMs());
    this.list = rows[0] ?? this.list;
    const renewMs = this.hasWebhooks ? RENEW_MS.withWebhooks : RENEW_MS.without;
    if (rows[0] || Math.abs(this.confirmedAt - this.saved.confirmedAt) > renewMs) this.save();
  }

  private async probe(): Promise<void> {
    const { isAnyHostReady, machine } = this.options;
    this.probeAtMs = Number.POSITIVE_INFINITY;
    const askedMs = machine.clock.monotonicMs();
    const isReady = await isAnyHostReady();
    this.probeAtMs = askedMs + PROBE_MS;
    this.isAlone = !isReady;
    // This host's own answer does not count, because a majority that lasts only a moment must not restart the wait.
    if (!isReady || this.last.servingMs >= askedMs || this.options.isServing()) return;
    // The majority has never seen the alerts that this host has refused, so their page stays until it is answered.
    if (this.outage?.isRingingForAlerts) return;
    this.last.readyMs = askedMs;
    this.giveAllClear();
  }

  private noteWaiting(): void {
    const { outage } = this;
    for (const request of outage && !this.options.isServing() ? this.waiting : []) {
      if (request.alerts) continue;
      request.alerts = outage?.add(request.webhook, request.reports, this.options.machine.clock.wallMs()) ?? [];
      this.saved.isOutdated = true;
    }
  }

  private page(outage: Outage, stored: StandbyList): void {
    const { machine, log } = this.options;
    if (!outage.record.isLasting)
      log.warn('no host has reached a majority for too long, so this gateway pages by itself');
    const now = { monotonicMs: machine.clock.monotonicMs(), wallMs: machine.clock.wallMs() };
    const list = withShiftsAt(stored, now.wallMs);
    const { rings, over } = outage.step(list, this.isStale, now);
    this.saved.isOutdated ||= !outage.record.isLasting || rings.length > 0;
    outage.record.isLasting = true;
    for (const ring of rings) this.ring(outage.record, list, ring);
    this.withdraw(list, over);
  }

  private withdraw(list: StandbyList, people: readonly number[]): void {
    for (const { methods } of list.people.filter(({ person }) => people.includes(person)))
      for (const { id } of methods) this.deliveries.withdraw(id);
  }

  private ring({ since, revision }: OutageRecord, list: StandbyList, { person: number, alerts }: Ring): void {
    const { host, chatUrl, urlOf } = this.options;
    const person = list.people.find((one) => one.person === number);
    const link = { since, person: number, revision };
    if (!person) return;
    for (const method of person.methods) {
      const withTitles = !this.isStale && (list.withTexts || !CHANNELS[method.channel].isReadByService);
      const words = wordPage({ host, since }, list, person, alerts, withTitles);
      const content = { ...words, links: [], url: chatUrl(), acknowledgeUrl: urlOf(link) };
      this.deliveries.page(person, method, content, () => this.answer(link));
    }
  }

  /** Withdraws all pages, and tells those who were paged that the chat is back. */
  private giveAllClear(): void {
    const { outage, list } = this;
    const { host, chatUrl, machine } = this.options;
    const paged = outage?.calm() ?? [];
    if (!outage || paged.length === 0) return;
    this.deliveries.withdrawAll();
    for (const person of list?.people.filter((one) => paged.includes(one.person)) ?? []) {
      const words = wordAllClear({ host, since: outage.record.since }, person, machine.clock.wallMs());
      for (const method of person.methods)
        this.deliveries.tellAllClear(person, method, { ...words, links: [], url: chatUrl(), acknowledgeUrl: '' });
    }
    this.saved.isOutdated = true;
  }

  /** Ends the outage once the log has its report. If the majority is lost again before that, the same outage goes on. */
  private async report(session: Session): Promise<void> {
    const { machine } = this.options;
    const { failingMs } = this.last;
    const to = Math.round(machine.clock.wallMs() - (machine.clock.monotonicMs() - failingMs));
    const isStored = await this.post(session, this.outage?.reports(to) ?? []);
    if (!isStored || this.last.failingMs !== failingMs) return;
    // The list may have changed at the other side of a partition, and somebody who was removed there is told nothing more.
    await this.refreshList(session);
    if (this.last.failingMs !== failingMs) return;
    this.giveAllClear();
    const wasSaved = this.outage?.isWorthReporting;
    this.outage = undefined;
    if (wasSaved) this.save();
  }

  /** Reports the time in which this gateway did not run, because nobody has noticed an outage if all hosts were off together. */
  private async reportTimeOff(session: Session): Promise<void> {
    const { host, machine, delayMs } = this.options;
    const span = { from: this.offSince as number, to: Math.round(machine.clock.wallMs()) };
    const report = { host, author: 0, ...span, refused: [], total: 0, hasMoreUnanswered: false, wasOff: true };
    const isShort = span.to - span.from < delayMs;
    if (isShort || (await session.post({ type: 'report-gap', ...report })).type === 'ack') this.offSince = undefined;
  }

  private async reportFailed(session: Session): Promise<void> {
    if (this.unreported.length === 0) {
      this.unreported = this.reportsOfFailed();
      this.failed = undefined;
    }
    if (!(await this.post(session, this.unreported))) return;
    this.unreported = [];
    this.saved.isOutdated = true;
  }

  private reportsOfFailed(): readonly GapReport[] {
    return this.failed?.reports(Math.round(this.options.machine.clock.wallMs())) ?? [];
  }

  /** @returns whether the log has all the reports */
  private async post(session: Session, reports: readonly GapReport[]): Promise<boolean> {
    const { host } = this.options;
    const outcomes = await Promise.all(reports.map((one) => session.post({ type: 'report-gap', host, ...one })));
    return outcomes.every(({ type }) => type === 'ack');
  }

  private save(): void {
    const { list, confirmedAt, outage } = this;
    this.saved = { confirmedAt, atMs: this.options.machine.clock.monotonicMs(), isOutdated: false };
    if (!list) return;
    const record = outage?.isWorthReporting ? outage.record : undefined;
    const unreported = [...this.unreported, ...this.reportsOfFailed()];
    this.options.file.save({ list, confirmedAt, outage: record, unreported });
  }
}

type Question = 'list' | 'report' | 'failed' | 'off';
type Session = NonNullable<ReturnType<StandbyOptions['session']>>;
