/** The dialogs for groups of people, such as `@oncall`: the list of all, and one group with its members, fallback and managers. */

import { useState } from 'preact/hooks';
import type { RowOf } from '../../chat/api/queries';
import { DEFAULT_FALLBACK_MINUTES, MAX_FALLBACK_MINUTES } from '../../chat/values/limits';
import { fold, isConversation } from '../../chat/values/names';
import type { OnCallRow } from '../../chat/values/schedules';
import { whoOf } from '../../client/text/names';
import { counted } from '../../lib/format';
import { setUrgent } from '../../ui/reach';
import { idOrName } from '../../ui/rooms';
import type { Chat } from '../core/chat';
import { focusInput } from '../core/focus';
import { showPanel } from '../view/panel';
import { Button, Field, Form, type Outcome, Select } from './controls';
import { DialogHeader, DialogLink, Entry, Group, List, normalizeName, Placeholder } from './layout';
import { Directory, personSummary } from './people';
import { useDialogContext, useNames, useRows } from './queries';

type UserGroup = RowOf<'groups'>;
type Role = 'members' | 'managers';

/** The text for each reason why a message would not notify a member of the group right now. */
const OBSTACLES: Readonly<Record<RowOf<'unreachable'>['why'], string>> = {
  'not-joined': 'Has not joined the chat yet',
  outside: 'Is not in this room',
  declined: 'Does not take urgent messages here',
  paused: 'Has paused notifications',
  'quiet-hours': 'Is in quiet hours',
  'no-device': 'Is offline, and has neither a pager nor notifications',
  'empty-group': '',
};
const DELAY_MINUTES = [1, 2, 5, 10, DEFAULT_FALLBACK_MINUTES, 20, 30, 45, MAX_FALLBACK_MINUTES];

export function UserGroups() {
  const { chat, me } = useDialogContext();
  const groups = useRows('groups', {});
  const named = useNames();
  const create = async (value: (name: string) => string): Promise<Outcome> => {
    const group = normalizeName(value('group'));
    // Create the group by adding zero members. Setting its members to an empty list would wipe an existing group of that name.
    const outcome = await chat.requests.post({ type: 'set-group', group, nicks: [], change: 'add' });
    if (outcome.type === 'ack') chat.show({ group });
    return outcome;
  };
  const form = me?.admin && groups.rows && (
    <Form label="Create" of="group" look="primary" action={create}>
      <Field label="New group" name="group" required placeholder="oncall" />
    </Form>
  );
  return (
    <List
      {...groups}
      first={form}
      filter="Find a group"
      empty={me?.admin ? '' : 'There are no groups yet. An admin can create one.'}
      hint="A mention of a group, such as @oncall, notifies its members. An urgent message pages them until somebody acknowledges it."
    >
      {({ id, name, members }) => (
        <DialogLink
          to={{ group: id }}
          icon="people"
          title={`@${name}`}
          detail={members.map(({ nick, person }) => named({ nick, author: person })).join(', ') || 'No members'}
        />
      )}
    </List>
  );
}

export function UserGroupCard({ which }: { which: number | string }) {
  const { chat, me } = useDialogContext();
  const { rows, refusal } = useRows('groups', {});
  const group = rows?.find(({ id, name }) => id === which || fold(name) === fold(String(which)));
  const [onCall] = useRows('on-call', group && { group: group.name }).rows ?? [];
  if (!rows || !group)
    return <Placeholder refusal={rows ? 'This group does not exist, or you cannot see it.' : refusal} />;
  const { name, members, managers } = group;
  const write = () => {
    const text = `@${name} ${chat.drafts.read('room').text}`;
    chat.show(undefined);
    chat.navigation.uncover();
    chat.drafts.write('room', { text, cursor: text.length });
    chat.act((model) => setUrgent(model, true));
    focusInput('room');
  };
  const remove = async () => {
    const outcome = await chat.requests.post({ type: 'remove-group', group: name });
    if (outcome.type === 'ack') chat.navigation.close();
    return outcome;
  };
  return (
    <>
      <DialogHeader icon="people" title={`@${name}`} detail={counted(members.length, 'member')} />
      <Members group={group} isScheduled={onCall?.rotation !== undefined} />
      {onCall && <ScheduleLinks {...onCall} />}
      {members.length > 0 && (
        <Group>
          {members.some(({ person }) => person === chat.model.person) && (
            <DialogLink
              to="notifications"
              title="You are in this group"
              detail="Add a pager, turn on notifications, and test them"
            />
          )}
          <button type="button" class="entry onward" onClick={write}>
            Write an urgent message
          </button>
        </Group>
      )}
      <Fallback group={group} others={rows.filter((one) => one !== group)} />
      {(me?.admin || managers.length > 0) && <People group={group} as="managers" mayChange={me?.admin === true} />}
      {me?.admin && (
        <Group>
          <Entry title="Remove this group">
            <Button
              label="Remove"
              of={`@${name}`}
              look="danger"
              confirmText={`A mention of @${name} will notify nobody.`}
              action={remove}
            />
          </Entry>
        </Group>
      )}
    </>
  );
}

/** Leads to a group's shifts on the On call screen, and those who manage the group to its schedule. */
function ScheduleLinks({ group, rotation, mayManage }: OnCallRow) {
  const { chat } = useDialogContext();
  const named = useNames();
  if (!rotation && !mayManage) return null;
  const people = rotation?.people.map((one) => named(whoOf(one))).join(', ');
  return (
    <Group title="Schedule" hint={rotation ? 'The only member of this group is whoever is on call.' : false}>
      {mayManage && (
        <DialogLink
          to={{ scheduleOf: group }}
          icon="clock"
          title={rotation ? 'Edit the schedule' : 'Add a schedule'}
          detail={people ?? 'Its people take turns at being on call'}
        />
      )}
      {rotation && (
        <button type="button" class="entry onward" onClick={() => showPanel(chat, 'on-call')}>
          Show the shifts
        </button>
      )}
    </Group>
  );
}

