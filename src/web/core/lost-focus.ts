/**
 * Moves the focus on whenever its element is removed, hidden or disabled. The browser would leave it on `<body>`, from where a
 * keyboard or screen reader starts at the top of the page again.
 */

import { isTouch } from './screen';

type Place = Element | null | undefined;

/** Where the focus goes if nothing near its last place is left: the first of these that can take it. */
const LAST_RESORTS = ['dialog', '.room textarea, .replies-only', '.room .messages', '.panel h2', 'main'];
const TAB_STOPS = ':is(a[href], button, input, select, textarea, [tabindex]):not([tabindex="-1"])';

let last: Element | undefined;
/** The places around the last focus in a dialog, and around the last one outside, which is usually the dialog's opener. */
const places: Record<'dialog' | 'page', readonly Place[]> = { dialog: [], page: [] };

export function watchFocus(): void {
  noteFocus();
  addEventListener('focusin', noteFocus);
  // Hiding an element changes no children, but the browser then takes the focus from it.
  addEventListener('focusout', () => setTimeout(rescue));
  const changes = { childList: true, subtree: true, attributeFilter: ['disabled'] };
  new MutationObserver(rescue).observe(document.body, changes);
}

/** Notes the focused element's successors, the best first. That cannot wait, because a removed element has no neighbours. */
function noteFocus(): void {
  last = document.activeElement as Element;
  const near: Place[] = [last.closest('.message'), last.closest('.messages')];
  const [list, panel] = [last.closest('dialog, .panel > .cards, .sidebar'), last.closest('.panel')];
  for (let at = last; list && at !== list; at = at.parentElement as Element)
    near.push(at.nextElementSibling, at.previousElementSibling, at.parentElement);
  near.push(panel?.querySelector('textarea'), panel?.querySelector('h2'));
  places[last.closest('dialog') ? 'dialog' : 'page'] = near;
}

function rescue(): void {
  if (!last || !document.activeElement?.matches('body, :disabled')) return;
  // An element that could still have the focus has lost it on purpose, as by a click on the background.
  if (last.getClientRects().length > 0 && !last.matches(':disabled')) last = undefined;
  else [...places.dialog, ...places.page, ...LAST_RESORTS.map((one) => document.querySelector(one))].some(focusWithin);
}

/** Focuses an element or its first tab stop, but on a touch screen nothing that opens the keyboard. @returns whether it did */
function focusWithin(place: Place): boolean {
  return [place, ...(place?.querySelectorAll(TAB_STOPS) ?? [])].some((one) => {
    if (!one || one.matches(isTouch() ? ':disabled, input, textarea' : ':disabled')) return false;
    (one as HTMLElement).focus({ preventScroll: true });
    return one === document.activeElement;
  });
}
