/** The sidebar: the user's rooms and direct conversations, and buttons for the inbox, the switcher and the settings. */

import { isConversation } from '../../chat/names';
import { countsOf } from '../../client/model/attention';
import type { ChatModel } from '../../client/model/model';
import type { RoomModel } from '../../client/model/room';
import { NO_ROOM, roomsOf } from '../../client/model/rooms';
import type { Chat } from '../chat';
import type { Dialog } from '../dialogs/dialog';
import { CONTROL } from '../screen';
import { Avatar, Nick } from './avatar';
import { focusRoom } from './focus';
import { Icon, IconButton, type IconName } from './icon';
import { Menu, placeOf } from './menu';
import { showPanel } from './panel';
import { findPerson, presenceOf } from './people';
import { Pure } from './pure';
import { RoomName } from './room-name';

const SETTINGS: readonly (readonly [IconName, string, Dialog])[] = [
  ['person', 'Profile', { type: 'profile' }],
  ['bell', 'Notifications', { type: 'notifications' }],
  ['device', 'Devices', { type: 'devices' }],
  ['invite', 'Invite people', { type: 'invite' }],
  ['people', 'People', { type: 'people' }],
  ['bot', 'Bots and webhooks', { type: 'programs' }],
  ['lock', 'Locks', { type: 'locks' }],
  ['key', 'Help and shortcuts', { type: 'help' }],
];

export function settingsOf(chat: Chat) {
  return SETTINGS.map(([icon, label, dialog]) => ({ icon, label, act: () => chat.show(dialog) }));
}

export function SettingsMenu({ chat, near }: { chat: Chat; near: DOMRect }) {
  return <Menu chat={chat} title="Settings" near={near} choices={settingsOf(chat)} />;
}

/** The sidebar's entries in order: rooms first, then direct conversations. */
export function listedRooms(model: ChatModel): readonly RoomModel[] {
  return roomsOf(model)
    .filter(({ name }) => name !== NO_ROOM)
    .sort((a, b) => Number(isConversation(a.name)) - Number(isConversation(b.name)));
}

export function goTo(chat: Chat, room: string): void {
  chat.open(room);
  focusRoom();
}

export function Sidebar({ chat }: { chat: Chat }) {
  const { model, navigation } = chat;
  const all = listedRooms(model);
  const list = (areConversations: boolean) =>
    all
      .filter(({ name }) => isConversation(name) === areConversations)
      .map((room) => {
        const { name, isPrivate, level, draft } = room;
        const { unread, mentions } = countsOf(room);
        const isCurrent = room.key === model.current.key;
        const presence = areConversations ? presenceOf(findPerson(model, name.slice(1))) : undefined;
        const facts = { name, isPrivate, unread, mentions, isCurrent, presence };
        return (
          <RoomItem
            key={name}
            chat={chat}
            {...facts}
            isMuted={level === 'muted'}
            hasDraft={!isCurrent && draft !== ''}
          />
        );
      });
  const waiting = all.reduce((sum, room) => sum + countsOf(room).mentions, 0);
  const isUndecided = (window.Notification?.permission ?? 'default') === 'default';
  const begin = () => navigation.open({ type: 'new-conversation' });
  return (
    <nav class="sidebar" aria-label="Rooms">
      <div class="bar">
        <img src="icon.svg" alt="" />
        <b>Synod</b>
        {navigation.overlay?.type === 'sidebar' && (
          <IconButton icon="close" label="Close" onClick={() => navigation.close()} />
        )}
      </div>
      <div class="lists">
        <button type="button" class="item go" onClick={() => navigation.open({ type: 'switcher' })}>
          <Icon name="search" />
          <span>Go to…</span>
          <kbd>{CONTROL} K</kbd>
        </button>
        <button
          type="button"
          class="item"
          aria-current={navigation.panel === 'inbox'}
          onClick={() => showPanel(chat, 'inbox')}
        >
          <Icon name="inbox" />
          <span>Inbox</span>
          {waiting > 0 && <b class="waiting">{waiting}</b>}
        </button>
        <div class="heading">
          <h2>Rooms</h2>
          <IconButton icon="plus" label="New room" onClick={() => chat.show({ type: 'new-room' })} />
        </div>
        <ul>{list(false)}</ul>
        <button type="button" class="item muted" onClick={() => chat.show({ type: 'rooms' })}>
          <Icon name="compass" /> Browse rooms
        </button>
        <div class="heading">
          <h2>Direct messages</h2>
          <IconButton icon="plus" label="New direct message" onClick={begin} />
        </div>
        <ul>{list(true)}</ul>
        {!all.some(({ name }) => isConversation(name)) && (
          <button type="button" class="item muted" onClick={begin}>
            <Icon name="thread" /> New message
          </button>
        )}
      </div>
      <div class="foot">
        {isUndecided && (
          <button type="button" class="item muted" onClick={() => chat.show({ type: 'notifications' })}>
            <Icon name="bell" /> Turn on notifications
          </button>
        )}
        <button type="button" class="item muted" onClick={() => chat.show({ type: 'invite' })}>
          <Icon name="invite" /> Invite people
        </button>
        <button
          type="button"
          class="item"
          onClick={(event) => navigation.open({ type: 'settings', near: placeOf(event) })}
        >
          <Avatar
            nick={model.nick}
            presence={model.connection.state === 'online' ? presenceOf(findPerson(model, model.nick)) : undefined}
          />
          <span>
            <Nick nick={model.nick} />
          </span>
          <Icon name="settings" label="Settings" />
        </button>
      </div>
    </nav>
  );
}

interface ItemProps extends Pick<RoomModel, 'name' | 'isPrivate' | 'unread' | 'mentions'> {
  readonly chat: Chat;
  readonly presence: 'here' | 'away' | undefined;
  readonly isCurrent: boolean;
  readonly isMuted: boolean;
  readonly hasDraft: boolean;
}

class RoomItem extends Pure<ItemProps> {
  render({ chat, name, isPrivate, presence, unread, mentions, isCurrent, isMuted, hasDraft }: ItemProps) {
    return (
      <li>
        <button
          type="button"
          class={`item${unread > 0 ? ' unread' : isMuted ? ' muted' : ''}`}
          aria-current={isCurrent}
          onClick={() => goTo(chat, name)}
        >
          <RoomName name={name} isPrivate={isPrivate} presence={presence} />
          {hasDraft && <Icon name="edit" label="has a draft" />}
          {isMuted && <Icon name="bell-off" label="muted" />}
          <Count unread={unread} mentions={mentions} />
        </button>
      </li>
    );
  }
}

export function Count({ unread, mentions }: Pick<RoomModel, 'unread' | 'mentions'>) {
  if (unread === 0) return null;
  return (
    <b class={mentions > 0 ? 'count notifying' : 'count'}>
      {unread > 99 ? '99+' : unread}
      <span class="spoken"> unread</span>
    </b>
  );
}
