/** Makes alert cards urgent messages (ADR 81), in such a way that a storm does not wake people for each alert (ADR 84). */

import type { Application } from '../../rules/application';
import { UrgentMessages } from '../../rules/urgent-calls';
import { type AlertCard, AlertCards, AlertGroups } from '../../state/alerts';
import type { Person } from '../../state/people';
import type { ChatState } from '../../state/state';
import { messageKey } from '../../state/table';
import { groupNumbered, type UserGroup } from '../../state/user-groups';
import { isAtLeast, type Severity } from '../../values/alerts';
import type { Callees } from '../../values/urgency';
import { announce, beginCalls, endCalls } from '../notifications/urgent';

/** How many urgent messages of one sender call the same people at a time. */
const MAX_CALLING = 3;

/** The group that an alert of this author and severity calls. */
export function groupToCall(state: ChatState, author: number, severity: Severity): UserGroup | undefined {
  const rule = state.table(AlertGroups).get(String(author));
  return rule && isAtLeast(severity, rule.severity) ? groupNumbered(state, rule.group) : undefined;
}

export function isCalling(state: ChatState, card: AlertCard): boolean {
  return state.table(UrgentMessages).get(messageKey(card))?.state === 'waiting';
}

/** Whether enough other messages of this author are calling the same people. */
export function mustHold(state: ChatState, author: number, { people, groups }: Callees): boolean {
  const same = state
    .table(UrgentMessages)
    .find('author', author)
    .filter((row) => row.state === 'waiting' && people.every((one) => row.people.includes(one)))
    .filter((row) => groups.every((group) => row.groups.some((one) => one.group === group)));
  return people.length + groups.length > 0 && same.length >= MAX_CALLING;
}

/** @returns whether the card calls */
export function callOrHold(application: Application, card: AlertCard, callees: Callees): boolean {
  const { state, monotonicTime } = application;
  if (mustHold(state, card.author, callees)) {
    if (!card.held) announce(application, card, { state: 'held' });
    state.table(AlertCards).put({ ...card, held: callees });
    return false;
  }
  state.table(AlertCards).put({ ...card, held: undefined, calledAt: monotonicTime });
  return beginCalls(application, state.personNumbered(card.author) as Person, { ...card, root: card.index }, callees);
}

/**
 * Ends the calls of a card that is resolved. If nobody had answered them, nobody knows of the cards that were held meanwhile, so
 * the oldest of those calls instead. Whoever acknowledges a card is awake, and sees the others.
 */
export function onCardResolved(application: Application, card: AlertCard): void {
  const { state } = application;
  const cards = state.table(AlertCards);
  if (card.held) {
    cards.put({ ...card, held: undefined });
    announce(application, card, { state: 'resolved' });
  }
  if (!endCalls(application, card)) return;
  const held = cards.find('author', card.author).filter((one) => one.held && one.resolvedAt === undefined);
  const [next] = held.sort((a, b) => a.position - b.position);
  if (next?.held) callOrHold(application, next, next.held);
}
