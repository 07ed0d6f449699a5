import type { Command, CommandOf } from '../../../src/chat/api/commands';
import { answerQuery, queryOf } from '../../../src/chat/api/queries';
import { invitationsLeft } from '../../../src/chat/rules/allowances';
import type { Person } from '../../../src/chat/state/people';
import { DAY_MS, JOIN_LINKS } from '../../../src/chat/values/limits';
import { PEOPLE } from '../../../src/client/commands/people';
import { keyFor, sender } from '../../support/people';
import { VERSION_0_5 } from '../../support/releases';
import { ALICE, audited, BOB, code, id, restored, verdicts, World } from './world';

type Terms = Partial<CommandOf<'add-join-link'>>;
const add = (terms: Terms = {}): Command => ({
  type: 'add-join-link',
  days: 7,
  uses: 2,
  rooms: [],
  code: code('team'),
  ...terms,
});
const LINK = { code: code('team') };
const closed = (limits = {}) => World.withTwo(limits).governedBy(ALICE, { mode: 'closed' });
const listed = ({ state }: World) =>
  answerQuery(queryOf('join-links'), { state: restored(state), ...sender(keyFor(ALICE)) }).answer;

test('a join link admits no more people than its limit, even if they join concurrently, and retries and refusals do not use it up', () => {
  const world = closed();
  world.does(ALICE, add());
  const tries = ['bob', 'a b', '', 'eve', 'eve'].map((nick) => world.knock(id(1), nick, LINK));
  expect([...tries, world.knock(BOB, 'bob', LINK)]).toEqual(['nick-in-use', 'bad-nick', 'bad-nick', 'in', 'in', 'in']);
  const { opened } = world.apply(world.opening(id(2), 'tom', LINK), world.opening(id(3), 'sam', LINK));
  expect(opened.map(({ refusal }) => refusal?.message)).toEqual([undefined, expect.stringContaining('used up')]);
  expect(listed(world)).toMatchObject({
    rows: [{ number: 1, status: 'used up', by: 'alice', joined: ['eve', 'tom'] }],
  });
  expect(audited(world).at(-1)).toBe('tom has joined, invited by alice with join link 1');
});

test.each<[string, (world: World) => unknown]>([
  ['it expires', (world) => world.sweep(7 * DAY_MS + 1)],
  ['another admin revokes it', (world) => world.does(BOB, { type: 'revoke-join-link', number: 1 })],
  ['its creator is demoted', (world) => world.does(BOB, { type: 'role', who: 'alice', role: 'member' })],
  ['its creator is removed', (world) => world.does(BOB, { type: 'remove-person', who: 'alice', text: '' })],
  ['its creator is recovered', (world) => world.does(BOB, { type: 'recover', nick: 'alice', code: code('new') })],
])('a join link creates no account after %s', (_, end) => {
  const world = closed();
  world.does(ALICE, add(), { type: 'role', who: 'bob', role: 'admin' });
  end(world);
  expect([world.knock(id(1), 'eve', LINK), world.state.people.size]).toEqual(['bad-code', 2]);
});

test.each([
  ['signing out', 'laptop', false],
  ['reporting another credential as stolen', 'stolen', true],
])('invitation links stay valid after their creator has removed a credential by %s', (_, device, stolen) => {
  const world = closed();
  world.does(ALICE, add(), { type: 'invite-person', nick: 'tom', code: code('tom') });
  world.does(
    ALICE,
    { type: 'add-token', name: 'stolen', code: code('token'), full: true },
    { type: 'invite', code: code('own') },
  );
  expect(verdicts(world.does(ALICE, { type: 'remove-device', device, stolen }))).toEqual(['ok']);
  const tries = ['team', 'tom', 'own'].map((name, at) => world.knock(id(1 + at), name, { code: code(name) }));
  expect(tries).toEqual(['in', 'in', 'in']);
});

test("a member cannot register a join link's code as their own credential, which would sign newcomers in to that member's account", () => {
  const world = closed();
  world.does(ALICE, add());
  const traps: Command[] = [
    { type: 'invite', ...LINK },
    { type: 'invite-person', nick: 'trap', ...LINK },
    { type: 'add-token', name: '', ...LINK },
    { type: 'add-recovery-code', ...LINK },
  ];
  expect(verdicts(world.does(BOB, ...traps))).toEqual(traps.map(() => 'bad-code'));
});

test('a join link cannot be used to take over an invited account, to restore a removed account, or to give a known device a second account', () => {
  const world = closed();
  world.does(ALICE, add(), { type: 'invite-person', nick: 'eve', code: code('eve') });
  expect(world.knock(id(1), 'eve', LINK)).toBe('nick-in-use');
  expect(world.knock(id(2), 'tom', { ...LINK, key: keyFor(BOB), named: true })).toBe('other-person');
  world.does(ALICE, { type: 'remove-person', who: 'bob', text: '' });
  expect(world.knock(BOB, 'bob', LINK)).toBe('bad-code');
});

