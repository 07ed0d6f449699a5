/** How much fits on the screen. The style sheets get it as `data-screen`, `--screen` and `--screen-top`. */

/** `narrow`: the sidebar is a drawer, and a panel covers the room. `medium`: only a panel does. `wide`: all fit side by side. */
type Size = 'narrow' | 'medium' | 'wide';

/** In rem, so large text makes a screen narrow. */
const [MEDIUM_REM, WIDE_REM] = [46, 68];
/** A browser's own bars take less than this, in CSS pixels. */
const KEYBOARD_PX = 120;

const root = document.documentElement;

export function screenSize(): Size {
  if (!root.dataset.screen) measure();
  return root.dataset.screen as Size;
}

/** Then the focus in an input brings up a keyboard. */
export function isTouch(): boolean {
  return matchMedia('(pointer: coarse)').matches;
}

function measure(): void {
  const rem = root.clientWidth / Number.parseFloat(getComputedStyle(root).fontSize);
  root.dataset.screen = rem < MEDIUM_REM ? 'narrow' : rem < WIDE_REM ? 'medium' : 'wide';
}

/** @param ruler an element whose size changes with that of the window and that of the text */
export function watchScreen(ruler: Element, onChange: () => void): void {
  new ResizeObserver(() => {
    const before = screenSize();
    measure();
    if (screenSize() !== before) onChange();
  }).observe(ruler);
  for (const type of ['resize', 'scroll']) visualViewport?.addEventListener(type, fitAboveKeyboard);
}

/** On iOS the keyboard leaves the window as large as it was, covers a part of it, and pushes it up. */
function fitAboveKeyboard(): void {
  const { height, offsetTop, scale } = visualViewport as VisualViewport;
  const hasKeyboard = scale < 1.01 && root.clientHeight - height > KEYBOARD_PX;
  root.style.setProperty('--screen', hasKeyboard ? `${height}px` : '');
  root.style.setProperty('--screen-top', hasKeyboard ? `${offsetTop}px` : '');
  root.style.setProperty('--safe-bottom', hasKeyboard ? '0px' : '');
}
