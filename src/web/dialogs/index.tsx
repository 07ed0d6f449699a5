/** The entry point of the settings and management dialogs. This module is loaded when the first dialog opens. */

import { h } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { InvitedEvent } from '../../client/session/events';
import type { Dialog } from '../core/catalog';
import type { Chat } from '../core/chat';
import { addStyles } from '../core/styles';
import styles from '../styles/dialogs.css';
import { useSubscription } from '../view/use-subscription';
import { Admin } from './admin';
import { AlertSettings } from './alert-settings';
import { Bots } from './bots';
import { Audit, Servers } from './cluster';
import { Cover } from './cover';
import { Devices, SignOut } from './devices';
import { Help } from './help';
import { Invite } from './invite';
import { JoinLinks } from './join-links';
import { Locks } from './locks';
import { AddPeople, Members } from './members';
import { PagingSetup } from './paging-setup';
import { Accounts, People } from './people';
import { Account, Person } from './person';
import { Branding } from './pictures';
import { Notifications, Profile, Status, Theme } from './profile';
import { DialogContext } from './queries';
import { Room } from './room';
import { NewRoom, Rooms } from './rooms';
import { Schedule } from './schedule';
import { Secret } from './secret';
import { Terminal } from './terminal';
import { Timeline } from './timeline';
import { UserGroupCard, UserGroups } from './user-groups';

addStyles(styles);

const VIEWS = {
  status: Status,
  profile: Profile,
  notifications: Notifications,
  theme: Theme,
  devices: Devices,
  invite: Invite,
  'join-links': JoinLinks,
  terminal: Terminal,
  people: People,
  groups: UserGroups,
  rooms: Rooms,
  'new-room': NewRoom,
  room: Room,
  members: Members,
  'add-people': AddPeople,
  bots: Bots,
  locks: Locks,
  admin: Admin,
  'paging-setup': PagingSetup,
  accounts: Accounts,
  branding: Branding,
  servers: Servers,
  audit: Audit,
  help: Help,
  'sign-out': SignOut,
};

function Content({ dialog }: { dialog: Dialog }) {
  if (typeof dialog === 'string') return h(VIEWS[dialog], {});
  if ('group' in dialog) return <UserGroupCard which={dialog.group} />;
  if ('scheduleOf' in dialog) return <Schedule group={dialog.scheduleOf} />;
  if ('coverOf' in dialog) return <Cover group={dialog.coverOf} />;
  if ('timelineOf' in dialog) return <Timeline {...dialog.timelineOf} />;
  if ('alertsOf' in dialog) return <AlertSettings {...dialog.alertsOf} />;
  return dialog.isAccount ? <Account who={dialog.person} /> : <Person who={dialog.person} />;
}

export function DialogView({ chat, dialog }: { chat: Chat; dialog: Dialog }) {
  const [secret, setSecret] = useState<InvitedEvent>();
  const root = useRef<HTMLDivElement>(null);
  const answer = useSubscription(chat, { what: 'whois', args: { nick: chat.model.person } });
  const me = answer?.what === 'whois' ? answer.rows[0] : undefined;
  useLayoutEffect(() => root.current?.parentElement?.scrollTo(0, 0), [secret]);

  // Remount the dialog if the current room changes, so that a half-filled form or open prompt cannot act on the wrong room.
  const key = dialog === 'rooms' || dialog === 'new-room' ? 0 : chat.model.current.draftId;
  return (
    <DialogContext.Provider value={{ chat, me, onActionDone: setSecret }}>
      <div class="manage" ref={root}>
        {secret ? (
          <Secret secret={secret} onDone={() => setSecret(undefined)} />
        ) : (
          <Content key={key} dialog={dialog} />
        )}
      </div>
    </DialogContext.Provider>
  );
}
