/** Derives valid nicks and room names from arbitrary text, with the same result on every server. */

import type { ChatState } from '../state/state';
import { type ChatLimits, MAX_NAME_UNITS } from '../values/limits';
import { NAME_CHARACTERS, nickName, STABLE } from '../values/names';
import { refuseNick } from './nicks';

/** Derives a base name that is valid as it is or with a suffix such as `-2`. A reserved nick is valid only with the suffix. */
export function stemOf(written: string, limits: ChatLimits, validName = nickName): string {
  const only = (allowed: RegExp, text: string) => [...text].map((one) => (allowed.test(one) ? one : ' ')).join('');
  const madeOf = (allowed: RegExp) =>
    only(allowed, only(STABLE, written.slice(0, MAX_NAME_UNITS)).normalize('NFKC'))
      .replace(/^[ ._-]+/, '')
      .trimEnd()
      .replace(/ +/g, '-');
  const isUsable = (stem: string) => [1, 2].some((number) => validName(withSuffix(stem, number, limits), limits));
  return validName(written, limits) ?? [madeOf(NAME_CHARACTERS), madeOf(/[\w.-]/)].find(isUsable) ?? 'unnamed';
}

/** Appends a number to a name, as in `maria-2`, and shortens the name to fit. For the number 1, nothing is appended. */
export function withSuffix(stem: string, number: number, limits: ChatLimits): string {
  const suffix = number === 1 ? '' : `-${number}`;
  // A nick must not mix digits of different scripts, so replace non-ASCII digits before appending the suffix.
  const letters = [...(number === 1 ? stem : stem.replace(/(?!\d)\p{Nd}\p{M}*/gu, '0'))];
  return letters.slice(0, limits.nameChars - suffix.length).join('') + suffix;
}

/** Derives a valid nick that nobody has yet, such as `maria-lopez`, or `maria-lopez-2` if that is taken. */
export function freeUsername(state: ChatState, wanted: string): string {
  const { limits, people } = state;
  // The stem is in lower case, such as `maria-lopez` for "Maria Lopez".
  const stem = withSuffix(stemOf(stemOf(wanted, limits).toLowerCase(), limits), 1, limits);
  // After a few attempts, skip to numbers that are unlikely to be taken, so that many namesakes do not slow the search down.
  for (let number = 1; ; number += number === 9 ? people.size + 1 : 1) {
    const nick = withSuffix(stem, number, limits);
    if (!refuseNick(state, nick, '')) return nickName(nick, limits) as string;
  }
}