/**
 * Lists a group's members. For each member whom a message in the current room would not notify, it shows the reason.
 */
function Members({ group, isScheduled }: { group: UserGroup; isScheduled: boolean }) {
  const { model } = useDialogContext().chat;
  const args = { room: idOrName(model, model.current.name), nicks: [group.name] };
  const { rows: missed = [] } = useRows('unreachable', { ...args, urgent: false });
  const { rows: missedIfUrgent = [] } = useRows('unreachable', { ...args, urgent: true });
  const problemOf = (who: number) => {
    const [usual, urgent] = [missed, missedIfUrgent].map((rows) => rows.find(({ person }) => person === who)?.why);
    if (urgent) return { tags: ['cannot be reached'], detail: OBSTACLES[urgent], isOutside: urgent === 'outside' };
    return { detail: usual && `${OBSTACLES[usual]}, but urgent messages get through` };
  };
  return <People group={group} as="members" mayChange={group.mayManage && !isScheduled} problemOf={problemOf} />;
}

interface PeopleProps {
  readonly group: UserGroup;
  readonly as: Role;
  readonly mayChange: boolean;
  problemOf?(person: number): { tags?: string[]; detail: string | undefined; isOutside?: boolean };
}

const TEXTS = {
  members: { title: 'Members', empty: 'Nobody is in this group yet.' },
  managers: {
    title: 'Managers',
    hint: 'Besides admins, they can change the members and the schedule. A scheduling bot can be one.',
  },
};

function People({ group, as: role, mayChange, problemOf }: PeopleProps) {
  const { chat } = useDialogContext();
  const { name: room } = chat.model.current;
  const [isAdding, setAdding] = useState(role === 'members' && mayChange && group.members.length === 0);
  const has = (who: number) => group[role].some(({ person }) => person === who);
  const set = (who: number, isIn: boolean) => () => setRole(chat, group, role, who, isIn);
  const toggle = mayChange && (
    <button type="button" class="entry onward" onClick={() => setAdding(!isAdding)}>
      Add {role}
    </button>
  );
  if (isAdding && mayChange)
    return (
      <section aria-label={`Add ${role}`}>
        <h3>Add {role}</h3>
        <Directory
          beside={
            <button type="button" class="primary" onClick={() => setAdding(false)}>
              Done
            </button>
          }
          keeps={({ state, bot }) => state !== 'removed' && (role === 'managers' || !bot)}
        >
          {(row) => (
            <Entry {...personSummary(row)}>
              <Button label={has(row.person) ? 'Added ✓' : 'Add'} of={row.name} action={set(row.person, true)} />
            </Entry>
          )}
        </Directory>
      </section>
    );
  return (
    <List {...TEXTS[role]} first={toggle} rows={group[role].map(({ nick: name, person }) => ({ name, person }))}>
      {({ name, person }) => {
        const { isOutside, ...problem } = problemOf?.(person) ?? {};
        const addToRoom = () => chat.requests.post({ type: 'add-to-room', room, nick: person });
        return (
          <Entry title={name} person={person} {...problem}>
            {isOutside && !isConversation(room) && <Button label={`Add to #${room}`} of={name} action={addToRoom} />}
            {mayChange && <Button label="Remove" of={name} action={set(person, false)} />}
          </Entry>
        );
      }}
    </List>
  );
}

function setRole({ requests }: Chat, { name: group, managers }: UserGroup, role: Role, who: number, isIn: boolean) {
  if (role === 'members')
    return requests.post({ type: 'set-group', group, nicks: [who], change: isIn ? 'add' : 'remove' });
  const others = managers.map(({ person }) => person).filter((person) => person !== who);
  return requests.post({ type: 'set-group-managers', group, nicks: isIn ? [...others, who] : others });
}

function Fallback({ group, others }: { group: UserGroup; others: readonly UserGroup[] }) {
  const { chat, me } = useDialogContext();
  const { name = '', afterMinutes = DEFAULT_FALLBACK_MINUTES } = group.fallback ?? {};
  const title = 'If nobody acknowledges';
  const set = (fallback: string, minutes: number) =>
    chat.requests.post({ type: 'set-group-fallback', group: group.name, fallback, afterMinutes: minutes });
  if (!me?.admin)
    return name === '' ? null : (
      <Group title={title}>
        <DialogLink
          to={{ group: name }}
          icon="people"
          title={`@${name}`}
          detail={`Is paged too after ${afterMinutes} min`}
        />
      </Group>
    );
  const groups = others.map((one) => [`@${one.name}`, `@${one.name}`]);
  const delays = [...DELAY_MINUTES, afterMinutes].map((minutes) => [minutes, `${minutes} min`]);
  return (
    <Group title={title} hint="An urgent message is repeated every five minutes, for an hour.">
      <Select
        title="Fallback group"
        detail={others.length > 0 ? 'Is paged too' : 'Create a second group to choose it here'}
        value={name && `@${name}`}
        options={Object.fromEntries([['', 'None'], ...groups])}
        set={(next) => set(next, afterMinutes)}
      />
      {name !== '' && (
        <Select
          title="After"
          value={String(afterMinutes)}
          options={Object.fromEntries(delays)}
          set={(minutes) => set(name, Number(minutes))}
        />
      )}
    </Group>
  );
}
