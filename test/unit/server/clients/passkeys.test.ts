/** Tests how a server verifies a passkey when a new device signs in. */

import { generateKeyPairSync, sign } from 'node:crypto';
import type { Command } from '../../../../src/chat/api/commands';
import { newCode } from '../../../../src/client/session/invitations';
import { thisMachine } from '../../../../src/lib/machine';
import type { PasskeyProof } from '../../../../src/protocol/wire/client';
import { hashOfCode } from '../../../../src/protocol/wire/proof';
import { addPasskey, ORIGIN, passkeyProof } from '../../../support/passkey';
import { openRequest, person } from '../../../support/people';
import { ServerHarness } from '../harness';

const NOW = 1_700_000_000_000;
const PASSKEY = 9;
const DEVICE = 2;
const { key } = person(DEVICE);
const proof = (how?: Parameters<typeof passkeyProof>[3]) => passkeyProof(PASSKEY, key, NOW, how);

/**
 * Registers a passkey for the member Alice, and then lets a new device try to sign in with a passkey proof or a code.
 * @returns the username under which the device is signed in, or the error code
 */
function outcomeOf(shown: PasskeyProof | string, registered: Command = addPasskey(PASSKEY), urls = {}) {
  const server = new ServerHarness();
  Object.assign(Reflect.get(server.core, 'options'), urls);
  for (const assignment of [1, 2]) server.assign(assignment);
  server.open(1, 1, 'alice');
  server.pass(10);
  server.submit(1, 1, 1, [registered]);
  const open = openRequest(DEVICE, server.nonce(2), { nick: 'stranger' });
  server.request(2, typeof shown === 'string' ? { ...open, code: shown } : { ...open, passkey: shown });
  server.pass(20);
  return server.toldTo(2, 'welcome')[0]?.nick ?? server.toldTo(2, 'refused')[0]?.code;
}

test('passkeys with EdDSA, ES256 or RS256 can sign in, and those with other algorithms cannot', () => {
  const outcomes = [
    generateKeyPairSync('ec', { namedCurve: 'P-256' }),
    generateKeyPairSync('rsa', { modulusLength: 1024 }),
    generateKeyPairSync('ec', { namedCurve: 'P-521' }),
  ].map((pair) => {
    const publicKey = pair.publicKey.export({ format: 'der', type: 'spki' }).toString('base64url');
    return outcomeOf(proof({ sign: (bytes) => sign('sha256', bytes, pair.privateKey) }), {
      ...addPasskey(PASSKEY),
      publicKey,
    });
  });
  expect([outcomeOf(proof()), ...outcomes]).toEqual(['alice', 'alice', 'alice', 'bad-passkey']);
  expect(outcomeOf(proof(), { ...addPasskey(PASSKEY), publicKey: 'no key' })).toBe('bad-passkey');
});

test.each(
  Object.entries({
    'is for another device': passkeyProof(PASSKEY, person(3).key, NOW),
    'has expired': passkeyProof(PASSKEY, key, NOW - 11 * 60_000),
    'is from the future': passkeyProof(PASSKEY, key, NOW + 11 * 60_000),
    'was given a later time': { ...passkeyProof(PASSKEY, key, 1), time: NOW },
    'names an unknown passkey': passkeyProof(8, key, NOW),
    'was signed by another key': proof({ sign: person(8).sign }),
    'was made at a subdomain': proof({ client: { origin: 'https://evil.chat.example.org' } }),
    'was made at another port': proof({ client: { origin: `${ORIGIN}:8443` } }),
    'was made in a frame': proof({ client: { crossOrigin: true } }),
    'is a registration': proof({ client: { type: 'webauthn.create' } }),
    'is for another relying party': proof({ host: 'example.org' }),
    'lacks user verification': proof({ flags: 0b001 }),
    'lacks user presence': proof({ flags: 0b100 }),
    'is no JSON': { ...proof(), clientData: Buffer.of(1) },
  }),
)('a passkey assertion is refused if it %s', (_, bad) => expect(outcomeOf(bad)).toBe('bad-passkey'));

test("a passkey's ID is refused as a sign-in code", () => {
  const { id } = addPasskey(PASSKEY);
  expect(outcomeOf(id)).toBe('bad-code');
});

test("a passkey that was registered for the chat's former host name works only while that host name is still configured", () => {
  const url = 'https://new.example.org';
  const outcomes = [{ url, formerHost: new URL(ORIGIN).hostname }, { url }].map((urls) =>
    outcomeOf(proof(), undefined, urls),
  );
  expect(outcomes).toEqual(['alice', 'bad-passkey']);
});

test.each([
  ['add-token', 'bad-code'],
  ['add-password', 'bad-code'],
  ['invite', 'alice'],
] as const)(
  "signing in from a terminal's own key with the secret of an %s command has the outcome %s",
  (type, outcome) => {
    const secret = newCode(type, thisMachine);
    expect(outcomeOf(secret, { type, name: '', code: hashOfCode(secret) } as Command)).toBe(outcome);
  },
);
