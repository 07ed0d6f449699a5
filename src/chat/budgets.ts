/**
 * Shared budgets for quotas and rate limits (ADR 48). A member can create accounts, so per-account limits would be easy to evade.
 *
 * - A bot or webhook uses its owner's budget, unless an admin has given it its own. The holder of the budget is its **payer**.
 * - A member and everybody whom they invited, directly or through others, form an **invitation tree**. Each person in it has a
 *   budget, but together they must leave capacity for the rest of the cluster. Admins and removed people belong to no tree, so
 *   each of their invitees is the root of one. So is anybody who was invited by a person who was then an admin.
 *
 * The state's tables record which account holds each entry. Usage is summed on demand, so it follows a bot to its new owner. Only
 * a claim to a lock stays with the payer that it had when it was made.
 */

import { type Of, record, SchemaError } from '../lib/schema';
import { PersonKey } from './ids';
import { isBot, type Person } from './people';
import { type Refusal, refuse } from './refusals';
import type { Session } from './sessions';
import type { ChatState } from './state';
import type { Table, TableFormat } from './table';
import type { WorkBudget } from './work-budget';

/**
 * The fraction of a resource's free capacity that a person may always use, even if the quota shared with their inviter is spent.
 * It is below 1 / `invitedPerPerson`, so the guaranteed shares of one member's invitees cannot exhaust the resource.
 */
export const GUARANTEED_SHARE = 1 / 128;

/** All bots of one owner share a limit on joined rooms. It is this multiple of the limit for one person. */
export const BOTS_FACTOR = 4;
/** How many inviters are followed upwards from a person. Only imported data can have longer chains of invitations, or cycles. */
const MAX_DEPTH = 32;

/** Returns how much of a resource one account uses, such as its number of rooms or its bytes of files. */
export type UsedBy = (account: PersonKey) => number;

const OwnBudget = record({ key: PersonKey });
type OwnBudget = Of<typeof OwnBudget>;

/** The accounts that have their own quota. By default a bot or webhook shares its owner's, and a person their inviter's. */
export class OwnBudgets implements Table<OwnBudget> {
  static readonly format: TableFormat<OwnBudget> = {
    name: 'ownBudgets',
    row: OwnBudget,
    check({ key }, snapshot) {
      snapshot.once('budget', key);
      if (!snapshot.isPerson(key)) throw new SchemaError('the snapshot has a quota for an account that does not exist');
    },
  };

  private readonly byKey = new Map<PersonKey, OwnBudget>();

  constructor(private readonly state: ChatState) {}

  rows(): readonly OwnBudget[] {
    return [...this.byKey.values()];
  }

  restore(rows: readonly OwnBudget[]): void {
    for (const row of rows) this.byKey.set(row.key, row);
  }

  has(key: PersonKey): boolean {
    return this.byKey.has(key);
  }

  set(key: PersonKey, on: boolean): void {
    if (on) this.byKey.set(key, { key });
    else this.byKey.delete(key);
    this.state.note(`budget ${key} ${on}`);
  }

  onPersonForgotten(key: PersonKey): void {
    this.byKey.delete(key);
  }
}

/** The account whose budget this account uses: the owner for a bot or webhook without its own budget, otherwise itself. */
export function payerOf(state: ChatState, key: PersonKey): PersonKey {
  const person = state.people.get(key);
  return (person && isBot(person) && !state.table(OwnBudgets).has(key) && person.inviter) || key;
}

/** Whether the configuration exempts an account, or the account whose budget it uses, from per-person limits. */
export function isExempt(state: ChatState, key: PersonKey): boolean {
  return state.isUnlimited(key) || state.isUnlimited(payerOf(state, key));
}

/** All accounts that share a quota with this one, the bots' owner first. Includes removed bots, whose files and rooms remain. */
export function accountsOf(state: ChatState, key: PersonKey): readonly PersonKey[] {
  const payer = payerOf(state, key);
  return [payer, ...[...state.botsOf(payer)].filter((bot) => !state.table(OwnBudgets).has(bot))];
}

/** The bots and webhooks that share a budget with this account: `accountsOf` without the budget's holder. */
export function botsInBudget(state: ChatState, key: PersonKey): readonly PersonKey[] {
  return accountsOf(state, key).slice(1);
}

/**
 * The sessions that share a session limit with this account: a person's own, or those of all bots in one budget. The owner is
 * counted separately, so that their bots cannot lock them out.
 */
