/** Validates the cards of imported messages and edits. An import bypasses the chat's commands, so it must apply their rules itself. */

import { CARD_DETAILS, type CardDetails, textOfAlert } from '../../../chat/values/alerts';
import { refuseCards, textOfCards } from '../../../chat/values/cards';
import type { ChatLimits } from '../../../chat/values/limits';
import { toDate } from '../../../lib/format';
import { fromJson } from '../../../lib/schema';

const UNTRACKED = 'This alert was imported while it was firing, and is no longer tracked.';
/**
 * The maximum length of an imported alert's status as JSON, in UTF-16 code units. The status is stored in the event's
 * details, which must stay within the size limit for a string.
 */
const MAX_STATUS_UNITS = 8192;

/**
 * Returns the text and cards to import for a message or an edit. An alert that is still firing becomes an ordinary
 * card, because no monitor could resolve it in the new chat.
 * @param source the record with the fields `cards` and `alert`, if any. Their shape is already validated
 * @returns only the text if the cards are invalid, or do not match the text
 */
export function contentOf(text: string, source: object, limits: ChatLimits): CardDetails & { readonly text: string } {
  const { cards, alert } = fromJson(CARD_DETAILS, source);
  const [card, ...others] = cards ?? [];
  if (!cards || !card || refuseCards(cards, limits)) return { text };
  if (!alert) return text === textOfCards(cards) ? { text, cards } : { text };
  const isSound =
    others.length === 0 &&
    JSON.stringify(alert).length <= MAX_STATUS_UNITS &&
    toDate(Math.max(alert.since, alert.until ?? 0)).getTime() >= 0 &&
    // An alert's first text may end with a mention of the group that it pages.
    [text, text.replace(/\n@\S+$/, '')].includes(textOfAlert(alert, card));
  if (!isSound) return { text };
  if (alert.state === 'resolved') return { text, cards, alert };
  const untracked = [{ color: 'gray', text, footer: UNTRACKED }] as const;
  return refuseCards(untracked, limits) ? { text } : { text: textOfCards(untracked), cards: untracked };
}
