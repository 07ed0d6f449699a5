/** The inbox panel: unread direct conversations and threads, and messages that notify the user. */

import type { VNode } from 'preact';
import { isConversation } from '../../chat/values/names';
import { rootOf } from '../../chat/values/replies';
import type { InboxEvent, ListedMessage, MessageEvent } from '../../client/session/events';
import { formatUnreadMessages } from '../../client/text/events';
import { plainOf } from '../../client/text/markdown';
import { withMentionNames } from '../../client/text/names';
import { sanitizeLine } from '../../client/text/sanitize';
import { countsOf, markDone } from '../../ui/attention';
import { markEverythingRead } from '../../ui/read-markers';
import type { Chat } from '../core/chat';
import type { Choice } from '../core/choice';
import { Icon } from '../core/icon';
import { momentOf } from './day';
import { opensMenu } from './menu';
import { Empty, MessageCard, Panel } from './panel';
import { RoomName } from './room-name';
import { Count, goTo, listedRooms } from './sidebar';

export function Inbox({ chat }: { chat: Chat }) {
  const { model } = chat;
  const rooms = listedRooms(model);
  const unreadRooms = rooms.filter(
    (room) => !isConversation(room.name) && countsOf(room).unread > countsOf(room).replies,
  );
  const { conversations = [], threads = [], later = [], messages: all = [] } = model.inbox ?? {};
  const messages = all.toReversed();
  const unread = messages.filter((one) => one.unread && !threads.some((thread) => standsFor(thread, one)));
  const taskOf = (message: ListedMessage) => <Task key={message.position} chat={chat} message={message} />;
  const open = (room: string) => {
    chat.navigation.beforeJump(model.current.name);
    goTo(chat, room);
  };
  const everything: Choice = {
    icon: 'check',
    label: 'All rooms, threads and direct messages',
    act: () => chat.act(markEverythingRead),
  };
  const markAll = rooms.some((room) => countsOf(room).unread + countsOf(room).mentions > 0) && (
    <button type="button" class="action" onClick={opensMenu(chat, 'Mark all read', () => [everything])}>
      <Icon name="check" /> Mark all read
    </button>
  );
  return (
    <Panel chat={chat} title="Inbox" action={markAll}>
      <div class="cards">
        {model.inbox &&
          conversations.length + threads.length + unread.length + later.length + unreadRooms.length === 0 && (
            <Empty icon="check" title="You are all caught up">
              Mentions, direct messages, replies in your threads, and messages that you save for later appear here.
            </Empty>
          )}
        <Section title="Direct messages">
          {conversations.map((item) => (
            <li key={item.room}>
              <button type="button" class="card item" onClick={() => open(item.room)}>
                <RoomName name={item.room} />
                <small>{formatUnreadMessages(item)}</small>
                {item.last && (
                  <bdi class="truncated">
                    {sanitizeLine(
                      plainOf(withMentionNames(model.profiles, item.last).text) || item.last.file?.name || '',
                    )}
                  </bdi>
                )}
              </button>
            </li>
          ))}
        </Section>
        <Section title="Mentions">{unread.map(taskOf)}</Section>
        <Section title="Saved for later">{later.map(taskOf)}</Section>
        <Section title="Threads">
          {threads.map(({ root, unread }) => (
            <MessageCard key={root.position} chat={chat} message={root} newReplies={unread} />
          ))}
        </Section>
        <Section title="Unread rooms">
          {unreadRooms.map((room) => (
            <li key={room.key}>
              <button type="button" class="item" onClick={() => open(room.name)}>
                <RoomName name={room.name} isPrivate={room.isPrivate} />
                <Count unread={countsOf(room).unread} mentions={0} />
              </button>
            </li>
          ))}
        </Section>
        <Section title="Read">{messages.filter((one) => !one.unread).map(taskOf)}</Section>
      </div>
    </Panel>
  );
}

/** A message of the inbox, with the buttons that postpone or finish it. */
function Task({ chat, message }: { chat: Chat; message: ListedMessage }) {
  const { unread, remindAt } = message;
  return (
    <MessageCard chat={chat} message={message}>
      <div class="task-actions">
        <button type="button" class="action" onClick={() => chat.navigation.open({ type: 'later', message })}>
          <Icon name="clock" /> {unread || !remindAt ? 'Remind me' : momentOf(remindAt, chat.model.time)}
        </button>
        {(unread || remindAt !== undefined) && (
          <button type="button" class="action" onClick={() => chat.act((model) => markDone(model, message))}>
            <Icon name="check" /> Done
          </button>
        )}
      </div>
    </MessageCard>
  );
}

/** Whether a thread's card stands for a message, so that a busy thread does not fill the inbox. A mention has its own card. */
function standsFor({ room, root }: InboxEvent['threads'][number], message: MessageEvent): boolean {
  const isPlainReply = message.threadOnly === true && message.notifies === 'reply';
  return isPlainReply && message.room === room && rootOf(message) === root.index;
}

function Section({ title, children }: { title: string; children: VNode[] }) {
  if (children.length === 0) return null;
  return (
    <>
      <p class="rule">{title}</p>
      <ul aria-label={title}>{children}</ul>
    </>
  );
}
