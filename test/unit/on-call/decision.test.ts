/** Tests the situations of the paging decision that need exact timing. The scenario files show the ordinary ones. */

import { decide, isCarried, NO_HISTORY } from '../../../src/chat/features/on-call/decision';
import type { PagingCard } from '../../../src/chat/state/paging';
import { HOUR_MS, MINUTE_MS } from '../../../src/chat/values/limits';

const NOW = 10 * HOUR_MS;

function card(index: number, more: Partial<PagingCard> = {}): PagingCard {
  const where = { author: 1, room: 'lobby', cardKey: `card ${index}`, index };
  return {
    ...where,
    unowned: 1,
    severity: 'critical',
    waitingSince: NOW,
    pagesGroup: true,
    isFollowUp: false,
    shown: '',
    ...more,
  };
}

function paged(index: number, minutesAgo: number, carrier = index): PagingCard {
  const at = NOW - minutesAgo * MINUTE_MS;
  return card(index, { waitingSince: at, paged: { firstAt: at, lastAt: at, revision: 1, carrier, firstRevision: 1 } });
}

function covered(cards: readonly PagingCard[], more = {}): readonly number[] | undefined {
  const page = decide({ cards, history: NO_HISTORY, hasNewRecipient: false, isOverAllowance: false, ...more }, NOW);
  return page?.cards.map(({ index }) => index);
}

test('a new card gets a page of its own while the repetition of another is not due', () => {
  expect(covered([card(1), paged(2, 1)])).toEqual([1]);
});

test('a new card that coincides with a repetition is paged together with all unowned cards', () => {
  expect(covered([card(1), paged(2, 5), paged(3, 1)])).toEqual([1, 2, 3]);
});

test('a page for a new recipient covers the waiting follow-ups too, even at the moment of the first page', () => {
  expect(covered([paged(1, 0), card(2, { isFollowUp: true })], { hasNewRecipient: true })).toEqual([1, 2]);
});

test('over the hourly limit, a page is still repeated, but does not take a new card along', () => {
  expect(covered([paged(1, 5), card(2)], { isOverAllowance: true })).toEqual([1]);
});

test.each([
  ['has carried the page', true, [paged(2, 1)]],
  ['is gone, although another card carries a page', false, [paged(3, 1)]],
  ['has since become part of another page', false, [paged(2, 1, 3), paged(3, 1)]],
  ['has since been acknowledged, and has got a new alert', false, [card(2)]],
])('if the carrier of a card %s, it is %s that the card is carried', (_, expected, others) => {
  const carried = paged(1, 1, 2);
  expect(isCarried(carried, [carried, ...others])).toBe(expected);
});

test.each([
  [55, 15, 2],
  [61, 5, 1],
])(
  'a follow-up that is raised %i minutes after the first one waits %i minutes, and counts as number %i',
  (gap, wait, count) => {
    const waitingSince = NOW - wait * MINUTE_MS;
    const history = { pagedAt: [], followUps: { count: 1, lastAt: waitingSince - gap * MINUTE_MS } };
    const cards = [card(1, { isFollowUp: true, waitingSince })];
    const page = decide({ cards, history, hasNewRecipient: false, isOverAllowance: false }, NOW);
    expect(page?.history.followUps).toEqual({ count, lastAt: NOW });
  },
);
