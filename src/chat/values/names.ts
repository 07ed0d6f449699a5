/**
 * Room names and nicks: which are valid, which are equal, and which look alike.
 *
 * A name is normalized to NFKC, so that wide, joined and styled letters become plain ones. It has letters, digits and marks of
 * scripts in current use, and no invisible characters. A nick uses one script. `nickName`, `fold` and `skeletonOf` are
 * idempotent. Names that differ only in case have the same skeleton.
 *
 * All servers must validate a name identically. The allowed characters, their scripts and their lookalikes are in name-data.ts.
 * Normalization and case mapping come from Node, but only for characters of that table, for which Unicode guarantees stability.
 * Node also decides which characters are marks; that is the same in Unicode 15.0 to 17.0. Changing the table changes the meaning
 * of existing logs.
 */

import { counted } from '../../lib/format';
import { COMMON, LOOKS, LOOKS_AS_SHOWN, READ, SCRIPTS, ZEROS } from '../../lib/generated/name-data';
import { memoizeLast } from '../../lib/memoize';
import { countSteps } from '../../lib/steps';
import { type ChatLimits, MAX_IN_CONVERSATION } from './limits';
import type { NameProblem } from './refusal-texts';
import { type Refusal, refuse } from './refusals';

const ASCII = /^[\0-\x7f]*$/;
const GOOD_START = /^[\p{L}\p{N}]/u;
/** Matches invalid combining marks: one that follows punctuation, the same one twice, or more than four in a row (UTS #39, 5.4). */
const BAD_MARKS = /[_.-]\p{M}|(\p{Mn})\1|\p{Mn}{5}/u;
/** Matches a combining dot above `i` or `j`, where it is invisible. By this step, `i` has been mapped to its lookalike `l`. */
const DOT_OF_I_AND_J = /\u0307(?<=[lj]\p{M}+)/gu;

/**
 * A text longer than this many UTF-16 units cannot be a name, and is not case-folded, because that would take too long.
 */
const MAX_COMPARED_UNITS = 1024;
/**
 * Matches a sequence of combining marks that is so long that normalizing it would be slow. It includes the half-width
 * katakana signs U+FF9E and U+FF9F, because they normalize to combining marks.
 */
const MANY_MARKS = /[\p{Mn}\uff9e\uff9f]{30}/u;

/** The result of validating a name: either its normalized form, or what is wrong with it. */
type Verdict = { readonly name?: string; readonly problem?: NameProblem };

/** The room that is used when the user names none. */
export const DEFAULT_ROOM = 'lobby';

/** The nick of the host admin (host-admin.ts). No person can take it, because it begins with `_`. */
export const HOST_ADMIN_NICK = '_server-key';
/** The nick from which admins get health notices. */
export const NOTICE_SENDER_NICK = '_synod';

/** The key and name of the room that records the actions of admins. It has no members. */
export const AUDIT_ROOM = '!audit';

/** Whether a room's key, or its name (`@nick`), is that of a conversation. */
export function isConversation(room: string): boolean {
  return room.startsWith('@');
}

/** The nicks in a conversation name such as `@bob,carol`. Returns at most one more than allowed, so that callers can detect excess. */
export function nicksIn(conversation: string): readonly string[] {
  return conversation.slice(1).split(',', MAX_IN_CONVERSATION + 1);
}

/** Whether a name is that of a direct conversation of three or more people. */
export function isGroup(room: string): boolean {
  return isConversation(room) && room.includes(',');
}

/** The canonical name of a conversation with these nicks, given in any order. The viewer's nick, `own`, is left out. */
export function conversationName(nicks: readonly string[], own = ''): string {
  const named = new Map(nicks.map((nick) => [fold(nick), nick]));
  if (named.size > 1) named.delete(fold(own));
  const sorted = [...named].sort(([one], [other]) => (one < other ? -1 : 1));
  return `@${sorted.map(([, nick]) => nick).join()}`;
}

/** The names of IRC network services. IRC clients send passwords to them automatically, so no nick may resemble one. */
const SERVICES = 'Nick Chan Auth Sasl User Oper Memo Host Bot Help Hist Info Stat Group'
  .split(' ')
  .map((name) => `${name}Serv`);

/** Whether an IRC client means a network service by this name. That includes the form `Q@services.example.org`. */
export function isService(name: string): boolean {
  return name.indexOf('@') > 0 || (/serv$/i.test(name) && SERVICES.some((service) => fold(service) === fold(name)));
}

/** The display form of a room name: normalized and without the leading `#`; undefined if the name is invalid. */
export function roomName(text: string, limits: ChatLimits): string | undefined {
  return validateRoom(text, limits).name;
}

/** The normalized display form of a nick; undefined if the nick is invalid. */
export function nickName(text: string, limits: ChatLimits): string | undefined {
  return validateNick(text, limits).name;
}

/** Says why a name is not valid for a room. */
export function badRoom(text: string, limits: ChatLimits): Refusal {
  return refuse('bad-room', ...(validateRoom(text, limits).problem ?? ['other']));
}

