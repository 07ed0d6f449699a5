/** The directory of all people in the chat. The servers do the filtering, because one response may not hold everybody. */

import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import type { ArgsOf, RowOf } from '../../chat/api/queries';
import { fold } from '../../chat/values/names';
import { personFilter, whoOf } from '../../client/text/names';
import { DialogButton } from '../core/catalog';
import type { Chat } from '../core/chat';
import { Avatar } from '../view/avatar';
import { Filter } from '../view/filter';
import { goTo as showRoom } from '../view/sidebar';
import { Button } from './controls';
import { formatPresence, roleOf } from './format';
import { DialogLink, Entry, Group, List, normalizeName } from './layout';
import { useDialogContext, useRows } from './queries';

type Listed = RowOf<'directory'>;

export const STATES = { active: '', invited: 'Invited, has not joined yet', removed: 'Removed' };

/** The props of a person's list entry: avatar, nick, role and presence. */
export function personSummary(row: RowOf<'names' | 'people'> & Partial<Listed>) {
  const { name, person, state = 'active' } = row;
  const picture = <Avatar of={whoOf(row)} bot={row.bot} isOnline={row.online} />;
  return { picture, title: name, person, tags: [roleOf(row)], detail: STATES[state] || formatPresence(row) };
}

/** Closes all dialogs, and shows a room or a conversation. */
export function goTo(chat: Chat, room: string): void {
  chat.show(undefined);
  showRoom(chat, room);
}

interface DirectoryProps {
  /** Content rendered next to the filter field. */
  readonly beside: ComponentChildren;
  readonly only?: ArgsOf<'directory'> | undefined;
  keeps?(row: Listed): boolean;
  children(row: Listed): ComponentChildren;
}

export function Directory({ beside, only, keeps = () => true, children }: DirectoryProps) {
  const [typed, setTyped] = useState('');
  const { rows, refusal, hasMore } = useRows('directory', { ...only, text: normalizeName(typed) });
  const { profiles } = useDialogContext().chat.model;
  const kept = rows?.filter(keeps);
  /** Enter presses the button of the person with the typed username, or else of the only one who matches. */
  const onKeyDown = (event: KeyboardEvent) => {
    if (event.key !== 'Enter' || event.isComposing) return;
    event.preventDefault();
    const name = normalizeName(typed);
    // The rows may still be the answer to an earlier text.
    const matches = personFilter(profiles, name);
    const found = kept?.filter((row) => name !== '' && matches(row.name)) ?? [];
    const chosen = found.length === 1 ? found[0] : found.find((row) => fold(row.name) === fold(name));
    if (!chosen) return;
    const input = event.currentTarget as HTMLInputElement;
    const entries = input.closest('.finder')?.nextElementSibling?.querySelectorAll('li');
    entries?.[kept?.indexOf(chosen) ?? -1]?.querySelector('button')?.click();
    input.select();
  };
  return (
    <>
      <div class="finder">
        <Filter label="Find a person" value={typed} onInput={setTyped} onKeyDown={onKeyDown} focusOnMount />
        {beside}
      </div>
      <List
        rows={kept}
        refusal={refusal}
        hasMore={hasMore}
        empty={typed === '' ? 'There is nobody to show.' : 'Nobody has that name.'}
        moreHint="There are more people. Type part of a name to find them."
      >
        {children}
      </List>
    </>
  );
}

export function People() {
  const { chat } = useDialogContext();
  return (
    <>
      <Waiting />
      <Directory beside={<DialogButton chat={chat} to="invite" label="Invite" class="primary" />}>
        {(row) => <DialogLink to={{ person: row.person }} {...personSummary(row)} />}
      </Directory>
    </>
  );
}

const FILTERS: Readonly<Record<string, ArgsOf<'directory'>>> = {
  Everybody: {},
  Active: { state: 'active' },
  'Not joined yet': { state: 'invited' },
  Removed: { state: 'removed' },
  Admins: { role: 'admin' },
  Guests: { role: 'guest' },
};

export function Accounts() {
  const [filter, setFilter] = useState('Everybody');
  const select = (
    <select aria-label="Show" value={filter} onInput={({ currentTarget }) => setFilter(currentTarget.value)}>
      {Object.keys(FILTERS).map((label) => (
        <option key={label}>{label}</option>
      ))}
    </select>
  );
  return (
    <Directory beside={select} only={FILTERS[filter]}>
      {(row) => <DialogLink to={{ person: row.person, isAccount: true }} {...personSummary(row)} />}
    </Directory>
  );
}

/** For admins: lists the account requests and the suspended accounts that an admin must confirm or decline. */
export function Waiting() {
  const { chat, me } = useDialogContext();
  const { rows = [] } = useRows('waiting-accounts', me?.admin ? {} : undefined);
  if (rows.length === 0) return null;
  const answer = (ids: number[], on: boolean) => chat.requests.post({ type: 'confirm-accounts', ids, on });
  const ids = rows.flatMap(({ id, status }) => (status === 'suspended' ? id : []));
  return (
    <Group title="Waiting for you" hint="Confirm only if the person has told you that it is really them.">
      {rows.map(({ id, name, role, status, device }) => (
        <Entry
          key={id}
          icon="invite"
          title={name}
          tags={[role]}
          detail={
            status === 'requested'
              ? `Asks for this account with the number ${id}, on ${device}`
              : 'Was invited or promoted from a lost or stolen device'
          }
        >
          <Button label="Decline" of={name} action={() => answer([id], false)} />
          <Button label="Confirm" of={name} look="primary" action={() => answer([id], true)} />
        </Entry>
      ))}
      {ids.length > 1 && (
        <Entry title="All suspended accounts">
          <Button label="Confirm all" confirmText="A thief may control one of them." action={() => answer(ids, true)} />
        </Entry>
      )}
    </Group>
  );
}
