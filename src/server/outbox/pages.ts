/** Words the notification of an alert's page, which may cover more alerts than its card shows (ADR 100). */

import { byUrgency } from '../../chat/features/on-call/decision';
import { AlertCards } from '../../chat/state/alerts';
import { escalationKey, PagingCards } from '../../chat/state/paging';
import type { ChatState } from '../../chat/state/state';
import type { EventRun } from '../../chat/values/events';
import { storedDetails } from '../../chat/values/notified';
import { clipped, Texts } from '../../chat/values/text';

/** A page names this many other cards, with titles of at most this many UTF-16 units. It counts the rest. */
const MAX_NAMED = 3;
const TITLE_UNITS = 40;
/** The first line of the card is cut to this length, so that a notification's 300 units have space for the other cards. */
const HEAD_UNITS = 130;

/**
 * If a message is a card that carries a page, adds the page's other alerts to its first line, and raises its revision to
 * that of the page. Acknowledging the notification then covers exactly what it has named or counted.
 */
export function asPage(chat: ChatState, run: EventRun): EventRun {
  const [card] = chat.table(PagingCards).ofMessage(run);
  const { alert, ...details } = storedDetails(run);
  if (!alert || card?.paged?.carrier !== run.index) return run;
  const cards = chat.table(PagingCards).find('unowned', escalationKey(card));
  const covered = cards.filter(({ paged }) => paged?.carrier === run.index);
  const total = covered.reduce((sum, { unowned }) => sum + unowned, 0);
  // The cards that have joined the page most recently come first, because the earlier pages have named the others.
  const others = covered
    .filter((one) => one !== card)
    .sort((a, b) => (b.paged?.firstAt ?? 0) - (a.paged?.firstAt ?? 0) || byUrgency(a, b));
  const named = others.slice(0, MAX_NAMED).flatMap((one) => chat.table(AlertCards).ofMessage(one));
  const titles = named.map(({ content }) => clipped(content.title ?? content.text ?? '', TITLE_UNITS));
  const also = titles.length > 0 ? `, also ${titles.join('; ')}${others.length > titles.length ? '; …' : ''}` : '';
  const revision = Math.max(alert.revision ?? 0, card.paged.revision);
  const revised = { ...details, alert: { ...alert, revision } };
  if (others.length === 0 && total <= alert.firing) return { ...run, details: JSON.stringify(revised) };
  // The title's link is left out, because cutting the line could break it. The mentions no longer fit the new text.
  const [head = '', ...rest] = run.texts.at(0).split('\n');
  const text = [
    `${clipped(head.replace(/ \(https?:\/\/\S*/gi, ''), HEAD_UNITS)} (${total} alerts in all${also})`,
    ...rest,
  ];
  const plain = { ...revised, mentions: undefined, groups: undefined };
  return { ...run, texts: Texts.of([text.join('\n')]), details: JSON.stringify(plain) };
}
