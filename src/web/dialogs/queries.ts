/** The context and query hooks that all dialogs share. Query results and secrets stay in the dialogs, and never enter the model. */

import { createContext } from 'preact';
import { useContext, useEffect, useRef, useState } from 'preact/hooks';
import type { QueryKind, RowOf } from '../../chat/queries';
import type { AnswerEvent, ErrorEvent, InvitedEvent } from '../../client/session/events';
import type { Query } from '../../client/session/queries';
import type { AnswerTo } from '../../client/session/requests';
import type { Chat } from '../chat';
import { formatRefusalMessage } from './format';

/** The polling interval of a live query. */
const AGAIN_MS = 3000;
/** Debounce delay for a query that changes as the user types. */
const TYPING_MS = 150;

export interface Scene {
  readonly chat: Chat;
  /** The current user; undefined until the servers have responded. */
  readonly me: RowOf<'whois'> | undefined;
  /** The number of actions completed in this dialog. Each increment reruns all its queries. */
  readonly deeds: number;
  /** Call after a successful action. @param secret a newly created link, password or token, shown in place of the dialog's content */
  onDeed(secret?: InvitedEvent): void;
}

export const Scene = createContext(undefined as unknown as Scene);
export const useScene = () => useContext(Scene);

/**
 * Runs a query, and returns its latest response; undefined before the first one.
 * @param question the query; undefined to send none
 * @param isLive whether to poll
 */
export function useAnswer<Sent extends Query>(
  { chat, deeds }: Pick<Scene, 'chat' | 'deeds'>,
  query: Sent | undefined,
  isLive = false,
): AnswerTo<Sent> | ErrorEvent | undefined {
  const [answer, setAnswer] = useState<AnswerTo<Sent> | ErrorEvent>();
  const text = JSON.stringify(query);
  const requested = useRef(text);
  useEffect(() => {
    if (!query) return;
    let isWanted = true;
    const sendQuery = async () => {
      const next = document.hidden && answer ? undefined : await chat.requests.sendQuery(query);
      if (!isWanted) return;
      if (next) setAnswer(next);
      if (isLive || !next) timer = setTimeout(sendQuery, AGAIN_MS);
    };
    let timer = setTimeout(sendQuery, requested.current && requested.current !== text ? TYPING_MS : 0);
    requested.current = text;
    return () => {
      isWanted = false;
      clearTimeout(timer);
    };
  }, [text, deeds]);
  return query && answer;
}

/** The result of a list query. Both fields are undefined while it is loading. */
export interface Rows<Row> {
  readonly rows?: readonly Row[] | undefined;
  readonly refusal?: string | undefined;
}

/** Runs a list query. @param name the query's argument; undefined to send no query */
export function useRows<What extends QueryKind>(
  what: What,
  name: string | undefined,
  isLive = false,
): Rows<RowOf<What>> {
  return rowsOf<What>(useAnswer(useScene(), name === undefined ? name : { type: 'query', what, name }, isLive));
}

export function rowsOf<What extends QueryKind>(answer: AnswerEvent | ErrorEvent | undefined): Rows<RowOf<What>> {
  if (answer?.type === 'error') return { refusal: formatRefusalMessage(answer.message) };
  return { rows: answer?.rows as readonly RowOf<What>[] | undefined };
}
