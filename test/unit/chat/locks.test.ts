/** Tests locks: who holds one, who waits for it, who may release it, and who can see its details. */

import type { Command, CommandOf, Entry } from '../../../src/chat/api/commands';
import { Locks, MAX_CLAIMS, MAX_LOCKS, MAX_QUEUE, SHARE_OF_QUEUE } from '../../../src/chat/features/programs/locks';
import { keyFor } from '../../support/people';
import { formattedQuery, runQuery } from './queries';
import { ALICE, BOB, code, type Done, id, restored, verdicts, World } from './world';

const CAROL = id(0xc);
const BOT = id(0xb07);
const LEASE = { claim: 'job', leaseMs: 5000 };

function lock(more: Partial<CommandOf<'lock'>> = {}): Command {
  return { type: 'lock', name: 'staging', claim: '', room: '', text: '', leaseMs: 0, wait: true, ...more };
}
const unlock = (claim = '', name = 'staging'): Command => ({ type: 'unlock', name, claim, nick: '' });
const unlockOf = (nick: string, name = 'staging'): Command => ({ type: 'unlock', name, claim: '', nick });
const many = (count: number, one: (at: number) => Command) => Array.from({ length: count }, (_, at) => one(at));
const RENEW: Command = { type: 'renew', name: 'staging', claim: 'job' };

/** Alice is the admin. Alice, Bob and Carol are in the lobby. */
function scene(limits = {}): World {
  const world = World.withTwo(limits).governedBy(ALICE, { anonymousUsers: true });
  world.open(CAROL, 'carol');
  world.join(CAROL, 'lobby');
  return world;
}

/** Bob owns the bot `robot`. */
function withBot(limits = {}): World {
  const world = scene(limits);
  world.does(BOB, { type: 'add-bot', nick: 'robot', room: 'lobby', renew: false, code: code('robot') });
  world.open(BOT, '', { code: code('robot') });
  return world;
}

/** Returns the lock's holder, followed by those who wait for it. */
const queue = ({ state }: World) =>
  runQuery(state, keyFor(ALICE), 'locks', { name: 'staging' })?.map(({ nick }) => nick);
const fence = ({ state }: World) => state.table(Locks).byKey.get('staging')?.claims[0]?.fence ?? 0;
const seen = ({ events }: Done) =>
  events.map(({ room, kind, nick, details = '{}', text }) =>
    [room, JSON.parse(details).how ?? kind, nick, text].join(' ').trim(),
  );

/** The expiry entry that a leader would now propose for this person's lease. */
function expiry({ state }: World, session: string): Entry {
  const person = keyFor(session);
  const { id: claim = '', round = 0 } =
    state
      .table(Locks)
      .byKey.get('staging')
      ?.claims.find((one) => one.person === person) ?? {};
  return { type: 'expire', lock: 'staging', person, claim, round };
}

