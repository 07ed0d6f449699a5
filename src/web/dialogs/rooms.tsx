/** The dialogs for browsing rooms and for creating one. */

import { useState } from 'preact/hooks';
import type { CommandOf } from '../../chat/api/commands';
import { counted } from '../../lib/format';
import { isJoined } from '../../ui/room';
import { findRoom } from '../../ui/rooms';
import { DialogButton } from '../core/catalog';
import type { Chat } from '../core/chat';
import { Filter } from '../view/filter';
import { Button, Field, Form, type Outcome } from './controls';
import { facts } from './format';
import { Entry, Group, List, normalizeName, Summary } from './layout';
import { goTo } from './people';
import { useDialogContext, useRows } from './queries';
import { TOPIC_INPUT } from './room';

function join(chat: Chat, command: CommandOf<'join'>): Promise<Outcome> {
  // Setting `joinedFrom` makes the model switch to the room as soon as the join event arrives.
  chat.act((model) => ({ ...model, joinedFrom: model.current.key }));
  return chat.requests.post(command);
}

export function Rooms() {
  const { chat } = useDialogContext();
  const [typed, setTyped] = useState('');
  const isMember = (name: string) => {
    const room = findRoom(chat.model, name);
    return room !== undefined && isJoined(room);
  };
  const enter = async (room: string) => {
    const outcome = isMember(room) ? undefined : await join(chat, { type: 'join', room, create: false });
    if (outcome?.type !== 'error') goTo(chat, room);
    return outcome;
  };
  const name = normalizeName(typed);
  const rooms = useRows('room-directory', { text: name });
  return (
    <>
      <div class="finder">
        <Filter label="Find a room" value={typed} onInput={setTyped} focusOnMount />
        <DialogButton chat={chat} to="new-room" class="primary" />
      </div>
      <List {...rooms} empty="No rooms found." moreHint="There are more rooms. Type part of a name to find them.">
        {(room) => (
          <Entry
            icon={room.private ? 'lock' : 'hash'}
            title={room.name}
            tags={[room.private && 'private', room.archived && 'archived']}
            detail={facts(counted(room.members, 'member'), room.topic)}
          >
            <Button label="Open" look="plain" of={room.name} action={async () => void goTo(chat, room.name)} />
            {!isMember(room.name) && <Button label="Join" of={room.name} action={() => enter(room.name)} />}
          </Entry>
        )}
      </List>
      {name !== '' && rooms.rows?.length === 0 && (
        <Group>
          <Entry
            title={`#${name}`}
            detail="Private rooms are not listed. If you were invited to this one, you can join it"
          >
            <Button label="Join" action={() => enter(name)} />
          </Entry>
        </Group>
      )}
    </>
  );
}

export function NewRoom() {
  const { chat } = useDialogContext();
  const { requests } = chat;
  const create = async (room: string, text: string, isPrivate: boolean) => {
    const answer = await requests.sendQuery({ type: 'query', what: 'rooms', args: { room } });
    const rows = answer.type === 'answer' && answer.what === 'rooms' ? answer.rows : undefined;
    const made = join(chat, { type: 'join', room, create: true });
    // Send the commands together, so that nobody can join before the room is private. But if a room with this name may exist,
    // wait for the creation to succeed first, so that the existing room is not changed.
    if (rows?.length !== 0 && (await made)?.type === 'error') return made;
    const outcomes = await Promise.all([
      made,
      isPrivate ? requests.post({ type: 'set-room-option', room, option: 'invite-only', on: true }) : undefined,
      text === '' ? undefined : requests.post({ type: 'topic', room, text }),
    ]);
    const refusal = outcomes.find((outcome) => outcome?.type === 'error');
    if (!refusal) goTo(chat, room);
    return refusal;
  };
  return (
    <div class="stacked">
      <Form
        label="Create the room"
        look="primary"
        action={(value) => create(normalizeName(value('name')), value('topic'), value('who') === 'private')}
      >
        <Field label="Name" name="name" required placeholder="launch-plan" focusOnMount />
        <Field label="Topic (optional)" {...TOPIC_INPUT} />
        <div class="group" role="radiogroup" aria-label="Who can read it">
          <label class="entry setting">
            <Summary icon="hash" title="Public" detail="Everybody can find it, read it and join" />
            <input type="radio" name="who" value="public" defaultChecked />
          </label>
          <label class="entry setting">
            <Summary icon="lock" title="Private" detail="Only for the people that you invite" />
            <input type="radio" name="who" value="private" />
          </label>
        </div>
      </Form>
    </div>
  );
}
