/**
 * Decides whether a server can keep using a journal in which some frames before the last are unreadable (ADR 72). The last
 * frame contains the current Paxos promise, so only accepted values can be missing. A lost frame can have held a new
 * value for a round only if all of these are true:
 *
 * - The frame before the gap does not record the round as committed. A later vote for a committed round has the same value.
 * - The frame after the gap records that the log extends beyond the round.
 * - The round has no earlier value in the ballot that is promised after the gap. A ballot has only one value per round.
 *
 * The value of such a round is unknown, unless a later frame has it. That is harmless if the round is committed, because
 * the server can fetch the chosen value from a peer. Otherwise the server may have forgotten a vote that still matters.
 */
import { compareBallots, type Round } from '../../paxos/ballot';
import { type AcceptedValue, mayHaveGaps } from '../../paxos/messages';
import { type Frame, logEndOf, type Metadata, metadataOf, valuesOf } from './frames';

/**
 * Collects the latest accepted value of each round, leaving out the rounds that a lost frame may have overwritten.
 * @param frames the readable frames from `oldest` on, in order
 * @returns undefined if the journal cannot be used: either a vote for an undecided round may be lost, or a committed
 * round is lost and the server's voting status does not allow gaps (`mayHaveGaps`)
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
