/**
 * Adds the style sheet of a lazily loaded module to the page. The build embeds it as a string (scripts/build-web.js).
 */
export function addStyles(text: string): void {
  const sheet = new CSSStyleSheet();
  sheet.replaceSync(text);
  document.adoptedStyleSheets = [...document.adoptedStyleSheets, sheet];
}
