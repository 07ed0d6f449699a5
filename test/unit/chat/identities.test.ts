/** Single sign-on in the state machine. test/unit/gateway/sign-in/checker.test.ts covers the periodic check. */

import type { Command, CommandOf } from '../../../src/chat/api/commands';
import { auditedMessages } from '../../../src/chat/features/accounts/people';
import { Profiles } from '../../../src/chat/features/profiles/profiles';
import { hasAccess, mayRead } from '../../../src/chat/rules/visibility';
import type { SignInRules } from '../../../src/chat/values/access-rules';
import { asPerson } from '../../../src/chat/values/actor';
import { HOST_ADMIN } from '../../../src/chat/values/ids';
import { DAY_MS, THEFT_MS } from '../../../src/chat/values/limits';
import { keyFor } from '../../support/people';
import { VERSION_0_5 } from '../../support/releases';
import { formattedQuery, runQuery } from './queries';
import { checking, RULES, vouching } from './vouching';
import { ALICE, audited, BOB, code, id, restored, verdicts, World } from './world';

const GATEWAY = id(0xd00);
const MARIA = id(1);
const PHONE = id(2);
const OTHER = id(3);
const BOT = id(4);
const WEBHOOK = id(5);
const email = 'maria@example.org';

/** Alice is the admin, and Bob a member who joined before single sign-on was set up. */
class Chat extends World {
  constructor(rules: Partial<SignInRules> = {}, version?: number) {
    super({ sessions: 30, people: 20, textBytes: 400 }, version);
    this.open(ALICE, 'alice');
    this.open(BOB, 'bob');
    this.governedBy(ALICE, { mode: 'closed', gatewayKey: keyFor(GATEWAY) });
    this.does(
      ALICE,
      { type: 'join', room: 'lobby' },
      { type: 'set-room-option', room: 'lobby', option: 'auto-join', on: true },
    );
    this.open(GATEWAY, '', { visit: 'reading' });
    this.configure(rules);
  }

  configure(rules: Partial<SignInRules>): void {
    this.apply({ type: 'sign-in-rules', rules: { ...RULES, ...rules } });
  }

  /** Signs in through single sign-on, and returns the nick that the device gets, or the refusal. */
  signIn(...[subject, session, more]: Parameters<typeof vouching>): string {
    const { outcomes } = this.does(GATEWAY, vouching(subject, session, { attempt: String(this.round), ...more }));
    return outcomes[0]?.refusal?.message ?? this.state.nickOf(this.state.personOf(keyFor(session)));
  }

  ok(session: string, ...commands: readonly Command[]): void {
    expect(verdicts(this.does(session, ...commands))).toEqual(commands.map(() => 'ok'));
  }

  check(...report: Parameters<typeof checking>): void {
    this.timeMs += RULES.checkIntervalMs;
    this.ok(GATEWAY, ...checking(...report));
  }

  suspend(subject: string): void {
    for (const _ of [1, 2]) this.check(subject, 'revoked');
  }
}

test("the first single sign-on creates a person, who is then identified by the provider's subject", () => {
  const chat = new Chat();
  expect(chat.signIn('Bob', MARIA)).toBe('bob-2');
  expect(chat.state.table(Profiles).of(keyFor(MARIA)).name).toBe('Bob Lopez');
  expect(chat.state.personNamed('bob-2')?.rooms.has('lobby')).toBe(true);
  expect(chat.signIn('Bob', PHONE, { username: 'robert', mayJoin: false })).toBe('bob-2');
  expect(chat.knock(PHONE, '')).toBe('in');
  expect(formattedQuery(chat.state, keyFor(ALICE), 'sign-on', { nick: '*' })).toEqual([
    'alice: not linked',
    'bob: not linked',
  ]);
});

