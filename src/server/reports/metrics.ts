/** What a server tells those who watch it. Counting takes a few additions for each round, and none for each post. */
import { Durations } from '../../lib/durations';
import type { ServerGlance } from '../../protocol/wire/client';
import type { ServerStatus } from '../../protocol/wire/peer';

/** What happened since the server started. */
export class Counters {
  /** Posts of all clients of the cluster that were applied here. */
  posts = 0;
  leaderChanges = 0;
  badMessages = 0;
  /** Of each round: from the leader's `Accept` until it was committed here. */
  readonly agreements = new Durations();
  /** Of each write to the journal, with its sync. */
  readonly syncs = new Durations();
}

export interface ServerFigures {
  readonly status: ServerStatus;
  readonly counters: Counters;
  /** Whether there is a leader with a majority, and this server has caught up. */
  readonly isServing: boolean;
  /** All servers, as this one sees them. */
  readonly servers: readonly ServerGlance[];
  /** How many of them are members. This one may not be one yet. */
  readonly members: number;
  readonly people: number;
  readonly rooms: number;
  /** How many events the index of the search lacks. */
  readonly unindexed: number;
}
