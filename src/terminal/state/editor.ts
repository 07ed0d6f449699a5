/**
 * The line editor for a room's input: its draft, undo stack and input history. Pure: takes a key and returns a new state. The key
 * bindings are those of Emacs, as in shells.
 */
import { sanitizeWithTabs } from '../../client/text/sanitize';
import {
  cutTo,
  type Draft,
  draftOf,
  EMPTY_DRAFT,
  insertText,
  lineEnd,
  lineStart,
  moveCursor,
  placeOf,
  positionAt,
  rowsOfText,
  textOf,
  upperCaseWord,
  wordEnd,
  wordStart,
} from './draft';
import { chordOf, type Key, typedBy } from './keys';

export interface Editor extends Draft {
  readonly lastAction: LastAction;
  /** The undo and redo stacks. The top of each is its last element. */
  readonly undos: readonly Step[];
  readonly redos: readonly Step[];
  /** The input history: the lines that the user has entered, oldest first. */
  readonly history: readonly string[];
  /** The index of the history entry being shown; `history.length` while the draft is shown. */
  readonly historyAt: number;
  /** The user's own draft, stashed while they browse the input history. */
  readonly unsent: string;
}

/** An undo step: a draft, and the index of the history entry that was shown with it. */
export interface Step extends Draft {
  readonly historyAt: number;
}

/** The last editing action. The next key may extend it: consecutive cuts merge, and typed characters form one undo step. */
export type LastAction =
  | { readonly type: 'none' | 'typing' | 'erasing' | 'killing' }
  /** The cursor moved up or down. It tries to stay in `column`, even across shorter rows. */
  | { readonly type: 'vertical-move'; readonly column: number };

/** The result of a key press: the new editor state and the text that was cut last. */
export interface Edited {
  readonly editor: Editor;
  readonly cut: string;
}

const MAX_HISTORY = 500;
const MAX_STEPS = 200;
/** Max total length of the input history, in UTF-16 units. */
const MAX_HISTORY_UNITS = 262_144;
/** Max total length of the drafts on one undo or redo stack, in UTF-16 units. */
const MAX_STEP_UNITS = 262_144;

const NO_ACTION: LastAction = { type: 'none' };

export const EMPTY_EDITOR: Editor = {
  ...EMPTY_DRAFT,
  lastAction: NO_ACTION,
  undos: [],
  redos: [],
  history: [],
  historyAt: 0,
  unsent: '',
};

/** Creates an editor with this draft, and without history or undo steps. */
export function editorWith(draft: string, cursor = draft.length): Editor {
  return draft === '' ? EMPTY_EDITOR : { ...EMPTY_EDITOR, ...draftOf(draft, cursor) };
}

/** The cursor's offset in UTF-16 units. */
export function cursorIn({ before }: Editor): number {
  return before.join('').length;
}

/** Copies a changed draft from the chat model into the editor, as one undo step. */
export function followDraft(editor: Editor, draft: string, cursor: number): Editor {
  if (draft === textOf(editor) && cursor === cursorIn(editor)) return editor;
  return changeDraft(editor, draftOf(draft, cursor));
}

/** The text to save at exit: the user's draft, plus any line that they recalled from the input history and then edited. */
export function unsentIn(editor: Editor): string {
  const { history, historyAt, unsent } = editor;
  if (historyAt === history.length) return textOf(editor);
  const line = textOf(editor);
  return [unsent, line === history[historyAt] ? '' : line].filter(Boolean).join('\n');
}

/** Computes where a key moves or deletes to, as a position in graphemes from the start of the draft. */
type Target = (draft: Draft) => number;

const back: Target = ({ before }) => before.length - 1;
const forward: Target = ({ before }) => before.length + 1;
/** The start or end of the line. If the cursor is already there, one position further, across the line break. */
const toLineStart: Target = (draft) => (lineStart(draft) < draft.before.length ? lineStart(draft) : back(draft));
const toLineEnd: Target = (draft) => (lineEnd(draft) > draft.before.length ? lineEnd(draft) : forward(draft));

