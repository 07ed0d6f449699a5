/**
 * The rules by which a gateway pages during one outage (ADR 104). This file has no clock and no network: it is told what the
 * monitors have reported and who has answered, and says whom to ring now.
 */

import {
  type AlertReport,
  alwaysPages,
  HEARTBEAT_KEY,
  isAtLeast,
  isSentOnce,
  MAX_ALERTS,
  OVERFLOW_KEY,
  RETURN_MS,
  reachesThreshold,
  type Severity,
  TRUNCATED_SUFFIX,
  UNREAD_KEY,
} from '../../chat/values/alerts';
import { HOUR_MS, MINUTE_MS } from '../../chat/values/limits';
import {
  type GapReport,
  MAX_GAP_ALERTS,
  MAX_GAP_TITLE_UNITS,
  type StandbyLevel,
  type StandbyList,
  type StandbyWebhook,
} from '../../chat/values/standby';
import { clipped } from '../../chat/values/text';
import { getOrInsert } from '../../lib/multimap';

export const REPEAT_MS = 30 * MINUTE_MS;
/** How long a webhook's new alerts wait after it has rung a person this many times. A quiet hour starts the count again. */
const WAITS_MS = [0, 0, 0, 5 * MINUTE_MS, 15 * MINUTE_MS, REPEAT_MS];
/** In place of a webhook's numeric ID, this stands for the outage itself. */
const OUTAGE = 0;

/** An alert that a monitor has reported during the outage. */
export interface RefusedAlert {
  readonly author: number;
  readonly key: string;
  title: string;
  /** The key of the card on which it would have been shown. */
  cardKey?: string;
  isFiring: boolean;
  /** When it last began or ended, in milliseconds since the epoch, and the severity with which it last began to page. */
  changedAt: number;
  severity: Severity;
  /** When it was last reported, in milliseconds since the epoch. */
  reportedAt?: number;
  /** The outage's revision at which it began to page; 0 if it would not have paged. */
  revision: number;
  isAnswered: boolean;
  /** Whether a request with it has failed, and whether the latest one was still waiting when the majority came back. */
  wasRefused: boolean;
  isStored: boolean;
}

/** What a gateway remembers of an outage across a restart. */
export interface OutageRecord {
  /** When it began, in milliseconds since the epoch. That also identifies it. */
  readonly since: number;
  /** Whether no host has been ready for long enough to page. */
  isLasting: boolean;
  isAnswered: boolean;
  /** The revision at the last all-clear. The links of earlier pages do not answer a renewed outage. */
  calmRevision: number;
  /** Counts the alerts that have begun to page. A page and its link cover those up to the revision that it was sent with. */
  revision: number;
  /** The people who have been rung, and not yet told that the chat is back. */
  paged: number[];
  /** By person and webhook, the revision of the last page that named its alerts. A fallback's link must not cover them before that. */
  readonly toldUpTo: Record<string, number>;
  readonly alerts: RefusedAlert[];
  /** How many requests to webhooks were refused, including those that are not on the standby list. */
  requests: number;
}

/** One page for one person, about everything that is open for them. It names only the first few alerts. */
export interface Ring {
  readonly person: number;
  readonly alerts: readonly RefusedAlert[];
}

/** What one person has been told. `isOpen`: their last page has not been withdrawn. Times are on the monotonic clock. */
interface Told {
  isOpen: boolean;
  lastMs: number;
  readonly byWebhook: Map<number, { readonly revision: number; readonly rings: number; readonly lastMs: number }>;
}

export interface Clocks {
  readonly monotonicMs: number;
  readonly wallMs: number;
}

export class Outage {
  private readonly byWebhook = new Map<number, Map<string, RefusedAlert>>();
  /** Since when the outage, and each webhook's alerts, have paged without an answer. Fallback groups are due by that. */
  private readonly waitingSinceMs = new Map<number, number>();
  private readonly told = new Map<number, Told>();

  constructor(readonly record: OutageRecord) {
    for (const alert of record.alerts) this.alertsOf(alert.author).set(alert.key, alert);
  }

  static begin(since: number): Outage {
    const nothing = { revision: 0, calmRevision: 0, paged: [], toldUpTo: {}, alerts: [], requests: 0 };
    return new Outage({ since, isLasting: false, isAnswered: false, ...nothing });
  }

