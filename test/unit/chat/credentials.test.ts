import { ACCOUNT_COMMANDS, CREDENTIAL_COMMANDS } from '../../../src/chat/api/access';
import type { Command, CommandOf } from '../../../src/chat/api/commands';
import { FEATURES } from '../../../src/chat/api/features';
import { updateProfile } from '../../../src/chat/features/profiles/profiles';
import { newPerson } from '../../../src/chat/state/people';
import { conversationKey } from '../../../src/chat/state/rooms';
import { DAY_MS } from '../../../src/chat/values/limits';
import { addPasskey } from '../../support/passkey';
import { keyFor } from '../../support/people';
import { VERSION_0_5 } from '../../support/releases';
import { runQuery } from './queries';
import { ALICE, BOB, code, id, say, verdicts, World } from './world';

const PHONE = id(1);
const TOKEN = id(2);
const EVE = id(3);
const KEN = id(4);
const OTHER = id(5);
const invite = (nick: string): Command => ({ type: 'invite-person', nick, code: code(nick) });
const remove = (device: string, more: Partial<CommandOf<'remove-device'>> = {}): Command => ({
  type: 'remove-device',
  device,
  ...more,
});
const joinLink: Command = { type: 'add-join-link', days: 7, uses: 9, rooms: [], code: code('team') };
const waiting = ({ state }: World) => runQuery(state, keyFor(ALICE), 'waiting-accounts') ?? [];
const confirm = (ids: readonly number[], on = true): Command => ({ type: 'confirm-accounts', ids, on });

/** Alice is the admin. Bob added his phone from his laptop. The phone created a token and, a day later, invited Eve. */
function prepared(version?: number): World {
  const world = World.withTwo({ sessions: 30, sessionsPerPerson: 4, people: 30 }, version).governedBy(ALICE, {
    mode: 'closed',
  });
  world.does(BOB, { type: 'invite', code: code('phone') });
  world.open(PHONE, '', { code: code('phone'), device: 'phone' });
  world.does(PHONE, { type: 'add-token', name: 'script', code: code('token') });
  world.open(TOKEN, '', { code: code('token') });
  world.timeMs += DAY_MS;
  world.does(PHONE, invite('eve'));
  world.open(EVE, '', { code: code('eve') });
  return world;
}
const tryAll = (world: World) => [BOB, PHONE, TOKEN, EVE].map((one) => world.knock(one, ''));

describe('a token without the full scope', () => {
  test('can post, but can neither create nor remove credentials', () => {
    const sent = [say('lobby', 'hi'), invite('mal'), addPasskey(1), remove('laptop', { stolen: false })];
    expect(verdicts(prepared().does(TOKEN, ...sent))).toEqual(['ok', 'not-allowed', 'not-allowed', 'not-allowed']);
  });

  test('may not send any command that carries a secret code, such as one that adds a device or an invitation', () => {
    const commands = FEATURES.flatMap<{ type: string; fields?: object }>(({ commands }) => commands);
    const withSecret = commands.filter((one) => 'code' in (one.fields ?? {}) && !('applyForGateway' in one));
    expect(withSecret.filter(({ type }) => !ACCOUNT_COMMANDS.has(type) && !CREDENTIAL_COMMANDS.has(type))).toEqual([]);
  });
});

const noticesIn = ({ history }: World) => history.filter(({ kind }) => kind === 'notice');
const firstSentences = (world: World) => noticesIn(world).map(({ text }) => text.split('.')[0]);

test('a person gets a security notice only about a new credential of their own account, and only if they have another device to see it', () => {
  const world = prepared();
  expect(noticesIn(world).map(({ room }) => room)).toEqual([conversationKey(keyFor(BOB), keyFor(BOB))]);
  expect(firstSentences(world)).toEqual(['New token `script`, added with your device `phone`']);
});

