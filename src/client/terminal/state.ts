/** What the window knows beyond the chat's model: its size, the editors of the drafts, and what covers the conversation. Pure. */
import { setDraft } from '../model/drafts';
import type { Effect, Updated } from '../model/effects';
import type { ChatModel } from '../model/model';
import type { RoomModel } from '../model/room';
import { roomsOf } from '../model/rooms';
import type { ClusterEvent } from '../session/events';
import { cursorIn, draftIn, type Editor, editorWith, followDraft, type KillRing } from './input/editor';
import type { Overlay } from './view/overlay';

export interface Size {
  readonly columns: number;
  readonly rows: number;
}

export interface WindowState {
  readonly chat: ChatModel;
  readonly size: Size;
  /** By the `draftId` of their rooms. A room gets one when the person first types there. */
  readonly editors: ReadonlyMap<number, Editor>;
  readonly kills: KillRing;
  /** What covers the conversation. */
  readonly overlay: Overlay | undefined;
  /** Which line of the last search was last opened. */
  readonly foundAt: number;
  /**
   * The room whose lines are shown without anything around them, as it was when F3 was pressed: new lines would end a selection.
   */
  readonly bareRoom: RoomModel | undefined;
  /** The latest report on the servers, for F2, and when it came. */
  readonly servers: { readonly event: ClusterEvent; readonly time: number } | undefined;
  /** The digits of a room's number typed after Alt-J; undefined if none is being typed. */
  readonly roomNumber: string | undefined;
  /** Whether Ctrl-C was pressed once: pressed again, it leaves. */
  readonly quitWarned: boolean;
}

/** What `window.ts` carries out: the effects of the model that need more than the window's state, and those of a terminal. */
export type WindowEffect =
  | Exclude<Effect, { readonly type: 'help' | 'reveal' | 'found' }>
  /** Leave without waiting any longer. */
  | { readonly type: 'quit' }
  /** Ctrl-Z: give the terminal back to the shell. */
  | { readonly type: 'suspend' }
  /** Open the draft of a room in the person's own editor. The result comes back as an event `draft-edited`. */
  | { readonly type: 'edit-draft'; readonly room: string; readonly text: string }
  /** Draw every cell again: another program wrote on the screen. */
  | { readonly type: 'repaint' };

export type WindowUpdated = Updated<WindowState, WindowEffect>;

/** The editor of a room's draft. The model has the last word on text and cursor: it may have completed a word, for example. */
export function editorOf({ chat, editors }: WindowState, { draftId, draft, cursor } = chat.current): Editor {
  const editor = editors.get(draftId);
  return editor ? followDraft(editor, draft, cursor) : editorWith(draft, cursor);
}

/** Changes the editor of a room, and with it the draft. Forgets the editors of closed rooms. */
export function withEditor(state: WindowState, editor: Editor, room = state.chat.current): WindowState {
  if (editor === editorOf(state, room)) return state;
  const chat = setDraft(state.chat, draftIn(editor), cursorIn(editor), room);
  const open = new Set(roomsOf(chat).map(({ draftId }) => draftId));
  const editors = new Map([...state.editors].filter(([id]) => open.has(id))).set(room.draftId, editor);
  return { ...state, chat, editors };
}