test('a refused sign-in creates nothing', () => {
  const chat = new Chat();
  chat.signIn('maria', MARIA, { attempt: 'first' });
  chat.signIn('maria', PHONE);
  chat.open(MARIA, '');
  chat.ok(MARIA, { type: 'remove-device', device: 'Chrome 2' });
  const { position } = chat.state;
  expect(chat.signIn('eve', OTHER, { issuer: 'https://other.example' })).toMatch(/do not know this identity provider/);
  expect(chat.signIn('eve', OTHER, { mayJoin: false })).toMatch(/not verified/);
  for (const key of [keyFor(GATEWAY), HOST_ADMIN]) expect(chat.signIn('eve', OTHER, { key })).toMatch(/reserved/);
  expect(chat.signIn('maria', MARIA, { attempt: 'first' })).toMatch(/already used/);
  expect(chat.signIn('maria', PHONE)).toMatch(/was removed/);
  expect(chat.signIn('maria', BOB)).toMatch(/belongs to maria/);
  expect([chat.state.position, chat.state.people.size]).toEqual([position, 3]);
  chat.configure({ issuer: '' });
  expect(chat.signIn('eve', OTHER, { issuer: '' })).toMatch(/do not know/);
});

test('a single sign-on is matched by email address only to an account that nobody has used yet, and erasing the person erases the address', () => {
  const chat = new Chat();
  chat.ok(
    ALICE,
    { type: 'invite-person', nick: 'ml', code: code('link') },
    { type: 'set-email', who: 'ml', email: 'Maria@Example.org' },
  );
  expect(verdicts(chat.does(ALICE, { type: 'set-email', who: 'bob', email }))).toEqual(['not-allowed']);
  expect(chat.signIn('maria', MARIA, { email })).toBe('ml');
  expect(chat.knock(OTHER, '', { code: code('link') })).toBe('bad-code');
  expect(chat.signIn('eve', OTHER, { email })).toMatch(/belongs to the account ml/);
  chat.ok(ALICE, { type: 'remove-person', who: 'ml', text: '' });
  expect(chat.signIn('eve', OTHER, { email })).toMatch(/removed ml/);
  chat.ok(ALICE, { type: 'erase-person', who: 'ml', confirmed: true });
  expect(chat.signIn('maria', PHONE)).toMatch(/removed ml/);
  expect(JSON.stringify([chat.state.beginSnapshot().image.lists, audited(chat)])).not.toMatch(/maria|:"token"/i);
});

test("an erased guest's email address cannot be used to join through single sign-on until an admin releases it", () => {
  const chat = new Chat();
  for (const who of ['gus', 'again']) {
    const erase = { type: 'erase-person', who, confirmed: true } as const;
    chat.ok(ALICE, { type: 'invite-guest', nick: who, room: 'lobby', until: 0, code: code(who) });
    chat.ok(ALICE, { type: 'set-email', who, email }, erase, erase);
    expect(chat.signIn('maria', MARIA, { email })).toMatch(/removed gus/);
  }
  expect(JSON.stringify(restored(chat.state).beginSnapshot().image.lists)).not.toMatch(/maria/);
  chat.ok(ALICE, { type: 'set-email', who: 'gus', email: '' });
  expect(chat.signIn('maria', MARIA, { email })).toBe('maria');
});

test("linking a single sign-on identity to an existing account needs the member's consent, and needs it again after an account recovery", () => {
  const chat = new Chat();
  const consent = code('consent');
  expect(chat.signIn('robert', BOB)).toMatch(/link that account/);
  chat.ok(BOB, { type: 'invite', code: consent });
  expect(chat.signIn('robert', BOB, { consent: code('guess') })).toMatch(/link that account/);
  expect(chat.signIn('robert', BOB, { consent })).toBe('bob');
  chat.ok(BOB, { type: 'invite', code: consent });
  expect(chat.signIn('second', BOB, { consent })).toMatch(/another account/);
  chat.ok(ALICE, { type: 'recover', nick: 'bob', code: code('link') });
  expect(chat.signIn('robert', OTHER)).toMatch(/was unlinked/);
  chat.open(PHONE, '', { code: code('link') });
  expect([chat.signIn('robert', PHONE), chat.signIn('robert', OTHER)]).toEqual(['bob', 'bob']);
});

