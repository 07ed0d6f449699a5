/** Turns the output of a failed job into the text of its card. Pure. */

import { maxCardBytes } from '../../chat/values/cards';
import { inert } from './inert';
import { cleanText } from './literal';

/** The share of a card's text that the output may fill. The servers allow half, and escaping makes it longer. */
const OUTPUT_SHARE = 0.25;

/** Returns the last lines of an output, where a job usually says what went wrong. Bytes that are not UTF-8 are replaced. */
export function endOfOutput(body: Buffer, textBytes: number): string {
  const start = Math.max(0, body.length - Math.floor(OUTPUT_SHARE * maxCardBytes({ textBytes })));
  const end = cleanText(body.toString('utf8', start));
  return inert(start > 0 ? `…${end.replace(/^.*(?=\n)/, '')}` : end);
}
