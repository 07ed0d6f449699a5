/** A member gains nothing by making bots, and little by inviting themselves. A removal frees what they have taken. */

import { idOfSecret } from '../../src/chat/attachments';
import { BOTS_FACTOR, invitationsLeft, OwnBudgets } from '../../src/chat/budgets';
import type { Command } from '../../src/chat/commands';
import { MAX_KEYS_OF_PERSON, MAX_USED_KEYS, UsedKeys } from '../../src/chat/exactly-once';
import { Locks, MAX_CLAIMS, MAX_LOCKS } from '../../src/chat/features/locks';
import { MARKERS_PER_ROW, ReadMarkers } from '../../src/chat/features/read-markers';
import { Files, MIN_BYTES } from '../../src/chat/features/uploads';
import { type ChatLimits, FIRST_LIMITS } from '../../src/chat/limits';
import type { Person } from '../../src/chat/people';
import { brokenPromises } from './promises';
import { ALICE, audited, code, id, restored, say, told, verdicts, World } from './world';

/** Alice is the admin, and Calm and Mal are members. All accounts are in the lobby, and are called by their nicks. */
class Team {
  readonly world: World;
  private readonly sessions = new Map([['alice', ALICE]]);
  private made = 0;

  constructor(limits: Partial<ChatLimits> = {}) {
    this.world = new World({ ...FIRST_LIMITS, ...limits }).governedBy(ALICE);
    this.world.open(ALICE, 'alice');
    this.world.join(ALICE, 'lobby');
    for (const nick of ['calm', 'mal']) this.invite('alice', nick);
  }

  does(nick: string, ...commands: readonly Command[]) {
    return this.world.does(this.sessions.get(nick) as string, ...commands);
  }

  /** @returns `ok`, or the code of the refusal */
  tries(nick: string, command: Command): string {
    return verdicts(this.does(nick, command))[0] as string;
  }

  invite(inviter: string, nick: string): string {
    const verdict = this.letIn(inviter, { type: 'invite-person', nick, code: code(nick) });
    if (verdict === 'ok') this.does(nick, { type: 'join', room: 'lobby' });
    return verdict;
  }

  addBot(owner: string, nick: string, type: 'add-bot' | 'add-webhook' = 'add-bot'): string {
    return this.letIn(owner, { type, nick, room: 'lobby', renew: false, code: code(nick) });
  }

  /** Opens one more session of a bot. @returns `in`, or the code of the refusal */
  knock(nick: string): string {
    const [device] = [...this.person(nick).devices.map(({ key }) => key), ...this.person(nick).revoked];
    return this.world.knock(this.newId(), '', { key: device as string });
  }

  person(nick: string): Person {
    const { people, nicks } = this.world.state;
    return people.get(nicks.holderOf(nick) ?? '') as Person;
  }

  /** Repeats a command until it is refused. @returns how often it was carried out */
  takesAll(nick: string, commandOf: (name: string) => Command): number {
    let count = 0;
    while (this.tries(nick, commandOf(this.newName())) === 'ok') count += 1;
    return count;
  }

  /** Without letters and digits that look alike. */
  newName(): string {
    this.made += 1;
    return `x${this.made}`.replace(/\d/g, (digit) => 'abcdefghjk'[Number(digit)] as string);
  }

  /** Mal invites so many, and each of them makes a bot. @returns all these accounts */
  growTree(invitees: number): readonly string[] {
    return Array.from({ length: invitees }, () => {
      const [nick, bot] = [this.newName(), this.newName()];
      expect([this.invite('mal', nick), this.addBot(nick, bot)]).toEqual(['ok', 'ok']);
      return [nick, bot];
    }).flat();
  }

  /** Fills the table of idempotency keys directly, as so many commands would take long. */
  hasKeys(nick: string, count: number): void {
    const { key: person } = this.person(nick);
    for (let at = 0; at < count; at += 1)
      this.world.state
        .table(UsedKeys)
        .add({ person, owner: person, key: hash(at), request: hash(0), position: 1, until: 1e9 }, undefined);
  }

  private letIn(by: string, command: Command & { readonly nick: string }): string {
    const verdict = this.tries(by, command);
    if (verdict !== 'ok') return verdict;
    const session = this.newId();
    this.sessions.set(command.nick, session);
    this.world.open(session, '', { code: code(command.nick) });
    return verdict;
  }

