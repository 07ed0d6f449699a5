/** Focus management, including for elements that only become focusable with the next render, such as those under a closing dialog. */

import type { Pane } from './drafts';
import { isTouch } from './screen';

let wanted = '';

export function focusSoon(selector: string): void {
  wanted = selector;
  // Also try right now: a phone opens its keyboard only if the focus is set synchronously within a tap.
  document.querySelector<HTMLElement>(selector)?.focus();
}

export function focusInput(pane: Pane): void {
  focusSoon(`.${pane} textarea`);
}

/** Focuses the room's input. On a touch screen it focuses the message list instead, to keep the keyboard closed. */
export function focusRoom(): void {
  focusSoon(isTouch() ? '.room .messages' : '.room textarea, .replies-only');
}

export function applyPendingFocus(): void {
  const element = wanted ? document.querySelector<HTMLElement>(wanted) : null;
  // Force a layout. Until then WebKit treats a new element as still blocked by the modal dialog that has just closed.
  element?.getClientRects();
  element?.focus();
  wanted = '';
}

/**
 * Moves the focus among the elements that match `selector` with the arrow keys.
 * @param columns the width, if they form a grid
 */
export function onArrows(event: KeyboardEvent, selector: string, columns = 1): void {
  const by = { ArrowUp: -columns, ArrowDown: columns, ArrowLeft: -1, ArrowRight: 1 }[event.key];
  if (!by) return;
  const all = [...(event.currentTarget as HTMLElement).querySelectorAll<HTMLElement>(selector)];
  const at = all.indexOf(document.activeElement as HTMLElement);
  event.preventDefault();
  all.at(at < 0 ? 0 : (at + by) % all.length)?.focus();
}