describe('acquiring and releasing a lock', () => {
  test('log order decides the holder, and each new holder gets a greater fencing token', () => {
    const world = scene();
    const first = world.apply(
      world.group(CAROL, lock({ text: 'testing' })),
      world.group(BOB, lock({ name: 'Staging' })),
      world.group(ALICE, lock()),
    );
    expect(seen(first)).toEqual(['lobby locked carol testing', 'lobby lock-wanted bob', 'lobby lock-wanted alice']);
    const fences = [fence(world)];
    expect(seen(world.does(BOB, unlock()))).toEqual(['lobby withdrawn bob']);
    expect(seen(world.does(CAROL, unlock()))).toEqual(['lobby released carol', 'lobby locked alice']);
    fences.push(fence(world));
    world.does(ALICE, unlock());
    expect(world.state.table(Locks).byKey.size).toBe(0);
    world.does(BOB, lock());
    fences.push(fence(world));
    expect(fences).toEqual([...new Set(fences)].sort((a, b) => a - b));
  });

  test('repeating a lock request changes nothing, and a request that does not want to wait is refused if somebody else holds the lock', () => {
    const world = scene();
    world.does(BOB, lock());
    world.does(CAROL, lock());
    const again = world.apply(
      world.group(BOB, lock(), lock({ wait: false })),
      world.group(CAROL, lock(), lock({ wait: false })),
      world.group(ALICE, lock({ wait: false })),
    );
    expect([verdicts(again), again.events, queue(world)]).toEqual([
      ['ok', 'ok', 'ok', 'locked', 'locked'],
      [],
      ['bob', 'carol'],
    ]);
  });

  test('a lock without a lease never expires, and survives its session and a restart', () => {
    const world = scene();
    world.does(BOB, lock(), { type: 'close' });
    world.sweep(30 * 86_400_000);
    world.apply(expiry(world, BOB));
    expect(runQuery(restored(world.state), keyFor(ALICE), 'locks')).toMatchObject([{ nick: 'bob', holds: true }]);
  });

  test('a lock request is refused for an anonymous user, an invalid name, an overlong reason, a room that the user is not in, or an invalid lease', () => {
    const world = scene({ sessions: 20 });
    world.open(BOT, 'anonymous', { anonymous: true });
    expect(verdicts(world.does(BOT, { type: 'join', room: 'lobby' }, lock()))).toEqual(['ok', 'not-allowed']);
    const tried = [
      { name: 'a b' },
      { text: 'x'.repeat(41) },
      { room: 'garden' },
      { ...LEASE, leaseMs: 999 },
      { leaseMs: 5000 },
    ];
    expect(verdicts(world.does(BOB, ...tried.map(lock)))).toEqual([
      'bad-text',
      'text-too-long',
      'not-in-room',
      'bad-text',
      'bad-text',
    ]);
    expect(world.state.table(Locks).byKey.size).toBe(0);
  });

  test("a person and their bots share one quota of places in each lock's queue, and one quota of requests across all locks", () => {
    const world = withBot({ sessionWindow: 256 });
    world.does(BOT, ...many(SHARE_OF_QUEUE, (at) => lock({ claim: `job${at}` })));
    const tries = (name: string) => [BOB, BOT, CAROL].flatMap((who) => verdicts(world.does(who, lock({ name }))));
    expect(tries('staging')).toEqual(['list-full', 'list-full', 'ok']);
    world.does(BOB, ...many(MAX_CLAIMS - SHARE_OF_QUEUE, (at) => lock({ name: `other${at}` })));
    Object.assign(world, { state: restored(world.state) });
    expect(tries('one-more')).toEqual(['list-full', 'list-full', 'ok']);
  });

  test("a lock's queue and the number of locks in the cluster are limited", () => {
    const world = scene({ sessions: 100, people: 100, sessionWindow: 256 });
    for (let number = 0x80; number < 0x80 + MAX_QUEUE / SHARE_OF_QUEUE; number += 1) {
      world.open(id(number), `n${number}`);
      world.does(
        id(number),
        { type: 'join', room: 'lobby' },
        ...many(SHARE_OF_QUEUE, (at) => lock({ claim: `${at}` })),
      );
    }
    expect([queue(world)?.length, verdicts(world.does(CAROL, lock()))]).toEqual([MAX_QUEUE, ['list-full']]);
    for (let number = 0x100; world.state.table(Locks).byKey.size < MAX_LOCKS; number += 1) {
      world.open(id(number), `n${number}`);
      world.does(
        id(number),
        { type: 'join', room: 'lobby' },
        ...many(MAX_CLAIMS, (at) => lock({ name: `${number}-${at}` })),
      );
    }
    expect([CAROL, ALICE].flatMap((who) => verdicts(world.does(who, lock({ name: 'one-more' }))))).toEqual([
      'list-full',
      'ok',
    ]);
  });
});