test('a person can list everything that was created with their credentials, newest first and revoked ones last', () => {
  const world = prepared();
  world.does(PHONE, { type: 'add-webhook', nick: 'pager', room: 'lobby', renew: false, code: code('pager') });
  world.does(BOB, remove('script', { stolen: false }));
  expect(runQuery(world.state, keyFor(BOB), 'additions')).toMatchObject([
    { name: 'token of the webhook pager', madeWith: 'device "phone"', ended: false },
    { name: 'account of eve', madeWith: 'device "phone"' },
    { name: 'device "phone"', madeWith: 'device "laptop"' },
    { name: 'token "script"', ended: true },
  ]);
});

describe('while the cluster still runs the protocol of 0.4.0,', () => {
  test('a person is notified of each credential and invitation link that their account creates, but not of their first device', () => {
    expect(firstSentences(prepared(VERSION_0_5 - 1))).toEqual([
      'New device code, added with your device `laptop`',
      'New device `phone`, added with your device code',
      'New token `script`, added with your device `phone`',
      'New invitation for eve, added with your device `phone`',
    ]);
  });

  test("an admin's chat-only token has an admin's rights until the cluster is upgraded", () => {
    const world = prepared(VERSION_0_5 - 1);
    const mute: Command = { type: 'mute', who: 'eve', on: true, text: '' };
    world.does(ALICE, { type: 'role', who: 'bob', role: 'admin' });
    expect(verdicts(world.does(TOKEN, mute))).toEqual(['ok']);
    world.apply({ type: 'version', version: VERSION_0_5 });
    expect(world.does(TOKEN, mute).outcomes[0]?.refusal?.message).toMatch(/has no management rights/);
  });
});

describe('when a thief has used a stolen phone to add a second device and has then signed the phone out,', () => {
  /** Lets Bob's phone add a device with a similar name and then sign out, as a thief would do to hide. */
  function imitated(): World {
    const world = prepared();
    world.does(PHONE, { type: 'invite', code: code('imitation') });
    world.open(OTHER, '', { code: code('imitation'), device: 'phone' });
    world.does(PHONE, remove('phone', { stolen: false }));
    return world;
  }

  test('reporting the second device as stolen also revokes everything else that the phone created', () => {
    const world = imitated();
    world.does(BOB, remove('phone 2', { stolen: true }));
    expect(tryAll(world)).toEqual(['in', 'device-removed', 'device-removed', 'account-unconfirmed']);
  });

  test.each([
    ['more than 30 days ago', 31 * DAY_MS, {}, 'in'],
    ['more than 30 days ago, but after the theft began', 31 * DAY_MS, { since: DAY_MS }, 'account-unconfirmed'],
    ['before the theft began', DAY_MS, { since: DAY_MS + 1 }, 'in'],
  ])(
    "reporting the second device as stolen suspends the phone's invitee only if the sign-out falls within the theft period (signed out %s)",
    (_, afterMs, more, outcome) => {
      const world = imitated();
      world.timeMs += afterMs;
      expect(verdicts(world.does(BOB, remove('phone 2', { stolen: true, ...more })))).toEqual(['ok']);
      expect(world.knock(EVE, '')).toBe(outcome);
    },
  );

  test('if the thief uses the second device to report one of its tokens as stolen, the credentials that the phone created stay valid', () => {
    const world = imitated();
    world.does(OTHER, { type: 'add-token', name: 'leaked', code: code('leaked') }, remove('leaked', { stolen: true }));
    expect(world.knock(TOKEN, '')).toBe('in');
  });
});

