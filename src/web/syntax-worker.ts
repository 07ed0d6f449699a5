/** Splits code into its syntactic parts on a thread of its own, which the page ends if that takes too long. */

import { codeParts } from '../client/text/syntax';

self.onmessage = ({ data: { text, language } }: MessageEvent<{ text: string; language: string }>) => {
  // Loading this script and compiling a grammar must not count against the time limit.
  codeParts('', language);
  postMessage('began');
  postMessage(codeParts(text, language));
};
