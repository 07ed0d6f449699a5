/** Drives the terminal window's reducer, without a screen. */

import type { ClientEvent } from '../../../src/client/session/events';
import { DEFAULT_PREFERENCES } from '../../../src/config/preferences';
import { view } from '../../../src/terminal/screen';
import type { Size, WindowEffect, WindowState } from '../../../src/terminal/state/state';
import { openWindow, update, type WindowEvent, type WindowOpening } from '../../../src/terminal/update';
import { UNICODE_GLYPHS } from '../../../src/terminal/view/style';
import type { ChatModel } from '../../../src/ui/model';
import { TIME } from '../client/events';
import { Driver } from '../ui/driver';

/** A row without its styles and trailing blanks. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: the window's own styles
export const bare = (row: string) => row.replace(/\u001b\[[\d;]*m/g, '').trimEnd();

/** The rows of the message pane, as plain text. */
export const rows = (story: Story) => view(story.state, UNICODE_GLYPHS).conversation.map(bare);

/** The rows below the status line, as plain text: notices, notes and the draft. */
export const inputRows = (story: Story) => view(story.state, UNICODE_GLYPHS).input.map(bare);

export class Story extends Driver<WindowEffect> {
  state: WindowState;
  private entered = '';

  constructor(size: Size = { columns: 80, rows: 24 }, nick = 'alice', start: Partial<WindowOpening> = {}) {
    super();
    // Joins are shown, so that the screens cover how room events are drawn.
    const preferences = { ...DEFAULT_PREFERENCES, joins: 'on' } as const;
    const { model, effects } = openWindow({ nick, room: 'lobby', greeting: [], preferences, ...start }, size, 0);
    this.state = { ...model, chat: { ...model.chat, inputAt: TIME } };
    this.record(effects);
  }

  /** Online and in the lobby. */
  static online(size?: Size): Story {
    return new Story(size).connect();
  }

  get chat(): ChatModel {
    return this.state.chat;
  }

  /** Sets fields of the model. */
  change(fields: Partial<ChatModel>): this {
    this.state = { ...this.state, chat: { ...this.chat, ...fields } };
    return this;
  }

  happen(event: WindowEvent & { readonly time?: number }): this {
    const { model, effects } = update(this.state, event, event.time ?? this.chat.time);
    this.state = model;
    this.record(effects);
    return this;
  }

  hearAt(time: number, event: ClientEvent): this {
    return this.happen({ type: 'client', event, time });
  }

  /** Key presses by name: `tab`, `C-c`, `M-1`. */
  press(...names: readonly string[]): this {
    for (const name of names) {
      const [, ctrl, meta, bare] = /^(C-)?(M-)?(.+)$/.exec(name) ?? [];
      this.happen({
        type: 'key',
        key: { name: bare ?? '', ctrl: !!ctrl, meta: !!meta, sequence: '\u001b' },
        time: TIME,
      });
    }
    return this;
  }

  type(text: string): this {
    for (const sequence of text) this.happen({ type: 'key', key: { sequence }, time: TIME });
    return this;
  }

  /** Types the text and presses Enter, after clearing any refused input. */
  enter(text: string): this {
    if (this.entered !== '' && this.chat.current.draft === this.entered) this.press('C-u');
    this.entered = text;
    return this.type(text).press('return');
  }

  resize(columns: number, rows: number): this {
    return this.happen({ type: 'resize', size: { columns, rows } });
  }
}
