/** Runs a search. A server may return partial results so as not to delay other clients; further requests then fetch the rest. */

import { eventsOf } from '../../chat/values/events';
import { storedDetails } from '../../chat/values/notified';
import { ANYTHING, parseQuery } from '../../chat/values/search-query';
import { MAX_MATCHES, placesOf, type Range, termsOf } from '../../chat/values/search-words';
import type { EffectQueue } from './effects';
import { type FoundMessage, idOf } from './events';
import { eventOf } from './log-events';
import type { Queries, QueryOptions, ReplyTo, SearchQuery } from './queries';

/** Runs a search and emits a `found` event, or an error. */
export function search(queries: Queries, out: EffectQueue, request: SearchQuery, options: QueryOptions): void {
  const { text, room, limit, filters } = request;
  const query = parseQuery(text, { ...ANYTHING, room, ...filters });
  if (typeof query === 'string') return out.emitError('bad-text', query, options.origin);
  const terms = termsOf(query.text);
  const messages: FoundMessage[] = [];
  const found = { type: 'found', room: query.room, text } as const;
  let indexed = 100;
  const onAnswer = (answer: ReplyTo<'search'>) => {
    for (const event of eventsOf(answer.runs)) {
      const message = eventOf(event);
      if (message?.type !== 'message') continue;
      const forms = (storedDetails(event).forms ?? []).map((form) => ({ words: [form], isPrefix: false }));
      messages.push({ ...message, matches: mergeRanges(placesOf([...terms, ...forms], message.text).flat()) });
    }
    const { before } = answer;
    indexed = Math.min(indexed, answer.indexed);
    if (before > 0 && messages.length < limit) queryBefore(before);
    else finish(before);
  };
  // Search results lack later events such as acknowledgements, so fetch the current state of urgent messages, and of
  // alerts, which can become urgent.
  const finish = (before: number) => {
    const urgent = messages.filter((one) => one.urgent || one.alert);
    queries.fetchMessages(urgent, options, (find) => {
      for (const one of urgent) Object.assign(one, { urgency: find(one)?.urgency });
      out.emit({ ...found, messages, before, ...(indexed < 100 && { indexed }), ...idOf(options.origin) });
    });
  };
  // Only the request for the first page waits for the user's earlier commands, up to sequence number `after`. The
  // commands may be renumbered before the next page, which would make that number wrong.
  const queryBefore = (before: number, after = 0) =>
    queries.sendQuery(
      { type: 'search', ...query, before, limit: limit - messages.length },
      { ...options, after },
      onAnswer,
    );
  queryBefore(request.before, options.after);
}

/** Sorts ranges and merges those that overlap. */
export function mergeRanges(ranges: readonly Range[]): readonly Range[] {
  const joined: Range[] = [];
  for (const [from, to] of ranges.toSorted((a, b) => a[0] - b[0])) {
    const last = joined.at(-1);
    if (last && from <= last[1]) joined[joined.length - 1] = [last[0], Math.max(last[1], to)];
    else joined.push([from, to]);
  }
  return joined.slice(0, MAX_MATCHES);
}
