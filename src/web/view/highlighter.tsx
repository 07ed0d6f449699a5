/** Syntax highlighting for code blocks, with highlight.js. */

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
import type { ComponentChildren } from 'preact';
import { useMemo } from 'preact/hooks';

const LANGUAGES = {
  ...{ bash, c, cpp, csharp, css, diff, dockerfile, go, ini, java, javascript },
  ...{ json, kotlin, php, python, ruby, rust, shell, sql, typescript, xml, yaml },
};
for (const [name, grammar] of Object.entries(LANGUAGES)) hljs.registerLanguage(name, grammar);

const ESCAPED: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', '#x27': "'" };

export function Highlighted({ text, language }: { text: string; language: string }) {
  return useMemo(() => highlighted(text, language), [text, language]);
}

/** Converts the HTML from highlight.js into Preact nodes, so that the browser never parses untrusted text as markup. */
function highlighted(text: string, language: string): ComponentChildren {
  if (!hljs.getLanguage(language)) return text;
  const open: string[] = [];
  const parts = hljs.highlight(text, { language }).value.matchAll(/<span class="([^"]*)">|<\/span>|([^<]+)/g);
  return Array.from(parts, ([, style, escaped], at) => {
    if (escaped === undefined) return void (style === undefined ? open.pop() : open.push(style));
    return (
      <span key={at} class={open.at(-1)}>
        {escaped.replace(/&([#\w]+);/g, (all, name) => ESCAPED[name] ?? all)}
      </span>
    );
  });
}
