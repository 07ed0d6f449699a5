/**
 * Applies the theme that was chosen in this browser. It is a script of its own that blocks rendering, so that the page never
 * shows the other theme first; the content security policy allows no inline script.
 */

import { attempt } from '../lib/attempt';

addEventListener('storage', applyTheme);
matchMedia('(prefers-color-scheme: dark)').addEventListener('change', applyTheme);
applyTheme();

function applyTheme(): void {
  const root = document.documentElement;
  root.style.colorScheme = attempt(() => /light|dark/.exec(localStorage.theme)?.[0]) ?? '';
  // The script comes after the style sheet, so that is loaded by now.
  document.querySelector('[name=theme-color]')?.setAttribute('content', getComputedStyle(root).backgroundColor);
}
