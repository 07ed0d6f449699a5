/**
 * Declares the part of highlight.js that is used (see `paths` in tsconfig.json). The package's own types would make the
 * browser's globals visible in all code.
 */
declare const hljs: {
  registerLanguage(name: string, grammar: unknown): void;
  getLanguage(name: string): unknown;
  highlight(text: string, options: { language: string }): { value: string };
};
export default hljs;
