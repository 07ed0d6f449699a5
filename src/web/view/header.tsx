/** The room's header: its name, topic and buttons. */

import { isConversation, isGroup } from '../../chat/values/names';
import { countsOf } from '../../ui/attention';
import { summaryOfAlerts } from '../../ui/cards';
import { inboxCount } from '../../ui/inbox';
import { formatMemberCount } from '../../ui/room';
import { NO_ROOM, roomsOf } from '../../ui/rooms';
import { chatName } from '../core/branding';
import { dialogChoices } from '../core/catalog';
import type { Chat } from '../core/chat';
import type { Choice } from '../core/choice';
import { Icon, IconButton } from '../core/icon';
import { screenSize } from '../core/screen';
import { Bell, bellChoices } from './bell';
import { withLinks, withRooms } from './markdown';
import { opensMenu } from './menu';
import { showPanel } from './panel';
import { findPerson } from './people';
import { RoomName } from './room-name';
import { Count } from './sidebar';

export function Header({ chat }: { chat: Chat }) {
  const { model, navigation } = chat;
  const { name, topic, isPrivate, people, preview } = model.current;
  const isRoom = name !== NO_ROOM && !isConversation(name);
  const nick = isConversation(name) && !isGroup(name) ? name.slice(1) : undefined;
  const isOnline = nick ? findPerson(model, nick)?.online : undefined;
  const person = nick && model.profiles?.of(nick)?.person;
  const title =
    name === NO_ROOM ? chatName(chat.model) : <RoomName name={name} isPrivate={isPrivate} isOnline={isOnline} />;
  const leave = () => chat.post({ type: 'leave', room: name, text: '' });
  const isNarrow = screenSize() === 'narrow';
  const actions: Choice[] = name === NO_ROOM ? [] : dialogChoices(chat, 'room');
  if (name !== NO_ROOM) actions.unshift({ icon: 'pin', label: 'Pinned messages', act: () => showPanel(chat, 'pins') });
  if (isConversation(name)) actions.push({ icon: 'close', label: 'Close direct message', act: leave });
  const bell = () => (preview ? [] : bellChoices(chat));
  const choices = () => [...(isRoom ? dialogChoices(chat, 'members') : []), ...actions, ...bell()];
  const showMenu = opensMenu(chat, 'Options', choices);
  const members = isRoom && people.length > 0 && (
    <button type="button" class="icon-button members" title="Members" onClick={() => chat.show('members')}>
      <Icon name="people" label="Members" />
      <small>{formatMemberCount(model.current)}</small>
    </button>
  );
  return (
    <header class="bar">
      {isNarrow && <SidebarButton chat={chat} />}
      <div class="title">
        <h1>
          {isRoom || person ? (
            <button type="button" onClick={() => chat.show(person ? { person } : 'room')}>
              {title}
              <Icon name="next" />
            </button>
          ) : (
            title
          )}
        </h1>
        {isNarrow && members}
        {topic && (
          <p class="truncated" title={topic}>
            <bdi>{withLinks(topic, withRooms)}</bdi>
          </p>
        )}
      </div>
      <AlertCount chat={chat} />
      {!isNarrow && members}
      {!isNarrow && name !== NO_ROOM && !preview && <Bell chat={chat} />}
      {!isNarrow &&
        actions.map(({ icon, label, act }) => <IconButton key={label} icon={icon} label={label} onClick={act} />)}
      <IconButton
        icon="search"
        label="Search"
        aria-expanded={navigation.panel === 'search'}
        onClick={() => showPanel(chat, 'search')}
      />
      {isNarrow && name !== NO_ROOM && <IconButton icon="more" label="Options" onClick={showMenu} />}
    </header>
  );
}

function AlertCount({ chat }: { chat: Chat }) {
  const summary = summaryOfAlerts(chat.model.openAlerts);
  if (!summary) return null;
  return (
    <button
      type="button"
      class="open-alerts"
      data-color={summary.color}
      title="Open alerts"
      onClick={() => showPanel(chat, 'alerts')}
    >
      <Icon name="alert" /> {summary.text}
    </button>
  );
}

function SidebarButton({ chat }: { chat: Chat }) {
  const others = roomsOf(chat.model).filter(({ key }) => key !== chat.model.current.key);
  const unread = others.reduce((all, room) => all + countsOf(room).unread, 0);
  return (
    <button type="button" class="icon-button rooms" onClick={() => chat.navigation.open({ type: 'sidebar' })}>
      <Icon name="menu" label="Rooms" />
      <Count unread={unread} mentions={inboxCount(chat.model)} />
    </button>
  );
}
