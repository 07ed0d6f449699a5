import { toGroupCommands } from '../../../src/chat/api/commands';
import { PROTOCOL_VERSION } from '../../../src/protocol/wire/frames';
import { keyFor } from '../../support/people';
import { listMembers } from './queries';
import { ALICE, BOB, type Done, groupOf, id, LIMITS, say, sweepDue, told, verdicts, World } from './world';

/** Lists the people, out of Alice and Bob, who went online or offline in these results. */
function goers({ changed }: Done): readonly string[] {
  return [ALICE, BOB].filter((session) => changed.has(keyFor(session)));
}

describe('opening a session', () => {
  test('creates the session and its person, and keeps the spelling of the nick', () => {
    const world = new World();
    expect(world.open(ALICE, 'Alice').opened).toEqual([
      { session: ALICE, server: 1, assignment: `${ALICE}-1`, nick: 'Alice', position: 0 },
    ]);
    const key = keyFor(ALICE);
    const session = { person: key, device: key, server: 1, assignment: `${ALICE}-1`, online: true, lastSeq: 0 };
    expect(world.state.sessions.get(ALICE)).toMatchObject(session);
    expect(world.state.credentialsOf(key)).toMatchObject([{ key, name: 'laptop', since: 0 }]);
    expect(world.state.people.get(key)).toMatchObject({ key, nick: 'Alice', rooms: new Map() });
  });

  test('a second time, because the first response was lost, returns the same start position in the log', () => {
    const world = new World();
    world.open(BOB, 'bob');
    world.join(BOB, 'lobby');
    world.open(ALICE, 'alice');
    world.say(BOB, 'lobby', 'who is there?');
    expect(world.open(ALICE, 'alice').opened).toMatchObject([{ position: 1 }]);
    expect(world.open(ALICE, 'alice', { resume: true }).opened).toMatchObject([{ position: 2 }]);
  });

  test('has no effect before the log has been initialized with an ID', () => {
    const world = new World();
    world.state.logId = '';
    expect(world.open(ALICE, 'alice').opened).toEqual([]);
    expect(world.state.sessions.get(ALICE)).toBeUndefined();
  });

  test('uses the ID with which the log was first initialized; later initialization entries are ignored', () => {
    const world = new World();
    world.apply({ type: 'log-id', id: id(0x123), version: PROTOCOL_VERSION });
    expect(world.state.logId).toBe(id(0xfff));
  });

  test.each([
    ['a nick that somebody here has', 'ALICE', 'nick-in-use'],
    ['an invalid nick', 'a b', 'bad-nick'],
    ['an empty nick', '', 'bad-nick'],
  ])('is refused with %s', (_, nick, code) => {
    const world = World.withTwo();
    expect(world.open(id(1), nick).opened[0]?.refusal?.code).toBe(code);
    expect(world.state.sessions.get(id(1))).toBeUndefined();
  });

  test('is refused when the cluster is full', () => {
    const world = new World();
    for (let number = 1; number <= LIMITS.sessions; number += 1) world.open(id(number), `n${number}`);
    expect(world.open(id(99), 'late').opened[0]?.refusal?.code).toBe('too-many-sessions');
    expect(world.open(id(1), 'n1', { resume: true }).opened[0]?.refusal).toBeUndefined();
  });

  test('is refused if the session to resume has ended', () => {
    const world = new World();
    expect(world.open(ALICE, 'alice', { resume: true }).opened[0]?.refusal?.code).toBe('session-gone');
  });

  test('from a known device adds a session to its person, whichever nick it requests', () => {
    const world = World.withTwo();
    const { opened, events, changed } = world.open(id(1), 'alice', { key: keyFor(BOB) });
    expect([opened[0]?.refusal, events, changed.size]).toEqual([undefined, [], 0]);
    expect(told(world.say(id(1), 'lobby', 'also me'))).toEqual(['message lobby bob: also me']);
    expect(listMembers(world.state, 'lobby').map(({ name }) => name)).toEqual(['alice', 'bob']);
  });

  test("from a known device with an explicit nick is refused, unless that is the owner's current nick or an unclaimed former nick of theirs", () => {
    const world = World.withTwo();
    const own = { key: keyFor(BOB), named: true };
    expect(world.open(id(1), 'robert', own).opened[0]?.refusal).toEqual({
      code: 'other-person',
      message: 'this device is already signed in as bob',
    });
    world.does(BOB, { type: 'nick', nick: 'robert' });
    expect(world.open(id(1), 'BOB', own)).toMatchObject({ events: [], opened: [{ session: id(1) }] });
    expect(told(world.say(id(1), 'lobby', 'me'))).toEqual(['message lobby robert: me']);
    world.open(id(2), 'bob');
    expect(world.knock(id(3), 'bob', own)).toBe('other-person');
  });

  test("again under the person's former nick does not take that nick from its new holder", () => {
    const world = World.withTwo();
    world.does(BOB, { type: 'nick', nick: 'robert' });
    world.open(id(1), 'bob');
    expect(told(world.open(BOB, 'bob', { named: true }))).toEqual([]);
    expect(world.state.nicks.holderOf('bob')).toBe(keyFor(id(1)));
  });

  test("again on another connection keeps the session's state, and brings its owner back online", () => {
    const world = World.withTwo();
    world.say(ALICE, 'lobby', 'one');
    world.unassign(ALICE);
    const { events, changed } = world.open(ALICE, 'whatever', { resume: true, assignment: 'other' });
    expect([events, [...changed.keys()]]).toEqual([[], [keyFor(ALICE)]]);
    expect(world.state.sessions.get(ALICE)).toMatchObject({ assignment: 'other', lastSeq: 2, online: true });
    expect(listMembers(world.state, 'lobby')[0]).toMatchObject({
      name: 'alice',
      online: true,
      away: '',
      moderator: true,
      person: 1,
    });
  });

  test('discards the record of a room that the person has left, once all their clients have read the log beyond the leave event', () => {
    const world = World.withTwo();
    world.open(id(1), '', { key: keyFor(ALICE) });
    const leave = (room: string) => ({ type: 'leave', room, text: '' }) as const;
    world.does(ALICE, leave('lobby'), { type: 'join', room: 'garden' }, leave('garden'));
    const past = () => world.state.people.get(keyFor(ALICE))?.past.map(({ room, to }) => [room, to]);
    expect(past()).toEqual([
      ['lobby', 3],
      ['garden', 5],
    ]);
    for (const position of [0, 2]) {
      world.open(ALICE, 'alice', { resume: true, position });
      expect(past()).toHaveLength(2);
    }
    world.open(ALICE, 'alice', { resume: true, position: 4 });
    expect(past()).toHaveLength(2);
    world.open(id(1), '', { key: keyFor(ALICE), resume: true, position: 3 });
    expect(past()).toEqual([['garden', 5]]);
  });

  test('on a new connection keeps the session online when the old connection ends', () => {
    const world = World.withTwo();
    world.open(ALICE, 'alice', { resume: true, assignment: 'other' });
    expect(goers(world.unassign(ALICE))).toEqual([]);
    expect(goers(world.unassign(ALICE, 'other'))).toEqual([ALICE]);
    expect(goers(world.unassign(ALICE, 'other'))).toEqual([]);
  });

  test('brings a person online, until the last of their clients disconnects', () => {
    const world = World.withTwo();
    world.open(id(1), '', { key: keyFor(ALICE) });
    expect(goers(world.unassign(ALICE))).toEqual([]);
    expect(world.state.isOnline(keyFor(ALICE))).toBe(true);
    expect(goers(world.does(id(1), { type: 'close' }))).toEqual([ALICE]);
    expect(goers(world.open(ALICE, '', { resume: true }))).toEqual([ALICE]);
    expect(goers(world.open(id(1), '', { key: keyFor(ALICE) }))).toEqual([]);
  });
});

