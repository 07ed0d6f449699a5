/**
 * The mode for editing a posted message. The edit has its own line editor, so the room's draft is kept unchanged and is
 * never mixed with the edited text. Pure.
 */

import { post } from '../../client/commands/actions';
import { type ClientEvent, isOtherLog } from '../../client/session/events';
import { keepOrphanedDraft, setDraft } from '../../ui/drafts';
import { noEffects } from '../../ui/effects';
import { changesOf, isRemovedBy } from '../../ui/message-changes';
import { enter } from '../../ui/run-command';
import { textOf } from '../state/draft';
import { EMPTY_EDITOR } from '../state/editor';
import { type Edit, type WindowState, type WindowUpdated, withEdit } from '../state/state';
import { withChat, withNotice } from './model-adapter';
import { dropOldNotices } from './notices';

/** Returns the `/edit` command that would apply an edit in progress, or '' if the text is unchanged. */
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
  const sent = { ...withEdit(state, undefined), sentEdits: [...state.sentEdits, { ...edit, id: String(model.posts) }] };
  const chat = setDraft({ ...dropOldNotices(state.chat, model), entered: undefined }, draft, cursor);
  return withChat(model.posts > state.chat.posts ? sent : state, { model: chat, effects });
}

/** Handles Esc: cancels the edit and removes any question or error about it. Ctrl-Y can insert the discarded text. */
export function cancelEdit(state: WindowState, edit: Edit): WindowState {
  const chat = { ...dropOldNotices(state.chat, state.chat), confirmation: undefined };
  const cut = asCommand(edit) ? textOf(edit.editor) : state.cut;
  return withEdit({ ...state, chat, cut }, undefined);
}

/**
 * Updates the edits in progress for a session event. If the message is deleted, its edit stays open, because otherwise
 * the keys that the user types next would post a new message.
 */
export function updateEdits(state: WindowState, event: ClientEvent): WindowState {
  if (state.edits.length + state.sentEdits.length === 0) return state;
  const isNewLog = event.type === 'error' && isOtherLog(event.code);
  const edits = state.edits.map((edit) => {
    const isGone = edit.message && (isNewLog || isRemovedBy(changesOf(state.chat, event), edit.message));
    return isGone ? { ...edit, message: undefined, editor: asCommand(edit) ? edit.editor : EMPTY_EDITOR } : edit;
  });
  const settled = state.sentEdits.find(({ id }) => (event.type === 'ack' || event.type === 'error') && id === event.id);
  const next = { ...state, edits, sentEdits: state.sentEdits.filter((one) => one !== settled) };
  return settled && event.type === 'error' ? rescueEdit(next, settled) : next;
}

export function endEditsOfClosedRooms(state: WindowState): WindowState {
  return state.edits.filter(({ key }) => !state.chat.rooms.has(key)).reduce(rescueEdit, state);
}

/** Ends an edit that cannot be saved, and keeps its text so that the user can paste it with Ctrl-Y. */
function rescueEdit(state: WindowState, edit: Edit): WindowState {
  const chat = keepOrphanedDraft(state.chat, edit.message?.room ?? '', asCommand(edit) && textOf(edit.editor));
  return withChat({ ...state, edits: state.edits.filter((one) => one !== edit) }, chat).model;
}
