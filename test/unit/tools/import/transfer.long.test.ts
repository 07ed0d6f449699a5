import { readdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import fc from 'fast-check';
import { Pins } from '../../../../src/chat/features/messages/pins';
import { listOwnRooms } from '../../../../src/chat/features/notifications/read-markers';
import { mayRead } from '../../../../src/chat/rules/visibility';
import { asPerson } from '../../../../src/chat/values/actor';
import { FIRST_LIMITS } from '../../../../src/chat/values/limits';
import { nickName, roomName, skeletonOf } from '../../../../src/chat/values/names';
import { refuseText } from '../../../../src/chat/values/text';
import { PROTOCOL_VERSION } from '../../../../src/protocol/wire/frames';
import { withBackup } from '../../../../src/tools/backup/folder';
import { Catalogue, JSON_LINES } from '../../../../src/tools/import/build/catalogue';
import { NewChat } from '../../../../src/tools/import/build/new-chat';
import { importFiles } from '../../../../src/tools/import/import';
import { linesOf, Sorter } from '../../../../src/tools/import/read/files';
import { addPasskey } from '../../../support/passkey';
import { keyFor } from '../../../support/people';
import { listInvited, runQuery } from '../../chat/queries';
import { checking, RULES, vouching } from '../../chat/vouching';
import { ALICE, BOB, code, id, restored, say, verdicts, World } from '../../chat/world';
import { backupOf, exported, newFolder } from '../backup/folders';
import { imported, jsonl, me, OPTIONS } from './imported';

const DAY_MS = 86_400_000;
const time = '2024-05-17T09:30:00.000Z';
const message = (more: object) => ({ type: 'message', room: 'lobby', time, nick: 'bob', text: 'hi', ...more });

/**
 * Returns the records that are expected after importing and exporting again. Only `fenceAbove` may differ, as an import chooses its own.
 */
const exportedAgain = ([head, ...rest]: readonly object[]) => [{ ...head, fenceAbove: expect.any(Number) }, ...rest];

describe('in JSON Lines exports and imports,', () => {
  test('an imported chat starts at the newest protocol version', async () => {
    const { chat } = await imported({ all: jsonl({ type: 'person', nick: 'eve' }) });
    expect(chat.cluster.version).toBe(PROTOCOL_VERSION);
  });

  test('guests keep their rooms and end dates, and their role even if they were removed', async () => {
    const world = World.withTwo().governedBy(ALICE);
    world.open(id(3), 'gone');
    for (const who of ['bob', 'gone']) world.does(ALICE, { type: 'make-guest', who, until: 1e13 });
    world.does(
      ALICE,
      { type: 'remove-person', who: 'gone', text: '' },
      { type: 'invite-guest', nick: 'never', room: 'lobby', until: 0, code: code('x') },
    );
    const { chat } = await imported({ all: jsonl(...(await exported(await backupOf(world)))) });
    expect(runQuery(chat, keyFor(ALICE), 'guests')).toEqual([{ name: 'bob', until: 1e13, rooms: ['lobby'] }]);
    expect([...chat.people.values()].map(({ role }) => role)).toEqual(['admin', 'guest', 'guest']);
  });

  test("the hash of an erased person's email address is kept, and shown to nobody", async () => {
    const world = World.withTwo().governedBy(ALICE);
    world.does(ALICE, { type: 'set-email', who: 'bob', email: 'bob@example.org' });
    world.does(ALICE, { type: 'erase-person', who: 'bob', confirmed: true });
    const { folder, chat } = await imported({ all: jsonl(...(await exported(await backupOf(world)))) });
    expect(jsonl(...(await exported(folder))).match(/"email\w*/g)).toEqual(['"emailHash']);
    expect(runQuery(chat, keyFor(ALICE), 'sign-on', { nick: 'bob' })).toMatchObject([{ email: '' }]);
  });

  test('message links in messages, edits and topics keep their targets, and a link to a deleted message leads nowhere', async () => {
    const world = World.withTwo().governedBy(ALICE);
    const post = (room: string, text: string) => world.does(ALICE, say(room, text)).events.at(-1)?.position;
    world.does(ALICE, { type: 'join', room: 'old' });
    const gone = post('old', 'gone');
    const first = post('old', 'first');
    const direct = post('@bob', 'direct');
    post('old', `synod://old/${gone}, _synod://old/${first}_. synod://alice+bob/${direct} synod://guess/${direct}`);
    const fourth = post('old', 'fourth');
    const fifth = post('old', 'fifth');
    const group = world.group(
      ALICE,
      { type: 'delete', room: 'old', index: 1 },
      { type: 'edit', room: 'old', index: 2, text: `synod://old/${fourth}` },
      { type: 'topic', room: 'old', text: `synod://old/${fifth}` },
      { type: 'rename-room', room: 'old', name: 'new' },
    );
    const found = world.history
      .filter(({ position }) => position === gone || position === first)
      .map(({ room, index, position, author }) => ({ room, index, position, author, isText: true, isDeleted: false }));
    world.apply({ type: 'resolved', resolved: [], group, messages: found, erasedAt: 0 });
    const { folder, messages, chat, report } = await imported({
      all: jsonl(...(await exported(await backupOf(world)))),
    });
    const [one, two, four, five] = messages.flatMap(({ position }) => position ?? []);
    expect(messages.filter(({ position }) => position).map(({ id }) => id)).toEqual([1, 1, 3, 4]);
    expect(messages.map(({ text }) => text)).toContain(
      `synod://old/lost-${gone}, _synod://new/${one}_. synod://alice+bob/${two} synod://guess/${two}`,
    );
    expect(await exported(folder)).toContainEqual(
      expect.objectContaining({ kind: 'edit', text: `synod://new/${four}` }),
    );
    expect(chat.roomNamed('new')?.topic).toBe(`synod://new/${five}`);
    expect(report.join()).toContain('1 skipped: the target of a synod:// link');
  });

  test('an export leaves out the health notices for admins', async () => {
    const world = new World().governedBy(ALICE);
    world.open(ALICE, 'alice');
    const { events } = world.apply({ type: 'announce', key: 'disks', after: 0, announced: [], text: 'nearly full' });
    expect(events).toHaveLength(1);
    expect(jsonl(...(await exported(await backupOf(world))))).not.toContain('nearly full');
  });

  test("an export keeps each person's invitation allowance, even if their inviter is no longer an admin", async () => {
    const world = World.withTwo().governedBy(ALICE);
    for (const [by, nick, session] of [
      [ALICE, 'eve', id(3)],
      [BOB, 'tom', id(4)],
    ] as const) {
      world.does(by, { type: 'invite-person', nick, code: code(nick) });
      world.open(session, '', { code: code(nick) });
    }
    world.does(ALICE, { type: 'set-invitations', who: 'bob', count: 1 });
    world.does(ALICE, { type: 'role', who: 'bob', role: 'admin' }, { type: 'role', who: 'alice', role: 'member' });
    const { chat } = await imported({ all: jsonl(...(await exported(await backupOf(world)))) });
    expect(['bob', 'eve', 'tom'].map((nick) => chat.personNamed(nick)?.allowance)).toEqual([2, undefined, 0]);
  });

  test('in an export of 0.3.0, a person invited by a member cannot invite, and the import says so', async () => {
    const { chat, told } = await imported({
      all: jsonl(
        { type: 'person', nick: 'eve', inviter: keyFor(BOB) },
        { type: 'person', nick: 'tom', inviter: keyFor(BOB), ownBudget: true },
        { type: 'person', nick: 'bob', key: keyFor(BOB), inviter: keyFor(ALICE) },
        { type: 'person', nick: 'alice', key: keyFor(ALICE), role: 'admin' },
      ),
    });
    expect(['eve', 'tom', 'bob'].map((nick) => chat.personNamed(nick)?.allowance)).toEqual([0, undefined, undefined]);
    expect(told).toContain('eve was invited by a member, and cannot invite until an admin allows it');
  });

  test('the devices in an export of 0.3.0 become credentials, and its removed devices stay revoked', async () => {
    const passkeyHash = '7'.repeat(32);
    const tokenHash = '8'.repeat(32);
    const passkey = { origin: 'https://chat.example.org', publicKey: 'MCow' };
    const devices = [
      { key: keyFor(ALICE), name: 'laptop', since: time },
      { key: `${passkeyHash}-webauthn-0`, name: 'passkey', since: time, ...passkey },
      { key: `${tokenHash}-password-0`, name: 'script', since: time },
    ];
    const record = { type: 'person', nick: 'alice', key: keyFor(ALICE), devices, removedDevices: [keyFor(BOB)] };
    const { chat } = await imported({ all: jsonl(record) });
    expect(chat.revokedOf(keyFor(ALICE))).toMatchObject([{ key: keyFor(BOB) }]);
    expect(chat.credentialsOf(keyFor(ALICE))).toMatchObject([
      { kind: 'device', key: keyFor(ALICE), isRevoked: false },
      { kind: 'passkey', hash: passkeyHash, passkey },
      { kind: 'token', hash: tokenHash },
    ]);
  });

  test('email addresses, sign-on identities and suspensions are kept, but refresh tokens are not', async () => {
    const gateway = id(0xd00);
    const maria = id(3);
    const world = World.withTwo().governedBy(ALICE, { gatewayKey: keyFor(gateway) });
    world.timeMs = 1;
    world.apply(
      { type: 'sign-in-rules', rules: { ...RULES, checkIntervalMs: 0 } },
      world.opening(gateway, '', { visit: 'reading' }),
    );
    world.does(
      gateway,
      vouching('eve', id(4)),
      ...checking('eve', 'denied'),
      ...checking('eve', 'denied'),
      vouching('maria', maria, { token: 'sealed' }),
    );
    world.does(ALICE, { type: 'set-email', who: 'bob', email: 'bob@example.org' });
    const records = await exported(await backupOf(world));
    expect(jsonl(...records)).not.toContain('sealed');
    const { chat } = await imported({ all: jsonl(...records) });
    expect([maria, id(4)].map((one) => mayRead(chat, asPerson(keyFor(one)), 'lobby'))).toEqual([true, false]);
    expect(runQuery(chat, keyFor(BOB), 'sign-on')).toMatchObject([{ email: 'bob@example.org' }]);
    const twin = { type: 'person', nick: 'twin', email: 'Bob@example.org' };
    await expect(imported({ all: jsonl(...records, twin) })).rejects.toThrow(/same email/);
  });

  test("photos and the chat's name, icon and permissions are kept, but files that are not images are left out", async () => {
    const data = btoa(`RIFF1234WEBP${'x'.repeat(70_000)}`);
    const kept = [
      { type: 'chat', name: 'Acme', icon: data, permissions: { invite: 'admins', deleteHistory: 'moderators' } },
      { type: 'photo', nick: 'ann', data },
    ];
    const bad = [
      { type: 'photo', nick: 'bob', data: btoa('<svg/>') },
      { type: 'photo', nick: 'nobody', data },
    ];
    const people = ['ann', 'bob'].map((nick) => ({ type: 'person', nick }));
    const { folder, told } = await imported({ all: jsonl(...kept, ...bad, ...people, message({})) });
    expect((await exported(folder)).filter(({ type }) => type === 'chat' || type === 'photo')).toEqual(kept);
    expect(told).toEqual([
      expect.stringMatching(/"bob": this is not a PNG/),
      expect.stringMatching(/"nobody": .*no such/),
    ]);
  });

  test('a moderated room of 0.3.0 becomes an announcements room, and its dropped settings are reported', async () => {
    const retention = { ageMs: DAY_MS, count: 5, bytes: 0 };
    const room = { type: 'room', name: 'news', options: ['free-topic', 'moderated'], speakers: ['bob'], retention };
    const { chat, told } = await imported({ all: jsonl(room, message({})) });
    expect(chat.roomsByKey.get('news')).toMatchObject({
      options: ['announcements'],
      moderators: [],
      retentionMs: DAY_MS,
    });
    expect(told).toEqual(
      ['"Announcements"', 'voice .*bob', 'free topic', 'by count or size'].map((what) =>
        expect.stringMatching(`^#news: .*${what}`),
      ),
    );
  });

  test('exporting an imported export gives the same records, without the deleted messages', async () => {
    const world = World.withTwo().governedBy(ALICE);
    const profile = { name: 'Alice 李', realName: 'Alice Li', title: 'CTO', timeZone: 'Asia/Tokyo' };
    world.open(id(3), 'mallory');
    world.join(ALICE, 'Secret');
    world.does(
      ALICE,
      { type: 'set-room-option', room: 'secret', option: 'invite-only', on: true },
      { type: 'invite-to-room', room: 'secret', nick: 'bob' },
      { type: 'topic', room: 'lobby', text: 'welcome' },
      { type: 'set-profile', who: '', ...profile },
      { type: 'away', text: 'Off', until: world.state.time + 3_600_000 },
      { type: 'retain', room: 'secret', ageMs: 10, confirmed: true },
      { type: 'remove-person', who: 'mallory', text: 'spam' },
      { type: 'invite-person', nick: 'carol', code: code('x') },
      { type: 'add-token', name: 'first', code: code('first') },
      { type: 'add-token', name: 'second', code: code('second') },
    );
    world.say(ALICE, 'secret', 'deleted');
    world.timeMs += 10;
    world.say(ALICE, 'secret', 'kept');
    for (const index of [1, 2])
      world.does(ALICE, { type: 'react', room: 'secret', index, emoji: `on ${index}`, on: true });
    world.sweep(5);
    world.say(BOB, 'lobby', ' two\nlines ✓');
    world.does(BOB, { type: 'nick', nick: 'robert' }, { type: 'say', room: '@alice', text: 'waves', kind: 'action' });
    world.does(
      ALICE,
      { type: 'silence', room: 'lobby', who: 'robert', on: true },
      { type: 'mute', who: 'robert', on: true, text: 'loud' },
    );
    const records = await exported(await backupOf(world));
    expect(records).toContainEqual(expect.objectContaining({ status: 'Off', statusUntil: expect.any(String) }));
    const { folder, said, told, chat } = await imported({ all: jsonl(...records) });
    expect(await exported(folder)).toEqual(exportedAgain(records));
    expect(records.find(({ type }) => type === 'person')).toMatchObject(profile);
    expect(records.filter(({ type }) => type === 'event')).toMatchObject([{ target: 1, details: { emoji: 'on 2' } }]);
    expect(said.filter((one) => !one.startsWith('!audit'))).toEqual([
      'alice,robert invitation alice: Secret',
      expect.stringMatching(/^alice,alice notice _synod: New token `second`/),
      'Secret message alice: kept',
      'lobby message robert:  two\nlines ✓',
      'alice,robert action robert: waves',
    ]);
    expect(told).toEqual([]);
    expect(listInvited(chat, 'secret').map(({ name }) => name)).toEqual(['robert']);
    expect(mayRead(chat, asPerson(keyFor(id(4))), 'secret')).toBe(false);
    expect([...chat.people.values()].map(({ nick, role, state, muted }) => [nick, role, state, muted])).toEqual([
      ['alice', 'admin', 'active', undefined],
      ['robert', 'member', 'active', { by: 'alice', reason: 'loud' }],
      ['mallory', 'member', 'removed', undefined],
    ]);
    const later = Object.assign(new World(), { state: chat, timeMs: chat.monotonicTime });
    expect([later.knock(id(3), 'mallory'), later.knock(id(4), 'mallory')]).toEqual(['removed', 'nick-in-use']);
    expect(readdirSync(folder)).toEqual(['backup.json', 'history', 'indexes', 'lock', 'parts', 'points', 'snapshots']);
  });

  test('pins are kept, except those that were removed', async () => {
    const world = World.withTwo().governedBy(ALICE);
    for (const index of [1, 2]) {
      const { position = 0 } = world.say(BOB, 'lobby', 'text').events[0] ?? {};
      const messages = [{ room: 'lobby', index, position, author: 2, isText: true, isDeleted: false }];
      world.apply({
        type: 'resolved',
        resolved: [],
        group: world.group(ALICE, { type: 'pin', room: 'lobby', index }),
        messages,
        erasedAt: 0,
      });
    }
    world.does(BOB, { type: 'unpin', room: 'lobby', index: 1 });
    const { chat } = await imported({ all: jsonl(...(await exported(await backupOf(world)))) });
    const [by, author] = [ALICE, BOB].map((session) => chat.people.get(keyFor(session))?.number);
    expect(chat.table(Pins).rows()).toEqual([{ room: 'lobby', index: 2, author, by }]);
  });

  test("bots and webhooks keep their role, owner and token, and their messages stay marked as a bot's", async () => {
    const world = World.withTwo();
    const add = (type: 'add-bot' | 'add-webhook', nick: string) =>
      world.does(BOB, { type, nick, room: 'lobby', renew: false, code: code(nick) });
    for (const nick of ['ci', 'old']) add('add-bot', nick);
    add('add-webhook', 'alerts');
    world.open(id(3), '', { code: code('ci') });
    world.say(id(3), 'lobby', 'passed');
    world.does(BOB, say('lobby', 'good'), { type: 'remove-bot', nick: 'old' });
    const records = await exported(await backupOf(world));
    const { folder, chat } = await imported({ all: jsonl(...records) });
    expect(await exported(folder)).toEqual(exportedAgain(records));
    expect(records.filter((one) => 'bot' in one)).toMatchObject([{ text: 'passed', bot: true }]);
    const bots = [...chat.people.values()].slice(2);
    expect(bots.map(({ nick, role, state, inviter }) => [nick, role, state, chat.nickOf(inviter)])).toEqual([
      ['ci', 'bot', 'active', 'bob'],
      ['old', 'bot', 'removed', 'bob'],
      ['alerts', 'webhook', 'active', 'bob'],
    ]);
    expect(chat.nickOf(chat.credentialWithHash(code('alerts'))?.owner ?? '')).toBe('alerts');
  });

  test('passkeys are kept, but recovery codes are not exported', async () => {
    const world = World.withTwo();
    world.does(BOB, addPasskey(1), { type: 'add-recovery-code', code: code('paper') });
    const all = jsonl(...(await exported(await backupOf(world))));
    expect(all).not.toContain(code('paper'));
    const { chat } = await imported({ all });
    expect(chat.credentialWithHash(addPasskey(1).id)).toEqual({ ...world.state.credentialWithHash(addPasskey(1).id) });
  });

  test('the fencing numbers of locks keep increasing, even if they were ahead of the clock', async () => {
    const world = World.withTwo();
    world.state.lastNumber = 5e12;
    const { chat } = await imported({ all: jsonl(...(await exported(await backupOf(world)))) });
    expect(chat.newNumber()).toBeGreaterThan(5e12);
  });

  test('an imported bot is active at once, and cannot be claimed with --me', async () => {
    const all = jsonl({ type: 'person', nick: 'ci', role: 'bot' });
    expect([...(await imported({ all })).chat.people.values()]).toMatchObject([{ role: 'bot', state: 'active' }]);
    await expect(imported({ all }, 'ci')).rejects.toThrow('--me ci: that is a bot');
  });

  test('a renamed room is exported with all its messages under its new name, and a deleted one not at all', async () => {
    const world = World.withTwo({ roomsPerPerson: 9 }).governedBy(ALICE);
    const lived = (room: string, text: string) => [{ type: 'join', room, create: true } as const, say(room, text)];
    world.does(
      ALICE,
      say('lobby', 'before'),
      { type: 'rename-room', room: 'lobby', name: 'Hall' },
      say('hall', 'after'),
    );
    world.does(ALICE, ...lived('lobby', 'another'), ...lived('gone', 'secret'));
    world.does(ALICE, { type: 'delete-room', room: 'gone', confirmed: true }, ...lived('gone', 'anew'));
    world.does(
      ALICE,
      { type: 'set-room-option', room: 'hall', option: 'auto-join', on: true },
      { type: 'set-room-option', room: 'lobby', option: 'archived', on: true },
    );
    const records = await exported(await backupOf(world));
    const { folder, said, chat } = await imported({ all: jsonl(...records) });
    expect(await exported(folder)).toEqual(exportedAgain(records));
    expect(said.filter((one) => !one.startsWith('!audit'))).toEqual([
      'Hall message alice: before',
      'Hall message alice: after',
      'lobby message alice: another',
      'gone message alice: anew',
    ]);
    expect([chat.autoJoinRooms, chat.roomNamed('lobby')?.options]).toEqual([['hall'], ['archived']]);
  });

  test('an export from before 0.3.0 is refused with a one-line error that says what to do', async () => {
    const all = jsonl(
      { type: 'synod', version: 1 },
      { type: 'person', nick: 'ann', role: 'operator' },
      { type: 'end' },
    );
    await expect(imported({ all })).rejects.toThrow(/^.*:2: role: .*first import and export it with 0\.3\.0$/);
  });

  test('a reaction keeps its target when an earlier long text is split into several messages', async () => {
    const event = (target: number) => ({
      type: 'event',
      room: 'lobby',
      time,
      nick: 'ann',
      kind: 'reaction',
      target,
      details: { emoji: 'x' },
    });
    const other = message({ room: 'dev', id: 7, time: '2001-01-01T00:00:00Z' });
    const { folder, told } = await imported({
      all: jsonl(other, message({ text: 'x '.repeat(3000) }), message({ id: 7, text: 'this' }), event(7), event(8)),
    });
    expect((await exported(folder)).slice(-3, -1)).toMatchObject([{ id: 3, text: 'this' }, { target: 3 }]);
    expect(told).toEqual(['left out 1 event, whose target is not an earlier message of the same room']);
  });

  test('replies and edits keep their targets when messages are renumbered', async () => {
    const edit = {
      type: 'event',
      room: 'lobby',
      time: '2030-01-01T00:00:00Z',
      nick: 'ann',
      kind: 'edit',
      target: 7,
      text: 'better',
    };
    const { folder } = await imported({
      all: jsonl(
        message({ id: 7 }),
        message({ text: 'answer', target: 8, root: 7, threadOnly: true }),
        message({ text: 'to nothing', target: 9 }),
        edit,
      ),
    });
    const records = (await exported(folder)).slice(-5, -1);
    expect(records).toMatchObject([
      { id: 1 },
      { target: 1, threadOnly: true },
      { text: 'to nothing' },
      { kind: 'edit', target: 1, text: 'better' },
    ]);
    expect(records[2]).not.toHaveProperty('target');
  });

  test('the replies to a deleted message stay in one thread, which the first reply now starts', async () => {
    const { folder } = await imported({
      all: jsonl(
        message({ id: 8, target: 7, threadOnly: true }),
        message({ id: 9, target: 7, threadOnly: true }),
        message({ id: 11, target: 10, root: 7 }),
        message({ id: 12, target: 9, root: 7 }),
      ),
    });
    expect((await exported(folder)).slice(-5, -1)).toMatchObject([
      { id: 1 },
      { target: 1, threadOnly: true },
      { target: 1 },
      { target: 2, root: 1 },
    ]);
  });

  test('an unclaimed imported account keeps its rooms for months, and the importing admin can invite its owner into it but a member cannot', async () => {
    const room = { type: 'room', name: 'staff', options: ['invite-only'], members: ['bob'] };
    const { chat } = await imported({ all: jsonl(room, message({ room: ['ann', 'bob'] })) }, 'ann');
    const world = Object.assign(new World(), { state: chat, timeMs: chat.monotonicTime });
    const invite = { type: 'invite-person', nick: 'bob', code: code('x') } as const;
    world.sweep(300 * DAY_MS);
    expect(world.open(BOB, 'bob').opened[0]?.refusal?.code).toBe('nick-in-use');
    world.open(id(3), 'mallory');
    world.apply({ type: 'limits', limits: { ...chat.limits, invitationsPerMember: 1 } });
    expect(verdicts(world.does(id(3), invite))).toEqual(['nick-in-use']);
    world.open(ALICE, 'ann', { named: true });
    expect(verdicts(world.does(ALICE, invite))).toEqual(['ok']);
    world.open(BOB, 'anything', { code: code('x') });
    expect(world.say(BOB, 'staff', 'back').events).toMatchObject([{ nick: 'bob' }]);
    expect(chat.resolveRoom(chat.personOf(keyFor(BOB)), '@ann')).toBeDefined();
  });

  test('rooms are merged by time, and each keeps the order of its messages', async () => {
    const at = (room: string, ...days: number[]) =>
      days.map((day) => message({ room, time: new Date(day * DAY_MS), text: `${day}` }));
    const { messages } = await imported({ all: jsonl(...at('a', 2, 5, 4), ...at('b', 1, 3, 6)) });
    expect(messages.map(({ text }) => text).join('')).toBe('123546');
  });

  test('names are made valid without merging people or rooms, and long texts are split', async () => {
    const people = ['_bob', 'bob', 'b0b', '[]'].map((nick) => ({ type: 'person', nick }));
    const text = 'ä'.repeat(3000);
    const all = jsonl(
      ...people,
      message({ room: 'c++', nick: '_bob' }),
      message({ room: 'c', text }),
      message({ text: ' ' }),
    );
    const { told, said, messages } = await imported({ all });
    expect(told).toEqual([
      'the nick "b0b" becomes b0b-2',
      'the nick "_bob" becomes bob-3',
      'the nick "[]" becomes unnamed',
      'the room "c++" becomes c-2',
    ]);
    expect(said[0]).toBe('c-2 message bob-3: hi');
    expect(messages.map((one) => one.text.length)).toEqual([2, 2048, 952]);
  });

  test('authors who have no person record in the file get nicks that differ from each other and from the nicks of accounts', async () => {
    const long = 'x'.repeat(32);
    const nicks = [
      'Bob',
      'bob!',
      'b0b',
      '[]',
      '{}',
      `${long}a`,
      `${long}b`,
      'straße',
      'strasse',
      'علي٣',
      'علي٣!',
      'NickServ',
    ];
    const { messages } = await imported({
      all: jsonl({ type: 'person', nick: 'bob' }, ...nicks.map((nick) => message({ nick }))),
    });
    expect(messages[0]?.nick).toBe('Bob');
    expect(new Set(messages.map(({ nick }) => skeletonOf(nick))).size).toBe(nicks.length);
    expect(messages.at(-1)?.nick).toMatch(/^NickServ/);
  });

  test('an author without a person record keeps a lookalike nick and gets no account if anonymous users are allowed, and is renamed otherwise', async () => {
    const all = jsonl(
      { type: 'synod', version: 1 },
      { type: 'person', nick: 'bob' },
      message({}),
      message({ nick: 'b0b' }),
      {
        type: 'end',
      },
    );
    const { said, chat } = await imported({ all }, undefined, undefined, { ...OPTIONS.access, anonymousUsers: true });
    expect(said).toEqual(['lobby message bob: hi', 'lobby message b0b: hi']);
    expect(chat.people.size).toBe(1);
    expect((await imported({ all })).chat.personNamed('b0b-2')).toMatchObject({ role: 'guest', state: 'removed' });
    await expect(imported({ all }, 'b0b')).rejects.toThrow('nobody in the import has this username');
  });

  test('a message that spells the name of a private room differently never ends up in a public room', async () => {
    const room = { type: 'room', name: 'straße', options: ['invite-only'] };
    const files = { all: jsonl(room, message({ room: '#Straße' }), message({ room: 'STRASSE' })) };
    const { messages, privateRooms } = await imported(files);
    expect(messages.map((one) => one.room)).toEqual(['straße', 'STRASSE-2']);
    expect(privateRooms).toEqual(['strasse', 'strasse-2']);
  });

  const event = (more: object) => message({ type: 'event', target: 0, ...more });
  const chunk = { type: 'chunk', text: undefined, file: 'a'.repeat(32), bytes: 1, chunkBytes: 1, data: 'YQ==' };
  test.each([
    ['a message without text', [message({ text: ' ' })]],
    ['the control characters', [message({ text: 'a\x07' })]],
    ['the target of a synod:// link', [message({ text: 'synod://lobby/7' })]],
    [
      'a synod:// link to a later message',
      [message({ text: 'synod://lobby/7' }), message({ position: 7, time: '2001-01-01T00:00:00Z' })],
    ],
    [
      'a synod:// link with a former name',
      [
        { type: 'room', name: 'büro', options: ['invite-only'] },
        message({ room: 'büro', position: 7 }),
        message({ room: 'büro', text: 'synod://older/7' }),
        message({ text: 'synod://old/7 synod://b%C3%BCro/7' }),
      ],
    ],
    [
      'a synod:// link with a former name of a private room',
      [
        { type: 'room', name: 'ops', options: ['invite-only'] },
        message({ room: 'OPS', position: 7 }),
        message({ text: 'synod://old/7' }),
      ],
    ],
    ['the unknown target of a reply', [message({ target: 7 })]],
    ['the end of an edit', [message({ id: 0 }), event({ kind: 'edit', text: 'x'.repeat(5000) })]],
    [
      'a pin above',
      Array.from({ length: 51 }, (_, id) => [message({ id }), event({ kind: 'pin', target: id })]).flat(),
    ],
    ['a file of no imported message', [message(chunk), message({})]],
    ["a part of a file's name", [message(chunk), message({ file: { id: chunk.file, name: '../a' } })]],
    ['the end of a long name', [{ type: 'person', nick: 'a', title: 'x'.repeat(81) }]],
    ['the end of a name', [{ type: 'person', nick: 'a', name: 'Ann @ home' }]],
    ['an earlier username', [{ type: 'person', nick: 'a', otherNicks: [...'bcdef'] }]],
    ['the end date', [{ type: 'person', nick: 'a', until: time }]],
    ['the e-mail address of a bot', [{ type: 'person', nick: 'a', role: 'bot', email: 'a@example.org' }]],
  ])('an import skips data that the chat cannot store, and counts it in its report (%s)', async (what, records) => {
    const { report } = await imported({ all: jsonl(...records) });
    expect(report.filter((line) => line.includes('skipped:'))).toEqual([expect.stringContaining(`1 skipped: ${what}`)]);
  });

  test('a truncated topic is reported, and a lone carriage return stays a line break', async () => {
    const all = jsonl({ type: 'room', name: 'lobby', topic: 'a'.repeat(600) }, message({ text: 'a\rb\r\nc' }));
    const { told, messages } = await imported({ all });
    expect(told).toEqual(['left out the end of the topic of #lobby, as it is too long']);
    expect(messages[0]?.text).toBe('a\nb\nc');
  });

  test('arbitrary names and texts in the input result only in valid names and texts in the chat', async () => {
    const any = fc.oneof(fc.string({ unit: 'binary', minLength: 1 }), fc.string({ minLength: 1, size: 'medium' }));
    const property = fc.property(any, any, any, (room, nick, text) => {
      const record = { type: 'message', room, nick, text, time: 0, kind: 'message' } as const;
      const catalogue = new Catalogue(FIRST_LIMITS, JSON_LINES);
      catalogue.add(record, '');
      for (const run of new NewChat(catalogue, OPTIONS).addMessage(record, 0)) {
        expect(nickName(run.nick, FIRST_LIMITS)).toBe(run.nick);
        expect(roomName(run.room, FIRST_LIMITS)).toBeDefined();
        expect(refuseText(run.texts.at(0), FIRST_LIMITS)).toBeUndefined();
      }
    });
    await fc.assert(property);
  });

  const room = { type: 'room', name: 'a', members: [] };
  test.each([
    ['all:2: not valid JSON', `${jsonl(room)}\n{"type`],
    ['all:1: time: expected a time like', jsonl(message({ time: '2024-05-17T09:30:00' }))],
    ['all:1: Unrecognized key: "private"', jsonl({ ...room, private: true })],
    ['all:1: version', jsonl({ type: 'synod', version: 2 })],
    ['the export is cut off', jsonl({ type: 'synod', version: 1 }, room)],
    ['is cut off', jsonl({ type: 'synod', version: 1 }, room, { type: 'synod', version: 1 }, { type: 'end' })],
    ['the room "a" appears twice', jsonl(room, room)],
    ['a key that appears twice', jsonl(...['a', 'b'].map((nick) => ({ type: 'person', nick, key: me.key })))],
    ['all:1: room: expected a list of people', jsonl(message({ room: '@bob' }))],
    ['all:1: not valid JSON', '09:30 <dora> hello'],
    ['is not UTF-8', Buffer.from(jsonl(message({ text: 'ä' })), 'latin1')],
    ['found nothing to import', ''],
  ])('invalid input is refused with "%s"', async (what, all) => {
    await expect(imported({ all })).rejects.toMatchObject({ status: 65, message: expect.stringContaining(what) });
  });

  test('a folder that is not a Slack export is refused', async () => {
    await expect(imported({ 'a.jsonl': jsonl(message({})) })).rejects.toThrow('is not a Slack export');
  });

  test('an import does not replace a backup', async () => {
    const again = withBackup(await backupOf(new World()), 'write', (backup) => importFiles('', backup, OPTIONS));
    await expect(again).rejects.toThrow('holds a backup already');
  });
});

test("the import's on-disk sort gives the same order as a stable sort in memory", () => {
  const items = Array.from({ length: 500 }, (_, item) => ({ key: (item * 7919) % 23, item }));
  const folder = newFolder();
  const sorter = new Sorter<number>(folder, 400);
  for (const { key, item } of items) sorter.add(key, item);
  expect(readdirSync(folder).length).toBeGreaterThan(5);
  expect([...sorter.sorted()]).toMatchObject(items.sort((a, b) => a.key - b.key));
});

test("the import's line reader accepts a line longer than its buffer, up to a limit", () => {
  const file = path.join(newFolder(), 'file');
  const lines = ['a', '€'.repeat(100_000), '', 'b'];
  writeFileSync(file, lines.join('\n'));
  expect([...linesOf(file)]).toEqual(lines);
  expect(() => [...linesOf(file, 1000)]).toThrow('has a line of more than 1000 bytes');
});

test('imported messages count as read, however many conversations somebody has', async () => {
  const message = { type: 'message', nick: 'ann', time: '2020-01-01T00:00:00Z', text: 'x' };
  const messages = Array.from({ length: 260 }, (_, at) => ({ ...message, room: ['ann', `p${at}`] }));
  const { chat } = await imported({ all: jsonl({ type: 'synod', version: 1 }, ...messages, { type: 'end' }) }, 'ann');
  const ann = chat.personNamed('ann')?.key ?? '';
  expect([chat.conversations(ann).length, listOwnRooms(restored(chat), asPerson(ann), 260)]).toEqual([260, []]);
});
