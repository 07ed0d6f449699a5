/** Every colour of the window is readable on the backgrounds that its theme is for, by the contrast ratio of WCAG 2. */
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import type { ThemeName } from '../../../src/config/preferences';
import { BADGES, PALETTES, SGR, statusStyle } from '../../../src/terminal/view/style';

/** The default 16-colour palettes of common terminals. */
const SIXTEEN = Object.entries({
  xterm:
    '000000 cd0000 00cd00 cdcd00 0000ee cd00cd 00cdcd e5e5e5 7f7f7f ff0000 00ff00 ffff00 5c5cff ff00ff 00ffff ffffff',
  tango:
    '2e3436 cc0000 4e9a06 c4a000 3465a4 75507b 06989a d3d7cf 555753 ef2929 8ae234 fce94f 729fcf ad7fa8 34e2e2 eeeeec',
  kitty:
    '000000 cc0403 19cb00 cecb00 0d73cc cb1ed1 0dcdcd dddddd 767676 f2201f 23fd00 fffd00 1a8fff fd28ff 14ffff ffffff',
});
/** Black and white, and the backgrounds of One Dark and Solarized. */
const DARK = ['000000', '282c34', '002b36'];
const LIGHT = ['ffffff', 'fdf6e3'];

function rgbOf(hex: string): readonly number[] {
  return [0, 2, 4].map((at) => Number.parseInt(hex.slice(at, at + 2), 16));
}

/** The colour that an escape sequence gives to the text (`base` 30) or to its background (40). */
function colourIn(sgr: string, sixteen: string, base = 30): readonly number[] {
  const codes = (sgr.match(/\d+/g) ?? []).map(Number);
  const [first, , indexed = 0] = codes;
  if (first === 38 && indexed >= 232) return Array(3).fill(8 + 10 * (indexed - 232));
  if (first === 38)
    return [36, 6, 1].map((unit) => [0, 95, 135, 175, 215, 255][Math.floor((indexed - 16) / unit) % 6] ?? 0);
  const code = codes.find((one) => (one % 60) - (one % 10) === base) ?? Number.NaN;
  return rgbOf(sixteen.split(' ')[(code % 10) + (code > 60 ? 8 : 0)] as string);
}

function contrast(...colours: readonly (readonly number[])[]): number {
  const linear = (part = 0) => (part <= 10 ? part / 255 / 12.92 : ((part / 255 + 0.055) / 1.055) ** 2.4);
  const lights = colours.map(([r, g, b]) => 0.2126 * linear(r) + 0.7152 * linear(g) + 0.0722 * linear(b) + 0.05);
  return Math.max(...lights) / Math.min(...lights);
}

function unreadable(styles: readonly string[], backgrounds: readonly string[], least: number): readonly string[] {
  return SIXTEEN.flatMap(([terminal, sixteen]) =>
    styles.flatMap((sgr) =>
      backgrounds
        .filter((background) => contrast(colourIn(sgr, sixteen), rgbOf(background)) < least)
        .map((background) => `${sgr.slice(2)} on ${background} in ${terminal}`),
    ),
  );
}

// For each theme: the backgrounds that it is meant for, and the lowest acceptable contrast ratio. Some ratios are below WCAG's 4.5, because
// no colour reaches 4.5 on both dark and light backgrounds, and because the terminal chooses its 16 basic colours itself.
const REQUIRED: Readonly<Record<Exclude<ThemeName, 'none'>, readonly [readonly string[], number]>> = {
  dark: [DARK, 4.5],
  light: [LIGHT, 4.5],
  auto: [[...DARK, ...LIGHT], 3],
  '16': [['000000'], 3],
  '16-light': [LIGHT, 3],
};

test.each(Object.entries(REQUIRED))('all hues and nick colours of the theme %s are readable', (theme, [on, least]) => {
  const styles = Object.values(PALETTES[theme as ThemeName]).flat();
  expect(unreadable(styles.filter(Boolean), on, least)).toEqual([]);
});

test('the theme "none" uses no colour', () => {
  expect(Object.values(PALETTES.none).flat().join('')).toBe('');
});

test('the red of errors is readable on black and on light backgrounds', () => {
  expect(unreadable([SGR.red], ['000000', ...LIGHT], 3)).toEqual([]);
});

test.each(SIXTEEN)('the text of badges and banners is readable on their own backgrounds in %s', (_, sixteen) => {
  for (const sgr of [SGR.loud, ...Object.values(BADGES)].filter((one) => one !== SGR.reverse))
    expect(contrast(colourIn(sgr, sixteen), colourIn(sgr, sixteen, 40))).toBeGreaterThan(3);
});

test.each(['auto', 'dark', 'light'] as const)('the status line of the theme %s is readable', (theme) => {
  const [text = '', bar = ''] = statusStyle(theme).split('m');
  expect(contrast(colourIn(text, ''), colourIn(bar.replace('[48', '[38'), ''))).toBeGreaterThan(4.5);
});

test('no other source file of the terminal window defines a colour, which these contrast tests would miss', () => {
  const folder = path.join(__dirname, '../../../src/terminal');
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.ts'));
  const hasColour = (name: string) =>
    /u001b\[(\d+;)*([349]\d|10\d)[;m]/.test(readFileSync(path.join(folder, name), 'utf8'));
  expect(files.filter(hasColour)).toEqual([path.join('view', 'style.ts')]);
});
