import type { Command } from '../../../src/chat/api/commands';
import { Grants, MAX_GRANTS } from '../../../src/chat/features/credentials/grants';
import { markerOn } from '../../../src/chat/features/notifications/read-markers';
import { ownSettings } from '../../../src/chat/features/settings/settings';
import { allowsUrgent } from '../../../src/chat/rules/escalations';
import { SecurityNotices } from '../../../src/chat/rules/security-notices';
import { newPerson } from '../../../src/chat/state/people';
import { conversationKey } from '../../../src/chat/state/rooms';
import { DAY_MS } from '../../../src/chat/values/limits';
import { AUDIT_ROOM } from '../../../src/chat/values/names';
import { keyFor } from '../../support/people';
import { VERSION_0_5, VERSION_0_6 } from '../../support/releases';
import { runQuery } from './queries';
import { ALICE, BOB, code, id, say, verdicts, World } from './world';

const PHONE = id(1);
const role = (who: string, role: 'admin' | 'member'): Command => ({ type: 'role', who, role });
const RECOVER: Command = { type: 'recover', nick: 'bob', code: code('link') };
const REPORT = { type: 'remove-device', device: 'phone', stolen: true } as const;
const SIGN_OUT = { ...REPORT, stolen: false } as const;
const JOIN_LINK: Command = { type: 'add-join-link', days: 7, uses: 9, rooms: [], code: code('team') };
const bot = (nick: string): Command => ({ type: 'add-bot', nick, room: '', renew: false, code: code(nick) });

/**
 * A chat in which Bob's phone has just been stolen. Alice, Bob and Carl have been admins for 40 days. At that time, Bob's phone invited
 * Tina, and Alice invited Max and Nora.
 */
class Team extends World {
  private readonly devices = new Map([['alice', ALICE]]);

  constructor(version?: number) {
    super({ sessions: 99, sessionsPerPerson: 9, people: 99, textBytes: 1000 }, version);
    this.open(ALICE, 'alice');
    this.open(BOB, 'bob');
    this.governedBy(ALICE, { mode: 'closed' });
    this.does(BOB, { type: 'invite', code: code('phone') });
    this.open(PHONE, '', { code: code('phone'), device: 'phone' });
    this.devices.set('phone', PHONE).set('bob', BOB);
    for (const nick of ['carl', 'max', 'nora']) this.invites('alice', nick);
    this.as('alice', role('bob', 'admin'), role('carl', 'admin'));
    this.invites('phone', 'tina');
    this.timeMs += 40 * DAY_MS;
  }

  as(name: string, ...commands: readonly Command[]): void {
    const device = this.devices.get(name) as string;
    expect([this.knock(device, ''), ...verdicts(this.does(device, ...commands))]).toEqual([
      'in',
      ...commands.map(() => 'ok'),
    ]);
  }

  enters(name: string, secret = name): string {
    this.devices.set(name, id(0x100 + this.round));
    return this.knock(this.devices.get(name) as string, name, { code: code(secret) });
  }

  invites(name: string, nick: string): void {
    this.as(name, { type: 'invite-person', nick, code: code(nick) });
    this.enters(nick);
  }

  keyOf(nick: string): string {
    return this.state.personNamed(nick)?.key ?? '';
  }

  get suspended(): readonly string[] {
    return [...this.devices].flatMap(([name, one]) => (this.knock(one, '') === 'account-unconfirmed' ? name : []));
  }

  effect(since?: number) {
    return runQuery(this.state, keyFor(ALICE), 'recovery-effect', { nick: 'bob', since }) ?? [];
  }

  confirmsAll(name: string): void {
    const waiting = runQuery(this.state, keyFor(ALICE), 'waiting-accounts') ?? [];
    this.as(name, { type: 'confirm-accounts', ids: waiting.map((row) => row.id), on: true });
  }

  /** The last notice about Bob's account. Such notices go to his conversation with himself. */
  get noticeOfBob() {
    return this.history.findLast(({ room }) => room === conversationKey(keyFor(BOB), keyFor(BOB)))?.text;
  }

  get noticeOfAdmins() {
    return this.history.findLast(({ kind, nick }) => kind === 'message' && nick === '_synod')?.text;
  }
}

