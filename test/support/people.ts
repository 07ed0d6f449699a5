/** Deterministic test identities: each number always gives the same key. */
import { createPrivateKey, createPublicKey } from 'node:crypto';
import type { Seen } from '../../src/chat/values/epochs';
import type { PersonKey, SessionId } from '../../src/chat/values/ids';
import { keyText, type Signer, signerOf } from '../../src/lib/signer';
import type { ClientRequest } from '../../src/protocol/wire/client';
import { proofOf, SALT_BYTES, sessionOf } from '../../src/protocol/wire/proof';

/** The DER prefix before the 32 bytes of a private Ed25519 key. */
const DER_HEAD = Buffer.from('302e020100300506032b657004220420', 'hex');
const known = new Map<number, Signer>();

export function person(number: number): Signer {
  let signer = known.get(number);
  if (!signer) {
    const seed = Buffer.alloc(32);
    seed.writeUInt32BE(number + 1);
    const secret = createPrivateKey({ key: Buffer.concat([DER_HEAD, seed]), format: 'der', type: 'pkcs8' });
    signer = signerOf(secret, createPublicKey(secret));
    known.set(number, signer);
  }
  return signer;
}

export function personKey(number: number): PersonKey {
  return keyText(person(number).key);
}

/** A fake key derived from the session ID, for tests that check no signature. */
export function keyFor(session: SessionId): PersonKey {
  return Buffer.from(session.repeat(4), 'hex').toString('base64url');
}

export function salt(number: number): Uint8Array {
  return new Uint8Array(SALT_BYTES).fill(number);
}

/** The session ID of the test person with this number. Different values of `salted` give different sessions of the same person. */
export function sessionId(number: number, salted = number): SessionId {
  return sessionOf(person(number).key, salt(salted));
}

type Open = Extract<ClientRequest, { readonly type: 'open' }>;

/** What a client reports having seen of the log when it opens its first session: nothing. */
export const NOTHING_SEEN: Seen = { position: 0, epoch: '', settled: 0 };

/** A person's request to open their default session. `fields` overrides parts of it. */
export function openRequest(
  number: number,
  nonce: Uint8Array,
  fields: Partial<Open> & { readonly nick: string },
  cluster = 'test',
): Open {
  const signer = person(number);
  const salted = fields.salt ?? salt(number);
  const session = sessionOf(signer.key, salted);
  return {
    type: 'open',
    key: signer.key,
    salt: salted,
    signature: proofOf(signer, { nonce, balancer: '', cluster, session }),
    device: 'laptop',
    code: '',
    named: false,
    anonymous: false,
    ...NOTHING_SEEN,
    logId: '',
    resume: false,
    ...fields,
  };
}

/** Returns the fields of a query's context that identify the caller. If no device is given, no device restrictions apply to the person. */
export function sender(person: string, device = '') {
  return { person, actor: { person, device } };
}
