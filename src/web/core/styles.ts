/** Applies the style sheet of a lazily loaded part. The build turns that into a text (scripts/build-web.js). */
export function addStyles(text: string): void {
  const sheet = new CSSStyleSheet();
  sheet.replaceSync(text);
  document.adoptedStyleSheets = [...document.adoptedStyleSheets, sheet];
}
