/**
 * Highlights code blocks, one between two frames; until then a block has one colour. Some grammars take seconds on hostile text,
 * so a block is given up after `LIMIT_MS`, and each is followed by a longer rest, in which the window handles keys.
 */
import { setTimeout } from 'node:timers/promises';
import { runInNewContext } from 'node:vm';
import { MAX_HIGHLIGHTED } from '../client/text/code';
import type { CodePart } from '../client/text/syntax';

const LIMIT_MS = 250;
/** The rest after a block is this many times as long as the work on it. */
const REST_FACTOR = 4;
const MAX_KNOWN_BLOCKS = 2000;

export class Highlighter {
  /** Changes whenever `partsOf` may have a new answer. */
  version = 0;
  private readonly known = new Map<string, readonly CodePart[] | undefined>();
  private isBusy = false;

  /** @param onChange asks for a frame, which looks up the blocks that are still on the screen */
  constructor(
    private readonly onChange: () => void,
    private readonly limitMs = LIMIT_MS,
  ) {}

  partsOf(text: string, language: string): readonly CodePart[] | undefined {
    if (language === '' || text.length > MAX_HIGHLIGHTED) return undefined;
    const key = `${language}\n${text}`;
    if (!this.known.has(key) && !this.isBusy) void this.highlight(key, text, language);
    return this.known.get(key);
  }

  private async highlight(key: string, text: string, language: string): Promise<void> {
    this.isBusy = true;
    if (this.known.size >= MAX_KNOWN_BLOCKS) this.known.clear();
    const syntax = await import('../client/text/syntax').catch(() => undefined);
    const began = performance.now();
    try {
      // A grammar is compiled at its first use, which must not count against the limit.
      syntax?.codeParts('', language);
      const run = () => syntax?.codeParts(text, language);
      // Only the timeout of `node:vm` can interrupt a regular expression.
      this.known.set(key, runInNewContext('run()', { run }, { timeout: this.limitMs }));
    } catch {
      this.known.set(key, undefined);
    }
    await setTimeout(REST_FACTOR * (performance.now() - began), undefined, { ref: false });
    this.isBusy = false;
    this.version += 1;
    this.onChange();
  }
}