  private newId(): string {
    this.made += 1;
    return id(0x1000 + this.made);
  }
}

const hash = (number: number) => number.toString(16).padStart(32, '0');
const upload = (name: string): Command => ({ type: 'upload', secret: code(name), room: '', bytes: 1, previewBytes: 0 });
const found = (room: string): Command => ({ type: 'join', room });
const lock = (name: string): Command => ({ type: 'lock', name, claim: '', room: '', text: '', leaseMs: 0, wait: true });
const direct = (nick: string): Command => ({ type: 'direct', nick, text: 'hi', kind: 'message' });
const keyed = (number: number): Command => ({
  type: 'once',
  key: hash(number),
  request: hash(0),
  keepMs: 60_000,
  command: { type: 'say', room: 'lobby', text: 'once', kind: 'message' },
});
const remove = (who: string): Command => ({ type: 'remove-person', who, text: '' });
const removeTree = (who: string, confirmed = true): Command => ({
  type: 'remove-with-invitees',
  who,
  text: '',
  confirmed,
});
const FILES = { fileQuotaPerPerson: 100 * MIN_BYTES, fileQuota: 1000 * MIN_BYTES };

describe('a bot', () => {
  test("uses its owner's quota of files, also after it is removed, until an admin gives it a budget of its own", () => {
    const team = new Team(FILES);
    for (const nick of ['robot', 'other']) team.addBot('mal', nick);
    team.does('other', upload('a'));
    team.world.apply({
      type: 'chunk',
      file: idOfSecret(code('a')),
      number: team.world.state.lastNumber,
      index: 1,
      bytes: Uint8Array.of(1),
    });
    team.does('other', { type: 'share', room: 'lobby', file: idOfSecret(code('a')), name: 'a', text: '' });
    team.does('mal', { type: 'remove-bot', nick: 'other' });
    expect(['robot', 'mal'].map((nick) => team.takesAll(nick, upload))).toEqual([99, 0]);
    const budget: Command = { type: 'set-bot-budget', nick: 'robot', own: true };
    expect(['mal', 'alice'].map((nick) => team.tries(nick, budget))).toEqual(['missing-role', 'ok']);
    expect(['robot', 'mal'].map((nick) => team.takesAll(nick, upload))).toEqual([1, 99]);
    expect(restored(team.world.state).table(OwnBudgets).rows()).toEqual([{ key: team.person('robot').key }]);
  });

  test("begins conversations from its owner's share", () => {
    const team = new Team({ foundedPerPerson: 2 });
    team.addBot('mal', 'robot');
    team.does('mal', found('own'));
    expect(verdicts(team.does('robot', direct('calm'), direct('alice')))).toEqual(['ok', 'too-many-rooms']);
  });

  test('shares its sessions with the other bots of its owner, and cannot lock the owner out', () => {
    const team = new Team({ sessionsPerPerson: 2 });
    for (const nick of ['robot', 'other']) team.addBot('mal', nick);
    expect(['robot', 'mal'].map((nick) => team.knock(nick))).toEqual(['too-many-sessions', 'in']);
  });

  test('shares a number of memberships with the other bots of its owner', () => {
    const team = new Team({ roomsPerPerson: 1 });
    expect(['ba', 'bb', 'bc', 'bd', 'be'].map((nick) => team.addBot('mal', nick)).slice(3)).toEqual([
      'ok',
      'too-many-rooms',
    ]);
  });

  test('loses no read marker to a full table, and neither does anybody else', () => {
    const team = new Team();
    const { state } = team.world;
    for (const nick of ['robot', 'other']) team.addBot('mal', nick);
    team.does('alice', say('lobby', 'hello'));
    const has = (nick: string, count: number) => {
      for (let at = 0; at < count; at += 1)
        state.table(ReadMarkers).advance(team.person(nick).key, { room: `${at}`, index: 1 });
    };
    has('calm', 1);
    has('robot', 1);
    has('other', BOTS_FACTOR * MARKERS_PER_ROW);
    for (let at = 0; at < 200_000; at += 1) state.table(ReadMarkers).advance(`${at}`, { room: 'lobby', index: 1 });
    for (const nick of ['robot', 'mal']) team.does(nick, { type: 'read', room: 'lobby', index: 1 });
    expect(
      ['calm', 'robot'].map((nick) =>
        state
          .table(ReadMarkers)
          .of(team.person(nick).key)
          .map(({ room }) => room),
      ),
    ).toEqual([['0'], ['0', 'lobby']]);
  });

  test('with a budget of its own still loses its locks when all of its owner are released', () => {
    const team = new Team();
    team.addBot('mal', 'robot');
    team.does('alice', { type: 'set-bot-budget', nick: 'robot', own: true });
    team.does('robot', lock('staging'));
    expect(team.tries('alice', { type: 'unlock', name: '*', claim: '', nick: 'mal' })).toBe('ok');
  });

  test('whose token has ended with its owner cannot be taken over, as that owner knows the token', () => {
    const team = new Team();
    team.addBot('mal', 'robot');
    team.does('alice', remove('mal'));
    expect(team.tries('alice', { type: 'take-over-bot', nick: 'robot' })).toBe('no-such-device');
  });

  test('that an admin has taken over stops using their quota when it is removed', () => {
    const team = new Team({ foundedPerPerson: 2 });
    team.addBot('mal', 'robot');
    team.does('robot', direct('calm'), direct('mal'));
    team.does('alice', { type: 'take-over-bot', nick: 'robot' });
    expect(team.tries('alice', found('first'))).toBe('too-many-rooms');
    team.does('alice', { type: 'remove-bot', nick: 'robot' });
    expect(team.tries('alice', found('second'))).toBe('ok');
  });

  test('with a budget of its own keeps its usage apart when it is removed, until its owner adds it again', () => {
    const team = new Team({ foundedPerPerson: 2 });
    team.addBot('mal', 'robot');
    team.does('alice', { type: 'set-bot-budget', nick: 'robot', own: true });
    team.does('robot', direct('calm'), direct('alice'));
    team.does('mal', { type: 'remove-bot', nick: 'robot' });
    expect(team.tries('mal', found('first'))).toBe('ok');
    team.does('mal', { type: 'add-bot', nick: 'robot', room: '', renew: false, code: code('again') });
    expect(team.tries('mal', found('second'))).toBe('too-many-rooms');
  });

  test('that is removed makes room for another, but not without end', () => {
    const team = new Team({ invitedPerPerson: 1 });
    const results = ['ba', 'bb', 'bc', 'bd', 'be'].map((nick) => {
      const verdict = team.addBot('mal', nick);
      team.does('mal', { type: 'remove-bot', nick });
      return verdict;
    });
    expect(results).toEqual(['ok', 'ok', 'ok', 'ok', 'too-many-people']);
  });
});

