/** The Web Worker that does syntax highlighting. The page terminates it if a code block takes too long. */

import { codeParts } from '../client/text/syntax';

self.onmessage = ({ data: { text, language } }: MessageEvent<{ text: string; language: string }>) => {
  // Compile the grammar before reporting the start, so that loading and compiling do not count against the time limit.
  codeParts('', language);
  postMessage('began');
  postMessage(codeParts(text, language));
};
