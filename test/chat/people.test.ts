/** Who owns a nick, who may connect, and what operators can do. */

import type { RulingKind } from '../../src/chat/access';
import { OPEN_TO_ALL } from '../../src/chat/access';
import type { Command } from '../../src/chat/commands';
import { ChatState } from '../../src/chat/state';
import { keyFor } from '../people';
import { askInWords, listMembers, listRooms } from './queries';
import { ALICE, BOB, id, say, told, verdicts, World } from './world';

const CAROL = id(0xc);
const AUDIT = '!audit';

const rule = (ruling: RulingKind, who: string, text = ''): Command => ({ type: 'rule', ruling, who, text });
const pardon = (ruling: RulingKind, who: string): Command => ({ type: 'pardon', ruling, who, text: '' });

/** Why an open was refused; '' when it was not. */
function refused(world: World, ...open: Parameters<World['open']>): string {
  return world.open(...open).opened[0]?.refusal?.code ?? '';
}

/** Alice, who is an operator, and Bob are in the lobby. */
function governed(limits = {}): World {
  return World.withTwo(limits).governedBy(ALICE);
}

/** The lines of the audit room. */
function audited(world: World): readonly string[] {
  return world.history.filter(({ kind }) => kind === 'audit').map(({ nick, text }) => `${nick} ${text}`);
}

describe('a nick', () => {
  test('belongs to the first person who takes it, even while offline and after all sessions ended', () => {
    const world = World.withTwo();
    expect(refused(world, CAROL, 'BOB')).toBe('nick-in-use');
    world.detach(BOB);
    expect(refused(world, CAROL, 'bob')).toBe('nick-in-use');
    world.does(BOB, { type: 'close' });
    expect(refused(world, CAROL, 'bob')).toBe('nick-in-use');
    expect(refused(world, id(1), 'bob', { key: keyFor(BOB) })).toBe('');
  });

  test('that looks like the nick of somebody else is refused, with the reason', () => {
    const world = new World();
    world.open(ALICE, 'alice');
    const { nick, refusal } = world.open(BOB, 'a1ice').opened[0] ?? {};
    expect({ nick, ...refusal }).toEqual({
      nick: 'a1ice',
      code: 'nick-in-use',
      message: 'a1ice looks like alice, which belongs to somebody else',
    });
    expect(verdicts(world.does(ALICE, { type: 'nick', nick: 'a1ice' }))).toEqual(['ok']);
  });

  test('can be released only by its owner, and not while they are called by it', () => {
    const world = World.withTwo();
    const release: Command = { type: 'release', nick: 'Bob' };
    expect(verdicts(world.does(ALICE, release))).toEqual(['not-your-nick']);
    expect(verdicts(world.does(BOB, release, { type: 'nick', nick: 'rob' }, release))).toEqual([
      'nick-in-use',
      'ok',
      'ok',
    ]);
    expect(refused(world, CAROL, 'bob')).toBe('');
  });

  test('can be offered to a nick or a key, and belongs to that person after they take it', () => {
    const world = World.withTwo();
    expect(verdicts(world.does(BOB, { type: 'give', nick: 'bob', to: 'nobody' }))).toEqual(['no-such-person']);
    expect(verdicts(world.does(ALICE, { type: 'give', nick: 'bob', to: 'alice' }))).toEqual(['not-your-nick']);
    const give: Command = { type: 'give', nick: 'bob', to: 'alice' };
    expect(verdicts(world.does(BOB, give, { type: 'nick', nick: 'robert' }, give))).toEqual([
      'nick-in-use',
      'ok',
      'ok',
    ]);
    // Until then it still belongs to Bob, and Alice cannot take one that only looks like it.
    expect(world.state.claims.of('bob')?.key).toBe(keyFor(BOB));
    expect(refused(world, CAROL, 'bob')).toBe('nick-in-use');
    expect(verdicts(world.does(ALICE, { type: 'nick', nick: 'b0b' }))).toEqual(['nick-in-use']);
    expect(told(world.does(ALICE, { type: 'nick', nick: 'bob' }))).toEqual(['nick lobby alice: bob']);
    expect(world.state.claims.of('bob')?.key).toBe(keyFor(ALICE));
    expect(verdicts(world.does(BOB, { type: 'nick', nick: 'bob' }))).toEqual(['nick-in-use']);
    world.does(ALICE, { type: 'give', nick: 'alice', to: keyFor(CAROL) });
    expect([refused(world, id(1), 'alice'), refused(world, CAROL, 'alice')]).toEqual(['nick-in-use', '']);
  });

  test('cannot be given away while its owner keeps one that looks like it', () => {
    const world = World.withTwo();
    world.does(BOB, { type: 'nick', nick: 'b0b' });
    expect(verdicts(world.does(BOB, { type: 'give', nick: 'bob', to: 'alice' }))).toEqual(['nick-in-use']);
    world.does(BOB, { type: 'nick', nick: 'robert' }, { type: 'release', nick: 'b0b' });
    expect(verdicts(world.does(BOB, { type: 'give', nick: 'bob', to: 'alice' }))).toEqual(['ok']);
  });

  test('must not look like a key', () => {
    const world = new World({ nameChars: 64 });
    expect(refused(world, ALICE, keyFor(BOB))).toBe('bad-nick');
  });

  test('has a limit for each person and for the cluster', () => {
    const world = new World({ sessions: 100, nicks: 4 });
    world.open(ALICE, 'a');
    for (const nick of ['b', 'c']) world.does(ALICE, { type: 'nick', nick });
    expect(verdicts(world.does(ALICE, { type: 'nick', nick: 'd' }))).toEqual(['too-many-nicks']);
    expect(verdicts(world.does(ALICE, { type: 'nick', nick: 'b' }))).toEqual(['ok']);
    expect([refused(world, BOB, 'e'), refused(world, CAROL, 'f')]).toEqual(['', 'too-many-nicks']);
    world.does(ALICE, { type: 'release', nick: 'a' });
    expect(refused(world, CAROL, 'f')).toBe('');
  });
});

