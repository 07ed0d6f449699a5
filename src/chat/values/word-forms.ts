/** The English inflections of a searched word (ADR 93). The index has words as they were written, so a search looks up each form. */

import { stem } from 'porter2';
import { type Term, termsOf } from './search-words';

const ENDINGS = ['', 'e', 'y', 's', 'es', 'ies', 'ed', 'ied', 'ing', 'ying'];
const PLAIN_WORD = /^[a-z]{3,}$/;

/**
 * Parses search input like `termsOf`, and adds the inflections of each unquoted single word. The parts of a host name
 * or an identifier are not inflected.
 */
export function inflectedTermsOf(typed: string): readonly Term[] {
  return termsOf(typed).map((term) => {
    const [word = '', ...others] = term.words;
    return term.isPrefix && others.length === 0 && PLAIN_WORD.test(word) ? { ...term, forms: formsOf(word) } : term;
  });
}

/** Tries each ending in place of the word's own, and lets the stemmer decide which results are the same word. */
function formsOf(word: string): readonly string[] {
  const bases = ENDINGS.filter((ending) => word.endsWith(ending)).map((ending) =>
    word.slice(0, word.length - ending.length),
  );
  // A last consonant may be doubled, as in "stopped".
  const spellings = bases.flatMap((base) => [base, base + base.slice(-1), base.replace(/(.)\1$/, '$1')]);
  const candidates = new Set(spellings.flatMap((base) => ENDINGS.map((ending) => base + ending)));
  const wanted = stem(word);
  // Leave out forms that begin with the word itself, because the prefix search finds them anyway.
  return [...candidates].filter((one) => !one.startsWith(word) && stem(one) === wanted);
}