test('suspending a person blocks their devices, tokens, codes and bots but not their webhooks, and a new sign-in unblocks only the device used', () => {
  const chat = new Chat();
  chat.signIn('maria', MARIA);
  chat.open(MARIA, '');
  chat.ok(
    MARIA,
    { type: 'add-token', name: '', code: code('token') },
    { type: 'add-recovery-code', code: code('recovery') },
    { type: 'invite', code: code('device') },
    { type: 'invite-person', nick: 'friend', code: code('friend') },
    { type: 'add-bot', nick: 'robot', room: 'lobby', renew: false, code: code('bot') },
    { type: 'add-webhook', nick: 'pager', room: 'lobby', renew: false, code: code('webhook') },
  );
  chat.open(BOT, '', { code: code('bot') });
  chat.open(WEBHOOK, '', { code: code('webhook') });
  chat.suspend('maria');
  expect([MARIA, BOT, WEBHOOK].map((one) => chat.state.sessions.has(one))).toEqual([false, false, true]);
  expect([MARIA, BOT].map((one) => chat.knock(one, ''))).toEqual(['suspended', 'suspended']);
  expect(['token', 'recovery', 'device', 'friend'].map((one) => chat.knock(OTHER, '', { code: code(one) }))).toEqual([
    'suspended',
    'suspended',
    'bad-code',
    'bad-code',
  ]);
  expect(verdicts(chat.say(WEBHOOK, 'lobby', 'alert'))).toEqual(['ok']);
  chat.check('maria', 'confirmed');
  expect(mayRead(restored(chat.state), asPerson(keyFor(MARIA)), 'lobby')).toBe(false);
  chat.signIn('maria', PHONE);
  const tryAll = () => [
    ...[PHONE, MARIA, BOT].map((one) => chat.knock(one, '')),
    chat.knock(OTHER, '', { code: code('recovery') }),
  ];
  expect(tryAll()).toEqual(['in', 'suspended', 'suspended', 'suspended']);
  chat.signIn('maria', MARIA);
  expect(tryAll()).toEqual(['in', 'in', 'suspended', 'suspended']);
  expect(formattedQuery(chat.state, keyFor(MARIA), 'made-with', { device: 'robot' })).toHaveLength(1);
  chat.ok(PHONE, { type: 'resume-device', device: 'robot' });
  expect(tryAll()).toEqual(['in', 'in', 'in', 'suspended']);
});

test.each(
  Object.entries<(chat: Chat) => unknown>({
    'their end date': (chat) => chat.sweep(2 * DAY_MS),
    'the revocation of their link': (chat) => chat.ok(ALICE, { type: 'uninvite', nick: 'gus' }),
    'their removal': (chat) => chat.ok(ALICE, { type: 'remove-person', who: 'gus', text: '' }),
  }),
)('an invited guest who never joined cannot become a member through single sign-on after %s', (_, end) => {
  const chat = new Chat();
  chat.ok(
    ALICE,
    { type: 'invite-guest', nick: 'gus', room: 'lobby', until: DAY_MS, code: code('gus') },
    { type: 'set-email', who: 'gus', email },
  );
  end(chat);
  expect(chat.signIn('gus', OTHER, { email })).toMatch(/removed gus/);
});

test('if single sign-on is required, an invited admin cannot join with the invitation link alone', () => {
  const chat = new Chat();
  chat.ok(
    ALICE,
    { type: 'invite-person', nick: 'olaf', code: code('link') },
    { type: 'role', who: 'olaf', role: 'admin' },
  );
  chat.configure({ isRequired: true });
  expect(chat.knock(OTHER, '', { code: code('link') })).toBe('not-allowed');
});

test('a member who removes their single sign-on credential is still checked with the provider, and cannot link another identity', () => {
  const chat = new Chat();
  chat.signIn('maria', MARIA);
  chat.open(MARIA, '');
  chat.ok(
    MARIA,
    { type: 'remove-device', device: 'single sign-on', stolen: false },
    { type: 'invite', code: code('consent') },
  );
  expect(chat.signIn('mal', MARIA, { consent: code('consent') })).toMatch(/another account/);
  chat.suspend('maria');
  expect(chat.knock(MARIA, '')).toBe('suspended');
});

