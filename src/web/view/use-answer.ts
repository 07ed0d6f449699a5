/** The Preact hook that sends a query once, or polls it. For live updates, see use-subscription.ts. */

import { useEffect, useRef, useState } from 'preact/hooks';
import type { ErrorEvent } from '../../client/session/events';
import type { Query } from '../../client/session/queries';
import type { AnswerTo } from '../../client/session/requests';
import type { Chat } from '../core/chat';

/** Debounce delay for a query that changes as the user types. */
const DEBOUNCE_MS = 150;

/**
 * Runs a query, and returns its latest response; undefined before the first one.
 * @param query undefined to send none
 * @param pollMs how often to repeat it; 0 for never
 */
export function useAnswer<Sent extends Query>(
  chat: Chat,
  query: Sent | undefined,
  pollMs = 0,
): AnswerTo<Sent> | ErrorEvent | undefined {
  const [answer, setAnswer] = useState<AnswerTo<Sent> | ErrorEvent>();
  const text = JSON.stringify(query);
  const requested = useRef(text);
  useEffect(() => {
    if (!query) return;
    let isWanted = true;
    const sendQuery = async () => {
      const next = pollMs && document.hidden ? undefined : await chat.requests.sendQuery(query);
      if (!isWanted) return;
      if (next) setAnswer(next);
      if (pollMs) timer = setTimeout(sendQuery, pollMs);
    };
    let timer = setTimeout(sendQuery, requested.current && requested.current !== text ? DEBOUNCE_MS : 0);
    requested.current = text;
    return () => {
      isWanted = false;
      clearTimeout(timer);
    };
  }, [text]);
  return query && answer;
}
