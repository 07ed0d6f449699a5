/** The emoji picker: browse by group, or search by name. */

import { useMemo, useState } from 'preact/hooks';
import { emojiNamed } from '../../client/text/emoji';
import { EMOJI_GROUPS } from '../../lib/generated/emoji-groups';
import { onArrows } from '../core/focus';
import { load, save } from '../core/storage';
import { Filter } from './filter';

/** The number of emoji in a row, for the arrow keys. It must match the grid columns in styles/overlays.css. */
const COLUMNS = 8;
const MAX_FOUND = 20 * COLUMNS;
const MAX_RECENT = 2 * COLUMNS;

const GROUPS = Object.entries(EMOJI_GROUPS).map(([name, all]) => ({ name, all: all.trim().split(/\s+/) }));

/** Maps each emoji to its shortest name. */
function shortestNames(): ReadonlyMap<string, string> {
  const longestFirst = emojiNamed('', Number.POSITIVE_INFINITY).toReversed();
  return new Map(longestFirst.map(({ name, emoji }) => [emoji, name]));
}

export function EmojiPicker({ onChoose }: { onChoose: (emoji: string) => void }) {
  const [{ typed, group }, setState] = useState({ typed: '', group: 0 });
  const names = useMemo(shortestNames, []);
  const recent = useMemo(loadRecent, []);
  const part = typed.trim().toLowerCase().replaceAll(':', '').replaceAll(' ', '_');
  const found = part && emojiNamed(part, MAX_FOUND).map(({ emoji }) => emoji);
  const shown = [...new Set(found || [...(group === 0 ? recent : []), ...(GROUPS[group]?.all ?? [])])];

  const choose = (emoji: string) => {
    save('emoji', [...new Set([emoji, ...loadRecent()])].slice(0, MAX_RECENT));
    onChoose(emoji);
  };
  const onInput = (typed: string) => setState({ typed, group });
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.key === 'Enter' && shown[0]) choose(shown[0]);
    else if (event.key === 'ArrowDown') document.querySelector<HTMLElement>('.picker .grid button')?.focus();
    else return;
    event.preventDefault();
  };

  return (
    <>
      <Filter label="Find an emoji" value={typed} onInput={onInput} onKeyDown={onKeyDown} focusOnMount />
      <div class="groups">
        {GROUPS.map(({ name, all }, at) => (
          <button
            key={name}
            type="button"
            title={name}
            aria-label={name}
            aria-pressed={typed === '' && at === group}
            onClick={() => setState({ typed: '', group: at })}
          >
            {all[0]}
          </button>
        ))}
      </div>
      {/* biome-ignore lint/a11y/noStaticElementInteractions: handles key events that bubble up from the buttons inside */}
      <div key={group} class="grid" onKeyDown={(event) => onArrows(event, 'button', COLUMNS)}>
        {shown.length === 0 && <p class="empty">No emoji found.</p>}
        {shown.map((emoji, at) => (
          <button
            key={emoji}
            type="button"
            tabIndex={at === 0 ? 0 : -1}
            title={`:${names.get(emoji)}:`}
            onClick={() => choose(emoji)}
          >
            {emoji}
          </button>
        ))}
      </div>
    </>
  );
}

function loadRecent(): readonly string[] {
  return load('emoji') ?? [];
}
