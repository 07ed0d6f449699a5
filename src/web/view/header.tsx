/** The room's header: its name, topic and buttons. */

import { isConversation, isGroup } from '../../chat/names';
import { countsOf } from '../../client/model/attention';
import { formatMemberCount } from '../../client/model/room';
import { NO_ROOM, roomsOf } from '../../client/model/rooms';
import { chatName } from '../branding';
import type { Chat } from '../chat';
import { screenSize } from '../screen';
import { Bell } from './bell';
import { Icon, IconButton } from './icon';
import { withLinks } from './markdown';
import { showPanel } from './panel';
import { findPerson, presenceOf } from './people';
import { RoomName } from './room-name';
import { Count } from './sidebar';

export function Header({ chat }: { chat: Chat }) {
  const { model, navigation } = chat;
  const { name, topic, isPrivate, people } = model.current;
  const isRoom = name !== NO_ROOM && !isConversation(name);
  const nick = isConversation(name) && !isGroup(name) ? name.slice(1) : undefined;
  const presence = nick ? presenceOf(findPerson(model, nick)) : undefined;
  const person = nick && model.profiles?.of(nick)?.person;
  const title =
    name === NO_ROOM ? chatName(chat.model) : <RoomName name={name} isPrivate={isPrivate} presence={presence} />;
  const leave = () => chat.post({ type: 'leave', room: name, text: '' });
  return (
    <header class="bar">
      {screenSize() === 'narrow' && <SidebarButton chat={chat} />}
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
        {topic && (
          <p class="truncated" title={topic}>
            <bdi>{withLinks(topic)}</bdi>
          </p>
        )}
      </div>
      {isRoom && people.length > 0 && (
        <button type="button" class="icon-button members" title="Members" onClick={() => chat.show('members')}>
          <Icon name="people" label="Members" />
          <small>{formatMemberCount(model.current)}</small>
        </button>
      )}
      {name !== NO_ROOM && <IconButton icon="pin" label="Pinned messages" onClick={() => showPanel(chat, 'pins')} />}
      {name !== NO_ROOM && <Bell chat={chat} />}
      {isRoom && screenSize() !== 'narrow' && (
        <IconButton icon="settings" label="Room settings" onClick={() => chat.show('room')} />
      )}
      <IconButton
        icon="search"
        label="Search"
        aria-expanded={navigation.panel === 'search'}
        onClick={() => showPanel(chat, 'search')}
      />
      {isConversation(name) && <IconButton icon="leave" label="Close direct message" onClick={leave} />}
    </header>
  );
}

function SidebarButton({ chat }: { chat: Chat }) {
  const others = roomsOf(chat.model).filter(({ key }) => key !== chat.model.current.key);
  const sum = (what: 'unread' | 'mentions') => others.reduce((all, room) => all + countsOf(room)[what], 0);
  return (
    <button type="button" class="icon-button rooms" onClick={() => chat.navigation.open({ type: 'sidebar' })}>
      <Icon name="menu" label="Rooms" />
      <Count unread={sum('unread')} mentions={sum('mentions')} />
    </button>
  );
}
