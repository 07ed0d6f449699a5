/** The inbox panel: unread direct conversations and threads, and messages that notify the user. */

import type { VNode } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { rootOf } from '../../chat/messages/replies';
import { sendQuery } from '../../client/commands/actions';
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

/** The minimum interval between two inbox queries. */
const QUERY_INTERVAL_MS = 1000;

export function Inbox({ chat }: { chat: Chat }) {
  const { model } = chat;
  const rooms = roomsOf(model);
  const lastQuery = useRef({ counts: '', time: 0 });
  // Query the inbox again whenever the number of unread mentions or replies has changed.
  useLayoutEffect(() => {
    const counts = `${rooms.map(countsOf).map(({ mentions, replies }) => [mentions, replies])}`;
    if (counts === lastQuery.current.counts || Math.abs(model.time - lastQuery.current.time) < QUERY_INTERVAL_MS)
      return;
    lastQuery.current = { counts, time: model.time };
    chat.run(sendQuery({ type: 'inbox' }));
  });

  const { conversations = [], threads = [], messages: all = [] } = model.inbox ?? {};
  const messages = all.filter(({ deleted }) => !deleted).toReversed();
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
