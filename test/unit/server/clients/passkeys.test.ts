/** Tests how a server verifies a passkey when a new device signs in. */

import { generateKeyPairSync, sign } from 'node:crypto';
import type { Command } from '../../../../src/chat/api/commands';
import { newCode } from '../../../../src/client/session/invitations';
import { thisMachine } from '../../../../src/lib/machine';
import { isValidAssertion } from '../../../../src/lib/webauthn';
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

/** Alice registers a passkey, and a new device presents a proof or a code. The server has not verified the proof yet. */
function present(shown: PasskeyProof | string, registered: Command = addPasskey(PASSKEY), urls = {}) {
  const server = new ServerHarness();
  Object.assign(Reflect.get(server.core, 'options'), urls);
  for (const assignment of [1, 2]) server.assign(assignment);
  server.open(1, 1, 'alice');
  server.pass(10);
  server.submit(1, 1, 1, [registered]);
  const open = openRequest(DEVICE, server.nonce(2), { nick: 'stranger' });
  server.request(2, typeof shown === 'string' ? { ...open, code: shown } : { ...open, passkey: shown });
  return server;
}

const verificationsOf = ({ effects }: ServerHarness) => effects.filter((effect) => effect.type === 'verify');

async function verify(server: ServerHarness, requested = verificationsOf(server)): Promise<void> {
  for (const { assertion, login } of requested)
    server.perform(server.core.onVerified(login, await isValidAssertion(assertion)));
  server.pass(20);
}

/** @returns whom the new device is signed in as, or the refusal's code */
async function outcomeOf(...presented: Parameters<typeof present>) {
  const server = present(...presented);
  await verify(server);
  return server.toldTo(2, 'welcome')[0]?.nick ?? server.toldTo(2, 'refused')[0]?.code;
}

test('passkeys with EdDSA, ES256 or RS256 can sign in, and those with other algorithms cannot', async () => {
  const outcomes = [
    generateKeyPairSync('ec', { namedCurve: 'P-256' }),
    generateKeyPairSync('rsa', { modulusLength: 4096 }),
    generateKeyPairSync('ec', { namedCurve: 'P-521' }),
    generateKeyPairSync('rsa', { modulusLength: 1024, publicExponent: 3 }),
  ].map((pair) => {
    const publicKey = pair.publicKey.export({ format: 'der', type: 'spki' }).toString('base64url');
    return outcomeOf(proof({ sign: (bytes) => sign('sha256', bytes, pair.privateKey) }), {
      ...addPasskey(PASSKEY),
      publicKey,
    });
  });
  expect(await Promise.all([outcomeOf(proof()), ...outcomes])).toEqual([
    'alice',
    'alice',
    'alice',
    'bad-passkey',
    'bad-passkey',
  ]);
  expect(await outcomeOf(proof(), { ...addPasskey(PASSKEY), publicKey: 'no key' })).toBe('bad-passkey');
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
    'is too long': proof({ client: { padding: ' '.repeat(1536) } }),
    'is no JSON': { ...proof(), clientData: Buffer.of(1) },
  }),
)('a passkey assertion is refused if it %s', async (_, bad) => expect(await outcomeOf(bad)).toBe('bad-passkey'));

test.each(
  Object.entries({
    'has a signature counter': proof({ counter: 7 }),
    'comes from a synchronized passkey': proof({ flags: 0b1_1101 }),
    // This is {"credProtect": 2} in CBOR.
    'has an extension': proof({ flags: 0b1000_0101, extensions: 'a16b6372656450726f7465637402' }),
    'has unknown client data': proof({ client: { crossOrigin: false, other_keys_can_be_added_here: 'é' } }),
  }),
)('a passkey assertion is accepted if it %s', async (_, good) => expect(await outcomeOf(good)).toBe('alice'));

test('a passkey that was created on localhost works at every port of localhost', async () => {
  const registered = { ...addPasskey(PASSKEY), origin: 'http://localhost:6680' };
  const shown = proof({ host: 'localhost', client: { origin: 'http://localhost:6681' } });
  expect(await outcomeOf(shown, registered)).toBe('alice');
});

describe('while a passkey is being verified,', () => {
  test('its client gets no session and no error, and a repeated request starts no second verification', async () => {
    const server = present(proof());
    const told = server.told.length;
    server.request(2, { ...openRequest(DEVICE, server.nonce(2), { nick: 'stranger' }), passkey: proof() });
    server.request(2, { type: 'read', after: 0 });
    server.pass(20);
    expect(server.told.slice(told).filter(({ assignments }) => assignments.includes(2))).toEqual([]);
    expect(verificationsOf(server)).toHaveLength(1);
    await verify(server);
    expect(server.toldTo(2, 'welcome')).toHaveLength(1);
  });

  test('a client that gets the same assignment does not get the session', async () => {
    const server = present(proof());
    const { position } = server.core.status();
    server.gone(2);
    server.assign(2);
    await verify(server);
    expect([server.toldTo(2, 'welcome'), server.core.status().position]).toEqual([[], position]);
  });

  test('the passkey can be removed, and then signs nobody in', async () => {
    const server = present(proof());
    server.submit(1, 1, 2, [{ type: 'remove-device', device: 'passkey' }]);
    await verify(server);
    expect([server.toldTo(2, 'welcome').length, server.toldTo(2, 'refused').length]).toEqual([0, 1]);
  });
});

test('a login behind 100 bad passkeys waits for a quarter of a second of simulated time at most', () => {
  const bad = proof({ sign: person(8).sign });
  const server = present(bad);
  for (let assignment = 3; assignment <= 103; assignment += 1) {
    server.assign(assignment);
    const open = openRequest(assignment, server.nonce(assignment), { nick: 'bob' });
    server.request(assignment, assignment < 103 ? { ...open, passkey: bad } : open);
  }
  expect(verificationsOf(server).length).toBeLessThan(20);
  for (let tick = 0; tick < 25; tick += 1) server.pass(10);
  expect([verificationsOf(server).length, server.toldTo(103, 'welcome').length]).toEqual([101, 1]);
});

test("a passkey's ID is refused as a sign-in code", async () => {
  const { id } = addPasskey(PASSKEY);
  expect(await outcomeOf(id)).toBe('bad-code');
});

test("a passkey that was registered for the chat's former host name works only while that host name is still configured", async () => {
  const url = 'https://new.example.org';
  const outcomes = [{ url, formerHost: new URL(ORIGIN).hostname }, { url }].map((urls) =>
    outcomeOf(proof(), undefined, urls),
  );
  expect(await Promise.all(outcomes)).toEqual(['alice', 'bad-passkey']);
});

test.each([
  ['add-token', 'bad-code'],
  ['add-password', 'bad-code'],
  ['invite', 'alice'],
] as const)(
  "signing in from a terminal's own key with the secret of an %s command has the outcome %s",
  async (type, outcome) => {
    const secret = newCode(type, thisMachine);
    expect(await outcomeOf(secret, { type, name: '', code: hashOfCode(secret) } as Command)).toBe(outcome);
  },
);