  get isWorthReporting(): boolean {
    const { isLasting, alerts, requests } = this.record;
    return isLasting || alerts.length > 0 || requests > 0;
  }

  /** Whether somebody was rung for a webhook's alerts, and one that no server has seen still waits for an answer. */
  get isRingingForAlerts(): boolean {
    const { paged, toldUpTo, alerts } = this.record;
    return alerts.some((one) => isUnanswered(one) && paged.some((person) => `${person} ${one.author}` in toldUpTo));
  }

  /** Whether this process has rung a person. */
  hasRung(person: number): boolean {
    return this.told.has(person);
  }

  /** Records what a monitor has reported. @returns the alerts that the reports have changed or repeated */
  add(webhook: StandbyWebhook, reports: readonly AlertReport[], wallMs: number): readonly RefusedAlert[] {
    const { author, threshold, snoozedUntil, hasHeartbeat } = webhook;
    const known = this.alertsOf(author);
    const owned = new Map(webhook.owned.filter(({ until }) => wallMs <= until).map((one) => [one.key, one]));
    return reports.flatMap(({ alerts: events, card, cardKey }) =>
      events.flatMap(({ key: reported, state, severity, label, startsAt }) => {
        const fits = known.has(reported) || known.size < MAX_ALERTS.ofOne;
        const isIdle = state === 'resolved' && (!fits || (isRoutineEnd(reported) && !known.has(reported)));
        // A job reports its failure under `HEARTBEAT_KEY`. Any other alert of such a webhook would not have been stored.
        const isHeartbeat = hasHeartbeat && reported !== HEARTBEAT_KEY;
        if (state === 'acknowledged' || isIdle || isHeartbeat) return [];
        const key = fits ? reported : OVERFLOW_KEY;
        const isKnown = known.has(key);
        const alert = known.get(key) ?? this.newAlert(author, key);
        const title = fits ? titleOf(card?.title ?? card?.text ?? '', label) : 'further alerts';
        const isFiring = state === 'firing';
        const isBack = isFiring && !alert.isFiring && isKnown;
        const owner = owned.get(reported);
        const isSnoozed = owner !== undefined && owner.reportedAt === undefined;
        const silentMs = wallMs - (alert.reportedAt ?? owner?.reportedAt ?? wallMs);
        const isEndLost = isFiring && isSentOnce({ cardKey }) && !isSnoozed && silentMs >= RETURN_MS;
        const isNewOutage = isEndLost || (isBack && wallMs - alert.changedAt >= RETURN_MS);
        const isOwned = !isNewOutage && owner !== undefined && isAtLeast(owner.severity, severity);
        const reaches = reachesThreshold(threshold, severity, alwaysPages({ cardKey }));
        // Alertmanager and Grafana send a refused alert again. Any other must be kept for the end of a maintenance window.
        const isRepeated = startsAt !== undefined || (alwaysPages({ cardKey }) && !isSentOnce({ cardKey }));
        const wouldPage = isFiring && reaches && !isOwned && !(isRepeated && wallMs < snoozedUntil);
        // An alert pages once, however often it is repeated. The one that stands for further alerts cannot tell them apart.
        const isNews =
          alert.revision === 0 ||
          !isAtLeast(alert.severity, severity) ||
          (alert.isAnswered ? isNewOutage || !fits : isBack);
        if (wouldPage && isNews)
          Object.assign(alert, { revision: ++this.record.revision, severity, isAnswered: false });
        // An alert that has resolved, and returns without a reason to page, must not resume its page.
        else if (alert.isAnswered ? isNewOutage : isBack) Object.assign(alert, { revision: 0, isAnswered: false });
        if (isFiring !== alert.isFiring || !isKnown) alert.changedAt = Math.round(wallMs);
        return Object.assign(alert, {
          title: title || alert.title,
          cardKey,
          isFiring,
          reportedAt: wallMs,
          isStored: false,
        });
      }),
    );
  }

