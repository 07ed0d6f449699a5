/** The Preact hook that subscribes to a query which servers of the previous release do not have. */

import { type ArgsOf, type QueryKind, queryOf, type RowOf } from '../../chat/api/queries';
import type { Chat } from '../core/chat';
import { sentence } from '../core/notice-text';
import { useAnswer } from './use-answer';
import { useSubscription } from './use-subscription';

const UPGRADING = 'This is not available until all servers have been upgraded to 0.6.0 and are running.';

export interface LiveRows<Row> {
  readonly rows?: readonly Row[] | undefined;
  /** Why there are no rows, as a sentence. Both fields are undefined while the rows are loading. */
  readonly refusal?: string | undefined;
}

/** During an upgrade a subscription gets no answer. So until it has one, this also sends the query, whose error gives the reason. */
export function useLiveRows<Kind extends QueryKind>(chat: Chat, what: Kind, args: ArgsOf<Kind>): LiveRows<RowOf<Kind>> {
  const call = queryOf(what, args);
  const live = useSubscription(chat, call);
  const once = useAnswer(chat, live ? undefined : call);
  if (once?.type === 'error') return { refusal: once.code === 'upgrading' ? UPGRADING : sentence(once.message) };
  return live?.refusal
    ? { refusal: sentence(live.refusal) }
    : { rows: live?.rows as readonly RowOf<Kind>[] | undefined };
}
