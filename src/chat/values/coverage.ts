/** The terms of coverage: whom a webhook would page now, and why not the others (ADR 100). */

import { count, flag, type Of, oneOf, record, text } from '../../lib/schema';

export const PagingObstacle = oneOf(['not-joined', 'locked-out', 'outside', 'no-device', 'declined']);
export type PagingObstacle = Of<typeof PagingObstacle>;

/** Why a page would not wake somebody, as words that follow their name. They become part of replicated notices. */
export const OBSTACLES: Readonly<Record<PagingObstacle, string>> = {
  'not-joined': 'has not joined the chat yet',
  'locked-out': 'cannot sign in',
  outside: 'is not in the room',
  'no-device': 'has no contact method that works',
  declined: 'has turned urgent messages off',
};

/**
 * A reason why the next alert of the webhook `author` would not wake those on call. It is a problem if the alert would be
 * refused or reach none of the groups, and otherwise a warning.
 */
export const CoverageGap = record({ author: count, text, advice: text, isProblem: flag });
export type CoverageGap = Of<typeof CoverageGap>;