describe('a session', () => {
  test('can be resumed only by its device', () => {
    const world = World.withTwo();
    expect(refused(world, BOB, 'bob', { key: keyFor(ALICE), resume: true })).toBe('session-gone');
    expect(refused(world, BOB, 'bob', { key: keyFor(ALICE) })).toBe('session-gone');
    expect(world.state.sessions.get(BOB)?.attachment).toBe(`${BOB}-1`);
    expect(refused(world, BOB, 'bob', { resume: true })).toBe('');
  });

  test('has a limit for each person, unless the configuration exempts that person', () => {
    const world = new World({ sessions: 100, nicksPerPerson: 100, nicks: 100 });
    const key = keyFor(ALICE);
    for (const number of [1, 2, 3]) expect(refused(world, id(number), `n${number}`, { key })).toBe('');
    expect(refused(world, id(4), 'n4', { key })).toBe('too-many-sessions');
    // Offline sessions are replaced, the one that has been offline for longest first.
    world.timeMs += 10;
    world.detach(id(3));
    world.timeMs += 10;
    world.detach(id(2));
    const applied = world.open(id(4), 'n4', { key });
    expect(applied.closed.map(({ session }) => session)).toEqual([id(3)]);
    expect(world.state.sessionsOf(key)).toHaveLength(3);
    world.apply({ type: 'access', rules: { ...OPEN_TO_ALL, unlimited: [key] } });
    expect(refused(world, id(5), 'n5', { key })).toBe('');
    expect(world.state.sessionsOf(key)).toHaveLength(4);
  });
});