describe('an idempotency key', () => {
  const isRemembered = (team: Team, nick: string, number: number) => team.does(nick, keyed(number)).events.length === 0;

  test('beyond the share replaces the oldest one of the account of that budget which has the most', () => {
    const team = new Team();
    team.addBot('mal', 'robot');
    team.hasKeys('calm', 1);
    team.hasKeys('mal', 1);
    team.hasKeys('robot', MAX_KEYS_OF_PERSON - 1);
    expect(team.tries('mal', keyed(1e6))).toBe('ok');
    expect([isRemembered(team, 'calm', 0), isRemembered(team, 'mal', 0), isRemembered(team, 'robot', 1)]).toEqual([
      true,
      true,
      true,
    ]);
    expect([isRemembered(team, 'robot', 0), team.world.state.table(UsedKeys).size]).toEqual([
      false,
      MAX_KEYS_OF_PERSON + 1,
    ]);
  });

  test('is refused when the table is full, and nobody loses one', () => {
    const team = new Team();
    team.hasKeys('calm', 101);
    team.hasKeys('mal', MAX_USED_KEYS - 101);
    const { events, outcomes } = team.does('calm', keyed(1e6));
    expect([events, outcomes[0]?.refusal?.code, isRemembered(team, 'calm', 0)]).toEqual([[], 'too-many-keys', true]);
    team.does('alice', remove('mal'));
    expect(team.tries('calm', keyed(1e6))).toBe('ok');
  });

  test('is refused to an invitation tree that has half of the table', () => {
    const team = new Team();
    for (const nick of team.growTree(5)) team.hasKeys(nick, MAX_KEYS_OF_PERSON / 2);
    team.hasKeys('mal', 1000);
    expect(['mal', 'calm'].map((nick) => team.tries(nick, keyed(1e6)))).toEqual(['too-many-keys', 'ok']);
  });
});

