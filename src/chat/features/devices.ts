/** A person's devices, IRC passwords and tokens. A new one registers with a code when it opens its first session (open-session.ts). */
import { count, flag, text, type ValuesOf } from '../../lib/schema';
import { refuseCode } from '../access/preconditions';
import { endSessionsOf } from '../access/sign-in';
import { command, feature, listed, query, type Result } from '../feature';
import { Name, PersonKey } from '../ids';
import { type Device, freeDeviceName, type Person, refuseDevice, unusedPasswordKey } from '../people/people';
import { cancelLinksOf } from '../people/temporary-accounts';
import { refuse } from '../refusals';
import type { ChatState } from '../state/state';
import { isLastWayIn } from './passkeys';

/** The minimum length of a key prefix that selects a device. */
const MIN_KEY = 4;
/** How long a one-time code for adding a device is valid. */
export const CODE_MS = 10 * 60 * 1000;

/** Allows one more device to join for `CODE_MS`. `code`: the hash of the one-time code that the device must present; '' cancels it. */
const invite = command('invite', { code: text }, ({ application, state, person }, { code }): Result => {
  if (code === '') return void state.endCode(person);
  const refusal = refuseDevice(person) ?? refuseCode(state, code);
  if (!refusal) state.setCode(person, code, application.monotonicTime + CODE_MS, person.key);
  return refusal;
});

/** Declares a command that adds an IRC password or HTTP token to the sender's account. `code` is the hash of the secret. */
function addSecret<const Type extends string>(type: Type, defaultName: string) {
  return command(type, { name: Name, code: text }, ({ application, state, person }, { name, code }): Result => {
    const refusal = refuseDevice(person, person.code === '' ? 0 : 1) ?? refuseCode(state, code);
    if (refusal) return refusal;
    const password = { key: unusedPasswordKey(code), name: freeDeviceName(person, name || defaultName) };
    state.addDevice(person, { ...password, since: application.time, lastUse: 0 });
  });
}

const remove = command(
  'remove-device',
  { device: text },
  ({ application, state, person, author }, { device: requested }): Result => {
    const hasKey = ({ key }: Device) => requested.length >= MIN_KEY && key.startsWith(requested);
    const named = person.devices.filter(({ name }) => name === requested);
    const [matching, ...others] = named.length > 0 ? named : person.devices.filter(hasKey);
    if (!matching || others.length > 0) return refuse('no-such-device');
    if (isLastWayIn(state, person, matching)) return refuse('only-device');
    state.revokeDevices(person, [matching]);
    // Another device may have been stolen, and the thief may have created links. Signing out keeps the invitations of other people.
    const isSignOut = state.sessions.get(author.session)?.device === matching.key;
    if (!isSignOut) cancelLinksOf(application, person.key);
    else if (person.codeBy === person.key) state.endCode(person);
    endSessionsOf(application, person, matching, refuse('device-removed', person.nick));
  },
).publish('remove one of your devices, passwords or tokens, by its name or the beginning of its key');

/** `since`: when the device was added. `lastUse`: when it last connected or disconnected; 0 if never. */
export const DEVICE_ROW = { name: text, key: PersonKey, since: count, lastUse: count, online: flag };
type DeviceRow = ValuesOf<typeof DEVICE_ROW>;

/** One row per device of the person, in the order in which they were added. */
export function deviceRows(state: ChatState, { key, devices }: Person): readonly DeviceRow[] {
  const online = new Set(state.sessionsOf(key).flatMap((session) => (session.online ? [session.device] : [])));
  return devices.map((device) => ({ ...device, online: online.has(device.key) }));
}

export function formatDeviceUse({ since, lastUse, online }: DeviceRow, dateOf: (time: number) => string): string {
  return `${online ? 'in use now' : lastUse === 0 ? 'never used' : `last used ${dateOf(lastUse)}`}, added ${dateOf(since)}`;
}

const ownDevices = query('devices', {
  summary: 'your devices, passwords and tokens; `current` marks the one that asks',
  row: { ...DEVICE_ROW, current: flag },
  answer: ({ state, person: key, device }) => {
    const person = state.people.get(key);
    return person ? deviceRows(state, person).map((row) => ({ ...row, current: row.key === device })) : [];
  },
  format: (rows, _, dateOf) =>
    listed(
      'your devices',
      rows,
      (row) => `${row.name}${row.current ? ' (this one)' : ''}: ${formatDeviceUse(row, dateOf)}`,
    ),
});

export const devices = feature({
  commands: [invite, remove, addSecret('add-password', 'IRC password'), addSecret('add-token', 'token')],
  queries: [ownDevices],
});