/** Theft scenarios: a description, what the thief does, and the devices that a recovery must suspend afterwards. */
const THEFTS: readonly (readonly [string, (team: Team) => void, readonly string[]])[] = [
  ['promotes a member', (team) => team.as('phone', role('max', 'admin')), ['max']],
  [
    'lets somebody in by a join link, who adds a bot',
    (team) => {
      team.as('phone', JOIN_LINK);
      team.enters('eve', 'team');
      team.as('eve', bot('robot'));
      team.enters('robot');
    },
    ['eve', 'robot'],
  ],
  [
    'promotes a member who has long had a bot',
    (team) => {
      team.as('max', bot('robot'));
      team.enters('robot');
      team.timeMs += 40 * DAY_MS;
      team.as('phone', role('max', 'admin'));
    },
    ['max', 'robot'],
  ],
  [
    'has a new admin promote a member, and then renames and removes that admin',
    (team) => {
      team.invites('phone', 'eve');
      team.as('phone', role('eve', 'admin'));
      team.as('eve', role('max', 'admin'), { type: 'nick', nick: 'ops' });
      team.as('max', { type: 'remove-person', who: 'ops', text: '' });
    },
    ['max'],
  ],
  [
    'has two members promote each other',
    (team) => {
      team.as('phone', role('max', 'admin'));
      team.as('max', role('nora', 'admin'));
      team.as('nora', role('max', 'member'), role('max', 'admin'));
    },
    ['max', 'nora'],
  ],
  [
    'has two accounts confirm each other',
    (team) => {
      team.as('phone', { type: 'invite', code: code('second') });
      team.enters('second');
      team.invites('second', 'eve');
      team.as('second', role('eve', 'admin'));
      team.as('eve', role('max', 'admin'));
      const keep = team.state.credentialsOf(team.state.personNamed('max')?.key ?? '').map((row) => row.id);
      team.as('phone', { ...REPORT, device: 'laptop 2', keep });
      team.confirmsAll('max');
    },
    ['max', 'eve'],
  ],
  [
    'confirms an account that was suspended long ago',
    (team) => {
      team.invites('max', 'eve');
      team.as('alice', { type: 'recover', nick: 'max', code: code('unused') });
      team.timeMs += 40 * DAY_MS;
      team.confirmsAll('phone');
    },
    ['eve'],
  ],
  [
    'demotes and promotes honest admins, to have them suspended',
    (team) =>
      team.as('phone', role('carl', 'admin'), role('carl', 'member'), role('carl', 'admin'), role('alice', 'admin')),
    [],
  ],
  ['gives members the role that they have', (team) => team.as('phone', role('max', 'member')), []],
  [
    'promotes somebody whom an honest admin has demoted',
    (team) => {
      team.as('alice', role('carl', 'member'));
      team.as('phone', role('carl', 'admin'));
    },
    ['carl'],
  ],
  [
    'changes a role more often than is recorded',
    (team) => {
      team.as('phone', role('max', 'admin'));
      team.as('max', role('nora', 'admin'));
      for (let turn = 0; turn < MAX_GRANTS; turn += 1) team.as('nora', role('max', 'member'), role('max', 'admin'));
      expect(team.state.table(Grants).count('person', team.state.personNamed('max')?.key ?? '')).toBe(MAX_GRANTS);
    },
    ['max', 'nora'],
  ],
];

describe.each(THEFTS)('after a thief %s,', (_, steal, expected) => {
  test("recovering the victim's account suspends only the accounts involved in the theft, and one command lifts the suspensions", () => {
    const team = new Team();
    steal(team);
    team.as('alice', RECOVER);
    expect(team.suspended).toEqual(expected);
    team.confirmsAll('alice');
    expect(team.suspended).toEqual([]);
  });

  test('reporting the device as stolen suspends only the accounts involved in the theft', () => {
    const team = new Team();
    const since = team.timeMs;
    steal(team);
    team.as('bob', { ...REPORT, since });
    expect(team.suspended).toEqual(expected);
  });
});

