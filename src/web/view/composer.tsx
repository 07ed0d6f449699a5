/** The message input of a room or a thread. The browser handles the editing, and the model supplies the completions. */

import { Component, createRef } from 'preact';
import { isConversation } from '../../chat/values/names';
import { isInCodeBlock } from '../../client/text/code';
import { namedLabel } from '../../client/text/names';
import { plainQuotation } from '../../client/text/quotation';
import { sanitizeLine } from '../../client/text/sanitize';
import { accept, menuFor, suggestionsFor } from '../../ui/completion';
import { withDraft } from '../../ui/drafts';
import { noEffects } from '../../ui/effects';
import { inputNotes } from '../../ui/input-notes';
import { lastMessageOf } from '../../ui/messages';
import type { ChatModel, Menu } from '../../ui/model';
import { setUrgent } from '../../ui/reach';
import { setInRoom } from '../../ui/thread';
import { isGuest } from '../core/catalog';
import { type Chat, chooseFiles } from '../core/chat';
import { type Draft, type Pane, REPLIES_ONLY } from '../core/drafts';
import { EMOJI_NAMES, loadEmojiNames } from '../core/emoji-names';
import { focusInput } from '../core/focus';
import type { Part, Replacement } from '../core/formatting';
import { Icon, IconButton } from '../core/icon';
import { CONTROL, isTouch } from '../core/screen';
import { Avatar } from './avatar';
import { WaitingFile } from './files';
import { boundsOf } from './menu';
import { beginEdit, messageAt } from './message-menu';

const MAX_SHOWN = 6;
/** The input is sized by a hidden copy of its text. That copy is truncated to this length, enough to reach the maximum height. */
const MAX_MEASURED_UNITS = 8192;
const EMOJI_BEGUN = /(?:^|\W):[\w+-]/;
const EMOJI_NAMED = /:[\w+-]+:/;

/** The module for Markdown shortcuts. It is loaded after the first render, to keep it out of the initial bundle. */
let formatting: typeof import('../core/formatting') | undefined;

export class Composer extends Component<{ chat: Chat; pane: Pane }> {
  private readonly ref = createRef<HTMLTextAreaElement>();
  /**
   * The completion menu's state. `at` is the index of the selected entry.
   * `how` says whether the user opened the menu with Tab or closed it with Esc. If unset, the menu opens as they type.
   */
  private list: { readonly how?: 'requested' | 'closed'; readonly at: number } = { at: 0 };

  private get input(): HTMLTextAreaElement {
    return this.ref.current as HTMLTextAreaElement;
  }

  private get draft(): Draft {
    return this.props.chat.drafts.read(this.props.pane);
  }

  private get menu(): Menu | undefined {
    const { draft, list } = this;
    const model = withDraft(this.props.chat.model, draft);
    if (list.how === 'closed') return undefined;
    const menu = list.how ? menuFor(model) : suggestionsFor(model);
    return menu && { ...menu, at: list.at % menu.candidates.length };
  }

  override componentDidMount(): void {
    this.props.chat.drafts.inputs.add(this.fill);
    import('../core/formatting').then((loaded) => (formatting = loaded)).catch(() => {});
    this.fill();
  }

  override componentDidUpdate(): void {
    this.fill();
  }

  override componentWillUnmount(): void {
    this.props.chat.drafts.inputs.delete(this.fill);
  }

  private readonly fill = () => {
    const { input, draft } = this;
    const { dataset } = input.parentElement as HTMLElement;
    const measured = draft.text.slice(0, MAX_MEASURED_UNITS);
    if (dataset.text !== measured) dataset.text = measured;
    if (input.value === draft.text) return;
    input.value = draft.text;
    input.selectionEnd = draft.cursor;
  };

  private write(text: string, cursor: number): void {
    const { chat, pane } = this.props;
    this.list = { at: 0 };
    chat.drafts.write(pane, { text, cursor });
    if (!EMOJI_NAMES && EMOJI_BEGUN.test(text)) void loadEmojiNames().then(() => chat.redraw());
  }

