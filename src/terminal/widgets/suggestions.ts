/** The completion menu. It appears while the user types, but changes the input only after Tab, Up or Down. Pure. */

import { cancelCompletion, choose, complete, openMenu, suggestionsFor } from '../../ui/completion';
import { withDraft } from '../../ui/drafts';
import { noEffects, type Updated } from '../../ui/effects';
import type { ChatModel, Menu } from '../../ui/model';
import { textOf } from '../state/draft';
import { cursorIn, endAction, followDraft } from '../state/editor';
import { chordOf, type Key } from '../state/keys';
import { escapePath, pathBeingTyped } from '../state/paths';
import { editOf, editorOf, type WindowState, type WindowUpdated, withEditor } from '../state/state';
import { withChat } from './model-adapter';

/**
 * Returns the completion menu to show: the open one, or else the suggestions for the word just typed, with none
 * selected. Text that was pasted or recalled from the history gets no suggestions.
 */
export function menuOf(state: WindowState): Menu | undefined {
  const { type } = editorOf(state).lastAction;
  if (state.chat.menu || state.overlay || (type !== 'typing' && type !== 'erasing')) return state.chat.menu;
  const menu = suggestionsFor(withInput(state));
  const isUseless = !menu || (editOf(state) ? menu.word.startsWith('/') : pathBeingTyped(state.chat.current));
  return isUseless ? undefined : { ...menu, at: -1 };
}

export function onCompletionKey(state: WindowState, key: Key): WindowUpdated | undefined {
  const { chat } = state;
  const chord = chordOf(key);
  if (chord === 'tab' && (chat.menu || !key.shift)) {
    const path = !chat.menu && !editOf(state) && pathBeingTyped(chat.current);
    if (path) return { model: state, effects: [{ type: 'list-files', folder: path.folder, start: path.start }] };
    return changeInput(state, complete(withInput(state), key.shift ? -1 : 1));
  }
  if (chord === 'return' && chat.menu?.isEntered) return withChat(state, { ...chat, menu: undefined });
  const menu = ['up', 'down', 'escape'].includes(chord) && !key.shift && menuOf(state);
  if (!menu) return undefined;
  if (chord === 'escape' && !chat.menu) return noEffects(withEditor(state, endAction(editorOf(state))));
  if (chord === 'escape') return changeInput(state, noEffects(cancelCompletion(chat)));
  const { length } = menu.candidates;
  const at = (chord === 'down' ? menu.at + 1 : Math.max(0, menu.at) + length - 1) % length;
  return changeInput(state, noEffects(choose(chat, { ...menu, at, isEntered: true })));
}

/** Opens the completion menu with the file names found for a path, unless the user has changed the path meanwhile. */
export function onFilesListed(state: WindowState, listed: string, names: readonly string[]): WindowUpdated {
  const { draft, cursor } = state.chat.current;
  const path = pathBeingTyped(state.chat.current);
  if (!path || path.folder + path.start !== listed || names.length === 0 || editOf(state)) return noEffects(state);
  const typed = { before: path.command + escapePath(listed), after: draft.slice(cursor), word: escapePath(path.start) };
  const candidates = names.map((name) => ({ text: escapePath(name), note: '' }));
  return withChat(state, openMenu(state.chat, { ...typed, candidates, at: 0 }));
}

/**
 * Returns the chat model with the text of the input line as its draft, so that completion also works during an edit.
 */
function withInput(state: WindowState): ChatModel {
  const editor = editOf(state)?.editor;
  return editor ? withDraft(state.chat, { text: textOf(editor), cursor: cursorIn(editor) }) : state.chat;
}

function changeInput(state: WindowState, completed: Updated): WindowUpdated {
  if (!editOf(state)) return withChat(state, completed);
  const { current, menu } = completed.model;
  const editor = followDraft(editorOf(state), current.draft, current.cursor);
  return withChat(withEditor(state, editor), { ...state.chat, menu });
}
