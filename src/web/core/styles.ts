/** Adds the style sheet of a lazily loaded module to the page. The module imports it as a text (scripts/build-web.js). */
export function addStyles(text: string): void {
  const sheet = new CSSStyleSheet();
  sheet.replaceSync(text);
  document.adoptedStyleSheets = [...document.adoptedStyleSheets, sheet];
}
