/** The inbox panel: unread direct conversations and threads, and messages that notify the user. */

import type { VNode } from 'preact';
import { rootOf } from '../../chat/messages/replies';
import { countsOf } from '../../client/model/attention';
import { markEverythingRead } from '../../client/model/read-markers';
import { roomsOf } from '../../client/model/rooms';
import type { InboxEvent, MessageEvent } from '../../client/session/events';
import { formatUnreadMessages } from '../../client/text/events';
import type { Chat } from '../chat';
import { focusRoom } from './focus';
import { Icon } from './icon';
import { Empty, MessageCard, Panel } from './panel';
import { RoomName } from './room-name';

export function Inbox({ chat }: { chat: Chat }) {
  const { model } = chat;
  const rooms = roomsOf(model);
  const { conversations = [], threads = [], messages: all = [] } = model.inbox ?? {};
  const messages = all.toReversed();
  const unread = messages.filter((one) => one.unread && !threads.some((thread) => standsFor(thread, one)));
  const cardOf = (message: MessageEvent) => <MessageCard key={message.position} chat={chat} message={message} />;
  const open = (room: string) => {
    chat.navigation.beforeJump(model.current.name);
    chat.open(room);
    focusRoom();
  };
  const markAll = rooms.some((room) => countsOf(room).unread + countsOf(room).mentions > 0) && (
    <button type="button" class="action" onClick={() => chat.act(markEverythingRead)}>
      <Icon name="check" /> Mark all read
    </button>
  );
  return (
    <Panel chat={chat} title="Inbox" action={markAll}>
      <div class="cards">
        {model.inbox && conversations.length + threads.length + unread.length === 0 && (
          <Empty icon="check" title="You are all caught up">
            Mentions, direct messages and replies in the threads that you follow appear here.
          </Empty>
        )}
        <Section title="Direct messages">
          {conversations.map((item) => (
            <li key={item.room}>
              <button type="button" class="card item" onClick={() => open(item.room)}>
                <RoomName name={item.room} />
                <small>{formatUnreadMessages(item)}</small>
              </button>
            </li>
          ))}
        </Section>
        <Section title="Mentions">{unread.map(cardOf)}</Section>
        <Section title="Threads">
          {threads.map(({ root, unread }) => (
            <MessageCard key={root.position} chat={chat} message={root} newReplies={unread} />
          ))}
        </Section>
        <Section title="Read">{messages.filter((one) => !one.unread).map(cardOf)}</Section>
      </div>
    </Panel>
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