test('a full cluster still admits operators, who can make room', () => {
  const world = new World({ sessions: 2, nicks: 2 }).governedBy(CAROL);
  expect([refused(world, ALICE, 'a'), refused(world, BOB, 'b'), refused(world, id(1), 'd')]).toEqual([
    '',
    '',
    'too-many-sessions',
  ]);
  expect(refused(world, CAROL, 'carol')).toBe('');
  world.does(CAROL, { type: 'access', mode: 'listed' });
  expect([...world.state.sessions.keys()]).toEqual([CAROL]);
});

describe('who may connect', () => {
  test('with access by a list: those on it, operators and the unlimited', () => {
    const world = new World();
    const [operators, listed, unlimited] = [[keyFor(ALICE)], [keyFor(BOB)], [keyFor(id(1))]];
    world.apply({ type: 'access', rules: { ...OPEN_TO_ALL, mode: 'listed', operators, listed, unlimited } });
    const who = [ALICE, BOB, id(1), CAROL];
    expect(who.map((session, at) => refused(world, session, `n${at}`))).toEqual(['', '', '', 'not-listed']);
    world.does(ALICE, rule('admit', keyFor(CAROL)));
    expect(refused(world, CAROL, 'carol')).toBe('');
    const expelled = world.does(ALICE, rule('expel', 'n1', 'away with you'));
    expect(expelled.closed.map(({ session, refusal }) => [session, refusal.code])).toEqual([[BOB, 'not-listed']]);
    expect(refused(world, BOB, 'bob')).toBe('not-listed');
    // The latest ruling counts.
    world.does(ALICE, rule('admit', keyFor(BOB)));
    expect(refused(world, BOB, 'bob')).toBe('');
    world.does(ALICE, rule('expel', keyFor(BOB)));
    expect(refused(world, BOB, 'bob')).toBe('not-listed');
  });

  test('operators can change the access mode until the configuration sets another one', () => {
    const world = governed();
    const listed = world.does(ALICE, { type: 'access', mode: 'listed' });
    expect(listed.closed.map(({ session }) => session)).toEqual([BOB]);
    world.governedBy(ALICE);
    expect(refused(world, CAROL, 'carol')).toBe('not-listed');
    const rules = { ...OPEN_TO_ALL, operators: [keyFor(ALICE)] };
    world.apply({ type: 'access', rules: { ...rules, mode: 'listed' } }, { type: 'access', rules });
    expect(refused(world, CAROL, 'carol')).toBe('');
  });

  test('a banned person cannot, is told why, and loses all sessions', () => {
    const world = governed();
    world.open(CAROL, '', { key: keyFor(BOB) });
    world.does(BOB, { type: 'direct', nick: 'alice', text: 'buy!', kind: 'message' });
    const applied = world.does(ALICE, rule('ban', 'bob', 'spam'));
    const [conversation] = world.state.conversations(keyFor(BOB));
    expect(told(applied)).toEqual([
      'leave lobby bob: was banned by alice: spam',
      `nick ${conversation} bob: bob_2`,
      `audit ${AUDIT} alice: banned bob (${keyFor(BOB)}): spam, by ${keyFor(ALICE)}`,
    ]);
    expect(listMembers(world.state, 'lobby').map(({ name }) => name)).toEqual(['alice']);
    // Others can take the nicks of a banned person.
    expect(world.state.claims.of('bob')).toBeUndefined();
    const refusal = { code: 'banned', message: 'you are banned by alice: spam' };
    expect(applied.closed).toEqual([BOB, CAROL].map((session) => ({ session, refusal })));
    expect(world.open(BOB, 'bob').opened).toMatchObject([{ refusal, nick: 'bob' }]);
    const key = keyFor(BOB);
    expect(verdicts(world.does(ALICE, pardon('ban', key), pardon('ban', key)))).toEqual(['ok', 'no-such-person']);
    expect(refused(world, BOB, 'bob')).toBe('');
    expect(told(world.join(BOB, 'lobby'))).toEqual(['join lobby bob_2']);
  });

  test('an expelled person cannot, but stays in their rooms', () => {
    const world = governed();
    world.does(ALICE, { type: 'access', mode: 'listed' });
    expect(refused(world, BOB, 'bob')).toBe('not-listed');
    expect(listMembers(world.state, 'lobby').map(({ name, online }) => [name, online])).toEqual([
      ['alice', true],
      ['bob', false],
    ]);
  });
});