describe('the lease of a lock', () => {
  test("ends with the leader's expiry entry, and the next waiter gets the lock", () => {
    const world = scene();
    world.does(BOB, lock(LEASE));
    world.does(CAROL, lock());
    const end = expiry(world, BOB);
    expect(seen(world.apply(end, end))).toEqual(['lobby expired bob', 'lobby locked carol']);
    expect(verdicts(world.does(BOB, RENEW, unlock('job')))).toEqual(['no-claim', 'no-claim']);
  });

  test.each<[string, readonly Command[]]>([
    ['renewed', [RENEW]],
    ['requested again', [lock(LEASE)]],
    ['released and acquired again', [unlock('job'), lock(LEASE)]],
  ])('is not ended by a late expiry entry if the lock was %s in the meantime', (_, commands) => {
    const world = scene();
    world.does(BOB, lock(LEASE));
    const end = expiry(world, BOB);
    world.apply(world.group(BOB, ...commands), end);
    expect(queue(world)).toEqual(['bob']);
  });

  test('cannot be changed: a holder who requests the lock again with a different lease duration is refused', () => {
    const world = scene();
    expect(
      verdicts(world.does(BOB, lock(LEASE), lock({ ...LEASE, leaseMs: 60_000 }), lock({ ...LEASE, leaseMs: 0 }))),
    ).toEqual(['ok', 'other-lease', 'other-lease']);
  });

  test.each<[string, string, Command]>([
    ['its holder', BOB, unlockOf('bob')],
    ['an admin', ALICE, unlockOf('bob')],
    ['the removal of its holder', ALICE, { type: 'remove-person', who: 'bob', text: '' }],
  ])(
    "that is revoked by %s keeps the lock blocked until the lease expires, because the holder's program may still be running",
    (_, who, command) => {
      const world = scene();
      world.does(BOB, lock(LEASE));
      world.does(CAROL, lock());
      expect(seen(world.does(who, command))).toContain('lobby stopping bob');
      expect(verdicts(world.does(BOB, RENEW, lock(LEASE)))).not.toContain('ok');
      expect([seen(world.does(ALICE, unlockOf('bob'))), queue(world)]).toEqual([[], ['bob', 'carol']]);
      world.apply(expiry(world, BOB));
      expect(queue(world)).toEqual(['carol']);
    },
  );

  test('does not expire in a log round that has already reached its work limit', () => {
    const world = scene({ roundWork: 1024 });
    world.does(BOB, lock(LEASE));
    const long: Command = { type: 'say', room: 'lobby', text: 'x'.repeat(100), kind: 'message' };
    world.apply(world.group(CAROL, ...new Array(12).fill(long)), expiry(world, BOB));
    expect(queue(world)).toEqual(['bob']);
  });
});

describe("releasing another person's lock", () => {
  test('is allowed for moderators of its room, admins, and the owner of a bot that holds it', () => {
    const world = scene();
    world.does(
      CAROL,
      { type: 'join', room: 'garden' },
      { type: 'add-bot', nick: 'robot', room: 'lobby', renew: false, code: code('robot') },
    );
    world.open(BOT, '', { code: code('robot') });
    const ends = (holder: string, room: string, by: string) => {
      world.does(holder, { type: 'join', room }, lock({ room }));
      const [verdict] = verdicts(world.does(by, unlock()));
      world.does(holder, unlock());
      return verdict;
    };
    expect([ends(BOB, 'lobby', CAROL), ends(BOT, 'lobby', BOB), ends(CAROL, 'lobby', BOT)]).toEqual(
      new Array(3).fill('missing-role'),
    );
    expect([ends(BOB, 'garden', CAROL), ends(BOB, 'garden', ALICE), ends(BOT, 'lobby', CAROL)]).toEqual([
      'ok',
      'ok',
      'ok',
    ]);
  });

  test("is refused if that person's lock was already released, so that the next holder keeps the lock", () => {
    const world = scene();
    world.does(BOB, lock());
    world.does(CAROL, lock());
    const done = world.does(ALICE, unlock(), unlockOf('bob'), unlockOf('bob'), unlockOf('nobody'));
    expect([verdicts(done), queue(world)]).toEqual([['nick-needed', 'ok', 'no-claim', 'no-such-person'], ['carol']]);
    expect(verdicts(world.does(BOB, unlockOf('carol')))).toEqual(['missing-role']);
  });

  test('with the lock name `*` releases all locks of that person and their bots if an admin asks, and no lock if a member asks', () => {
    const world = withBot();
    world.does(BOB, lock(), lock({ name: 'other' }));
    world.does(BOT, lock(LEASE), lock({ name: 'third' }));
    world.does(CAROL, lock());
    expect([CAROL, ALICE].flatMap((who) => verdicts(world.does(who, unlockOf('bob', '*'))))).toEqual([
      'no-claim',
      'ok',
    ]);
    expect([[...world.state.table(Locks).byKey.keys()], queue(world)]).toEqual([['staging'], ['carol']]);
  });

  test('by removing that person from the chat passes the lock to the next person in the queue, not to a second request of the removed person', () => {
    const world = scene();
    world.does(BOB, lock(), lock({ claim: 'second' }));
    world.does(CAROL, lock());
    const done = world.does(ALICE, { type: 'remove-person', who: 'bob', text: '' });
    expect(seen(done).slice(0, 3)).toEqual(['lobby withdrawn bob', 'lobby ended bob', 'lobby locked carol']);
  });
});