describe('commands of a session', () => {
  test('are applied once, and a retry gets the original result', () => {
    const world = World.withTwo();
    const group = {
      type: 'group',
      session: ALICE,
      firstSeq: 2,
      settled: 0,
      commands: toGroupCommands([say('lobby', 'a'), say('garden', 'b')]),
    } as const;
    const first = world.apply(group);
    expect(verdicts(first)).toEqual(['ok', 'not-in-room']);
    world.say(BOB, 'lobby', 'between');
    const again = world.apply(group);
    expect(again.events).toEqual([]);
    expect(again.outcomes).toEqual(first.outcomes);
  });

  test('that mix repeats with new commands have only the new commands applied', () => {
    const world = World.withTwo();
    world.say(ALICE, 'lobby', 'a');
    const group = {
      type: 'group',
      session: ALICE,
      firstSeq: 2,
      settled: 0,
      commands: toGroupCommands([say('lobby', 'a'), say('lobby', 'b')]),
    } as const;
    expect(told(world.apply(group))).toEqual(['message lobby alice: b']);
  });

  test('that skip sequence numbers are reported as a gap, and are not applied', () => {
    const world = World.withTwo();
    const early = world.apply({
      type: 'group',
      session: ALICE,
      firstSeq: 3,
      settled: 0,
      commands: toGroupCommands([say('lobby', 'early')]),
    });
    expect(early.gaps).toEqual([{ session: ALICE, expectedSeq: 2 }]);
    expect([early.events, early.outcomes]).toEqual([[], []]);
    expect(world.state.sessions.get(ALICE)?.lastSeq).toBe(1);
  });

  test('share one stored result record if they are consecutive and accepted, whereas each refused command gets a separate record', () => {
    const world = World.withTwo();
    const applied = world.does(
      ALICE,
      say('lobby', 'a'),
      say('lobby', 'b'),
      say('x', 'c'),
      say('x', 'd'),
      say('lobby', 'e'),
    );
    expect(applied.outcomes.map(({ firstSeq, count, refusal }) => [firstSeq, count, refusal?.code])).toEqual([
      [2, 2, undefined],
      [4, 1, 'not-in-room'],
      [5, 1, 'not-in-room'],
      [6, 1, undefined],
    ]);
  });

  test('are each refused if the session is unknown', () => {
    const world = new World();
    expect(verdicts(world.does(ALICE, say('lobby', 'a'), say('lobby', 'b')))).toEqual(['session-gone', 'session-gone']);
  });

  test('keep their outcomes for the length of the retry window', () => {
    const world = World.withTwo();
    for (let count = 0; count < 3 * LIMITS.sessionWindow; count += 1) world.say(ALICE, 'lobby', `${count}`);
    const { lastSeq } = world.state.sessions.get(ALICE) ?? { lastSeq: 0 };
    const firstSeq = lastSeq - LIMITS.sessionWindow + 1;
    const commands = Array.from({ length: LIMITS.sessionWindow }, () => say('lobby', 'again'));
    const again = world.apply({
      type: 'group',
      session: ALICE,
      firstSeq,
      settled: 0,
      commands: toGroupCommands(commands),
    });
    expect(verdicts(again)).toHaveLength(LIMITS.sessionWindow);
    expect(again.outcomes[0]?.firstSeq).toBe(firstSeq);
    expect(world.state.sessions.get(ALICE)?.outcomes.size).toBe(LIMITS.sessionWindow);
  });

  test('have their outcomes dropped once the client confirms them', () => {
    const world = World.withTwo();
    for (const text of ['a', 'b', 'c']) world.say(ALICE, 'lobby', text);
    const repeat = {
      type: 'group',
      session: ALICE,
      firstSeq: 1,
      commands: toGroupCommands(new Array(4).fill(say('lobby', 'x'))),
    } as const;
    expect(verdicts(world.apply({ ...repeat, settled: 0 }))).toHaveLength(4);
    world.apply({
      type: 'group',
      session: ALICE,
      firstSeq: 5,
      settled: 3,
      commands: toGroupCommands([say('lobby', 'd')]),
    });
    expect(world.state.sessions.get(ALICE)?.outcomes.size).toBe(2);
    const again = world.apply({ ...repeat, settled: 0 });
    expect([again.events, again.outcomes.map(({ firstSeq, count }) => [firstSeq, count])]).toEqual([[], [[4, 1]]]);
  });

  test('are still applied if the client wrongly confirms their results before they have run', () => {
    const world = World.withTwo();
    const group = {
      type: 'group',
      session: ALICE,
      firstSeq: 2,
      settled: 99,
      commands: toGroupCommands([say('lobby', 'a')]),
    } as const;
    expect(verdicts(world.apply(group))).toEqual(['ok']);
    expect(world.state.sessions.get(ALICE)?.outcomes.droppedThrough).toBe(2);
    expect(verdicts(world.say(BOB, 'lobby', 'b'))).toEqual(['ok']);
    expect(told(world.does(ALICE, say('lobby', 'a'), say('lobby', 'c')))).toEqual(['message lobby alice: c']);
  });

  test('that skip sequence numbers do not discard any stored results, even if they claim that the client has received those results', () => {
    const world = World.withTwo();
    world.apply({
      type: 'group',
      session: ALICE,
      firstSeq: 9,
      settled: 8,
      commands: toGroupCommands([say('lobby', 'early')]),
    });
    expect(world.state.sessions.get(ALICE)?.outcomes.droppedThrough).toBe(0);
  });

  test('that cause no event do not shift the log positions that are reported for the other commands', () => {
    const world = World.withTwo();
    const join = { type: 'join', room: 'lobby' } as const;
    const commands = [say('lobby', 'a'), join, say('lobby', 'b')];
    const first = world.does(ALICE, ...commands);
    const positions = first.outcomes.map(({ firstSeq, count, firstPosition }) => [firstSeq, count, firstPosition]);
    expect(positions).toEqual([
      [2, 1, 3],
      [3, 2, 3],
    ]);
    const again = world.apply({
      type: 'group',
      session: ALICE,
      firstSeq: 2,
      settled: 0,
      commands: toGroupCommands(commands),
    });
    expect(again.outcomes).toEqual(first.outcomes);
  });

  test('are refused after the session has closed', () => {
    const world = World.withTwo();
    const applied = world.does(ALICE, { type: 'close' }, say('lobby', 'late'));
    expect([verdicts(applied), applied.events]).toEqual([['ok', 'session-gone'], []]);
    expect(applied.closed.map(({ session }) => session)).toEqual([ALICE]);
    // The person stays in the room.
    expect(listMembers(world.state, 'lobby').map(({ name, online }) => [name, online])).toEqual([
      ['alice', false],
      ['bob', true],
    ]);
  });
});