const MOVES: ReadonlyMap<string, Target> = keyTable([
  [['left', 'C-b'], back],
  [['right', 'C-f'], forward],
  [['home', 'C-a'], lineStart],
  [['end', 'C-e'], lineEnd],
  [['C-left', 'M-left', 'M-b'], wordStart],
  [['C-right', 'M-right', 'M-f'], wordEnd],
  [['C-home', 'M-<'], () => 0],
  [['C-end', 'M->'], () => Number.POSITIVE_INFINITY],
]);
const ERASURES: ReadonlyMap<string, Target> = keyTable([
  [['backspace', 'C-h'], back],
  [['delete', 'C-d'], forward],
]);
const KILLS: ReadonlyMap<string, Target> = keyTable([
  [['C-w', 'C-backspace', 'M-backspace'], wordStart],
  [['M-d', 'M-delete', 'C-delete'], wordEnd],
  [['C-u'], toLineStart],
  [['C-k'], toLineEnd],
]);
const CHANGES: ReadonlyMap<string, (draft: Draft) => Draft> = keyTable([
  [['M-return'], (draft) => insertText(draft, '\n')],
  [['M-u'], upperCaseWord],
]);

/**
 * Applies an editing key.
 * @param width the input's width in cells
 * @returns undefined if the key is not an editing key
 */
export function edit(editor: Editor, cut: string, key: Key, width: number): Edited | undefined {
  const chord = chordOf(key);
  const killed = KILLS.get(chord);
  if (killed) return kill(editor, cut, killed(editor));
  if (chord === 'C-y') return { editor: changeDraft(editor, insertText(editor, cut)), cut };
  const edited = editWithoutKills(editor, chord, key, width);
  return edited && { editor: edited, cut };
}

function editWithoutKills(editor: Editor, chord: string, key: Key, width: number): Editor | undefined {
  const move = MOVES.get(chord);
  const erasure = ERASURES.get(chord);
  const change = CHANGES.get(chord);
  if (move) return { ...editor, ...moveCursor(editor, move(editor)), lastAction: NO_ACTION };
  if (erasure) return changeDraft(editor, cutTo(editor, erasure(editor)).draft, { type: 'erasing' });
  if (change) return changeDraft(editor, change(editor));
  switch (chord) {
    case 'up':
      return moveVertically(editor, -1, width);
    case 'down':
      return moveVertically(editor, 1, width);
    case 'C-_':
      return restoreStep(editor, 'undos');
    case 'M-_':
      return restoreStep(editor, 'redos');
    default: {
      const text = typedBy(key);
      return text === '' ? undefined : changeDraft(editor, insertText(editor, text), { type: 'typing' });
    }
  }
}

/** Replaces the draft, as one undo step, with the cursor at its end. */
export function replaceDraft(editor: Editor, text: string): Editor {
  return changeDraft(editor, draftOf(text));
}

/** Empties the draft and adds it to the history. */
export function enterLine(editor: Editor): Editor {
  const text = textOf(editor);
  const isKept = text.trim() !== '' && text !== editor.history.at(-1);
  const all = isKept ? [...editor.history, text] : editor.history;
  const history = newest(all, MAX_HISTORY, MAX_HISTORY_UNITS, ({ length }) => length);
  return { ...EMPTY_EDITOR, history, historyAt: history.length };
}

/** Forgets the last editing action, so that the next key is not merged into the same undo step or the same cut text. */
export function endAction(editor: Editor): Editor {
  return editor.lastAction.type === 'none' ? editor : { ...editor, lastAction: NO_ACTION };
}

/** Changes the draft and records an undo step. Consecutive typed characters form one step, and so do consecutive deleted ones. */
function changeDraft(editor: Editor, { before, after }: Draft, action: LastAction = NO_ACTION): Editor {
  const next = { ...editor, before, after, lastAction: action };
  const mayContinue = action.type === 'typing' || action.type === 'erasing';
  // Only the first of consecutive edits records an undo step, so a key that changes no text must not count as the first.
  if (textOf(next) === textOf(editor)) return mayContinue ? { ...next, lastAction: editor.lastAction } : next;
  const isConsecutive = mayContinue && action.type === editor.lastAction.type;
  return { ...next, undos: isConsecutive ? editor.undos : withStep(editor.undos, editor), redos: [] };
}

