/** Lenient accessors for untrusted JSON. A value of an unexpected type counts as empty. */

export type Fields = Readonly<Record<string, unknown>>;

export function fieldsOf(value: unknown): Fields {
  return typeof value === 'object' && value !== null ? (value as Fields) : {};
}

export function listOf(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : value ? [value] : [];
}

export function stringOf(value: unknown): string {
  return ['string', 'number', 'boolean'].includes(typeof value) ? String(value) : '';
}

/** Limits on the JSON that is read: more than fits into a message, but small enough to process in milliseconds. */
const MAX_UNITS = 128 * 1024;
/**
 * An extra allowance for short strings, so that one long text cannot use up the limit and displace a colour, state or
 * link that follows it.
 */
const RESERVED_UNITS = 32 * 1024;
const SHORT_UNITS = 2000;
const MAX_VALUES = 4096;
const MAX_ITEMS = 256;
/** A Slack table with lists in its cells is nested 14 levels deep. */
const MAX_DEPTH = 16;

/**
 * Truncates a JSON value to the limits above, so that later code needs no bounds of its own. `isCut`: something was dropped.
 * @param first the top-level fields to keep in preference to others
 */
export function truncateJson(
  whole: unknown,
  first: readonly string[],
): { readonly value: unknown; readonly isCut: boolean } {
  let units = MAX_UNITS + RESERVED_UNITS;
  let values = MAX_VALUES;
  let isCut = false;
  const takeText = (text: string) => {
    const start = text.slice(0, Math.max(units - RESERVED_UNITS, Math.min(units, SHORT_UNITS)));
    units -= start.length;
    isCut ||= start.length < text.length;
    return start;
  };
  const take = (value: unknown, depth: number): unknown => {
    values -= 1;
    if (typeof value === 'string') return takeText(value);
    if (typeof value !== 'object' || value === null) return value;
    const taken: [string, unknown][] = [];
    const early = depth === 0 ? first.filter((key) => key in value) : [];
    const keys = Array.isArray(value)
      ? value.keys()
      : new Set([...early, ...Object.keys(value).slice(0, MAX_ITEMS + 1)]);
    for (const key of keys) {
      if (depth === MAX_DEPTH || taken.length === MAX_ITEMS || values <= 0 || units === 0) {
        isCut = true;
        break;
      }
      taken.push([typeof key === 'string' ? takeText(key) : '', take(fieldsOf(value)[key], depth + 1)]);
    }
    return Array.isArray(value) ? taken.map(([, item]) => item) : Object.fromEntries(taken);
  };
  return { value: take(whole, 0), isCut };
}
