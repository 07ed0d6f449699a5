/**
 * The rate that all people of an invitation tree share (chat/budgets.ts), so that a member gains little by inviting themselves. It
 * comes on top of the rate of each person. When a tree has used it up, each of its people keeps a small guaranteed rate.
 */
import { GUARANTEED_SHARE, pathToRoot, payerOf } from '../../chat/budgets';
import type { PersonKey } from '../../chat/ids';
import type { ChatState } from '../../chat/state';

/** A tree may do as much as so many people. So one of them alone never slows the others. */
export const TREE_RATE_FACTOR = 2;
/** For how long an unused guaranteed rate adds up, milliseconds. */
const GUARANTEED_BURST_MS = 10_000;

/** Whose rate pays for a request. */
export interface Payer {
  readonly key: PersonKey;
  /** The root of their invitation tree; missing if they are alone in it. */
  readonly root?: PersonKey | undefined;
}

export function payerFor(chat: ChatState, account: PersonKey): Payer {
  const key = payerOf(chat, account);
  const root = pathToRoot(chat, key).at(-1) as PersonKey;
  return { key, root: chat.inviteesOf(root).size > 0 && !chat.isAdmin(root) ? root : undefined };
}

export class TreeRate {
  /** Until when each tree, and each person's guaranteed rate, is paying for what it has used. On the monotonic clock. */
  private readonly trees = new Map<PersonKey, number>();
  private readonly guaranteed = new Map<PersonKey, number>();

  /** @param perSecond the rate of one person, in any unit @param burst what one person may use at once */
  constructor(
    private readonly perSecond: number,
    private readonly burst: number,
  ) {}

  /** Milliseconds until the payer may go on; 0: now. */
  waitMs({ key, root }: Payer, nowMs: number): number {
    if (root === undefined) return 0;
    const ownMs = (this.guaranteed.get(key) ?? nowMs) - nowMs - GUARANTEED_BURST_MS;
    return Math.max(0, Math.ceil(Math.min(this.treeWaitMs(root, nowMs), ownMs)));
  }

  charge({ key, root }: Payer, cost: number, nowMs: number): void {
    if (root === undefined) return;
    const owe = (debts: Map<PersonKey, number>, who: PersonKey, share: number) =>
      debts.set(who, Math.max(debts.get(who) ?? nowMs, nowMs) + (1000 * cost) / (share * this.perSecond));
    if (this.treeWaitMs(root, nowMs) > 0) owe(this.guaranteed, key, GUARANTEED_SHARE);
    owe(this.trees, root, TREE_RATE_FACTOR);
  }

  /** Forgets the debts that are paid. */
  tidy(nowMs: number): void {
    for (const debts of [this.trees, this.guaranteed])
      for (const [who, untilMs] of debts) if (untilMs <= nowMs) debts.delete(who);
  }

  private treeWaitMs(root: PersonKey, nowMs: number): number {
    return (this.trees.get(root) ?? nowMs) - nowMs - (1000 * this.burst) / this.perSecond;
  }
}