  private readonly onInput = () => this.write(this.input.value, this.input.selectionEnd);

  private showList(list: Composer['list']): void {
    this.list = list;
    this.forceUpdate();
  }

  private complete(menu: Menu): void {
    const { draft, cursor } = accept(this.props.chat.model, menu).current;
    this.write(draft, cursor);
    this.input.focus();
  }

  private readonly pickEmoji = (event: Event) => {
    const { selectionStart, selectionEnd } = this.input;
    const choose = (emoji: string) => {
      const { text } = this.draft;
      this.write(text.slice(0, selectionStart) + emoji + text.slice(selectionEnd), selectionStart + emoji.length);
      focusInput(this.props.pane);
    };
    this.props.chat.navigation.open({ type: 'emoji', near: boundsOf(event), choose });
  };

  private readonly toggleUrgent = () => {
    const { chat, pane } = this.props;
    chat.actIn(pane, (model) => noEffects(setUrgent(model, !model.current.isUrgent)));
    this.input.focus();
  };

  private readonly onChosen = ({ target }: Event) => {
    const input = target as HTMLInputElement;
    this.props.chat.attach(this.props.pane, [...(input.files ?? [])]);
    input.value = '';
  };

  /**
   * Replaces a range of the text. It uses the deprecated `execCommand`, as nothing else keeps the browser's undo
   * history.
   */
  private replace({ from, to, text, cursor }: Replacement): void {
    this.input.setSelectionRange(from, to);
    document.execCommand('insertText', false, text);
    this.input.setSelectionRange(from + (cursor ?? 0), from + (cursor ?? text.length));
  }

  private readonly onPaste = (event: ClipboardEvent) => {
    const { value, selectionStart: from, selectionEnd: to } = this.input;
    const [plain = '', html = ''] = ['plain', 'html'].map((type) =>
      event.clipboardData?.getData(`text/${type}`).replaceAll('\r', ''),
    );
    if (!/<a\s/i.test(html) || plain.length > this.props.chat.model.maxTextBytes || isInCodeBlock(value.slice(0, from)))
      return;
    const text = formatting?.withAddresses(plain, partsOf(new DOMParser().parseFromString(html, 'text/html').body));
    if (!text || text === plain) return;
    event.preventDefault();
    this.replace({ from, to, text, cursor: text.length });
  };

  private readonly onKeyDown = (event: KeyboardEvent) => {
    if (event.altKey) return;
    // Moving the cursor fires no `input` event, so update the draft's cursor first.
    if (this.draft.cursor !== this.input.selectionEnd) this.onInput();
    if (!this.onKeyOfList(event) && !this.onKey(event)) return;
    event.preventDefault();
    event.stopPropagation();
  };

  /** Handles a key for the completion menu. @returns false if the key was not used, such as Tab with nothing to complete */
  private onKeyOfList({ key, shiftKey }: KeyboardEvent): boolean {
    const { menu, list, draft } = this;
    if (shiftKey) return false;
    if (!menu) {
      const requested = key === 'Tab' && menuFor(withDraft(this.props.chat.model, draft));
      if (requested && requested.candidates.length === 1) this.complete(requested);
      else if (requested) this.showList({ how: 'requested', at: 0 });
      return Boolean(requested);
    }
    const by = { ArrowUp: menu.candidates.length - 1, ArrowDown: 1 }[key];
    const isWhole = menu.at === 0 && menu.candidates.some(({ text }) => menu.before.endsWith(text));
    if (by !== undefined) this.showList({ ...list, at: menu.at + by });
    else if (key === 'Escape') this.showList({ how: 'closed', at: 0 });
    else if (key === 'Tab' || (key === 'Enter' && !isWhole)) this.complete(menu);
    else return false;
    return true;
  }

