/**
 * The user's drafts: in a room, in a thread, or as an edit of an earlier message. Room and thread drafts are kept in the chat model, where
 * a reply has the prefix `/reply #N`, which the input hides. All tabs share the drafts through the browser's storage.
 */

import { type Action, post, say } from '../../client/commands/actions';
import type { ClientEvent, MessageEvent } from '../../client/session/events';
import { withEmoji } from '../../client/text/emoji';
import { REPLY_PREFIX, reconcileDrafts, replyDraft, setDraft } from '../../ui/drafts';
import { noEffects } from '../../ui/effects';
import { messageAt, scrollToEnd } from '../../ui/messages';
import type { RoomDraft } from '../../ui/model';
import { changeCurrent } from '../../ui/rooms';
import { enter, promptFirst, replyFieldsOf, tooLong } from '../../ui/run-command';
import { setInRoom } from '../../ui/thread';
import type { Chat } from './chat';
import { sentence } from './notice-text';
import { DRAFTS, EDITS, load, save } from './storage';

export const REPLIES_ONLY = 'Only moderators start messages here. You can react to a message, or reply in its thread.';

/** One of the two places with a message list and an input. */
export type Pane = 'room' | 'thread';

export interface Draft {
  readonly text: string;
  readonly cursor: number;
  /** The index of the message that the draft replies to or edits. */
  readonly about?: number | undefined;
  readonly isEdit?: boolean;
}

/** An edit in progress. `key` identifies its room or thread. */
type Edit = Draft & { readonly about: number; readonly key: string };

/** Max unfinished edits. The oldest is dropped. */
const MAX_EDITS = 16;

export class Drafts {
  /** One callback per mounted input, which copies the current draft into it. */
  readonly inputs = new Set<() => void>();
  hasTypedCommand = false;
  /** The drafts in the browser's storage, as this tab last saw them. */
  stored = load<readonly RoomDraft[]>(DRAFTS) ?? [];
  private edits = load<readonly Edit[]>(EDITS) ?? [];
  /** The last submitted edit and its command ID, kept so that the edit returns to the input if it is refused. */
  private sent: { readonly id: string; readonly edit: Edit } | undefined;

  constructor(private readonly chat: Chat) {
    addEventListener('storage', ({ key }) => {
      if (key === DRAFTS && !chat.ending) this.reconcile();
      if (key === EDITS) this.edits = load(EDITS) ?? [];
      this.syncInputs();
    });
  }

  /** Saves the drafts in the browser's storage. Returns false if the storage is full or disabled. */
  save(): boolean {
    const drafts = this.reconcile();
    const isSaved = JSON.stringify(drafts) === JSON.stringify(this.stored) || save(DRAFTS, drafts) === '';
    if (isSaved) this.stored = drafts;
    return isSaved;
  }

  /**
   * Merges the drafts that other tabs have stored into this tab's model. It sets the model directly, because a change through `Chat.act`
   * would send other people a typing indicator.
   */
  private reconcile(): readonly RoomDraft[] {
    const base = this.stored;
    this.stored = load(DRAFTS) ?? base;
    const { model, drafts } = reconcileDrafts(this.chat.model, base, this.stored);
    this.chat.model = model;
    this.syncInputs();
    return drafts;
  }

  private setEdit(key: string, edit?: Draft): void {
    const others = this.edits.filter((one) => one.key !== key);
    this.edits = edit ? [...others, { ...edit, key } as Edit].slice(-MAX_EDITS) : others;
    save(EDITS, this.edits);
    this.syncInputs();
  }

  /** Updates the inputs synchronously, because the next keystroke may arrive before the next render. */
  syncInputs(): void {
    for (const fill of this.inputs) fill();
    this.chat.redraw();
  }

  /** Which message input, the room's or the thread panel's, to use for replying to or editing the message with this index. */
  paneOf(index: number): Pane {
    const { thread } = this.chat.model;
    return thread && messageAt(thread, index) ? 'thread' : 'room';
  }

  /**
   * Returns a key for the room or thread that an input writes to, which stays the same if the room is renamed or
   * closed. A key made from `draftId` is valid only in this tab, and one made from `id` in all tabs.
   */
  keyOf(pane: Pane, by: 'draftId' | 'id' = 'draftId'): string {
    const { current, thread } = this.chat.model;
    return `${current[by]} ${pane === 'thread' ? thread?.root : ''}`;
  }

  read(pane: Pane): Draft {
    const edit = this.edits.find(({ key }) => key === this.keyOf(pane, 'id'));
    const { draft, cursor } = this.chat.modelOf(pane).current;
    if (edit) return edit;
    const [command = '', index] = REPLY_PREFIX.exec(draft) ?? [];
    return { text: draft.slice(command.length), cursor: cursor - command.length, about: Number(index) || undefined };
  }

