/** The search panel: the input, filters and results. */

import { Component, createRef } from 'preact';
import { NO_ROOM } from '../../client/model/rooms';
import { continueSearch, foundItems, hasMore, openFound, startSearch } from '../../client/model/search';
import { formatFound } from '../../client/text/events';
import type { Chat } from '../chat';
import { isTouch } from '../screen';
import { focusSoon } from './focus';
import { Empty, MessageCard, Panel } from './panel';

export function showSearch(chat: Chat): void {
  chat.navigation.open({ type: 'search' });
  focusSoon('.search input');
}

export class Search extends Component<{ chat: Chat }> {
  private readonly input = createRef<HTMLInputElement>();
  /** The search text last copied from the model into the input. */
  private filled: string | undefined;
  private drawn: readonly unknown[] = [];

  private get inputs(): readonly unknown[] {
    const { search, preferences, current } = this.props.chat.model;
    return [search, preferences, current.key, current.highlighted, document.documentElement.dataset.screen];
  }

  /** Re-renders only when `inputs` change, because there may be a thousand results. */
  override shouldComponentUpdate(): boolean {
    return this.inputs.some((input, at) => input !== this.drawn[at]);
  }

  override componentDidMount(): void {
    const text = this.props.chat.model.search?.text;
    if (text !== undefined && text !== this.filled && this.input.current) this.input.current.value = text;
    this.filled = text;
  }

  override componentDidUpdate(): void {
    this.componentDidMount();
  }

  private find(text: string): void {
    this.props.chat.act((model) => (text === '' ? { ...model, search: undefined } : startSearch(model, text)));
  }

  private readonly onSubmit = (event: Event) => {
    event.preventDefault();
    this.find(this.input.current?.value.trim() ?? '');
    // Close the on-screen keyboard, which would cover the results.
    if (isTouch()) this.input.current?.blur();
  };

  private toggle(filter: string): void {
    const words: string[] = this.input.current?.value.match(/\S+/g) ?? [];
    this.find((words.includes(filter) ? words.filter((word) => word !== filter) : [...words, filter]).join(' '));
    if (this.input.current) this.input.current.value = this.props.chat.model.search?.text ?? '';
  }

  render({ chat }: this['props']) {
    const { search, current, nick } = chat.model;
    const messages = foundItems(chat.model);
    const filters = [
      ...(current.name === NO_ROOM ? [] : [['In this room', `in:${current.name}`] as const]),
      ['From me', `from:${nick}`],
      ['Files', 'has:file'],
      ['Links', 'has:link'],
    ] as const;
    this.drawn = this.inputs;
    return (
      <Panel chat={chat} title="Search">
        <form onSubmit={this.onSubmit}>
          <input
            ref={this.input}
            type="search"
            aria-label="Search"
            placeholder="Search all your messages"
            autocapitalize="none"
          />
          <div class="badges">
            {filters.map(([label, filter]) => (
              <button
                key={label}
                type="button"
                aria-pressed={search?.text.split(' ').includes(filter) === true}
                onClick={() => this.toggle(filter)}
              >
                {label}
              </button>
            ))}
          </div>
          <small role="status">
            {search && (search.isRequested ? 'Searching…' : formatFound(search, messages.length))}
          </small>
        </form>
        <div class="cards found">
          {messages.length === 0 && !search?.isRequested && (
            <Empty icon="search" title={search ? 'No results' : 'Search messages'}>
              Try words, a "phrase", <code>from:username</code>, <code>in:room</code>, <code>before:2026-11</code> or{' '}
              <code>after:2026-11-24</code>.
            </Empty>
          )}
          <ul>
            {messages.map((message) => (
              <MessageCard
                key={message.position}
                chat={chat}
                message={message}
                onOpen={() => chat.act((model) => openFound(model, message))}
              />
            ))}
          </ul>
          {search && hasMore(search) && (
            <button type="button" onClick={() => chat.act(continueSearch)}>
              Earlier results
            </button>
          )}
        </div>
      </Panel>
    );
  }
}
