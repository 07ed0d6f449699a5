/** Updates the window's state for user input: key presses, pastes, and drafts returned from the external editor. Pure. */

import { post, queryRows, say, sendQuery, window } from '../client/commands/actions';
import { isCommand, parseInput } from '../client/commands/input';
import { EDIT_COMMAND, MESSAGE_COMMANDS } from '../client/commands/table';
import { isInCodeBlock } from '../client/text/code';
import { addOutsiders, countsOf } from '../ui/attention';
import { keepOrphanedDraft } from '../ui/drafts';
import { noEffects, type Updated } from '../ui/effects';
import { currentEscalation } from '../ui/escalations';
import { fetchNearestGap } from '../ui/fetch-messages';
import { goToFirstUnread } from '../ui/goto';
import { lastEditableOf } from '../ui/messages';
import type { ChatModel } from '../ui/model';
import { jumpToLatest } from '../ui/read-markers';
import type { RoomModel } from '../ui/room-model';
import { errorNotice, findRoom, showRoom } from '../ui/rooms';
import { beginCommand, enter, pick, promptFirst, quit, run, tooLong } from '../ui/run-command';
import { roomsBySection } from '../ui/settings';
import { closeThread, openThread, setInRoom, toggleFollow, unreadThreadsIn } from '../ui/thread';
import { hasUnread } from '../ui/unread';
import { MAX_DRAFT_UNITS, textOf } from './state/draft';
import { cleanText, edit, endAction, enterLine, paste, replaceDraft } from './state/editor';
import { afterPrefix, chordOf, type Key } from './state/keys';
import { splitCaption } from './state/paths';
import { editOf, editorOf, focusOf, type WindowState, type WindowUpdated, withEditor } from './state/state';
import { inputWidth } from './view/input-view';
import { pageOf, paneOf } from './view/layout';
import { isGapVisible } from './view/room-view';
import { isDiscontinuityShown } from './view/status';
import { toggleCluster } from './widgets/cluster-pane';
import { cancelEdit, submitEdit } from './widgets/edit-mode';
import { inFocus, leaveThread, pickNext, scroll, withChat, withNotice } from './widgets/model-adapter';
import { dropOldNotices, onNoticeKey } from './widgets/notices';
import { onOverlayKey, scrollFocused, uncover } from './widgets/overlay';
import { onCompletionKey } from './widgets/suggestions';
import { openSwitcher, setTyped } from './widgets/switcher';

/** A draft that the person edited in their own editor. */
export interface EditedDraft {
  readonly room: string;
  /** The edited text; undefined if the editor failed, in which case the draft is unchanged. */
  readonly text: string | undefined;
  /** An error message; '' on success. */
  readonly problem: string;
}

export function onKey(state: WindowState, key: Key): WindowUpdated {
  const chord = chordOf(key);
  // While mouse reporting is off, terminals send the wheel as Up and Down (in VTE terminals, also with Ctrl or Alt). So these keys
  // then only scroll. The user can press Ctrl-X first to get their usual effect.
  const mayBeWheel = state.chat.preferences.mouse === 'off' && (key.name === 'up' || key.name === 'down') && !key.shift;
  if (state.isPrefixed) {
    const ready = { ...state, isPrefixed: false };
    return chord === 'escape' ? noEffects(ready) : onPlainKey(ready, mayBeWheel ? key : afterPrefix(key));
  }
  if (chord === 'C-x') return noEffects({ ...state, isPrefixed: true });
  return mayBeWheel ? scrollFocused(state, key.name === 'up' ? 1 : -1) : onPlainKey(state, key);
}

function onPlainKey(state: WindowState, key: Key): WindowUpdated {
  const { name = '' } = key;
  if (!state.bareRoom) return dispatchKey(state, key);
  // In the copy view (F3), Up and Down scroll too, because many terminals send them for the mouse wheel.
  const rows = { pageup: pageOf(state), pagedown: -pageOf(state), up: 1, down: -1 }[name];
  if (rows !== undefined) return scrollFocused(state, rows);
  // Any other key leaves the copy view (F3) and then has its usual effect, so that the user sees the result.
  const back = { ...state, bareRoom: undefined };
  return name === 'f3' || name === 'escape' ? noEffects(back) : dispatchKey(back, key);
}

