/** Detects code blocks without the Markdown parser, so that the many messages that are never rendered stay cheap. */

import { splitAtCode } from '../../chat/values/mentions';

/** Code longer than this is not highlighted, because some grammars take superlinear time. In UTF-16 units. */
export const MAX_HIGHLIGHTED = 5000;

export function hasCodeBlock(text: string): boolean {
  return text.includes('```') && text.includes('\n');
}

/** Replaces each code block and each piece of inline code with one backtick. */
export function withoutCode(text: string): string {
  const parts = splitAtCode(text).map((part, at) => (at % 2 === 0 ? part : '`'));
  return parts.join('');
}

/** Whether a draft ends inside an unclosed code block. If so, Enter inserts a line break instead of posting. */
export function isInCodeBlock(draft: string): boolean {
  const last = splitAtCode(draft).slice(-2);
  const [, fence] = /^(`{3,4})/.exec(last[0] ?? '') ?? [];
  return last.length === 2 && fence !== undefined && !last[0]?.slice(fence.length).endsWith(fence);
}

/** Wraps a text in a code block, with a fence that is longer than any run of backticks in the text. */
export function asCodeBlock(text: string): string {
  const longest = (text.match(/`+/g) ?? []).reduce((max, { length }) => Math.max(max, length), 2);
  const fence = '`'.repeat(longest + 1);
  return `${fence}\n${text}\n${fence}`;
}
