/** The panel that lists the room's members. */

import { useMemo, useState } from 'preact/hooks';
import type { Person } from '../../client/model/room';
import type { Chat } from '../chat';
import { DialogButton } from '../dialogs/catalog';
import { Avatar, Nick } from './avatar';
import { Panel } from './panel';
import { onlineFirst, presenceOf } from './people';

/** Drawing thousands of members takes seconds, so the rest are drawn only on request. */
const FIRST_SHOWN = 200;

export function Members({ chat }: { chat: Chat }) {
  const { people, key } = chat.model.current;
  const [expandedRoom, expand] = useState<string>();
  const shown = expandedRoom === key ? people.length : FIRST_SHOWN;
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
  const list = useMemo(() => <ul>{people.toSorted(onlineFirst).slice(0, shown).map(rowOf)}</ul>, [people, shown]);
  return (
    <Panel chat={chat} title="Members" note={`${online} of ${people.length} are here`}>
      <div class="cards">
        <DialogButton chat={chat} to="add-people" class="item muted" />
        {list}
        {people.length > shown && (
          <button type="button" class="item muted" onClick={() => expand(key)}>
            Show all {people.length} members
          </button>
        )}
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
