/** What all sheets share: who looks at them, and how they ask the servers. Answers and secrets stay here, and never get into the model. */

import { createContext } from 'preact';
import { useContext, useEffect, useRef, useState } from 'preact/hooks';
import type { QueryKind, RowOf } from '../../chat/queries';
import type { AnswerEvent, ErrorEvent, InvitedEvent } from '../../client/session/events';
import type { Query } from '../../client/session/queries';
import type { AnswerTo } from '../../client/session/requests';
import type { Chat } from '../chat';
import { formatRefusalMessage } from './format';

/** How often something is asked again that changes by itself. */
const AGAIN_MS = 3000;
/** A question that is being typed waits this long for the next key. */
const TYPING_MS = 150;

export interface Scene {
  readonly chat: Chat;
  /** undefined until the servers have said it. */
  readonly me: RowOf<'whois'> | undefined;
  /** Counts what was done in this sheet. Then all is asked again. */
  readonly deeds: number;
  /** @param secret is shown in the place of the sheet */
  onDeed(secret?: InvitedEvent): void;
}

export const Scene = createContext(undefined as unknown as Scene);
export const useScene = () => useContext(Scene);

/**
 * The latest answer; undefined before the first one.
 * @param question undefined: nothing is asked
 * @param isLive whether to ask again and again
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

/** Neither of the two: there is no answer yet. */
export interface Rows<Row> {
  readonly rows?: readonly Row[] | undefined;
  readonly refusal?: string | undefined;
}

/** @param name undefined: nothing is asked */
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