test("a suspended person stays locked out if an admin unlinks their identity or recovers their account, but not after a rescue with a server's key", () => {
  const chat = new Chat({ isRequired: true });
  chat.signIn('eve', OTHER);
  chat.suspend('eve');
  chat.ok(ALICE, { type: 'unlink-identity', who: 'eve' });
  expect(chat.knock(OTHER, '')).toBe('device-removed');
  chat.signIn('maria', MARIA);
  chat.suspend('maria');
  chat.ok(ALICE, { type: 'recover', nick: 'maria', code: code('link') });
  expect(chat.knock(PHONE, '', { code: code('link') })).toBe('suspended');
  for (const [nick, session] of [
    ['maria', PHONE],
    ['root', BOT],
  ] as const) {
    chat.apply({ type: 'rescue', rescue: { nick, code: code(nick) }, audited: auditedMessages(chat.state) });
    expect(chat.knock(session, '', { code: code(nick) })).toBe('in');
  }
  chat.suspend('maria');
  expect(hasAccess(chat.state, keyFor(MARIA))).toBe(true);
});

test("the provider's admin group, if configured, sets roles but never demotes the last admin", () => {
  const chat = new Chat({ hasAdminGroup: false });
  const isAdmin = () => chat.state.isAdmin(keyFor(MARIA));
  chat.signIn('maria', MARIA, { inAdminGroup: true });
  expect(isAdmin()).toBe(false);
  chat.configure({});
  chat.check('maria', 'confirmed', true);
  chat.ok(ALICE, { type: 'role', who: 'alice', role: 'member' });
  chat.check('maria', 'confirmed', false);
  chat.open(MARIA, '');
  chat.ok(MARIA, { type: 'role', who: 'alice', role: 'admin' });
  chat.check('maria', 'confirmed', false);
  expect(isAdmin()).toBe(false);
  chat.ok(ALICE, { type: 'role', who: 'maria', role: 'admin' });
  chat.check('maria', 'confirmed', false);
  expect(isAdmin()).toBe(true);
  chat.suspend('maria');
  expect(verdicts(chat.does(ALICE, { type: 'role', who: 'alice', role: 'member' }))).toEqual(['last-admin']);
});

test('required single sign-on disables member invitations and recovery codes, but not device codes', () => {
  const chat = new Chat();
  chat.ok(
    BOB,
    { type: 'invite-person', nick: 'eve', code: code('link') },
    { type: 'add-recovery-code', code: code('recovery') },
    { type: 'invite', code: code('device') },
  );
  chat.configure({ isRequired: true });
  expect(['link', 'recovery', 'device'].map((one) => chat.knock(OTHER, '', { code: code(one) }))).toEqual([
    'not-allowed',
    'not-allowed',
    'in',
  ]);
  expect(verdicts(chat.does(BOB, { type: 'invite-person', nick: 'fay', code: code('next') }))).toEqual(['not-allowed']);
  const guest = { type: 'invite-guest', nick: 'gus', room: 'lobby', until: 0, code: code('guest') } as const;
  chat.ok(BOB, { type: 'join', room: 'own' });
  expect(verdicts(chat.does(BOB, { ...guest, room: 'own' }))).toEqual(['missing-role']);
  chat.ok(ALICE, guest);
  expect(chat.knock(MARIA, '', { code: code('guest') })).toBe('in');
  chat.governedBy(ALICE, { mode: 'open' });
  expect(chat.knock(PHONE, 'stranger')).toBe('not-allowed');
});

