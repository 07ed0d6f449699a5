/**
 * Tests the quotas that a member shares with their bots. Creating bots must not give a member more resources, inviting further accounts
 * must give only a bounded amount more, and removing a member must free what they used.
 */

import type { Command } from '../../../src/chat/api/commands';
import { Files } from '../../../src/chat/features/files/uploads';
import { ReadMarkers, setMarker } from '../../../src/chat/features/notifications/read-markers';
import { profileRow } from '../../../src/chat/features/profiles/profiles';
import { MAX_KEYS_OF_PERSON, MAX_USED_KEYS, UsedKeys } from '../../../src/chat/features/programs/exactly-once';
import { Locks, MAX_CLAIMS, SHARE_OF_QUEUE } from '../../../src/chat/features/programs/locks';
import { BOTS_FACTOR, OwnBudgets } from '../../../src/chat/rules/budgets';
import type { Person } from '../../../src/chat/state/people';
import { idOfSecret } from '../../../src/chat/values/attachments';
import {
  type ChatLimits,
  FIRST_LIMITS,
  MAX_EDIT_BYTES,
  MAX_EDIT_BYTES_OF_ONE,
  MAX_INVITATIONS,
  MAX_UNERASED,
  MAX_UNERASED_OF_ONE,
  MIN_FILE_BYTES,
} from '../../../src/chat/values/limits';
import { DEFAULT_LIMITS, DEFAULT_TIMEOUTS, limitsOf } from '../../../src/config/limits';
import { brokenPromises } from './promises';
import { ALICE, code, id, restored, say, told, verdicts, World } from './world';

