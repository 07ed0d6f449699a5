/** Tests passkeys and recovery codes in the state machine. test/unit/server/clients/passkeys.test.ts tests their signatures. */

import { answerQuery, queryOf } from '../../../src/chat/api/queries';
import { MAX_PASSKEYS } from '../../../src/chat/features/credentials/passkeys';
import { MAX_NAMESAKES } from '../../../src/chat/features/credentials/sign-in';
import { IdentityProvider, signInRules } from '../../../src/chat/rules/identity-state';
import { DEVICE_ALLOWANCE, MAX_DEVICES, MAX_DEVICES_EVER } from '../../../src/chat/state/credentials';
import { isMadePassword, newCode } from '../../../src/client/session/invitations';
import { parseToken } from '../../../src/config/keys/token';
import { addPasskey } from '../../support/passkey';
import { keyFor, sender } from '../../support/people';
import { fullDigest } from './full-digest';
import { listDevices } from './queries';
import { ALICE, audited, BOB, code, id, restored, verdicts, World } from './world';

const BY_PASSKEY = { code: addPasskey(1).id, isPasskey: true, device: 'browser' };
const BY_CODE = { code: code('paper'), device: 'browser' };

/** Bob has a passkey and a recovery code. */
function prepared(): World {
  const world = World.withTwo().governedBy(ALICE);
  world.does(BOB, addPasskey(1), { type: 'add-recovery-code', code: BY_CODE.code });
  return world;
}

const names = ({ state }: World) => listDevices(state, keyFor(BOB)).map(({ name }) => name);
const tryBoth = (world: World) => [world.knock(id(1), '', BY_PASSKEY), world.knock(id(2), '', BY_CODE)];
const methods = ({ state }: World) => answerQuery(queryOf('sign-in-methods'), { state, ...sender(keyFor(BOB)) }).answer;

test('a recovery code signs in only one device, which may repeat its request', () => {
  const world = prepared();
  expect([1, 1, 2].map((number) => world.knock(id(number), '', BY_CODE))).toEqual(['in', 'in', 'bad-code']);
  expect(names(world)).toEqual(['laptop', 'passkey', 'browser']);
  expect(audited(world).at(-1)).toBe('bob has signed in with a recovery code');
  expect(methods(world)).toMatchObject({ rows: [{ passkey: true, recoveryCode: false }] });
});

test.each([
  ['chat.example.org', true],
  ['new.example.org', false],
  ['example.org', false],
])(
  "a passkey for chat.example.org is a usable credential only while the chat is on that host (chat's host: %s, usable: %s)",
  (webHost, counts) => {
    const world = World.withTwo().governedBy(ALICE, { webHost });
    world.does(BOB, { ...addPasskey(1), origin: 'https://chat.example.org:8443' });
    expect(methods(world)).toMatchObject({ rows: [{ passkey: counts }] });
    world.does(BOB, { type: 'remove-device', device: 'laptop', stolen: false });
    expect(names(world)).toEqual(counts ? ['passkey'] : ['laptop', 'passkey']);
  },
);

test('a new recovery code replaces the old one, and cannot be used as a password or a token', () => {
  const world = prepared();
  const next = newCode('add-recovery-code', { randomBytes: (count) => new Uint8Array(count) });
  world.does(BOB, { type: 'add-recovery-code', code: code(next) });
  expect([world.knock(id(1), '', BY_CODE), world.knock(id(2), '', { code: code(next) })]).toEqual(['bad-code', 'in']);
  expect([isMadePassword(next), parseToken(next.replaceAll('-', ''))]).toEqual([false, undefined]);
});

test('signing in with a passkey does not readmit a removed device', () => {
  const world = prepared();
  expect(world.knock(id(1), '', BY_PASSKEY)).toBe('in');
  world.does(BOB, { type: 'remove-device', device: 'browser' });
  expect([1, 2].map((number) => world.knock(id(number), '', BY_PASSKEY))).toEqual(['bad-code', 'in']);
});

test("nobody can register another person's credentials, or use them on their own device", () => {
  const world = prepared();
  const taken = world.does(ALICE, addPasskey(1), { type: 'add-recovery-code', code: BY_CODE.code });
  expect(verdicts(taken)).toEqual(['bad-code', 'bad-code']);
  for (const way of [BY_PASSKEY, BY_CODE])
    expect(world.knock(id(3), '', { ...way, key: keyFor(ALICE) })).toBe('other-person');
  expect(tryBoth(world)).toEqual(['in', 'in']);
});

