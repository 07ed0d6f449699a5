/**
 * Decides whether a server can keep a journal in which earlier frames are unreadable (ADR 72). The last frame has the promise, so
 * only accepted values can be missing. A lost frame can have held a round only if
 *
 * - the frame before it does not have the round as committed. A later vote for a committed round repeats the same value;
 * - the frame after it has the round below the end of the log;
 * - no earlier value for the round has the ballot that the frame after it has promised. One ballot has one value.
 *
 * Unless a later frame has such a round, its value is unknown. That is harmless if the round is committed, because the server can
 * fetch the chosen value. Otherwise it may have forgotten a vote that still matters.
 */
import { compareBallots, type Round } from '../../paxos/ballot';
import { type AcceptedValue, mayHaveGaps } from '../../paxos/messages';
import { type Frame, logEndOf, type Metadata, metadataOf, valuesOf } from './frames';

/**
 * @param frames the readable frames from `oldest` on, in order
 * @returns the latest value of each round for which that is known; undefined if an undecided vote may be lost, or if a
 * committed round is lost and the server's standing allows no gaps
 */
export function certainValues(
  frames: readonly Frame[],
  { oldest, first, state }: Metadata,
): Map<Round, AcceptedValue> | undefined {
  const values = new Map<Round, AcceptedValue>();
  const unknown = new Set<Round>();
  let before: Frame | undefined;
  let hasLostFrames = false;
  for (const frame of frames) {
    const expected = before ? before.number + 1 : oldest;
    if (frame.number !== expected) {
      const end = logEndOf(frame);
      if (end === undefined || frame.number < expected) return undefined;
      hasLostFrames = true;
      const { promised } = metadataOf(frame).state;
      for (let round = Math.max(first, before ? metadataOf(before).state.committed : 0); round < end; round += 1) {
        const held = values.get(round);
        if (held && compareBallots(held.ballot, promised) >= 0) continue;
        values.delete(round);
        unknown.add(round);
      }
    }
    for (const value of valuesOf(frame)) {
      if (value.round >= first) values.set(value.round, value);
      unknown.delete(value.round);
    }
    before = frame;
  }
  if (hasLostFrames && !mayHaveGaps(state) && lacksRounds(values, first, state.committed)) return undefined;
  return [...unknown].every((round) => round < state.committed) ? values : undefined;
}

/** Whether any round from `first` up to, but not including, `end` has no value. */
export function lacksRounds(values: ReadonlyMap<Round, AcceptedValue>, first: Round, end: Round): boolean {
  for (let round = first; round < end; round += 1) if (!values.has(round)) return true;
  return false;
}
