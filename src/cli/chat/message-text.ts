import { isLongerThan, utf8Length } from '../../chat/values/text';
import { asCodeBlock } from '../../client/text/code';
import { sanitizeWithTabs } from '../../client/text/sanitize';

/** The marker that replaces the start of an input that is too long for one message. */
const CUT = '[the start was left out]';

/**
 * Converts a program's output to message text: strips colours, and keeps only the final state of a progress line that uses
 * carriage returns. Text over the byte limit is truncated at the start, because errors are usually at the end.
 */
export function messageOf(printed: string, isCode: boolean, maxBytes: number): string {
  const lines = printed
    .split('\n')
    .map((line) => sanitizeWithTabs(line.split('\r').findLast((part) => part !== '') ?? ''));
  const whole = lines.join('\n').replace(/\n$/, '');
  const framed = (text: string) => (isCode ? asCodeBlock(text) : text);
  if (!isLongerThan(framed(whole), maxBytes)) return framed(whole);
  let end = whole.slice(-maxBytes);
  const cut = () => `${CUT}\n${framed(end.toWellFormed())}`;
  while (end !== '' && isLongerThan(cut(), maxBytes)) end = end.slice(Math.ceil((utf8Length(cut()) - maxBytes) / 3));
  // Start at a line boundary, unless that would drop more than a quarter of the text.
  end = end.slice(end.slice(0, end.length / 4).indexOf('\n') + 1);
  return cut();
}