test("an admin who takes over a suspended person's bot does not reactivate the bot's old token, which that person knows", () => {
  const chat = new Chat();
  chat.signIn('maria', MARIA);
  chat.open(MARIA, '');
  chat.ok(
    MARIA,
    { type: 'add-bot', nick: 'robot', room: 'lobby', renew: false, code: code('bot') },
    { type: 'add-webhook', nick: 'pager', room: 'lobby', renew: false, code: code('webhook') },
  );
  chat.suspend('maria');
  chat.does(ALICE, { type: 'take-over-bot', nick: 'robot' });
  expect(chat.knock(BOT, '', { code: code('bot') })).toBe('suspended');
  chat.ok(
    ALICE,
    { type: 'take-over-bot', nick: 'pager' },
    { type: 'add-bot', nick: 'robot', room: '', renew: true, code: code('renewed') },
  );
  expect(chat.knock(BOT, '', { code: code('renewed') })).toBe('in');
});

test('a suspended person stays suspended after a recovery if their identity was linked more than 30 days ago', () => {
  const chat = new Chat();
  const consent = code('consent');
  chat.ok(BOB, { type: 'invite', code: consent });
  chat.signIn('robert', BOB, { consent });
  chat.timeMs += THEFT_MS;
  chat.suspend('robert');
  chat.ok(ALICE, { type: 'recover', nick: 'bob', code: code('link') });
  expect(chat.knock(PHONE, '', { code: code('link') })).toBe('suspended');
  expect(chat.signIn('robert', PHONE)).toMatch(/unlink it/);
  chat.ok(ALICE, { type: 'unlink-identity', who: 'bob' }, { type: 'recover', nick: 'bob', code: code('next') });
  expect(chat.knock(PHONE, '', { code: code('next') })).toBe('in');
});

test("unlinking the identity of a suspended person notifies the rooms of that person's webhooks that the webhooks have stopped", () => {
  const chat = new Chat();
  chat.signIn('maria', MARIA);
  chat.open(MARIA, '');
  chat.ok(MARIA, { type: 'add-webhook', nick: 'pager', room: 'lobby', renew: false, code: code('webhook') });
  chat.suspend('maria');
  const { events } = chat.does(ALICE, { type: 'unlink-identity', who: 'maria' });
  expect(chat.knock(WEBHOOK, '', { code: code('webhook') })).toBe('bad-code');
  expect(events).toContainEqual(expect.objectContaining({ room: 'lobby', kind: 'notice' }));
});

test('if single sign-on is required, a member cannot remove their last device, even if they have a recovery code', () => {
  const chat = new Chat();
  chat.ok(BOB, { type: 'add-recovery-code', code: code('recovery') });
  chat.configure({ isRequired: true });
  expect(verdicts(chat.does(BOB, { type: 'remove-device', device: keyFor(BOB) }))).toEqual(['last-device']);
  chat.ok(BOB, { type: 'remove-device', device: 'recovery code' });
});

