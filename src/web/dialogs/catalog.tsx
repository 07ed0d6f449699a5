/** The names, titles and icons of the dialogs. Only this file is in the initial bundle; the dialogs themselves are loaded lazily. */

import type { Chat } from '../chat';
import { Icon } from '../view/icon';

export const DIALOGS = {
  profile: { title: 'Profile', icon: 'person' },
  notifications: { title: 'Notifications', icon: 'bell' },
  devices: { title: 'Devices', icon: 'device' },
  invite: { title: 'Invite people', icon: 'invite' },
  people: { title: 'People', icon: 'people' },
  rooms: { title: 'Browse rooms', icon: 'compass' },
  'new-room': { title: 'New room', icon: 'plus' },
  room: { title: 'Room settings', icon: 'settings' },
  members: { title: 'Members', icon: 'people' },
  'add-people': { title: 'Add people', icon: 'invite' },
  bots: { title: 'Bots and webhooks', icon: 'bot' },
  locks: { title: 'Locks', icon: 'key' },
  branding: { title: 'Chat name and icon', icon: 'settings' },
  servers: { title: 'Servers', icon: 'server' },
  audit: { title: 'Audit log', icon: 'clock' },
  help: { title: 'Help and shortcuts', icon: 'help' },
  'sign-out': { title: 'Sign out', icon: 'leave' },
} as const;

export type DialogName = keyof typeof DIALOGS;
/** Identifies a dialog: one of `DIALOGS`, or the profile card of the person with this nick. */
export type Dialog = DialogName | { readonly nick: string };

/** A button that opens a dialog. Its label defaults to the dialog's title. */
export function DialogButton(props: { chat: Chat; to: DialogName; label?: string; class?: string }) {
  const { icon, title } = DIALOGS[props.to];
  return (
    <button type="button" class={props.class} onClick={() => props.chat.show(props.to)}>
      <Icon name={icon} /> {props.label ?? title}
    </button>
  );
}

/** A menu entry that opens a dialog. */
export function dialogChoice(chat: Chat, name: DialogName) {
  return { icon: DIALOGS[name].icon, label: DIALOGS[name].title, act: () => chat.show(name) };
}
