/** The frame of a side panel, and the components that the panels' lists share. */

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
import { focusRoom, focusSoon, onArrows } from '../core/focus';
import { Icon, IconButton, type IconName } from '../core/icon';
import type { Panel as PanelLayer } from '../core/navigation';
import { screenSize } from '../core/screen';
import { Avatar, Nick, Profiles } from './avatar';
import { momentOf } from './day';
import { showThread } from './message-menu';
import { RoomName } from './room-name';
import { CallBanner } from './urgent';

const FENCE = /```\w*/g;
/** Delimits search matches in an excerpt while its Markdown is stripped. An excerpt never contains this character. */
const MATCH = '\u0001';

export function showPanel(chat: Chat, type: PanelLayer['type']): void {
  chat.navigation.open({ type });
  focusSoon(type === 'search' ? '.search input' : '.panel h2');
}

export function closePanel(chat: Chat): void {
  const { panel } = chat.navigation;
  chat.navigation.closeAll(({ type }) => type === panel);
  if (chat.navigation.panel) focusSoon('.panel h2');
  else focusRoom();
}

interface PanelProps {
  readonly chat: Chat;
  readonly title: string;
  /** Small text next to the title. */
  readonly note?: string;
  /** A button next to the title. */
  readonly action?: ComponentChildren;
  readonly children: ComponentChildren;
}

export function Panel({ chat, title, note, action, children }: PanelProps) {
  const isBeside = screenSize() === 'wide';
  const onKeyDown = (event: KeyboardEvent) =>
    (event.target as Element).matches('h2, .card') && onArrows(event, '.card');
  return (
    <section class={`panel ${chat.navigation.panel}`} aria-label={title} onKeyDown={onKeyDown}>
      <div class="bar">
        {!isBeside && <IconButton icon="back" label="Back" onClick={() => closePanel(chat)} />}
        <h2 class="truncated" tabIndex={-1} aria-level={isBeside ? 2 : 1}>
          {title} {note && <small>{note}</small>}
        </h2>
        {action}
        {isBeside && <IconButton icon="close" label="Close" onClick={() => closePanel(chat)} />}
      </div>
      {!isBeside && <CallBanner chat={chat} />}
      {children}
    </section>
  );
}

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
