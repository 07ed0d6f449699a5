/** What a monitor reports about its alerts, and what a message shows of them (ADR 84). */

import { formatDuration } from '../../lib/format';
import {
  count,
  flag,
  listOf,
  nested,
  type Of,
  oneOf,
  optional,
  type Schema,
  text,
  textTo,
  type ValuesOf,
  withDefault,
} from '../../lib/schema';
import { CARD_SIGNS, Card, type CardColor, Cards, textOfCards } from './cards';
import { DAY_MS } from './limits';

/** The severities of PagerDuty's Events API, the lowest first. */
export const SEVERITIES = ['info', 'warning', 'error', 'critical'] as const;
export const Severity = oneOf(SEVERITIES);
export type Severity = Of<typeof Severity>;

export function isAtLeast(severity: Severity, threshold: Severity): boolean {
  return SEVERITIES.indexOf(severity) >= SEVERITIES.indexOf(threshold);
}

export const MAX_ALERT_KEY_UNITS = 255;
export const MAX_ALERT_LABEL_UNITS = 200;
export const MAX_ALERTS_IN_REPORT = 500;
/** How many of its alerts a card or a reply lists. */
export const MAX_LISTED_ALERTS = 8;
/** An open alert that was not reported for this long is shown as stale. Alertmanager repeats every four hours by default. */
export const STALE_MS = DAY_MS;

export interface AlertEvent extends ValuesOf<typeof EVENT_FIELDS> {}
const EVENT_FIELDS = {
  key: textTo(MAX_ALERT_KEY_UNITS),
  state: withDefault(oneOf(['firing', 'resolved', 'acknowledged']), 'firing'),
  severity: withDefault(Severity, 'error'),
  /** One line that tells this alert from the others on its card, such as the host's name. */
  label: withDefault(textTo(MAX_ALERT_LABEL_UNITS), ''),
  /** In milliseconds since the epoch. `startsAt` tells one outage from the next, and so orders the events of a key. */
  startsAt: optional(count),
  endsAt: optional(count),
};
export const AlertEvent: Schema<AlertEvent> = nested(EVENT_FIELDS);

export const ALERT_REPORT = {
  alerts: listOf(AlertEvent, MAX_ALERTS_IN_REPORT),
  /** What the card says. Without it, alerts that begin are counted on the sender's summary card. */
  card: optional(Card),
  /** New alerts join the open card with this key. By default it is the key of the first alert. */
  cardKey: optional(textTo(MAX_ALERT_KEY_UNITS)),
  /** Whether alerts that begin call those whom the card mentions. */
  urgent: withDefault(flag, false),
};
export type AlertReport = ValuesOf<typeof ALERT_REPORT>;

const ListedAlert = nested({ label: text, isFiring: flag });
export type ListedAlert = Of<typeof ListedAlert>;

/** The state of an alert card. Times are in milliseconds since the epoch. */
export interface AlertStatus extends ValuesOf<typeof STATUS_FIELDS> {}
const STATUS_FIELDS = {
  state: oneOf(['firing', 'resolved']),
  /** The highest severity among the alerts that fire, or that fired. */
  severity: Severity,
  since: count,
  until: optional(count),
  /** The nick of the person who resolved it by hand. */
  by: optional(text),
  firing: count,
  total: count,
  /** How often the most repeated of its alerts had been reported when the card last changed. */
  reports: count,
  /** If there are several alerts, or this is a summary card: the first of them, those that fire first. */
  listed: optional(listOf(ListedAlert, MAX_LISTED_ALERTS)),
};
export const AlertStatus: Schema<AlertStatus> = nested(STATUS_FIELDS);

/** Details of messages and edits. An alert's message has one card, whose colour follows from `alert`. */
export const CARD_DETAILS = { cards: optional(Cards), alert: optional(AlertStatus) };
export type CardDetails = ValuesOf<typeof CARD_DETAILS>;

/** What is left of a reply about an alert's change once its card is deleted. The reply had the card's title and labels. */
export const DELETED_CHANGE = '(a change of a deleted alert)';

/** Whether a stored message is such a reply. Quotes inside JSON strings are escaped, so no other detail can imitate it. */
export function isAlertChange({ details }: { readonly details?: string | undefined }): boolean {
  return details?.includes('"alertChange":') === true;
}

export function colorOfAlert({ state, severity }: Pick<AlertStatus, 'state' | 'severity'>): CardColor {
  if (state === 'resolved') return 'green';
  return isAtLeast(severity, 'error') ? 'red' : severity === 'warning' ? 'yellow' : 'blue';
}

/** Words the state, as in `FIRING 2 of 3, critical` or `RESOLVED after 12 min`. Like those below, this text is replicated. */
export function formatAlertStatus({ state, severity, since, until = since, by, firing, total }: AlertStatus): string {
  if (state === 'resolved') return `RESOLVED${by ? ` by ${by}` : ''} after ${formatDuration(until - since)}`;
  return `FIRING${total > 1 ? ` ${firing} of ${total}` : ''}, ${severity}`;
}

/** One line for each listed alert that has a label, and one for the rest of `total`. */
export function formatListedAlerts(listed: readonly ListedAlert[], total: number): readonly string[] {
  const lines = listed.flatMap(({ label, isFiring }) =>
    label ? `${CARD_SIGNS[isFiring ? 'red' : 'green']} ${label}` : [],
  );
  return total > listed.length ? [...lines, `and ${total - listed.length} more`] : lines;
}

export function titleOfAlert(status: AlertStatus, { title = '' }: Card): string {
  return `[${formatAlertStatus(status)}] ${title}`.trimEnd();
}

/** The text of an alert's message, before it is cut to the limit. */
export function textOfAlert(status: AlertStatus, card: Card): string {
  const title = titleOfAlert(status, card);
  const listed = status.listed ? formatListedAlerts(status.listed, status.total) : [];
  return textOfCards([{ ...card, color: undefined, title, text: [card.text || [], listed].flat().join('\n') }]);
}

/** The text in which a report's mentions and keywords are found. */
export function textOfReport({ card, alerts }: Pick<AlertReport, 'card' | 'alerts'>): string {
  return [textOfCards(card ? [card] : []), ...alerts.slice(0, MAX_LISTED_ALERTS).map(({ label }) => label)].join('\n');
}
