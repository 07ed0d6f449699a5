/** Editing a posted message. The edit has its own editor, so the draft below it is untouched and never gets its text. Pure. */

import { post } from '../../commands/actions';
import { keepOrphanedDraft, setDraft } from '../../model/drafts';
import { noEffects } from '../../model/effects';
import { changesOf, isRemovedBy } from '../../model/message-changes';
import { enter } from '../../model/run-command';
import { type ClientEvent, isOtherLog } from '../../session/events';
import { withChat, withNotice } from '../model-adapter';
import { dropOldNotices } from '../notices';
import { type Edit, editOf, focusOf, type WindowState, type WindowUpdated, withEdit } from '../state';
import { textOf } from './draft';

/** The command that has the same effect as an edit; '' if there is nothing to change. */
export function asCommand(edit: Edit | undefined): string {
  const text = edit && textOf(edit.editor);
  return text && edit.message && text !== edit.message.text ? `/edit #${edit.message.index} ${text}` : '';
}

/** Enter: replaces the message's text with the input, even if that looks like a command. */
export function submitEdit(state: WindowState, edit: Edit): WindowUpdated {
  const { name: room, draft, cursor } = state.chat.current;
  const text = textOf(edit.editor);
  if (!edit.message) return noEffects(state);
  if (text === edit.message.text) return noEffects(withEdit(state, undefined));
  if (text.trim() === '') return withNotice(state, `to delete the message: Esc, then /delete #${edit.message.index}`);
  const action = post({ type: 'edit', room, index: edit.message.index, text });
  const { model, effects } = enter(setDraft(state.chat, asCommand(edit), 0), action);
  const sent = { ...withEdit(state, undefined), sentEdit: { id: String(model.posts), edit, draft } };
  const chat = setDraft({ ...dropOldNotices(state.chat, model), entered: undefined }, draft, cursor);
  return withChat(model.posts > state.chat.posts ? sent : state, { model: chat, effects });
}

/** Applies a session event. The edit of a deleted message stays open, or the user's next keys would send a new message. */
export function updateEdits(before: WindowState, event: ClientEvent): WindowState {
  const state = restoreRefusedEdit(before, event);
  if (state.edits.length === 0) return state;
  const isNewLog = event.type === 'error' && isOtherLog(event.code);
  const isGone = ({ message }: Edit) => isNewLog || (message && isRemovedBy(changesOf(state.chat, event), message));
  return { ...state, edits: state.edits.map((edit) => (isGone(edit) ? { ...edit, message: undefined } : edit)) };
}

/** Reopens a refused edit. If the user has gone on to something else, its text is kept for Ctrl-Y instead. */
function restoreRefusedEdit(before: WindowState, event: ClientEvent): WindowState {
  if ((event.type !== 'ack' && event.type !== 'error') || !event.id || event.id !== before.sentEdit?.id) return before;
  const { edit, draft } = before.sentEdit;
  const state = { ...before, sentEdit: undefined };
  if (event.type === 'ack') return state;
  const room = focusOf(state.chat);
  const isWaiting = room.key === edit.key && room.root === edit.root && room.draft === draft && !editOf(state);
  if (isWaiting) return withEdit(state, edit);
  return withChat(state, keepOrphanedDraft(state.chat, edit.message?.room ?? '', textOf(edit.editor))).model;
}