describe("when a thief has used a stolen phone to link their own single sign-on identity to a member's account,", () => {
  const THIEF = 'mallory@example.org';
  const recover: Command = { type: 'recover', nick: 'bob', code: code('link') };
  const report: Command = { type: 'remove-device', device: 'phone', stolen: true };
  const statusOf = ({ state }: Chat) => runQuery(state, keyFor(ALICE), 'sign-on', { nick: 'bob' })?.[0];
  const toldAdmins = ({ history }: Chat) => history.filter(({ nick }) => nick === '_synod').at(-1)?.text;

  function link(chat: Chat, device: string, subject: string, more: Partial<CommandOf<'vouch'>> = {}): void {
    const consent = code(`consent ${chat.round}`);
    chat.ok(device, { type: 'invite', code: consent });
    expect(chat.signIn(subject, device, { consent, email: `${subject}@example.org`, ...more })).toBe('bob');
  }

  function robbed(chat = new Chat(), more: Partial<CommandOf<'vouch'>> = {}): Chat {
    chat.ok(BOB, { type: 'invite', code: code('phone') });
    chat.open(PHONE, '', { code: code('phone'), device: 'phone' });
    link(chat, PHONE, 'mallory', more);
    return chat;
  }

  test.each<[string, (chat: Chat) => unknown]>([
    ['at once', () => {}],
    ['a year later', (chat) => chat.sweep(365 * DAY_MS)],
    ['after the provider has disabled the thief', (chat) => chat.suspend('mallory')],
    [
      'after the thief has removed the link',
      (chat) => chat.ok(PHONE, { ...report, device: 'single sign-on', stolen: false }),
    ],
    ['after a removal', (chat) => chat.ok(ALICE, { type: 'remove-person', who: 'bob', text: '' })],
    ['after an admin has unlinked it', (chat) => chat.ok(ALICE, { type: 'unlink-identity', who: 'bob' })],
  ])(
    "recovering the account unlinks the thief's identity and email address, so that the member can link their own (time of recovery: %s)",
    (_, meanwhile) => {
      const chat = robbed();
      meanwhile(chat);
      chat.ok(ALICE, recover);
      chat.suspend('mallory');
      expect([chat.knock(OTHER, '', { code: code('link') }), statusOf(chat)]).toMatchObject([
        'in',
        { status: 'not linked', email: '' },
      ]);
      expect(chat.signIn('mallory', MARIA)).not.toBe('bob');
      link(chat, OTHER, 'robert');
      expect(statusOf(chat)).toMatchObject({ status: 'linked', email: 'robert@example.org' });
    },
  );

  test('a recovery also unlinks an identity that was linked under 0.4.0', () => {
    const chat = robbed(new Chat({}, VERSION_0_5 - 1));
    chat.apply({ type: 'version', version: VERSION_0_5 });
    chat.ok(ALICE, recover);
    expect(statusOf(chat)).toMatchObject({ status: 'not linked', email: '' });
  });

  test.each(['before', 'after'])('a recovery keeps an address that an admin set %s the theft', (when) => {
    const chat = new Chat();
    if (when === 'after') robbed(chat);
    chat.ok(ALICE, { type: 'set-email', who: 'bob', email });
    if (when === 'before') robbed(chat);
    chat.ok(ALICE, recover, { ...recover, code: code('again') });
    expect(statusOf(chat)).toMatchObject({ status: 'not linked', email });
  });

  test("a recovery revokes the admin role that came from the thief's group at the provider", () => {
    const chat = robbed(new Chat(), { inAdminGroup: true });
    expect(chat.state.isAdmin(keyFor(BOB))).toBe(true);
    chat.ok(ALICE, recover);
    expect(chat.state.isAdmin(keyFor(BOB))).toBe(false);
  });

  test('reporting the phone as stolen unlinks the identity and its email address, and notifies the admins', () => {
    const chat = robbed();
    expect(statusOf(chat)).toMatchObject({ status: 'linked', email: THIEF });
    chat.ok(BOB, report);
    chat.suspend('mallory');
    expect([chat.knock(BOB, ''), statusOf(chat)]).toMatchObject(['in', { status: 'not linked', email: '' }]);
    expect(toldAdmins(chat)).toMatch(/no longer checks them/);
  });

  test.each<[string, () => Chat]>([
    ['single sign-on is required', () => robbed(new Chat({ isRequired: true }))],
    ['the identity has made the member an admin', () => robbed(new Chat(), { inAdminGroup: true })],
    ['the identity was linked over 30 days ago', () => Object.assign(robbed(), { timeMs: THEFT_MS + 1 })],
  ])('reporting the phone as stolen keeps the identity linked if %s, and asks the admins to decide', (_, prepare) => {
    const chat = prepare();
    chat.ok(BOB, report);
    expect(toldAdmins(chat)).toMatch(/people recover bob/);
    chat.suspend('mallory');
    expect(chat.knock(BOB, '')).toBe('suspended');
  });
});

test('suspending a person revokes the join link with which they joined', () => {
  const chat = new Chat();
  const consent = code('consent');
  chat.ok(ALICE, { type: 'add-join-link', days: 7, uses: 9, rooms: [], code: code('team') });
  chat.open(MARIA, 'maria', { code: code('team') });
  chat.ok(MARIA, { type: 'invite', code: consent });
  chat.signIn('maria', MARIA, { consent });
  chat.suspend('maria');
  expect(chat.knock(PHONE, 'alias', { code: code('team') })).toBe('bad-code');
});