describe("after a thief has recovered a second admin's account and used its recovery link,", () => {
  function takenOver(): Team {
    const team = new Team();
    team.as('phone', { type: 'recover', nick: 'carl', code: code('taken') });
    team.enters('taken');
    team.as('taken', { type: 'invite', code: code('second') });
    team.knock(id(2), '', { code: code('second') });
    return team;
  }

  test.each<[string, Command]>([
    ['alice', RECOVER],
    ['bob', REPORT],
  ])(
    'the second account is signed out when the theft is handled (by %s), so that lifting its suspension cannot give it back to the thief',
    (who, command) => {
      const team = takenOver();
      team.as('taken', {
        type: 'remove-device',
        device: team.state.credentialsOf(team.keyOf('carl'))[0]?.name ?? '',
        stolen: false,
      });
      team.as(who, command);
      expect(team.noticeOfAdmins).toContain('/people recover carl');
      team.confirmsAll('alice');
      expect(team.knock(id(2), '')).toBe('device-removed');
      expect(team.effect()).toMatchObject([{ name: 'carl', status: 'recovered' }]);
    },
  );

  test('the second account is only suspended, not signed out, if an honest admin has since recovered it again', () => {
    const team = takenOver();
    team.as('phone', role('carl', 'member'));
    team.as(
      'alice',
      { type: 'recover', nick: 'carl', code: code('honest') },
      role('carl', 'admin'),
      role('carl', 'member'),
    );
    team.enters('honest');
    team.as('phone', role('carl', 'admin'));
    team.as('alice', RECOVER);
    expect(team.suspended).toEqual(['honest']);
  });
});

