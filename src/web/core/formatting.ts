/** Writes Markdown for the user: emphasis by keyboard, and the links of pasted rich text. Pure. */

export interface Replacement {
  readonly from: number;
  readonly to: number;
  readonly text: string;
  /** The cursor's offset in the new text. Without it, the new text is selected. */
  readonly cursor?: number;
}

/** Turns bold (`**`) or italic (`*`) on or off for a selection, or else for what the user types next. */
export function toggleEmphasis(draft: string, start: number, end: number, mark: string): Replacement {
  let from = start;
  let to = end;
  const closing = from === to && /[^\s*](\s*|\*+)$/.test(draft.slice(0, to)) && /^\**/.exec(draft.slice(to))?.[0];
  if (closing === mark || closing === '***') {
    // Markdown ignores a closing mark after a space.
    from = draft.slice(0, to).trimEnd().length;
    const text = mark + draft.slice(from, to);
    return { from, to: to + mark.length, text, cursor: text.length };
  }
  // Extend the range to whole words, including their existing marks, because emphasis cannot start inside a word.
  const isInWord = (at: number) => /[\w\p{sc=Latin}*@#]/u.test(draft[at] ?? '');
  while (isInWord(from - 1) && (start === end || isInWord(from))) from -= 1;
  while (isInWord(to) && (start === end || isInWord(to - 1))) to += 1;
  const toggle = (line: string) => {
    const [, before, stars = '', words = ''] = /^((?:[>*-] |\d+\. )?)(\*{0,3})(.*)\2$/.exec(line) ?? [];
    const isOn = stars.length === 3 || stars === mark;
    const marks = isOn ? stars.slice(mark.length) : stars + mark;
    return before + marks + words + marks;
  };
  const text = from === to ? mark + mark : draft.slice(from, to).replace(/\S(.*\S)?/g, toggle);
  return { from, to, text, ...(start === end && { cursor: start - from + (text.length - (to - from)) / 2 }) };
}

/** A piece of rich text, with its address if it is a link. */
export type Part = readonly [text: string, address?: string];

/**
 * Inserts the links of pasted rich text into its plain-text form, as Markdown links.
 * @param parts all parts of the rich text in order, not only its links, because a link's label may also occur as
 * ordinary text
 */
export function withAddresses(plain: string, parts: readonly Part[]): string {
  const searched = plain.replace(/\s/g, ' ');
  let result = '';
  let done = 0;
  for (const [text, address = ''] of parts) {
    const label = text.trim().replace(/\s+/g, ' ');
    const at = searched.indexOf(label, done);
    if (at < 0 || label === '') continue;
    const hasLabel = /^(https?|mailto):/.test(address) && ![label, `${label}/`, `mailto:${label}`].includes(address);
    const link = `[${label}](${address.replaceAll('(', '%28').replaceAll(')', '%29')})`;
    result += hasLabel ? plain.slice(done, at) + link : plain.slice(done, at + label.length);
    done = at + label.length;
  }
  return result + plain.slice(done);
}