/** Passes a key to the first handler that uses it: an overlay, completion, the window, or the draft's editor. */
function dispatchKey(before: WindowState, key: Key): WindowUpdated {
  if (key.ctrl === true && key.name === 'c') return onCtrlC(before);
  const state = { ...before, quitWarned: false };
  // Ctrl-O acknowledges the urgent message that the banner shows as paging the user. It works in every pane.
  const escalation = chordOf(key) === 'C-o' && currentEscalation(state.chat);
  if (escalation)
    return withChat(
      state,
      run(state.chat, post({ type: 'acknowledge', room: escalation.room, index: escalation.index })),
    );
  const special =
    (state.overlay && onOverlayKey(state, state.overlay, key)) ??
    inFocus(state, (focused) => onEditorKey(focused, key) ?? onCompletionKey(focused, key));
  if (special) return special;
  // Any other key closes the completion menu, which leaves the selected candidate in the draft.
  const accepted = { ...state, chat: { ...state.chat, menu: undefined } };
  const ready = withEditor(accepted, endAction(editorOf(state)));
  const handled = onEditModeKey(accepted, key) ?? onNoticeKey(ready, key);
  if (handled) return noEffects(handled);
  const done =
    onThreadKey(ready, key) ?? onRoomKey(ready, key) ?? inFocus(ready, (focused) => onWindowKey(focused, key));
  if (done) return { ...done, model: uncover(state, done.model, key) };
  return noEffects(onDraftKey(accepted, key));
}

/** The first Ctrl-C only warns, to protect drafts. The second quits, and the third quits without waiting for pending posts. */
function onCtrlC(state: WindowState): WindowUpdated {
  if (state.chat.quitting) return { model: state, effects: [{ type: 'quit' }] };
  return state.quitWarned ? withChat(state, quit(state.chat)) : noEffects({ ...state, quitWarned: true });
}

/** Ctrl-X Ctrl-E: opens the draft in the person's own editor. */
function onEditorKey(state: WindowState, key: Key): WindowUpdated | undefined {
  const editor = editorOf(state);
  if (chordOf(key) !== 'C-M-e') return undefined;
  return {
    model: withEditor(state, endAction(editor)),
    effects: [{ type: 'edit-draft', room: state.chat.current.name, text: textOf(editor) }],
  };
}

/**
 * Handles keys while the user is editing a posted message. Esc cancels the edit. Shortcuts that would start a command,
 * or that act on an empty draft, go to the line editor instead.
 */
function onEditModeKey(state: WindowState, key: Key): WindowState | undefined {
  const edit = editOf(state);
  if (!edit) return undefined;
  const chord = chordOf(key);
  if (chord === 'escape') return cancelEdit(state, edit);
  const chords = ['up', 'C-d', 'C-k', ...MESSAGE_COMMANDS.map((one) => `M-${one.key}`)];
  return chords.includes(chord) ? onDraftKey(state, key) : undefined;
}

/** Handles the shortcuts of an open thread. */
function onThreadKey(state: WindowState, key: Key): WindowUpdated | undefined {
  const { chat } = state;
  if (!chat.thread) return undefined;
  switch (chordOf(key)) {
    case 'escape':
      return isDiscontinuityShown(chat) ? undefined : noEffects(leaveThread(state));
    case 'M-s':
      return withChat(state, setInRoom(chat, !chat.thread.inRoom));
    case 'M-i':
      return withChat(state, toggleFollow(chat));
    case 'M-end':
      return inFocus(state, (focused) => scroll(focused, Number.NEGATIVE_INFINITY));
    default:
      return undefined;
  }
}

