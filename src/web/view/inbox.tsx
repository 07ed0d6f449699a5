/** The inbox panel: unread direct conversations and threads, and messages that notify the user. */

import type { ComponentChild } from 'preact';
import { isConversation } from '../../chat/values/names';
import { rootOf } from '../../chat/values/replies';
import type { InboxItem, MessageEvent } from '../../client/session/events';
import { formatUnreadMessages } from '../../client/text/events';
import { plainOf } from '../../client/text/markdown';
import { withMentionNames } from '../../client/text/names';
import { sanitizeLine } from '../../client/text/sanitize';
import { countsOf } from '../../ui/attention';
import { markDone } from '../../ui/inbox';
import { markEverythingRead } from '../../ui/read-markers';
import type { Chat } from '../core/chat';
import type { Choice } from '../core/choice';
import { Icon } from '../core/icon';
import { momentOf } from './day';
import { opensMenu } from './menu';
import { Empty, MessageCard } from './message-card';
import { Panel } from './panel';
import { RoomName } from './room-name';
import { Count, goTo, listedRooms } from './sidebar';
import { UrgentState } from './urgent';

export function Inbox({ chat }: { chat: Chat }) {
  const { model } = chat;
  const rooms = listedRooms(model);
  const unreadRooms = rooms.filter(
    (room) => !isConversation(room.name) && countsOf(room).unread > countsOf(room).replies,
  );
  const having = (wanted: InboxItem['reason']) => model.inbox?.filter(({ reason }) => reason === wanted) ?? [];
  const conversations = having('conversation');
  const threads = having('thread');
  const saved = having('saved');
  const urgent = having('urgent');
  const unread = having('notified').filter((one) => one.unread && !threads.some((thread) => standsFor(thread, one)));
  const read = having('notified').filter((one) => !one.unread);
  const cardOf = (item: InboxItem) =>
    item.message && (
      <MessageCard key={`${item.message.index} ${item.room}`} chat={chat} message={item.message} item={item}>
        {item.reason === 'urgent' ? (
          <UrgentState chat={chat} message={item.message} which={item.message} />
        ) : (
          item.reason !== 'thread' && <TaskActions chat={chat} item={item} message={item.message} />
        )}
      </MessageCard>
    );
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
        {model.inbox && [urgent, conversations, threads, unread, saved, unreadRooms].flat().length === 0 && (
          <Empty icon="check" title="You are all caught up">
            Mentions, direct messages, replies in your threads, and messages that you save for later appear here.
          </Empty>
        )}
        <Section title="Urgent">{urgent.map(cardOf)}</Section>
        <Section title="Direct messages">
          {conversations.map((item) => (
            <li key={item.room}>
              <button type="button" class="card item" onClick={() => open(item.room)}>
                <RoomName name={item.room} />
                <small>{formatUnreadMessages(item)}</small>
                {item.message && (
                  <bdi class="truncated">
                    {sanitizeLine(
                      plainOf(withMentionNames(model.profiles, item.message).text) || item.message.file?.name || '',
                    )}
                  </bdi>
                )}
              </button>
            </li>
          ))}
        </Section>
        <Section title="Mentions">{unread.map(cardOf)}</Section>
        <Section title="Saved for later">{saved.map(cardOf)}</Section>
        <Section title="Threads">{threads.map(cardOf)}</Section>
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
        <Section title="Read">{read.map(cardOf)}</Section>
      </div>
    </Panel>
  );
}

/** The buttons below an inbox item that set a reminder for it or mark it as done. */
function TaskActions({ chat, item, message }: { chat: Chat; item: InboxItem; message: MessageEvent }) {
  const { reason, unread, remindAt } = item;
  return (
    <div class="task-actions">
      <button type="button" class="action" onClick={() => chat.navigation.open({ type: 'later', message })}>
        <Icon name="clock" /> {unread || !remindAt ? 'Remind me' : momentOf(remindAt, chat.model.time)}
      </button>
      {(unread > 0 || reason === 'saved') && (
        <button type="button" class="action" onClick={() => chat.act((model) => markDone(model, item))}>
          <Icon name="check" /> Done
        </button>
      )}
    </div>
  );
}

/**
 * Whether a reply is represented by its thread's inbox entry and gets none of its own, so that a busy thread does not
 * fill the inbox. A reply that mentions the user always gets its own entry.
 */
function standsFor(thread: InboxItem, { room, message }: InboxItem): boolean {
  const isPlainReply = message?.threadOnly === true && message.notifies === 'reply';
  return isPlainReply && room === thread.room && rootOf(message) === thread.message?.index;
}

function Section({ title, children }: { title: string; children: readonly ComponentChild[] }) {
  if (children.length === 0) return null;
  return (
    <>
      <p class="rule">{title}</p>
      <ul aria-label={title}>{children}</ul>
    </>
  );
}
