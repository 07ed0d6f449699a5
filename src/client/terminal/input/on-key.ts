/** What the person does: press keys, paste text, edit a draft in their own editor. Pure. */
import type { Action } from '../../commands/commands';
import { say } from '../../commands/commands';
import { onCompletionKey } from '../../model/completion';
import { saveDraft } from '../../model/drafts';
import { fetchNearestGap, scroll } from '../../model/fetch-lines';
import { goToFirstUnread } from '../../model/goto';
import {
  andThen,
  changeRoom,
  currentRoom,
  editorOf,
  findRoom,
  noEffects,
  notice,
  showNeighbour,
  showRoom,
  type Updated,
  type WindowModel,
  withEditor,
} from '../../model/model';
import { enterCommand, nextTimestamps, quit, run, showHelp, tooLong } from '../../model/run-command';
import { inputWidth } from '../view/input-view';
import { layoutOf } from '../view/layout';
import { onOverlayKey, openCluster, uncover } from '../view/overlay';
import { isAlarmShown } from '../view/status';
import { MAX_DRAFT_UNITS, textOf } from './draft';
import {
  acceptMatch,
  answerQuestion,
  cleanText,
  draftUnits,
  edit,
  endAction,
  enterLine,
  paste,
  replaceDraft,
} from './editor';
import { chordOf, type Key } from './keys';

/** A draft that the person edited in their own editor. */
export interface EditedDraft {
  readonly room: string;
  /** undefined if the editor failed: then the draft stays as it is. */
  readonly text: string | undefined;
  /** What went wrong; '' for nothing. */
  readonly problem: string;
}

const ROOM_NUMBER_DIGITS = 2;

export function onKey(model: WindowModel, key: Key): Updated {
  const { name = '' } = key;
  if (!model.bareRoom) return giveKey(model, key);
  // Many terminals send Up and Down for the wheel.
  const rows = { pageup: pageOf(model), pagedown: -pageOf(model), up: 1, down: -1 }[name];
  if (rows !== undefined) return andThen(scroll(model, rows), (next) => noEffects(showBare(next)));
  // Any other key does what it always does, where the person sees it.
  const back = { ...model, bareRoom: undefined };
  return name === 'f3' || name === 'escape' ? noEffects(back) : giveKey(back, key);
}

/** F3: shows the lines of the room alone, to be selected with the mouse. */
function showBare(model: WindowModel): WindowModel {
  return { ...model, bareRoom: currentRoom(model) };
}

/** Gives a key to the first part that uses it: an overlay, a question, the completion, the window, or the draft. */
function giveKey(before: WindowModel, key: Key): Updated {
  if (key.ctrl === true && key.name === 'c') return onCtrlC(before);
  const model = { ...before, quitWarned: false };
  const special =
    (model.overlay && onOverlayKey(model, model.overlay, key)) ??
    onEditorKey(model, key) ??
    onAnswerKey(model, key) ??
    onRoomNumberKey(model, key) ??
    onCompletionKey(model, key);
  if (special) return special;
  // Any other key accepts the text that is shown: the candidate of a completion, or the match of a search.
  const editor = acceptMatch(editorOf(model));
  const accepted = { ...withEditor(model, editor), roomNumber: undefined, menu: undefined };
  const done = onWindowKey(withEditor(accepted, endAction(editor)), key);
  if (done) return { ...done, model: uncover(model, done.model, key) };
  return noEffects(onDraftKey(accepted, key));
}

/** The first Ctrl-C only warns, so that no draft is lost. The second one leaves, and the third one does not wait. */
function onCtrlC(model: WindowModel): Updated {
  if (model.quitting) return { model, effects: [{ type: 'quit' }] };
  return model.quitWarned ? quit(model) : noEffects({ ...model, quitWarned: true });
}

/** Ctrl-X Ctrl-E: opens the draft in the person's own editor. */
function onEditorKey(model: WindowModel, key: Key): Updated | undefined {
  const editor = editorOf(model);
  if (editor.lastAction.type !== 'ctrl-x' || chordOf(key) !== 'C-e') return undefined;
  return {
    model: withEditor(model, endAction(editor)),
    effects: [{ type: 'edit-draft', room: model.current, text: textOf(editor) }],
  };
}

/** Keys that answer a question of the editor. The lines of a paste are posted as they are, even if they start with `/`. */
function onAnswerKey(model: WindowModel, key: Key): Updated | undefined {
  const answer = answerQuestion(editorOf(model), key);
  if (!answer) return undefined;
  const posts = answer.messages.map((text) => say(model.current, text, 'message'));
  const problem = posts.find(({ type }) => type === 'problem');
  if (problem) return run(model, problem);
  const long = posts.map((post) => tooLong(post, model.maxTextBytes)).find((text) => text !== '');
  if (long !== undefined) return noEffects(notice(model, long));
  const answered = noEffects(withEditor(model, answer.editor));
  return posts.reduce<Updated>((done, post: Action) => andThen(done, (next) => run(next, post)), answered);
}

