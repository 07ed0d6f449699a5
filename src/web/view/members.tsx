/** The panel that lists the room's members. */

import { useMemo } from 'preact/hooks';
import type { Person } from '../../client/model/room';
import type { Chat } from '../chat';
import { DialogButton } from '../dialogs/catalog';
import { Avatar, Nick } from './avatar';
import { Panel } from './panel';
import { onlineFirst, presenceOf } from './people';

/** Each row fetches a profile, so a longer list is left to the dialog, which has pages and a filter. */
const MAX_SHOWN = 200;

export function Members({ chat }: { chat: Chat }) {
  const { people } = chat.model.current;
  const online = people.filter(({ offline }) => !offline).length;
  const rowOf = (person: Person) => (
    <li key={person.nick}>
      <button type="button" class="item" onClick={() => chat.show({ nick: person.nick })}>
        <PersonRow person={person} />
        {person.moderator && <small class="tag">moderator</small>}
      </button>
    </li>
  );
  // Memoized, because a room may have thousands of members.
  const list = useMemo(() => <ul>{people.toSorted(onlineFirst).slice(0, MAX_SHOWN).map(rowOf)}</ul>, [people]);
  return (
    <Panel chat={chat} title="Members" note={`${online} of ${people.length} are here`}>
      <div class="cards">
        <DialogButton chat={chat} to="add-people" class="item muted" />
        {list}
        {people.length > MAX_SHOWN && <DialogButton chat={chat} to="members" label="Show all" class="item muted" />}
      </div>
    </Panel>
  );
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