/** A chat with the admin Alice and the members Calm and Mal. All accounts are in the lobby, and the methods identify them by nick. */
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

  /** Sends a command as this account, and returns `ok` or the code of the refusal. */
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

  /** Opens one more session for a bot. Returns `in` if the session was accepted, and otherwise the code of the refusal. */
  knock(nick: string): string {
    const { state } = this.world;
    const { key } = this.person(nick);
    const [device] = [...state.credentialsOf(key), ...state.revokedOf(key)].map((row) => row.key);
    return this.world.knock(this.newId(), '', { key: device as string });
  }

  person(nick: string): Person {
    const { people, nicks } = this.world.state;
    return people.get(nicks.holderOf(nick) ?? '') as Person;
  }

  /** Repeats a command until it is refused, and returns how often it was accepted. */
  takesAll(nick: string, commandOf: (name: string) => Command): number {
    let count = 0;
    while (this.tries(nick, commandOf(this.newName())) === 'ok') count += 1;
    return count;
  }

  /** A unique name without lookalike letters and digits. */
  newName(): string {
    this.made += 1;
    return `x${this.made}`.replace(/\d/g, (digit) => 'abcdefghjk'[Number(digit)] as string);
  }

  /**
   * Lets a person invite as many people as allowed, and each invitee likewise. Each of them also creates a bot. Returns all the accounts.
   */
  multiply(nick: string): readonly string[] {
    const bot = this.newName();
    expect(this.addBot(nick, bot)).toBe('ok');
    const accounts = [bot, nick];
    for (let one = this.newName(); this.invite(nick, one) === 'ok'; one = this.newName())
      accounts.push(...this.multiply(one));
    return accounts;
  }

  /** Gives an account `count` idempotency keys by writing to the table directly, because sending that many commands would be slow. */
  hasKeys(nick: string, count: number): void {
    const { key: person } = this.person(nick);
    for (let at = 0; at < count; at += 1)
      this.world.state
        .table(UsedKeys)
        .put({ person, owner: person, key: hash(at), request: hash(0), position: 1, until: 1e9 });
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
const direct = (nick: string): Command => ({ type: 'say', room: `@${nick}`, text: 'hi', kind: 'message' });
const keyed = (number: number): Command => ({
  type: 'once',
  key: hash(number),
  request: hash(0),
  keepMs: 60_000,
  command: { type: 'say', room: 'lobby', text: 'once', kind: 'message' },
});
const remove = (who: string): Command => ({ type: 'remove-person', who, text: '' });
const FILES = { fileQuotaPerPerson: 100 * MIN_FILE_BYTES, fileQuota: 1000 * MIN_FILE_BYTES };

describe('a bot', () => {
  test("counts against its owner's file quota, even after the bot is removed, until an admin gives the bot a separate budget", () => {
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

  test("counts the conversations that it starts against its owner's room quota", () => {
    const team = new Team({ foundedPerPerson: 2 });
    team.addBot('mal', 'robot');
    team.does('mal', found('own'));
    expect(verdicts(team.does('robot', direct('calm'), direct('alice')))).toEqual(['ok', 'too-many-rooms']);
  });

  test("shares a session quota with its owner's other bots, and cannot use up the sessions that the owner needs", () => {
    const team = new Team({ sessionsPerPerson: 2 });
    for (const nick of ['robot', 'other']) team.addBot('mal', nick);
    expect(['robot', 'mal'].map((nick) => team.knock(nick))).toEqual(['too-many-sessions', 'in']);
  });

  test("shares a quota of room memberships with its owner's other bots", () => {
    const team = new Team({ roomsPerPerson: 1 });
    expect(['ba', 'bb', 'bc', 'bd', 'be'].map((nick) => team.addBot('mal', nick)).slice(3)).toEqual([
      'ok',
      'too-many-rooms',
    ]);
  });

  test('keeps its read markers, as a member does, even when the cluster stores a huge number of read markers', () => {
    const team = new Team();
    const { state } = team.world;
    for (const nick of ['robot', 'other']) team.addBot('mal', nick);
    team.does('alice', say('lobby', 'hello'));
    const has = (nick: string, count: number) => {
      for (let at = 0; at < count; at += 1) setMarker(state, team.person(nick).key, `${at}`, 1);
    };
    has('calm', 1);
    has('robot', 1);
    has('other', BOTS_FACTOR * FIRST_LIMITS.roomsPerPerson);
    for (let at = 0; at < 200_000; at += 1) setMarker(state, `${at}`, 'lobby', 1);
    for (const nick of ['robot', 'mal']) team.does(nick, { type: 'read', room: 'lobby', index: 1 });
    expect(['calm', 'robot'].map((nick) => state.table(ReadMarkers).of(team.person(nick).key).read)).toEqual([
      ['0', 1],
      ['0', 1, 'lobby', 1],
    ]);
  });

  test("with a separate budget still loses its locks when an admin releases all of its owner's locks", () => {
    const team = new Team();
    team.addBot('mal', 'robot');
    team.does('alice', { type: 'set-bot-budget', nick: 'robot', own: true });
    team.does('robot', lock('staging'));
    expect(team.tries('alice', { type: 'unlock', name: '*', claim: '', nick: 'mal' })).toBe('ok');
  });

  test('of a removed owner cannot be taken over, because the removed owner knows its token', () => {
    const team = new Team();
    team.addBot('mal', 'robot');
    team.does('alice', remove('mal'));
    expect(team.tries('alice', { type: 'take-over-bot', nick: 'robot' })).toBe('no-such-device');
  });

  test("that an admin has taken over stops counting toward that admin's room quota once the bot is removed", () => {
    const team = new Team({ foundedPerPerson: 2 });
    team.addBot('mal', 'robot');
    team.does('robot', direct('calm'), direct('mal'));
    team.does('alice', { type: 'take-over-bot', nick: 'robot' });
    expect(team.tries('alice', found('first'))).toBe('too-many-rooms');
    team.does('alice', { type: 'remove-bot', nick: 'robot' });
    expect(team.tries('alice', found('second'))).toBe('ok');
  });

  test("with a separate budget does not count against its owner's room quota after its removal, but does once the owner adds it again", () => {
    const team = new Team({ foundedPerPerson: 2 });
    team.addBot('mal', 'robot');
    team.does('alice', { type: 'set-bot-budget', nick: 'robot', own: true });
    team.does('robot', direct('calm'), direct('alice'));
    team.does('mal', { type: 'remove-bot', nick: 'robot' });
    expect(team.tries('mal', found('first'))).toBe('ok');
    team.does('mal', { type: 'add-bot', nick: 'robot', room: '', renew: false, code: code('again') });
    expect(team.tries('mal', found('second'))).toBe('too-many-rooms');
  });

  test("no longer counts toward its owner's limit on bots once it is removed, but an owner can replace bots only a limited number of times", () => {
    const team = new Team({ botsPerMember: 1 });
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

  test('that exceeds the quota shared by an owner and their bot evicts the oldest key of whichever of the two has more keys', () => {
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

  test('is refused when the table is full, and evicts no existing key', () => {
    const team = new Team();
    team.hasKeys('calm', 101);
    team.hasKeys('mal', MAX_USED_KEYS - 101);
    const { events, outcomes } = team.does('calm', keyed(1e6));
    expect([events, outcomes[0]?.refusal?.code, isRemembered(team, 'calm', 0)]).toEqual([[], 'too-many-keys', true]);
    team.does('alice', remove('mal'));
    expect(team.tries('calm', keyed(1e6))).toBe('ok');
  });
});

describe("a member's invitation allowance (the number of people whom they may invite)", () => {
  const give = (who: string, count: number): Command => ({ type: 'set-invitations', who, count });
  const member = (nick: string): Command => ({ type: 'invite-person', nick, code: code(nick) });
  const guest = (nick: string): Command => ({ type: 'invite-guest', nick, room: 'lobby', until: 0, code: code(nick) });
  const isOffered = (team: Team, nick: string) => profileRow(team.world.state, team.person(nick)).mayInvite;

  test('is 0 until an admin grants one, and then counts invited members and guests alike', () => {
    const team = new Team();
    expect(verdicts(team.does('mal', member('ivy'), guest('gus'), give('mal', 2)))).toEqual(
      Array(3).fill('missing-role'),
    );
    expect(['alice', 'mal'].map((nick) => isOffered(team, nick))).toEqual([true, false]);
    team.does('alice', give('mal', 2));
    expect(verdicts(team.does('mal', member('ivy'), guest('gus'), member('joe'), guest('joe')))).toEqual([
      'ok',
      'ok',
      'too-many-people',
      'too-many-people',
    ]);
    expect([isOffered(team, 'mal'), team.tries('alice', give('gus', 1))]).toEqual([true, 'not-allowed']);
  });

  test('is 0 if another member invited them, even after that inviter is removed, until an admin grants an allowance', () => {
    const team = new Team({ invitationsPerMember: 2 });
    team.invite('mal', 'ivy');
    team.does('alice', remove('mal'));
    expect([team.invite('ivy', 'joe'), restored(team.world.state).personNamed('ivy')?.allowance]).toEqual([
      'missing-role',
      0,
    ]);
    team.does('alice', give('ivy', 1));
    expect([team.invite('ivy', 'joe'), team.invite('joe', 'kim')]).toEqual(['ok', 'missing-role']);
  });

  test('is refunded when an unused invitation link is revoked, but not when an invitee who has joined is removed', () => {
    const team = new Team({ invitationsPerMember: 1 });
    team.does('mal', member('ivy'), { type: 'uninvite', nick: 'ivy' });
    expect(team.invite('mal', 'joe')).toBe('ok');
    team.does('alice', remove('joe'));
    expect([team.invite('mal', 'kim'), isOffered(team, 'mal')]).toEqual(['missing-role', false]);
    team.does('alice', give('mal', 1));
    expect(team.takesAll('mal', member)).toBe(1);
  });

  test("is not refunded when a guest's end date passes", () => {
    const team = new Team({ invitationsPerMember: 1 });
    const { world } = team;
    team.does('mal', {
      type: 'invite-guest',
      nick: 'gus',
      room: 'lobby',
      until: world.state.time + 1000,
      code: code('gus'),
    });
    world.open(id(1), '', { code: code('gus') });
    world.timeMs += 2000;
    world.apply({ type: 'sweep' });
    expect([team.person('gus').state, team.tries('mal', guest('joe'))]).toEqual(['removed', 'missing-role']);
  });

  test('that an admin has set to 0 stays 0 when an unused link is revoked', () => {
    const team = new Team({ invitationsPerMember: 2 });
    team.does('mal', member('ivy'));
    team.does('alice', give('mal', 0));
    expect(verdicts(team.does('mal', { type: 'uninvite', nick: 'ivy' }, member('joe')))).toEqual([
      'ok',
      'missing-role',
    ]);
  });
});

describe('a member with the largest allowance, their invitees and their bots', () => {
  const place = (claim: string): Command => ({
    type: 'lock',
    name: 'one',
    claim,
    room: '',
    text: '',
    leaseMs: 0,
    wait: true,
  });

  test.each([
    ['files', FILES, upload, 100],
    ['rooms', { rooms: 200, foundedPerPerson: 20 }, found, 20],
    ['locks', {}, lock, MAX_CLAIMS],
    ["a lock's queue", {}, place, SHARE_OF_QUEUE],
  ] as const)("cannot reduce another member's quota of %s", (_, limits, commandOf, share) => {
    const team = new Team({ ...limits, invitationsPerMember: MAX_INVITATIONS });
    const taken = team.multiply('mal').reduce((sum, nick) => sum + team.takesAll(nick, commandOf), 0);
    expect([taken, team.takesAll('calm', commandOf)]).toEqual([(1 + MAX_INVITATIONS) * share, share]);
  });

  const { chat, server } = limitsOf(DEFAULT_TIMEOUTS, DEFAULT_LIMITS);
  test.each([
    ['file storage', chat.fileQuotaPerPerson, chat.fileQuota],
    ['rooms', chat.foundedPerPerson, chat.rooms],
    ['sessions', 2 * chat.sessionsPerPerson, chat.sessions],
    ['accounts', 1 + 4 * chat.botsPerMember, chat.people],
    ['idempotency keys', MAX_KEYS_OF_PERSON, MAX_USED_KEYS],
    ['deletions', MAX_UNERASED_OF_ONE, MAX_UNERASED],
    ['edits', MAX_EDIT_BYTES_OF_ONE, MAX_EDIT_BYTES],
    ['pending commands', 2 * server.pendingBytes, server.pendingBytesOfAll],
  ])('can together use at most 75 percent of the default capacity for %s', (_, share, capacity) => {
    expect((1 + MAX_INVITATIONS) * share).toBeLessThanOrEqual(0.75 * capacity);
  });
});

test('removing a person frees the uploads, locks and idempotency keys of that person and of their bots', () => {
  const team = new Team(FILES);
  team.addBot('mal', 'robot');
  for (const nick of ['mal', 'robot', 'calm']) team.does(nick, upload(nick), lock(nick), keyed(1));
  team.does('alice', remove('mal'));
  const { state } = team.world;
  const files = state.table(Files);
  const locks = state.table(Locks);
  const usedKeys = state.table(UsedKeys);
  expect([files.used, [...locks.byKey.keys()], usedKeys.size]).toEqual([MIN_FILE_BYTES, ['calm'], 1]);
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
    ['alice silenced mal', { type: 'mute', who: 'mal', on: true, text: '' }],
    ['alice has changed who may post here', { type: 'silence', room: 'lobby', who: 'mal', on: true }],
    [
      'alice has changed who may post here',
      { type: 'set-room-option', room: 'lobby', option: 'announcements', on: true },
    ],
  ])('that stops working posts a notice in its room, with the reason "%s"', (why, command) => {
    expect(noticesOf(withPager().does('alice', command))).toEqual([
      expect.stringContaining(`The webhook pager has stopped working: ${why}`),
    ]);
  });

  test('in an announcements room reports that it has stopped when its owner is no longer an admin', () => {
    const team = withPager();
    team.does('alice', { type: 'role', who: 'mal', role: 'admin' });
    team.does('alice', { type: 'set-room-option', room: 'lobby', option: 'announcements', on: true });
    expect(noticesOf(team.does('alice', { type: 'role', who: 'mal', role: 'member' }))).toEqual([
      expect.stringContaining('The webhook pager has stopped working: its owner, mal, is no longer an admin'),
    ]);
  });

  test('that an admin has taken over keeps working when its former owner is removed', () => {
    const team = withPager();
    expect(['calm', 'alice'].map((nick) => team.tries(nick, takeOver))).toEqual(['missing-role', 'ok']);
    expect([noticesOf(team.does('alice', remove('mal'))), team.tries('pager', say('', 'alert'))]).toEqual([[], 'ok']);
  });

  test('cannot be taken over after its owner was removed, because the removal has revoked its URL', () => {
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

test('making a room announcements-only scans its members, and charges that work to the budget of the person who made the change', () => {
  const team = new Team();
  const { work } = team.does('alice', { type: 'set-room-option', room: 'lobby', option: 'announcements', on: true });
  expect([...work.fanOut.keys()]).toEqual([team.person('alice').key]);
});
