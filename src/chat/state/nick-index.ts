/** An index of the people by their nicks. */

import { addTo, removeFrom } from '../../lib/multimap';
import { CountingMap } from '../../lib/steps';
import { HOST_ADMIN, type PersonKey } from '../values/ids';
import { fold, skeletonsOf } from '../values/names';

type Holder = { readonly nick: string; readonly key: PersonKey };

/** Finds who has a nick, or one that looks like it. */
export class Nicks {
  /** The people by case-folded nick. */
  private readonly holders = new CountingMap<string, Holder>();
  /** Sets of nicks that look alike, such as `bill` and `bi11`, by their Unicode confusable skeleton. */
  private readonly bySkeleton = new Map<string, Set<string>>();

  get size(): number {
    return this.holders.size;
  }

  holderOf(nick: string): PersonKey | undefined {
    return this.holders.get(fold(nick))?.key;
  }

  /** The people whose case-folded nick contains this text, and those in `also`, each with their folded nick. Unordered. */
  holdersWith(
    part: string,
    also?: ReadonlySet<PersonKey>,
  ): readonly { readonly folded: string; readonly key: PersonKey }[] {
    const found = [];
    for (const [folded, { key }] of this.holders)
      if (folded.includes(part) || also?.has(key)) found.push({ folded, key });
    return found;
  }

  /** Returns a person other than `key` who has this nick, or one that looks like it. */
  conflictFor(nick: string, key: PersonKey): Holder | undefined {
    // Sorted, so that a state restored from a snapshot reports the same conflict.
    const alike = skeletonsOf(nick).flatMap((skeleton) => [...(this.bySkeleton.get(skeleton) ?? [])].sort());
    return alike.map((folded) => this.holders.get(folded) as Holder).find((holder) => holder.key !== key);
  }

  /** Whether anybody other than `key` has a nick with this Unicode confusable skeleton. */
  hasOtherLike(skeleton: string, key: PersonKey): boolean {
    for (const folded of this.bySkeleton.get(skeleton) ?? []) if (this.holders.get(folded)?.key !== key) return true;
    return false;
  }

  update(before: Holder | undefined, after: Holder | undefined): void {
    if (before?.nick === after?.nick || after?.key === HOST_ADMIN) return;
    if (before) this.remove(before.nick);
    if (after) this.add(after);
  }

  add({ nick, key }: Holder): void {
    const folded = fold(nick);
    this.holders.set(folded, { nick, key });
    for (const skeleton of skeletonsOf(nick)) addTo(this.bySkeleton, skeleton, folded);
  }

  /** Removes a nick from the index. It must have the same capitalization as when it was added. */
  private remove(nick: string): void {
    const folded = fold(nick);
    this.holders.delete(folded);
    for (const skeleton of skeletonsOf(nick)) removeFrom(this.bySkeleton, skeleton, folded);
  }
}
