/** Measures the screen, and exposes the result to the style sheets as `data-screen`, `--screen` and `--screen-top`. */

/**
 * The screen's width class.
 * - `narrow`: the sidebar is a drawer, and a side panel covers the messages.
 * - `medium`: the sidebar is always visible, but a side panel covers the messages.
 * - `wide`: the sidebar, the messages and a side panel fit side by side.
 */
type Size = 'narrow' | 'medium' | 'wide';

/** The breakpoints are in rem, so that a screen with large text counts as narrower. */
const MEDIUM_REM = 46;
const WIDE_REM = 68;
/** A viewport that shrinks by more than this has an on-screen keyboard; the browser's toolbars take less. CSS pixels. */
const KEYBOARD_PX = 120;

/**
 * The events that show that the user is active. `scroll` is not included, because the web app also scrolls by itself.
 */
export const INPUTS = ['keydown', 'input', 'pointerdown', 'pointermove', 'wheel', 'focus'];

const root = document.documentElement;

export function screenSize(): Size {
  if (!root.dataset.screen) measure();
  return root.dataset.screen as Size;
}

/** The label of the modifier key for shortcuts on this system. */
export const CONTROL = /Mac|iPhone|iPad/.test(navigator.userAgent) ? '⌘' : 'Ctrl';

/** Whether this is a touch screen, where focusing an input opens the on-screen keyboard. */
export function isTouch(): boolean {
  return matchMedia('(pointer: coarse)').matches;
}

function measure(): void {
  const rem = root.clientWidth / Number.parseFloat(getComputedStyle(root).fontSize);
  root.dataset.screen = rem < MEDIUM_REM ? 'narrow' : rem < WIDE_REM ? 'medium' : 'wide';
}

/**
 * Calls `onChange` when the size class changes.
 * @param ruler an element that resizes with the window and with the font size
 */
export function watchScreen(ruler: Element, onChange: () => void): void {
  new ResizeObserver(() => {
    const before = screenSize();
    measure();
    if (screenSize() !== before) onChange();
  }).observe(ruler);
  for (const type of ['resize', 'scroll']) visualViewport?.addEventListener(type, fitAboveKeyboard);
}

/** Fits the app above the on-screen keyboard. On iOS the keyboard does not resize the window, but covers and shifts it. */
function fitAboveKeyboard(): void {
  const { height, offsetTop, scale } = visualViewport as VisualViewport;
  const hasKeyboard = scale < 1.01 && root.clientHeight - height > KEYBOARD_PX;
  root.style.setProperty('--screen', hasKeyboard ? `${height}px` : '');
  root.style.setProperty('--screen-top', hasKeyboard ? `${offsetTop}px` : '');
  root.style.setProperty('--safe-bottom', hasKeyboard ? '0px' : '');
}
