/**
 * The user's drafts: in the room, in a thread, or as an edit of an earlier message. The room's draft lives in the model. A reply
 * is stored there with a `/reply #N` prefix, which the input hides.
 */

import { type Action, post, say } from '../client/commands/actions';
import { tellTyping } from '../client/model/attention';
import { setDraft } from '../client/model/drafts';
import type { ChatModel } from '../client/model/model';
import { enter, tooLong } from '../client/model/run-command';
import type { ClientEvent, MessageEvent } from '../client/session/events';
import type { Chat } from './chat';

/** Identifies one of the two message inputs. */
export type ComposerKind = 'room' | 'thread';

export interface Draft {
  readonly text: string;
  readonly cursor: number;
  /** The index of the message that the draft replies to or edits. */
  readonly about?: number | undefined;
  readonly isEdit?: boolean;
}

const REPLY = /^\/reply #([1-9]\d{0,14}) /;
const EMPTY: Draft = { text: '', cursor: 0 };
const MAX_THREAD_DRAFTS = 32;

/** An edit in progress. `draftId` identifies its room, even across a rename. */
type Edit = Draft & { readonly about: number; readonly draftId: number };

export class Drafts {
  /** One callback per mounted input, which copies the current draft into it. */
  readonly inputs = new Set<() => void>();
  hasTypedCommand = false;
  private edit: Edit | undefined;
  /** The last submitted edit and its command ID, kept so that the edit returns to the input if it is refused. */
  private sent: { readonly id: string; readonly edit: Edit } | undefined;
  /** The drafts of threads, by the position of the thread's first message. */
  private threadDrafts = new Map<number, Draft>();

  constructor(private readonly chat: Chat) {}

  /** Updates the inputs synchronously, because the next keystroke may arrive before the next render. */
  syncInputs(): void {
    for (const fill of this.inputs) fill();
    this.chat.redraw();
  }

  /** Which message input, the room's or the thread panel's, to use for replying to or editing the message with this index. */
  composerFor(index: number): ComposerKind {
    return this.chat.threads.has(index) ? 'thread' : 'room';
  }

  read(kind: ComposerKind): Draft {
    const { edit } = this;
    const { draft, cursor, draftId } = this.chat.model.current;
    if (edit?.draftId === draftId && this.composerFor(edit.about) === kind) return edit;
    if (kind === 'thread') return this.threadDrafts.get(this.first?.position ?? 0) ?? EMPTY;
    const [command = '', index] = REPLY.exec(draft) ?? [];
    return { text: draft.slice(command.length), cursor: cursor - command.length, about: Number(index) || undefined };
  }

  write(kind: ComposerKind, change: Partial<Draft>): void {
    const before = this.read(kind);
    const draft = { ...before, ...change };
    if (before.isEdit) this.edit = draft as Edit;
    else if (kind === 'thread') this.writeInThread(before, draft);
    else {
      const command = draft.about ? `/reply #${draft.about} ` : '';
      this.chat.act((model) => setDraft(model, command + draft.text, command.length + draft.cursor));
    }
    this.syncInputs();
  }

  beginReply({ index }: MessageEvent): void {
    this.edit = undefined;
    this.write(this.composerFor(index), { about: index });
  }

  /** Starts editing a message. The input's draft is kept, and reappears after the edit. */
  beginEdit({ index, text }: MessageEvent): void {
    this.edit = { text, cursor: text.length, about: index, isEdit: true, draftId: this.chat.model.current.draftId };
    this.syncInputs();
  }

  /** Discards the edit in progress, or turns a reply into an ordinary draft. */
  cancel(kind: ComposerKind): void {
    if (!this.read(kind).isEdit) return this.write(kind, { about: undefined });
    this.edit = undefined;
    this.syncInputs();
  }

  submit(kind: ComposerKind): void {
    const { text, about, isEdit } = this.read(kind);
    const { name: room } = this.chat.model.current;
    if (text.trim() === '') return;
    this.hasTypedCommand ||= kind === 'room' && about === undefined && /^\/[a-z]/.test(text);
    if (isEdit) {
      const edit = this.edit as Edit;
      if (!this.run(post({ type: 'edit', room, index: edit.about, text }))) return;
      this.sent = { id: String(this.chat.model.posts), edit };
      this.cancel(kind);
    } else if (kind === 'room') this.chat.act(enter);
    else if (this.run(say(room, text, 'message', about ?? this.first?.index)))
      this.write(kind, { ...EMPTY, about: undefined });
  }

  onEvent(event: ClientEvent): void {
    if ((event.type !== 'error' && event.type !== 'ack') || !this.sent || event.id !== this.sent.id) return;
    if (event.type === 'error') this.edit ??= this.sent.edit;
    this.sent = undefined;
    this.syncInputs();
  }

  private get first(): MessageEvent | undefined {
    return this.chat.threads.shown?.messages[0];
  }

  /** Runs the action. @returns false, after showing an error, if its text is too long */
  private run(action: Action): boolean {
    const problem = tooLong(action, this.chat.model.maxTextBytes);
    if (problem === '') this.chat.run(action);
    else this.chat.toasts.add(this.chat.formatNotice(problem), true);
    return problem === '';
  }

  private writeInThread(before: Draft, draft: Draft): void {
    const key = this.first?.position ?? 0;
    this.threadDrafts.delete(key);
    this.threadDrafts = new Map([...this.threadDrafts, [key, draft] as const].slice(-MAX_THREAD_DRAFTS));
    this.chat.act((model) => {
      const typing = tellTyping(withDraft(model, before), withDraft(model, draft));
      return { model: { ...model, typed: typing.model.typed }, effects: typing.effects };
    });
  }
}

/** A copy of the model with this draft as the current room's draft. */
export function withDraft(model: ChatModel, { text, cursor }: Draft): ChatModel {
  return { ...model, current: { ...model.current, draft: text, cursor } };
}
