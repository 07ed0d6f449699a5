/** An order-independent checksum of a set of posts. */

export interface TallySum {
  readonly count: number;
  /** A hash of the posts' sequence numbers and log positions. */
  readonly digest: string;
}

export class Tally {
  private count = 0;
  private low = 0;
  private high = 0;

  /** Adds a post, given its sequence number in its session and its position in the log. */
  add(seq: number, position: number): void {
    this.count += 1;
    const low = mixed(Math.imul(seq, 0x9e3779b1) ^ position);
    this.low = (this.low + low) >>> 0;
    this.high = (this.high + mixed(Math.imul(position, 0x85ebca6b) ^ low)) >>> 0;
  }

  get sum(): TallySum {
    return { count: this.count, digest: `${this.high.toString(16)}-${this.low.toString(16)}` };
  }
}

/** Hashes a number with the finaliser of MurmurHash3, so that each bit of the result depends on each bit of the input. */
function mixed(number: number): number {
  let bits = number ^ (number >>> 16);
  bits = Math.imul(bits, 0x85ebca6b);
  bits ^= bits >>> 13;
  bits = Math.imul(bits, 0xc2b2ae35);
  return bits ^ (bits >>> 16);
}
