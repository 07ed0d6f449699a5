/** The types and titles of the dialogs. Only this file is in the initial bundle; the dialogs themselves are loaded lazily. */

const TITLES = {
  profile: 'Profile',
  notifications: 'Notifications',
  devices: 'Devices',
  invite: 'Invite people',
  people: 'People',
  rooms: 'Browse rooms',
  'new-room': 'New room',
  room: 'Room settings',
  members: 'Members',
  'add-people': 'Add people to the room',
  programs: 'Bots and webhooks',
  locks: 'Locks',
  servers: 'Servers',
  audit: 'Audit log',
  help: 'Help',
};

/** Identifies a dialog. `room`, `members`, `add-people`, `programs` and `locks` apply to the current room. */
export type Dialog = { readonly type: keyof typeof TITLES } | { readonly type: 'person'; readonly nick: string };

export function titleOf(dialog: Dialog): string {
  return dialog.type === 'person' ? 'Person' : TITLES[dialog.type];
}
