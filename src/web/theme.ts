/**
 * Applies the light or dark theme that the user chose in this browser. This script blocks rendering, so that the page
 * never flashes the other theme. It is a separate file because the content security policy allows no inline script.
 */

import { attempt } from '../lib/attempt';

addEventListener('storage', applyTheme);
matchMedia('(prefers-color-scheme: dark)').addEventListener('change', applyTheme);
applyTheme();

function applyTheme(): void {
  const root = document.documentElement;
  root.style.colorScheme = attempt(() => /light|dark/.exec(localStorage.theme)?.[0]) ?? '';
  // The background colour can be read here, because the page loads this script after the style sheet.
  document.querySelector('[name=theme-color]')?.setAttribute('content', getComputedStyle(root).backgroundColor);
}
