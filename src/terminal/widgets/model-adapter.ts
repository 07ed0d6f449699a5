/** Connects the window to the chat model: applies model updates, scrolls, and computes which messages are visible. Pure. */

import { queryOf } from '../../chat/api/queries';
import type { MessageEvent } from '../../client/session/events';
import { noEffects, sendQuery, type Updated } from '../../ui/effects';
import { scrollTo } from '../../ui/fetch-messages';
import { findMessage, isHidden, messagesIn } from '../../ui/messages';
import type { ChatModel } from '../../ui/model';
import { AT_END, type VisibleMessages } from '../../ui/read-markers';
import type { RoomEntry } from '../../ui/room-model';
import { changeRoom, notice } from '../../ui/rooms';
import { pick } from '../../ui/run-command';
import { runScheduleInput } from '../../ui/schedule-input';
import { closeThread, inThread } from '../../ui/thread';
import { editorWith } from '../state/editor';
import { openOnCall } from '../state/on-call';
import {
  draftEditorOf,
  editOf,
  focusOf,
  type WindowEffect,
  type WindowState,
  type WindowUpdated,
  withEdit,
} from '../state/state';
import { paneOf } from '../view/layout';
import { firstVisible, lastVisible, scrollBy, scrolledOrEnd, scrolledTo } from '../view/room-view';

/** Stores an updated chat model, applies its effects that only change window state, and returns the remaining effects. */
export function withChat(before: WindowState, changed: ChatModel | Updated): WindowUpdated {
  const { model: chat, effects: wanted } = 'effects' in changed ? changed : noEffects(changed);
  let state = followDrafts(before.chat, { ...before, chat });
  const effects: WindowEffect[] = [];
  for (const effect of wanted) {
    if (effect.type === 'help')
      state = { ...state, overlay: { type: 'help', page: effect.admins ? 'admins' : 'basics', top: 0 } };
    else if (effect.type === 'edit')
      state = withEdit(state, editOf(state) ?? { message: effect.message, editor: editorWith(effect.message.text) });
    else if (effect.type === 'reveal') state = reveal(state, effect.room, effect.index);
    else if (effect.type === 'found') state = showFound(state);
    else if (effect.type === 'pins') state = { ...state, overlay: { type: 'pins', at: 0, top: 0 } };
    else if (effect.type === 'pagers') state = { ...state, overlay: { type: 'pagers', top: 0 } };
    else if (effect.type === 'timeline') effects.push(sendQuery(queryOf('timeline', effect.of)));
    else if (effect.type === 'on-call' || effect.type === 'schedule') {
      const done =
        effect.type === 'on-call' ? openOnCall(state) : withChat(state, runScheduleInput(state.chat, effect));
      state = done.model;
      effects.push(...done.effects);
    } else effects.push(effect);
  }
  return { model: state, effects };
}

/** Runs a handler that is written for the current room. If a thread is open, the handler works on that instead. */
export function inFocus<Result extends WindowUpdated | undefined>(
  state: WindowState,
  handle: (state: WindowState) => Result,
): Result {
  let result!: Result;
  const { model: chat } = inThread(state.chat, (focused) => {
    result = handle({ ...state, chat: focused });
    return noEffects(result?.model.chat ?? focused);
  });
  return result && { ...result, model: { ...result.model, chat } };
}

/** Once a thread's first page has arrived, puts the requested or first unread reply at the top of its pane. */
export function revealReply(before: ChatModel, state: WindowState): WindowState {
  const { thread } = state.chat;
  if (thread?.readThrough === undefined || before.thread?.readThrough !== undefined) return state;
  const after = thread.highlighted ? thread.highlighted - 1 : thread.divider;
  const first = messagesIn(thread.entries).find(({ index }) => after !== undefined && index > after);
  return first ? inFocus(state, (focused) => noEffects(reveal(focused, thread.name, first.index))).model : state;
}

/** Scrolls back to the start of the selected message if expanding it has pushed that start above the top of the pane. */
export function revealUnfolded(before: ChatModel, state: WindowState): WindowState {
  const { current } = state.chat;
  const { name, unfolded, highlighted = 0, scrolled = AT_END } = current;
  if (current.key !== before.current.key || unfolded === before.current.unfolded) return state;
  const isCut = unfolded.includes(highlighted) && highlighted <= firstVisible(current, scrolled, paneOf(state));
  return isCut ? reveal(state, name, highlighted) : state;
}