/** Handles the shortcuts that move between or within rooms. */
function onRoomKey(state: WindowState, key: Key): WindowUpdated | undefined {
  const chat = closeThread(state.chat);
  const chord = chordOf(key);
  if (/^M-[1-9]$/.test(chord)) {
    return withChat(state, showRoom(chat, (roomsBySection(chat)[Number(chord.slice(2)) - 1] ?? chat.current).key));
  }
  switch (chord) {
    case 'C-k':
      return focusOf(state.chat).draft === '' ? openSwitcher(state) : undefined;
    case 'M-k':
      return openSwitcher(state);
    case 'C-n':
    case 'M-down':
      return withChat(state, showRoom(chat, roomsAfterCurrent(chat)[0]?.key ?? ''));
    case 'C-p':
    case 'M-up':
      return withChat(state, showRoom(chat, roomsAfterCurrent(chat).at(-2)?.key ?? ''));
    case 'M-/':
      return withChat(state, showRoom(chat, chat.previous));
    case 'M-a':
      return showNextUnread(state);
    case 'M-n':
      return withChat(state, goToFirstUnread(chat));
    case 'M-end':
      return withChat(state, jumpToLatest(chat));
    default:
      return undefined;
  }
}

/** Handles the window's other shortcuts. @returns undefined if the key should go to the draft's editor */
function onWindowKey(state: WindowState, key: Key): WindowUpdated | undefined {
  const { chat } = state;
  const chord = chordOf(key);
  // If there is a draft, leave Alt-U to the line editor, where it makes a word upper case.
  if (chord === 'M-u' && chat.current.draft !== '') return undefined;
  const forMessage = MESSAGE_COMMANDS.find((one) => chord === `M-${one.key}`);
  if (forMessage) return withChat(state, beginCommand(chat, forMessage));
  if ((key.shift || key.ctrl) && (key.name === 'up' || key.name === 'down'))
    return pickNext(state, key.name === 'up' ? -1 : 1);
  switch (chord) {
    case 'up':
      return editLastMessage(state);
    case 'M-home':
      return scroll(state, Number.POSITIVE_INFINITY);
    case 'M-c':
      return withChat(state, run(chat, queryRows('on-call')));
    case 'M-v':
      return withChat(state, addOutsiders(chat));
    case 'C-d':
      return textOf(editorOf(state)) === '' ? withChat(state, quit(chat)) : undefined;
    case 'C-l':
      return { model: state, effects: [{ type: 'repaint' }] };
    case 'C-z':
      return { model: state, effects: [{ type: 'suspend' }] };
    // Leave Alt-Enter to the draft's editor, which inserts a line break.
    case 'M-return':
      return undefined;
  }
  // The remaining shortcuts ignore the Ctrl and Alt modifiers.
  switch (key.name) {
    case 'return':
    case 'enter':
      return onEnter(state);
    case 'pageup':
      return scroll(state, pageOf(state));
    case 'pagedown':
      return scroll(state, -pageOf(state));
    case 'escape':
      if (isDiscontinuityShown(chat)) return withChat(state, { ...chat, discontinuity: undefined });
      return chat.current.highlighted === undefined ? undefined : withChat(state, pick(chat, undefined));
    case 'f1':
      return withChat(state, run(chat, { type: 'help', about: '' }));
    case 'f2':
      return toggleCluster(state);
    case 'f4':
      return withChat(state, run(chat, sendQuery({ type: 'inbox' })));
    case 'f3':
      return noEffects({ ...state, bareRoom: focusOf(chat) });
    default:
      return undefined;
  }
}

/** Up in an empty draft starts editing the user's last message, unless they have entered a command since. */
function editLastMessage(state: WindowState): WindowUpdated | undefined {
  const { chat } = state;
  const { current, person } = chat;
  const last = editorOf(state).history.at(-1) ?? '';
  const wasMessage = !isCommand(last) || /^\/(edit|reply|me)\s/.test(last);
  if (current.draft !== '' || current.failed.length > 0 || !wasMessage) return undefined;
  if (current.echoes.length === 0 && !lastEditableOf(current, person)) return undefined;
  return withChat(state, beginCommand(pick(chat, undefined), EDIT_COMMAND));
}

/**
 * Handles Enter: submits the draft and adds it to the input history. If the draft is empty, Enter fetches the messages
 * that are missing at a gap in the timeline, or opens the thread of the selected message.
 */
