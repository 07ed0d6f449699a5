/**
 * Recognizes a log that was put back to an older copy while clients were away. It still has its birth id, and may
 * have grown past a client's position again, so positions alone do not show it.
 *
 * An epoch begins when a new server process opens its first session. After servers were put back, they start as new
 * processes, and nobody can post without a session. So everything after the copy is in new epochs. A client remembers
 * the epoch of its position and sends both when it reconnects. (Kafka's consumers do the same: KIP-320.)
 */
import { count, type Of, record, text } from '../lib/schema';
import { Name } from './ids';

/** What a client has seen of the log, for comparison when it reconnects. */
export const seen = {
  /** The last position; 0 for none. */
  position: count,
  /** The epoch of that position; '' if the client does not know it. */
  epoch: Name,
  /** The client knows that all its commands up to this sequence are in the log. */
  settled: count,
};
export type Seen = Of<typeof Seen>;
const Seen = record(seen);

export const Epoch = record({
  /** Chosen at random by the server process. */
  id: text,
  /** The first position of the epoch. */
  from: count,
});
export type Epoch = Of<typeof Epoch>;

/** Where a log ends: its last position, and the epoch of that. */
export const Tip = record({ position: count, epoch: Epoch });
export type Tip = Of<typeof Tip>;

/** Enough for years of server starts. The oldest are dropped. */
const MAX_EPOCHS = 256;

export class Epochs {
  private list: readonly Epoch[];

  constructor(list: readonly Epoch[] = []) {
    this.list = list;
  }

  [Symbol.iterator](): Iterator<Epoch> {
    return this.list[Symbol.iterator]();
  }

  /** @returns whether the epoch is new */
  begin(epoch: Epoch): boolean {
    if (this.list.some(({ id }) => id === epoch.id)) return false;
    this.list = [...this.list, epoch].slice(-MAX_EPOCHS);
    return true;
  }

  /** The id of the epoch that has this position; '' if unknown. */
  at(position: number): string {
    return this.list.findLast(({ from }) => from <= position)?.id ?? '';
  }

  /** @param position the log's last one @returns undefined if no epoch has it */
  tipAt(position: number): Tip | undefined {
    const epoch = this.list.findLast(({ from }) => from <= position);
    return epoch && { position, epoch };
  }

  /**
   * Whether another log of the same birth has other events than this one.
   * @param end this log's last position
   * @returns undefined if that cannot be told from here. Then the other log can tell, from this one's tip
   */
  forksFrom({ position, epoch }: Tip, end: number): boolean | undefined {
    const common = Math.min(position, end);
    const known = this.at(common);
    return epoch.from > common || known === '' ? undefined : known !== epoch.id;
  }

  /**
   * Whether the log has everything that a client saw, as far as that is known.
   * @param end the log's last position
   */
  has({ position, epoch }: Seen, end: number): boolean {
    if (position > end) return false;
    const known = this.at(position);
    return epoch === '' || known === '' || epoch === known;
  }
}
