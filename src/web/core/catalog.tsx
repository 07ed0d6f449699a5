/** The names, titles and icons of the dialogs. Only this file is in the initial bundle; the dialogs themselves are loaded lazily. */

import type { ArgsOf } from '../../chat/api/queries';
import { isConversation } from '../../chat/values/names';
import type { Chat } from './chat';
import { Icon } from './icon';

export const DIALOGS = {
  status: { title: 'Set a status', icon: 'smile' },
  profile: { title: 'Profile', icon: 'person' },
  notifications: { title: 'Notifications', icon: 'bell' },
  theme: { title: 'Theme', icon: 'moon' },
  devices: { title: 'Devices', icon: 'device' },
  invite: { title: 'Invite people', icon: 'invite' },
  'join-links': { title: 'Join links', icon: 'invite' },
  terminal: { title: 'Sign in a terminal', icon: 'device' },
  people: { title: 'People', icon: 'people' },
  groups: { title: 'Groups and on-call', icon: 'people' },
  rooms: { title: 'Browse rooms', icon: 'compass' },
  'new-room': { title: 'New room', icon: 'plus' },
  room: { title: 'Room settings', icon: 'settings' },
  members: { title: 'Members', icon: 'people' },
  'add-people': { title: 'Add people', icon: 'invite' },
  bots: { title: 'Bots and webhooks', icon: 'bot' },
  locks: { title: 'Locks', icon: 'key' },
  admin: { title: 'Administration', icon: 'key' },
  'paging-setup': { title: 'Set up paging', icon: 'bell' },
  accounts: { title: 'Manage people', icon: 'people' },
  branding: { title: 'Chat name and icon', icon: 'settings' },
  servers: { title: 'Servers and backups', icon: 'server' },
  audit: { title: 'Audit log', icon: 'clock' },
  help: { title: 'Help and shortcuts', icon: 'help' },
  'sign-out': { title: 'Sign out', icon: 'leave' },
} as const;

export type DialogName = keyof typeof DIALOGS;
/**
 * Identifies a dialog. It is a name in `DIALOGS`, or an object for the dialog about one person (their profile or their
 * account), one group, its schedule or an override of it, one bot's alert settings, or one message's timeline.
 */
export type Dialog =
  | DialogName
  | { readonly person: number; readonly isAccount?: true }
  | { readonly group: number | string }
  | { readonly scheduleOf: string }
  | { readonly coverOf: string }
  | { readonly timelineOf: ArgsOf<'timeline'> }
  | { readonly alertsOf: { readonly nick: string; readonly person: number; readonly isWebhook: boolean } };

export function titleOf(dialog: Dialog): string {
  if (typeof dialog === 'string') return DIALOGS[dialog].title;
  if ('scheduleOf' in dialog) return dialog.scheduleOf ? `Schedule of @${dialog.scheduleOf}` : 'New schedule';
  if ('coverOf' in dialog) return `Cover for @${dialog.coverOf}`;
  if ('timelineOf' in dialog) return 'Timeline';
  if ('alertsOf' in dialog) return 'Alert settings';
  return 'group' in dialog ? 'Group' : dialog.isAccount ? 'Manage account' : 'Person';
}

/** The dialogs that belong to the admin page, and are offered only to admins. */
export const ADMIN_PAGES = ['paging-setup', 'accounts', 'join-links', 'servers', 'audit', 'branding'] as const;

/** Whether the user is a guest. */
export function isGuest({ model }: Chat): boolean {
  return model.profiles?.of(model.person)?.guest === true;
}

/** Whether the user moderates the current room. Admins moderate all rooms, but no direct messages. */
export function moderates({ model: { profiles, person, current } }: Chat): boolean {
  if (isConversation(current.name)) return false;
  return profiles?.of(person)?.admin || current.people.some((one) => one.moderator && one.person === person);
}

/** Whether to offer a dialog to the user. It is hidden from those for whom the servers would refuse all its actions. */
export function isOffered(chat: Chat, dialog: Dialog): boolean {
  const { profiles, person, current } = chat.model;
  const { admin = false, mayInvite = false } = profiles?.of(person) ?? {};
  if (dialog === 'invite') return mayInvite;
  if (dialog === 'admin' || ADMIN_PAGES.some((page) => page === dialog)) return admin;
  if (dialog === 'add-people' && (current.preview || (current.isPrivate && !moderates(chat)))) return false;
  const forMembers: readonly Dialog[] = ['rooms', 'new-room', 'add-people', 'bots', 'locks', 'groups'];
  return !(forMembers.includes(dialog) && isGuest(chat));
}

/** A button that opens a dialog. Its label defaults to the dialog's title. */
export function DialogButton(props: { chat: Chat; to: DialogName; label?: string; class?: string }) {
  const { icon, title } = DIALOGS[props.to];
  if (!isOffered(props.chat, props.to)) return null;
  return (
    <button type="button" class={props.class} onClick={() => props.chat.show(props.to)}>
      <Icon name={icon} /> {props.label ? <bdi class="truncated">{props.label}</bdi> : title}
    </button>
  );
}

/** The menu entries that open these dialogs. */
export function dialogChoices(chat: Chat, ...names: readonly DialogName[]) {
  return names
    .filter((name) => isOffered(chat, name))
    .map((name) => ({ icon: DIALOGS[name].icon, label: DIALOGS[name].title, act: () => chat.show(name) }));
}
