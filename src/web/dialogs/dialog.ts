/** Which sheets there are. This is all that the first load has of them. */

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
};

/** `room`, `members`, `add-people`, `programs` and `locks` are about the room that is shown. */
export type Dialog = { readonly type: keyof typeof TITLES } | { readonly type: 'person'; readonly nick: string };

export function titleOf(dialog: Dialog): string {
  return dialog.type === 'person' ? 'Person' : TITLES[dialog.type];
}