  /**
   * Decides whom to ring now, and takes them as rung.
   * @param isStale whether the list is so old that only the admins are paged
   * @returns the new pages, and the people whose last page is over
   */
  step(list: StandbyList, isStale: boolean, now: Clocks): { rings: readonly Ring[]; over: readonly number[] } {
    const open = this.openFor(list, isStale, now);
    const rings: Ring[] = [];
    for (const [person, { isOfOutage, alerts }] of open) {
      const told = getOrInsert(this.told, person, (): Told => ({ isOpen: false, lastMs: 0, byWebhook: new Map() }));
      const news = [...new Set(alerts.filter((one) => isNews(told, one, now.monotonicMs)).map(({ author }) => author))];
      const isDue = told.isOpen ? now.monotonicMs - told.lastMs >= REPEAT_MS : isOfOutage;
      if (!isDue && news.length === 0) continue;
      noteRing(told, alerts, this.record.revision, now.monotonicMs);
      for (const { author } of alerts) this.record.toldUpTo[`${person} ${author}`] = this.record.revision;
      if (!this.record.paged.includes(person)) this.record.paged.push(person);
      rings.push({ person, alerts: inOrderOfNaming(alerts) });
    }
    const over = [...this.told].filter(([person, { isOpen }]) => isOpen && !open.has(person));
    for (const [, told] of over) told.isOpen = false;
    return { rings, over: over.map(([person]) => person) };
  }

  /** Takes a person's answer to a page: it covers the outage, and the alerts that they were told of, up to that page's revision. */
  answer(person: number, revision: number): void {
    this.record.isAnswered ||= revision >= this.record.calmRevision;
    for (const alert of this.record.alerts) {
      const toldUpTo = this.record.toldUpTo[`${person} ${alert.author}`] ?? 0;
      // An alert that has resolved meanwhile is not answered, so that it pages if it returns.
      if (isUnanswered(alert) && alert.revision <= Math.min(revision, toldUpTo)) alert.isAnswered = true;
    }
  }

  /** Ends the paging, because a majority serves again. @returns the people who must be told of that */
  calm(): readonly number[] {
    if (this.record.paged.length > 0)
      Object.assign(this.record, { isAnswered: false, calmRevision: ++this.record.revision });
    this.told.clear();
    this.waitingSinceMs.clear();
    return this.record.paged.splice(0);
  }

  /** What to report to the log once it is back: the gap if it was long or has refused a request, and each webhook's refused alerts. */
  reports(to: number): readonly GapReport[] {
    const span = { from: this.record.since, to: Math.max(to, this.record.since) };
    const ofWebhooks = [...this.byWebhook].flatMap(([author, known]) => {
      const refused = [...known.values()].filter(({ isStored, wasRefused }) => wasRefused || !isStored);
      const rank = (one: RefusedAlert) => (isUnanswered(one) ? 0 : one.revision > 0 ? 1 : 2);
      const sorted = refused.sort((a, b) => rank(a) - rank(b));
      const alerts = sorted.map((one) => ({
        key: one.key,
        title: one.title,
        isFiring: one.isFiring,
        at: one.changedAt,
        isAnswered: one.isAnswered,
        isUnanswered: isUnanswered(one),
      }));
      const hasMoreUnanswered = alerts[MAX_GAP_ALERTS]?.isUnanswered ?? false;
      const total = alerts.length;
      return total > 0 ? { author, ...span, refused: alerts.slice(0, MAX_GAP_ALERTS), total, hasMoreUnanswered } : [];
    });
    const bare = { author: OUTAGE, ...span, refused: [], total: this.record.requests, hasMoreUnanswered: false };
    return this.record.isLasting || bare.total > 0 ? [bare, ...ofWebhooks] : ofWebhooks;
  }