describe('recovering the account of an admin whose device was stolen', () => {
  test("revokes a bot of the victim that the thief's account has taken over, even if that account has no device left", () => {
    const team = new Team();
    team.as('phone', bot('robot'));
    team.enters('robot');
    team.invites('phone', 'eve');
    team.as('phone', role('eve', 'admin'));
    team.as('eve', { type: 'take-over-bot', nick: 'robot' });
    for (const row of team.state.credentialsOf(team.keyOf('eve'))) team.state.revoke(row);
    team.as('alice', RECOVER);
    expect(team.state.credentialsOf(team.keyOf('robot'))).toEqual([]);
  });

  test('spares the webhook of a member whom the thief has only promoted, because it may carry alerts', () => {
    const team = new Team();
    team.as(
      'max',
      { type: 'join', room: 'ops' },
      { type: 'add-webhook', nick: 'hook', room: 'ops', renew: false, code: code('hook') },
    );
    team.enters('hook');
    team.invites('phone', 'eve');
    team.as(
      'eve',
      { type: 'join', room: 'toys' },
      { type: 'add-webhook', nick: 'toy', room: 'toys', renew: false, code: code('toy') },
    );
    team.enters('toy');
    team.as('phone', role('max', 'admin'), role('eve', 'admin'));
    team.as('alice', RECOVER);
    expect(team.suspended).toEqual(['max', 'eve', 'toy']);
  });

  test('tells the victim and the admins which kinds of changes a recovery does not undo, even if no suspicious account was found', () => {
    const team = new Team();
    team.as('alice', RECOVER);
    expect(team.history.map(({ text }) => text)).toEqual(
      expect.arrayContaining([
        expect.stringMatching(/still in your rooms and groups/),
        expect.stringMatching(/webhooks.*not undone/),
      ]),
    );
  });

  test("tells the admins which of a member's groups and webhooks to check, and nothing if the member has none", () => {
    const team = new Team();
    const recovering = (nick: string) => {
      const { events } = team.does(ALICE, { type: 'recover', nick, code: code(`link of ${nick}`) });
      return events.map(({ text }) => text).find((text) => text.includes('not undone'));
    };
    team.as('max', { type: 'join', room: 'ops' });
    team.as('max', { type: 'add-webhook', nick: 'hook', room: 'ops', renew: false, code: code('hook') });
    team.as('alice', { type: 'set-group', group: 'oncall', nicks: ['nora'] });
    team.as('alice', { type: 'set-group-managers', group: 'oncall', nicks: ['max'] });
    expect(recovering('max')).toMatch(/@oncall.*\/groups.*\/coverage.*hook.*\/webhook/);
    expect(recovering('tina')).toBeUndefined();
    expect(recovering('bob')).toMatch(/audit room.*\/groups.*\/coverage.*guests/);
  });

  test('lists the affected accounts both in the preview and afterwards, and names the command that lifts their suspension', () => {
    const team = new Team();
    team.as('phone', role('max', 'admin'));
    team.as('max', JOIN_LINK);
    expect(team.effect()).toMatchObject([{ name: 'max', role: 'admin', status: 'affected', made: ['join link'] }]);
    team.as('alice', RECOVER);
    const [row] = team.effect();
    expect(row).toMatchObject({ name: 'max', status: 'suspended' });
    expect(team.noticeOfAdmins).toMatch(new RegExp(`suspended: max \\(admin\\)\\..* /people confirm ${row?.id}$`));
    expect(team.enters('eve', 'team')).not.toBe('in');
  });

  test('can be previewed only by admins', () => {
    expect(runQuery(new Team().state, keyFor(id(99)), 'recovery-effect', { nick: 'bob' })).toBeUndefined();
  });

  test.each([
    ['before the team came', 0, ['max', 'tina']],
    ['after the promotion', 41 * DAY_MS, []],
  ])(
    'with a theft time %s suspends the accounts that the stolen device invited or promoted since then',
    (_, since, expected) => {
      const team = new Team();
      team.as('phone', role('max', 'admin'));
      team.timeMs += 2 * DAY_MS;
      team.as('alice', { type: 'recover-since', nick: 'bob', code: code('link'), since });
      expect(team.suspended).toEqual(expected);
    },
  );

  test("is refused if the given theft time is in the future, because such a typing error would leave the thief's accounts active", () => {
    const team = new Team();
    team.knock(ALICE, '');
    const command = { ...RECOVER, type: 'recover-since', since: team.timeMs + DAY_MS } as Command;
    expect(verdicts(team.does(ALICE, command))).not.toEqual(['ok']);
  });

  test('spares the newly promoted admin who performs the recovery, including their other devices and their invitees', () => {
    const team = new Team();
    team.invites('phone', 'dora');
    team.as('phone', role('dora', 'admin'));
    team.as('dora', { type: 'invite', code: code('tablet') });
    team.enters('tablet');
    team.invites('dora', 'finn');
    team.as('tablet', RECOVER);
    expect(team.suspended).toEqual([]);
  });

  test("suspends the thief but not the victim's earlier invitees, even if the thief has demoted the victim", () => {
    const team = new Team();
    team.as('phone', role('max', 'admin'));
    team.as('max', role('bob', 'member'));
    team.as('bob', { ...REPORT, since: team.timeMs });
    expect([team.suspended, team.noticeOfAdmins]).toEqual([[], expect.stringContaining('/people recover bob')]);
    team.as('alice', RECOVER);
    expect(team.suspended).toEqual(['max']);
  });

  test("suspends the thief but not the victim's earlier invitees, even if the thief has removed the victim", () => {
    const team = new Team();
    team.as('phone', role('max', 'admin'));
    team.as('max', { type: 'remove-person', who: 'bob', text: '' });
    team.as('alice', RECOVER);
    expect(team.suspended).toEqual(['max']);
  });

  test.each([
    ['the thief', 'max', 'device-removed'],
    ['an honest admin', 'alice', 'in'],
  ])(
    "revokes the token of the victim's bot if the thief has taken the bot over, but not if an honest admin has (new owner: %s)",
    (_, owner, outcome) => {
      const team = new Team();
      team.as('phone', role('max', 'admin'), bot('robot'));
      team.open(id(2), '', { code: code('robot') });
      team.as(owner, { type: 'take-over-bot', nick: 'robot' });
      team.as('alice', RECOVER);
      expect(team.knock(id(2), '')).toBe(outcome);
    },
  );

  test('revokes the invitation of somebody whom the thief promoted before they joined', () => {
    const team = new Team();
    team.as('alice', { type: 'invite-person', nick: 'eve', code: code('eve') });
    team.as('phone', role('eve', 'admin'));
    team.as('alice', RECOVER);
    expect(team.enters('eve')).toBe('bad-code');
  });

  test("suspends a removed person whom the thief has restored, even if they then signed in without the thief's link", () => {
    const team = new Team();
    team.as('alice', { type: 'remove-person', who: 'max', text: '' });
    team.as('phone', { type: 'recover', nick: 'max', code: code('unused') });
    // Adds a device to the restored account directly, as single sign-on would. Nothing connects this device to the thief's recovery link.
    team.state.addCredential({ kind: 'device', owner: team.state.personNamed('max')?.key ?? '', key: keyFor(id(2)) });
    team.as('alice', RECOVER);
    expect(team.knock(id(2), '')).toBe('account-unconfirmed');
  });

  test('demotes an unclaimed imported account that the thief has promoted', () => {
    const team = new Team();
    team.state.addPerson(newPerson(keyFor(id(99)), 'ken'));
    team.as('phone', role('ken', 'admin'));
    team.as('alice', RECOVER);
    expect(team.state.personNamed('ken')?.role).toBe('member');
  });

  test('for a second time does not suspend an account again if an honest admin has lifted its suspension meanwhile', () => {
    const team = new Team();
    team.as('phone', role('max', 'admin'));
    team.as('alice', RECOVER);
    team.confirmsAll('alice');
    team.as('alice', { ...RECOVER, code: code('again') });
    expect(team.suspended).toEqual([]);
  });

  test("with a server's key suspends the thief's accounts too", () => {
    const team = new Team();
    team.as('phone', role('max', 'admin'));
    const audited = team.state.roomsByKey.get(AUDIT_ROOM)?.messages ?? 0;
    team.apply({ type: 'rescue', rescue: { nick: 'bob', code: code('link') }, audited });
    expect(team.suspended).toEqual(['max']);
  });

  test("with a server's key gives a working link, even if the thief has removed and restored the victim before", () => {
    const team = new Team();
    team.as('phone', role('max', 'admin'));
    team.as('max', { type: 'remove-person', who: 'bob', text: '' }, RECOVER);
    const audited = team.state.roomsByKey.get(AUDIT_ROOM)?.messages ?? 0;
    team.apply({ type: 'rescue', rescue: { nick: 'bob', code: code('rescue') }, audited });
    expect(team.knock(id(0x999), '', { code: code('rescue') })).toBe('in');
    expect(team.suspended).toEqual(['max']);
  });

  test('reports only the number of suspended accounts if they are too many to list in the suggested command', () => {
    const team = new Team();
    for (let number = 0; number < 21; number += 1) team.invites('phone', `newcomer${number}`);
    team.as('alice', RECOVER);
    expect(team.noticeOfAdmins).toMatch(/21 accounts are suspended\. .*\/people waiting\.$/);
  });
});

