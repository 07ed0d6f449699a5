import fc from 'fast-check';
import { GUEST_COMMANDS, GUEST_QUERIES } from '../../../src/chat/api/access';
import { type Command, GroupCommand } from '../../../src/chat/api/commands';
import { answerQuery, QUERIES, type QueryKind } from '../../../src/chat/api/queries';
import { invitationsLeft } from '../../../src/chat/rules/allowances';
import { mayRead, maySee } from '../../../src/chat/rules/visibility';
import { asPerson } from '../../../src/chat/values/actor';
import { type ChatLimits, FIRST_LIMITS } from '../../../src/chat/values/limits';
import { resolveText } from '../../../src/server/clients/resolve';
import { keyFor, sender } from '../../support/people';
import { valuesOf } from '../lib/values';
import { queriesWith, runQuery } from './queries';
import { ALICE, audited, BOB, code, id, restored, say, sweepDue, told, verdicts, World } from './world';

const CAROL = id(0xc);
const GUS = id(0x6);
const DAN = id(0xd);
const add = (nick: string, room = 'project'): Command => ({ type: 'add-to-room', room, nick });
const direct = (nick: string): Command => ({ type: 'say', room: `@${nick}`, text: 'hi', kind: 'message' });
const makeGuest = (who: string, until = 0): Command => ({ type: 'make-guest', who, until });
const inviteGuest = (nick: string, until = 0): Command => ({
  type: 'invite-guest',
  nick,
  room: 'project',
  until,
  code: code(nick + until),
});
const roomsOf = ({ state }: World, nick: string) => [...(state.personNamed(nick)?.rooms.keys() ?? [])];

/** Creates a chat whose admin is Alice. The member Bob moderates #project, where Gus is a guest, and the member Carol moderates #board. */
function withGuest({ carol = 'carol', board = 'board', until = 0 } = {}, limits: Partial<ChatLimits> = {}) {
  const world = World.withTwo({ ...FIRST_LIMITS, invitationsPerMember: 5, ...limits }).governedBy(ALICE);
  world.does(ALICE, { type: 'set-room-option', room: 'lobby', option: 'auto-join', on: true });
  world.open(CAROL, carol);
  world.does(CAROL, { type: 'join', room: board }, say(board, `@gus ${board}`), add('bob', board));
  world.does(BOB, { type: 'join', room: 'project' }, say('project', 'hello'), inviteGuest('gus', until));
  world.open(GUS, '', { code: code(`gus${until}`) });
  return { world, state: world.state, gus: world.state.personOf(keyFor(GUS)) };
}

describe('an unused invitation link that a member created', () => {
  const invite: Command = { type: 'invite-person', nick: 'dan', code: code('dan0') };
  const close = (room: string): Command => ({ type: 'set-room-option', room, option: 'invite-only', on: true });

  test.each<[string, Command[]]>([
    ['a guest', [inviteGuest('dan')]],
    ['an invitee added to the room', [invite, add('dan')]],
    ['an invitee invited to the room', [invite, { type: 'invite-to-room', room: 'project', nick: 'dan' }]],
  ])(
    'gives the invitee access to a private room only while the inviting member may still read that room (invitee: %s)',
    (_, commands) => {
      const reads = [false, true].map((isKicked) => {
        const { world, state } = withGuest();
        world.does(BOB, close('project'), add('alice'), ...commands);
        if (isKicked) world.does(ALICE, { type: 'kick', room: 'project', who: 'bob', text: '' });
        world.open(DAN, '', { code: code('dan0') });
        world.does(DAN, { type: 'join', room: 'project' });
        return mayRead(state, asPerson(state.personOf(keyFor(DAN))), 'project');
      });
      expect(reads).toEqual([true, false]);
    },
  );

  test('cannot be extended by an admin to a private room that the inviting member is not in', () => {
    const { world } = withGuest();
    world.does(BOB, invite);
    const applied = world.does(ALICE, { type: 'join', room: 'pay' }, close('pay'), add('dan', 'pay'));
    expect(verdicts(applied)).toEqual(['ok', 'ok', 'no-such-person']);
  });

  test('cannot be renewed by that member with a later guest end date than an admin has set', () => {
    const { world } = withGuest();
    world.does(BOB, inviteGuest('dan'));
    world.does(ALICE, makeGuest('dan', 2e12));
    expect(verdicts(world.does(BOB, inviteGuest('dan', 3e12)))).toEqual(['missing-role']);
  });

  test("no longer counts against the member's invitation allowance once a restore from backup has revoked it", () => {
    const { world, state } = withGuest();
    world.does(BOB, invite);
    state.endCode(state.editPerson(state.personNamed('dan')?.key ?? ''));
    expect(invitationsLeft(state, state.editPerson(keyFor(BOB)))).toBe(4);
  });
});