  write(pane: Pane, change: Partial<Draft>): void {
    const before = this.read(pane);
    const draft = { ...before, ...change };
    if (before.isEdit) return this.setEdit(this.keyOf(pane, 'id'), draft);
    const command = replyDraft('', draft.about);
    this.chat.actIn(pane, (model) => noEffects(setDraft(model, command + draft.text, command.length + draft.cursor)));
    this.syncInputs();
  }

  beginReply({ index }: MessageEvent): void {
    if (this.read('thread').isEdit) return;
    this.write('thread', { about: index === this.chat.model.thread?.root ? undefined : index });
  }

  /** Whether the input would start a message in a room where the user may only reply. */
  isBlocked(pane: Pane): boolean {
    return pane === 'room' && this.chat.model.current.row?.repliesOnly === true && !this.read(pane).about;
  }

  /** Starts editing a message. The input's draft is kept, and reappears after the edit. */
  beginEdit({ index, text }: MessageEvent): void {
    this.setEdit(this.keyOf(this.paneOf(index), 'id'), { text, cursor: text.length, about: index, isEdit: true });
  }

  /** Discards the edit in progress, or turns a reply into an ordinary draft. */
  cancel(pane: Pane): void {
    if (!this.read(pane).isEdit) return this.write(pane, { about: undefined });
    this.setEdit(this.keyOf(pane, 'id'));
  }

  submit(pane: Pane): void {
    const { text, about, isEdit } = this.read(pane);
    const { name: room } = this.chat.model.current;
    const isCommand = about === undefined && /^\/[a-z-]+(\s|$)/.test(text);
    const hasFiles = this.chat.attachments.waitingIn(this.keyOf(pane)).length > 0;
    if (hasFiles && !isEdit && !isCommand)
      return this.chat.modelOf(pane).current.isUrgent ? this.sendUrgentWithFiles(pane) : this.sendFiles(pane);
    if (text.trim() === '') return;
    this.hasTypedCommand ||= isCommand;
    if (isEdit) {
      const edit = this.read(pane) as Edit;
      const action = post({ type: 'edit', room, index: edit.about, text });
      if (!this.maySend(action, text)) return;
      this.chat.run(action, pane);
      this.sent = { id: String(this.chat.model.posts), edit };
      this.cancel(pane);
    } else this.chat.actIn(pane, enter);
    this.save();
  }

  /** Sends the files that wait in an input, with its text as their caption. */
  private sendFiles(pane: Pane): void {
    const { chat } = this;
    const draft = this.read(pane);
    const key = this.keyOf(pane);
    const { current } = chat.modelOf(pane);
    const text = withEmoji(draft.text.trim());
    if (!this.maySend(say(current.name, text, 'message'), draft.text)) return;
    const reply = { ...replyFieldsOf(current), ...(draft.about && { target: draft.about }) };
    chat.attachments.send(key, { room: current.name, text, ...reply }, text && replyDraft(draft.text, draft.about));
    this.write(pane, { text: '', cursor: 0, about: undefined });
    // Sending scrolls to the end of the room. Count the files as a post, so that the messages skipped by that jump stay unread.
    chat.actIn(pane, (model) => noEffects(changeCurrent({ ...model, posts: model.posts + 1 }, scrollToEnd)));
    chat.saveDrafts();
    if (reply.inRoom) chat.act((model) => setInRoom(model, false));
  }

  /**
   * Sends an urgent text as a message of its own, followed by the attached files. A file cannot be urgent, and paging
   * must not wait for an upload.
   */
  private sendUrgentWithFiles(pane: Pane): void {
    const { chat } = this;
    const { text, about } = this.read(pane);
    const { current } = chat.modelOf(pane);
    if (text.trim() === '')
      return chat.toasts.add('A file cannot be urgent. Write a message too, or turn Urgent off.', true);
    const reply = { ...replyFieldsOf(current), ...(about && { target: about }) };
    chat.actIn(pane, enter);
    this.save();
    // Send the files only if the text was sent. It stays in the input if it was rejected or needs a confirmation.
    if (this.read(pane).text === '')
      chat.attachments.send(this.keyOf(pane), { room: current.name, text: '', ...reply }, '');
  }

  onEvent(event: ClientEvent): void {
    if ((event.type !== 'error' && event.type !== 'ack') || !this.sent || event.id !== this.sent.id) return;
    const { edit } = this.sent;
    if (event.type === 'error' && !this.edits.some(({ key }) => key === edit.key)) this.setEdit(edit.key, edit);
    this.sent = undefined;
  }

  /**
   * Applies the checks for a new message to an edit or a caption. Returns false after showing an error or a question.
   */
  private maySend(action: Action, text: string): boolean {
    const { model, toasts } = this.chat;
    const problem = tooLong(action, model.maxTextBytes);
    const prompted = problem ? undefined : promptFirst(model, action, text);
    if (problem) toasts.add(sentence(problem), true);
    else this.chat.act((now) => prompted ?? { ...now, confirmation: undefined, unnotified: undefined });
    return !problem && !prompted;
  }
}