test("recovering a member's account suspends their invitees, however long ago they joined", () => {
  const team = new Team();
  team.invites('max', 'eve');
  team.timeMs += 40 * DAY_MS;
  team.as('alice', { ...RECOVER, nick: 'max' });
  expect(team.suspended).toEqual(['eve']);
});

describe('after a theft that happened while the cluster still ran the protocol of 0.5.0,', () => {
  function robbed(): Team {
    const team = new Team(VERSION_0_5);
    team.invites('phone', 'eve');
    team.as('phone', role('eve', 'admin'), role('max', 'admin'));
    return team;
  }
  const statuses = (team: Team) => team.effect().map(({ name, status }) => `${name} ${status}`);

  test('a recovery before the upgrade suspends nobody', () => {
    const team = robbed();
    team.as('alice', RECOVER);
    expect(team.suspended).toEqual([]);
  });

  test("a recovery after the upgrade suspends the thief's invitee, and for 30 days lists the admins who may have been promoted by the thief", () => {
    const team = robbed();
    team.apply({ type: 'version', version: VERSION_0_6 });
    team.as('alice', RECOVER);
    expect(statuses(team)).toEqual(['eve suspended', 'carl unknown', 'max unknown']);
    expect(team.noticeOfAdmins).toMatch(/admins: carl, max.*audit room/);
    team.sweep(31 * DAY_MS);
    expect(statuses(team)).toEqual([]);
  });

  test('a recovery after a backup was restored into this version also lists the admins who may have been promoted by the thief', () => {
    const team = robbed();
    team.state.logId = '';
    team.apply({ type: 'log-id', id: id(0xeee), version: VERSION_0_6 });
    team.as('alice', RECOVER);
    expect(statuses(team)).toEqual(['eve suspended', 'carl unknown', 'max unknown']);
  });
});

