/**
 * Parses JSON with errors that name line, column and what was expected there. A repeated key is an error, too:
 * `JSON.parse` would silently take the last one.
 */

/** The nesting limit. A real configuration has four levels. */
const MAX_DEPTH = 32;
// biome-ignore lint/suspicious/noControlCharactersInRegex: JSON allows none within a string
const STRING = /"(?:[^"\\\u0000-\u001f]|\\(?:["\\/bfnrt]|u[0-9a-fA-F]{4}))*"/y;
const NUMBER = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y;
const WORD = /true|false|null/y;
const SPACE = /[ \t\r\n]*/y;

/** Parses a JSON text, or describes its first syntax error. The description begins with the file's name, `file`. */
export function parseJson(file: string, text: string): { readonly value: unknown } | { readonly problem: string } {
  try {
    new Scanner(text).document();
    return { value: JSON.parse(text) };
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    return { problem: `${file}:${error.message}` };
  }
}

/** Checks the text and throws at the first mistake. */
class Scanner {
  private at = 0;

  constructor(private readonly text: string) {}

  document(): void {
    this.value(0);
    if (this.peek() !== '') this.fail('the end of the file');
  }

  private value(depth: number): void {
    if (depth > MAX_DEPTH) this.failAt(this.at, `nested deeper than ${MAX_DEPTH} levels`);
    const next = this.peek();
    if (next === '{') this.members('}', depth, new Set());
    else if (next === '[') this.members(']', depth, undefined);
    else if (!this.take(STRING) && !this.take(NUMBER) && !this.take(WORD)) this.fail('a value');
  }

  /** Scans the content of an object or array. `keys` collects an object's keys to detect duplicates, and is undefined for an array. */
  private members(close: '}' | ']', depth: number, keys: Set<string> | undefined): void {
    this.at += 1;
    if (this.peek() === close) {
      this.at += 1;
      return;
    }
    for (;;) {
      if (keys) this.key(keys);
      this.value(depth + 1);
      const next = this.peek();
      if (next !== ',' && next !== close) this.fail(`"," or "${close}"`);
      this.at += 1;
      if (next === close) return;
    }
  }

  private key(keys: Set<string>): void {
    this.peek();
    const from = this.at;
    const quoted = this.take(STRING);
    if (!quoted) this.fail('a key in double quotes');
    const key = JSON.parse(quoted) as string;
    if (keys.has(key)) this.failAt(from, `the key ${quoted} appears twice`);
    keys.add(key);
    if (this.peek() !== ':') this.fail('":"');
    this.at += 1;
  }

  /** The next character that is not a space; '' at the end. */
  private peek(): string {
    this.take(SPACE);
    return this.text.charAt(this.at);
  }

  private take(pattern: RegExp): string | undefined {
    pattern.lastIndex = this.at;
    const [found] = pattern.exec(this.text) ?? [];
    if (found !== undefined) this.at += found.length;
    return found;
  }

  private fail(expected: string): never {
    const found = this.text.charAt(this.at);
    this.failAt(this.at, `found ${found ? JSON.stringify(found) : 'the end of the file'}, expected ${expected}`);
  }

  private failAt(offset: number, problem: string): never {
    const lines = this.text.slice(0, offset).split('\n');
    throw new SyntaxError(`${lines.length}:${(lines.at(-1)?.length ?? 0) + 1}: not JSON: ${problem}`);
  }
}
