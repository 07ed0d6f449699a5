/** The components that the lists of the side panels share. */

import type { ComponentChildren, RenderableProps } from 'preact';
import { useContext } from 'preact/hooks';
import { formatUnreadReplies } from '../../chat/values/replies';
import type { InboxItem, ListedMessage } from '../../client/session/events';
import { foundParts, isNewItem } from '../../client/text/events';
import { plainOf } from '../../client/text/markdown';
import { withMentionNames } from '../../client/text/names';
import { goToMessage } from '../../ui/goto';
import { settleItem } from '../../ui/inbox';
import { findRoom } from '../../ui/rooms';
import type { Chat } from '../core/chat';
import { focusRoom } from '../core/focus';
import { Icon, type IconName } from '../core/icon';
import { Avatar, Nick, Profiles } from './avatar';
import { momentOf } from './day';
import { showThread } from './message-menu';
import { RoomName } from './room-name';

const FENCE = /```\w*/g;
/** Delimits search matches in an excerpt while its Markdown is stripped. An excerpt never contains this character. */
const MATCH = '\u0001';

export function Empty({ icon, title, children }: { icon: IconName; title: string; children: ComponentChildren }) {
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: with large text this box overflows, and keyboard users must be able to scroll it
    <div class="empty" tabIndex={0}>
      <Icon name={icon} />
      <strong>{title}</strong>
      <p>{children}</p>
    </div>
  );
}

/**
 * A message in a list, such as the search results. A click shows it in its room or thread.
 * @param props.item set if the list is the inbox
 */
export function MessageCard(props: RenderableProps<{ chat: Chat; message: ListedMessage; item?: InboxItem }>) {
  const { chat, message, item, children } = props;
  const newReplies = item?.reason === 'thread' && item.unread;
  const isUnread = item !== undefined && item.unread > 0 && !newReplies;
  const { model, navigation } = chat;
  const room = findRoom(model, message.room);
  const named = withMentionNames(useContext(Profiles), message);
  const parts = plainOf(foundParts(named).join(MATCH).replace(FENCE, '')).split(MATCH);
  const open = () => {
    if (item) chat.act((now) => settleItem(now, item));
    if (room && (newReplies || message.threadOnly)) return showThread(chat, message, room.name);
    if (navigation.coversRoom) focusRoom();
    navigation.beforeJump(model.current.name);
    chat.act((now) => goToMessage(now, message));
  };
  return (
    <li>
      <button
        type="button"
        class={isUnread ? 'card unread' : 'card'}
        aria-current={room?.key === model.current.key && room.highlighted === message.index}
        onClick={open}
      >
        <small class="where">
          <RoomName name={message.room} isPrivate={room?.isPrivate} />
          {newReplies && (
            <b class="count">
              {formatUnreadReplies(newReplies)} new {newReplies === 1 ? 'reply' : 'replies'}
            </b>
          )}
          {isUnread && isNewItem(item) && <b class="count notifying">new</b>}
          {!message.expired && momentOf(message.time, model.time)}
        </small>
        <Avatar of={message} bot={message.bot} />
        <span>
          <Nick of={message} bot={message.bot} />
        </span>
        <bdi>{parts.map((part, at) => (at % 2 === 0 ? part : <mark key={at}>{part}</mark>))}</bdi>
      </button>
      {children}
    </li>
  );
}
