/**
 * Decides when an alert's card pages people, as an urgent message does (ADR 81). So that a storm of alerts does not
 * wake people once for each, a page is held back while other alerts of the same sender are paging the same people, or
 * while the sender is over the hourly limit (ADR 84).
 */

import type { Application } from '../../rules/application';
import { UrgentMessages } from '../../rules/escalations';
import type { Now } from '../../rules/feature';
import { isLockedOut } from '../../rules/visibility';
import { type AlertCard, AlertCards, AlertGroups } from '../../state/alerts';
import type { Person } from '../../state/people';
import type { ChatState } from '../../state/state';
import { messageKey } from '../../state/table';
import { groupNumbered, type UserGroup } from '../../state/user-groups';
import { isAtLeast, type Severity } from '../../values/alerts';
import { HOUR_MS } from '../../values/limits';
import type { PageRecipients } from '../../values/urgency';
import { announce, beginEscalation, endEscalation, hasAllowance, pagesAll } from '../notifications/urgent';

/** How many urgent messages of one sender may be paging the same people at a time. */
const MAX_PAGING = 3;

/** Returns the group that an alert of this author and severity pages, if any. */
export function groupToPage(state: ChatState, author: number, severity: Severity): UserGroup | undefined {
  const rule = state.table(AlertGroups).get(String(author));
  return rule && isAtLeast(severity, rule.severity) ? groupNumbered(state, rule.group) : undefined;
}

export function isPaging(state: ChatState, card: AlertCard): boolean {
  return state.table(UrgentMessages).get(messageKey(card))?.state === 'waiting';
}

export function hasJustPaged({ calledAt }: AlertCard, monotonicTime: number): boolean {
  return calledAt !== undefined && monotonicTime < calledAt + HOUR_MS;
}

/** Returns why a card's page must be held back, or undefined if it may page now. `now` is on the log's monotonic clock. */
export function whyHeld(state: ChatState, card: AlertCard, recipients: PageRecipients, now: number) {
  const { author } = card;
  if (recipients.people.length + recipients.groups.length === 0) return undefined;
  const own = state.table(UrgentMessages).find('author', author);
  if (own.filter((row) => row.state === 'waiting' && pagesAll(row, recipients)).length >= MAX_PAGING) return 'held';
  // A card that has paged within the last hour may page again only while its sender has used less than half of the hourly
  // limit, so that a flapping alert cannot use up the pages that other alerts need.
  const share = hasJustPaged(card, now) ? 0.5 : 1;
  return hasAllowance(state, (state.personNumbered(author) as Person).key, now, share) ? undefined : 'over-allowance';
}

/** Pages a card's recipients, or holds the page back for later. @returns whether an escalation has begun */
export function pageOrHold(application: Application, card: AlertCard, recipients: PageRecipients): boolean {
  const { state, monotonicTime } = application;
  const why = whyHeld(state, card, recipients, monotonicTime);
  if (why) {
    if (!card.held) announce(application, card, { state: why });
    state.table(AlertCards).put({ ...card, held: recipients });
    return false;
  }
  state.table(AlertCards).put({ ...card, held: undefined, calledAt: monotonicTime });
  return beginEscalation(
    application,
    state.personNumbered(card.author) as Person,
    { ...card, root: card.index },
    recipients,
  );
}

export function onCardResolved(application: Application, card: AlertCard): void {
  if (card.held) {
    application.state.table(AlertCards).put({ ...card, held: undefined });
    announce(application, card, { state: 'resolved' });
  }
  endEscalation(application, card);
}

/**
 * Returns the alert cards whose page was held back and may now be sent, oldest first. That is the case once the sender's
 * other alerts have stopped paging, or the sender is under the hourly limit again.
 */
export function dueEscalations(state: ChatState, { monotonicTime }: Now): readonly AlertCard[] {
  const cards = state.table(AlertCards).find('held', 1);
  const due = cards.filter(
    (card) => card.held && !isLockedOut(state, card.author) && !whyHeld(state, card, card.held, monotonicTime),
  );
  return due.sort((a, b) => a.position - b.position);
}
