/**
 * What the person writes: in the room, in a thread, or in place of an earlier line. The draft of a room is the model's. If it is a reply,
 * it begins with the command for that, which the input does not show.
 */

import { type Action, post, say } from '../client/commands/actions';
import { tellTyping } from '../client/model/attention';
import { setDraft } from '../client/model/drafts';
import type { ChatModel } from '../client/model/model';
import { enter, run, tooLong } from '../client/model/run-command';
import type { ClientEvent, MessageEvent } from '../client/session/events';
import type { Chat } from './chat';

/** Each has an input. */
export type Place = 'room' | 'thread';

export interface Draft {
  readonly text: string;
  readonly cursor: number;
  /** The index of the line that it answers or replaces. */
  readonly about?: number | undefined;
  readonly isEdit?: boolean;
}

const REPLY = /^\/reply #([1-9]\d{0,14}) /;
const EMPTY: Draft = { text: '', cursor: 0 };
const MAX_THREAD_DRAFTS = 32;

/** `draftId`: that of its room, which stays when that is renamed. */
type Edit = Draft & { readonly about: number; readonly draftId: number };

export class Writing {
  /** Each input that is shown has a function here that fills it. */
  readonly inputs = new Set<() => void>();
  hasTypedCommand = false;
  private edit: Edit | undefined;
  /** The last edit comes back if it is refused. `id`: of its post. */
  private sent: { readonly id: string; readonly edit: Edit } | undefined;
  /** By the position of the thread's first line. */
  private threadDrafts = new Map<number, Draft>();

  constructor(private readonly chat: Chat) {}

  /** Not with the next draw: a key may come before that. */
  showAtOnce(): void {
    for (const fill of this.inputs) fill();
    this.chat.redraw();
  }

  /** Where one answers or edits this line. */
  placeOf(index: number): Place {
    return this.chat.threads.has(index) ? 'thread' : 'room';
  }

  read(place: Place): Draft {
    const { edit } = this;
    const { draft, cursor, draftId } = this.chat.model.current;
    if (edit?.draftId === draftId && this.placeOf(edit.about) === place) return edit;
    if (place === 'thread') return this.threadDrafts.get(this.first?.position ?? 0) ?? EMPTY;
    const [command = '', index] = REPLY.exec(draft) ?? [];
    return { text: draft.slice(command.length), cursor: cursor - command.length, about: Number(index) || undefined };
  }

  about(place: Place): number | undefined {
    return this.read(place).about;
  }

  write(place: Place, change: Partial<Draft>): void {
    const before = this.read(place);
    const draft = { ...before, ...change };
    if (before.isEdit) this.edit = draft as Edit;
    else if (place === 'thread') this.writeInThread(before, draft);
    else {
      const command = draft.about ? `/reply #${draft.about} ` : '';
      this.chat.act((model) => setDraft(model, command + draft.text, command.length + draft.cursor));
    }
    this.showAtOnce();
  }

  beginReply({ index }: MessageEvent): void {
    this.edit = undefined;
    this.write(this.placeOf(index), { about: index });
  }

  /** The draft waits meanwhile. */
  beginEdit({ index, text }: MessageEvent): void {
    this.edit = { text, cursor: text.length, about: index, isEdit: true, draftId: this.chat.model.current.draftId };
    this.showAtOnce();
  }

  /** Drops an edit, or makes a plain line of a reply. */
  cancel(place: Place): void {
    if (!this.read(place).isEdit) return this.write(place, { about: undefined });
    this.edit = undefined;
    this.showAtOnce();
  }

  submit(place: Place): void {
    const { text, about, isEdit } = this.read(place);
    const { name: room } = this.chat.model.current;
    if (text.trim() === '') return;
    this.hasTypedCommand ||= place === 'room' && about === undefined && /^\/[a-z]/.test(text);
    if (isEdit) {
      const edit = this.edit as Edit;
      if (!this.run(post({ type: 'edit', room, index: edit.about, text }))) return;
      this.sent = { id: String(this.chat.model.posts), edit };
      this.cancel(place);
    } else if (place === 'room') this.chat.act(enter);
    else if (this.run(say(room, text, 'message', about ?? this.first?.index)))
      this.write(place, { ...EMPTY, about: undefined });
  }

  onEvent(event: ClientEvent): void {
    if ((event.type !== 'error' && event.type !== 'ack') || !this.sent || event.id !== this.sent.id) return;
    if (event.type === 'error') this.edit ??= this.sent.edit;
    this.sent = undefined;
    this.showAtOnce();
  }

  private get first(): MessageEvent | undefined {
    return this.chat.threads.shown?.messages[0];
  }

  /** @returns false if it is too long */
  private run(action: Action): boolean {
    const problem = tooLong(action, this.chat.model.maxTextBytes);
    if (problem === '') this.chat.act((model) => run(model, action));
    else this.chat.toast(this.chat.inWords(problem), 'error');
    return problem === '';
  }

  private writeInThread(before: Draft, draft: Draft): void {
    const key = this.first?.position ?? 0;
    this.threadDrafts.delete(key);
    this.threadDrafts = new Map([...this.threadDrafts, [key, draft] as const].slice(-MAX_THREAD_DRAFTS));
    this.chat.act((model) => {
      const told = tellTyping(withDraft(model, before), withDraft(model, draft));
      return { model: { ...model, typed: told.model.typed }, effects: told.effects };
    });
  }
}

/** The model as it would be if this were the draft of its room. */
export function withDraft(model: ChatModel, { text, cursor }: Draft): ChatModel {
  return { ...model, current: { ...model.current, draft: text, cursor } };
}