  /** What each person whose group is due has to answer. */
  private openFor(list: StandbyList, isStale: boolean, { monotonicMs, wallMs }: Clocks) {
    const open = new Map<number, { isOfOutage: boolean; alerts: readonly RefusedAlert[] }>();
    const of = (person: number) => getOrInsert(open, person, () => ({ isOfOutage: false, alerts: [] }));
    const dueIn = (subject: number, isWaiting: boolean, levels: readonly StandbyLevel[]) => {
      if (!isWaiting) this.waitingSinceMs.delete(subject);
      const waitedMs = isWaiting ? monotonicMs - getOrInsert(this.waitingSinceMs, subject, () => monotonicMs) : -1;
      return new Set(
        levelsFor(list, isStale, levels).flatMap(({ afterMs, people }) => (afterMs <= waitedMs ? people : [])),
      );
    };
    const everybodyOnCall = [...list.ownLevels, ...list.webhooks.flatMap(({ levels }) => levels)];
    const isPaging = !this.record.isAnswered && wallMs >= list.ownSnoozedUntil;
    for (const person of dueIn(OUTAGE, isPaging, everybodyOnCall)) of(person).isOfOutage = true;
    for (const { author, levels, snoozedUntil } of list.webhooks) {
      const alerts = wallMs < snoozedUntil ? [] : [...this.alertsOf(author).values()].filter(isUnanswered);
      for (const person of dueIn(author, alerts.length > 0, levels))
        of(person).alerts = of(person).alerts.concat(alerts);
    }
    return open;
  }

  private alertsOf(author: number): Map<string, RefusedAlert> {
    return getOrInsert(this.byWebhook, author, () => new Map());
  }

  private newAlert(author: number, key: string): RefusedAlert {
    const alert = {
      author,
      key,
      title: '',
      isFiring: false,
      changedAt: 0,
      severity: 'info' as const,
      revision: 0,
      isAnswered: false,
      wasRefused: false,
      isStored: false,
    };
    this.alertsOf(author).set(key, alert);
    this.record.alerts.push(alert);
    return alert;
  }
}

/** Whether ordinary requests resolve this key, such as a job's success or a complete list of alerts. That matters only if it was firing. */
function isRoutineEnd(key: string): boolean {
  return key === HEARTBEAT_KEY || key === UNREAD_KEY || key.endsWith(TRUNCATED_SUFFIX);
}

/** Adds those parts of an alert's label to its card's title that the title lacks. */
function titleOf(cardTitle: string, label: string): string {
  const lacking = label.split(' · ').filter((part) => !cardTitle.includes(part));
  const title = lacking.length === 0 ? cardTitle : `${cardTitle} (${lacking.join(' · ')})`.trim();
  return clipped(title.replace(/\s+/g, ' '), MAX_GAP_TITLE_UNITS);
}

/** Puts the newest alert of each card before all others, so that a storm on one card cannot hide another outage. */
function inOrderOfNaming(alerts: readonly RefusedAlert[]): readonly RefusedAlert[] {
  const newestFirst = alerts.toSorted((a, b) => b.revision - a.revision);
  const byCard = new Map<string, RefusedAlert>();
  for (const alert of newestFirst) getOrInsert(byCard, `${alert.author} ${alert.cardKey}`, () => alert);
  return [...new Set([...byCard.values(), ...newestFirst])];
}

function isUnanswered({ revision, isFiring, isAnswered, isStored }: RefusedAlert): boolean {
  return revision > 0 && isFiring && !isAnswered && !isStored;
}

/** Returns these levels, or the admins if the list is stale or has a contact method for nobody in them. */
function levelsFor(list: StandbyList, isStale: boolean, levels: readonly StandbyLevel[]): readonly StandbyLevel[] {
  const hasMethod = (number: number) => list.people.some(({ person }) => person === number);
  return !isStale && levels.some(({ people }) => people.some(hasMethod))
    ? levels
    : [{ afterMs: 0, people: list.admins }];
}

/** Whether a person has not been told of an alert, and its webhook may ring them again. */
function isNews({ byWebhook }: Told, { author, revision }: RefusedAlert, nowMs: number): boolean {
  const last = byWebhook.get(author);
  return !last || (revision > last.revision && nowMs - last.lastMs >= (WAITS_MS[last.rings] ?? REPEAT_MS));
}

function noteRing(told: Told, alerts: readonly RefusedAlert[], revision: number, nowMs: number): void {
  const untold = alerts.filter((one) => one.revision > (told.byWebhook.get(one.author)?.revision ?? 0));
  for (const author of new Set(untold.map((one) => one.author))) {
    const last = told.byWebhook.get(author);
    const rings = last && nowMs - last.lastMs < HOUR_MS ? last.rings : 0;
    told.byWebhook.set(author, { revision, rings: rings + 1, lastMs: nowMs });
  }
  Object.assign(told, { isOpen: true, lastMs: nowMs });
}
