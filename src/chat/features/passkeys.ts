/** Passkeys and recovery codes, with which a person signs in on a new device (sign-in.ts). `remove-device` revokes them. */
import { flag, type Of, record, text, textLike, textTo } from '../../lib/schema';
import { refuseOtherSignIn } from '../access/identity-state';
import { refuseCode } from '../access/preconditions';
import { hasProvider, revokeRecoveryCode } from '../access/sign-in';
import { command, feature, query, type Result } from '../feature';
import { CODE_HASH, isPasskey, isRecoveryCode, Name, PersonKey, passkeyKey, recoveryCodeKey } from '../ids';
import { type Device, freeDeviceName, isBot, type Person, refuseDevice, refuseNewKey } from '../people/people';
import { refuse } from '../refusals';
import type { ChatState } from '../state/state';
import { table } from '../state/table';

export const MAX_PASSKEYS = 16;
export const MAX_ORIGIN_UNITS = 270;
/** Enough for an RSA key of 4,096 bits. */
export const MAX_PUBLIC_KEY_UNITS = 740;

/** `origin`: that of the web app where the passkey was created. `publicKey`: SPKI, in base64url. */
const PUBLIC_PART = { origin: textTo(MAX_ORIGIN_UNITS), publicKey: textTo(MAX_PUBLIC_KEY_UNITS) };
/** `key` names the passkey in its owner's list of devices. */
const Passkey = record({ key: PersonKey, ...PUBLIC_PART });
export type Passkey = Of<typeof Passkey>;

export const Passkeys = table('passkeys', {
  row: Passkey,
  key: ({ key }) => key,
  bounds: (limits) => ({ rows: MAX_PASSKEYS * limits.people }),
  deleteOn: { deviceRevoked: ['key'] },
});

/** Whether a key is that of a passkey which works at the chat's URL. Browsers bind a passkey to the host name where it was created. */
function isUsablePasskey(state: ChatState, key: PersonKey): boolean {
  const { webHost } = state.access;
  const origin = state.table(Passkeys).get(key)?.origin;
  return origin !== undefined && (webHost === undefined || origin.replace(/:\d+$/, '').endsWith(`//${webHost}`));
}

/** Whether removing a device would lock its person out. Passkeys and recovery codes do not help where single sign-on is required. */
export function isLastWayIn(state: ChatState, person: Person, device: Device): boolean {
  const mayVouch = !refuseOtherSignIn(state, person.role);
  const works = (key: PersonKey) =>
    isPasskey(key) ? mayVouch && isUsablePasskey(state, key) : mayVouch || !isRecoveryCode(key);
  return !hasProvider(state, person) && !person.devices.some(({ key }) => key !== device.key && works(key));
}

/** `id`: the hash of the WebAuthn credential ID. */
const addPasskey = command(
  'add-passkey',
  { name: Name, id: textLike(CODE_HASH, 'the hash of a credential ID'), ...PUBLIC_PART },
  ({ application, state, person }, { name, id, origin, publicKey }): Result => {
    const key = passkeyKey(id);
    const refusal = refuseOtherSignIn(state, person.role) ?? refuseDevice(person, person.code === '' ? 0 : 1);
    if (refusal) return refusal;
    if (state.people.has(state.personOf(key))) return refuse('passkey-reused');
    if (person.devices.filter((one) => isPasskey(one.key)).length >= MAX_PASSKEYS)
      return refuse('too-many-devices', MAX_PASSKEYS, 'passkeys');
    state.addDevice(person, { key, name: freeDeviceName(person, name), since: application.time, lastUse: 0 });
    state.table(Passkeys).put({ key, origin, publicKey });
  },
);

/** Replaces the sender's recovery code. `code`: the hash of the new one. */
const addRecoveryCode = command(
  'add-recovery-code',
  { code: text },
  ({ application, state, person }, { code }): Result => {
    const hasOne = person.devices.some(({ key }) => isRecoveryCode(key));
    const refusal =
      refuseOtherSignIn(state, person.role) ??
      (hasOne ? refuseNewKey(person) : refuseDevice(person, person.code === '' ? 0 : 1)) ??
      refuseCode(state, code);
    if (refusal) return refusal;
    revokeRecoveryCode(state, person);
    const name = freeDeviceName(person, 'recovery code');
    state.addDevice(person, { key: recoveryCodeKey(code), name, since: application.time, lastUse: 0 });
  },
);

const signInMethods = query('sign-in-methods', {
  summary: 'how you can sign in without any of your devices; no row if you may not have a passkey or recovery code',
  row: { passkey: flag, recoveryCode: flag, provider: flag },
  answer: ({ state, person: key }) => {
    const person = state.people.get(key);
    if (!person || isBot(person) || person.role === 'anonymous') return [];
    if (refuseOtherSignIn(state, person.role)) return [];
    const keys = person.devices.map((one) => one.key);
    return [
      {
        passkey: keys.some((one) => isUsablePasskey(state, one)),
        recoveryCode: keys.some(isRecoveryCode),
        provider: hasProvider(state, person),
      },
    ];
  },
  format: (rows) =>
    rows.map(
      (row) => `you have ${row.passkey ? 'a' : 'no'} passkey and ${row.recoveryCode ? 'a' : 'no'} recovery code`,
    ),
});

export const passkeys = feature({
  commands: [addPasskey, addRecoveryCode],
  queries: [signInMethods],
  tables: [Passkeys],
});
