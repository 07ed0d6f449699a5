/** The input. The browser edits the text; the model completes it, keeps it as a draft, and runs it. */

import { Component, createRef } from 'preact';
import { roomLabel } from '../../chat/names';
import { lineCommand } from '../../client/commands/table';
import { accept, cancelCompletion, complete, menuFor } from '../../client/model/completion';
import { setDraft } from '../../client/model/drafts';
import type { Updated } from '../../client/model/effects';
import { lastMessageOf } from '../../client/model/lines';
import type { ChatModel } from '../../client/model/model';
import { beginCommand, enter, pick } from '../../client/model/run-command';
import { isInCodeBlock } from '../../client/text/code';
import { type Chat, chooseFiles } from '../chat';

const MAX_SHOWN = 6;
const MAX_WORD_UNITS = 256;
/** A word that begins like this is completed without Tab, which phones do not have. */
const INVITING = /^\/\w*$|(?:^|\s)[@#]\S*$/;

export class Composer extends Component<{ chat: Chat }> {
  private readonly ref = createRef<HTMLTextAreaElement>();

  private get input(): HTMLTextAreaElement {
    return this.ref.current as HTMLTextAreaElement;
  }

  override componentDidMount(): void {
    // At once, not with the next draw: a key may come before that.
    this.props.chat.onDraft = () => this.showDraft();
    this.showDraft();
  }

  private showDraft(): void {
    const { draft, cursor } = this.props.chat.model.current;
    const { input } = this;
    if (!input || input.value === draft) return;
    input.value = draft;
    input.selectionEnd = cursor;
  }

  private readonly onInput = () => {
    const { value, selectionEnd } = this.input;
    this.props.chat.act((model) => setDraft(model, value, selectionEnd));
  };

  private readonly onChosen = ({ target }: Event) => {
    const input = target as HTMLInputElement;
    this.props.chat.send([...(input.files ?? [])]);
    input.value = '';
    this.input.focus();
  };

  private readonly onKeyDown = (event: KeyboardEvent) => {
    const { key, shiftKey: shift, ctrlKey, isComposing } = event;
    const { chat } = this.props;
    if (isComposing) return;
    if (key === 'Enter' && !shift && !isInCodeBlock(this.input.value) && !matchMedia('(pointer: coarse)').matches)
      this.onSubmit(event);
    if (key === 'y' && ctrlKey && this.input.value === '' && chat.model.orphanedDraft) {
      event.preventDefault();
      this.input.value = chat.model.orphanedDraft.text;
      this.onInput();
    }
    if (key === 'ArrowUp' && this.input.value === '' && lastMessageOf(chat.model.current, chat.model.person)) {
      event.preventDefault();
      chat.act((model) => beginCommand(pick(model, undefined), lineCommand('Edit')));
    }
    if (key === 'PageUp' || key === 'PageDown') {
      event.preventDefault();
      const lines = document.querySelector('.lines') as HTMLElement;
      // At the top there is nothing to scroll, but there may be earlier lines.
      if (key === 'PageUp' && lines.scrollTop === 0) lines.querySelector('button')?.click();
      lines.scrollTop += (key === 'PageUp' ? -0.9 : 0.9) * lines.clientHeight;
    }
    // Shift-Tab always leaves the input, and Tab does if there is nothing to complete.
    if ((key !== 'Tab' || shift) && key !== 'Escape') return;
    if (!chat.model.menu) this.onInput();
    const before = this.input.value;
    chat.act(key === 'Tab' ? complete : cancelCompletion);
    if (this.input.value !== before) event.preventDefault();
  };

  private readonly onSubmit = (event: Event) => {
    event.preventDefault();
    const { value } = this.input;
    if (value.trim() !== '') this.finish((model) => enter(setDraft(model, value, value.length)));
  };

  private finish(change: (model: ChatModel) => Updated | ChatModel): void {
    this.props.chat.act(change);
    this.input.focus();
  }

  render({ chat: { model } }: this['props']) {
    const { name, draft, cursor } = model.current;
    const menu =
      model.menu ?? (INVITING.test(draft.slice(0, cursor).slice(-MAX_WORD_UNITS)) ? menuFor(model) : undefined);
    const first = Math.max(0, (menu?.at ?? 0) + 1 - MAX_SHOWN);
    const label = name ? `Message to ${roomLabel(name)}` : '/join ROOM';
    return (
      <form class="composer" onSubmit={this.onSubmit}>
        {menu && (
          <ul aria-label="Completions">
            {menu.candidates.slice(first, first + MAX_SHOWN).map(({ text, note }, at) => (
              <li key={text}>
                <button
                  type="button"
                  aria-current={first + at === model.menu?.at}
                  onClick={() => this.finish((now) => accept(now, { ...menu, at: first + at }))}
                >
                  <bdi>{text}</bdi> <small>{note}</small>
                </button>
              </li>
            ))}
          </ul>
        )}
        <input type="file" multiple hidden onChange={this.onChosen} />
        <button type="button" aria-label="Send a file" title="Send a file" onClick={chooseFiles}>
          +
        </button>
        <textarea
          ref={this.ref}
          dir="auto"
          rows={draft.split('\n', MAX_SHOWN).length}
          aria-label={label}
          placeholder={label}
          onInput={this.onInput}
          onKeyDown={this.onKeyDown}
        />
        <button type="submit">Send</button>
      </form>
    );
  }
}
