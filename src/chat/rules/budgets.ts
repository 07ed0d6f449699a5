/**
 * Shared budgets for quotas and rate limits (ADR 48). A member can create accounts, so per-account limits would be easy to evade.
 *
 * A bot or webhook uses its owner's budget, unless an admin has given it its own. The account that holds a budget is the
 * **budget owner**.
 * Invited people have their own budgets, so a member may invite only a few (allowances.ts).
 *
 * The state's tables record which account holds each entry. Usage is summed on demand, so it follows a bot to its new owner. Only
 * a claim to a lock stays with the budget owner that it had when it was made.
 */

import { record } from '../../lib/schema';
import { isBot } from '../state/people';
import type { Session } from '../state/sessions';
import type { ChatState } from '../state/state';
import { type TableDeclaration, table } from '../state/table';
import { PersonKey } from '../values/ids';

/** All bots of one owner share a limit on joined rooms. It is this multiple of the limit for one person. */
export const BOTS_FACTOR = 4;

/** Returns how much of a resource one account uses, such as its number of rooms or its bytes of files. */
type UsedBy = (account: PersonKey) => number;

/** The bots and webhooks that have their own budget. By default they share their owner's. */
export const OwnBudgets = table('ownBudgets', {
  row: record({ key: PersonKey }),
  key: ({ key }) => key,
  bounds: (limits) => ({ rows: limits.people }),
  deleteOn: { personForgotten: ['key'] },
});

/** The account whose budget this account uses: the owner for a bot or webhook without its own budget, otherwise itself. */
export function budgetOwnerOf(state: ChatState, key: PersonKey): PersonKey {
  const person = state.people.get(key);
  return (person && isBot(person) && !state.table(OwnBudgets).has(key) && person.inviter) || key;
}

/** Whether the configuration exempts an account, or the account whose budget it uses, from per-person limits. */
export function isExempt(state: ChatState, key: PersonKey): boolean {
  return state.isUnlimited(key) || state.isUnlimited(budgetOwnerOf(state, key));
}

/** Whether a budget owner may page more than a member may: an admin, a bot or webhook with its own budget, or an exempt account. */
export function isTrustedToPage(state: ChatState, budgetOwner: PersonKey): boolean {
  return state.isAdmin(budgetOwner) || state.table(OwnBudgets).has(budgetOwner) || isExempt(state, budgetOwner);
}

/** All accounts that share a quota with this one, the bots' owner first. Includes removed bots, whose files and rooms remain. */
export function accountsOf(state: ChatState, key: PersonKey): readonly PersonKey[] {
  const budgetOwner = budgetOwnerOf(state, key);
  return [budgetOwner, ...[...state.botsOf(budgetOwner)].filter((bot) => !state.table(OwnBudgets).has(bot))];
}

/** The bots and webhooks that share a budget with this account: `accountsOf` without the budget owner. */
export function botsInBudget(state: ChatState, key: PersonKey): readonly PersonKey[] {
  return accountsOf(state, key).slice(1);
}

/**
 * The sessions that share a session limit with this account: a person's own, or those of all bots in one budget. The owner is
 * counted separately, so that their bots cannot lock them out.
 */
export function sessionsInPool(state: ChatState, key: PersonKey): readonly Session[] {
  if (budgetOwnerOf(state, key) === key) return state.sessionsOf(key);
  // Sorted, so that the order is the same on every server.
  return botsInBudget(state, key)
    .toSorted()
    .flatMap((bot) => state.sessionsOf(bot));
}

export function totalOf(accounts: readonly PersonKey[], usedBy: UsedBy): number {
  return accounts.reduce((sum, account) => sum + usedBy(account), 0);
}

/** Returns how much of a table's quota is used by this account and by all accounts that share its budget. */
export function usedByBudget(state: ChatState, declaration: TableDeclaration, key: PersonKey): number {
  const table = state.table(declaration);
  // Some tables identify a row's owner by person key and others by numeric ID, so count both.
  const usedBy = (account: PersonKey) => table.usedBy(account) + table.usedBy(state.people.get(account)?.number ?? -1);
  return totalOf(accountsOf(state, key), usedBy);
}
