/** The context and query hooks that all dialogs share. Query results and secrets stay in the dialogs, and never enter the model. */

import { createContext } from 'preact';
import { useContext } from 'preact/hooks';
import { type ArgsOf, type QueryKind, queryOf, type RowOf } from '../../chat/api/queries';
import type { InvitedEvent } from '../../client/session/events';
import { type Named, nameOf } from '../../client/text/names';
import { sanitizeLine } from '../../client/text/sanitize';
import type { Chat } from '../core/chat';
import { useSubscription } from '../view/use-subscription';
import { formatRefusalMessage } from './format';

export interface DialogContext {
  readonly chat: Chat;
  /** The current user; undefined until the servers have responded. */
  readonly me: RowOf<'whois'> | undefined;
  /**
   * Call after a successful action.
   * @param secret a newly created link, password or token, shown in place of the dialog's content
   */
  onActionDone(secret?: InvitedEvent): void;
}

export const DialogContext = createContext(undefined as unknown as DialogContext);
export const useDialogContext = () => useContext(DialogContext);

/** Returns a function that gives a person's sanitized display name, for use in the dialogs' texts. */
export function useNames(): (who: Named) => string {
  const { profiles } = useDialogContext().chat.model;
  return (who) => sanitizeLine(nameOf(profiles, who));
}

/** The result of a list query. All fields are undefined while it is loading. */
export interface Rows<Row> {
  readonly rows?: readonly Row[] | undefined;
  /** Whether a search may have more matches than these rows. */
  readonly hasMore?: boolean | undefined;
  readonly refusal?: string | undefined;
}

/**
 * Subscribes to a list query.
 * @param args undefined to send no query
 */
export function useRows<Kind extends QueryKind>(what: Kind, args: ArgsOf<Kind> | undefined): Rows<RowOf<Kind>> {
  const answer = useSubscription(useDialogContext().chat, args && queryOf(what, args));
  if (answer?.refusal) return { refusal: formatRefusalMessage(answer.refusal) };
  return { rows: answer?.rows as readonly RowOf<Kind>[] | undefined, hasMore: answer?.more };
}
