/**
 * Bots can post or edit a message with either a text or cards (ADR 83). The protocol has a different command for each.
 */

import type { CommandOf } from '../../chat/api/commands';
import { Cards } from '../../chat/values/cards';
import { count, optional, text, type ValuesOf } from '../../lib/schema';

export const CONTENT = { text: optional(text), cards: optional(Cards) };
export const EDIT_FIELDS = { room: text, index: count, ...CONTENT };
export const TEXT_OR_CARDS = 'give either text or cards';

/** Builds the command that edits a message. Returns undefined unless exactly one of `text` and `cards` is given. */
export function editCommandOf({ text, cards, room, index }: ValuesOf<typeof EDIT_FIELDS>) {
  if (text === undefined)
    return cards && ({ type: 'edit-cards', room, index, cards } satisfies CommandOf<'edit-cards'>);
  return cards ? undefined : ({ type: 'edit', room, index, text } satisfies CommandOf<'edit'>);
}
