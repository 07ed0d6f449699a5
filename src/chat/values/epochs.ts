/**
 * Detects a log that was rolled back to an older copy while clients were away. Such a log keeps its log ID, and may have grown
 * past a client's position again, so positions alone do not reveal the rollback.
 *
 * An epoch begins when a new server process opens its first session. After a rollback, servers start as new processes, and nobody
 * can post without a session, so everything after the copy is in new epochs. A client remembers the epoch of its position and
 * sends both when it reconnects. (Kafka's consumers do the same: KIP-320.)
 */
import { count, type Of, record, text, type ValuesOf } from '../../lib/schema';
import { Name } from './ids';

/** What a client has seen of the log, for comparison when it reconnects. */
export const seen = {
  /** The position of the last event that the client saw; 0 for none. */
  position: count,
  /**
   * The ID of the epoch (the span of the log since a server start) that contains `position`, to detect rollbacks; '' if
   * unknown.
   */
  epoch: Name,
  /** The client has acknowledgements for all its commands up to this sequence number. */
  settled: count,
};
export type Seen = ValuesOf<typeof seen>;

export const Epoch = record({
  /** Chosen at random by the server process. */
  id: text,
  /** The first position of the epoch. */
  from: count,
});
export type Epoch = Of<typeof Epoch>;

/** The end of a log: its last position, and the epoch that contains that position. */
export const Tip = record({ position: count, epoch: Epoch });
export type Tip = Of<typeof Tip>;

/** The prefix of the epoch ID with which `synod verify --repair` replaces the epochs that came after a lost round. */
export const REPAIR_EPOCH = 'repair-';

/** How many epochs are kept: enough for years of server restarts. The oldest are dropped. */
const MAX_EPOCHS = 256;

export class Epochs {
  constructor(public list: readonly Epoch[] = []) {}

  /** Adds an epoch, unless it has begun already. */
  begin(epoch: Epoch): void {
    if (!this.list.some(({ id }) => id === epoch.id)) this.list = [...this.list, epoch].slice(-MAX_EPOCHS);
  }

  /** The ID of the epoch that contains this position; '' if unknown. */
  at(position: number): string {
    return this.list.findLast(({ from }) => from <= position)?.id ?? '';
  }

  /** Pairs the log's last position with the epoch that contains it; undefined if that epoch is unknown. */
  tipAt(position: number): Tip | undefined {
    const epoch = this.list.findLast(({ from }) => from <= position);
    return epoch && { position, epoch };
  }

  /**
   * Whether another server's copy of this log has diverged from ours, judging by that copy's last position and its epoch.
   * @param end this log's last position
   * @returns undefined if we lack the epochs to decide, such as when our log is behind. The other server can then decide instead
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
  has({ position, epoch }: Omit<Seen, 'settled'>, end: number): boolean {
    if (position > end) return false;
    const known = this.at(position);
    return epoch === '' || known === '' || epoch === known;
  }
}