describe('removing a device that has created other credentials', () => {
  test('is refused unless the user says whether it was stolen', () => {
    expect(verdicts(prepared().does(BOB, remove('phone')))).toEqual(['reason-needed']);
  });

  test.each([
    ['as unused revokes only that device', { stolen: false }, 'in', 'in'],
    ['as stolen revokes those credentials too', { stolen: true }, 'device-removed', 'account-unconfirmed'],
    ['as stolen spares what is older than the theft', { stolen: true, since: 1 }, 'in', 'account-unconfirmed'],
    ['together with all other devices spares tokens', { stolen: false, device: '*' }, 'in', 'in'],
  ])(
    'revokes that device, and the kind of removal decides which other credentials are revoked (removing it %s)',
    (_, how, ...others) => {
      const world = prepared();
      world.does(BOB, remove('phone', how));
      expect(tryAll(world)).toEqual(['in', 'device-removed', ...others]);
    },
  );

  test('as stolen spares the credentials that the user chooses to keep, even if the thief has already signed out', () => {
    const world = prepared();
    world.does(PHONE, remove('phone', { stolen: false }));
    expect(runQuery(world.state, keyFor(BOB), 'devices', { removed: true })).toMatchObject([{ name: 'phone' }]);
    const rows = runQuery(world.state, keyFor(BOB), 'made-with', { device: 'phone' }) ?? [];
    expect(rows.map(({ name }) => name)).toEqual(['token "script"', 'account of eve']);
    world.does(BOB, remove('phone', { stolen: true, keep: [rows[1]?.id ?? 0] }));
    expect(tryAll(world)).toEqual(['in', 'device-removed', 'device-removed', 'in']);
  });

  test('as stolen spares the device that reports the theft, and the credentials that this device created', () => {
    const world = prepared();
    world.does(PHONE, remove('laptop', { stolen: true }));
    expect(tryAll(world)).toEqual(['device-removed', 'in', 'in', 'in']);
  });

  test('cannot suspend an invitee who has become an admin', () => {
    const world = prepared();
    world.does(ALICE, { type: 'role', who: 'eve', role: 'admin' });
    world.does(BOB, remove('phone', { stolen: true }));
    expect(world.knock(EVE, '')).toBe('in');
  });

  test.each([
    [true, 'in'],
    [false, 'device-removed'],
  ])(
    "as stolen for a second time does not overrule an admin's decision about its suspended invitee (admin confirmed the invitee: %s)",
    (on, outcome) => {
      const world = prepared();
      world.does(BOB, remove('phone', { stolen: true }));
      expect(waiting(world)).toMatchObject([{ name: 'eve', status: 'suspended' }]);
      world.does(
        ALICE,
        confirm(
          waiting(world).map((row) => row.id),
          on,
        ),
      );
      world.does(BOB, remove('phone', { stolen: true }));
      expect([world.knock(EVE, ''), waiting(world)]).toEqual([outcome, []]);
    },
  );
});

test('links expire when the clock jumps ahead, and work again once the clock is corrected', () => {
  const world = prepared();
  world.does(ALICE, invite('ken'), joinLink, { type: 'invite', code: code('own') });
  const tryLinks = () => ['ken', 'team', 'own'].map((one, at) => world.knock(id(20 + at), 'new', { code: code(one) }));
  world.jumpMs = 8 * DAY_MS;
  world.sweep(1);
  expect([...tryLinks(), ...tryAll(world)]).toEqual([...new Array(3).fill('bad-code'), ...new Array(4).fill('in')]);
  world.jumpMs = 0;
  expect(tryLinks()).toEqual(['in', 'in', 'in']);
});

test("a passkey's ID is not accepted as a sign-in code, nor a sign-in code as a passkey", () => {
  const world = prepared();
  world.does(BOB, addPasskey(1), { type: 'invite', code: code('own') });
  const ways = [{ code: addPasskey(1).id }, { code: code('own'), isPasskey: true }];
  expect(ways.map((way) => world.knock(OTHER, '', way))).toEqual(['bad-code', 'bad-code']);
});

