/** A software WebAuthn authenticator with one passkey. */
import { createHash, verify } from 'node:crypto';
import type { CommandOf } from '../../src/chat/api/commands';
import type { Assertion } from '../../src/lib/webauthn';
import type { PasskeyProof } from '../../src/protocol/wire/client';
import { passkeyChallenge } from '../../src/protocol/wire/proof';
import { person } from './people';

export const ORIGIN = 'https://chat.example.org';
const ED25519_SPKI = Buffer.from('302a300506032b6570032100', 'hex');

const sha256 = (data: string | Buffer) => createHash('sha256').update(data).digest();
const idOf = (number: number) => number.toString(16).padStart(32, '0');

export function addPasskey(number: number): CommandOf<'add-passkey'> {
  const publicKey = Buffer.concat([ED25519_SPKI, person(number).key]).toString('base64url');
  return { type: 'add-passkey', name: 'passkey', id: idOf(number), origin: ORIGIN, publicKey };
}

export function passkeyProof(
  number: number,
  device: Uint8Array,
  time: number,
  {
    client = {},
    host = 'chat.example.org',
    flags = 0b101,
    counter = 0,
    extensions = '',
    sign = person(number).sign,
  } = {},
): PasskeyProof {
  const challenge = Buffer.from(passkeyChallenge(device, time)).toString('base64url');
  const clientData = Buffer.from(JSON.stringify({ type: 'webauthn.get', challenge, origin: ORIGIN, ...client }));
  const authenticatorData = Buffer.concat([
    sha256(host),
    Buffer.of(flags, 0, 0, 0, counter),
    Buffer.from(extensions, 'hex'),
  ]);
  const signature = sign(Buffer.concat([authenticatorData, sha256(clientData)]));
  return { id: idOf(number), time, clientData, authenticatorData, signature };
}

/** Checks the challenge and the signature of `passkeyProof` without another thread, so that a simulation is repeatable. */
export async function verifyAtOnce(assertion: Assertion): Promise<boolean> {
  const clientData = Buffer.from(assertion.clientData);
  const key = { key: Buffer.from(assertion.publicKey, 'base64url'), format: 'der', type: 'spki' } as const;
  return (
    clientData.includes(Buffer.from(assertion.challenge).toString('base64url')) &&
    verify(null, Buffer.concat([assertion.authenticatorData, sha256(clientData)]), key, assertion.signature)
  );
}
