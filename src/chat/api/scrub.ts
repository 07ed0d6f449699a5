/** Removes erased content from events (ADR 37), and removes from notices what guests may not read. */

import { type Erasure, type ReplacedText, TOPIC } from '../state/erasure';
import { DELETED_CHANGE, isAlertChange } from '../values/alerts';
import { changeMessages, type EventRun, sliceRun } from '../values/events';
import { storedDetails } from '../values/notified';
import { replyDetailsIn } from '../values/replies';
import { Texts, utf8Length } from '../values/text';
import { ALL_MESSAGE_KINDS, isPostedMessage, outlivesTarget, replyIndexOf, WITH_ERASED_TEXT } from './event-kinds';

const BLANK = { kind: 'deleted', texts: Texts.of(['']), details: undefined } as const;

/**
 * Applies an erasure to a run of events. A deleted message becomes a tombstone without text. Its edits and reactions are dropped.
 * An edited message gets its latest text. Earlier edits and topics are dropped.
 * @param room the room's key. Pass it for events read through a secondary index, whose `run.room` is the index's key instead
 * @param mayGrow if false, a message whose edit is longer than the original gets only `…`, and readers take the text from
 *   the edit event
 * @returns a list with just the original run if nothing changes
 */
export function scrub(erasure: Erasure, run: EventRun, room = run.room, mayGrow = true): readonly EventRun[] {
  if (!erasure.concerns(room)) return [run];
  const { position, index, texts, target = 0, author } = run;
  const floor = erasure.floorOf(room) ?? { position: 0, index: 0 };
  const isOfErased = position <= erasure.erasedThrough(author);
  if (!ALL_MESSAGE_KINDS.has(run.kind)) {
    const isBelow = position <= floor.position;
    const losesTarget = target > 0 && (isOfErased || target <= floor.index || erasure.hasMessage(room, target));
    if (isBelow || isSuperseded(erasure, run, room) || (losesTarget && !outlivesTarget(run.kind))) return [];
    if (run.kind === 'reply') {
      const replyIndex = replyIndexOf(run);
      if (isOfErased || replyIndex <= floor.index || erasure.hasMessage(room, replyIndex)) return [];
    }
    const losesText = isOfErased && WITH_ERASED_TEXT.has(run.kind) && texts.bytes.length > 0;
    return [losesText ? { ...run, texts: BLANK.texts } : run];
  }
  const below = Math.max(0, floor.index + 1 - index);
  if (below >= texts.count) return [];
  const kept = sliceRun(run, below, texts.count);
  if (!isPostedMessage(run) || run.kind === 'deleted') return [kept];
  return changeMessages(kept, (at) => {
    if (isOfErased || erasure.hasMessage(room, at)) return tombstoneOf(run);
    if (target > 0 && erasure.hasMessage(room, target) && isAlertChange(run))
      return run.texts.at(0) === DELETED_CHANGE ? undefined : { texts: Texts.of([DELETED_CHANGE]) };
    const edit = erasure.replacedAt(room, at);
    return edit && changeBy(edit, sliceRun(run, at - index, at - index + 1), mayGrow);
  });
}

/** Whether an event is an edit or a topic change whose text has been replaced by a later edit or topic change. */
export function isSuperseded(
  erasure: Erasure,
  { kind, position, target = TOPIC, texts }: EventRun,
  room: string,
): boolean {
  if (kind !== 'edit' && (kind !== 'topic' || texts.bytes.length === 0)) return false;
  return position < (erasure.replacedAt(room, target)?.latest ?? 0);
}

type Content = Pick<EventRun, 'texts' | 'details'>;

/** The text and details that a message has after an edit. */
export function afterEdit(message: Content, edit: Content): Content {
  const { mentions, groups, everyone, notified, cards, alert } = storedDetails(edit);
  const before = storedDetails(message);
  const changed = alert ? { mentions, groups } : { edited: true, mentions, groups, everyone, notified };
  return { texts: edit.texts, details: JSON.stringify({ ...before, ...changed, cards, alert }) };
}

/**
 * Returns a message's content after an edit; undefined if it already has that content, so that its segment need not be
 * rewritten.
 */
function changeBy({ text, details }: ReplacedText, message: Content, mayGrow: boolean): Content | undefined {
  const fits =
    mayGrow || utf8Length(text) + details.length <= message.texts.bytes.length + (message.details?.length ?? 0);
  const change = afterEdit(message, { texts: Texts.of([fits ? text : '…']), details: (fits && details) || undefined });
  return change.details === message.details && change.texts.at(0) === message.texts.at(0) ? undefined : change;
}

/**
 * Returns the empty placeholder for a deleted message. A reply keeps its thread fields, or its placeholder would appear
 * in the room.
 */
function tombstoneOf(run: EventRun): Partial<EventRun> {
  const details = run.target ? JSON.stringify(replyDetailsIn(run.details)) : '{}';
  return details === '{}' ? BLANK : { ...BLANK, details };
}

/** Returns these batches of events as readers may see them, with all erased content removed. */
export function withoutErased(runs: readonly EventRun[], erasures: readonly Erasure[]): readonly EventRun[] {
  return erasures.reduce((left, one) => (one.isEmpty ? left : left.flatMap((run) => scrub(one, run))), runs);
}

/**
 * Removes the reasons from a notice that bots have stopped working (`announceStopped`), because guests may not read
 * them.
 */
export function withoutCauses(notice: string): string {
  return notice.replace(/^(The \w+ \S+ has stopped working): .*/gm, '$1.');
}
