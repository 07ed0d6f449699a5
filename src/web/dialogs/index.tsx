/** The sheets: all that a member or an operator does besides talking. They are loaded when the first one is opened. */

import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { RowOf } from '../../chat/queries';
import type { InvitedEvent } from '../../client/session/events';
import type { Chat } from '../chat';
import { Audit, Servers } from './cluster';
import { Devices } from './devices';
import type { Dialog } from './dialog';
import { Invite } from './invite';
import { Locks } from './locks';
import { AddPeople, Members } from './members';
import { People } from './people';
import { Person } from './person';
import { Notifications, Profile } from './profile';
import { Programs } from './programs';
import { rowsOf, Scene, useAnswer } from './queries';
import { Room } from './room';
import { NewRoom, Rooms } from './rooms';
import { Secret } from './secret';

const VIEWS = {
  profile: Profile,
  notifications: Notifications,
  devices: Devices,
  invite: Invite,
  people: People,
  rooms: Rooms,
  'new-room': NewRoom,
  room: Room,
  members: Members,
  'add-people': AddPeople,
  programs: Programs,
  locks: Locks,
  servers: Servers,
  audit: Audit,
};

export function DialogView({ chat, dialog }: { chat: Chat; dialog: Dialog }) {
  const [deeds, setDeeds] = useState(0);
  const [secret, setSecret] = useState<InvitedEvent>();
  const [root, me] = [useRef<HTMLDivElement>(null), useRef<RowOf<'whois'>>(undefined)];
  const answer = useAnswer({ chat, deeds }, { type: 'query', what: 'whois', name: chat.model.nick });
  // While the nick changes, nobody may have the one that was asked for.
  me.current = rowsOf<'whois'>(answer).rows?.[0] ?? me.current;
  useLayoutEffect(() => root.current?.parentElement?.scrollTo(0, 0), [secret]);
  // The button that had the focus may be gone with its row.
  useLayoutEffect(() => {
    const keepFocus = () => document.activeElement === document.body && root.current?.focus({ preventScroll: true });
    const observer = new MutationObserver(keepFocus);
    observer.observe(root.current as Element, { childList: true, subtree: true });
    return () => observer.disconnect();
  }, []);
  const onDeed = (made?: InvitedEvent) => {
    setDeeds((count) => count + 1);
    setSecret(made);
  };
  const View = dialog.type !== 'person' && VIEWS[dialog.type];
  // The room may be deleted, or left on another device. What was typed or asked about it must not count for the next one.
  const key = dialog.type === 'rooms' || dialog.type === 'new-room' ? 0 : chat.model.current.draftId;
  return (
    <Scene.Provider value={{ chat, me: me.current, deeds, onDeed }}>
      <div class="manage" tabIndex={-1} ref={root}>
        {secret && <Secret secret={secret} onDone={() => setSecret(undefined)} />}
        {!secret && View && <View key={key} />}
        {!secret && dialog.type === 'person' && <Person key={key} nick={dialog.nick} />}
      </div>
    </Scene.Provider>
  );
}
