/**
 * Converts the payload of Alertmanager, and Grafana's variant of it, to reports of alerts (ADR 84). Pure.
 * The payload's own `status` is not read: it says `resolved` while a silenced alert of the group still fires.
 */

import {
  type AlertEvent,
  type AlertReport,
  MAX_ALERTS_IN_REPORT,
  MAX_LISTED_ALERTS,
  SEVERITIES,
} from '../../chat/values/alerts';
import type { Card } from '../../chat/values/cards';
import { utf8Length } from '../../chat/values/text';
import { type Fields, fieldsOf, listOf, stringOf, truncateJson } from '../../client/text/slack/json';
import { lines, named } from '../../client/text/slack/text-layout';
import { toDate } from '../../lib/format';
import { pushTo } from '../../lib/multimap';
import { alertCard, alertKeyOf, hashOf, lineOf, severityOf, textInsteadOf } from './alerts';
import { isUrgent, outline } from './formats';
import { literalUrl } from './literal';

/** The servers post no more cards of one sender at a time. Alerts of further names go to the summary card. */
const MAX_NAMES_WITH_CARDS = 50;
/** What an alert takes in a command besides its key and label. */
const EVENT_BYTES = 32;
/** A command has room for this many bytes of alerts even where messages must be shorter. */
const MIN_LIST_BYTES = 1024;
/** The labels that say where an alert is, the most exact first. */
const PLACES = ['pod', 'instance', 'host', 'hostname', 'node', 'service', 'job'];
/** Match Grafana's default title and message, which only repeat the alerts. */
const DEFAULT_TITLE = /^\[(?:FIRING:\d|RESOLVED).*/s;
const DEFAULT_MESSAGE = /^\s*\*\*(?:Firing|Resolved)\*\*\s+Value:.*/s;

type Texts = ReadonlyMap<string, string>;

interface Alert {
  readonly sent: Fields;
  readonly labels: Texts;
  readonly annotations: Texts;
  readonly event: AlertEvent;
}

export function hasAlerts({ alerts }: Fields): boolean {
  return listOf(alerts).some(isAlert);
}

function isAlert(value: unknown): boolean {
  return Boolean(fieldsOf(value).labels);
}

/** @returns the reports, the most important first, and a text that says the same */
export function readAlerts(sent: Fields, textBytes: number): { reports: readonly AlertReport[]; text: string } {
  const { groupKey, truncatedAlerts, externalURL, title, message } = sent;
  const payload = fieldsOf(truncateJson({ truncatedAlerts, externalURL, title, message }, []).value);
  const group = hashOf(stringOf(groupKey));
  const byName = new Map<string, Alert[]>();
  const all = listOf(sent.alerts).filter(isAlert).map(alertOf);
  for (const alert of all.sort((a, b) => rankOf(b) - rankOf(a)))
    pushTo(byName, alert.labels.get('alertname') ?? '', alert);
  const groups = Array.from(byName, ([name, alerts]) => ({ name, alerts, events: eventsOf(alerts) }));
  const leftOut = Number(stringOf(payload.truncatedAlerts)) || 0;
  const withCards = groups.slice(0, MAX_NAMES_WITH_CARDS).map(({ name, alerts, events }) => ({
    card: alertCard(cardOf(name, alerts, payload), textBytes),
    cardKey: hashOf([group, name]),
    alerts: events,
  }));
  const others = groups
    .slice(MAX_NAMES_WITH_CARDS)
    .flatMap(({ name, events }) => events.map((one) => ({ ...one, label: lineOf(named(name, one.label)) })));
  const rest = others.length > 0 ? [{ alerts: others }] : [];
  const complete = withCards.map((one) => ({ ...one, alerts: [...one.alerts, truncationOf(one, leftOut)] }));
  return {
    reports: [...complete, ...rest].flatMap((one) => split({ ...one, urgent: isUrgent(sent) }, textBytes)),
    text: lines([...withCards, ...rest].map(textInsteadOf), leftOut > 0 ? `and ${leftOut} more` : ''),
  };
}

function alertOf(value: unknown): Alert {
  const sent = fieldsOf(truncateJson(value, ['status', 'fingerprint', 'startsAt', 'endsAt', 'labels']).value);
  const labels = textsOf(sent.labels);
  const event = {
    key: stringOf(sent.fingerprint) ? alertKeyOf(stringOf(sent.fingerprint)) : hashOf([...labels].sort()),
    state: sent.status === 'resolved' ? 'resolved' : 'firing',
    severity: severityOf(labels.get('severity') ?? labels.get('priority')),
    label: '',
    startsAt: timeOf(sent.startsAt),
    endsAt: timeOf(sent.endsAt),
  } as const;
  return { sent, labels, annotations: textsOf({ ...fieldsOf(sent.annotations), values: sent.values }), event };
}

function textsOf(value: unknown): Texts {
  const entries = Object.entries(fieldsOf(value)).map(([name, one]) => [name, outline(one)] as const);
  return new Map(entries.filter(([, text]) => text !== ''));
}

/** undefined for `0001-01-01T00:00:00Z`, which stands for no time. */
function timeOf(value: unknown): number | undefined {
  const time = toDate(stringOf(value)).getTime();
  return time > 0 ? time : undefined;
}

function rankOf({ event: { state, severity } }: Alert): number {
  return (state === 'firing' ? SEVERITIES.length : 0) + SEVERITIES.indexOf(severity);
}

/** The labels or annotations that are equal in all alerts. */
function commonTo(alerts: readonly Alert[], part: 'labels' | 'annotations'): Texts {
  const first = [...(alerts[0] as Alert)[part]];
  return new Map(first.filter(([name, value]) => alerts.every((one) => one[part].get(name) === value)));
}

function placeOf(labels: Texts): string {
  return PLACES.map((name) => labels.get(name)).find(Boolean) ?? '';
}

/** Labels each alert with what tells it from the others. One that comes alone gets a label too, because others may join its card. */
function eventsOf(alerts: readonly Alert[]): readonly AlertEvent[] {
  const isAlone = alerts.length === 1;
  const common = isAlone ? new Map() : commonTo(alerts, 'labels');
  const hasOneSummary = !isAlone && commonTo(alerts, 'annotations').has('summary');
  return alerts.map(({ labels, annotations, event }) => {
    const own = [...labels].filter(([name]) => !common.has(name) && !/^(?:alertname|severity|__.*)$/.test(name));
    const place = placeOf(new Map(own));
    const others = isAlone && place ? [] : own.filter(([, value]) => value !== place).map((pair) => pair.join('='));
    const summary = hasOneSummary ? '' : (annotations.get('summary') ?? '');
    return { ...event, label: lineOf([place, summary, ...others].filter(Boolean).join(' · ')) };
  });
}

/** @param alerts those of one name. The links are those of the first, which is the most important */
function cardOf(name: string, alerts: readonly Alert[], payload: Fields): Card {
  const [{ sent, annotations: ofFirst }] = alerts as readonly [Alert];
  const [labels, annotations] = [commonTo(alerts, 'labels'), commonTo(alerts, 'annotations')];
  const summary = annotations.get('summary') ?? '';
  const what = summary || name;
  const place = placeOf(labels);
  const title = lineOf(what.includes(place.replace(/[.:].*/s, '')) ? what : `${what} (${place})`);
  const custom = [
    stringOf(payload.title).replace(DEFAULT_TITLE, ''),
    stringOf(payload.message).replace(DEFAULT_MESSAGE, ''),
  ];

  const notes = new Map<string, string[]>();
  for (const alert of alerts) for (const [key, value] of alert.annotations) pushTo(notes, key, value);
  const links = [...ofFirst].filter(([, value]) => literalUrl(value));
  const shownElsewhere = ['summary', annotations.has('description') ? 'description' : '', ...links.map(([key]) => key)];
  const fields = [
    ...[...labels].filter(
      ([key, value]) => key !== 'alertname' && !(key === 'severity' && value === severityOf(value)),
    ),
    ...[...notes]
      .filter(([key]) => !shownElsewhere.includes(key))
      .map(([key, values]) => [key, firstOf(values)] as const),
  ];
  const buttons = [
    ...links.map(
      ([key, url]) => [key.replace(/_?url$/i, '').replace(/^./, (first) => first.toUpperCase()), url] as const,
    ),
    ...Object.entries({ Dashboard: sent.dashboardURL, Panel: sent.panelURL, Image: sent.imageURL }),
    ...Object.entries({ Source: sent.generatorURL, Silence: silenceOf(alerts, labels, payload) }),
  ];
  return {
    title,
    text: lines(title.includes(summary) ? '' : summary, annotations.get('description') ?? '', custom),
    fields: fields.filter(([key]) => !key.startsWith('__')).map(([key, value]) => ({ name: key, value })),
    buttons: buttons.map(([label, url]) => ({ label, url: stringOf(url) })).filter(({ url }) => url !== ''),
    footer: summary && name,
  };
}

/** The different values that alerts have for one annotation, one on each line. */
function firstOf(values: readonly string[]): string {
  const different = [...new Set(values)];
  const more = different.length - MAX_LISTED_ALERTS;
  return lines(different.slice(0, MAX_LISTED_ALERTS), more > 0 ? `and ${more} more` : '');
}

/** Grafana sends a link for each alert. Alertmanager's own page takes the labels to be silenced. */
function silenceOf([first]: readonly Alert[], labels: Texts, { externalURL }: Fields): unknown {
  if (first?.sent.silenceURL || !literalUrl(externalURL)) return first?.sent.silenceURL;
  const matchers = Array.from(labels, ([name, value]) => `${name}=${JSON.stringify(value)}`).join(',');
  return literalUrl(
    `${stringOf(externalURL)}/#/silences/new?filter=${encodeURIComponent(`{${matchers.toWellFormed()}}`)}`,
  );
}

/**
 * Stands for the alerts that `max_alerts` has cut off. It is an alert and not a line of the card, because a card does not change
 * for a report that only repeats its alerts. The servers ignore its end if it has not fired.
 */
function truncationOf(
  { cardKey, alerts }: { cardKey: string; alerts: readonly AlertEvent[] },
  count: number,
): AlertEvent {
  const { state, severity } = alerts[0] as AlertEvent;
  const key = `${cardKey} truncated`;
  if (count > 0 && state === 'firing')
    return { key, state, severity, label: `${count} more, which the monitor left out` };
  return { key, state: 'resolved', severity, label: 'the monitor leaves out no more alerts' };
}

/** Splits a report into commands. A text of the maximum size fits in a request and in a round, and so does half of that with a card. */
function split(report: AlertReport, textBytes: number): readonly AlertReport[] {
  const parts: AlertEvent[][] = [];
  let freeBytes = 0;
  for (const event of report.alerts) {
    const bytes = EVENT_BYTES + event.key.length + utf8Length(event.label);
    if (bytes > freeBytes || parts.at(-1)?.length === MAX_ALERTS_IN_REPORT) {
      parts.push([]);
      freeBytes = Math.max(textBytes / 2, MIN_LIST_BYTES);
    }
    parts.at(-1)?.push(event);
    freeBytes -= bytes;
  }
  return parts.map((alerts) => ({ ...report, alerts }));
}
