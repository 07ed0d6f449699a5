/** Display names (ADR 57). Unlike nicks, they may use any characters and need not be unique. */

import { flag, optional, text, type ValuesOf } from '../../lib/schema';
import { UNSPACED } from './mentions';
import { NAME_CHARACTERS, STABLE, skeletonsOf } from './names';
import { PLAINER } from './search-words';
import { clipped } from './text';

/** The longest display name or title, in UTF-16 units. */
export const MAX_PROFILE_UNITS = 80;

/**
 * Matches controls, invisible characters and changes of writing direction. Joiners stay, because Persian, Indic scripts and emoji
 * need them. The ranges are spelled out, so that the result does not depend on a server's Unicode version.
 */
const HIDDEN =
  /[\p{Cc}\p{Cs}\u00ad\u061c\u115f\u1160\u180e\u200b\u200e\u200f\u202a-\u202e\u2060-\u206f\u2800\u3164\uffa0\ufff9-\ufffb]/gu;

/** Matches the forms of `@`. A name cannot contain one, so that it cannot imitate the username that may be shown after it. */
export const AT_SIGN = /[@\ufe6b\uff20]/;

/** Matches a name such as "Room Service", which after an `@` would mention the whole room. The same in every Unicode version. */
export const LIKE_WHOLE_ROOM = /^(?:channel|all|everyone|room|here)(?![-._]?[a-z\dÀ-ÖØ-öø-ɏḀ-ỿ]|[\u0300-\u036f])/i;

/** What a server adds to a message or a join about its author. An `ambiguous` name must be shown with the nick. */
export const FULL_NAME = { fullName: optional(text), ambiguous: optional(flag) };
export type FullName = ValuesOf<typeof FULL_NAME>;

/**
 * Returns the display name as one string for API clients. An ambiguous name includes the nick, as in `Bob Okafor
 * (@bob)`.
 */
export function displayNameOf(nick: string, { fullName = '', ambiguous }: FullName = {}): string {
  return ambiguous ? `${fullName} (@${nick})` : fullName;
}

/** Puts a name or title on one line, without hidden characters, and shortens it if necessary. */
export function cleanProfileText(text: string): string {
  const visible = text
    .slice(0, 4 * MAX_PROFILE_UNITS)
    .replace(/\s/g, ' ')
    .replace(HIDDEN, '');
  return clipped(visible.replace(/ +/g, ' ').trim(), MAX_PROFILE_UNITS);
}

/** Normalizes a name so that "José Adams" and `jose-adams` compare as equal. The result is the same on every server. */
export function comparableName(name: string): string {
  const stable = [...name].filter((character) => STABLE.test(character)).join('');
  return stable
    .normalize('NFKD')
    .toLowerCase()
    .replace(/[\u0300-\u036f]|[ ,.'’_-]/g, '');
}

const SIMPLER: Record<string, string> = { ...PLAINER, ð: 'd', þ: 'th', ħ: 'h', '’': "'" };
/** What comparisons of names ignore: accents, repeated spaces, and the optional space in a name such as 山田 太郎. */
const IGNORED = new RegExp(String.raw`\p{M}| (?= )| (?<=${UNSPACED.source}\p{M}? )(?=${UNSPACED.source})`, 'gu');

/**
 * Removes case and accents from a text, for searching people by name. The result depends on the Unicode version, so the
 * replicated state machine must not use it.
 */
export function simplify(text: string): string {
  const bare = text.normalize('NFKD').replace(IGNORED, '').toLowerCase().trim();
  return bare.replace(/[ß-ς’]/g, (letter) => SIMPLER[letter] ?? letter);
}

/**
 * Returns the forms by which lookalike display names are detected: one with accents and one without, each as a list of
 * words. The result depends on the Unicode version, so the replicated state machine must not use it.
 * @returns an empty list if the name has no letters, a wide gap, or characters whose lookalikes are unknown, such as
 * symbols
 */
export function skeletonsOfName(name: string): readonly (readonly string[])[] {
  const spaced = name.normalize('NFKC').replace(/[,.'’·・_-]|\u200c|\u200d/g, ' ');
  // A narrow column would show "Ann Lee", many spaces and "x" as just "Ann Lee", so such a name never counts as distinct.
  if (/ {4}/.test(spaced)) return [];
  const plain = spaced.replace(/ +/g, ' ').trim();
  const bare = plain.normalize('NFD').replace(/\p{M}/gu, '').normalize('NFC');
  if (bare.trim() === '' || !NAME_CHARACTERS.test(plain.replaceAll(' ', ''))) return [];
  return [...new Set([plain, bare])].flatMap(skeletonsOf).map((skeleton) => skeleton.split(' '));
}
