/** What the state machine reports about a round that it has applied. */

import type { EventRun, Outcome } from '../values/events';
import type { PersonKey, SessionId } from '../values/ids';
import type { Refusal } from '../values/refusals';
import type { Erasure } from './erasure';

/** Commands that reached the log before earlier ones of their session, and were skipped. The client resends from `expectedSeq`. */
export interface Gap {
  readonly session: SessionId;
  readonly expectedSeq: number;
}

/** The result of a request to open or resume a session. */
export interface Opened {
  readonly session: SessionId;
  readonly server: number;
  readonly assignment: string;
  /** The client needs all events after this position. Some of them may be in the same round. */
  readonly position: number;
  /** The nick that the client requested. */
  readonly nick: string;
  /** Why the session was not opened, or has ended in the same round. */
  readonly refusal?: Refusal;
}

export interface Closed {
  readonly session: SessionId;
  /** The reason for closing, which is sent to the session's client. */
  readonly refusal: Refusal;
}

/** A person's unread counts have changed without an event that their clients receive. */
export interface AttentionChange {
  readonly person: PersonKey;
  /** The room's key; undefined for all rooms. */
  readonly room: string | undefined;
}

/** All results of one round, in order. */
export interface Applied {
  readonly round: number;
  readonly time: number;
  readonly runs: readonly EventRun[];
  /** The recipients of each batch of events: `audiences[i]` receive `runs[i]`. Consecutive equal lists share one array. */
  readonly audiences: readonly (readonly PersonKey[])[];
  readonly outcomes: readonly Outcome[];
  readonly gaps: readonly Gap[];
  /** Sessions with commands that were postponed to a later round, because this round had reached its limit of work. */
  readonly deferred: ReadonlySet<SessionId>;
  /** Sessions whose clients must resend commands, because the messages that those commands refer to may have been erased. */
  readonly stale: ReadonlySet<SessionId>;
  readonly work: { readonly total: number; readonly fanOut: ReadonlyMap<PersonKey, number> };
  readonly opened: readonly Opened[];
  readonly closed: readonly Closed[];
  /** People whose online state, nick or away text changed, each with the nick that they had before the round. */
  readonly changed: ReadonlyMap<PersonKey, string>;
  readonly attention: readonly AttentionChange[];
  /** The deleted data that must now be erased from disk. */
  readonly erasure: Erasure | undefined;
  /**
   * Set if the round ran a clean-up, such as deleting expired accounts. `partial` means that it ran out of budget, and
   * must be continued.
   */
  readonly cleanUp: 'complete' | 'partial' | undefined;
}
