/** The inbox panel: unread direct conversations, and messages that mention the user. */

import { useLayoutEffect, useRef } from 'preact/hooks';
import { sendQuery } from '../../client/commands/actions';
import { countsOf, inboxItems } from '../../client/model/attention';
import { findRoom, roomsOf } from '../../client/model/rooms';
import { counted } from '../../lib/format';
import type { Chat } from '../chat';
import { focusRoom } from './focus';
import { Empty, MessageCard, Panel } from './panel';
import { RoomName } from './room-name';

/** The minimum interval between two inbox queries. */
const QUERY_INTERVAL_MS = 3000;

export function Inbox({ chat }: { chat: Chat }) {
  const { model } = chat;
  const lastQuery = useRef({ mentions: -1, time: 0 });
  // Query the inbox again whenever the number of unread mentions has changed.
  useLayoutEffect(() => {
    const mentions = roomsOf(model).reduce((sum, room) => sum + countsOf(room).mentions, 0);
    if (mentions === lastQuery.current.mentions || Math.abs(model.time - lastQuery.current.time) < QUERY_INTERVAL_MS)
      return;
    lastQuery.current = { mentions, time: model.time };
    chat.run(sendQuery({ type: 'inbox' }));
  });

  const items = inboxItems(model);
  const open = (room: string) => {
    chat.navigation.beforeJump(model.current.name);
    chat.open(room);
    focusRoom();
  };
  return (
    <Panel chat={chat} title="Inbox">
      <div class="cards">
        {model.inbox && items.length === 0 && (
          <Empty icon="check" title="You are all caught up">
            Mentions and unread direct messages appear here.
          </Empty>
        )}
        <ul>
          {items.map((item) =>
            'position' in item ? (
              <MessageCard key={item.position} chat={chat} message={item} />
            ) : (
              <li key={item.room}>
                <button type="button" class="card item" onClick={() => open(item.room)}>
                  <RoomName name={item.room} />
                  <small>{counted(findRoom(model, item.room)?.unread ?? item.unread, 'unread message')}</small>
                </button>
              </li>
            ),
          )}
        </ul>
      </div>
    </Panel>
  );
}