describe('an invitation tree', () => {
  test.each([
    ['files', FILES, upload, 100, 1000],
    ['rooms', { rooms: 1000, foundedPerPerson: 100 }, found, 100, 1000],
    ['locks', {}, lock, MAX_CLAIMS, MAX_LOCKS],
  ] as const)(
    'leaves %s for everybody else, and some for each of its own people',
    (_, limits, commandOf, share, capacity) => {
      const team = new Team(limits);
      team.invite('mal', 'honest');
      const taken = ['mal', ...team.growTree(12)].reduce((sum, nick) => sum + team.takesAll(nick, commandOf), 0);
      expect([taken > 0.45 * capacity, taken < 0.6 * capacity]).toEqual([true, true]);
      expect([team.takesAll('calm', commandOf), team.takesAll('honest', commandOf) > 0]).toEqual([share, true]);
    },
  );

  test('leaves sessions for everybody else', () => {
    const team = new Team({ sessions: 100, sessionsPerPerson: 30 });
    for (const nick of team.growTree(4)) for (let verdict = 'in'; verdict === 'in'; ) verdict = team.knock(nick);
    expect([team.world.state.sessions.size < 60, team.knock('calm')]).toEqual([true, 'in']);
  });

  test('has no more people than one member may invite, and no branch can use up the invitations', () => {
    const team = new Team({ invitedPerPerson: 20 });
    team.invite('mal', 'branch');
    const branch = ['branch'];
    for (const inviter of branch)
      for (let nick = team.newName(); team.invite(inviter, nick) === 'ok'; nick = team.newName()) branch.push(nick);
    expect([branch.length, invitationsLeft(team.world.state, team.person('mal').key)]).toEqual([10, 10]);
    expect(team.takesAll('mal', (nick) => ({ type: 'invite-person', nick, code: code(nick) }))).toBe(10);
    team.does('alice', remove(branch.at(-1) as string));
    expect(['one', 'two'].map((nick) => team.invite('mal', nick))).toEqual(['ok', 'too-many-people']);
  });

  test('does not form out of the invitees of an admin who steps down', () => {
    const team = new Team({ invitedPerPerson: 2 });
    team.does('alice', { type: 'role', who: 'calm', role: 'admin' }, { type: 'role', who: 'alice', role: 'member' });
    expect([team.invite('mal', 'one'), team.invite('mal', 'two'), team.invite('alice', 'three')]).toEqual([
      'ok',
      'ok',
      'ok',
    ]);
  });

  test('is removed as a whole after a confirmation, except for admins and their invitees', () => {
    const team = new Team(FILES);
    for (const [inviter, nick] of [
      ['mal', 'ivy'],
      ['ivy', 'joe'],
      ['mal', 'boss'],
      ['boss', 'kim'],
    ] as const)
      team.invite(inviter, nick);
    team.does('joe', { type: 'invite-person', nick: 'unused', code: code('unused') });
    team.addBot('mal', 'pager', 'add-webhook');
    team.addBot('joe', 'robot');
    team.does('robot', upload('a'), lock('staging'), keyed(1));
    team.does('alice', { type: 'role', who: 'boss', role: 'admin' }, remove('ivy'));
    expect(team.does('alice', removeTree('mal', false)).outcomes[0]?.refusal).toEqual({
      code: 'needs-confirmation',
      message: 'this would remove mal with 2 invitees, 1 bot and 1 webhook: joe, unused, pager, robot',
    });
    expect(told(team.does('alice', removeTree('mal'))).filter((one) => one.startsWith('notice'))).toHaveLength(1);
    const { state } = team.world;
    expect(state.roomsByKey.get('lobby')?.members.map((key) => state.nickOf(key))).toEqual([
      'alice',
      'calm',
      'boss',
      'kim',
    ]);
    expect([...state.people.values()].filter((one) => one.state === 'removed').map(({ nick }) => nick)).toEqual([
      'mal',
      'ivy',
      'joe',
      'pager',
      'robot',
    ]);
    expect([
      state.table(Files).used,
      state.table(Locks).byName.size,
      state.table(UsedKeys).size,
      brokenPromises(state),
    ]).toEqual([0, 0, 0, []]);
    expect(audited(team.world).at(-1)).toBe('alice removed mal with 2 invitees, 1 bot and 1 webhook');
    team.does('alice', { type: 'recover', nick: 'joe', code: code('back') });
    expect([...team.person('joe').rooms.keys()]).toEqual(['lobby']);
  });
});