describe('lock visibility', () => {
  /** Bob holds the lock in his private room. */
  function hidden(): World {
    const world = scene();
    world.does(
      BOB,
      { type: 'join', room: 'staff' },
      { type: 'set-room-option', room: 'staff', option: 'invite-only', on: true },
      lock({ room: 'staff', text: 'merger', claim: 'mine' }),
    );
    return world;
  }

  test("anybody can look up a lock's holder, but only readers of its room see the room and the reason", () => {
    const world = hidden();
    expect(runQuery(world.state, keyFor(CAROL), 'locks')).toEqual([]);
    for (const rows of [
      runQuery(world.state, keyFor(CAROL), 'locks', { name: 'staging' }),
      runQuery(world.state, keyFor(ALICE), 'locks'),
    ])
      expect(rows).toMatchObject([{ nick: 'bob', claim: '', room: '', text: '' }]);
    expect(seen(world.does(CAROL, lock({ text: 'a fix' })))).toEqual(['lobby lock-wanted carol a fix']);
    expect(formattedQuery(world.state, keyFor(BOB), 'locks')).toEqual([
      'staging: bob holds it since 0: merger',
      'carol waits since 0: a fix',
    ]);
  });

  test.each<[string, Command | undefined]>([
    ['may post there', undefined],
    ['was kicked', { type: 'kick', room: 'lobby', who: 'carol', text: '' }],
    ['is muted there', { type: 'silence', room: 'lobby', who: 'carol', on: true }],
    ['may not start messages', { type: 'set-room-option', room: 'lobby', option: 'announcements', on: true }],
    ['cannot post as it is archived', { type: 'set-room-option', room: 'lobby', option: 'archived', on: true }],
  ])(
    "the lock holder's room is told that a user waits for the lock only if that user may post in the room (case: the user %s)",
    (_, barrier) => {
      const world = scene();
      world.does(BOB, lock());
      world.join(CAROL, 'garden');
      if (barrier) expect(verdicts(world.does(ALICE, barrier))).toEqual(['ok']);
      const told = seen(world.does(CAROL, lock({ room: 'garden', text: 'a fix' }), unlock()));
      expect(told.filter((one) => one.startsWith('garden'))).toHaveLength(2);
      expect(told.filter((one) => one.startsWith('lobby'))).toEqual(
        barrier ? [] : ['lobby lock-wanted carol', 'lobby withdrawn carol'],
      );
    },
  );

  test.each<Command>([
    { type: 'delete-room', room: 'staff', confirmed: true },
    { type: 'leave', room: 'staff', text: '' },
  ])('a lock stays held but loses its room and reason when the room disappears after a $type command', (command) => {
    const world = hidden();
    world.does(BOB, command);
    world.timeMs += 30 * 86_400_000;
    world.sweep(0);
    expect(world.state.roomNamed('staff')).toBeUndefined();
    expect(world.state.table(Locks).byKey.get('staging')?.claims).toMatchObject([{ room: '', why: '' }]);
    expect(runQuery(world.state, keyFor(CAROL), 'locks')).toEqual([]);
    world.join(CAROL, 'staff');
    expect(verdicts(world.does(CAROL, unlock()))).toEqual(['missing-role']);
    expect([seen(world.does(BOB, unlock('mine'))), queue(world)]).toEqual([[], []]);
  });
});