/**
 * Closes the thread. If the room is scrolled so that the thread's first message is at the top, this keeps that message in view. The
 * thread's summary line may have been added below it meanwhile, which would push it off the screen.
 */
export function leaveThread(before: WindowState): WindowState {
  const state = { ...before, chat: closeThread(before.chat) };
  const room = state.chat.current;
  const top = room.scrolled && firstVisible(room, room.scrolled, paneOf(state));
  return top && top === before.chat.thread?.root ? reveal(state, room.name, top) : state;
}

export function withNotice(state: WindowState, text: string): WindowUpdated {
  return withChat(state, notice(state.chat, text));
}

/** Syncs the editor with the model: a changed draft becomes an undo step, and a closed room's draft can be pasted with Ctrl-Y. */
function followDrafts(before: ChatModel, state: WindowState): WindowState {
  const { orphanedDraft } = state.chat;
  const current = focusOf(state.chat);
  const isOrphaned = orphanedDraft && orphanedDraft !== before.orphanedDraft;
  const next = isOrphaned ? { ...state, cut: orphanedDraft.text } : state;
  if (current.draft === focusOf(before).draft) return next;
  return { ...next, editors: new Map(state.editors).set(current.draftId, draftEditorOf(state, current)) };
}

/** Opens the results of the last search, with the last opened result selected. */
function showFound(state: WindowState): WindowState {
  const at = state.chat.search?.messages.length ? state.foundAt : 0;
  return { ...state, foundAt: at, overlay: { type: 'search', at, top: Math.max(0, at - 1) } };
}

/** Scrolls a room so that the message with this index is at the top of the pane. */
function reveal(state: WindowState, name: string, index: number): WindowState {
  const chat = changeRoom(state.chat, name, (room) => ({
    ...room,
    scrolled: scrolledTo(room, findMessage(room.entries, index) ?? 0, paneOf(state)),
  }));
  return { ...state, chat };
}

/** Selects the previous or next message and scrolls it into view. Moving past the last message scrolls to the end. */
export function pickNext(state: WindowState, by: -1 | 1): WindowUpdated {
  const { chat } = state;
  const { entries, highlighted, scrolled = { below: 0, hidden: 0 } } = chat.current;
  const pane = paneOf(state);
  const canBePicked = (entry?: RoomEntry) =>
    entry === undefined || (entry.type === 'message' && !isHidden(entry, pane));
  let at = (findMessage(entries, highlighted ?? 0) ?? entries.length - scrolled.below) + by;
  while (at >= 0 && !canBePicked(entries.at(at))) at += by;
  if (at < 0) return scroll(state, 1);
  const index = (entries.at(at) as MessageEvent | undefined)?.index;
  if (index === undefined) return scroll(state, Number.NEGATIVE_INFINITY);
  const picked = pick(chat, index);
  const isAbove = index <= firstVisible(picked.current, scrolled, pane);
  if (!isAbove && index <= lastVisible(picked.current, scrolled, pane)) return withChat(state, picked);
  const place = isAbove ? scrolledTo(picked.current, at, pane) : scrolledOrEnd(entries.length - 1 - at, 0);
  const { model, effects } = scrollTo(chat, place, 3 * pane.height);
  return withChat(state, { model: pick(model, index), effects });
}

/** Scrolls the current room by a number of rows. A positive number scrolls up, towards older messages. */
export function scroll(state: WindowState, rows: number): WindowUpdated {
  const { chat } = state;
  const pane = paneOf(state);
  return withChat(state, scrollTo(chat, scrollBy(chat.current, rows, pane), rows > 0 ? 3 * pane.height : -1));
}

export function visibleIn(state: WindowState): VisibleMessages {
  return (chat, scrolled) => {
    const room = chat.current;
    const pane = paneOf({ ...state, chat });
    const last = lastVisible(room, scrolled, pane);
    // Stop early if all visible messages are read. Finding the first visible one renders the whole pane, which is too
    // slow to repeat for each incoming message.
    return last <= (room.readThrough ?? -1) ? undefined : [firstVisible(room, scrolled, pane), last];
  };
}
