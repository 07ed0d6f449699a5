/** Splits code into its syntactic parts, with highlight.js. The grammars are large, so clients load this file at first need. */

import hljs from 'highlight.js/lib/core';
import bash from 'highlight.js/lib/languages/bash';
import c from 'highlight.js/lib/languages/c';
import cpp from 'highlight.js/lib/languages/cpp';
import csharp from 'highlight.js/lib/languages/csharp';
import css from 'highlight.js/lib/languages/css';
import diff from 'highlight.js/lib/languages/diff';
import dockerfile from 'highlight.js/lib/languages/dockerfile';
import go from 'highlight.js/lib/languages/go';
import ini from 'highlight.js/lib/languages/ini';
import java from 'highlight.js/lib/languages/java';
import javascript from 'highlight.js/lib/languages/javascript';
import json from 'highlight.js/lib/languages/json';
import kotlin from 'highlight.js/lib/languages/kotlin';
import php from 'highlight.js/lib/languages/php';
import python from 'highlight.js/lib/languages/python';
import ruby from 'highlight.js/lib/languages/ruby';
import rust from 'highlight.js/lib/languages/rust';
import shell from 'highlight.js/lib/languages/shell';
import sql from 'highlight.js/lib/languages/sql';
import typescript from 'highlight.js/lib/languages/typescript';
import xml from 'highlight.js/lib/languages/xml';
import yaml from 'highlight.js/lib/languages/yaml';

const LANGUAGES = {
  ...{ bash, c, cpp, csharp, css, diff, dockerfile, go, ini, java, javascript },
  ...{ json, kotlin, php, python, ruby, rust, shell, sql, typescript, xml, yaml },
};
for (const [name, grammar] of Object.entries(LANGUAGES)) hljs.registerLanguage(name, grammar);

const ESCAPED: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', '#x27': "'" };

export interface CodePart {
  readonly text: string;
  /** The classes that highlight.js gives to the part, such as `hljs-keyword`; undefined for plain code. */
  readonly kind: string | undefined;
}

/**
 * Splits code into highlighted parts, or returns undefined for an unknown language. highlight.js produces HTML, which is
 * converted back to plain text with class names, so that untrusted text is never rendered as markup.
 */
export function codeParts(text: string, language: string): readonly CodePart[] | undefined {
  if (!hljs.getLanguage(language)) return undefined;
  const open: string[] = [];
  const parts: CodePart[] = [];
  const html = hljs.highlight(text, { language }).value;
  for (const [, kind, part] of html.matchAll(/<span class="([^"]*)">|<\/span>|([^<]+)/g)) {
    if (part) parts.push({ kind: open.at(-1), text: part.replace(/&([#\w]+);/g, (all, name) => ESCAPED[name] ?? all) });
    else if (kind === undefined) open.pop();
    else open.push(kind);
  }
  return parts;
}
