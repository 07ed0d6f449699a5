/** The devices of a person. A new one joins with a code, when it opens its first session (apply-open.ts). */
import { count, flag, text } from '../../lib/schema';
import { command, feature, internal, listed, query, type Result } from '../feature';
import { endLinksOf } from '../forgetting';
import { PersonKey } from '../ids';
import { BAD_CODE, type Device, MAX_CODE_UNITS, refuseDevice } from '../people';

/** How much of its key names a device, at least. */
const LEAST_KEY = 4;
/** How long a code lets a new device in. */
const CODE_MS = 10 * 60 * 1000;
/** How much of a key is shown: enough to tell one's devices apart. */
const KEY_CHARS = 8;

/** Lets one more device in, for some minutes. `code`: a hash of the code that this device has to know. */
const invite = command('invite', { code: text }, ({ application, state, person }, { code }): Result => {
  const refusal = code === '' ? undefined : refuseDevice(person);
  if (refusal) return refusal;
  if (code.length > MAX_CODE_UNITS) return BAD_CODE;
  // Time 0: a code that is too old still belongs to whoever made it.
  const host = state.invitedBy(code, 0);
  if (host !== undefined && host !== person.key) return { code: 'bad-code', message: 'somebody else has this code' };
  state.invite(person, code, application.steady + CODE_MS);
});

/** Removes a device, by its name or the beginning of its key. */
const remove = command('remove', { device: text }, ({ application, state, person }, { device: asked }): Result => {
  const isMeant = ({ key, name }: Device) => name === asked || (asked.length >= LEAST_KEY && key.startsWith(asked));
  const [meant, ...others] = person.devices.filter(isMeant);
  if (!meant || others.length > 0) {
    const many = meant
      ? 'you have several such devices; name one by the beginning of its key'
      : 'you have no such device';
    return { code: 'no-such-device', message: `${many}; /devices lists them` };
  }
  const { key } = meant;
  if (person.devices.length === 1) {
    return { code: 'last-device', message: 'this is your only device: without it nobody could be you again' };
  }
  state.removeDevice(person, key);
  // Whoever had the device may have made them.
  endLinksOf(application, person.key);
  const message = `${person.nick} has removed this device; /devices add lets it in again`;
  for (const { id, device } of state.sessionsOf(person.key)) {
    if (device === key) application.end(state.edit(id), { code: 'device-removed', message });
  }
});

/** In the order in which they were added. `since`: when that was. `current`: whether it is the device that asks. */
const ownDevices = query(
  'devices',
  { name: text, key: PersonKey, since: count, current: flag },
  {
    answer: ({ state, person, device }) =>
      (state.people.get(person)?.devices ?? []).map((one) => ({ ...one, current: one.key === device })),
    words: (rows, _, dateOf) =>
      listed(
        'your devices',
        rows.map(({ name, key, since, current }) => {
          return `${name}${current ? ' (this one)' : ''}: since ${dateOf(since)}, key ${key.slice(0, KEY_CHARS)}…`;
        }),
      ),
  },
);

export const devices = feature({ commands: [internal(invite), remove], queries: [ownDevices] });