describe('a guest', () => {
  test('is refused where the configuration has none, and let in elsewhere, whoever else must be on a list', () => {
    const world = governed();
    expect(refused(world, CAROL, 'carol', { guest: true })).toBe('no-guests');
    const rules = { ...OPEN_TO_ALL, mode: 'listed', operators: [keyFor(ALICE)], guests: true } as const;
    world.apply({ type: 'access', rules });
    expect([refused(world, CAROL, 'carol', { guest: true }), refused(world, id(1), 'dave')]).toEqual([
      '',
      'not-listed',
    ]);
    const without = world.apply({ type: 'access', rules: { ...rules, guests: false } });
    expect(without.closed.map(({ session }) => session)).toContain(CAROL);
  });

  test('is forgotten a minute after leaving, and the nick is free', () => {
    const world = World.withTwo({ offlineAfterMs: 1e9 });
    world.apply({ type: 'access', rules: { ...OPEN_TO_ALL, guests: true } });
    world.open(CAROL, 'carol', { guest: true });
    world.join(CAROL, 'lobby');
    world.sweep(100_000);
    expect(world.state.claims.of('carol')).toBeDefined();
    world.does(CAROL, { type: 'close' });
    expect(told(world.sweep(60_000))).toEqual([]);
    expect(told(world.sweep(1))).toEqual(['quit lobby carol: was away for too long']);
    expect(refused(world, id(1), 'carol')).toBe('');
  });
});

