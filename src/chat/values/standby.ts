/**
 * What a gateway needs in order to page without a majority, and what it reports afterwards (ADR 104). People and webhooks
 * are given by their numeric IDs, and times in milliseconds since the epoch.
 */

import { count, flag, listOf, type Of, optional, record, text, textTo, type ValuesOf } from '../../lib/schema';
import { MAX_ALERT_KEY_UNITS, Severity, Threshold } from './alerts';
import { ChannelName, PUSH_KEYS } from './outbox';

const StandbyMethod = record({ id: count, channel: ChannelName, address: text, keys: optional(record(PUSH_KEYS)) });
export type StandbyMethod = Of<typeof StandbyMethod>;

const StandbyPerson = record({ person: count, nick: text, timeZone: text, methods: listOf(StandbyMethod) });
export type StandbyPerson = Of<typeof StandbyPerson>;

/** A group that is paged once nobody has answered for `afterMs`. From the start of each of its `shifts`, it has other people. */
const StandbyLevel = record({
  afterMs: count,
  people: listOf(count),
  shifts: optional(listOf(record({ from: count, people: listOf(count) }))),
});
export type StandbyLevel = Of<typeof StandbyLevel>;

const StandbyWebhook = record({
  author: count,
  nick: text,
  /** The lookup IDs of its secrets, from which nobody can make a secret or a login. */
  secretIds: listOf(text),
  threshold: Threshold,
  /** The end of its maintenance window; 0 for none. */
  snoozedUntil: count,
  /** Set if it expects heartbeats. The alerts in its requests then only show that their sender is alive. */
  hasHeartbeat: optional(flag),
  levels: listOf(StandbyLevel),
  /** False if its pages go to admins who are not in its private room. */
  mayShowTitles: flag,
  /**
   * Its acknowledged or snoozed alerts. Such an alert pages again only above `severity`, or after the time `until`.
   * `reportedAt` is the last report of an acknowledged alert that always pages, after which a new outage may come.
   */
  owned: listOf(record({ key: text, severity: Severity, until: count, reportedAt: optional(count) })),
});
export type StandbyWebhook = Of<typeof StandbyWebhook>;

export const STANDBY_LIST = {
  /** Changes whenever anything else in the list does. */
  digest: text,
  people: listOf(StandbyPerson),
  admins: listOf(count),
  webhooks: listOf(StandbyWebhook),
  /** How many paging webhooks did not fit into the list. */
  leftOut: count,
  /** The groups that Synod's own problems page, if the admins have chosen one, and until when those are snoozed. */
  ownLevels: listOf(StandbyLevel),
  ownSnoozedUntil: count,
  /** Whether a service that can read a page may be given the titles of alerts. */
  withTexts: flag,
};
export type StandbyList = ValuesOf<typeof STANDBY_LIST>;

/** Returns a list in which each group has the people of its shift at this time. One that reaches nobody delays no fallback. */
export function withShiftsAt(list: StandbyList, time: number): StandbyList {
  const atTime = (levels: readonly StandbyLevel[]) => {
    let savedMs = 0;
    return levels.map(({ afterMs, people, shifts }, at) => {
      const shift = shifts?.findLast(({ from }) => from <= time);
      const level = { afterMs: Math.max(0, afterMs - savedMs), people: shift?.people ?? people };
      const isReached = !shift || list.people.some(({ person }) => shift.people.includes(person));
      if (!isReached) savedMs += Math.max(0, (levels[at + 1]?.afterMs ?? 0) - afterMs);
      return level;
    });
  };
  const webhooks = list.webhooks.map((one) => ({ ...one, levels: atTime(one.levels) }));
  return { ...list, webhooks, ownLevels: atTime(list.ownLevels) };
}

/** How many of one webhook's refused alerts are listed afterwards, and the length of their titles in UTF-16 units. */
export const MAX_GAP_ALERTS = 20;
export const MAX_GAP_TITLE_UNITS = 120;

/**
 * `at` is when it began or ended. `isAnswered`: somebody has acknowledged a page about it. `isUnanswered`: it would have paged,
 * still fires, and nobody has.
 */
export const GapAlert = record({
  key: textTo(MAX_ALERT_KEY_UNITS),
  title: textTo(MAX_GAP_TITLE_UNITS),
  isFiring: flag,
  at: count,
  isAnswered: flag,
  isUnanswered: flag,
});
export type GapAlert = Of<typeof GapAlert>;

/**
 * A time in which one host reached no majority, with the alerts of one webhook that it refused meanwhile. `total` counts
 * all of them, and `hasMoreUnanswered` tells whether one that is not listed is unanswered. The `author` 0 has no alerts, and
 * its `total` counts the refused requests of all webhooks.
 */
export const GAP_REPORT = {
  author: count,
  from: count,
  to: count,
  refused: listOf(GapAlert, MAX_GAP_ALERTS),
  total: count,
  hasMoreUnanswered: flag,
};
export type GapReport = ValuesOf<typeof GAP_REPORT>;
export const HostName = textTo(255);

/** What the link of a page covers. `since` identifies the outage. */
export interface StandbyLink {
  readonly since: number;
  readonly person: number;
  readonly revision: number;
}
