/**
 * Moves the keyboard focus to a nearby element when the focused one is removed, hidden or disabled. The browser would
 * move it to `<body>`, so that users of a keyboard or screen reader would have to start at the top of the page again.
 */

import { isTouch } from './screen';

type Place = Element | null | undefined;

/**
 * The fallback targets for the focus if no element near its last position is left. The first that accepts it is used.
 */
const LAST_RESORTS = ['dialog', '.room textarea, .replies-only', '.room .messages', '.panel h2', 'main'];
const TAB_STOPS = ':is(a[href], button, input, select, textarea, [tabindex]):not([tabindex="-1"])';

let last: Element | undefined;
/**
 * The candidates for the focus: the neighbours of the last focused element in a dialog, and of the last one outside a
 * dialog, which is usually the button that opened it.
 */
const places: Record<'dialog' | 'page', readonly Place[]> = { dialog: [], page: [] };

export function watchFocus(): void {
  noteFocus();
  addEventListener('focusin', noteFocus);
  // Also check after `focusout`, because hiding an element takes the focus from it without triggering the observer.
  addEventListener('focusout', () => setTimeout(rescue));
  const changes = { childList: true, subtree: true, attributeFilter: ['disabled'] };
  new MutationObserver(rescue).observe(document.body, changes);
}

/**
 * Records where the focus should go if the focused element disappears, best candidate first. This must be done in
 * advance, because a removed element has no neighbours.
 */
function noteFocus(): void {
  last = document.activeElement as Element;
  const near: Place[] = [last.closest('.message'), last.closest('.messages')];
  const list = last.closest('dialog, .panel > .cards, .sidebar');
  const panel = last.closest('.panel');
  for (let at = last; list && at !== list; at = at.parentElement as Element)
    near.push(at.nextElementSibling, at.previousElementSibling, at.parentElement);
  near.push(panel?.querySelector('textarea'), panel?.querySelector('h2'));
  places[last.closest('dialog') ? 'dialog' : 'page'] = near;
}

function rescue(): void {
  if (!last || !document.activeElement?.matches('body, :disabled')) return;
  // If the element is still visible and enabled, the user took the focus from it, such as by clicking the background.
  if (last.getClientRects().length > 0 && !last.matches(':disabled')) last = undefined;
  else [...places.dialog, ...places.page, ...LAST_RESORTS.map((one) => document.querySelector(one))].some(focusWithin);
}

/**
 * Focuses an element or its first tab stop, and returns whether that worked. On a touch screen it skips text fields,
 * which would open the keyboard.
 */
function focusWithin(place: Place): boolean {
  return [place, ...(place?.querySelectorAll(TAB_STOPS) ?? [])].some((one) => {
    if (!one || one.matches(isTouch() ? ':disabled, input, textarea' : ':disabled')) return false;
    (one as HTMLElement).focus({ preventScroll: true });
    return one === document.activeElement;
  });
}
