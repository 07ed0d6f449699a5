/**
 * Cards are the structured form of a bot's or webhook's message, with a colour, title, text, fields, buttons and footer
 * (ADR 83). Servers derive the message's plain text from its cards, so clients that cannot show cards display the same
 * content.
 */

import { listOf, nested, oneOf, optional, type Schema, text, type ValuesOf } from '../../lib/schema';
import type { ChatLimits } from './limits';
import { type Refusal, refuse } from './refusals';
import { refuseText } from './text';

export const MAX_CARDS = 20;
export const MAX_CARD_FIELDS = 25;
export const MAX_CARD_BUTTONS = 10;
/** The text of cards is at most this long even where messages may be longer, because an event's details must fit in one string. */
const MAX_CARDS_BYTES = 8192;

export const CARD_COLORS = ['red', 'yellow', 'green', 'blue', 'gray'] as const;
export type CardColor = (typeof CARD_COLORS)[number];
/** The symbols that accompany the status colours, for readers who cannot see a colour. */
export const CARD_SIGNS: { readonly [Color in CardColor]?: string } = { red: '✗', yellow: '⚠', green: '✓' };

/** `text`, the values of `fields` and `footer` are Markdown. `url` is the title's link. A card with only a `text` has no frame. */
export interface Card extends ValuesOf<typeof CARD_FIELDS> {}
const CARD_FIELDS = {
  color: optional(oneOf(CARD_COLORS)),
  title: optional(text),
  url: optional(text),
  text: optional(text),
  fields: optional(listOf(nested({ name: text, value: text }), MAX_CARD_FIELDS)),
  buttons: optional(listOf(nested({ label: text, url: text }), MAX_CARD_BUTTONS)),
  footer: optional(text),
};
export const Card: Schema<Card> = nested(CARD_FIELDS);
export const Cards = listOf(Card, MAX_CARDS);

/** Matches the links that a card may have. */
export const CARD_URL = /^https?:\/\/[^\s/\\]\S*$/i;
/** Matches Markdown that must be at the start of its line. */
const BLOCK_START = /^\s*(?:```|[>#|*+-]|\d+[.)])/;

/** How many UTF-8 bytes the text of a message's cards may have. */
export function maxCardBytes({ textBytes }: Pick<ChatLimits, 'textBytes'>): number {
  return Math.min(textBytes, MAX_CARDS_BYTES);
}

/** The text of a message with these cards. It is replicated, so a change of its layout needs a new protocol version. */
export function textOfCards(cards: readonly Card[]): string {
  return cards.map(textOfCard).join('\n');
}

function textOfCard({ color, title, url, text, fields = [], buttons = [], footer }: Card): string {
  const linked = (label?: string, to?: string) => (label && to ? `${label} (${to})` : label || to);
  const body = [
    linked(title, url),
    text,
    ...fields.map(({ name, value }) => [name, value].filter(Boolean).join(': ')),
    ...buttons.map((button) => linked(button.label, button.url)),
    footer,
  ]
    .filter(Boolean)
    .join('\n');
  const sign = color && CARD_SIGNS[color];
  return sign ? `${sign}${BLOCK_START.test(body) ? '\n' : ' '}${body}` : body;
}

/** Applies `change` to each non-empty text of a card, in the order of `textOfCards`, and `changeUrl` to each link. */
export function mapCard(card: Card, change: (text: string) => string, changeUrl = (url: string) => url): Card {
  const { title, url, text, fields, buttons, footer } = card;
  const of = (part: string) => part && change(part);
  return {
    ...card,
    ...(title && { title: change(title) }),
    ...(url && { url: changeUrl(url) }),
    ...(text && { text: change(text) }),
    ...(fields && { fields: fields.map(({ name, value }) => ({ name: of(name), value: of(value) })) }),
    ...(buttons && { buttons: buttons.map((one) => ({ label: of(one.label), url: changeUrl(one.url) })) }),
    ...(footer && { footer: change(footer) }),
  };
}

/**
 * Returns why these cards are invalid, or undefined if they are valid. Blank parts are refused, because they take space
 * without counting towards the limit on the text's length.
 */
export function refuseCards(cards: readonly Card[], limits: Pick<ChatLimits, 'textBytes'>): Refusal | undefined {
  for (const card of cards) {
    const { url, fields = [], buttons = [] } = card;
    const parts = [
      textOfCard({ ...card, color: undefined }),
      ...fields.map(({ name, value }) => name + value),
      ...buttons.map(({ label }) => label),
    ];
    if (parts.some((part) => part.trim() === '')) return refuse('blank-card');
    if ([url, ...buttons.map((one) => one.url)].some((one) => one !== undefined && !CARD_URL.test(one)))
      return refuse('bad-card-link');
  }
  return refuseText(textOfCards(cards), { textBytes: maxCardBytes(limits) });
}

/**
 * Translates the offsets of mentions in `source` to offsets in `target`, a text that shares passages with it, such as
 * one part of a card. Mentions that `target` lacks are dropped.
 */
export function movedMentions<One extends { readonly from: number; readonly to: number }>(
  mentions: readonly One[],
  source: string,
  target: string,
): readonly One[] {
  let end = 0;
  return mentions.flatMap((one) => {
    const from = target.indexOf(source.slice(one.from, one.to), end);
    if (from < 0) return [];
    end = from + one.to - one.from;
    return { ...one, from, to: end };
  });
}