/** Reads the number of a room after Alt-J: two digits, or one digit and Enter. */
function onRoomNumberKey(model: WindowModel, key: Key): Updated | undefined {
  const { roomNumber } = model;
  const { name = '', meta, ctrl } = key;
  if (roomNumber === undefined) return meta && name === 'j' ? noEffects({ ...model, roomNumber: '' }) : undefined;
  const done = { ...model, roomNumber: undefined };
  if (name === 'escape') return noEffects(done);
  if ((name === 'return' || name === 'enter') && roomNumber !== '') return noEffects(showNumber(done, roomNumber));
  if (ctrl || meta || !/^\d$/.test(name)) return undefined;
  const digits = roomNumber + name;
  const isComplete = digits.length >= ROOM_NUMBER_DIGITS;
  return noEffects(isComplete ? showNumber(done, digits) : { ...model, roomNumber: digits });
}

function showNumber(model: WindowModel, digits: string): WindowModel {
  const room = model.rooms[Number(digits) - 1];
  return room ? showRoom(model, room.name) : notice(model, `there is no room ${Number(digits)}`);
}

/** @returns undefined if the key is for the draft */
function onWindowKey(model: WindowModel, key: Key): Updated | undefined {
  const chord = chordOf(key);
  if (/^M-[1-9]$/.test(chord)) {
    return noEffects(showRoom(model, model.rooms[Number(chord.slice(2)) - 1]?.name ?? model.current));
  }
  switch (chord) {
    case 'M-home':
      return scroll(model, Number.POSITIVE_INFINITY);
    case 'M-end':
      return scroll(model, Number.NEGATIVE_INFINITY);
    case 'C-n':
    case 'M-down':
      return noEffects(showNeighbour(model, 1));
    case 'C-p':
    case 'M-up':
      return noEffects(showNeighbour(model, -1));
    case 'M-/':
      return noEffects(showRoom(model, model.previous));
    case 'M-a':
      return showNextUnread(model);
    case 'M-n':
      return goToFirstUnread(model);
    case 'M-t':
      return noEffects(nextTimestamps(model));
    case 'C-d':
      return textOf(editorOf(model)) === '' ? quit(model) : undefined;
    case 'C-l':
      return { model, effects: [{ type: 'repaint' }] };
    case 'C-z':
      return { model, effects: [{ type: 'suspend' }] };
    // Inserts a line break into the draft.
    case 'M-return':
    case 'M-enter':
      return undefined;
  }
  // These keys do the same with Ctrl or Alt.
  switch (key.name) {
    case 'return':
    case 'enter':
      return onEnter(model);
    case 'pageup':
      return scroll(model, pageOf(model));
    case 'pagedown':
      return scroll(model, -pageOf(model));
    case 'escape':
      return isAlarmShown(model) ? noEffects({ ...model, alarmHidden: true }) : undefined;
    case 'f1':
      return noEffects(showHelp(model, ''));
    case 'f2':
      return openCluster(model);
    case 'f3':
      return noEffects(showBare(model));
    default:
      return undefined;
  }
}

function onEnter(model: WindowModel): Updated {
  const text = textOf(editorOf(model));
  if (text.trim() !== '') return enterCommand(model, text);
  const next = withEditor(model, enterLine(editorOf(model)));
  return fetchNearestGap(next) ?? noEffects(next);
}

/** How many rows PgUp and PgDn scroll. One row of the old page stays visible, so that the eye finds its place again. */
function pageOf(model: WindowModel): number {
  return Math.max(1, layoutOf(model).height - 2);
}

/** Shows the next room with a mention, or else with unread lines. The present room comes last. */
function showNextUnread(model: WindowModel): Updated {
  const at = model.rooms.findIndex(({ name }) => name === model.current);
  const all = [...model.rooms.slice(at + 1), ...model.rooms.slice(0, at + 1)];
  const next = all.find(({ mentions }) => mentions > 0) ?? all.find(({ unread }) => unread > 0);
  if (!next) return noEffects(model);
  const shown = showRoom(model, next.name);
  // In a scrolled room the unread lines are out of sight.
  return next.scrolled ? goToFirstUnread(shown) : noEffects(shown);
}

function onDraftKey(model: WindowModel, key: Key): WindowModel {
  const editor = editorOf(model);
  // The person has to answer a question first, and this key is no answer.
  if (editor.question) return model;
  const edited = edit(editor, model.kills, key, inputWidth(model.size));
  return edited ? { ...withEditor(model, edited.editor), kills: edited.kills } : withEditor(model, endAction(editor));
}

/** Inserts a paste. However many lines it has, it is one undo step and posts nothing. */
export function onPaste(before: WindowModel, text: string): WindowModel {
  const model = { ...before, quitWarned: false, bareRoom: undefined };
  const pasted = cleanText(text);
  const editor = editorOf(model);
  if (draftUnits(editor) + pasted.length <= MAX_DRAFT_UNITS) return withEditor(model, paste(editor, pasted));
  return notice(model, `the paste is too long: ${pasted.length} characters, at most ${MAX_DRAFT_UNITS}`);
}

export function onEditedDraft(model: WindowModel, { room: name, text, problem }: EditedDraft): WindowModel {
  const told = problem === '' ? model : notice(model, problem);
  if (text === undefined) return told;
  // The room was closed while the editor was open.
  if (!findRoom(told, name)) return saveDraft(told, name, text);
  return changeRoom(told, name, (room) => ({ ...room, editor: replaceDraft(room.editor, text) }));
}