test.each(
  Object.entries<(world: World) => unknown>({
    'their removal': (world) =>
      ['passkey', 'recovery code'].map((device) => world.does(BOB, { type: 'remove-device', device })),
    'a recovery of the account': (world) => world.does(ALICE, { type: 'recover', nick: 'bob', code: code('link') }),
    'the removal of the person': (world) => world.does(ALICE, { type: 'remove-person', who: 'bob', text: '' }),
  }),
)('passkeys and recovery codes stop working after %s', (_, revoke) => {
  const world = prepared();
  revoke(world);
  expect([...tryBoth(world), world.state.credentialWithHash(BY_PASSKEY.code)?.passkey]).toEqual([
    'bad-code',
    'bad-code',
    undefined,
  ]);
});

test('while single sign-on is required, passkeys and recovery codes are not accepted, created or offered', () => {
  const world = prepared();
  world.state.table(IdentityProvider).merge({ rules: { ...signInRules(world.state), isRequired: true } });
  const created = world.does(BOB, addPasskey(2), { type: 'add-recovery-code', code: code('new') });
  expect([...tryBoth(world), ...verdicts(created)]).toEqual(new Array(4).fill('not-allowed'));
  expect(methods(world)).toMatchObject({ rows: [] });
});

test('the number of passkeys per person is limited', () => {
  const world = World.withTwo();
  const all = Array.from({ length: MAX_PASSKEYS + 1 }, (_, at) => verdicts(world.does(BOB, addPasskey(at)))[0]);
  expect(all.slice(-2)).toEqual(['ok', 'too-many-devices']);
});

test.each([
  ['one name', 5 * 365, () => 'browser', 3 + MAX_NAMESAKES],
  ['many names', 2 * MAX_DEVICES, (day: number) => `browser-${day}`, MAX_DEVICES],
])(
  'signing in every day on a new device does not lock the account at the device limit, if the devices have %s',
  (_, days, nameOf, kept) => {
    const world = prepared();
    for (let day = 0; day < days; day += 1) {
      const session = id(0x100 + day);
      world.timeMs += 1;
      expect(world.knock(session, '', { ...BY_PASSKEY, device: nameOf(day) })).toBe('in');
      world.does(session, { type: 'close' });
    }
    expect([names(world).length, ...names(world).slice(0, 3)]).toEqual([kept, 'laptop', 'passkey', 'recovery code']);
    expect(verdicts(world.does(BOB, { type: 'invite', code: code('phone') }))).toEqual([
      kept < MAX_DEVICES ? 'ok' : 'too-many-devices',
    ]);
  },
);

test('a thief who exhausts the device allowance can neither revive a revoked key nor prevent a recovery', () => {
  const world = prepared();
  world.knock(id(1), '', BY_PASSKEY);
  world.does(BOB, { type: 'remove-device', device: 'browser' });
  for (let at = 0; at < DEVICE_ALLOWANCE; at += 1) world.does(BOB, { type: 'add-recovery-code', code: code(`${at}`) });
  expect(world.knock(id(2), '', BY_PASSKEY)).toBe('too-many-devices');
  world.does(ALICE, { type: 'recover', nick: 'bob', code: code('link') });
  expect(restored(world.state).personOf(keyFor(id(1)))).toBe(keyFor(BOB));
  expect(world.knock(id(1), 'stranger')).toBe('device-removed');
  const withLink = [id(1), BOB, id(2)].map((one) => world.knock(one, '', { code: code('link') }));
  expect(withLink).toEqual(['bad-code', 'bad-code', 'in']);
});

test('if an account has had the maximum number of devices over its lifetime, a recovery still revokes its devices but admits no new device', () => {
  const world = prepared();
  for (let at = 3; at < MAX_DEVICES_EVER; at += 1)
    world.state.addCredential({ kind: 'passkey', owner: keyFor(BOB), isRevoked: true });
  world.does(ALICE, { type: 'recover', nick: 'bob', code: code('link') });
  expect([world.knock(BOB, ''), world.knock(id(1), '', { code: code('link') })]).toEqual([
    'device-removed',
    'too-many-devices',
  ]);
  expect(fullDigest(restored(world.state))).toBe(fullDigest(world.state));
});
