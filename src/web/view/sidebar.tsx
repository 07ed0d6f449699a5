/** The sidebar: the user's rooms and direct conversations, and buttons for the inbox, the switcher and the settings. */

import { useEffect, useState } from 'preact/hooks';
import { isConversation } from '../../chat/names';
import { countsOf } from '../../client/model/attention';
import { firstLoggedEntry } from '../../client/model/messages';
import type { ChatModel } from '../../client/model/model';
import type { RoomModel } from '../../client/model/room-model';
import { NO_ROOM } from '../../client/model/rooms';
import { formatPauseEnd, roomsBySection, sectionOf } from '../../client/model/settings';
import { chatIcon, chatName } from '../branding';
import type { Chat } from '../chat';
import { DialogButton, dialogChoices, isGuest } from '../dialogs/catalog';
import { CONTROL } from '../screen';
import { Avatar, Nick } from './avatar';
import { focusRoom } from './focus';
import { Icon, IconButton } from './icon';
import { boundsOf } from './menu';
import { showPanel } from './panel';
import { findPerson, presenceOf } from './people';
import { Pure } from './pure';
import { RoomName } from './room-name';

/** Drawing hundreds of rooms would delay the first messages, so until then only this many are drawn. */
const ROOMS_AT_FIRST = 25;
const MAX_START_MS = 2000;

const SETTINGS = [
  'profile',
  'status',
  'notifications',
  'devices',
  'invite',
  'people',
  'bots',
  'locks',
  'help',
  'sign-out',
] as const;

export function settingsOf(chat: Chat) {
  return dialogChoices(chat, ...SETTINGS);
}

/** The sidebar's entries in order. */
export function listedRooms(model: ChatModel): readonly RoomModel[] {
  return roomsBySection(model).filter(({ name }) => name !== NO_ROOM);
}

export function goTo(chat: Chat, room: string): void {
  chat.open(room);
  focusRoom();
}

export function Sidebar({ chat }: { chat: Chat }) {
  const { model, navigation } = chat;
  const all = listedRooms(model);
  const drawn = useHasStarted(model) ? all : all.slice(0, ROOMS_AT_FIRST);
  const [favourites = [], rooms = [], conversations = []] = [0, 1, 2].map((section) =>
    drawn.filter((room) => sectionOf(model, room) === section),
  );
  const itemOf = (room: RoomModel) => <RoomItem key={room.name} {...itemProps(chat, room)} />;
  const waiting = all.reduce((sum, room) => sum + countsOf(room).mentions, 0);
  const showSettings = (event: Event) =>
    navigation.open({ type: 'menu', title: 'Settings', near: boundsOf(event), choices: () => settingsOf(chat) });
  const status = model.profiles?.of(model.person)?.status;
  const pauseEnd = formatPauseEnd(model);
  const begin = () => navigation.open({ type: 'new-conversation' });
  return (
    <nav class="sidebar" aria-label="Rooms">
      <div class="bar">
        <img src={chatIcon(model)} alt="" />
        <b class="truncated">{chatName(model)}</b>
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
        {favourites.length > 0 && (
          <>
            <div class="heading">
              <h2>Favourites</h2>
            </div>
            <ul>{favourites.map(itemOf)}</ul>
          </>
        )}
        <div class="heading">
          <h2>Rooms</h2>
          {!isGuest(chat) && <IconButton icon="plus" label="New room" onClick={() => chat.show('new-room')} />}
        </div>
        <ul>{rooms.map(itemOf)}</ul>
        <DialogButton chat={chat} to="rooms" class="item muted" />
        <div class="heading">
          <h2>Direct messages</h2>
          <IconButton icon="plus" label="New direct message" onClick={begin} />
        </div>
        <ul>{conversations.map(itemOf)}</ul>
        {conversations.length === 0 && (
          <button type="button" class="item muted" onClick={begin}>
            <Icon name="thread" /> New message
          </button>
        )}
      </div>
      <div class="foot">
        {status && <DialogButton chat={chat} to="status" label={status} class="item muted" />}
        {pauseEnd && (
          <DialogButton chat={chat} to="notifications" label={`Paused until ${pauseEnd}`} class="item muted" />
        )}
        <DialogButton chat={chat} to="invite" class="item muted" />
        <button type="button" class="item" onClick={showSettings}>
          <Avatar
            of={model.nick}
            presence={model.connection.state === 'online' ? presenceOf(findPerson(model, model.nick)) : undefined}
          />
          <span>
            <Nick of={model.nick} />
          </span>
          <Icon name="settings" label="Settings" />
        </button>
      </div>
    </nav>
  );
}

/** Whether the first messages have been painted, or have been awaited for long enough. */
function useHasStarted({ current }: ChatModel): boolean {
  const hasMessages = firstLoggedEntry(current.entries) !== undefined;
  const [hasStarted, setStarted] = useState(hasMessages);
  useEffect(() => {
    const timer = setTimeout(() => setStarted(true), hasMessages ? 0 : MAX_START_MS);
    return () => clearTimeout(timer);
  }, [hasMessages]);
  return hasStarted;
}

/** The values that a sidebar entry shows, so that other changes to its room cause no re-render. */
function itemProps(chat: Chat, room: RoomModel) {
  const { name, isPrivate, level, draft } = room;
  const { unread, mentions } = countsOf(room);
  const isCurrent = room.key === chat.model.current.key;
  const hasDraft = !isCurrent && draft !== '';
  const presence = isConversation(name) ? presenceOf(findPerson(chat.model, name.slice(1))) : undefined;
  return { chat, name, isPrivate, presence, unread, mentions, isCurrent, isMuted: level === 'muted', hasDraft };
}

class RoomItem extends Pure<ReturnType<typeof itemProps>> {
  render({ chat, name, isPrivate, presence, unread, mentions, isCurrent, isMuted, hasDraft }: this['props']) {
    return (
      <li>
        <button
          type="button"
          class={`item${unread + mentions > 0 ? ' unread' : isMuted ? ' muted' : ''}`}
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

/** A red badge counts the mentions and direct messages. Without any, a grey one counts the unread messages. */
export function Count({ unread, mentions }: { unread: number; mentions: number }) {
  const count = mentions || unread;
  if (count === 0) return null;
  return (
    <b class={mentions > 0 ? 'count notifying' : 'count'}>
      {count > 99 ? '99+' : count}
      <span class="sr-only"> unread{mentions > 0 && ' for you'}</span>
    </b>
  );
}