describe('when an imported account has not been claimed yet,', () => {
  const asKen = { code: code('team') };
  function imported(): World {
    const world = prepared();
    updateProfile(world.state, world.state.addPerson(newPerson(keyFor(id(99)), 'ken')).key, {
      name: 'kaz',
      realName: 'Kén Adams',
    });
    world.does(ALICE, joinLink);
    return world;
  }

  test.each([
    ['Ken', ''],
    ['kaz', ''],
    ['ken-adams', ''],
    ['kenny', 'ken adams'],
  ])(
    'a newcomer who uses a join link with the matching username %s (full name: %s) requests that account, and an admin can confirm the request',
    (nick, fullName) => {
      const world = imported();
      const join = (device: string) => world.knock(device, nick, { ...asKen, fullName });
      expect([KEN, KEN, OTHER].map(join)).toEqual(new Array(3).fill('account-requested'));
      const ids = waiting(world).map((row) => row.id);
      expect(verdicts(world.does(ALICE, confirm(ids), confirm(ids.slice(0, 1)), confirm(ids.slice(1))))).toEqual([
        'not-allowed',
        'ok',
        'no-such-person',
      ]);
      expect([join(KEN), world.state.personOf(keyFor(KEN)), world.knock(OTHER, '')]).toEqual([
        'in',
        keyFor(id(99)),
        'not-invited',
      ]);
    },
  );

  test('a newcomer whose first name matches the account requests it only if the account has no imported full name', () => {
    const world = imported();
    expect(world.knock(OTHER, 'ken-lee', asKen)).toBe('in');
    updateProfile(world.state, keyFor(id(99)), { name: 'kenny' });
    expect(world.knock(KEN, 'ken-adams', asKen)).toBe('account-requested');
  });

  test('a request for the account is dropped when its join link is revoked', () => {
    const world = imported();
    world.open(KEN, 'ken', asKen);
    world.does(ALICE, { type: 'revoke-join-link', number: 1 });
    expect(waiting(world)).toEqual([]);
  });

  test('only an admin can preview which role and private rooms an invitation link for that account would grant', () => {
    const world = imported();
    const room = 'hr';
    world.does(
      ALICE,
      { type: 'join', room },
      { type: 'set-room-option', room, option: 'invite-only', on: true },
      { type: 'add-to-room', room, nick: 'ken' },
      { type: 'make-guest', who: 'ken', until: 0 },
    );
    expect(runQuery(world.state, keyFor(ALICE), 'invitation-effect', { nick: 'ken' })).toEqual([
      { role: 'guest', privateRooms: [room] },
    ]);
    expect(runQuery(world.state, keyFor(BOB), 'invitation-effect', { nick: 'ken', rooms: [room] })).toEqual([
      { role: 'member', privateRooms: [] },
    ]);
  });
});

test('reporting a device as stolen works even if the thief has given its name to a decoy device', () => {
  const world = prepared();
  world.does(PHONE, { type: 'invite', code: code('next') }, remove('phone', { stolen: false }));
  world.open(OTHER, '', { code: code('next'), device: 'phone' });
  world.does(BOB, remove('phone', { stolen: true }));
  expect([OTHER, TOKEN].map((one) => world.knock(one, ''))).toEqual(['device-removed', 'device-removed']);
});

test.each([
  ['laptop keep 1', 'laptop-keep 1'],
  ['laptop\u200b', 'laptop 2'],
  ['2', '2 2'],
])(
  'a new token that requests the name %j gets a different name, because commands would mistake that name for another credential',
  (name, given) => {
    const world = prepared();
    world.does(PHONE, { type: 'add-token', name, code: code('next') });
    expect(world.state.credentialWithHash(code('next'))?.name).toBe(given);
  },
);

test('recovering the account of a removed member suspends their invitees', () => {
  const world = prepared();
  world.does(
    ALICE,
    { type: 'remove-person', who: 'bob', text: '' },
    { type: 'recover', nick: 'bob', code: code('new') },
  );
  expect(world.knock(EVE, '')).toBe('account-unconfirmed');
});

test('if a demoted admin reports a device as stolen, only the five invitees of that device who joined last are suspended', () => {
  const world = prepared();
  const nicks = ['n2', 'n3', 'n4', 'n5', 'n6', 'n7'];
  world.does(ALICE, { type: 'role', who: 'bob', role: 'admin' });
  world.does(PHONE, ...nicks.toReversed().map(invite));
  for (const [at, nick] of nicks.entries()) world.open(id(20 + at), '', { code: code(nick) });
  world.does(ALICE, { type: 'role', who: 'bob', role: 'member' });
  world.does(BOB, remove('phone', { stolen: true }), remove('phone', { stolen: true }));
  expect(waiting(world).map(({ name }) => name)).toEqual(nicks.slice(1));
});