/**
 * Replaces the input with the history entry at index `at`. The index after the last entry restores the user's draft.
 */
function recallLine(editor: Editor, at: number): Editor {
  const { history, historyAt } = editor;
  if (at < 0 || at > history.length) return editor;
  const text = at === history.length ? editor.unsent : (history[at] ?? '');
  const unsent = historyAt === history.length ? textOf(editor) : editor.unsent;
  return { ...changeDraft(editor, draftOf(text)), historyAt: at, unsent };
}

/**
 * Cuts the text between the cursor and a position. Consecutive cuts are joined, so that Ctrl-Y pastes them together.
 */
function kill(editor: Editor, last: string, position: number): Edited {
  const { draft, text } = cutTo(editor, position);
  if (text === '') return { editor, cut: last };
  const kept = editor.lastAction.type === 'killing' ? last : '';
  const cut = position < editor.before.length ? text + kept : kept + text;
  return { editor: changeDraft(editor, draft, { type: 'killing' }), cut };
}

/** Moves the cursor a row up or down in the draft. Beyond the first or last row, moves through the history. */
function moveVertically(editor: Editor, by: -1 | 1, width: number): Editor {
  const text = [...editor.before, ...editor.after];
  const rows = rowsOfText(text, width);
  const place = placeOf(text, rows, editor.before.length);
  if (!rows[place.row + by]) return recallLine(editor, editor.historyAt + by);
  const column = editor.lastAction.type === 'vertical-move' ? editor.lastAction.column : place.column;
  const position = positionAt(text, rows, { row: place.row + by, column });
  return { ...editor, ...moveCursor(editor, position), lastAction: { type: 'vertical-move', column } };
}

/** Undoes or redoes a change: restores the top step of the stack `from`, and pushes the current draft onto the other stack. */
function restoreStep(editor: Editor, from: 'undos' | 'redos'): Editor {
  const step = editor[from].at(-1);
  if (!step) return endAction(editor);
  const to = from === 'undos' ? 'redos' : 'undos';
  return { ...endAction(editor), ...step, [from]: editor[from].slice(0, -1), [to]: withStep(editor[to], editor) };
}

function withStep(steps: readonly Step[], { before, after, historyAt }: Editor): readonly Step[] {
  return newest([...steps, { before, after, historyAt }], MAX_STEPS, MAX_STEP_UNITS, (step) => textOf(step).length);
}

function keyTable<T>(rows: readonly (readonly [chords: readonly string[], what: T])[]): ReadonlyMap<string, T> {
  return new Map(rows.flatMap(([chords, what]) => chords.map((chord): [string, T] => [chord, what])));
}

/** Keeps the last items of a list, in order, within a limit on their number and a limit on their total size. */
function newest<T>(all: readonly T[], max: number, maxUnits: number, unitsOf: (item: T) => number): readonly T[] {
  let first = all.length;
  for (let units = 0; first > Math.max(0, all.length - max); first -= 1) {
    units += unitsOf(all[first - 1] as T);
    if (units > maxUnits) break;
  }
  return all.slice(first);
}

/** Sanitizes pasted or externally edited text: normalizes line breaks, and removes colours and control characters except tabs. */
export function cleanText(text: string): string {
  return sanitizeWithTabs(text.replace(/\r\n?/g, '\n'));
}

/** Converts a file from the external editor to a draft, dropping the line break at the end of the file. */
export function draftInFile(file: string): string {
  return cleanText(file).replace(/\n$/, '');
}

/** Inserts a paste as one undo step, without its last line break, which comes along when somebody copies a whole line. */
export function paste(editor: Editor, text: string): Editor {
  return changeDraft(editor, insertText(editor, text.replace(/\n$/, '')));
}