  /** Handles the input's other shortcuts. @returns whether the key was consumed */
  private onKey({ key, shiftKey, ctrlKey, metaKey }: KeyboardEvent): boolean {
    const { chat, pane } = this.props;
    const { current, person, orphanedDraft } = chat.modelOf(pane);
    const { text, about } = this.draft;
    const last =
      key === 'ArrowUp' && text === '' && !about && current.echoes.length === 0 && lastMessageOf(current, person);
    const mark = (CONTROL === 'Ctrl' ? ctrlKey : metaKey) && !shiftKey && { b: '**', i: '*' }[key.toLowerCase()];
    if (key === 'Enter' && !shiftKey && !isInCodeBlock(text) && !isTouch()) void this.submit();
    else if (key === 'Escape' && about) chat.drafts.cancel(pane);
    else if (key === 'y' && ctrlKey && text === '' && orphanedDraft)
      this.write(orphanedDraft.text, orphanedDraft.text.length);
    else if (mark && formatting)
      this.replace(formatting.toggleEmphasis(text, this.input.selectionStart, this.input.selectionEnd, mark));
    else if (last) beginEdit(chat, last);
    else if (key === 'PageUp' || key === 'PageDown') turnPage(pane, key === 'PageUp' ? -1 : 1);
    else return false;
    return true;
  }

  private async submit(): Promise<void> {
    const { chat, pane } = this.props;
    const key = chat.drafts.keyOf(pane);
    this.input.focus();
    if (!EMOJI_NAMES && EMOJI_NAMED.test(this.draft.text)) await loadEmojiNames();
    if (chat.drafts.keyOf(pane) === key) chat.drafts.submit(pane);
  }

  private readonly onSubmit = (event: Event) => {
    event.preventDefault();
    void this.submit();
  };

  render({ chat, pane }: this['props']) {
    const { name, row } = chat.model.current;
    const { draft, menu } = this;
    const { text, about, isEdit } = draft;
    const files = isEdit ? [] : chat.attachments.waitingIn(chat.drafts.keyOf(pane));
    const isUrgent = !isEdit && chat.modelOf(pane).current.isUrgent === true;
    const label =
      pane === 'thread'
        ? 'Reply in the thread'
        : name
          ? `Message ${namedLabel(chat.model.profiles, name)}`
          : 'Join a room to send messages';
    return (
      <form class="composer" onSubmit={this.onSubmit}>
        {menu && <Completions menu={menu} onChoose={(at) => this.complete({ ...menu, at })} />}
        <span class="sr-only" role="status">
          {menu && Object.values(menu.candidates[menu.at] ?? {}).join(' ')}
        </span>
        <Notes
          model={chat.modelOf(pane)}
          text={text}
          effect={isUrgent ? urgentEffect(name, files.length > 0) : undefined}
        />
        {about && (
          <div class="about">
            <Icon name={isEdit ? 'edit' : 'reply'} />
            <small class="truncated">
              <b>{isEdit ? 'Editing your message' : 'Replying to'}</b>{' '}
              {!isEdit && <bdi>{sanitizeLine(plainQuotation(chat.model, about, messageAt(chat, about)))}</bdi>}
            </small>
            <IconButton icon="close" label="Cancel" onClick={() => chat.drafts.cancel(pane)} />
          </div>
        )}
        {files.length > 0 && (
          <ul class="attached" aria-label="Files to send">
            {files.map((one) => (
              <WaitingFile key={one.id} chat={chat} pane={pane} attached={one} />
            ))}
          </ul>
        )}
        <div class="field">
          <input type="file" multiple hidden onChange={this.onChosen} />
          <IconButton icon="plus" label="Attach a file" onClick={() => chooseFiles(pane)} />
          <div class="growing">
            <textarea
              ref={this.ref}
              dir="auto"
              rows={1}
              aria-label={label}
              placeholder={isUrgent ? 'Urgent message' : files.length > 0 ? 'Add a caption' : label}
              onInput={this.onInput}
              onPaste={this.onPaste}
              onKeyDown={this.onKeyDown}
            />
          </div>
          {!isEdit && !isGuest(chat) && (
            <button
              type="button"
              class="urgent"
              aria-pressed={isUrgent}
              onMouseDown={keepFocus}
              onClick={this.toggleUrgent}
            >
              <Icon name="alert" /> Urgent
            </button>
          )}
          <IconButton icon="smile" label="Emoji" onClick={this.pickEmoji} />
          <button
            type="submit"
            class={text.trim() === '' && files.length === 0 ? 'icon-button' : 'icon-button primary'}
            aria-label={isEdit ? 'Save' : 'Send'}
            onMouseDown={keepFocus}
          >
            <Icon name={isEdit ? 'check' : 'up'} />
          </button>
        </div>
        {pane === 'thread' && !isEdit && (!row?.repliesOnly || chat.model.thread?.inRoom) && (
          <label>
            <input
              type="checkbox"
              checked={chat.model.thread?.inRoom}
              onChange={({ currentTarget }) => chat.act((model) => setInRoom(model, currentTarget.checked))}
            />
            Also send to the {isConversation(name) ? 'conversation' : 'room'}
          </label>
        )}
      </form>
    );
  }
}

