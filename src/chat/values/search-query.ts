/** Search queries and their syntax. */
import { toDate } from '../../lib/format';
import { count, flag, text, textTo, type ValuesOf } from '../../lib/schema';
import { termsOf } from './search-words';

/** The maximum length of a search query, in UTF-16 units. */
export const MAX_QUERY_UNITS = 512;
const MAX_WORDS = 32;

export const QUERY_FIELDS = {
  /** Words and phrases (search-words.ts). */
  text: textTo(MAX_QUERY_UNITS),
  /** The room to search; '' for all rooms that the person may read. */
  room: text,
  /** The nick of the author; '' for anybody. */
  from: text,
  /** The time range in milliseconds since the epoch: `since` inclusive, `until` exclusive; 0 for no limit. */
  since: count,
  until: count,
  hasFile: flag,
  hasLink: flag,
};
export type ParsedQuery = ValuesOf<typeof QUERY_FIELDS>;

export const ANYTHING: ParsedQuery = {
  ...{ text: '', room: '', from: '' },
  ...{ since: 0, until: 0, hasFile: false, hasLink: false },
};

/** Matches a filter such as `from:bob`. It also matches quoted phrases, so that filters inside them are left alone. */
const FILTER = /["“”„][^"“”„]*["“”„]?|(?<!\S)(from|in|before|after|has):(@?["“„][^"“”„]*["“”]|\S*)/gi;

/**
 * Parses words, "phrases" and filters. Days begin at midnight in the time zone of this process.
 * @param given the defaults, which filters override
 * @returns the query, or an error message
 */
export function parseQuery(typed: string, given: ParsedQuery): ParsedQuery | string {
  if (typed.length > MAX_QUERY_UNITS || !typed.isWellFormed())
    return `a search must be valid Unicode, and can have at most ${MAX_QUERY_UNITS} characters`;
  let query = given;
  const problems: string[] = [];
  const text = typed.replace(FILTER, (all, name: string | undefined, value: string) => {
    if (name === undefined) return all;
    const filter = filterOf(name.toLowerCase(), value.replace(/["“”„]/g, ''));
    if (typeof filter === 'string') problems.push(filter);
    else query = { ...query, ...filter };
    return '';
  });
  return problems[0] ?? refuseQuery({ ...query, text }) ?? { ...query, text };
}

/** Returns an error message if the query is empty or too long, otherwise undefined. */
export function refuseQuery({ text, room, from, since, until, hasFile, hasLink }: ParsedQuery): string | undefined {
  const { length } = termsOf(text).flatMap(({ words }) => words);
  if (length > MAX_WORDS) return `a search has at most ${MAX_WORDS} words`;
  const isFiltered = text.trim() === '' && (room || from || since || until || hasFile || hasLink);
  return length > 0 || isFiltered ? undefined : 'there is nothing to search for: only letters, digits and emoji count';
}

function filterOf(name: string, value: string): Partial<ParsedQuery> | string {
  if (name === 'from')
    return value === '' ? 'from: needs a username, as in from:bob' : { from: value.replace(/^@/, '') };
  if (name === 'in')
    return value === '' ? 'in: needs a room, as in in:lobby or in:@bob' : { room: value.replace(/^#/, '') };
  if (name === 'has') {
    if (/^file$/i.test(value)) return { hasFile: true };
    return /^link$/i.test(value) ? { hasLink: true } : 'the filter has: must be has:file or has:link';
  }
  const time = startOf(value);
  if (time === undefined) return `${name}: needs a day, a month or a year, as in 2026-11-24, 2026-11 or 2026`;
  return name === 'after' ? { since: time } : { until: time };
}

function startOf(typed: string): number | undefined {
  const [, year, month = '01', day = '01'] = /^(\d{4})(?:-(\d\d)(?:-(\d\d))?)?$/.exec(typed) ?? [];
  const date = toDate(`${year}-${month}-${day}T00:00`);
  return date.getDate() === Number(day) ? Math.max(1, date.getTime()) : undefined;
}