test("newcomers start in the link's rooms, except those that were since deleted or made private", () => {
  const world = closed({ roomsPerPerson: 8, rooms: 20, foundedPerPerson: 20 });
  const hide = (room: string): Command => ({ type: 'set-room-option', room, option: 'invite-only', on: true });
  const rooms = ['public', 'private', 'later', 'gone'];
  for (const room of rooms) world.join(ALICE, room);
  expect(verdicts(world.does(ALICE, hide('private'), add({ rooms: ['!audit'] }), add({ rooms })))).toEqual([
    'ok',
    'no-such-room',
    'ok',
  ]);
  world.does(ALICE, hide('later'), { type: 'delete-room', room: 'gone', confirmed: true });
  world.open(id(1), 'eve', LINK);
  expect([...(world.state.personNamed('eve')?.rooms.keys() ?? [])]).toEqual(['public', 'private']);
});

test('people who joined by a link have the default invitation allowance, even after its creator steps down', () => {
  const world = closed({ invitationsPerMember: 1 });
  world.does(ALICE, add());
  expect([world.knock(id(1), 'eve', LINK), world.knock(id(2), 'tom', LINK)]).toEqual(['in', 'in']);
  world.does(ALICE, { type: 'role', who: 'bob', role: 'admin' }, { type: 'role', who: 'alice', role: 'member' });
  expect(invitationsLeft(world.state, world.state.personNamed('eve') as Person)).toBe(1);
});

test('at the limit on join links, a new link is accepted only if it can replace an expired or revoked link, and it gets a new number', () => {
  const world = closed();
  const number = JOIN_LINKS.maxLinks;
  for (let at = 0; at < number; at += 1) world.does(ALICE, add({ code: code(`link ${at}`) }));
  expect(verdicts(world.does(ALICE, add(), { type: 'revoke-join-link', number }, add()))).toEqual([
    'list-full',
    'ok',
    'ok',
  ]);
  expect(audited(world).at(-1)).toBe(`alice created join link ${number + 1}: 2 uses, 7 days`);
});

test('/people link parses its days, number of uses and rooms, and rejects values out of range', () => {
  const actionOf = (typed: string) => PEOPLE.action(typed, '', '');
  expect(actionOf('link')).toMatchObject({ invitation: { days: 7, uses: 100, rooms: [] } });
  expect(actionOf('link 30 500 #ops, #2026')).toMatchObject({
    invitation: { days: 30, uses: 500, rooms: ['#ops', '#2026'] },
  });
  for (const terms of ['0', '366', '7 10001', '1 2 3']) expect(actionOf(`link ${terms}`).type).toBe('problem');
});

describe('when a member has joined with one of two join links,', () => {
  const OTHER = { code: code('other') };
  const OPEN = 'in';
  const ENDED = 'bad-code';
  const remove = (who: string): Command => ({ type: 'remove-person', who, text: '' });

  function afterCommand(command: Command, version?: number): readonly string[] {
    const world = World.withTwo({}, version).governedBy(ALICE, { mode: 'closed' });
    world.does(ALICE, add(), add(OTHER), { type: 'invite-person', nick: 'tom', code: code('tom') });
    world.does(ALICE, { type: 'add-bot', nick: 'robot', room: '', renew: false, code: code('robot') });
    world.open(id(1), 'eve', LINK);
    expect(verdicts(world.does(ALICE, command))).toEqual(['ok']);
    return [world.knock(id(2), 'alias', LINK), world.knock(id(3), 'twin', OTHER)];
  }

  test.each<[string, Command, readonly string[]]>([
    ['removing that member revokes both links', remove('eve'), [ENDED, ENDED]],
    ['removing another member revokes both links', remove('bob'), [ENDED, ENDED]],
    ['erasing that member revokes both links', { type: 'erase-person', who: 'eve', confirmed: true }, [ENDED, ENDED]],
    ['making that member a guest revokes the used link', { type: 'make-guest', who: 'eve', until: 0 }, [ENDED, OPEN]],
    [
      'an admin can remove that member and keep both links',
      { type: 'remove-keeping-links', who: 'eve', text: '' },
      [OPEN, OPEN],
    ],
    ['removing a bot revokes neither link', remove('robot'), [OPEN, OPEN]],
    ['removing an invitee who never joined revokes neither link', remove('tom'), [OPEN, OPEN]],
  ])(
    'removing a member revokes the join links with which they could return, unless the admin keeps them (%s)',
    (_, command, outcomes) => {
      expect(afterCommand(command)).toEqual(outcomes);
    },
  );

  test('removing that member leaves both links valid while the cluster still runs the protocol of 0.4.0', () => {
    expect(afterCommand(remove('eve'), VERSION_0_5 - 1)).toEqual([OPEN, OPEN]);
  });
});
