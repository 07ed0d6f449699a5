/**
 * Syntax highlighting for code blocks in the terminal. Blocks are highlighted in the background, one at a time, and a
 * block is shown in a single colour until its result is ready.
 *
 * Some grammars take seconds on hostile text. So the work on a block is aborted after `LIMIT_MS`, and each block is
 * followed by a longer pause, during which the window can handle key presses.
 */
import { setTimeout } from 'node:timers/promises';
import { runInNewContext } from 'node:vm';
import { MAX_HIGHLIGHTED } from '../client/text/code';
import type { CodePart } from '../client/text/syntax';

const LIMIT_MS = 250;
/** The pause after highlighting a block is this many times as long as the highlighting took. */
const REST_FACTOR = 4;
const MAX_KNOWN_BLOCKS = 2000;

export class Highlighter {
  /** Increases whenever `partsOf` may return a new result, so that cached renderings can be invalidated. */
  version = 0;
  private readonly known = new Map<string, readonly CodePart[] | undefined>();
  private isBusy = false;

  /** @param onChange requests a repaint, which calls `partsOf` again for the code blocks that are still visible */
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
      // Highlight an empty text first. That compiles the grammar, which must not count against the time limit.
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
