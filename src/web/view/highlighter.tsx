/** Syntax highlighting for code blocks. */

import { useMemo } from 'preact/hooks';
import { codeParts } from '../../client/text/syntax';

export function Highlighted({ text, language }: { text: string; language: string }) {
  const parts = useMemo(() => codeParts(text, language), [text, language]);
  return parts?.map((part) => <span class={part.kind}>{part.text}</span>) ?? text;
}
