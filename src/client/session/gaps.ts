/**
 * Checks that messages arrive without gaps or duplicates. Deleted messages also leave gaps, so each gap is looked up in the
 * room's history, and only messages that still exist count as missing.
 */

import { isPostedMessage } from '../../chat/api/event-kinds';
import { isConversation } from '../../chat/values/names';
import { MAX_PAGE_MESSAGES } from '../../config/client-limits';
import type { WireEvent } from '../../protocol/wire/client';
import type { EffectQueue } from './effects';
import type { DiscontinuityEvent } from './events';
import type { Queries } from './queries';

/** A gap between the indexes of two consecutively delivered messages. */
type Gap = Pick<DiscontinuityEvent, 'room' | 'after' | 'before'>;

export class GapDetector {
  /** The index of the last message delivered, by room ID. */
  private readonly lastIndexes = new Map<number, number>();
  /** IDs of the pending history queries that check gaps. */
  private readonly queryIds = new Set<number>();
  /** The highest sequence number seen on this session's own messages, which arrive in sequence order. */
  private lastPostSeq = 0;
  /** The Paxos round of this session's last message. A sequence number repeated in one round is one command, not a duplicate. */
  private lastPostRound = 0;
  /** How many messages exist but were not delivered. */
  missing = 0;
  /** How many of this session's own messages are in the log twice. */
  duplicates = 0;

  constructor(
    private readonly queries: Queries,
    private readonly out: EffectQueue,
  ) {}

  /** How many gaps are still being checked against the server's history. */
  get pendingChecks(): number {
    return this.queryIds.size;
  }

  /**
   * @param event the next event of the log
   * @param isOwn whether the event is about this session's user
   * @param isOfSession whether this session caused the event
   */
  onEvent(event: WireEvent, isOwn: boolean, isOfSession: boolean): void {
    // Do not check direct conversations. Strangers could start any number of them, and each would need an entry in `lastIndexes`.
    if (!isConversation(event.room)) this.checkIndex(event, isOwn);
    if (!isOfSession || !isPostedMessage(event)) return;
    if (event.seq > this.lastPostSeq) {
      this.lastPostSeq = event.seq;
      this.lastPostRound = event.round;
    } else if (event.seq < this.lastPostSeq || event.round !== this.lastPostRound) this.duplicates += 1;
  }

  /** Resets the detector after the session was replaced by a new one. */
  restart(): void {
    this.lastIndexes.clear();
    this.lastPostSeq = 0;
    for (const queryId of this.queryIds) this.queries.forget(queryId);
    this.queryIds.clear();
  }

  private checkIndex(event: WireEvent, isOwn: boolean): void {
    const { room, roomId = 0, index } = event;
    const last = this.lastIndexes.get(roomId);
    // Messages from before the user's join are never delivered, so a join is not a gap.
    const isFirst = last === undefined || (isOwn && event.kind === 'join');
    if (!isFirst && !isPostedMessage(event)) return;
    if (!isFirst && index > last + 1) this.checkGap({ room, after: last, before: index }, roomId);
    this.lastIndexes.set(roomId, isFirst ? index : Math.max(index, last));
  }

  private checkGap(gap: Gap, room: number): void {
    const { after, before } = gap;
    const messages = before - after - 1;
    const limit = Math.min(messages, MAX_PAGE_MESSAGES);
    const queryId = this.queries.queryHistory({ room, before, limit }, (events) => {
      this.queryIds.delete(queryId as number);
      const found = events.filter((event) => isPostedMessage(event) && event.index > after);
      const [first] = found;
      // A gap may be larger than one page of history. The older part, which was not fetched, is assumed to be missing too.
      const isFullPage = found.length === MAX_PAGE_MESSAGES && first;
      this.count(gap, isFullPage ? found.length + first.index - after - 1 : found.length);
    });
    if (queryId === undefined) this.count(gap, messages);
    else this.queryIds.add(queryId);
  }

  private count(gap: Gap, missing: number): void {
    if (missing === 0) return;
    this.missing += missing;
    this.out.emit({ type: 'discontinuity', ...gap, missing });
  }
}
