/** Passkeys and recovery codes, with which a person signs in on a new device (sign-in.ts). `remove-device` revokes them. */

import { flag, text, textLike } from '../../../lib/schema';
import { command, feature, query, type Result } from '../../rules/feature';
import { refuseOtherSignIn } from '../../rules/identity-state';
import { refuseCode } from '../../rules/preconditions';
import { type Credential, PASSKEY } from '../../state/credentials';
import { isBot, type Person } from '../../state/people';
import type { ChatState } from '../../state/state';
import { CODE_HASH, Name } from '../../values/ids';
import { refuse } from '../../values/refusals';
import { hasProvider, issue, refuseDevice, refuseNewKey } from './sign-in';

export const MAX_PASSKEYS = 16;

/**
 * Whether the owner can use this credential now to sign in and manage their account. A passkey counts only for the
 * chat's present host name, because browsers bind it to the name where it was created.
 */
export function isWayIn(state: ChatState, person: Person, row: Credential): boolean {
  if (!state.isUsable(row) || row.scope === 'chat') return false;
  if (row.kind === 'single sign-on') return hasProvider(state, person);
  const { webHost } = state.access;
  if (row.passkey && webHost && !row.passkey.origin.replace(/:\d+$/, '').endsWith(`//${webHost}`)) return false;
  return (row.kind !== 'passkey' && row.kind !== 'recovery code') || !refuseOtherSignIn(state, person.role);
}

/** Whether removing a credential would lock its owner out. */
export function isLastWayIn(state: ChatState, person: Person, { id }: Credential): boolean {
  return !state.credentialsOf(person.key).some((row) => row.id !== id && isWayIn(state, person, row));
}

/** Registers a passkey for the sender. `id` is the hash of its WebAuthn credential ID. */
const addPasskey = command(
  'add-passkey',
  { name: Name, id: textLike(CODE_HASH, 'the hash of a credential ID'), ...PASSKEY },
  ({ application, state, person, credential }, { name, id: hash, origin, publicKey }): Result => {
    const refusal = refuseOtherSignIn(state, person.role) ?? refuseDevice(state, person);
    if (refusal) return refusal;
    if (state.credentialWithHash(hash)) return refuse('passkey-reused');
    if (state.credentialsOf(person.key, 'passkey').length >= MAX_PASSKEYS)
      return refuse('too-many-devices', MAX_PASSKEYS, 'passkeys');
    issue(application, credential, { kind: 'passkey', owner: person.key, name, hash, passkey: { origin, publicKey } });
  },
);

/** Replaces the sender's recovery code. `code`: the hash of the new one. */
const addRecoveryCode = command(
  'add-recovery-code',
  { code: text },
  ({ application, state, person, credential }, { code }): Result => {
    const [earlier] = state.credentialsOf(person.key, 'recovery code');
    const refusal =
      refuseOtherSignIn(state, person.role) ??
      (earlier ? refuseNewKey(state, person) : refuseDevice(state, person)) ??
      refuseCode(state, code);
    if (refusal) return refusal;
    if (earlier) state.revoke(earlier);
    issue(application, credential, { kind: 'recovery code', owner: person.key, hash: code });
  },
);

const signInMethods = query('sign-in-methods', {
  summary: 'how you can sign in without any of your devices; no row if you may not have a passkey or recovery code',
  row: { passkey: flag, recoveryCode: flag, provider: flag },
  answer: ({ state, person: key }) => {
    const person = state.people.get(key);
    if (!person || isBot(person) || person.role === 'anonymous') return [];
    if (refuseOtherSignIn(state, person.role)) return [];
    const has = (kind: Credential['kind']) => state.credentialsOf(key, kind).some((row) => isWayIn(state, person, row));
    return [
      {
        passkey: has('passkey'),
        recoveryCode: has('recovery code'),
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
  access: {
    guests: ['add-passkey', 'add-recovery-code', 'sign-in-methods'],
    credentials: ['add-passkey', 'add-recovery-code'],
  },
});
