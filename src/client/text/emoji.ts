/** Emoji by their short names: `:smile:`. Pure. */

import { EMOJI_NAMES } from '#emoji-names';
import { splitAtCode } from '../../chat/mentions';

/** Names side by side that are not part of a time or an address. */
const SHORT_NAMES = /(?<![\p{L}\p{N}:/])(?::[a-z0-9_+-]+:)+(?![\p{L}\p{N}:/])/gu;
/** A name, with a skin tone as Slack writes it: one, or one for each of two people. */
const SHORT_NAME = /:([^:]+):(?::skin-tone-([2-6])(?:-([2-6]))?:)?/g;
/** What takes a skin tone. The hands between two people take none. */
const SKIN = /(?!(?<=\u200d)🤝)(\p{Emoji_Modifier_Base})\ufe0f?/gu;

/** Replaces short names in a text. Unknown names, and those in code, stay as they are. */
export function withEmoji(text: string): string {
  return splitAtCode(text)
    .map((part, at) => (at % 2 === 0 ? part.replace(SHORT_NAMES, emojiOf) : part))
    .join('');
}

/** @param names nothing but short names: `:tada::clap::skin-tone-3:` */
export function emojiOf(names: string): string {
  return names.replace(SHORT_NAME, (_, name: string, first?: string, second = first) => {
    const emoji = byName().get(name) ?? `:${name}:`;
    if (first === undefined) return emoji;
    return emoji.replace(
      SKIN,
      (_, skin: string, at: number) => skin + byName().get(`skin-tone-${at ? second : first}`),
    );
  });
}

export interface NamedEmoji {
  readonly name: string;
  readonly emoji: string;
}

/**
 * Emoji whose name starts with a text, then those whose name contains it. Shorter names come first, so an exact match leads.
 */
export function emojiNamed(part: string, max: number): readonly NamedEmoji[] {
  const starting: NamedEmoji[] = [];
  const containing: NamedEmoji[] = [];
  for (const [name, emoji] of byName()) {
    if (name.startsWith(part)) starting.push({ name, emoji });
    else if (name.includes(part)) containing.push({ name, emoji });
  }
  const byLength = (a: NamedEmoji, b: NamedEmoji) => a.name.length - b.name.length;
  return [...starting.sort(byLength), ...containing.sort(byLength)].slice(0, max);
}

const table = new Map<string, string>();

/** Emoji by name, in alphabetical order. The page has none until it has loaded them. */
function byName(): ReadonlyMap<string, string> {
  const words = table.size > 0 ? [] : EMOJI_NAMES.trim().split(/\s+/);
  for (let at = 0; at + 1 < words.length; at += 2) table.set(words[at] as string, words[at + 1] as string);
  return table;
}
