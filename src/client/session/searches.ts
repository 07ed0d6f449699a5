/** A search. A server may stop early, so that others get their turn: then it is asked again for the lines before. */

import { eventsOf } from '../../chat/events';
import { ANYTHING, parseQuery, type Query } from '../../chat/search-query';
import { MAX_MATCHES, placesOf, type Range, termsOf } from '../../chat/search-words';
import type { EffectQueue } from './effects';
import { type FoundEvent, type FoundMessage, idOf } from './events';
import type { Answer, Asking, Questions } from './queries';
import { eventOf } from './rooms';

/** `text`: as it is typed, with its filters. `room`: '' for all. `before`: a position; 0 for the end. */
export interface SearchQuestion {
  readonly type: 'search';
  readonly text: string;
  readonly room: string;
  readonly before: number;
  readonly limit: number;
  /** Filters that are not in the text. */
  readonly filters?: Partial<Query>;
}

/** Emits `found`, or an error. */
export function search(questions: Questions, out: EffectQueue, question: SearchQuestion, asking: Asking): void {
  const { text, room, before, limit, filters } = question;
  const query = parseQuery(text, { ...ANYTHING, room, ...filters });
  if (typeof query === 'string') return out.emitError('bad-text', query, asking.origin);
  findMessages(questions, { ...query, before, limit }, asking, (found) =>
    out.emit({ type: 'found', room: query.room, text, ...found, ...idOf(asking.origin) }),
  );
}

export function findMessages(
  questions: Questions,
  query: Query & { readonly before: number; readonly limit: number },
  asking: Asking,
  then: (found: Pick<FoundEvent, 'messages' | 'before' | 'indexed'>) => void,
): void {
  const terms = termsOf(query.text);
  const messages: FoundMessage[] = [];
  let indexed = 100;
  const onAnswer = (answer: Answer) => {
    if (answer.type !== 'found') return;
    for (const message of eventsOf(answer.runs).map(eventOf)) {
      if (message?.type === 'message') messages.push({ ...message, matches: apart(placesOf(terms, message.text).flat()) });
    }
    const { before } = answer;
    indexed = Math.min(indexed, answer.indexed);
    if (before > 0 && messages.length < query.limit) askBefore(before);
    else then({ messages, before, ...(indexed < 100 && { indexed }) });
  };
  const askBefore = (before: number) =>
    questions.ask({ type: 'search', ...query, before, limit: query.limit - messages.length }, { ...asking, onAnswer });
  askBefore(query.before);
}

/** In order. Those that overlap become one. */
function apart(ranges: readonly Range[]): readonly Range[] {
  const joined: Range[] = [];
  for (const [from, to] of ranges.toSorted((a, b) => a[0] - b[0])) {
    const last = joined.at(-1);
    if (last && from <= last[1]) joined[joined.length - 1] = [last[0], Math.max(last[1], to)];
    else joined.push([from, to]);
  }
  return joined.slice(0, MAX_MATCHES);
}
