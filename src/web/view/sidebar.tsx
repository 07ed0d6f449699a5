/** The sidebar: the user's rooms and direct conversations, and buttons for the inbox, the On call screen, the switcher and the settings. */

import type { ComponentChildren } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { queryOf } from '../../chat/api/queries';
import { isConversation } from '../../chat/values/names';
import { countsOf } from '../../ui/attention';
import { currentEscalation } from '../../ui/escalations';
import { inboxCount } from '../../ui/inbox';
import { firstLoggedEntry } from '../../ui/messages';
import type { ChatModel } from '../../ui/model';
import type { RoomModel } from '../../ui/room-model';
import { NO_ROOM, roomsOf } from '../../ui/rooms';
import { formatPauseEnd, sectionOf } from '../../ui/settings';
import { chatIcon, chatName } from '../core/branding';
import { DialogButton, dialogChoices, isGuest } from '../core/catalog';
import type { Chat } from '../core/chat';
import { focusRoom } from '../core/focus';
import { Icon, IconButton } from '../core/icon';
import { CONTROL } from '../core/screen';
import { load, save } from '../core/storage';
import { Avatar, Nick } from './avatar';
import { opensMenu } from './menu';
import { showPanel } from './panel';
import { findPerson } from './people';
import { Pure } from './pure';
import { RoomName } from './room-name';
import { useSubscription } from './use-subscription';

/** How many rooms the sidebar draws until the first messages are shown, because drawing hundreds would delay them. */
const ROOMS_AT_FIRST = 25;
const MAX_START_MS = 2000;
const COLLATOR = new Intl.Collator(undefined, { numeric: true });

const SETTINGS = [
  'profile',
  'status',
  'notifications',
  'theme',
  'devices',
  'invite',
  'people',
  'groups',
  'bots',
  'admin',
  'help',
  'sign-out',
] as const;

export function settingsOf(chat: Chat) {
  return dialogChoices(chat, ...SETTINGS);
}

/** The sidebar's entries in order: in each section, rooms by name, and then direct messages with the latest first. */
export function listedRooms(model: ChatModel): readonly RoomModel[] {
  const all = roomsOf(model).filter(({ name }) => name !== NO_ROOM);
  const rooms = all.filter(({ name }) => !isConversation(name)).sort((a, b) => COLLATOR.compare(a.name, b.name));
  return [...new Set([...rooms, ...all])].sort((a, b) => sectionOf(model, a) - sectionOf(model, b));
}

/** Shows the next (1) or previous (-1) room of the sidebar. */
export function goToNext(chat: Chat, by: number, onlyUnread: boolean): void {
  const isCurrent = ({ key }: RoomModel) => key === chat.model.current.key;
  const isWanted = (room: RoomModel) => !onlyUnread || countsOf(room).unread + countsOf(room).mentions > 0;
  const rooms = listedRooms(chat.model).filter((room) => isCurrent(room) || isWanted(room));
  const next = rooms.at((rooms.findIndex(isCurrent) + by) % rooms.length);
  if (next && !isCurrent(next)) goTo(chat, next.name);
  else if (onlyUnread) chat.toasts.add('No other room has unread messages.');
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
  const waiting = inboxCount(model);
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
      <div class="top">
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
        <OnCallEntry chat={chat} />
      </div>
      <Scroller>
        {favourites.length > 0 && <Section chat={chat} title="Favourites" rooms={favourites} />}
        <Section chat={chat} title="Rooms" rooms={rooms}>
          {!isGuest(chat) && <IconButton icon="plus" label="New room" onClick={() => chat.show('new-room')} />}
        </Section>
        <DialogButton chat={chat} to="rooms" class="item muted" />
        <Section chat={chat} title="Direct messages" rooms={conversations}>
          <IconButton icon="plus" label="New direct message" onClick={begin} />
        </Section>
        {conversations.length === 0 && (
          <button type="button" class="item muted" onClick={begin}>
            <Icon name="thread" /> New message
          </button>
        )}
      </Scroller>
      <div class="foot">
        {status && <DialogButton chat={chat} to="status" label={status} class="item muted" />}
        {pauseEnd && (
          <DialogButton chat={chat} to="notifications" label={`Paused until ${pauseEnd}`} class="item muted" />
        )}
        <DialogButton chat={chat} to="invite" class="item muted" />
        <DialogButton chat={chat} to="admin" class="item muted" />
        <button type="button" class="item" onClick={opensMenu(chat, 'Settings', () => settingsOf(chat))}>
          <Avatar
            of={model.nick}
            isOnline={model.connection.state === 'online' ? findPerson(model, model.nick)?.online : undefined}
          />
          <span class="truncated">
            <Nick of={model.nick} />
          </span>
          <Icon name="settings" label="Settings" />
        </button>
      </div>
    </nav>
  );
}

/** The button for the On call screen, with the number of cards that page the user. A guest sees it only while alerts fire. */
function OnCallEntry({ chat }: { chat: Chat }) {
  const { model, navigation } = chat;
  // Subscribe only during a page, so that the servers do not keep the list of all alerts up to date for every open tab.
  const answer = useSubscription(chat, currentEscalation(model) && queryOf('open-alerts'));
  const paging = answer?.what === 'open-alerts' ? answer.rows.filter(({ pagesMe }) => pagesMe).length : 0;
  if (isGuest(chat) && model.alertRooms.length === 0) return null;
  return (
    <button
      type="button"
      class="item"
      aria-current={navigation.panel === 'on-call'}
      onClick={() => showPanel(chat, 'on-call')}
    >
      <Icon name="alert" />
      <span>On call</span>
      {paging > 0 && (
        <b class="waiting">
          {paging}
          <span class="sr-only"> paging you</span>
        </b>
      )}
    </button>
  );
}

