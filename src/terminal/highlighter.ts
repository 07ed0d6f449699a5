/**
 * Highlights code blocks between two frames. Some grammars take seconds on hostile text, so a block is given up after `LIMIT_MS`,
 * and each turn is followed by a longer rest, in which the window handles keys. Until its turn, a block is drawn plain.
 */
import { createContext, runInContext } from 'node:vm';
import { MAX_HIGHLIGHTED } from '../client/text/code';
import type { CodePart } from '../client/text/syntax';
import type { CodeLookup } from './state/state';

const LIMIT_MS = 150;
/** A turn begins no further block after this many milliseconds. */
const TURN_MS = 20;
/** The rest after a turn is this many times as long as the turn. */
const REST_FACTOR = 4;
/** The results are dropped when their texts exceed this many UTF-16 units, which is more than a screen shows. */
const MAX_KNOWN_UNITS = 1_000_000;

export class Highlighter implements CodeLookup {
  version = 0;
  private readonly known = new Map<string, readonly CodePart[] | undefined>();
  private knownUnits = 0;
  private readonly wanted = new Map<string, readonly [text: string, language: string]>();
  private timer: NodeJS.Timeout | undefined;
  private restMs = 0;
  private context: object | undefined;

  /** @param onChange asks for a frame, which looks up the blocks that are still on the screen */
  constructor(
    private readonly onChange: () => void,
    private readonly limitMs = LIMIT_MS,
  ) {}

  partsOf(text: string, language: string): readonly CodePart[] | undefined {
    if (language === '' || text.length > MAX_HIGHLIGHTED) return undefined;
    const key = `${language}\n${text}`;
    if (this.known.has(key)) return this.known.get(key);
    this.wanted.set(key, [text, language]);
    this.timer ??= setTimeout(() => this.takeTurn(), this.restMs).unref();
    return undefined;
  }

  private async takeTurn(): Promise<void> {
    // An upgrade may have replaced the program's files meanwhile. Code then stays plain.
    const syntax = await import('../client/text/syntax').catch(() => undefined);
    if (!syntax) return;
    if (this.knownUnits > MAX_KNOWN_UNITS) {
      this.known.clear();
      this.knownUnits = 0;
    }
    const began = performance.now();
    for (const [key, block] of this.wanted) {
      this.known.set(
        key,
        this.withinLimit(() => syntax.codeParts(...block)),
      );
      this.knownUnits += key.length;
      if (performance.now() - began > TURN_MS) break;
    }
    this.wanted.clear();
    this.restMs = REST_FACTOR * (performance.now() - began);
    this.timer = undefined;
    this.version += 1;
    this.onChange();
  }

  /** Only the timeout of `node:vm` can interrupt a regular expression. @returns undefined if the work failed or took too long */
  private withinLimit<Result>(work: () => Result): Result | undefined {
    this.context ??= createContext();
    try {
      return runInContext('work()', Object.assign(this.context, { work }), { timeout: this.limitMs });
    } catch {
      return undefined;
    }
  }
}
