/**
 * Generates the short names and groups of emoji in src/lib/generated. Their source takes 49 MB, so it is not a dependency:
 *   npm pack emojibase-data && tar xzf emojibase-data-*.tgz
 *   node -r ts-node/register/transpile-only scripts/emoji.ts package
 */
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';

const ROW_CHARS = 116;
/** The lists of short names to merge. Slack's (`iamcal`) comes last, so that it wins where GitHub's differs. */
const LISTS = ['github', 'iamcal'];
/** Slack's `:simple_smile:` is a custom picture that is in neither list, so it is added here. */
const SIMPLE_SMILE = ['simple_smile', '🙂'] as const;

/**
 * The names of Unicode's emoji groups, by number. Group 2 is left out, as it has only components such as skin tones.
 */
const GROUPS = ['Smileys', 'People', '', 'Nature', 'Food', 'Places', 'Activities', 'Objects', 'Symbols', 'Flags'];
/** The newest emoji version that the picker offers, because many devices cannot draw later emoji yet. */
const LATEST_VERSION = 15;

const write = (file: string, text: string) => writeFileSync(path.join(__dirname, '../src/lib/generated', file), text);
const folder = process.argv[2] ?? 'package';
const read = (file: string) => JSON.parse(readFileSync(path.join(folder, file), 'utf8'));

/** Builds an emoji from its code points, given in hexadecimal and separated by hyphens. */
function emojiOf(codes: string): string {
  const emoji = String.fromCodePoint(...codes.split('-').map((code) => Number.parseInt(code, 16)));
  // Add the emoji variation selector where needed. Without it, a symbol such as the heart is drawn as plain text.
  return /^\P{Emoji_Presentation}$/u.test(emoji) ? `${emoji}\ufe0f` : emoji;
}

const table = new Map<string, string>([SIMPLE_SMILE]);
for (const list of LISTS) {
  const names: Readonly<Record<string, string | readonly string[]>> = read(`en/shortcodes/${list}.json`);
  for (const [codes, all] of Object.entries(names)) for (const name of [all].flat()) table.set(name, emojiOf(codes));
}

function inRows(words: readonly string[]): string {
  const rows: string[] = [];
  for (const word of words) {
    const last = rows.at(-1);
    if (last !== undefined && last.length + word.length + 1 <= ROW_CHARS) rows[rows.length - 1] = `${last} ${word}`;
    else rows.push(word);
  }
  return `\`\n${rows.join('\n')}\n\``;
}

const made = `Made by scripts/emoji.ts from emojibase-data ${read('package.json').version} (MIT).`;
write(
  'emoji-names.ts',
  `/** Slack's and GitHub's short names, each before its emoji. ${made} */
export const EMOJI_NAMES = ${inRows([...table].map((pair) => pair.join(' ')).sort())};
`,
);

const shortestFirst = [...table.keys()].sort().sort((a, b) => a.length - b.length);
const preferred = Object.values<string | string[]>(read('en/shortcodes/iamcal.json'))
  .map((names) => [names].flat()[0] as string)
  .filter((name) => name !== shortestFirst.find((other) => table.get(other) === table.get(name)));
write(
  'slack-emoji-names.ts',
  `/** The names that Slack reports for emoji, where that is not their shortest name. ${made} */
export const SLACK_EMOJI_NAMES = ${inRows(preferred.sort())};
`,
);

const named = new Set(table.values());
const all: readonly { hexcode: string; group?: number; order: number; version: number }[] = read('en/data.json');
const groups = GROUPS.flatMap((name, number) => {
  const members = all.filter(({ group, version }) => group === number && version <= LATEST_VERSION);
  const emoji = members.sort((a, b) => a.order - b.order).map(({ hexcode }) => emojiOf(hexcode));
  return name === '' ? [] : `  ${name}: ${inRows(emoji.filter((one) => named.has(one)))},\n`;
});
write(
  'emoji-groups.ts',
  `/** Emoji in the groups and the order of Unicode. ${made} */
export const EMOJI_GROUPS = {
${groups.join('')}};
`,
);
