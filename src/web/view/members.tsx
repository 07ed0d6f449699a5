/** The panel that lists the room's members. */

import type { Person } from '../../client/model/room';
import type { Chat } from '../chat';
import { Avatar, Nick } from './avatar';
import { Icon } from './icon';
import { Panel } from './panel';
import { hereFirst, presenceOf } from './people';
import { Pure } from './pure';

export function Members({ chat }: { chat: Chat }) {
  const { people } = chat.model.current;
  return (
    <Panel
      chat={chat}
      title="Members"
      note={`${people.filter(({ offline }) => !offline).length} of ${people.length} are here`}
    >
      <List chat={chat} people={people} />
    </Panel>
  );
}

/** A room may have thousands of members, so this list re-renders only when they change. */
class List extends Pure<{ chat: Chat; people: readonly Person[] }> {
  render({ chat, people }: this['props']) {
    return (
      <div class="cards">
        <button type="button" class="item muted" onClick={() => chat.show({ type: 'add-people' })}>
          <Icon name="invite" /> Add people
        </button>
        <ul>
          {people.toSorted(hereFirst).map((person) => (
            <li key={person.nick}>
              <button type="button" class="item" onClick={() => chat.show({ type: 'person', nick: person.nick })}>
                <PersonRow person={person} />
                {person.moderator && <small class="tag">moderator</small>}
              </button>
            </li>
          ))}
        </ul>
      </div>
    );
  }
}

export function PersonRow({ person }: { person: Person }) {
  const { nick, bot, away, offline } = person;
  return (
    <>
      <Avatar nick={nick} bot={bot} presence={presenceOf(person)} />
      <span>
        <Nick nick={nick} bot={bot} /> <small>{offline ? !bot && 'offline' : away && 'away'}</small>
      </span>
    </>
  );
}
