/**
 * Decides when an alert's card pages people, as an urgent message does (ADR 81). So that a storm of alerts does not
 * wake people once for each, a page is held back while other alerts of the same sender are paging the same people, or
 * while the sender is over the hourly limit (ADR 84).
 */

import type { Application } from '../../rules/application';
import type { Now } from '../../rules/feature';
import { UrgentMessages } from '../../rules/urgent-calls';
import { isLockedOut } from '../../rules/visibility';
import { type AlertCard, AlertCards, AlertGroups } from '../../state/alerts';
import type { Person } from '../../state/people';
import type { ChatState } from '../../state/state';
import { messageKey } from '../../state/table';
import { groupNumbered, type UserGroup } from '../../state/user-groups';
import { isAtLeast, type Severity } from '../../values/alerts';
import { HOUR_MS } from '../../values/limits';
import type { Callees } from '../../values/urgency';
import { announce, beginCalls, callsAll, endCalls, hasAllowance } from '../notifications/urgent';

/** How many urgent messages of one sender may be paging the same people at a time. */
const MAX_CALLING = 3;

/** Returns the group that an alert of this author and severity pages, if any. */
export function groupToCall(state: ChatState, author: number, severity: Severity): UserGroup | undefined {
  const rule = state.table(AlertGroups).get(String(author));
  return rule && isAtLeast(severity, rule.severity) ? groupNumbered(state, rule.group) : undefined;
}

export function isCalling(state: ChatState, card: AlertCard): boolean {
  return state.table(UrgentMessages).get(messageKey(card))?.state === 'waiting';
}

export function hasJustCalled({ calledAt }: AlertCard, monotonicTime: number): boolean {
  return calledAt !== undefined && monotonicTime < calledAt + HOUR_MS;
}

/** Returns why a card's page must be held back; undefined if it may page now. @param now the log's monotonic clock */
export function whyHeld(state: ChatState, card: AlertCard, callees: Callees, now: number) {
  const { author } = card;
  if (callees.people.length + callees.groups.length === 0) return undefined;
  const own = state.table(UrgentMessages).find('author', author);
  if (own.filter((row) => row.state === 'waiting' && callsAll(row, callees)).length >= MAX_CALLING) return 'held';
  // A card that has paged within the last hour may use only half of the hourly limit, so that a flapping alert cannot
  // starve the others.
  const share = hasJustCalled(card, now) ? 0.5 : 1;
  return hasAllowance(state, (state.personNumbered(author) as Person).key, now, share) ? undefined : 'over-allowance';
}

/** Pages a card's recipients, or holds the page back for later. @returns whether an escalation has begun */
export function callOrHold(application: Application, card: AlertCard, callees: Callees): boolean {
  const { state, monotonicTime } = application;
  const why = whyHeld(state, card, callees, monotonicTime);
  if (why) {
    if (!card.held) announce(application, card, { state: why });
    state.table(AlertCards).put({ ...card, held: callees });
    return false;
  }
  state.table(AlertCards).put({ ...card, held: undefined, calledAt: monotonicTime });
  return beginCalls(application, state.personNumbered(card.author) as Person, { ...card, root: card.index }, callees);
}

export function onCardResolved(application: Application, card: AlertCard): void {
  if (card.held) {
    application.state.table(AlertCards).put({ ...card, held: undefined });
    announce(application, card, { state: 'resolved' });
  }
  endCalls(application, card);
}

/**
 * The cards whose held pages may now be sent, oldest first: other alerts have stopped paging, or the sender is under
 * the hourly limit again.
 */
export function dueCalls(state: ChatState, { monotonicTime }: Now): readonly AlertCard[] {
  const cards = state.table(AlertCards).find('held', 1);
  const due = cards.filter(
    (card) => card.held && !isLockedOut(state, card.author) && !whyHeld(state, card, card.held, monotonicTime),
  );
  return due.sort((a, b) => a.position - b.position);
}