test('a removal frees the uploads, locks and idempotency keys of the person and of their bots', () => {
  const team = new Team(FILES);
  team.addBot('mal', 'robot');
  for (const nick of ['mal', 'robot', 'calm']) team.does(nick, upload(nick), lock(nick), keyed(1));
  team.does('alice', remove('mal'));
  const { state } = team.world;
  const [files, locks, usedKeys] = [state.table(Files), state.table(Locks), state.table(UsedKeys)];
  expect([files.used, [...locks.byName.keys()], usedKeys.size]).toEqual([MIN_BYTES, ['calm'], 1]);
});

describe('a webhook', () => {
  function withPager(): Team {
    const team = new Team();
    team.addBot('mal', 'pager', 'add-webhook');
    return team;
  }
  const takeOver: Command = { type: 'take-over-bot', nick: 'pager' };
  const noticesOf = (done: ReturnType<Team['does']>) => told(done).filter((one) => one.startsWith('notice lobby'));

  test.each<[string, Command]>([
    ['its owner, mal, was removed. An admin can restore it with /webhook renew pager', remove('mal')],
    ['its owner, mal, was removed. An admin', { type: 'erase-person', who: 'mal', confirmed: true }],
    ['its owner, mal, had their account recovered. An admin', { type: 'recover', nick: 'mal', code: code('new') }],
    ['alice removed it', { type: 'remove-bot', nick: 'pager' }],
    [
      'alice renewed it, and its sender needs the new URL',
      { type: 'add-webhook', nick: 'pager', room: '', renew: true, code: code('new') },
    ],
    ['alice muted mal', { type: 'mute', who: 'mal', on: true, text: '' }],
    ['alice has changed who may post here', { type: 'silence', room: 'lobby', who: 'mal', on: true }],
    [
      'alice has changed who may post here',
      { type: 'set-room-option', room: 'lobby', option: 'announcements', on: true },
    ],
  ])('that stops says so in its room: %s', (why, command) => {
    expect(noticesOf(withPager().does('alice', command))).toEqual([
      expect.stringContaining(`The webhook pager has stopped working: ${why}`),
    ]);
  });

  test('that could post in an announcements room only because its owner was an admin says that it has stopped', () => {
    const team = withPager();
    team.does('alice', { type: 'role', who: 'mal', role: 'admin' });
    team.does('alice', { type: 'set-room-option', room: 'lobby', option: 'announcements', on: true });
    expect(noticesOf(team.does('alice', { type: 'role', who: 'mal', role: 'member' }))).toEqual([
      expect.stringContaining('The webhook pager has stopped working: its owner, mal, is no longer an admin'),
    ]);
  });

  test('that is removed with its owner is announced only where somebody is left to read it', () => {
    const team = withPager();
    team.does('mal', found('own'), {
      type: 'add-webhook',
      nick: 'lonely',
      room: 'own',
      renew: false,
      code: code('own'),
    });
    expect(told(team.does('alice', removeTree('mal'))).filter((one) => one.startsWith('notice'))).toEqual([
      expect.stringContaining('notice lobby'),
    ]);
  });

  test('that an admin has taken over goes on when its former owner is removed', () => {
    const team = withPager();
    expect(['calm', 'alice'].map((nick) => team.tries(nick, takeOver))).toEqual(['missing-role', 'ok']);
    expect([noticesOf(team.does('alice', remove('mal'))), team.tries('pager', say('', 'alert'))]).toEqual([[], 'ok']);
  });

  test('that has ended with its owner cannot be taken over, as its URL is revoked', () => {
    const team = withPager();
    team.does('alice', remove('mal'));
    expect([team.knock('pager'), team.tries('alice', takeOver), team.knock('pager')]).toEqual([
      'device-removed',
      'no-such-device',
      'device-removed',
    ]);
    expect(brokenPromises(team.world.state)).toEqual([]);
  });
});

test('whoever turns announcements on pays for the search for muted webhooks among its members', () => {
  const team = new Team();
  const { work } = team.does('alice', { type: 'set-room-option', room: 'lobby', option: 'announcements', on: true });
  expect([...work.fanOut.keys()]).toEqual([team.person('alice').key]);
});
