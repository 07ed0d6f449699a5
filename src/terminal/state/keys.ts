/** Types for key presses and mouse events, and the Emacs-style key names that the key bindings use. */

/** A key press. Letters, digits and special keys have a name. */
export interface Key {
  readonly name?: string;
  readonly sequence?: string;
  readonly ctrl?: boolean;
  readonly meta?: boolean;
  readonly shift?: boolean;
}

/** A mouse event. `drag` is an attempt to select text. Row and column count from 0. */
export interface Mouse {
  readonly type: 'click' | 'drag' | 'wheel-up' | 'wheel-down';
  readonly row: number;
  readonly column: number;
}

/** The byte that Ctrl-_ sends, and in many terminals Ctrl-/ too. */
const CTRL_UNDERSCORE = '\u001f';

/** The key's name with `C-` for Ctrl and `M-` for Alt: `C-a`, `M-b`, `C-left`, `up`; '' for a key that only types. */
export function chordOf({ name, sequence = '', ctrl, meta }: Key): string {
  if (sequence === CTRL_UNDERSCORE) return 'C-_';
  if (name === 'escape') return name;
  // A line feed is named `enter`, and a carriage return `return`. Both are the Enter key.
  const bare = name === 'enter' ? 'return' : (name ?? (meta ? sequence.slice(1) : ''));
  return bare === '' ? '' : `${ctrl ? 'C-' : ''}${meta ? 'M-' : ''}${bare}`;
}

/**
 * Translates the key that is pressed after Ctrl-X. This prefix is for terminals that lack function keys or Alt: after it, the digits 1 to 9
 * mean F1 to F9, 0 means F12, and any other key acts as if Alt were held.
 */
export function afterPrefix(key: Key): Key {
  const { sequence = '' } = key;
  if (/^\d$/.test(sequence)) return { name: sequence === '0' ? 'f12' : `f${sequence}` };
  return { ...key, sequence: `\u001b${sequence}`, meta: true };
}

/** The text that a key types; '' for control characters and escape sequences. */
export function typedBy({ sequence = '', ctrl, meta }: Key): string {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: control characters are what it keeps out
  return ctrl || meta || /[\u0000-\u001f\u007f-\u009f]/.test(sequence) ? '' : sequence;
}