describe('a guest', () => {
  test('starts in one room, sees only that room and its members, and loses sight of them on leaving it', () => {
    const { world, state, gus } = withGuest();
    const seen = () =>
      (['rooms', 'directory'] as const).flatMap((what) => runQuery(state, gus, what)?.map(({ name }) => name));
    expect(seen()).toEqual(['project', 'bob', 'gus']);
    expect(audited(world)).toContain('bob invited gus as a guest of #project');
    const back = world.does(GUS, { type: 'leave', room: 'project', text: '' }, { type: 'join', room: 'project' });
    expect([verdicts(back), seen()]).toEqual([['ok', 'invite-only'], ['gus']]);
  });

  test('is restricted by an allowlist that names only existing commands and queries', () => {
    expect(GroupCommand.members.map(({ type }) => type)).toEqual(expect.arrayContaining([...GUEST_COMMANDS]));
    expect([...GUEST_QUERIES].filter((what) => !QUERIES.has(what as QueryKind))).toEqual([]);
  });

  test('learns nothing about hidden rooms and people: two chats that differ only in those give the same responses and charge the same work', async () => {
    const names = [
      '',
      'carol',
      '@carol',
      'bob,carol',
      '@bob,carol',
      'caro',
      'board',
      '#board',
      'board 99',
      'project carol',
      'project',
      'bob',
    ];
    const schemas = GroupCommand.members.filter(({ type }) => !['messages', 'close', 'depart'].includes(type));
    const samples = await Promise.all(schemas.map((schema) => fc.sample(valuesOf(schema), { seed: 1, numRuns: 1 })));
    const commands = samples.flat().flatMap((sample) =>
      // The sample `leave` command skips the last two names: if the guest left #project, all later commands would fail for that reason.
      names.slice(0, Object(sample).type === 'leave' ? -2 : undefined).flatMap((name) => {
        const valid = {
          nick: name,
          who: name,
          name,
          room: name,
          text: 'text',
          index: 1,
          tags: undefined,
          target: undefined,
        };
        const command = { ...sample, ...valid, create: undefined };
        return [
          command,
          { ...command, create: true, ...(('who' in sample || 'nick' in sample) && { room: 'project' }) },
        ];
      }),
    ) as unknown as Command[];
    const observe = ({ world, state, gus }: ReturnType<typeof withGuest>) => [
      ...[...commands, ...names.map((name) => say(name, 'text'))].map((command) => {
        const done = world.does(GUS, command);
        return [command.type, done.outcomes[0]?.refusal, told(done)];
      }),
      ...[...QUERIES.keys()].flatMap((what) =>
        [...names, ...'1234']
          .flatMap((name) => queriesWith(what, name))
          .map((query) => answerQuery(query, { state, ...sender(gus, keyFor(GUS)) })),
      ),
      resolveText(state, asPerson(gus), 'project', '@carol @bob'),
      roomsOf(world, 'gus'),
    ];
    const observed = observe(withGuest());
    expect(observed).toEqual(observe(withGuest({ carol: 'xenia', board: 'finance' })));
    expect(observed.at(-1)).toEqual(['project']);
  });

  test('can send direct messages only to people who share a room or who wrote first', () => {
    const { world, state, gus } = withGuest();
    expect(verdicts(world.does(GUS, direct('bob'), direct('alice')))).toEqual(['ok', 'no-such-nick']);
    world.does(ALICE, direct('gus'));
    expect(verdicts(world.does(GUS, direct('alice'), direct('alice,bob')))).toEqual(['ok', 'no-such-nick']);
    expect([ALICE, CAROL].map((one) => maySee(state, gus, keyFor(one)))).toEqual([true, false]);
  });

  test('can be invited to the chat through a public room by any member, is added to further rooms only by a moderator, and cannot moderate', () => {
    const { world } = withGuest();
    const promote: Command = { type: 'set-moderator', room: 'project', who: 'gus', on: true };
    expect(verdicts(world.does(BOB, add('gus', 'board'), promote))).toEqual(['missing-role', 'not-allowed']);
    expect(verdicts(world.does(CAROL, { type: 'join', room: 'project' }, inviteGuest('ivy')))).toEqual(['ok', 'ok']);
    expect(told(world.does(CAROL, { type: 'invite-to-room', room: 'board', nick: 'gus' }))).toEqual([
      'join board gus: asGuest: carol: 5',
      expect.stringContaining('carol added you to #board'),
    ]);
    world.does(ALICE, { type: 'remove-person', who: 'bob', text: '' });
    expect(verdicts(world.does(GUS, { type: 'topic', room: 'project', text: 'mine' }))).toEqual(['missing-role']);
  });

  test('is removed after the end date, and is still a guest when recovered', () => {
    const { world, state, gus } = withGuest({ until: 500 });
    expect([500, 501].map((time) => sweepDue(restored(state), time))).toEqual([false, true]);
    expect(world.sweep(500).closed).toEqual([]);
    expect(world.sweep(1).closed).toMatchObject([{ session: GUS, refusal: { code: 'removed' } }]);
    expect([world.knock(GUS, 'gus'), mayRead(state, asPerson(gus), 'project'), sweepDue(state, 501)]).toEqual([
      'removed',
      false,
      false,
    ]);
    world.does(ALICE, { type: 'recover', nick: 'gus', code: code('again') });
    world.sweep(1);
    expect(runQuery(state, keyFor(ALICE), 'guests')).toEqual([{ name: 'gus', until: 0, rooms: ['project'] }]);
  });

  test('who becomes a member loses the end date', () => {
    const { world, state, gus } = withGuest({ until: 500 });
    world.does(ALICE, { type: 'role', who: 'gus', role: 'member' });
    world.sweep(501);
    expect(mayRead(state, asPerson(gus), 'board')).toBe(true);
  });

  test('who has not used their invitation link yet keeps the guest role and end date if the link is renewed, and leaves the room if it is revoked', () => {
    const { world, state } = withGuest();
    world.timeMs = 10;
    const again: Command = { type: 'invite-person', nick: 'ivy', code: code('again') };
    const done = world.does(
      BOB,
      inviteGuest('ivy', 5),
      inviteGuest('ivy', 500),
      inviteGuest('ivy'),
      again,
      inviteGuest('carol'),
    );
    expect(verdicts(done)).toEqual(['not-allowed', 'ok', 'ok', 'ok', 'nick-in-use']);
    expect(runQuery(state, keyFor(ALICE), 'guests', { nick: 'ivy' })).toEqual([
      { name: 'ivy', until: 500, rooms: ['project'] },
    ]);
    world.does(BOB, { type: 'uninvite', nick: 'ivy' });
    expect(restored(state).roomNamed('project')?.members).toHaveLength(2);
  });

  test('who is demoted from member must first give up all bots, and loses their invitation links, moderator roles and access to other rooms', () => {
    const { world, state } = withGuest();
    world.does(
      CAROL,
      { type: 'invite-person', nick: 'twin', code: code('twin') },
      { type: 'add-bot', nick: 'spy', room: 'lobby', renew: false, code: code('spy') },
    );
    const done = world.does(
      ALICE,
      makeGuest('alice'),
      makeGuest('carol'),
      { type: 'remove-bot', nick: 'spy' },
      makeGuest('carol'),
    );
    expect(verdicts(done)).toEqual(['is-admin', 'not-allowed', 'ok', 'ok']);
    expect(world.knock(DAN, '', { code: code('twin') })).toBe('bad-code');
    expect([state.roomNamed('board')?.moderators, mayRead(state, asPerson(keyFor(CAROL)), 'project')]).toEqual([
      [],
      false,
    ]);
  });
});

