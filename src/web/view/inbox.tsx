/** The inbox panel: unread direct conversations, and messages that mention the user. */

import { Component } from 'preact';
import { sendQuery } from '../../client/commands/actions';
import { countsOf, inboxItems } from '../../client/model/attention';
import { findRoom, roomsOf } from '../../client/model/rooms';
import { run } from '../../client/model/run-command';
import { openFound } from '../../client/model/search';
import { counted } from '../../lib/format';
import type { Chat } from '../chat';
import { focusRoom, focusSoon } from './focus';
import { Empty, MessageCard, Panel } from './panel';
import { RoomName } from './room-name';

/** The minimum interval between two inbox queries. */
const AGAIN_MS = 3000;

export function showInbox(chat: Chat): void {
  chat.navigation.open({ type: 'inbox' });
  focusSoon('.panel h2');
}

export class Inbox extends Component<{ chat: Chat }> {
  private requested = { mentions: -1, time: 0 };

  /** Queries the inbox again whenever the number of unread mentions has changed. */
  override componentDidMount(): void {
    const { chat } = this.props;
    const { time } = chat.model;
    const mentions = roomsOf(chat.model).reduce((sum, room) => sum + countsOf(room).mentions, 0);
    if (mentions === this.requested.mentions || Math.abs(time - this.requested.time) < AGAIN_MS) return;
    this.requested = { mentions, time };
    chat.act((model) => run(model, sendQuery({ type: 'inbox' })));
  }

  override componentDidUpdate(): void {
    this.componentDidMount();
  }

  render({ chat }: this['props']) {
    const { model } = chat;
    const items = inboxItems(model);
    const open = (room: string) => {
      chat.navigation.lookAway(model.current.name);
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
                <MessageCard
                  key={item.position}
                  chat={chat}
                  message={{ ...item, matches: [] }}
                  onOpen={() => chat.act((now) => openFound(now, { ...item, matches: [] }))}
                />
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
}