describe('operators', () => {
  const commands: readonly Command[] = [
    { type: 'rule', ruling: 'ban', who: 'alice', text: '' },
    { type: 'pardon', ruling: 'ban', who: 'alice', text: '' },
    { type: 'shut', room: 'lobby', text: '' },
    { type: 'reopen', room: 'lobby', text: '' },
    { type: 'slow', room: 'lobby', pauseMs: 1000 },
    { type: 'access', mode: 'listed' },
    { type: 'strip', nick: 'alice', text: '' },
  ];

  test.each(commands)('alone can use $type', (command) => {
    const world = governed();
    const before = [world.state.permissions.image(), [...world.state.claims], world.state.roomsByKey.get('lobby')];
    const plain = structuredClone(before);
    const applied = world.does(BOB, command);
    expect([verdicts(applied), applied.events]).toEqual([['not-operator'], []]);
    const after = [world.state.permissions.image(), [...world.state.claims], world.state.roomsByKey.get('lobby')];
    expect(structuredClone(after)).toEqual(plain);
  });

  test('cannot ban, mute or expel each other', () => {
    const world = governed();
    for (const ruling of ['ban', 'mute', 'expel'] as const) {
      expect(verdicts(world.does(ALICE, rule(ruling, 'alice')))).toEqual(['is-operator']);
    }
  });

  test('remove somebody from a room, who can join again', () => {
    const world = governed();
    const applied = world.does(ALICE, { type: 'kick', room: '#Lobby', who: 'BOB', text: 'cool down' });
    expect(told(applied).slice(0, 1)).toEqual(['kick lobby bob: alice: cool down']);
    expect(applied.audiences[0]).toEqual([ALICE, BOB].map(keyFor));
    expect(verdicts(world.say(BOB, 'lobby', 'hey'))).toEqual(['not-in-room']);
    expect(verdicts(world.join(BOB, 'lobby'))).toEqual(['ok']);
    const nobody: Command = { type: 'kick', room: 'lobby', who: 'carol', text: '' };
    const nowhere: Command = { type: 'kick', room: 'attic', who: 'bob', text: '' };
    expect(verdicts(world.does(ALICE, nobody, nowhere))).toEqual(['no-such-person', 'bad-room']);
  });

  test('are not bound by earlier rulings', () => {
    const world = governed();
    world.does(ALICE, rule('ban', 'bob'), rule('mute', keyFor(BOB)));
    expect(refused(world, BOB, 'bob')).toBe('banned');
    world.governedBy(BOB);
    expect(refused(world, BOB, 'bob')).toBe('');
  });

  test('take a nick from its owner', () => {
    const world = governed();
    expect(told(world.does(ALICE, { type: 'strip', nick: 'BOB', text: 'not yours' }))).toEqual([
      'nick lobby bob: bob_2',
      `audit ${AUDIT} alice: took the nick bob from ${keyFor(BOB)}: not yours, by ${keyFor(ALICE)}`,
    ]);
    expect(verdicts(world.does(ALICE, { type: 'strip', nick: 'bob', text: '' }))).toEqual(['no-such-person']);
    expect(refused(world, CAROL, 'bob')).toBe('');
  });

  test('leave whoever loses a nick with one that is free, and short enough', () => {
    const world = governed();
    world.does(BOB, { type: 'nick', nick: 'abcdefghij_2' });
    expect(told(world.does(ALICE, { type: 'strip', nick: 'abcdefghij_2', text: '' }))[0]).toBe(
      'nick lobby abcdefghij_2: abcdefghij_3',
    );
    expect(world.state.claims.of('abcdefghij_3')?.key).toBe(keyFor(BOB));
  });

  test('mute a person, who is told and can post nowhere', () => {
    const world = governed();
    expect(told(world.does(ALICE, rule('mute', 'bob', 'enough'))).slice(0, 1)).toEqual([
      'mute lobby bob: alice: enough',
    ]);
    const topic: Command = { type: 'topic', room: 'lobby', text: 'x' };
    const direct: Command = { type: 'direct', nick: 'alice', text: 'x', kind: 'message' };
    const others: readonly Command[] = [
      { type: 'away', text: 'x' },
      { type: 'nick', nick: 'x' },
      { type: 'retain', room: 'lobby', ageMs: 1, count: 1, bytes: 1, confirmed: true },
    ];
    for (const command of [say('lobby', 'x'), topic, direct, ...others]) {
      expect(verdicts(world.does(BOB, command))).toEqual(['muted']);
    }
    expect(told(world.does(BOB, { type: 'leave', room: 'lobby', text: 'x' }))).toEqual(['leave lobby bob']);
    expect(verdicts(world.join(BOB, 'lobby'))).toEqual(['ok']);
    expect(told(world.does(ALICE, pardon('mute', 'bob'))).slice(0, 1)).toEqual(['unmute lobby bob: alice']);
    expect(verdicts(world.say(BOB, 'lobby', 'x'))).toEqual(['ok']);
  });

  test('close a room: everybody has to leave, and nobody can join until it is open again', () => {
    const world = governed();
    const applied = world.does(ALICE, { type: 'shut', room: 'lobby', text: 'off topic' });
    expect(told(applied)[0]).toBe('shut lobby alice: off topic');
    expect(applied.audiences[0]).toEqual([ALICE, BOB].map(keyFor));
    expect(verdicts(world.say(BOB, 'lobby', 'x'))).toEqual(['not-in-room']);
    expect(verdicts(world.join(BOB, 'lobby'))).toEqual(['room-shut']);
    // Earlier lines can still be read.
    expect(world.state.readableRanges(keyFor(BOB), 0).map(({ room }) => room)).toEqual(['lobby']);
    world.does(ALICE, { type: 'reopen', room: 'lobby', text: '' });
    expect(verdicts(world.join(BOB, 'lobby'))).toEqual(['ok']);
  });

  test('put a room into slow mode: each person posts once, then waits; operators never wait', () => {
    const world = governed();
    world.open(CAROL, '', { key: keyFor(BOB) });
    world.does(ALICE, { type: 'appoint', room: 'lobby', who: 'bob', on: true });
    const applied = world.does(ALICE, { type: 'slow', room: 'lobby', pauseMs: 10_000 });
    expect(told(applied)[0]).toBe('slow lobby alice: 10000');
    expect(verdicts(world.does(ALICE, say('lobby', 'x'), say('lobby', 'y')))).toEqual(['ok', 'ok']);
    expect(verdicts(world.does(BOB, say('lobby', 'x'), say('lobby', 'y')))).toEqual(['ok', 'slow-mode']);
    world.timeMs += 4000;
    const early = world.does(CAROL, say('lobby', 'x'));
    expect(early.outcomes[0]?.refusal?.message).toBe('#lobby is in slow mode: one post every 10 s; wait 6 s');
    world.timeMs += 6000;
    expect(verdicts(world.does(CAROL, say('lobby', 'x')))).toEqual(['ok']);
    expect(world.state.roomsByKey.get('lobby')?.recentPosts).toEqual([{ key: keyFor(BOB), time: 10_000 }]);
    // Topics and nicks count too.
    const topic: Command = { type: 'topic', room: 'lobby', text: 'x' };
    expect(verdicts(world.does(CAROL, topic, { type: 'nick', nick: 'x' }))).toEqual(['slow-mode', 'slow-mode']);
    world.does(ALICE, { type: 'slow', room: 'lobby', pauseMs: 0 });
    expect(verdicts(world.does(BOB, say('lobby', 'x'), say('lobby', 'y')))).toEqual(['ok', 'ok']);
  });

  test('have a limit for the number of rulings', () => {
    const world = governed({ rulings: 2 });
    world.does(ALICE, rule('ban', keyFor(id(1))), rule('mute', keyFor(id(1))));
    const more = world.does(ALICE, rule('ban', keyFor(id(2))), rule('ban', keyFor(id(1)), 'for another reason'));
    expect(verdicts(more)).toEqual(['too-many-rulings', 'ok']);
    // A ruling that replaces another one does not add to the number.
    world.does(ALICE, pardon('mute', keyFor(id(1))), rule('admit', keyFor(id(1))));
    expect(verdicts(world.does(ALICE, rule('expel', keyFor(id(1)))))).toEqual(['ok']);
  });

  test('find all their commands, numbered, in a room that nobody else can read', () => {
    const world = governed();
    world.does(ALICE, { type: 'slow', room: 'lobby', pauseMs: 1000 }, rule('mute', 'bob'), rule('mute', 'nobody'));
    const by = `by ${keyFor(ALICE)}`;
    expect(audited(world)).toEqual([
      `configuration access open; operators ${keyFor(ALICE)}; 0 listed, 0 unlimited`,
      `alice posts in #lobby: once in 1 s, ${by}`,
      `alice muted bob (${keyFor(BOB)}), ${by}`,
    ]);
    expect(world.history.filter(({ kind }) => kind === 'audit').map(({ index }) => index)).toEqual([1, 2, 3]);
    const { state } = world;
    const [alice, bob] = [keyFor(ALICE), keyFor(BOB)];
    expect(state.resolveRoom(alice, AUDIT)).toBe(AUDIT);
    expect([state.canRead(alice, AUDIT), state.canRead(bob, AUDIT)]).toEqual([true, false]);
    expect(listRooms(state, bob).map(({ name }) => name)).toEqual(['lobby']);
    expect(verdicts(world.join(BOB, AUDIT))).toEqual(['bad-room']);
  });
});

