/** The interface between the outbox's sender (gateway/outbox) and a service that delivers notifications (ADR 101). */

import type { AttemptResult } from '../../chat/values/outbox';
import type { DueNotification } from '../../protocol/wire/outbox';

/** A due notification, with what only a gateway can add to it. */
export interface Notification extends DueNotification {
  /** The secret code of a `code` or an `invitation`. */
  readonly code?: string;
}

export interface Outcome {
  readonly result: AttemptResult;
  /** What the service has answered, in at most 200 units. Other people may see it, so it has no address and no secret. */
  readonly detail: string;
  /** The positions of the withdrawn notifications that this attempt has dealt with, if that is not all of them. */
  readonly ended?: readonly number[];
}

export interface Channel {
  /** Makes one attempt, within a deadline of its own. Failures are results, so the promise is never rejected. */
  send(notification: Notification): Promise<Outcome>;
  /** Finds out whether the service can be used, without notifying anybody. @returns why it cannot, or '' */
  check?(): Promise<string>;
}

export const SKIPPED: Outcome = { result: 'skipped', detail: '' };