/** Says why a nick is not valid. */
export function badNick(text: string, limits: ChatLimits): Refusal {
  return refuse('bad-nick', ...(validateNick(text, limits).problem ?? ['other']));
}

/** Case-folds a name for comparison, in every script. `ß` equals `ss`. */
export function fold(name: string): string {
  if (ASCII.test(name)) return name.toLowerCase();
  countSteps(2 * name.length);
  if (!isComparable(name)) return name;
  const composed = compose(name);
  // Scripts without case, such as Chinese, skip the slow pass over each character.
  const isCaseless = composed === composed.toUpperCase() && composed === composed.toLowerCase();
  const folded = compose(isCaseless ? composed : [...composed].map(foldCharacter).join(''));
  return folded === name ? name : fold(folded);
}

/**
 * A text that is the same for all nicks that look alike in upper or lower case: the skeleton of UTS #39, with a table that
 * ignores case. `l`, `1`, `I` and `i` are the same in it, as are `0` and `o`, and `rn` and `m`. A Cyrillic `в` equals `b`,
 * because `В` looks like `B`. For comparison only, never shown.
 */
export function skeletonOf(nick: string): string {
  return isComparable(nick) ? normalizeSkeleton([...fold(nick).normalize('NFKD')].map(prototype).join('')) : nick;
}

/**
 * The skeletons (UTS #39 comparison forms) of a nick. Two nicks look alike if they share a skeleton. The first ignores case. A
 * second is added if the nick as typed resembles a different name: Greek `Ενα` looks like `ENA` when upper-cased, but like `Eva`
 * as typed.
 */
export function skeletonsOf(nick: string): readonly string[] {
  const skeleton = skeletonOf(nick);
  if (ASCII.test(nick) || !isComparable(nick)) return [skeleton];
  const shown = normalizeSkeleton([...nick.normalize('NFKD')].map(prototypeAsShown).join(''));
  return shown === skeleton ? [skeleton] : [skeleton, shown];
}

/**
 * Prepares a glob pattern for `matches`. It collapses runs of `*`, so that a long pattern takes no more steps than a
 * short one.
 */
export function maskOf(pattern: string): string {
  return fold(pattern).replace(/\*+/g, '*');
}

/** Whether a glob pattern with `*` and `?` matches the whole text. Takes O(mask length × text length) steps. */
export function matches(mask: string, text: string): boolean {
  countSteps(text.length / 4);
  let at = 0;
  let from = 0;
  /** For backtracking: the index of the last `*` in the mask, and the offset in the text at which matching resumes after it. */
  let star = -1;
  let after = 0;
  while (from < text.length) {
    if (mask[at] === '*') {
      star = at;
      after = from;
      at += 1;
    } else if (mask[at] === '?' || mask[at] === text[from]) {
      at += 1;
      from += 1;
    } else if (star < 0) return false;
    else {
      after += 1;
      at = star + 1;
      from = after;
    }
  }
  return /^\**$/.test(mask.slice(at));
}

// ---- Valid names --------------------------------------------------------------------------------------------------

function validateRoom(text: string, limits: ChatLimits): Verdict {
  return validateName(text.startsWith('#') ? text.slice(1) : text, limits);
}

/** Nicks have stricter rules than room names, because a letter from another script could be used to impersonate somebody. */
function validateNick(text: string, limits: ChatLimits): Verdict {
  const verdict = validateName(text, limits);
  if (verdict.name === undefined) return verdict;
  if (!isInOneScript(verdict.name)) return { problem: ['scripts'] };
  if (countDigitKinds(verdict.name) > 1) return { problem: ['digits'] };
  const skeletons = skeletonsOf(verdict.name.replace(/[_.-]/g, ''));
  const service = SERVICES.find((one) => skeletons.includes(skeletonOf(one)));
  return service ? { problem: ['service', service] } : verdict;
}

function validateName(text: string, limits: ChatLimits): Verdict {
  if (text === '') return { problem: ['empty'] };
  const tooLong: Verdict = { problem: ['length', limits.nameChars] };
  // Checked first, so that nobody can make a server normalize a long text.
  if (text.length > 4 * limits.nameChars) return tooLong;
  if (!STABLE.test(text)) return badCharacter(text, (one) => !STABLE.test(one));
  const name = compose(text);
  if (!NAME_CHARACTERS.test(name))
    return badCharacter(text.normalize('NFC'), (one) => !NAME_CHARACTERS.test(compose(one)));
  if (!GOOD_START.test(name)) return { problem: ['start'] };
  if (BAD_MARKS.test(name)) return { problem: ['accent'] };
  return [...name].length <= limits.nameChars ? { name } : tooLong;
}

/** Reports the first invalid character. */
function badCharacter(text: string, isBad: (character: string) => boolean): Verdict {
  const found = [...text].find(isBad) ?? text;
  return { problem: ['character', found.codePointAt(0) as number] };
}