describe('a ruling can be undone by the nick with which it was made', () => {
  const ROBERT: Command = { type: 'nick', nick: 'robert' };

  test.each<[RulingKind, RulingKind | undefined]>([
    ['ban', undefined],
    ['mute', undefined],
    ['expel', 'admit'],
    ['admit', 'expel'],
  ])('%s', (ruling, opposite) => {
    const undo = (who: string) => (opposite ? rule(opposite, who) : pardon(ruling, who));
    for (const who of ['bob', 'BOB', '\uff22ob', 'robert', keyFor(BOB)]) {
      const world = governed();
      // Bob changes his nick to robert. Later nobody owns either nick.
      world.does(BOB, ROBERT);
      world.does(ALICE, rule(ruling, 'bob'));
      for (const nick of ['bob', 'robert']) world.does(ALICE, { type: 'strip', nick, text: '' });
      expect(['bob', 'robert'].map((nick) => world.state.claims.of(nick))).toEqual([undefined, undefined]);
      expect(verdicts(world.does(ALICE, undo(who)))).toEqual(['ok']);
      expect(world.state.permissions.ruling(ruling, keyFor(BOB))).toBeUndefined();
    }
  });

  test('even if somebody else owns that nick now, who is not affected', () => {
    const world = governed();
    world.does(ALICE, rule('ban', 'bob'));
    expect(refused(world, CAROL, 'bob')).toBe('');
    expect(verdicts(world.does(ALICE, pardon('ban', 'bob')))).toEqual(['ok']);
    expect(refused(world, BOB, 'robert')).toBe('');
  });

  test('for the present owner of the nick rather than an earlier one', () => {
    const world = governed();
    world.does(ALICE, rule('mute', 'bob'));
    world.governedBy(ALICE, BOB).does(BOB, { type: 'nick', nick: 'robert' }, { type: 'release', nick: 'bob' });
    world.governedBy(ALICE).open(CAROL, 'bob');
    world.does(ALICE, rule('mute', 'bob'), pardon('mute', 'bob'));
    expect([BOB, CAROL].map((each) => Boolean(world.state.permissions.ruling('mute', keyFor(each))))).toEqual([
      true,
      false,
    ]);
  });

  test('but not if it fits several people', () => {
    const world = governed();
    world.does(ALICE, rule('ban', 'bob'));
    world.open(CAROL, 'bob');
    world.does(ALICE, rule('ban', 'bob'));
    const { refusal } = world.does(ALICE, pardon('ban', 'bob')).outcomes[0] ?? {};
    const keys = `${keyFor(BOB)}, ${keyFor(CAROL)}`;
    expect(refusal).toEqual({
      code: 'no-such-person',
      message: `several people had the nick bob; use a key instead: ${keys}`,
    });
  });

  test('even after a second ruling by key', () => {
    const world = governed();
    world.does(ALICE, rule('ban', 'bob'), rule('ban', keyFor(BOB), 'and again'), rule('mute', keyFor(BOB)));
    expect(verdicts(world.does(ALICE, pardon('ban', 'bob'), pardon('mute', 'bob')))).toEqual(['ok', 'ok']);
  });

  test('and a refusal says where to look', () => {
    const world = governed();
    const { refusal } = world.does(ALICE, pardon('ban', 'carol')).outcomes[0] ?? {};
    expect(refusal?.message).toBe('carol is not banned; /rulings shows who is');
  });
});

