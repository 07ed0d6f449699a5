/**
 * A rate limit shared by an invitation tree (a member and everyone they invited, directly or not), so that extra accounts gain
 * little. It applies in addition to each person's limit. When a tree exhausts it, each member keeps a small guaranteed rate.
 */
import { GUARANTEED_SHARE, pathToRoot, payerOf } from '../../chat/budgets';
import type { PersonKey } from '../../chat/ids';
import type { ChatState } from '../../chat/state';

/** A member and all their invitees share this multiple of one person's rate limit, so that none of them can use it up alone. */
export const TREE_RATE_FACTOR = 2;
/** Each person keeps a minimum rate even when their shared limit is used up. They may save it up for a burst for this long. */
const GUARANTEED_BURST_MS = 10_000;

/** The person whose rate limit a request is charged to. */
export interface Payer {
  readonly key: PersonKey;
  /** The first inviter in the person's chain of invitations, whose invitees share a rate limit; undefined if none is shared. */
  readonly root?: PersonKey | undefined;
}

export function payerFor(chat: ChatState, account: PersonKey): Payer {
  const key = payerOf(chat, account);
  const root = pathToRoot(chat, key).at(-1) as PersonKey;
  return { key, root: chat.inviteesOf(root).size > 0 && !chat.isAdmin(root) ? root : undefined };
}

export class TreeRate {
  /** For each group of accounts linked by invitations, when its shared rate limit is fully replenished (monotonic clock). */
  private readonly trees = new Map<PersonKey, number>();
  /** For each person, when their guaranteed minimum allowance is fully replenished (monotonic clock). */
  private readonly guaranteed = new Map<PersonKey, number>();

  /** @param perSecond the rate of one person, in any unit @param burst what one person may use at once */
  constructor(
    private readonly perSecond: number,
    private readonly burst: number,
  ) {}

  /** Milliseconds until the rate limit allows this person's next request; 0 if it does now. */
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

  /** Evicts the entries whose past usage no longer counts against the rate limit. */
  cleanUp(nowMs: number): void {
    for (const debts of [this.trees, this.guaranteed])
      for (const [who, untilMs] of debts) if (untilMs <= nowMs) debts.delete(who);
  }

  private treeWaitMs(root: PersonKey, nowMs: number): number {
    return (this.trees.get(root) ?? nowMs) - nowMs - (1000 * this.burst) / this.perSecond;
  }
}