describe('as time passes,', () => {
  test('event timestamps do not follow a clock that goes back by less than a second', () => {
    const world = World.withTwo();
    world.timeMs = 500;
    world.say(ALICE, 'lobby', 'a');
    world.timeMs = 100;
    expect(world.say(ALICE, 'lobby', 'b').events[0]?.time).toBe(500);
  });

  const unassign = (world: World, session: string) =>
    world.apply({ type: 'unassign', session, assignment: world.state.sessions.get(session)?.assignment ?? '' });

  test('an idle but connected session stays online, whereas an offline session ends after the session TTL', () => {
    const world = World.withTwo();
    expect(goers(unassign(world, ALICE))).toEqual([ALICE]);
    expect(world.sweep(LIMITS.sessionTtlMs).closed).toEqual([]);
    const swept = world.sweep(1);
    expect([swept.closed.map(({ session }) => session), swept.events, goers(swept)]).toEqual([[ALICE], [], []]);
  });

  test('an offline session is brought back online by a command or by a keep-alive from its own server, but not from another server', () => {
    const world = World.withTwo();
    for (const session of [ALICE, BOB]) unassign(world, session);
    expect(goers(world.apply({ type: 'touch', server: 2, sessions: [ALICE] }))).toEqual([]);
    expect(goers(world.apply({ type: 'touch', server: 1, sessions: [ALICE] }))).toEqual([ALICE]);
    expect(listMembers(world.state, 'lobby').map(({ online }) => online)).toEqual([true, false]);
    expect(goers(world.say(BOB, 'lobby', 'I was here'))).toEqual([BOB]);
  });

  test.each([
    [0, false],
    [1, true],
  ])('an offline session is due for cleanup only after its TTL (%d ms past the TTL, due: %s)', (ms, due) => {
    const world = World.withTwo();
    unassign(world, ALICE);
    expect(sweepDue(world.state, world.state.monotonicTime + LIMITS.sessionTtlMs + ms)).toBe(due);
  });
});

test('a late duplicate `open` does not revive an ended session, which would repeat its commands', () => {
  const world = new World();
  const group = groupOf(ALICE, 1, 0, [{ type: 'join', room: 'lobby' }, say('lobby', 'once'), { type: 'close' }]);
  for (let time = 0; time < 2; time += 1) {
    world.open(ALICE, 'alice', { session: ALICE });
    world.apply(group);
  }
  expect(world.history.filter(({ text }) => text === 'once')).toHaveLength(1);
});

test('a late duplicate `open` does not revive a session whose first command closed it', () => {
  const world = new World();
  world.open(ALICE, 'alice');
  world.does(ALICE, { type: 'close' });
  expect(world.open(ALICE, 'alice', { session: ALICE }).opened[0]?.refusal?.code).toBe('session-gone');
});