describe('adding another person to a room', () => {
  const kinds = (world: World, by: string, command: Command) => world.does(by, command).events.map(({ kind }) => kind);

  test('makes that person a room member without asking, and tells the room if the person is offline', () => {
    const { world } = withGuest();
    world.unassign(CAROL);
    const done = world.does(
      BOB,
      { type: 'set-room-option', room: 'project', option: 'invite-only', on: true },
      add('carol'),
    );
    expect([told(done)[1], ...done.changed.values()]).toEqual(['join project carol: bob: 2', 'carol']);
  });

  test('only invites that person if they have just left the room, if they ignore the sender, or if the sender is not a full member', () => {
    const { world } = withGuest();
    world.does(BOB, { type: 'leave', room: 'board', text: '' });
    expect(kinds(world, CAROL, add('bob', 'board'))).toEqual(['invitation']);
    world.does(CAROL, { type: 'ignore', nick: 'bob', on: true });
    expect(kinds(world, BOB, add('carol'))).toEqual(['invitation']);
    world.open(DAN, 'dan', { visit: 'passer-by' });
    world.join(DAN, 'spam');
    expect(kinds(world, DAN, add('carol', 'spam'))).toEqual(['invitation']);
  });

  test.each([
    ['carol', 16, 8],
    ['gus', 16, 8],
    ['carol', 256, 2 + 32],
    ['ivy', 256, 16],
  ])(
    "stops at a cap below that person's room quota, so that others cannot use the quota up (user %s, quota: %i rooms, cap: %i rooms)",
    (nick, roomsPerPerson, max) => {
      const { world } = withGuest({}, { roomsPerPerson });
      world.does(BOB, inviteGuest('ivy'));
      for (const room of Array.from({ length: 40 }, (_, at) => `room-${at}`))
        world.does(BOB, { type: 'join', room }, add(nick, room), { type: 'leave', room, text: '' });
      expect(roomsOf(world, nick)).toHaveLength(max);
    },
  );
});
