/** The search panel: the input, filters and results. */

import { useLayoutEffect, useMemo, useState } from 'preact/hooks';
import { formatFound } from '../../client/text/events';
import { NO_ROOM } from '../../ui/rooms';
import { continueSearch, foundItems, hasMore, startSearch } from '../../ui/search';
import type { Chat } from '../core/chat';
import { isTouch } from '../core/screen';
import { Filter } from './filter';
import { Empty, MessageCard } from './message-card';
import { Panel } from './panel';

export function Search({ chat }: { chat: Chat }) {
  const { search, preferences, settings, current, nick } = chat.model;
  const [typed, setTyped] = useState('');
  useLayoutEffect(() => search && setTyped(search.text), [search?.text]);
  // Memoized, because there may be a thousand results.
  const cards = useMemo(
    () => foundItems(chat.model).map((message) => <MessageCard key={message.position} chat={chat} message={message} />),
    [search, preferences, settings, current.key, current.highlighted],
  );

  const find = (text: string) => {
    setTyped(text);
    chat.act((model) => (text === '' ? { ...model, search: undefined } : startSearch(model, text)));
  };
  const onSubmit = (event: Event) => {
    event.preventDefault();
    find(typed.trim());
    // Close the on-screen keyboard, which would cover the results.
    if (isTouch()) (document.activeElement as HTMLElement).blur();
  };
  const toggle = (filter: string) => {
    const words: string[] = typed.match(/\S+/g) ?? [];
    find((words.includes(filter) ? words.filter((word) => word !== filter) : [...words, filter]).join(' '));
  };

  const filters = [
    ...(current.name === NO_ROOM ? [] : [['In this room', `in:${current.name}`] as const]),
    ['From me', `from:${nick}`],
    ['Files', 'has:file'],
    ['Links', 'has:link'],
  ] as const;
  return (
    <Panel chat={chat} title="Search">
      <form onSubmit={onSubmit}>
        <Filter label="Search" placeholder="Search all your messages" value={typed} onInput={setTyped} />
        <div class="badges">
          {filters.map(([label, filter]) => (
            <button
              key={label}
              type="button"
              aria-pressed={search?.text.split(' ').includes(filter) === true}
              onClick={() => toggle(filter)}
            >
              {label}
            </button>
          ))}
        </div>
        <small role="status">{search && (search.isRequested ? 'Searching…' : formatFound(search, cards.length))}</small>
      </form>
      <div class="cards found">
        {cards.length === 0 && !search?.isRequested && (
          <Empty icon="search" title={search ? 'No results' : 'Search messages'}>
            Try words, a "phrase", <code>from:username</code>, <code>in:room</code>, <code>before:2026-11</code> or{' '}
            <code>after:2026-11-24</code>.
          </Empty>
        )}
        <ul>{cards}</ul>
        {search && hasMore(search) && (
          <button type="button" onClick={() => chat.act(continueSearch)}>
            Earlier results
          </button>
        )}
      </div>
    </Panel>
  );
}
