/** The thread panel, which has its own message input. */

import { Component, createRef } from 'preact';
import { roomLabel } from '../../chat/names';
import type { MessageEvent } from '../../client/session/events';
import { isSameDay } from '../../client/text/dates';
import { withoutIgnored } from '../../client/text/relevance';
import type { Chat } from '../chat';
import type { Thread } from '../threads';
import { Composer } from './composer';
import { continues, EchoView, EntryView } from './message';
import { messageGestures } from './message-gestures';
import { Panel } from './panel';

/** Within this distance of the bottom, the panel scrolls automatically to show new messages. CSS pixels. */
const END_PX = 40;

export class ThreadView extends Component<{ chat: Chat; thread: Thread }> {
  private readonly pane = createRef<HTMLElement>();
  private readonly gestures = messageGestures(this.props.chat);
  private readonly resizing = new ResizeObserver(() => this.follow());
  private isAtEnd = true;

  override componentDidMount(): void {
    const pane = this.pane.current as HTMLElement;
    for (const element of [pane, ...pane.children]) this.resizing.observe(element);
  }

  override componentWillUnmount(): void {
    this.resizing.disconnect();
  }

  private follow(): void {
    if (this.isAtEnd) this.pane.current?.scrollTo(0, this.pane.current.scrollHeight);
  }

  private readonly onScroll = ({ currentTarget }: Event) => {
    const { scrollHeight, scrollTop, clientHeight } = currentTarget as HTMLElement;
    this.isAtEnd = scrollHeight - scrollTop - clientHeight < END_PX;
  };

  render({ chat, thread }: this['props']) {
    const { current, preferences, nick } = chat.model;
    const first = thread.messages[0] as MessageEvent;
    const messages = withoutIgnored(preferences.ignored, thread.messages);
    const isHere = ({ target }: { target?: number }) => chat.threads.has(target);
    const echoes = current.echoes.filter(isHere);
    const about = chat.writing.about('thread');
    const shared = { chat, ownNick: nick, ignored: preferences.ignored, thread: first.index };
    const replies = thread.messages.length - 1;
    return (
      <Panel chat={chat} title="Thread" note={`in ${roomLabel(current.name)}`}>
        <section
          class="messages"
          aria-label="Messages of the thread"
          // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard scrolls what has the focus
          tabIndex={0}
          ref={this.pane}
          onScroll={this.onScroll}
          {...this.gestures}
        >
          <div>
            {messages.map((message, at) => (
              <div key={message.index} class={message.index === about ? 'highlighted' : undefined}>
                <EntryView
                  {...shared}
                  entry={message}
                  isContinued={
                    continues(messages[at - 1], message, message.time) &&
                    isSameDay(messages[at - 1]?.time ?? 0, message.time)
                  }
                  answered={thread.messages.find(({ index }) => index === message.target)}
                  isUnfolded={current.unfolded.includes(message.index)}
                />
                {message === first && (
                  <p class="rule">
                    {replies === 0 ? 'No replies yet' : replies === 1 ? '1 reply' : `${replies} replies`}
                    {thread.more && ', and more in the room'}
                  </p>
                )}
              </div>
            ))}
            {current.failed.filter(isHere).map((entry, at) => (
              <EntryView
                key={at}
                {...shared}
                entry={entry}
                isContinued={false}
                answered={undefined}
                isUnfolded={false}
              />
            ))}
            {echoes.map((echo, at) => (
              <EchoView
                key={`echo ${echo.id}`}
                chat={chat}
                echo={echo}
                before={echoes[at - 1] ?? messages.at(-1)}
                thread={first.index}
              />
            ))}
          </div>
        </section>
        <Composer chat={chat} place="thread" />
      </Panel>
    );
  }
}
