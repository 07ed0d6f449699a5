/**
 * Finds the people whose notification keywords occur in a text, as whole words and ignoring case. The result may differ
 * between Unicode versions, so the state machine must not depend on it.
 *
 * All keywords form one automaton (Aho and Corasick, 1975), so matching takes time linear in the text, whatever the keywords.
 * Its links are computed on first use, because anybody may change a keyword between any two messages.
 */

import { addTo, getOrInsert, removeFrom } from '../../lib/multimap';
import { composed } from '../../lib/unicode';
import { isWordEnd, isWordStart, NO_KEYWORDS, NO_MENTION, proseOf } from './mentions';

/** Keywords are matched in this many UTF-16 units at the start of a text. */
export const KEYWORD_UNITS = 8192;
/**
 * Matches the rest of a line after the invisible `NO_KEYWORDS` character, with which a bot exempts text from keyword
 * matching.
 */
const PLAIN = new RegExp(`${NO_KEYWORDS}.*`, 'g');

/** A state of the automaton. `undefined` stands for the empty prefix. */
interface Prefix {
  readonly parent: Prefix | undefined;
  readonly symbol: number;
  /** How many keywords begin with this prefix. */
  uses: number;
}

interface Links {
  /** The longest proper suffix that is a prefix of a keyword. */
  readonly fallback: Prefix | undefined;
  /** The longest proper suffix that is a whole keyword. */
  readonly keyword: Prefix | undefined;
}

export class KeywordIndex<Owner> {
  /** The keywords of everybody who has some. */
  readonly owners = new Map<Owner, ReadonlySet<string>>();
  /** The prefixes by last symbol, then by parent. A map of children in each prefix would take several times the memory. */
  private readonly prefixes = new Map<number, Map<Prefix | undefined, Prefix>>();
  private readonly byKeyword = new Map<Prefix | undefined, Set<Owner>>();
  private readonly links = new Map<Prefix, Links>();

  update(...[before, after]: ({ readonly key: Owner; readonly keywords: readonly string[] } | undefined)[]): void {
    const row = after ?? before;
    if (row && before?.keywords !== after?.keywords) this.set(row.key, after?.keywords ?? []);
  }

  set(owner: Owner, keywords: readonly string[]): void {
    const before = this.owners.get(owner) ?? new Set();
    const after = new Set(keywords.map(comparable));
    for (const one of before) if (!after.has(one)) removeFrom(this.byKeyword, this.count(one, -1), owner);
    for (const one of after) if (!before.has(one)) addTo(this.byKeyword, this.count(one, 1), owner);
    if (after.size === 0) this.owners.delete(owner);
    else this.owners.set(owner, after);
    this.links.clear();
  }

  ownersIn(text: string): readonly Owner[] {
    const prose = comparable(proseOf(text).slice(0, KEYWORD_UNITS)).replace(PLAIN, '');
    const found = new Set<Prefix>();
    let prefix: Prefix | undefined;
    for (let at = 0; at < prose.length; at += 1) {
      // Most characters begin no keyword, and so need no test for the start of a word.
      if (!prefix && !this.next(undefined, prose.charCodeAt(at))) continue;
      prefix = this.next(prefix, symbolAt(prose, at));
      let keyword = this.keywordEnding(prefix);
      // A streamed message that is still being written ends in `NO_MENTION`. Its last word may be incomplete, so it
      // does not match.
      if (!keyword || found.has(keyword) || !isWordEnd(prose, at + 1) || prose[at + 1] === NO_MENTION) continue;
      for (; keyword && !found.has(keyword); keyword = this.linksOf(keyword).keyword) found.add(keyword);
    }
    return [...new Set([...found].flatMap((keyword) => [...(this.byKeyword.get(keyword) ?? [])]))];
  }

  private next(from: Prefix | undefined, symbol: number): Prefix | undefined {
    const byParent = this.prefixes.get(symbol);
    let parent = from;
    while (parent && byParent && !byParent.has(parent)) parent = this.linksOf(parent).fallback;
    return byParent?.get(parent);
  }

  /** The longest keyword with which a prefix ends. */
  private keywordEnding(prefix: Prefix | undefined): Prefix | undefined {
    return !prefix || this.byKeyword.has(prefix) ? prefix : this.linksOf(prefix).keyword;
  }

  private linksOf(prefix: Prefix): Links {
    return getOrInsert(this.links, prefix, () => {
      const fallback = prefix.parent && this.next(this.linksOf(prefix.parent).fallback, prefix.symbol);
      return { fallback, keyword: this.keywordEnding(fallback) };
    });
  }

  /** Adds or removes one use of each prefix of a keyword. @returns the prefix that is the whole keyword */
  private count(keyword: string, change: 1 | -1): Prefix | undefined {
    let parent: Prefix | undefined;
    for (let at = 0; at < keyword.length; at += 1) {
      const symbol = symbolAt(keyword, at);
      const byParent = this.prefixes.get(symbol) ?? new Map();
      const prefix: Prefix = byParent.get(parent) ?? { parent, symbol, uses: 0 };
      prefix.uses += change;
      if (prefix.uses > 0) this.prefixes.set(symbol, byParent.set(parent, prefix));
      else if (byParent.size > 1) byParent.delete(parent);
      else this.prefixes.delete(symbol);
      parent = prefix;
    }
    return parent;
  }
}

/**
 * Returns the automaton's input symbol: the UTF-16 unit at the start of a word, and its bitwise inverse elsewhere. A
 * keyword therefore never matches from the middle of a word.
 */
function symbolAt(text: string, at: number): number {
  return isWordStart(text, at) ? text.charCodeAt(at) : ~text.charCodeAt(at);
}

/** Normalizes a text for comparison. NFC is needed because some keyboards write an accented letter as two characters. */
function comparable(text: string): string {
  return composed(text).toLowerCase();
}
