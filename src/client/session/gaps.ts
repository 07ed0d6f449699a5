/**
 * Checks that lines arrive without gaps and without duplicates. When lines are missing, it asks the server for them: the room
 * may have deleted them, but if they exist, they should have been delivered.
 */
import { isPostedMessage } from '../../chat/kinds';
import { isConversation } from '../../chat/names';
import type { WireEvent } from '../../protocol/wire/client';
import type { DiscontinuityEvent } from './events';
import { MAX_PAGE_MESSAGES } from './limits';
import type { AskHistory } from './queries';

/** A gap between two lines that were delivered one after the other. */
type Gap = Pick<DiscontinuityEvent, 'room' | 'after' | 'before'>;

export class GapDetector {
  /** The index of the last line delivered, by room. */
  private readonly lastIndexes = new Map<string, number>();
  /** The ids of questions for the lines of a gap. */
  private readonly questions = new Set<number>();
  /** The highest sequence number of an own line. Own lines arrive in the order of these numbers. */
  private ownSeq = 0;
  /** The answers of a consumer are one command, so they have the same number and round. */
  private ownRound = 0;
  private missingMessages = 0;
  private doubledMessages = 0;

  /** @param forget drops a question whose answer is no longer needed */
  constructor(
    private readonly askHistory: AskHistory,
    private readonly forget: (question: number) => void,
    private readonly onMissing: (event: DiscontinuityEvent) => void,
  ) {}

  /** How many lines exist but were not delivered. */
  get missing(): number {
    return this.missingMessages;
  }

  /** How many own lines are in the log twice. */
  get doubled(): number {
    return this.doubledMessages;
  }

  /** How many gaps wait for the server to say whether lines are missing. */
  get unexplained(): number {
    return this.questions.size;
  }

  /**
   * @param event the next event of the log
   * @param isOwn whether it is about this person
   * @param isOfSession whether this session caused it
   */
  onEvent(event: WireEvent, isOwn: boolean, isOfSession: boolean): void {
    // A conversation is named after the other person's nick, which may pass to somebody else.
    if (!isConversation(event.room)) this.checkIndex(event, isOwn);
    // Another room may get this name.
    if (event.kind === 'renamed' || event.kind === 'room-deleted') this.lastIndexes.delete(event.room);
    if (event.kind === 'renamed') this.lastIndexes.set(event.text, event.index);
    if (!isOfSession || !isPostedMessage(event)) return;
    if (event.seq > this.ownSeq) [this.ownSeq, this.ownRound] = [event.seq, event.round];
    else if (event.seq < this.ownSeq || event.round !== this.ownRound) this.doubledMessages += 1;
  }

  /** The session was replaced. */
  restart(): void {
    this.lastIndexes.clear();
    this.ownSeq = 0;
    for (const question of this.questions) this.forget(question);
    this.questions.clear();
  }

  private checkIndex(event: WireEvent, isOwn: boolean): void {
    const { room, index } = event;
    const last = this.lastIndexes.get(room);
    // Lines from before the join are not delivered.
    const isFirst = last === undefined || (isOwn && event.kind === 'join');
    if (!isFirst && !isPostedMessage(event)) return;
    if (!isFirst && index > last + 1) this.explain({ room, after: last, before: index });
    this.lastIndexes.set(room, isFirst ? index : Math.max(index, last));
  }

  private explain(gap: Gap): void {
    const { room, after, before } = gap;
    const messages = before - after - 1;
    const question = this.askHistory({ room, before, limit: Math.min(messages, MAX_PAGE_MESSAGES) }, (events) => {
      this.questions.delete(question as number);
      const found = events.filter((event) => isPostedMessage(event) && event.index > after);
      const [first] = found;
      // A full page may not reach back to the start of the gap. The lines before it were not delivered either, so they count.
      const isFullPage = found.length === MAX_PAGE_MESSAGES && first;
      this.count(gap, isFullPage ? found.length + first.index - after - 1 : found.length);
    });
    if (question === undefined) this.count(gap, messages);
    else this.questions.add(question);
  }

  private count(gap: Gap, missing: number): void {
    if (missing === 0) return;
    this.missingMessages += missing;
    this.onMissing({ type: 'discontinuity', ...gap, missing });
  }
}
