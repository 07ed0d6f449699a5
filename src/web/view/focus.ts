/** Moves the focus to what the next draw will show, or free from under a dialog. */

import { isTouch } from '../screen';
import type { Place } from '../writing';

let wanted = '';

export function focusSoon(selector: string): void {
  wanted = selector;
  // A phone shows its keyboard only for a focus that comes straight from a tap.
  document.querySelector<HTMLElement>(selector)?.focus();
}

export function focusInput(place: Place): void {
  focusSoon(`.${place} textarea`);
}

/** Into the input, unless that would bring up a keyboard. */
export function focusRoom(): void {
  focusSoon(isTouch() ? '.room .messages' : '.room textarea');
}

export function afterDraw(): void {
  const element = wanted ? document.querySelector<HTMLElement>(wanted) : null;
  // Until its next layout, WebKit takes a new element to be under the dialog that has just closed.
  element?.getClientRects();
  element?.focus();
  wanted = '';
}

/** The arrow keys go through these elements. @param columns for a grid */
export function onArrows(event: KeyboardEvent, selector: string, columns = 1): void {
  const by = { ArrowUp: -columns, ArrowDown: columns, ArrowLeft: -1, ArrowRight: 1 }[event.key];
  if (!by) return;
  const all = [...(event.currentTarget as HTMLElement).querySelectorAll<HTMLElement>(selector)];
  const at = all.indexOf(document.activeElement as HTMLElement);
  event.preventDefault();
  all.at(at < 0 ? 0 : (at + by) % all.length)?.focus();
}
