/** What the converters of Alertmanager's and PagerDuty's formats share: they make valid reports of alerts (ADR 84). Pure. */

import {
  type AlertEvent,
  type AlertReport,
  MAX_ALERT_KEY_UNITS,
  MAX_ALERT_LABEL_UNITS,
  type Severity,
} from '../../chat/values/alerts';
import {
  CARD_SIGNS,
  type Card,
  MAX_CARD_BUTTONS,
  MAX_CARD_FIELDS,
  maxCardBytes,
  textOfCards,
} from '../../chat/values/cards';
import { clipped, isLongerThan, shorten, utf8Length } from '../../chat/values/text';
import { sanitize } from '../../client/text/sanitize';
import { stringOf } from '../../client/text/slack/json';
import { lines } from '../../client/text/slack/text-layout';
import { sha256 } from '../../lib/crypto';
import { shortened, TRUNCATION_NOTE, tidied, withoutLeadingName } from './cards';
import { READ_UNITS } from './literal';

/** The share of a message that an alert's card may fill. The servers add the state and the list of alerts. */
const CARD_SHARE = 0.75;
const SEVERITY_NAMES: readonly (readonly [Severity, RegExp])[] = [
  ['critical', /^(?:crit(?:ical)?|page|fatal|emerg(?:ency)?|disaster|urgent|(?:p|sev-?)[01])$/i],
  ['warning', /^(?:warn(?:ing)?|medium|moderate|average|minor|ticket|(?:p|sev-?)3)$/i],
  ['info', /^(?:info(?:rmation(?:al)?)?|notice|low|none|debug|(?:p|sev-?)[45])$/i],
];

/** `high`, `major`, `P2` and every unknown word are `error`. */
export function severityOf(name: unknown): Severity {
  return SEVERITY_NAMES.find(([, pattern]) => pattern.test(stringOf(name)))?.[0] ?? 'error';
}

/** Unlike `Caller.hashOf` it has no secret, so a webhook's alerts keep their keys when its URL is renewed. */
export function hashOf(value: unknown): string {
  return sha256(new TextEncoder().encode(JSON.stringify(value))).slice(0, 32);
}

/** The sender's key, or its hash if it is too long or not printable ASCII. */
export function alertKeyOf(key: string): string {
  return key.length <= MAX_ALERT_KEY_UNITS && /^[ -~]+$/.test(key) ? key : hashOf(key);
}

/** A value as one line that fits an alert's label or title. */
export function lineOf(value: unknown): string {
  return clipped(sanitize(stringOf(value).slice(0, READ_UNITS)).replace(/\s+/g, ' ').trim(), MAX_ALERT_LABEL_UNITS);
}

/** Makes a card valid. What is too long is shortened, then fields are dropped, and then buttons. @param sent its title is a `lineOf` */
export function alertCard(sent: Card, textBytes: number): Card {
  const maxBytes = Math.floor(CARD_SHARE * maxCardBytes({ textBytes }));
  const fits = (card: Card) => !isLongerThan(textOfCards([card]), maxBytes);
  const [whole = {}] = withoutLeadingName(tidied([{ ...sent, title: sent.title || 'Alert' }]));
  const { title = '', fields = [], buttons = [] } = whole;
  const surplus = textOfCards([{ fields: fields.slice(MAX_CARD_FIELDS), buttons: buttons.slice(MAX_CARD_BUTTONS) }]);
  const kept = { fields: fields.slice(0, MAX_CARD_FIELDS), buttons: buttons.slice(0, MAX_CARD_BUTTONS) };
  const [card = {}] = tidied([{ ...whole, ...kept, footer: lines(surplus, whole.footer ?? '') }]);
  if (fits(card)) return card;
  const [short = {}] = shortened([card], maxBytes - utf8Length(TRUNCATION_NOTE));
  let cut: Card = { ...short, footer: lines(short.footer ?? '', TRUNCATION_NOTE.trim()) };
  while (!fits(cut) && cut.fields?.length) cut = { ...cut, fields: cut.fields.slice(0, -1) };
  while (!fits(cut) && cut.buttons?.length) cut = { ...cut, buttons: cut.buttons.slice(0, -1) };
  return fits(cut) ? cut : { title: `${shorten(title, maxBytes - utf8Length('…'))}…` };
}

/** What is posted for a report while a server of 0.4.0 is in the cluster. */
export function textInsteadOf({ card, alerts }: Pick<AlertReport, 'card' | 'alerts'>): string {
  const { state, key } = alerts.find((one) => one.state === 'firing') ?? (alerts[0] as AlertEvent);
  const list = alerts.map((one) => one.label && `${CARD_SIGNS[one.state === 'firing' ? 'red' : 'green']} ${one.label}`);
  const title = `[${state.toUpperCase()}] ${card?.title ?? (lines(list) ? '' : key)}`.trimEnd();
  return textOfCards([{ ...card, title, text: lines(card?.text ?? '', list) }]);
}