test('a nick finds only the person who has exactly it, not one with a similar nick', () => {
  const world = governed();
  expect(verdicts(world.does(ALICE, rule('ban', 'b0b')))).toEqual(['no-such-person']);
  world.does(BOB, { type: 'close' });
  expect(verdicts(world.does(ALICE, rule('ban', 'Bob')))).toEqual(['ok']);
});

test('ending thousands of sessions in one room takes no event for each', () => {
  const many = { sessions: 5000, nicks: 5000, roomsPerPerson: 3 };
  const world = new World(many).governedBy(ALICE);
  world.open(ALICE, 'alice');
  for (let number = 1; number <= 3000; number += 1) {
    world.open(id(number + 100), `n${number}`);
    world.join(id(number + 100), 'lobby');
  }
  const listed = world.does(ALICE, { type: 'access', mode: 'listed' });
  expect(listed.closed).toHaveLength(3000);
  expect(listed.events.map(({ kind }) => kind)).toEqual(['audit']);
});

test('a snapshot contains rulings, claims and the access mode', () => {
  const world = governed();
  world.does(ALICE, rule('ban', keyFor(CAROL), 'why'), rule('admit', keyFor(id(1))), {
    type: 'access',
    mode: 'listed',
  });
  world.does(ALICE, { type: 'shut', room: 'lobby', text: '' }, { type: 'join', room: 'attic' });
  world.does(ALICE, { type: 'slow', room: 'attic', pauseMs: 5000 });
  const walk = world.state.beginSnapshot();
  const chunks: unknown[] = [];
  for (let chunk = walk.next(2); chunk !== undefined; chunk = walk.next(2)) chunks.push(chunk);
  const restored = ChatState.restore(chunks);
  expect(restored.fullDigest()).toBe(world.state.fullDigest());
  expect(restored.permissions.image()).toEqual(world.state.permissions.image());
  expect([...restored.claims]).toEqual([...world.state.claims]);
  // The full digest notices a changed ruling or claim.
  for (const [kind, field] of [
    ['rulings', 4],
    ['claims', 2],
  ] as const) {
    const other = structuredClone(chunks) as [number, string, unknown[]][];
    (other.find(([, what]) => what === kind)?.[2] ?? [])[field] = keyFor(id(7));
    expect(ChatState.restore(other).fullDigest()).not.toBe(world.state.fullDigest());
  }
});