/** Whether every Node version case-folds this text the same way, as replicas must. A text that fails cannot be a valid name. */
function isComparable(name: string): boolean {
  return name.length <= MAX_COMPARED_UNITS && STABLE.test(name) && !MANY_MARKS.test(name);
}

// ---- Characters ---------------------------------------------------------------------------------------------------

/** Scripts that one nick may combine (UTS #39, "highly restrictive"): Japanese, Chinese or Korean, each with Latin. */
const COMBINED_SCRIPTS: readonly (readonly string[])[] = [
  ['Latn', 'Hani', 'Hira', 'Kana'],
  ['Latn', 'Hani', 'Bopo'],
  ['Latn', 'Hani', 'Hang'],
];
const PUNCTUATION = '_.\\-';

/**
 * Matches texts of these characters and the punctuation of names.
 * @param lists hexadecimal codes and ranges
 */
function madeOf(...lists: readonly string[]): RegExp {
  const ranges = lists.join(' ').replace(/[0-9a-f]+/g, (code) => `\\u{${code}}`);
  return new RegExp(`^[${PUNCTUATION}${ranges.replaceAll(' ', '')}]*$`, 'u');
}

/** Matches texts in which every character is allowed in names. */
export const NAME_CHARACTERS = madeOf(COMMON, ...Object.values(SCRIPTS));

/**
 * Matches texts that every version of Node normalizes and case-folds identically: those that consist of ASCII, the
 * characters that are allowed in names, and the parts into which those characters decompose.
 */
export const STABLE = madeOf('0-7f', READ, COMMON, ...Object.values(SCRIPTS));

const SCRIPT_SETS = [...COMBINED_SCRIPTS, ...Object.keys(SCRIPTS).map((code) => [code])].map((codes) =>
  madeOf(COMMON, ...codes.map((code) => SCRIPTS[code] as string)),
);

/** Whether a name uses one script, or scripts that may be combined. */
function isInOneScript(name: string): boolean {
  return SCRIPT_SETS.some((writing) => writing.test(name));
}

const zeros = parseCodes(ZEROS);

function parseCodes(list: string): readonly number[] {
  return list.split(' ').map((code) => Number.parseInt(code, 16));
}

/** How many kinds of digits a name uses, such as ASCII and Arabic. */
function countDigitKinds(name: string): number {
  const points = [...name].map((character) => character.codePointAt(0) as number);
  const found = points.map((point) => zeros.find((zero) => point >= zero && point < zero + 10));
  return new Set(found.filter((zero) => zero !== undefined)).size;
}

function parseLooks(table: string): ReadonlyMap<string, string> {
  const text = (codes: string) => codes.split('+').map((code) => String.fromCodePoint(Number.parseInt(code, 16)));
  return new Map(
    table.split(' ').flatMap((group) => {
      const [target = '', like = ''] = group.split('=');
      return text(like).map((one) => [one, text(target).join('')] as const);
    }),
  );
}

/** Maps each character to the representative of all its lookalikes, in either case. A character without an entry maps to itself. */
const prototypes = memoizeLast<void, ReturnType<typeof parseLooks>>(() => parseLooks(LOOKS));

/** Case-sensitive exceptions to `prototypes`. For example, Greek `ν` looks like `v`, although its capital looks like `N`. */
const prototypesAsShown = memoizeLast<void, ReturnType<typeof parseLooks>>(() => parseLooks(LOOKS_AS_SHOWN));

/** NFKC, except that one vowel of Thai and one of Lao stay a single character, as people write them. */
function compose(text: string): string {
  return text.normalize('NFKC').replaceAll('\u0e4d\u0e32', '\u0e33').replaceAll('\u0ecd\u0eb2', '\u0eb3');
}

/** Folds via upper case, so that a final sigma becomes a sigma and a dotless i an i. Independent of the locale. */
function foldCharacter(character: string): string {
  const small = character.toUpperCase().toLowerCase();
  return STABLE.test(small) ? small : character;
}

function prototype(character: string): string {
  return prototypes().get(character) ?? character;
}

function prototypeAsShown(character: string): string {
  const shown = prototypesAsShown().get(character);
  return shown ?? [...fold(character).normalize('NFKD')].map(prototype).join('');
}

function normalizeSkeleton(skeleton: string): string {
  return skeleton.normalize('NFD').replace(DOT_OF_I_AND_J, '');
}

/** Formats a room's name for display: `#room` for a room, `@nick` for a conversation, and '' for an empty name. */
export function roomLabel(name: string): string {
  return isConversation(name) || name === '' ? name : `#${name}`;
}

/** Formats the list of a bot's rooms, as in `#lobby, #ops, 3 other rooms`. */
export function formatRooms(
  { rooms, moreRooms }: { readonly rooms: readonly string[]; readonly moreRooms: number },
  separator = ', ',
): string {
  const all = [...rooms.map((room) => `#${room}`), ...(moreRooms > 0 ? [counted(moreRooms, 'other room')] : [])];
  return all.join(separator) || 'no room';
}
