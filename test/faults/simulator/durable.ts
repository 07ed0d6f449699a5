/**
 * The Paxos state that a server's storage has acknowledged as durable. A restart must load exactly this, with a write
 * that was in progress applied completely or not at all. A damaged journal may lack committed rounds, and nothing else.
 */
import { isDeepStrictEqual } from 'node:util';
import type { Round } from '../../../src/paxos/ballot';
import type { DurableWrite, HardState, StoredState } from '../../../src/paxos/effects';
import type { AcceptedValue } from '../../../src/paxos/messages';
import type { Storage } from '../../../src/store/journal/storage';

export class Durable {
  /** The durable Paxos state; undefined if nothing has been written yet. */
  state: HardState | undefined;
  /** The first round that must be stored. Values accepted in earlier rounds may have been truncated. */
  first: Round = 0;
  /** Whether the journal was damaged since it was last loaded. */
  isDamaged = false;
  private values = new Map<Round, AcceptedValue>();
  private inFlight: readonly DurableWrite[] = [];

  accepted(round: Round): AcceptedValue | undefined {
    return this.values.get(round);
  }

  get isWriting(): boolean {
    return this.inFlight.length > 0;
  }

  /** Whether the round is committed but its value is missing, so that the server has to fetch it again. */
  lacks(round: Round): boolean {
    return round >= this.first && round < (this.state?.committed ?? 0) && !this.values.has(round);
  }

  get hasGaps(): boolean {
    for (let round = this.first; round < (this.state?.committed ?? 0); round += 1) if (this.lacks(round)) return true;
    return false;
  }

  /** Tracks a storage's writes and loads. Calls `onRead` after each load that matches the writes, and `onWrong` after any other. */
  follow(storage: Storage, onRead: () => void, onWrong: (what: string) => void): void {
    const { load, write } = storage;
    storage.load = async () => {
      const found = await load.call(storage);
      if (this.onFound(found)) onRead();
      else onWrong('starts with something else than was durable');
      return found;
    };
    storage.write = async (writes) => {
      const committed = this.state?.committed ?? 0;
      if (writes.some(({ state }) => state && state.committed < committed))
        onWrong('forgets that rounds are committed');
      this.inFlight = writes;
      await write.call(storage, writes);
      this.onWritten();
    };
  }

  copy(): Durable {
    return Object.assign(new Durable(), this, { values: new Map(this.values) });
  }

  /** Compares the state that a server has loaded with the writes that it had made. @returns whether they match */
  private onFound(found: StoredState | undefined): boolean {
    const withLast = this.copy();
    withLast.onWritten();
    if (this.isSame(found)) this.inFlight = [];
    else if (withLast.isSame(found)) this.onWritten();
    else return false;
    const values = found?.accepted.filter(({ round }) => round >= this.first) ?? [];
    this.values = new Map(values.map((value) => [value.round, value]));
    this.isDamaged = false;
    return true;
  }

  private onWritten(): void {
    for (const { state, accepted = [], cut = 0 } of this.inFlight) {
      if (state) this.state = state;
      for (const value of accepted) if (value.round >= this.first) this.values.set(value.round, value);
      for (; this.first < cut; this.first += 1) this.values.delete(this.first);
    }
    this.inFlight = [];
  }

  private isSame(found: StoredState | undefined): boolean {
    if (!found || !this.state) return found === undefined && this.state === undefined;
    const values = new Map(found.accepted.map((value) => [value.round, value]));
    const mayLackBelow = this.isDamaged ? this.state.committed : 0;
    const isRight = (round: Round) => {
      const value = values.get(round);
      const known = this.values.get(round);
      if (!value) return round < mayLackBelow;
      if (!known || Buffer.compare(value.value, known.value) !== 0) return false;
      // A committed value may have been written twice, the second time with a higher ballot, and damage may have destroyed that second
      // write. So for the committed rounds of a damaged journal, only the value must match, and not the ballot.
      return round < mayLackBelow || isDeepStrictEqual(value.ballot, known.ballot);
    };
    return (
      found.first <= this.first &&
      isDeepStrictEqual(found.state, this.state) &&
      [...values.keys(), ...this.values.keys()].every((round) => round < this.first || isRight(round))
    );
  }
}
