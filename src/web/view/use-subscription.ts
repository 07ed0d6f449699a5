/** The Preact hook that subscribes to a query, so that a component always shows its current result. */

import { useEffect, useRef } from 'preact/hooks';
import { type ArgsOf, type QueryCall, type QueryKind, queryOf, type RowOf } from '../../chat/api/queries';
import type { AnswerEvent } from '../../client/session/events';
import type { Chat } from '../core/chat';
import { sentence } from '../core/notice-text';

/** The current answer to a query. After its arguments have changed, the previous answer stays until the new one arrives. */
export function useSubscription({ client }: Chat, call: QueryCall | undefined): AnswerEvent | undefined {
  const latest = useRef<AnswerEvent>(undefined);
  useEffect(() => client.subscribe(latest, call ? [call] : []), [JSON.stringify(call)]);
  useEffect(() => () => client.subscribe(latest, []), []);
  latest.current = call && (client.state.rows.get(call) ?? latest.current);
  return latest.current;
}

/** The current rows of a query, or why the servers refuse it. Both are undefined while the rows are loading. */
export function useLiveRows<Kind extends QueryKind>(chat: Chat, what: Kind, args: ArgsOf<Kind>) {
  const answer = useSubscription(chat, queryOf(what, args));
  if (answer?.refusal) return { refusal: sentence(answer.refusal) };
  return { rows: answer?.rows as readonly RowOf<Kind>[] | undefined };
}