/**
 * A collapsible section of the sidebar. When collapsed, it still lists the current room and rooms with mentions or
 * unowned alerts, and its heading shows the number of unread messages in the others.
 */
function Section(props: { chat: Chat; title: string; rooms: readonly RoomModel[]; children?: ComponentChildren }) {
  const { chat, title, rooms, children } = props;
  const [isOpen, setOpen] = useState(() => !load(`collapsed ${title}`));
  const items = rooms.map((room) => itemProps(chat, room));
  const isListed = (item: ReturnType<typeof itemProps>) => isOpen || item.isCurrent || item.mentions + item.unowned > 0;
  const toggle = () => {
    save(`collapsed ${title}`, isOpen);
    setOpen(!isOpen);
    chat.redraw();
  };
  return (
    <div>
      <div class="heading">
        <h2>
          <button type="button" class="item" aria-expanded={isOpen} onClick={toggle}>
            <Icon name="next" label="Section" /> {title}
            <Count unread={items.reduce((sum, item) => sum + (isListed(item) ? 0 : item.unread), 0)} mentions={0} />
          </button>
        </h2>
        {children}
      </div>
      <ul>{items.map((item) => isListed(item) && <RoomItem key={item.name} {...item} />)}</ul>
    </div>
  );
}

/** A scrolling list that follows the current room, with buttons that lead to the unread rooms above and below the view. */
function Scroller({ children }: { children: ComponentChildren }) {
  const ref = useRef<HTMLDivElement>(null);
  const followed = useRef<readonly unknown[]>([]);
  const [above, setAbove] = useState<Element>();
  const [below, setBelow] = useState<Element>();
  const isForUser = (badge: Element) => badge.matches('.notifying');
  const measure = () => {
    const list = ref.current;
    if (!list) return;
    const current = list.querySelector('[aria-current=true]');
    // Detect a resize by the parent's height. The list itself also shrinks when a "More unread" button appears during a scroll.
    const height = list.parentElement?.clientHeight;
    if (current !== followed.current[0] || height !== followed.current[1])
      current?.scrollIntoView({ block: 'nearest' });
    followed.current = [current, height];
    const { top, bottom } = list.getBoundingClientRect();
    const headingPx = list.querySelector('.heading')?.clientHeight ?? 0;
    const badges = [...list.querySelectorAll('li .count')];
    const pick = (hidden: Element[]) => hidden.find(isForUser) ?? hidden[0];
    setAbove(pick(badges.filter((one) => one.getBoundingClientRect().top < top + headingPx).reverse()));
    setBelow(pick(badges.filter((one) => one.getBoundingClientRect().bottom > bottom)));
  };
  useEffect(measure);
  const buttonTo = (badge: Element, side: 'up' | 'down') => (
    <button
      type="button"
      class={isForUser(badge) ? 'primary danger' : 'primary'}
      onClick={() => badge.scrollIntoView({ block: 'center' })}
    >
      <Icon name={side} label={side} /> {isForUser(badge) ? 'Unread for you' : 'More unread'}
    </button>
  );
  return (
    <div class="scroller">
      <div class="lists" ref={ref} onScroll={measure}>
        {children}
      </div>
      {above && buttonTo(above, 'up')}
      {below && buttonTo(below, 'down')}
    </div>
  );
}

/** Whether startup is over: the first messages have been painted, or `MAX_START_MS` has passed without any. */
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
  const isCurrent = room.key === chat.model.current.key && chat.navigation.panel !== 'on-call';
  const { firing = 0, unowned = 0 } = chat.model.alertRooms.find((one) => one.room === name) ?? {};
  const hasDraft = !isCurrent && draft !== '';
  const isOnline = isConversation(name) ? findPerson(chat.model, name.slice(1))?.online : undefined;
  return {
    chat,
    name,
    isPrivate,
    isOnline,
    unread,
    mentions,
    isCurrent,
    isMuted: level === 'muted',
    hasDraft,
    firing,
    unowned,
  };
}

class RoomItem extends Pure<ReturnType<typeof itemProps>> {
  render({
    chat,
    name,
    isPrivate,
    isOnline,
    unread,
    mentions,
    isCurrent,
    isMuted,
    hasDraft,
    firing,
    unowned,
  }: this['props']) {
    return (
      <li>
        <button
          type="button"
          class={`item${unread + mentions > 0 ? ' unread' : isMuted ? ' muted' : ''}`}
          aria-current={isCurrent}
          onClick={() => goTo(chat, name)}
        >
          <RoomName name={name} isPrivate={isPrivate} isOnline={isOnline} />
          {hasDraft && <Icon name="edit" label="has a draft" />}
          {isMuted && <Icon name="bell-off" label="muted" />}
          {firing > 0 && (
            <b class={unowned > 0 ? 'alert-mark unowned' : 'alert-mark'}>
              <Icon name="alert" />
              {unowned || firing}
              <span class="sr-only"> {unowned > 0 ? 'not acknowledged' : 'firing'}</span>
            </b>
          )}
          <Count unread={unread} mentions={mentions} />
        </button>
      </li>
    );
  }
}

/**
 * The unread badge of a room. If there are mentions or direct messages, it is red and counts those. Otherwise it is grey and counts all
 * unread messages.
 */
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
