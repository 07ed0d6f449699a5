/** Emoji by their short names: `:smile:`. Pure. */

import { EMOJI_NAMES } from '#emoji-names';
import { mapProse } from '../../chat/values/mentions';

/** Matches one or more adjacent `:name:` codes, unless they are part of a time or a URL. */
const SHORT_NAMES = /(?<![\p{L}\p{N}:/])(?::[a-z0-9_+-]+:)+(?![\p{L}\p{N}:/])/gu;
/** Matches one `:name:` with an optional skin tone in Slack's syntax: one tone, or one for each of two people. */
const SHORT_NAME = /:([^:]+):(?::skin-tone-([2-6])(?:-([2-6]))?:)?/g;
/** Matches the parts of an emoji that take a skin tone, except for the handshake that joins two people. */
const SKIN = /(?!(?<=\u200d)🤝)(\p{Emoji_Modifier_Base})\ufe0f?/gu;

/** Replaces short names in a text. Unknown names, and those in code, stay as they are. */
export function withEmoji(text: string): string {
  return mapProse(text, (prose) => prose.replace(SHORT_NAMES, emojiOf));
}

/** Converts a string that consists only of short names, such as `:tada::clap::skin-tone-3:`, to emoji. */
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
  const rank = ({ name }: NamedEmoji) => (name.startsWith(part) ? 0 : 1);
  return Array.from(byName(), ([name, emoji]) => ({ name, emoji }))
    .filter(({ name }) => name.includes(part))
    .sort((a, b) => rank(a) - rank(b) || a.name.length - b.name.length)
    .slice(0, max);
}

const table = new Map<string, string>();

/** Emoji by name, in alphabetical order. In the web app the map is empty until the names have been loaded. */
function byName(): ReadonlyMap<string, string> {
  const words = table.size > 0 ? [] : EMOJI_NAMES.trim().split(/\s+/);
  for (let at = 0; at + 1 < words.length; at += 2) table.set(words[at] as string, words[at + 1] as string);
  return table;
}
