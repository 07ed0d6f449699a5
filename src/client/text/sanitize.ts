/** Sanitizes untrusted text for a terminal, so that it cannot move the cursor, change colours or reorder a line. */

/**
 * Matches terminal escape sequences: control strings (OSC, DCS, PM, APC, SOS) up to their terminator or the end of the line,
 * CSI sequences such as colours and cursor moves, and all other sequences that start with ESC.
 */
const SEQUENCES =
  // biome-ignore lint/suspicious/noControlCharactersInRegex: escape sequences are what it removes
  /(?:\u001b[\]PX^_]|[\u009d\u0090\u0098\u009e\u009f])[^\u0007\u001b\u009c\n]*(?:\u0007|\u001b\\|\u009c)?|(?:\u001b\[|\u009b)[0-?]*[ -/]*[@-~]?|\u001b[ -/]*[0-~]?/g;
/** Control characters except the tab and the line break, controls of writing direction, and invisible characters. */
const CONTROLS =
  // biome-ignore lint/suspicious/noControlCharactersInRegex: control characters are what it removes
  /[\u0000-\u0008\u000b-\u001f\u007f-\u009f\u061c\u200e\u200f\u202a-\u202e\u2066-\u2069\u2028\u2029\ufeff\ufff9-\ufffb]/g;

const TAB_STOP = 4;

/** Removes escape sequences, control characters and lone surrogates. Line breaks and tabs stay. */
export function sanitizeWithTabs(text: string): string {
  return text.toWellFormed().replace(SEQUENCES, '').replace(CONTROLS, '');
}

/** Sanitizes a text, and also expands each tab to spaces up to the next tab stop. */
export function sanitize(text: string): string {
  const harmless = sanitizeWithTabs(text);
  if (!harmless.includes('\t')) return harmless;
  const filled = (part: string) => part + ' '.repeat(TAB_STOP - (part.length % TAB_STOP));
  return harmless.replace(/[^\t\n]*\t?/g, (part) => (part.endsWith('\t') ? filled(part.slice(0, -1)) : part));
}

/** Sanitizes a text and puts it on one line: line breaks become ⏎. */
export function sanitizeLine(text: string): string {
  return sanitize(text).replaceAll('\n', ' ⏎ ');
}