function onEnter(state: WindowState): WindowUpdated {
  const editor = editorOf(state);
  const { draft, draftId, name, highlighted, root } = state.chat.current;
  if (isInCodeBlock(textOf(editor))) return noEffects(onDraftKey(state, { name: 'return', meta: true }));
  const edit = editOf(state);
  if (edit) return submitEdit(state, edit);
  const entered = withEditor(state, enterLine(editor));
  if (draft === '' && highlighted && !root && !isGapVisible(state.chat.current, paneOf(state)))
    return withChat(state, openThread(pick(state.chat, undefined), name, highlighted));
  if (draft.trim() === '') return withChat(entered, fetchNearestGap(entered.chat) ?? entered.chat);
  const done = enterDraft(state.chat);
  const { current } = done.model;
  const isRefused = current.draftId === draftId && current.draft === draft;
  return withChat(isRefused ? state : entered, { ...done, model: dropOldNotices(state.chat, done.model) });
}

/**
 * Submits the draft. The caption of an upload is checked like a message: it may be too long, or need a confirmation.
 */
function enterDraft(chat: ChatModel): Updated {
  const action = parseInput(chat.current.draft, chat.current.name, 'window');
  if (action.type !== 'window' || action.command.type !== 'upload') return enter(chat, action);
  const parts = splitCaption(action.command.path);
  const caption = say(chat.current.name, parts.caption, 'message');
  const isHeld = tooLong(caption, chat.maxTextBytes) || promptFirst(chat, caption);
  return enter(chat, isHeld ? caption : window({ ...action.command, parts }));
}

/** All listed rooms, starting after the current one and ending with it. */
function roomsAfterCurrent(chat: ChatModel): readonly RoomModel[] {
  const rooms = roomsBySection(chat);
  const next = rooms.indexOf(chat.current) + 1;
  return [...rooms.slice(next), ...rooms.slice(0, next)];
}

/** Handles Alt-A: goes to the next room with a mention, else to a followed thread with new replies, else to a room with new messages. */
function showNextUnread(state: WindowState): WindowUpdated {
  const rooms = roomsAfterCurrent(state.chat).filter((room) => countsOf(room).unread + countsOf(room).mentions > 0);
  const mentioned = rooms.find((room) => hasUnread(room) && countsOf(room).mentions > room.unreadSet.replyMentions);
  const [thread] = mentioned ? [] : rooms.flatMap((room) => unreadThreadsIn(state.chat, room));
  if (thread) return withChat(state, openThread(state.chat, thread.room, thread.root));
  const next = mentioned ?? rooms.find((room) => hasUnread(room) || room.unreadSet.mentions.length > 0);
  if (!next)
    return inFocus(state, (focused) => (focused.chat.thread ? scroll(focused, -pageOf(state)) : noEffects(focused)));
  const shown = showRoom(closeThread(state.chat), next.key);
  // Jump to the first unread message if it may be off screen: the room is scrolled back, or is the current room.
  return withChat(state, next.scrolled || next === state.chat.current ? goToFirstUnread(shown) : shown);
}

function onDraftKey(state: WindowState, key: Key): WindowState {
  const editor = editorOf(state);
  const edited = edit(editor, state.cut, key, inputWidth(state.size));
  return edited ? { ...withEditor(state, edited.editor), cut: edited.cut } : withEditor(state, endAction(editor));
}

/** Inserts a paste. However many lines it has, it is one undo step and posts nothing. */
export function onPaste(before: WindowState, text: string): WindowUpdated {
  const state = { ...before, quitWarned: false, isPrefixed: false, bareRoom: undefined };
  const pasted = cleanText(text);
  if (state.overlay?.type === 'switcher') return setTyped(state, state.overlay, state.overlay.typed + pasted);
  const editor = editorOf(state);
  if (textOf(editor).length + pasted.length <= MAX_DRAFT_UNITS)
    return noEffects(withEditor(state, paste(editor, pasted)));
  return withNotice(state, `the paste is too long: ${pasted.length} characters, at most ${MAX_DRAFT_UNITS}`);
}

export function onEditedDraft(before: WindowState, { room: name, text, problem }: EditedDraft): WindowUpdated {
  const state = problem === '' ? before : { ...before, chat: errorNotice(before.chat, problem) };
  if (text === undefined) return noEffects(state);
  const room = state.chat.thread?.name === name ? state.chat.thread : findRoom(state.chat, name);
  // If the room was closed while the external editor was open, keep the text so that it is not lost.
  if (!room) return withChat(state, keepOrphanedDraft(state.chat, name, text));
  return noEffects(withEditor(state, replaceDraft(editorOf(state, room), text), room));
}
