/**
 * Finds the Markdown headings and tables in a message. Pasted scripts and configuration files also contain `#` and `|`,
 * so the rules are stricter than standard Markdown's. Pure.
 */

/**
 * Captures the `#` marks and the text of a heading. Lines that end in `.` or `#` do not match, because they are more
 * likely comments in pasted code.
 */
const HEADING = /^(#{1,6}) +([^#=\s-].{0,120})(?<![#. ]) *$/;
/** Matches a comment or a root prompt, but not `#room` or `#12`. */
const COMMENT = /^\s*#(?![\p{L}\p{N}])/u;
/** Matches a line of a program: an assignment, an indented statement, or the start of a block. */
const STATEMENT = /^[\w.]+ ?=|^(?:\t| {4})\s*[\w.]+(?:\(| = )|[{(]$/;
/**
 * Matches a line that indicates a Markdown document: a task, or a heading of level 2 or more. The heading may not start
 * in lower case, because `git status` prints `## main`.
 */
const OF_DOCUMENT = /^[-*] \[[ xX]\] |^#{2,6} [^\p{Ll}]/u;
/** Matches the line below a table's header, such as `| --- | ---: |`. */
const TABLE_RULE = /^(?=.*\|)\|?(?: *:?-+:? *(?:\||$)){2,}$/;
/** Max length of a table's column heading, because a narrow terminal repeats the heading for each row. */
const MAX_NAME_UNITS = 100;

/** A part of a paragraph: a heading, ordinary text or a table. `heading` is the heading's level, from 1. */
export type Section =
  | { readonly text: string; readonly heading?: number }
  | { readonly rows: readonly (readonly string[])[]; readonly isRight: readonly boolean[] };

/**
 * Whether the lines of a message that begin with `#` are headings. Either all of them are, or none: one line that looks
 * like a code comment or a statement shows that the text is pasted code. A line with a single `#` is a heading only if
 * the message also has lower-level headings, a table or a task list.
 * @param lines the lines of the message, without its code blocks
 */
export function hasHeadings(lines: readonly string[]): boolean {
  const levels = lines.map((line) => HEADING.exec(line)?.[1]?.length);
  const isHeading = (level: number | undefined, at: number) =>
    level !== undefined && level !== levels[at + 1] && (level > 1 || at === 0 || lines[at + 1] === '');
  const isPasted = lines.some((line, at) => (COMMENT.test(line) ? !isHeading(levels[at], at) : STATEMENT.test(line)));
  return !isPasted && lines.some((line) => OF_DOCUMENT.test(line) || isTableRule(line));
}

/** Splits a paragraph into headings, tables and the text between them. A row with more or fewer cells ends a table. */
export function sectionsOf(paragraph: string, withHeadings: boolean): readonly Section[] {
  const lines = paragraph.split('\n');
  const sections: Section[] = [];
  let text: string[] = [];
  const endText = () => {
    if (text.length > 0) sections.push({ text: text.join('\n') });
    text = [];
  };
  for (let at = 0; at < lines.length; at += 1) {
    const line = lines[at] ?? '';
    const next = lines[at + 1] ?? '';
    const [, marks, words = ''] = (withHeadings && HEADING.exec(line)) || [];
    const rules = isTableRule(next) ? cellsOf(next) : undefined;
    if (marks) {
      endText();
      sections.push({ text: words, heading: marks.length });
    } else if (
      rules?.length === cellsOf(line).length &&
      cellsOf(line).every(({ length }) => length <= MAX_NAME_UNITS)
    ) {
      endText();
      const rows = [cellsOf(line)];
      for (at += 1; cellsOf(lines[at + 1] ?? '').length === rules.length; at += 1)
        rows.push(cellsOf(lines[at + 1] ?? ''));
      sections.push({ rows, isRight: rules.map((rule) => /^-+:$/.test(rule)) });
    } else text.push(line);
  }
  endText();
  return sections;
}

function isTableRule(line: string): boolean {
  return TABLE_RULE.test(line.trim());
}

/** Splits a row at each `|`, except at `\|`, which is a `|` inside a cell. */
function cellsOf(line: string): readonly string[] {
  const cells = line
    .trim()
    .replace(/^\||(?<!\\)\|$/g, '')
    .split(/(?<!\\)\|/);
  return cells.map((cell) => cell.trim().replaceAll('\\|', '|'));
}
