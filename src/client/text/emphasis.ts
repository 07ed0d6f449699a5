/**
 * Decides which `*`, `_` and `~~` may begin or end Markdown emphasis. They do so only around words, so that pasted
 * wildcards, pointers and identifiers are shown unchanged (ADR 38). Pure.
 */
import { withoutCode } from './code';

/** What separates words: a space, an emoji, or a character of a script such as Chinese, which has no spaces. */
const GAP = String.raw`[^!-~\p{Cased}]`;
/** The first or last character of a word. Mentions and links are delimited by control characters while they are parsed. */
const WORD = String.raw`(?:[a-zA-Z\d\x60]|[^ -~])`;
const pattern = (source: string) => new RegExp(source, 'uy');

/**
 * Matches a single `*` or `_` that may open emphasis: directly before a word or link, but not in a pointer such as
 * `(*name)` or an identifier such as `_STDIO_H_`.
 */
const OPENS_SINGLE = pattern(
  String.raw`(?<=(?:^|${GAP})[([]?(?:\*\*|~~|_){0,2})(?:\*|_(?!\w{1,64}_\w)(?:\*\*)?)(?:~~)?(?:[@#(]?${WORD}(?!\w{0,64}\)(?!\*|_))|\[[^\]]{1,200}\]\()`,
);
/** Matches a single `*` or `_` that may close emphasis: after a word or sentence, and followed only by punctuation. */
const CLOSES_SINGLE = pattern(
  String.raw`(?<=(?:${WORD}|[)%])[.!?:]{0,3}(?:\*\*|~~){0,2})[*_](?=[.,;:!?)*_~]{0,6}(?:$|${GAP}|\]\())`,
);
/**
 * Matches `**` or `~~` that may open emphasis. These are rare in shell commands, so they are accepted anywhere except
 * inside a word, a path or a formula, or in a compiler's `~~~^` underline.
 */
const OPENS_DOUBLE = pattern(
  String.raw`(?:(?<=^|${GAP})|(?<![a-zA-Z\d/\\.)\]])(?=[*~]+[-_@#$([]{0,3}${WORD}))(?:\*{2,3}(?![*/])|~~(?![~^]))`,
);
/** Patterns that indicate that a line is a shell command or code. */
const COMMAND_PARTS = [
  // An option, an assignment, or a pattern in a shell's `case`.
  /(?:^|\s)--?[a-z]| = |^\s*\(?\*\S+\*\)/,
  // A prompt, or a common command that takes wildcards.
  /^\s*(?:[$%]|sudo|rm|ls|cp|mv|cat|du|grep|git|case|chmod|chown|apt|dnf|yum|scp|rsync|tar|xargs) /,
  // A list of commands, a loop, or a pipe into a common filter.
  / && |; do |\| (?:grep|xargs) /,
];

/** Whether a line looks like a shell command or code. There, `*word*` is probably a wildcard and `_word_` an identifier, not emphasis. */
export function isLikeCommand(line: string): boolean {
  const prose = withoutCode(line);
  return COMMAND_PARTS.some((part) => part.test(prose));
}

/**
 * Whether the `length` identical marks, such as `**`, at offset `at` of a line may open or close emphasis.
 * @param isCommand whether the line looks like a shell command or code (`isLikeCommand`)
 */
export function rolesOfMarks(line: string, at: number, length: number, isCommand: boolean) {
  const matches = (test: RegExp) => {
    test.lastIndex = at;
    return test.test(line);
  };
  if (length > 1) return { opens: matches(OPENS_DOUBLE), closes: line[at] !== '_' };
  return { opens: !isCommand && matches(OPENS_SINGLE), closes: matches(CLOSES_SINGLE) };
}
