/** Errors in a configuration, as lines that say where, what was found, and what is allowed. */

/** A configuration or key that cannot be used. The message has one line for each problem. */
export class ConfigError extends Error {
  override readonly name = 'ConfigError';
  constructor(
    readonly problems: readonly string[],
    options?: { cause?: unknown },
  ) {
    super(problems.join('\n'), options);
  }
}

/** The path to a value: keys and indexes. */
export type KeyPath = readonly PropertyKey[];

/** A path as text: `servers[1].pub`. */
export function showPath(path: KeyPath): string {
  const text = path.map((part) => (typeof part === 'number' ? `[${part}]` : `.${String(part)}`)).join('');
  return text.replace(/^\./, '') || 'the whole file';
}

/** Formats one configuration error as a line. `where` is the file and key, such as `cluster.json: servers[1].pub`. */
export function showProblem(where: string, found: unknown, allowed: string): string {
  return `${where}: found ${showValue(found)}, allowed: ${allowed}`;
}

export function showUnknownKey(where: string, key: string, known: readonly string[]): string {
  return `${where}: unknown key, allowed: ${known.join(', ')}${suggest(key, known)}`;
}

/** Longer values are shortened in messages. */
const SHOWN_CHARS = 80;

function showValue(value: unknown): string {
  if (value === undefined) return 'nothing';
  if (Array.isArray(value)) return `a list of ${value.length}`;
  const text = JSON.stringify(value) ?? String(value);
  return text.length <= SHOWN_CHARS ? text : `${text.slice(0, SHOWN_CHARS)}…`;
}

/** Returns a hint such as `; did you mean dataDir?` if the unknown key resembles a known one, and otherwise ''. */
export function suggest(unknown: string, known: readonly string[]): string {
  const distances = known.map((key) => ({ key, distance: distanceOf(unknown.toLowerCase(), key.toLowerCase()) }));
  const [nearest] = distances.sort((a, b) => a.distance - b.distance);
  const isNear = nearest !== undefined && nearest.distance <= Math.max(1, Math.floor(nearest.key.length / 3));
  return isNear ? `; did you mean ${nearest.key}?` : '';
}

/** The edit-distance cost of an omitted character. It is below 1 because typos omit characters more often than they add them. */
const MISSING = 0.5;

/**
 * The edit distance from `a` to `b` (Levenshtein), in which a character that is missing in `a` counts only `MISSING`.
 */
function distanceOf(a: string, b: string): number {
  let row = Array.from({ length: b.length + 1 }, (_, index) => index * MISSING);
  for (const [index, char] of [...a].entries()) {
    const next = [index + 1];
    for (let at = 1; at <= b.length; at++) {
      const replaced = (row[at - 1] ?? 0) + (char === b[at - 1] ? 0 : 1);
      next.push(Math.min(replaced, (row[at] ?? 0) + 1, (next[at - 1] ?? 0) + MISSING));
    }
    row = next;
  }
  return row[b.length] ?? 0;
}
