/** The thread panel, which has its own message input. */

import { useLayoutEffect, useRef } from 'preact/hooks';
import { roomLabel } from '../../chat/names';
import type { MessageEvent } from '../../client/session/events';
import { isSameDay } from '../../client/text/dates';
import { withoutIgnored } from '../../client/text/relevance';
import type { Chat } from '../chat';
import type { Thread } from '../threads';
import { Composer } from './composer';
import { continues, EchoView, EntryView, Failed } from './message';
import { MessagePane } from './message-pane';
import { Panel } from './panel';

/** Within this distance of the bottom, the panel scrolls automatically to show new messages. CSS pixels. */
const END_PX = 40;

export function ThreadView({ chat, thread }: { chat: Chat; thread: Thread }) {
  const pane = useRef<HTMLElement>(null);
  const isAtEnd = useRef(true);
  useLayoutEffect(() => {
    const list = pane.current as HTMLElement;
    const observer = new ResizeObserver(() => isAtEnd.current && list.scrollTo(0, list.scrollHeight));
    for (const element of [list, ...list.children]) observer.observe(element);
    return () => observer.disconnect();
  }, []);
  const onScroll = () => {
    const { scrollHeight, scrollTop, clientHeight } = pane.current as HTMLElement;
    isAtEnd.current = scrollHeight - scrollTop - clientHeight < END_PX;
  };

  const { current, settings, nick } = chat.model;
  const first = thread.messages[0] as MessageEvent;
  const messages = withoutIgnored(settings.ignored, thread.messages);
  const isHere = ({ target }: { target?: number }) => chat.threads.has(target);
  const echoes = current.echoes.filter(isHere);
  const about = chat.drafts.read('thread').about;
  const shared = { chat, ownNick: nick, ignored: settings.ignored, thread: first.index };
  const replies = thread.messages.length - 1;
  return (
    <Panel chat={chat} title="Thread" note={`in ${roomLabel(current.name)}`}>
      <MessagePane chat={chat} aria-label="Messages of the thread" ref={pane} onScroll={onScroll}>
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
            <Failed key={at} chat={chat} entry={entry} />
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
      </MessagePane>
      <Composer chat={chat} kind="thread" />
    </Panel>
  );
}
