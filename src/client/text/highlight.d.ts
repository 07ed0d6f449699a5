/** The part of highlight.js that is used (see `paths` in tsconfig.json). Its own types would declare a browser's globals everywhere. */
declare const hljs: {
  registerLanguage(name: string, grammar: unknown): void;
  getLanguage(name: string): unknown;
  highlight(text: string, options: { language: string }): { value: string };
};
export default hljs;