/**
 * A room's message input. A user who may only reply there sees an explanation instead, except while editing or
 * replying.
 */
export function RoomComposer({ chat }: { chat: Chat }) {
  if (!chat.drafts.isBlocked('room')) return <Composer chat={chat} pane="room" />;
  return (
    <p class="composer replies-only" tabIndex={-1}>
      {REPLIES_ONLY}
    </p>
  );
}

function urgentEffect(room: string, hasFiles: boolean): string {
  const whom = isConversation(room) ? 'them' : 'the people and groups that you @mention';
  const files = hasFiles ? ' Files follow as ordinary messages.' : '';
  return `Pages ${whom} every 5 minutes, even in quiet hours, until somebody acknowledges.${files}`;
}

/**
 * Shows the notes that the user should see before sending, and the button that confirms a mention of the whole room.
 */
function Notes({ model, text, effect }: { model: ChatModel; text: string; effect: string | undefined }) {
  const { current, confirmation: prompt, unnotified } = model;
  const notes = [...inputNotes(model), ...(unnotified?.room === current.key ? unnotified.lines : [])];
  return (
    <div class="notes" aria-live="polite">
      {effect && <p class="effect">{effect}</p>}
      {notes.map((note) => (
        <p key={note}>{sanitizeLine(note)}</p>
      ))}
      {prompt?.audience && prompt.room === current.name && [text, current.draft].includes(prompt.typed) && (
        <p>
          This message mentions the whole room.{' '}
          <button type="submit" class="primary" onMouseDown={keepFocus}>
            Notify {prompt.audience}
          </button>
        </p>
      )}
    </div>
  );
}

function Completions({ menu, onChoose }: { menu: Menu; onChoose: (at: number) => void }) {
  const first = Math.max(0, menu.at + 1 - MAX_SHOWN);
  return (
    <ul class="completions" aria-label="Completions">
      {menu.candidates.slice(first, first + MAX_SHOWN).map(({ text, note }, at) => (
        <li key={text + note}>
          <button
            type="button"
            class="item"
            tabIndex={-1}
            aria-current={first + at === menu.at}
            onMouseDown={keepFocus}
            onClick={() => onChoose(first + at)}
          >
            {text.startsWith('@') && <Avatar of={text.slice(1)} size="small" />}
            <bdi>{text}</bdi> <small class="truncated">{note}</small>
          </button>
        </li>
      ))}
    </ul>
  );
}

/** Keeps a button press from taking the focus from the input, which would close and reopen a phone's keyboard. */
function keepFocus(event: Event): void {
  event.preventDefault();
}

function partsOf(node: Node): readonly Part[] {
  if (node instanceof HTMLAnchorElement) return [[node.text, node.href]];
  return node instanceof Text ? [[node.data]] : [...node.childNodes].flatMap(partsOf);
}

function turnPage(pane: Pane, by: number): void {
  const list = document.querySelector(`.${pane} .messages`) as HTMLElement;
  // PageUp at the very top cannot scroll, so it loads earlier messages instead.
  if (by < 0 && list.scrollTop === 0) list.querySelector<HTMLElement>('.earlier')?.click();
  list.scrollTop += 0.9 * by * list.clientHeight;
}