describe('a device that signs out', () => {
  const hasUnreadNotice = ({ state }: Team) => {
    const room = conversationKey(keyFor(BOB), keyFor(BOB));
    const read = markerOn(state, { person: keyFor(BOB), device: keyFor(BOB) }, room) ?? 0;
    return read < (state.roomsByKey.get(room)?.messages ?? 0);
  };

  test.each<[string, Command]>([
    ['join link', JOIN_LINK],
    ['invitation for eve', { type: 'invite-person', nick: 'eve', code: code('eve') }],
    ['token of the bot robot', bot('robot')],
    ['account of max', role('max', 'admin')],
  ])(
    "after it has granted somebody access (%s) causes a security notice on the owner's other devices",
    (label, command) => {
      const team = new Team();
      team.as('phone', command, { ...SIGN_OUT, since: team.timeMs + DAY_MS });
      expect([team.noticeOfBob, hasUnreadNotice(team)]).toEqual([expect.stringContaining(label), true]);
    },
  );

  test('cannot thereby dismiss the security notice about a data export that the device has made', () => {
    const team = new Team();
    team.as('phone', { type: 'export-person', who: 'bob' }, JOIN_LINK, SIGN_OUT);
    const kinds = team.state
      .table(SecurityNotices)
      .rows()
      .flatMap(({ action }) => action?.kind ?? []);
    expect(kinds).toEqual(['export', 'sign-out']);
  });

  test('causes no security notice about people whom it invited long ago', () => {
    const team = new Team();
    team.as('phone', SIGN_OUT);
    expect(hasUnreadNotice(team)).toBe(false);
  });

  test('stays in the list of removed devices even if its only action was to promote somebody', () => {
    const team = new Team();
    team.as('bob', { type: 'invite', code: code('tablet') });
    team.enters('tablet');
    team.as('tablet', role('max', 'admin'), { ...SIGN_OUT, device: 'laptop 2' });
    expect(runQuery(team.state, keyFor(BOB), 'devices', { removed: true })).toMatchObject([{ name: 'laptop 2' }]);
  });
});

test.each([
  [VERSION_0_6, true],
  [VERSION_0_5, false],
])(
  'an account recovery resets, and reports, the settings that suppress pages only from 0.6.0 on (protocol version %i, reset: %s)',
  (version, isReset) => {
    const team = new Team(version);
    team.as(
      'phone',
      { type: 'join', room: 'ops' },
      { type: 'join', room: 'news' },
      say('@alice', 'hello'),
      { type: 'level', room: 'ops', level: 'muted' },
      { type: 'level', room: '@alice', level: 'mentions' },
      { type: 'level', room: 'news', level: 'all' },
      { type: 'allow-urgent', on: false },
      { type: 'pause', minutes: 600 },
      { type: 'quiet-hours', from: '00:00', to: '23:59', timeZone: 'UTC' },
      { type: 'ignore', nick: 'alice', on: true },
      { type: 'keyword', text: 'disk', on: true },
    );
    const settingsOf = ({ state }: Team) => ({
      ...ownSettings(state, keyFor(BOB)),
      levels: state.personNamed('bob')?.levels,
      urgent: allowsUrgent(state, keyFor(BOB)),
    });
    const before = settingsOf(team);
    team.as('alice', RECOVER);
    const reset = { pausedUntil: 0, quietHours: undefined, ignored: [], urgent: true };
    const levels = [{ room: 'news', level: 'all' }];
    expect(settingsOf(team)).toEqual(isReset ? { ...before, ...reset, levels } : before);
    const names = /urgent messages.*pause.*00:00 to 23:59.*1 ignored account.*2 rooms/;
    expect(names.test(team.noticeOfBob ?? '')).toBe(isReset);
  },
);