export function sessionsInPool(state: ChatState, key: PersonKey): readonly Session[] {
  if (payerOf(state, key) === key) return state.sessionsOf(key);
  // Sorted, so that the order is the same on every server.
  return botsInBudget(state, key)
    .toSorted()
    .flatMap((bot) => state.sessionsOf(bot));
}

export function totalOf(accounts: readonly PersonKey[], usedBy: UsedBy): number {
  return accounts.reduce((sum, account) => sum + usedBy(account), 0);
}

/** The chain of inviters who share a quota with this person: the person, their inviter, that inviter's inviter, and so on. */
export function pathToRoot(state: ChatState, key: PersonKey): readonly PersonKey[] {
  const path = [key];
  for (let person = state.people.get(key); person && path.length < MAX_DEPTH && isBranch(state, person); ) {
    person = state.people.get(person.inviter);
    if (!person || !isInTree(person)) break;
    path.push(person.key);
  }
  return path;
}

/**
 * A person and everybody whom they invited, directly or through others, in any order.
 * @param isFollowed returns false to skip an invitee and all whom they invited. The default skips those with a separate quota
 */
export function treeOf(
  state: ChatState,
  root: PersonKey,
  isFollowed = (invitee: Person) => isBranch(state, invitee),
): readonly PersonKey[] {
  const tree = new Set([root]);
  for (const key of tree) {
    for (const invitee of state.inviteesOf(key)) if (isFollowed(state.people.get(invitee) as Person)) tree.add(invitee);
  }
  return [...tree];
}

/** Whether a person's usage counts against the quota that their inviter shares with all invitees. */
function isBranch(chat: ChatState, person: Person): boolean {
  return isInTree(person) && !chat.table(OwnBudgets).has(person.key);
}

function isInTree({ role, state }: Person): boolean {
  return (role === 'member' || role === 'guest') && state !== 'removed';
}

/** How many more people this person may invite. The allowance halves at each level of invitation, to leave some for inviters. */
export function invitationsLeft(state: ChatState, key: PersonKey): number {
  let left = state.limits.invitedPerPerson;
  for (const [depth, one] of pathToRoot(state, key).toReversed().entries()) {
    left = Math.floor((left - (treeOf(state, one).length - 1)) / (depth === 0 ? 1 : 2));
    if (left <= 0) return 0;
  }
  return left;
}

/** The resources whose cluster-wide capacity all people share, each with the refusal code for using too much. */
const SHARED_RESOURCES = {
  accounts: 'too-many-people',
  sessions: 'too-many-sessions',
  rooms: 'too-many-rooms',
  'idempotency keys': 'too-many-keys',
  'file storage': 'over-quota',
  deletions: 'list-full',
  pins: 'list-full',
  locks: 'list-full',
  'queue for this lock': 'list-full',
} as const;

interface Usage {
  readonly capacity: number;
  /** The usage of all accounts together, including capacity that is only reserved. */
  readonly used: number;
  readonly usedBy: UsedBy;
}

/**
 * Stops one invitation tree (a member and their direct and indirect invitees) from exhausting a resource: refuses if the tree's
 * usage plus `needed` exceeds the free capacity. The per-person limit and the total capacity are not checked here.
 */
export function refuseTreeShare(
  { state, work }: { readonly state: ChatState; readonly work: WorkBudget },
  key: PersonKey,
  resource: keyof typeof SHARED_RESOURCES,
  { capacity, used, usedBy }: Usage,
  needed = 1,
): Refusal | undefined {
  const free = capacity - used;
  if (used + needed <= free || isExempt(state, key)) return undefined;
  const payer = payerOf(state, key);
  const ofPayer = totalOf(accountsOf(state, payer), usedBy);
  if (ofPayer + needed <= GUARANTEED_SHARE * free || state.isAdmin(payer)) return undefined;
  const root = pathToRoot(state, payer).at(-1) as PersonKey;
  const accounts = treeOf(state, root).flatMap((one) => accountsOf(state, one));
  work.chargeScan(key, accounts.length - 1);
  const ofTree = totalOf(accounts, usedBy);
  if (ofTree === ofPayer || ofTree + needed <= free) return undefined;
  return refuse(`tree-${SHARED_RESOURCES[resource]}` as 'tree-list-full', state.nickOf(root));
}