test('people can look up their nicks and who owns a nick, and operators all rulings', () => {
  const world = governed();
  world.does(BOB, { type: 'nick', nick: 'robert' });
  world.does(BOB, { type: 'give', nick: 'bob', to: 'alice' });
  const shown = (who: string, what: 'nicks' | 'whois' | 'rulings', name = '') =>
    askInWords(world.state, keyFor(who), what, name);
  expect(shown(BOB, 'nicks')).toEqual(['robert', `bob: offered to ${keyFor(ALICE)}`]);
  expect(shown(ALICE, 'nicks')).toEqual(['alice', 'bob: offered to you: /nick takes it']);
  expect(shown(ALICE, 'whois', 'BOB').slice(0, 2)).toEqual(['nick: robert', `key: ${keyFor(BOB)}`]);
  world.does(ALICE, rule('mute', 'robert', 'why'), { type: 'access', mode: 'listed' });
  expect(shown(ALICE, 'rulings')).toEqual([
    'access: listed',
    `operator: ${keyFor(ALICE)}`,
    `mute: robert, bob (${keyFor(BOB)}), by alice: why`,
  ]);
  expect(shown(BOB, 'rulings')).toEqual([]);
});

describe('the author of an event', () => {
  const authorsIn = (world: World) => world.history.filter(({ room }) => room !== AUDIT).map(({ author }) => author);

  test('is a number that stays with the person, and is that of the operator in a kick', () => {
    const world = World.withTwo();
    world.does(ALICE, { type: 'nick', nick: 'alicia' }, say('lobby', 'hi'));
    world.does(ALICE, { type: 'kick', room: 'lobby', who: 'bob', text: '' });
    expect(authorsIn(world)).toEqual([1, 2, 1, 1, 1]);
  });

  test('is not given out again: not after a guest has left, and not by an older copy of the log', () => {
    const [world, older] = [World.withTwo(), World.withTwo()];
    world.apply({ type: 'access', rules: { ...OPEN_TO_ALL, guests: true } });
    for (const guest of [CAROL, id(0xd)]) {
      world.open(guest, 'carol', { guest: true });
      world.does(guest, { type: 'join', room: 'lobby' }, { type: 'depart', text: '' });
    }
    older.sweep(1000);
    older.open(CAROL, 'carol');
    older.join(CAROL, 'lobby');
    expect([authorsIn(world), authorsIn(older)]).toEqual([
      [1, 2, 3, 3, 4, 4],
      [1, 2, 1000],
    ]);
  });
});
