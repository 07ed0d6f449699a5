/** The Preact hook that subscribes to a query, so that a component always shows its current result. */

import { useEffect, useRef } from 'preact/hooks';
import type { QueryCall } from '../../chat/api/queries';
import type { AnswerEvent } from '../../client/session/events';
import type { Chat } from '../core/chat';

/** The current answer to a query. After its arguments have changed, the previous answer stays until the new one arrives. */
export function useSubscription({ client }: Chat, call: QueryCall | undefined): AnswerEvent | undefined {
  const latest = useRef<AnswerEvent>(undefined);
  useEffect(() => client.subscribe(latest, call ? [call] : []), [JSON.stringify(call)]);
  useEffect(() => () => client.subscribe(latest, []), []);
  latest.current = call && (client.state.rows.get(call) ?? latest.current);
  return latest.current;
}
