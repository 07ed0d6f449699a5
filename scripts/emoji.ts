/**
 * Writes src/generated/emoji-names.ts: the short names of emoji. The package that has them takes 49 MB, so it is no dependency.
 *   npm pack emojibase-data && tar xzf emojibase-data-*.tgz
 *   node -r ts-node/register/transpile-only scripts/emoji.ts package > src/generated/emoji-names.ts
 */
import { readFileSync } from 'node:fs';
import path from 'node:path';

const ROW_CHARS = 116;
/** Slack's names come last, so they win where GitHub means another emoji. */
const LISTS = ['github', 'iamcal'];
/** Slack has a picture of its own for this one, so no list has it. */
const SIMPLE_SMILE = ['simple_smile', '🙂'] as const;

const folder = process.argv[2] ?? 'package';
const read = (file: string) => JSON.parse(readFileSync(path.join(folder, file), 'utf8'));

/** @param codes hexadecimal, with hyphens between them */
function emojiOf(codes: string): string {
  const emoji = String.fromCodePoint(...codes.split('-').map((code) => Number.parseInt(code, 16)));
  // Without the selector, a heart is drawn like a letter.
  return /^\P{Emoji_Presentation}$/u.test(emoji) ? `${emoji}\ufe0f` : emoji;
}

const table = new Map<string, string>([SIMPLE_SMILE]);
for (const list of LISTS) {
  const names: Readonly<Record<string, string | readonly string[]>> = read(`en/shortcodes/${list}.json`);
  for (const [codes, all] of Object.entries(names)) for (const name of [all].flat()) table.set(name, emojiOf(codes));
}

const rows: string[] = [];
for (const word of [...table].map((pair) => pair.join(' ')).sort()) {
  const last = rows.at(-1);
  if (last !== undefined && last.length + word.length + 1 <= ROW_CHARS) rows[rows.length - 1] = `${last} ${word}`;
  else rows.push(word);
}

process.stdout.write(`/** Slack's and GitHub's short names, each before its emoji. Made by scripts/emoji.ts from emojibase-data ${read('package.json').version} (MIT). */
export const EMOJI_NAMES = \`
${rows.join('\n')}
\`;
`);
