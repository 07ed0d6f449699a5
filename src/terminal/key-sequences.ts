/**
 * Decodes the bytes of one key press, in the encodings of xterm, rxvt, the Linux console and kitty. Pure.
 * Node's decoder is not used, because it reports the end of any sequence that it does not know as typed text.
 */
// biome-ignore-all lint/suspicious/noControlCharactersInRegex: escape sequences consist of control characters
import type { Key } from './state/keys';

const ESC = '\u001b';
/** The bits for Shift, Alt and Ctrl. An escape sequence encodes its modifiers as the sum of these bits plus one. */
const SHIFT = 1;
const ALT = 2;
const CTRL = 4;
/** The modifier bits of Caps Lock and Num Lock, which the kitty terminal reports along with a key. */
const LOCKS = 64 | 128;
const LINE_BREAK: Key = { name: 'return', meta: true };

const CONTROL_KEYS = byCode({ return: '\r', enter: '\n', tab: '\t', backspace: '\b \u007f', escape: ESC });
/** The names of special keys, by the final letter of their escape sequence or by the number before its `~`. */
const NAMED_KEYS = byCode({
  ...{ up: 'A', down: 'B', right: 'C', left: 'D' },
  ...{ home: 'H 1 7', end: 'F 4 8', delete: '3', pageup: '5', pagedown: '6' },
  ...{ f1: 'P 11 [A', f2: 'Q 12 [B', f3: 'R 13 [C', f4: 'S 14 [D', f5: '15 [E' },
  ...{ f6: '17', f7: '18', f8: '19', f9: '20', f12: '24', tab: 'Z' },
});
/**
 * The kitty terminal's code for the first key of the numeric keypad. `KEYPAD` lists, in order, the ordinary key that each one stands for.
 */
const FIRST_KEYPAD_CODE = 57399;
const KEYPAD = [...'0123456789./*-+\r=,', ...'D C A B 5~ 6~ H F 2~ 3~'.split(' ').map((end) => `${ESC}[${end}`)];

/** A key with modifiers, from xterm's modifyOtherKeys or from kitty's keyboard protocol. */
const XTERM_KEY = /^\u001b\[27;(?<modifiers>\d+);(?<code>\d{1,6})~$/;
const KITTY_KEY = /^\u001b\[(?<code>\d{1,6})(?::(?<shifted>\d{0,6})(?::(?<latin>\d{1,6}))?)?(?:;(?<modifiers>\d+))?u$/;
/** Matches a key whose escape sequence ends with a letter. `1;1R` is excluded: it is a cursor position report. */
const LETTER_KEY = /^\u001b[[O](?:1;(?!1R)(?<modifiers>\d+))?(?<code>\[?[A-Za-d])$/;
const NUMBER_KEY = /^\u001b\[(?<code>\d+)(?:;(?<modifiers>\d+))?[~$^]$/;

/** Decodes one character or escape sequence. Returns undefined if it is not a key, such as a terminal's report. */
export function keyOf(sequence: string): Key | undefined {
  if (!sequence.startsWith(ESC) || sequence === ESC) return characterKey(sequence);
  // konsole sends this for Shift-Enter. It cannot be the keypad's Enter, because the keypad is in numeric mode.
  if (sequence === `${ESC}OM`) return LINE_BREAK;
  const extended = (XTERM_KEY.exec(sequence) ?? KITTY_KEY.exec(sequence))?.groups;
  if (extended) return extendedKey(extended);
  const named = (LETTER_KEY.exec(sequence) ?? NUMBER_KEY.exec(sequence))?.groups;
  if (named) return namedKey(sequence, named);
  // An ESC before a key stands for Alt.
  const key = /^\u001b(?:.$|\u001b)/su.test(sequence) ? keyOf(sequence.slice(1)) : undefined;
  return key && { ...key, sequence, meta: true };
}

function characterKey(sequence: string): Key {
  const name = CONTROL_KEYS.get(sequence);
  if (name) return { name, sequence };
  const code = sequence.charCodeAt(0);
  if (code >= 1 && code <= 26) return { name: String.fromCharCode(code + 96), sequence, ctrl: true };
  return /^[a-z\d]$/i.test(sequence) ? { name: sequence.toLowerCase(), sequence } : { sequence };
}

function namedKey(sequence: string, { code = '', modifiers = '1' }: Record<string, string>): Key | undefined {
  const name = NAMED_KEYS.get(code.toUpperCase());
  // rxvt encodes modifiers by changing the sequence's last character. For Ctrl with an arrow key, it also changes `[` to `O`.
  if (/^\u001bO[a-d]$|\^$/.test(sequence)) return modified(name ? { name } : undefined, CTRL);
  return modified(name ? { name } : undefined, /[a-dZ$]$/.test(sequence) ? SHIFT : Number(modifiers) - 1);
}

/** Decodes a key that xterm or kitty reports by code point. The result is the same as in a traditional terminal, except for Shift-Enter. */
function extendedKey({ code, shifted, latin, modifiers = '1' }: Record<string, string>): Key | undefined {
  const bits = Number(modifiers) - 1;
  // On a Cyrillic or Greek layout, use the Latin letter of the same physical key, so that shortcuts like Ctrl-C work.
  const point = Number(latin && Number(code) > 0xff ? latin : shifted || code);
  const text = KEYPAD[point - FIRST_KEYPAD_CODE] ?? String.fromCodePoint(point);
  // kitty's other special keys, such as Menu, have private-use code points.
  if (/\p{Co}/u.test(text)) return undefined;
  if (text === '\r' && bits & SHIFT) return LINE_BREAK;
  if (!(bits & CTRL && /^[@-z/-]$/.test(text))) return modified(keyOf(bits & ALT ? ESC + text : text), bits);
  const control = '/-'.includes(text) ? '\u001f' : String.fromCharCode(point & 0x1f);
  return modified(characterKey(control), bits & ~CTRL);
}

/** Adds the modifiers in `bits` to a key. Returns undefined if Super or Hyper is held, which no shortcut uses. */
function modified(key: Key | undefined, bits: number): Key | undefined {
  if (!key || bits & ~(SHIFT | ALT | CTRL | LOCKS)) return undefined;
  return { ...key, shift: !!(bits & SHIFT), meta: !!(bits & ALT), ctrl: key.ctrl || !!(bits & CTRL) };
}

/** Inverts a table from each key's name to its codes, which are separated by spaces. */
function byCode(codes: Readonly<Record<string, string>>): ReadonlyMap<string, string> {
  return new Map(Object.entries(codes).flatMap(([name, all]) => all.split(' ').map((code) => [code, name] as const)));
}
