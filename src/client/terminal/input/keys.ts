/** Names of keys, and the list of keys that F1 shows. */

import type { HelpRow } from '../../commands/input';
import { MESSAGE_COMMANDS } from '../../commands/table';

/** A key press as Node's readline reports it. */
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

/** The byte that Ctrl-_ sends, and in many terminals Ctrl-/ too. Node's key decoder has no name for it. */
const CTRL_UNDERSCORE = '\u001f';

/** The key's name with `C-` for Ctrl and `M-` for Alt: `C-a`, `M-b`, `C-left`, `up`; '' for a key that only types. */
export function chordOf({ name, sequence = '', ctrl, meta }: Key): string {
  if (sequence === CTRL_UNDERSCORE) return 'C-_';
  // Node's key decoder reports a lone Escape with `meta` set, so ignore the modifiers.
  if (name === 'escape') return name;
  const bare = name ?? (meta ? sequence.slice(1) : '');
  return bare === '' ? '' : `${ctrl ? 'C-' : ''}${meta ? 'M-' : ''}${bare}`;
}

/** The text that a key types; '' for control characters and escape sequences. */
export function typedBy({ sequence = '', ctrl, meta }: Key): string {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: control characters are what it keeps out
  return ctrl || meta || /[\u0000-\u001f\u007f-\u009f]/.test(sequence) ? '' : sequence;
}

export const KEYS: readonly HelpRow[] = [
  ['F1', 'this help'],
  ['F2', 'the servers, and how many may fail'],
  ['F3', 'only the messages, without panes and marks, to select and copy them'],
  ['F4', 'your inbox: mentions and unread conversations'],
  ['mouse', 'after /set mouse on: scroll, show a room, open a link; Shift selects text'],
  ['Tab Shift-Tab', 'complete a command, nick, room or :emoji:'],
  ['PgUp PgDn', 'scroll; earlier messages are loaded on the way'],
  ['Alt-Home Alt-End', 'go to the first loaded message, to the end'],
  ['Shift-Up Shift-Down', 'pick a message for /why and the like; also with Ctrl. Esc picks none'],
  ...MESSAGE_COMMANDS.map(
    ({ key, title, of }): HelpRow => [
      `Alt-${key.toUpperCase()}`,
      `${title.toLowerCase()}: the picked message, or ${of === 'own' ? 'your' : 'the'} last one`,
    ],
  ),
  ['Alt-1…9 Ctrl-N Ctrl-P', 'room 1 to 9, next, previous; Alt-J 12 is room 12'],
  ['Alt-G', 'join the room that you were invited to'],
  ['Alt-/', 'the room that you saw before'],
  ['Alt-T', 'what stands before messages: time, seconds, position'],
  ['Alt-A, Alt-N', 'the next room with unread messages; the first unread message'],
  ['Enter', 'on an empty line: load the missing messages of a gap'],
  ['Up Down', 'edit your last message; move a row, or through what you entered before'],
  ['Ctrl-R Ctrl-S', 'search what you entered before: older, newer'],
  ['Alt-Enter', 'insert a line break; so does Enter after ```'],
  ['Ctrl-X Ctrl-E', 'edit the draft in $VISUAL or $EDITOR'],
  ['Ctrl-A Ctrl-E, Alt-< Alt->', 'go to the start, end of the line; of the draft'],
  ['Ctrl-B Ctrl-F, Alt-B Alt-F', 'go back, forward by a character; by a word'],
  ['Ctrl-H Ctrl-D', 'delete the character before, after the cursor'],
  ['Ctrl-W Alt-D Ctrl-U Ctrl-K', 'cut the word before, after; to the line start, end'],
  ['Ctrl-Y Alt-Y', 'insert what was cut last; what was cut before it'],
  ['Ctrl-_ Alt-_', 'undo, redo; Ctrl-X Ctrl-U undoes, too'],
  ['Ctrl-T, Alt-U Alt-L Alt-C', 'swap characters; make a word UPPER, lower, Capital'],
  ['Ctrl-L', 'redraw the screen'],
  ['Ctrl-Z', 'suspend; fg in the shell brings it back'],
  ['Ctrl-C twice', 'leave; so does Ctrl-D on an empty line'],
];
