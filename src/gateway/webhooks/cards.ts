/** Turns the raw cards that the webhook format converters produce into valid cards (ADR 83). Pure. */

import {
  CARD_COLORS,
  CARD_URL,
  type Card,
  type CardColor,
  MAX_CARD_BUTTONS,
  MAX_CARD_FIELDS,
  MAX_CARDS,
  mapCard,
  refuseCards,
  textOfCards,
} from '../../chat/values/cards';
import { leadingName, NO_KEYWORDS, NO_MENTION, proseOf } from '../../chat/values/mentions';
import { clipped } from '../../chat/values/text';
import { stringOf } from '../../client/text/slack/json';
import { lines, link } from '../../client/text/slack/text-layout';
import { cleanText, literalUrl } from './literal';
import { trimMarks } from './plain-text';

/** Replaces the end of a message that is too long. */
export const TRUNCATION_NOTE = '\n[the rest was left out]';
/** The parts of a card are not shortened to less than this. */
const MIN_PART_UNITS = 40;
const NAMED_COLORS = new Map<string, CardColor>([
  ...CARD_COLORS.map((color) => [color, color] as const),
  ['danger', 'red'],
  ['warning', 'yellow'],
  ['orange', 'yellow'],
  ['good', 'green'],
]);

/** The nearest of our colours to a name, or to a hexadecimal colour such as `#36a64f`. */
export function colorOf(value: unknown): CardColor | undefined {
  const name = stringOf(value).toLowerCase();
  const [, hex] = /^#?((?:[\da-f]{3}){1,2})$/.exec(name) ?? [];
  if (!hex) return NAMED_COLORS.get(name);
  const digits = hex.length === 3 ? hex.replace(/./g, '$&$&') : hex;
  const [red, green, blue] = [0, 2, 4].map((at) => Number.parseInt(digits.slice(at, at + 2), 16)) as [
    number,
    number,
    number,
  ];
  if (Math.max(red, green, blue) - Math.min(red, green, blue) < 32) return 'gray';
  // In degrees: red is at 0, green at 120, and blue at -120.
  const hue = (Math.atan2(Math.sqrt(3) * (green - blue), 2 * red - green - blue) * 180) / Math.PI;
  if (hue < -30 || hue >= 170) return 'blue';
  return hue < 15 ? 'red' : hue < 70 ? 'yellow' : 'green';
}

/** Whether a card has anything besides its text: a colour, title, link, footer, field or button. */
export function hasFrame({ color, title, url, fields = [], buttons = [], footer }: Card): boolean {
  return Boolean(color || title || url || footer) || fields.length + buttons.length > 0;
}

/** Cleans up the text of cards, and drops blank parts. A title or button that is not allowed, such as an `ftp` link, becomes plain text. */
export function tidied(cards: readonly Card[]): readonly Card[] {
  return cards.flatMap((sent) => {
    const {
      color,
      title = '',
      url = '',
      text = '',
      fields = [],
      buttons = [],
      footer,
    } = mapCard(sent, cleanText, cleanText);
    const isTitle = !title.includes('\n') && (url === '' || targetOf(title, url) !== '');
    const links = buttons.map((one) => ({ ...one, target: targetOf(one.label, one.url) }));
    const asText = links.filter(({ target }) => !target).map((one) => link(one.label, one.url));
    const parts = {
      title: isTitle ? title : '',
      url: isTitle ? targetOf(title, url) : '',
      text: lines(isTitle ? '' : link(title, url), text, asText),
      fields: fields.filter(({ name, value }) => name + value !== ''),
      buttons: links.flatMap(({ label, target }) => (target ? { label, url: target } : [])),
      footer,
    };
    const filled = Object.entries(parts).filter(([, part]) => part?.length);
    return filled.length > 0 ? { ...(color && { color }), ...Object.fromEntries(filled) } : [];
  });
}

/** A link's URL, escaped for use in a card; '' if it is not a web link, or has no label other than the URL itself. */
function targetOf(label: string, url: string): string {
  const target = literalUrl(url.replaceAll(NO_MENTION, '').replaceAll(NO_KEYWORDS, '').trim());
  return CARD_URL.test(target) && link(label, url) !== url ? target : '';
}

/** Escapes a `name:` at the start of the first card, which would otherwise mention that person. */
export function withoutLeadingName(cards: readonly Card[]): readonly Card[] {
  let mark = leadingName(textOfCards(cards)) ? NO_MENTION : '';
  const markFirst = (text: string) => {
    const markedText = mark + text;
    mark = '';
    return markedText;
  };
  return cards.map((card) => mapCard(card, markFirst));
}

/**
 * The last step in building cards, after the function `tidied` has cleaned them up. Removes those invisible escape characters
 * (plain-text.ts) that turned out to be unnecessary, and checks the size limits.
 * @returns undefined if the message must be posted as plain text, because the cards have only text or exceed a limit
 */
export function finished(marked: readonly Card[], textBytes: number, trim = trimMarks): readonly Card[] | undefined {
  const isTooFull = ({ fields = [], buttons = [] }: Card) =>
    fields.length > MAX_CARD_FIELDS || buttons.length > MAX_CARD_BUTTONS;
  if (!marked.some(hasFrame) || marked.length > MAX_CARDS || marked.some(isTooFull)) return undefined;
  const cards = marked.map((card) => mapCard(card, trim));
  return refuseCards(cards, { textBytes }) || movesCode(cards) ? undefined : cards;
}

/**
 * Whether text that is code or a quotation within its own part of a card becomes ordinary text when all parts are joined, as after a stray
 * backtick. That is unsafe: mentions inside code are left unescaped, so they would then notify somebody.
 */
function movesCode(cards: readonly Card[]): boolean {
  const together = proseOf(textOfCards(cards));
  const apart = textOfCards(cards.map((card) => mapCard(card, proseOf)));
  return Array.from(apart.matchAll(/[\0\u2063]/g)).some(({ index }) => together[index] !== apart[index]);
}

/** Truncates the cards' texts, fields and footers to `units`, and lowers that limit until `areShort` is true. Titles and links are kept. */
export function shortened(
  cards: readonly Card[],
  units: number,
  areShort: (cards: readonly Card[]) => boolean,
): readonly Card[] {
  const cut = cards.map((card) => {
    const { title, buttons } = card;
    return { ...mapCard(card, (text) => clipped(text, units)), title, buttons };
  });
  return units < MIN_PART_UNITS || areShort(cut) ? cut : shortened(cut, Math.floor(0.8 * units), areShort);
}
