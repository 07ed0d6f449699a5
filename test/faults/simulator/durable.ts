/**
 * The Paxos state that a server's storage has acknowledged as durable. A restart must load exactly this, with a write
 * that was in progress applied completely or not at all.
 */
import { isDeepStrictEqual } from 'node:util';
import type { Round } from '../../../src/paxos/ballot';
import type { DurableWrite, HardState, StoredState } from '../../../src/paxos/effects';
import type { AcceptedValue } from '../../../src/paxos/messages';
import type { Storage } from '../../../src/store/journal/storage';

export class Durable {
  /** undefined: nothing was written yet. */
  state: HardState | undefined;
  /** What was accepted in rounds below may be gone. */
  first: Round = 0;
  private values = new Map<Round, AcceptedValue>();
  private inFlight: readonly DurableWrite[] = [];

  accepted(round: Round): AcceptedValue | undefined {
    return this.values.get(round);
  }

  /** Tracks a storage's writes and loads. @param onFound is told whether a load matched the writes */
  follow(storage: Storage, onFound: (isRight: boolean) => void): void {
    const { load, write } = storage;
    storage.load = async () => {
      const found = await load.call(storage);
      onFound(this.onFound(found));
      return found;
    };
    storage.write = async (writes) => {
      this.inFlight = writes;
      await write.call(storage, writes);
      this.onWritten();
    };
  }

  copy(): Durable {
    return Object.assign(new Durable(), this, { values: new Map(this.values) });
  }

  /** @returns whether the loaded state matches the writes */
  private onFound(found: StoredState | undefined): boolean {
    const withLast = this.copy();
    withLast.onWritten();
    if (this.isSame(found)) this.inFlight = [];
    else if (withLast.isSame(found)) this.onWritten();
    else return false;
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
    const values = found.accepted.filter(({ round }) => round >= this.first);
    return (
      found.first <= this.first &&
      isDeepStrictEqual(found.state, this.state) &&
      values.length === this.values.size &&
      values.every((value) => isSameValue(value, this.values.get(value.round)))
    );
  }
}

function isSameValue({ ballot, value }: AcceptedValue, known: AcceptedValue | undefined): boolean {
  return known !== undefined && isDeepStrictEqual(ballot, known.ballot) && Buffer.compare(value, known.value) === 0;
}
