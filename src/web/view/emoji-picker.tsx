/** The emoji picker: browse by group, or search by name. */

import { Component } from 'preact';
import { emojiNamed } from '../../client/text/emoji';
import { EMOJI_GROUPS } from '../../lib/generated/emoji-groups';
import { isTouch } from '../screen';
import { load, save } from '../storage';
import { onArrows } from './focus';

/** Must match the number of grid columns in the style sheet. */
const COLUMNS = 8;
const MAX_FOUND = 20 * COLUMNS;
const MAX_RECENT = 2 * COLUMNS;

const GROUPS = Object.entries(EMOJI_GROUPS).map(([name, all]) => ({ name, all: all.trim().split(/\s+/) }));

export class EmojiPicker extends Component<{ onChoose: (emoji: string) => void }, { typed: string; group: number }> {
  override state = { typed: '', group: 0 };
  private readonly recent = load<string[]>('emoji') ?? [];
  /** The shortest name of each emoji. */
  private readonly names = new Map(
    emojiNamed('', Number.POSITIVE_INFINITY)
      .toReversed()
      .map(({ name, emoji }) => [emoji, name]),
  );

  private choose(emoji: string | undefined): void {
    if (!emoji) return;
    save('emoji', [...new Set([emoji, ...this.recent])].slice(0, MAX_RECENT));
    this.props.onChoose(emoji);
  }

  private get shown(): readonly string[] {
    const { typed, group } = this.state;
    const part = typed.trim().toLowerCase().replaceAll(':', '').replaceAll(' ', '_');
    const found = part && emojiNamed(part, MAX_FOUND).map(({ emoji }) => emoji);
    return [...new Set(found || [...(group === 0 ? this.recent : []), ...(GROUPS[group]?.all ?? [])])];
  }

  private readonly onKeyDown = (event: KeyboardEvent) => {
    if (event.key === 'Enter') this.choose(this.shown[0]);
    else if (event.key === 'ArrowDown') document.querySelector<HTMLElement>('.picker .grid button')?.focus();
    else return;
    event.preventDefault();
  };

  render(_: unknown, { typed, group }: this['state']) {
    const { shown } = this;
    return (
      <>
        <input
          aria-label="Find an emoji"
          placeholder="Find an emoji"
          autocapitalize="none"
          autofocus={!isTouch()}
          value={typed}
          onInput={({ currentTarget }) => this.setState({ typed: currentTarget.value })}
          onKeyDown={this.onKeyDown}
        />
        <div class="groups">
          {GROUPS.map(({ name, all }, at) => (
            <button
              key={name}
              type="button"
              title={name}
              aria-label={name}
              aria-pressed={typed === '' && at === group}
              onClick={() => this.setState({ typed: '', group: at })}
            >
              {all[0]}
            </button>
          ))}
        </div>
        {/* biome-ignore lint/a11y/noStaticElementInteractions: the keys of its buttons come here */}
        <div key={group} class="grid" onKeyDown={(event) => onArrows(event, 'button', COLUMNS)}>
          {shown.length === 0 && <p class="empty">No emoji found.</p>}
          {shown.map((emoji, at) => (
            <button
              key={emoji}
              type="button"
              tabIndex={at === 0 ? 0 : -1}
              title={`:${this.names.get(emoji)}:`}
              onClick={() => this.choose(emoji)}
            >
              {emoji}
            </button>
          ))}
        </div>
      </>
    );
  }
}
