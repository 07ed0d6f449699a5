/** The context and query hooks that all dialogs share. Query results and secrets stay in the dialogs, and never enter the model. */

import { createContext } from 'preact';
import { useContext, useEffect, useRef, useState } from 'preact/hooks';
import { type ArgsOf, type QueryCall, type QueryKind, queryOf, type RowOf } from '../../chat/queries';
import type { AnswerEvent, ErrorEvent, InvitedEvent } from '../../client/session/events';
import type { Query } from '../../client/session/queries';
import type { AnswerTo } from '../../client/session/requests';
import type { Chat } from '../chat';
import { formatRefusalMessage } from './format';

/** Debounce delay for a query that changes as the user types. */
const DEBOUNCE_MS = 150;

export interface DialogContext {
  readonly chat: Chat;
  /** The current user; undefined until the servers have responded. */
  readonly me: RowOf<'whois'> | undefined;
  /** Call after a successful action. @param secret a newly created link, password or token, shown in place of the dialog's content */
  onActionDone(secret?: InvitedEvent): void;
}

export const DialogContext = createContext(undefined as unknown as DialogContext);
export const useDialogContext = () => useContext(DialogContext);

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

/** The current answer to a query. After its arguments have changed, the previous answer stays until the new one arrives. */
export function useSubscription({ client }: Chat, call: QueryCall | undefined): AnswerEvent | undefined {
  const latest = useRef<AnswerEvent>(undefined);
  useEffect(() => client.subscribe(latest, call ? [call] : []), [JSON.stringify(call)]);
  useEffect(() => () => client.subscribe(latest, []), []);
  latest.current = call && (client.state.rows.get(call) ?? latest.current);
  return latest.current;
}

/** The result of a list query. All fields are undefined while it is loading. */
export interface Rows<Row> {
  readonly rows?: readonly Row[] | undefined;
  /** Whether a search may have more matches than these rows. */
  readonly hasMore?: boolean | undefined;
  readonly refusal?: string | undefined;
}

/** Subscribes to a list query. @param args undefined to send no query */
export function useRows<Kind extends QueryKind>(what: Kind, args: ArgsOf<Kind> | undefined): Rows<RowOf<Kind>> {
  return rowsOf<Kind>(useSubscription(useDialogContext().chat, args && queryOf(what, args)));
}

export function rowsOf<Kind extends QueryKind>(answer: AnswerEvent | ErrorEvent | undefined): Rows<RowOf<Kind>> {
  if (answer?.type === 'error') return { refusal: formatRefusalMessage(answer.message) };
  if (answer?.refusal) return { refusal: formatRefusalMessage(answer.refusal) };
  return { rows: answer?.rows as readonly RowOf<Kind>[] | undefined, hasMore: answer?.more };
}
