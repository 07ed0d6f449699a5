/** Where a text has code. This needs no parser, and so costs nothing for the many lines that are never drawn. */

import { splitAtCode } from '../../chat/mentions';

export function hasCodeBlock(text: string): boolean {
  return text.includes('```') && text.includes('\n');
}

/** Whether a draft ends within a block of code. Then Enter begins another line. */
export function isInCodeBlock(draft: string): boolean {
  const last = splitAtCode(draft).slice(-2);
  const [, fence] = /^(`{3,4})/.exec(last[0] ?? '') ?? [];
  return last.length === 2 && fence !== undefined && !last[0]?.slice(fence.length).endsWith(fence);
}

/** A text as a block of code. Its fence is longer than any within it. */
export function asCodeBlock(text: string): string {
  const longest = (text.match(/`+/g) ?? []).reduce((max, { length }) => Math.max(max, length), 2);
  const fence = '`'.repeat(longest + 1);
  return `${fence}\n${text}\n${fence}`;
}
