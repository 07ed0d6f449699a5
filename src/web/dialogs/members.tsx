/** The dialogs for the current room's members, invited people and silenced people, and for adding people. */

import type { ComponentProps } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { counted } from '../../lib/format';
import { idOrName } from '../../ui/rooms';
import { DialogButton } from '../core/catalog';
import type { Person } from '../view/people';
import { Button } from './controls';
import { DialogLink, Entry, List, Placeholder } from './layout';
import { Directory, personSummary } from './people';
import { useDialogContext, useRows } from './queries';
import { mayAddMembers, useSettings } from './room';

/** Subscribes to the complete member list of the current room, because the model may hold only a part of it. */
function useMembers() {
  const { model } = useDialogContext().chat;
  return useRows('names', { room: idOrName(model, model.current.name) });
}

export function Members() {
  const { chat } = useDialogContext();
  const { requests, model } = chat;
  const { rows: [settings] = [], refusal } = useSettings();
  const members = useMembers();
  const invited = useRows('invited', model.current.isPrivate ? { room: model.current.name } : undefined).rows ?? [];
  const sorted = useMemo(
    () =>
      members.rows?.toSorted(
        (a, b) => Number(b.moderator) - Number(a.moderator) || Number(b.online) - Number(a.online),
      ),
    [members.rows],
  );
  if (!settings) return <Placeholder refusal={refusal} />;
  const { name: room, mayModerate, muted, mutedIds } = settings;
  return (
    <>
      <div class="finder">
        <p>
          {sorted ? `${counted(sorted.length, 'member')} in` : 'In'} <bdi>#{room}</bdi>
        </p>
        {mayAddMembers(settings) && <DialogButton chat={chat} to="add-people" class="primary" />}
      </div>
      <List {...members} rows={sorted} empty="Nobody is here." filter="Find a member" ofPeople>
        {(row) => <DialogLink to={{ person: row.person }} {...personSummary(row)} />}
      </List>
      {invited.length > 0 && (
        <List title="Invited, not in the room" rows={invited} filter="Find an invited person">
          {(row) => (
            <Entry {...personSummary(row)}>
              {mayModerate && (
                <Button
                  label="Revoke"
                  of={row.name}
                  look="danger"
                  action={() => requests.post({ type: 'kick', room, who: row.person, text: '' })}
                />
              )}
            </Entry>
          )}
        </List>
      )}
      {muted.length > 0 && (
        <List title="Silenced here" rows={muted.map((name, at) => ({ name, person: mutedIds[at] ?? 0 }))}>
          {({ name, person: who }) => (
            <Entry title={name} person={who}>
              {mayModerate && (
                <Button
                  label="Unsilence"
                  of={name}
                  action={() => requests.post({ type: 'silence', room, who, on: false })}
                />
              )}
            </Entry>
          )}
        </List>
      )}
    </>
  );
}

export function AddPeople() {
  const { chat } = useDialogContext();
  const { rows: people } = useMembers();
  const { rows: [settings] = [], refusal } = useSettings();
  // Keep people in the list after they have been added. Otherwise the next row would move under the pointer, and a
  // double click would add that person too.
  const inside = useMemo(() => new Set(people?.map(({ person }) => person)), [people === undefined]);
  if (!settings || !people) return <Placeholder refusal={refusal} />;
  if (!mayAddMembers(settings))
    return <Placeholder refusal="This room is private. Only its moderators can add people." />;
  return (
    <Directory
      beside={<DialogButton chat={chat} to="invite" label="Invite someone new" class="primary" />}
      keeps={({ person, state, bot }) => state !== 'removed' && !bot && !inside.has(person)}
    >
      {(row) => <AddToRoom room={settings.name} row={row} members={people} {...personSummary(row)} />}
    </Directory>
  );
}

/** An entry with a button that adds somebody to a room. The servers may only invite them instead. */
export function AddToRoom({
  room,
  row,
  members,
  ...summary
}: { room: string; row: Person; members?: readonly Person[] } & ComponentProps<typeof Entry>) {
  const { requests, model } = useDialogContext().chat;
  const isIn = (members ?? model.current.people).some((one) => one.person === row.person);
  const [isSent, setSent] = useState(false);
  const add = async () => {
    const outcome = await requests.post({ type: 'add-to-room', room, nick: row.person });
    setSent(outcome.type === 'ack');
    return outcome;
  };
  return (
    <Entry {...summary}>
      <Button
        label={isIn ? 'Added ✓' : isSent ? 'Invited ✓' : 'Add'}
        of={row.name}
        action={isIn || isSent ? async () => undefined : add}
      />
    </Entry>
  );
}
