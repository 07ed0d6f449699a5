import { runOf } from '../../../../src/chat/values/events';
import { decodeGroup } from '../../../../src/protocol/wire/batch';
import type { WireEvent } from '../../../../src/protocol/wire/client';
import { person, salt, sessionId } from '../../../support/people';
import {
  eventsIn,
  framesIn,
  groupsIn,
  LOG_ID,
  message,
  NEXT_SESSION,
  ownJoin,
  requestsIn,
  Script,
  SESSION,
  statesIn,
} from './script';

/** The fields of the last page of an empty log. */
const END = { after: 0, through: 0, live: true };

describe('while connecting to a server,', () => {
  test('a client sends hello, opens its session, reads to the end of the log and goes online', () => {
    const script = new Script();
    expect(framesIn(script.look())).toEqual(['hello']);
    const [open] = requestsIn(script.assigned(2).look(), 'open');
    expect(open).toMatchObject({ nick: 'alice', resume: false, position: 0, logId: '' });
    const welcomed = script.welcome({ server: 2, position: 7 }).look();
    expect(eventsIn(welcomed, 'welcome')).toEqual([
      {
        type: 'welcome',
        person: 1,
        device: expect.any(String),
        session: SESSION,
        server: 2,
        nick: 'alice',
        position: 7,
        rooms: [],
        roomIds: [],
      },
    ]);
    expect(requestsIn(welcomed, 'read')).toEqual([{ type: 'read', after: 7 }]);
    expect(statesIn(script.page({ after: 7, through: 9, live: false }).look())).toEqual([]);
    expect(statesIn(script.page({ after: 9, through: 9, live: true }).look())).toEqual(['online 2']);
  });

  test('a client that waits for a server reports the reason, once', () => {
    const script = new Script();
    script.look();
    const waiting = script.frame({ type: 'wait', reason: 'starting', connected: 2, needed: 3 }).look();
    expect(eventsIn(waiting, 'status')).toEqual([
      { type: 'status', state: 'waiting', server: 0, reason: '2 of 3 servers connected', connected: 2 },
    ]);
    expect(
      eventsIn(script.frame({ type: 'wait', reason: 'starting', connected: 2, needed: 3 }).look(), 'status'),
    ).toEqual([]);
    expect(statesIn(script.frame({ type: 'wait', reason: 'no-majority', connected: 1, needed: 2 }).look())).toEqual([
      'no-majority 0',
    ]);
  });

  test.each([
    ['starting', 3, 3, '3 of 3 servers connected; they are starting'],
    ['no-majority', 1, 2, '1 of 3 servers connected, 2 needed; what you post waits'],
    ['no-majority', 3, 2, '3 of 3 servers connected, no leader yet; what you post waits'],
    ['no-server', 2, 4, 'no server can take clients yet (2 of 7 servers connected, 4 needed)'],
  ] as const)(
    'a client explains its wait in words (reason: %s, %i servers up, %i needed)',
    (reason, connected, needed, expected) => {
      const script = new Script();
      script.look();
      const told = script.frame({ type: 'wait', reason, connected, needed }).look();
      expect(eventsIn(told, 'status')).toMatchObject([{ reason: expected, connected }]);
    },
  );

  test('a client that gets no answer reports the address that it is trying', () => {
    const script = new Script();
    script.look();
    expect(eventsIn(script.pass(6000, true).look(), 'status')).toMatchObject([
      { state: 'connecting', reason: 'nothing answers at tcp://127.0.0.1:7300: is the cluster running?' },
    ]);
  });

  test('a waiting client keeps sending pings', () => {
    const script = new Script().frame({ type: 'wait', reason: 'starting', connected: 2, needed: 3 });
    script.look();
    expect(framesIn(script.pass(3000).look())).toEqual(['ping', 'ping', 'ping']);
  });

  test("the client echoes the balancer's flow-control token at once, and in later pings", () => {
    const script = new Script().online();
    script.look();
    const pings = () => script.look().flatMap((effect) => (effect.type === 'send' ? [effect.frame] : []));
    expect(script.pass(1000) && pings()).toEqual([{ type: 'ping', assignment: 1, token: 0 }]);
    script.frame({ type: 'pong', token: 7 });
    expect(pings()).toEqual([]);
    script.frame({ type: 'check', token: 8 });
    expect(pings()).toEqual([{ type: 'ping', assignment: 1, token: 8 }]);
    script.pass(900);
    expect(pings()).toEqual([]);
    script.pass(100, true);
    expect(pings()).toEqual([{ type: 'ping', assignment: 1, token: 8 }]);
  });

  test('a client that is throttled while it has no pending commands emits a `too-fast` error', () => {
    const script = new Script().online();
    script.look();
    const told = script.frame({ type: 'throttled', framesPerSec: 9 }).look();
    expect(eventsIn(told, 'error')).toEqual([
      {
        type: 'error',
        code: 'too-fast',
        message: 'more than 9 requests a second were sent, so some were dropped; send more slowly',
      },
    ]);
  });

  test('a silent balancer is retried with increasing backoff', () => {
    const script = new Script().socket('up').online();
    script.look();
    const lost = script.pass(5000, true).look();
    expect(statesIn(lost)).toEqual(['connecting 0']);
    expect(framesIn(lost).filter((type) => type === 'hello')).toHaveLength(1);
    const hellos = framesIn(script.pass(120_000, true).look());
    expect(new Set(hellos)).toEqual(new Set(['hello']));
    expect(hellos.length).toBeGreaterThan(3);
    expect(hellos.length).toBeLessThan(8);
  });

  test('a client sends one hello when its connection is back, and none while it is down', () => {
    const script = new Script().socket('up').online();
    script.look();
    const down = script.socket('down').pass(20_000, true).look();
    expect(framesIn(down)).toEqual([]);
    expect(statesIn(down)[0]).toBe('connecting 0');
    expect(framesIn(script.socket('up').look())).toEqual(['hello']);
  });

  test('a client keeps sending hello to the balancer even if the socket never reports that it is connected', () => {
    const script = new Script();
    script.look();
    expect(framesIn(script.pass(120_000, true).look())).toContain('hello');
  });

  test('a client that the balancer does not recognize sends one new hello', () => {
    const script = new Script().online();
    script.look();
    expect(framesIn(script.frame({ type: 'unknown' }).look())).toEqual(['hello']);
    expect(framesIn(script.frame({ type: 'unknown' }).look())).toEqual([]);
  });

  test('a duplicate server assignment from the balancer does not open the session a second time', () => {
    const script = new Script().assigned(1);
    script.look();
    const frame = {
      type: 'assigned',
      assignment: 1,
      server: 1,
      reason: 'new',
      unservedMs: 0,
      cluster: 'test',
    } as const;
    expect(script.frame(frame).look()).toEqual([]);
  });

  test('an unanswered request to open the session is retried', () => {
    const script = new Script().assigned(1);
    script.look();
    expect(requestsIn(script.pass(4000).look(), 'open')).toHaveLength(1);
  });

  test('the client ignores messages from its previous server assignment', () => {
    const script = new Script().online();
    script.assigned(2, 'moved');
    script.look();
    const stale = { type: 'deliver', epoch: '', runs: [runOf(message(1, 1))] } as const;
    expect(script.did(script.session.onFrame({ type: 'data', assignment: 1, number: 2 }, stale, 0)).look()).toEqual([]);
  });

  test('a refusal by the balancer ends the session', () => {
    const effects = new Script().frame({ type: 'refused', reason: 'this is cluster b, not a' }).look();
    expect(eventsIn(effects, 'error')).toEqual([
      { type: 'error', code: 'refused', message: 'this is cluster b, not a' },
    ]);
    expect(eventsIn(effects, 'ended')).toEqual([{ type: 'ended', status: 1 }]);
  });

  test('if a default nick is in use, the next spare nick is tried', () => {
    const script = new Script({ spareNicks: ['alice-2', 'alice-3'] }).assigned(1);
    for (const nick of ['alice', 'alice-2', 'alice-3']) {
      const effects = script.look();
      expect(eventsIn(effects, 'error')).toEqual([]);
      expect(requestsIn(effects, 'open')).toMatchObject([{ nick, resume: false }]);
      script.refused('nick-in-use');
    }
    const effects = script.look();
    expect(eventsIn(effects, 'error')).toMatchObject([{ message: 'it is nick-in-use; choose another' }]);
    expect(eventsIn(effects, 'ended')).toEqual([{ type: 'ended', status: 1 }]);
  });

  test('a duplicate nick-in-use refusal does not skip a fallback nick', () => {
    const script = new Script({ spareNicks: ['alice-2'] }).assigned(1);
    script.refused('nick-in-use');
    const effects = script.refused('nick-in-use', SESSION, 'alice').look();
    expect(eventsIn(effects, 'error')).toEqual([]);
    expect(requestsIn(effects, 'open').map(({ nick }) => nick)).toEqual(['alice', 'alice-2']);
    expect(eventsIn(script.welcome({ nick: 'alice-2' }).look(), 'welcome')).toMatchObject([{ nick: 'alice-2' }]);
  });

  test('a chosen nick that is in use ends the session with status 1, and its posts are not confirmed', () => {
    const script = new Script().post('never sent').assigned(1);
    script.look();
    const effects = script.refused('nick-in-use').look();
    expect(eventsIn(effects, 'error').map(({ code, id }) => [code, id])).toEqual([
      ['nick-in-use', undefined],
      ['unconfirmed', 'never sent'],
    ]);
    expect(eventsIn(effects, 'ended')).toEqual([{ type: 'ended', status: 1 }]);
    expect(script.session.ended).toBe(true);
    expect(eventsIn(script.post('late').look(), 'error')).toMatchObject([{ code: 'ended', id: 'late' }]);
  });
});

test('if the default key file belongs to another user, the client tries the key file for its own username, and exits if that is refused too', () => {
  const script = new Script({ otherSigner: () => person(2) }).post('hi').assigned(1);
  expect(requestsIn(script.look(), 'open')).toMatchObject([{ key: person(1).key, named: true }]);
  const other = script.refused('other-person').look();
  expect(eventsIn(other, 'error')).toEqual([]);
  expect(requestsIn(other, 'open')).toMatchObject([{ key: person(2).key, nick: 'alice', named: true, resume: false }]);
  const session = sessionId(2, 2);
  const refused = new Script({ otherSigner: () => person(2) }).assigned(1).refused('other-person');
  expect(eventsIn(refused.refused('other-person', session).look(), 'ended')).toEqual([{ type: 'ended', status: 1 }]);
  expect(groupsIn(script.welcome({ session }).look())).toEqual([{ session, firstSeq: 1, texts: ['hi'] }]);
});

test('the client reports that its login signature was refused, and retries', () => {
  const script = new Script().assigned(1);
  script.look();
  const effects = script.refused('bad-proof').look();
  expect(eventsIn(effects, 'ended')).toEqual([]);
  expect(eventsIn(effects, 'status')).toMatchObject([{ reason: expect.stringContaining('it is bad-proof') }]);
  expect(requestsIn(script.pass(6000).look(), 'open')).toMatchObject([{ nick: 'alice' }]);
});

test('the no-majority status is cleared when another server accepts the session', () => {
  const script = new Script().online().says({ type: 'state', majority: false, reason: '1 of 3 servers' });
  expect(eventsIn(script.look(), 'status').at(-1)).toMatchObject({ state: 'no-majority' });
  script.assigned(2, 'moved').welcome({ server: 2 }).page({ after: 0, through: 0, live: true });
  expect(eventsIn(script.look(), 'status').at(-1)).toMatchObject({ state: 'online', server: 2 });
});

describe('when a client resumes its session,', () => {
  test('after a change of server, unacknowledged posts are resent in order, and reading continues', () => {
    const script = new Script().online();
    script.deliver(ownJoin(1, 0), message(2, 1)).post('a', 'b').post('c');
    script.acks(1, 1, 3);
    script.look();
    const moved = script.assigned(3, 'moved').look();
    expect(statesIn(moved)).toEqual(['rerouted 3']);
    expect(requestsIn(moved, 'open')).toMatchObject([{ resume: true, position: 2, logId: 'bbbbbbbbbbbbbbbb' }]);
    // Nothing is sent before the welcome.
    expect(groupsIn(script.post('d').look())).toEqual([]);
    const resumed = script.welcome({ server: 3, lastSeq: 2 }).look();
    expect(groupsIn(resumed)).toEqual([{ session: SESSION, firstSeq: 2, texts: ['b', 'c', 'd'] }]);
    expect(requestsIn(resumed, 'read')).toEqual([{ type: 'read', after: 2 }]);
    expect(statesIn(script.page({ after: 2, through: 2, live: true }).look())).toEqual(['online 3']);
  });

  test('a duplicate welcome from the server is ignored', () => {
    const script = new Script().assigned(1).welcome();
    script.look();
    expect(script.welcome().look()).toEqual([]);
  });

  test('a client that fell behind because it read too slowly reports that, and fetches what it missed', () => {
    const script = new Script().online();
    script.deliver(ownJoin(1, 0), message(2, 1));
    script.look();
    expect(eventsIn(script.assigned(1, 'lagged').look(), 'status')).toMatchObject([
      { state: 'rerouted', reason: expect.stringContaining('fell behind') },
    ]);
    script.welcome();
    const page = script.page({ after: 2, through: 9, live: true, events: [message(3, 2), message(9, 3)] }).look();
    expect(eventsIn(page, 'message').map(({ index }) => index)).toEqual([2, 3]);
  });

  test('if the session has ended, its posts are looked for in the log, and those that are not there are sent again', () => {
    const script = new Script({ limits: { window: 4 } }).online().deliver(ownJoin(1, 0));
    script.command({ type: 'say', room: '@bob', text: 'psst', kind: 'message' }, 'direct');
    script.post('a', 'b', 'c', 'waiting').assigned(2, 'moved').look();
    const gone = script.refused('session-gone').look();
    expect(eventsIn(gone, 'error')).toEqual([]);
    expect(requestsIn(gone, 'open')).toMatchObject([{ resume: false, salt: salt(2), position: 1, logId: LOG_ID }]);
    const welcomed = script.welcome({ position: 30 }).post('new').look();
    expect(requestsIn(welcomed, 'read')).toEqual([{ type: 'read', after: 1 }]);
    const own = (position: number, seq: number, room = 'lobby') =>
      message(position, seq, { session: SESSION, seq, room });
    const first = script.page({ after: 1, through: 7, live: false, events: [own(6, 1, '@bob'), own(7, 2)] }).look();
    expect(eventsIn(first, 'ack').map(({ id, seq, position }) => [id, seq, position])).toEqual([
      ['direct', 1, 6],
      ['a', 2, 7],
    ]);
    // No post is resent yet, because the next page may contain the remaining ones.
    expect([...groupsIn(welcomed), ...groupsIn(first)]).toEqual([]);
    const another = message(8, 8, { session: sessionId(1, 3), seq: 3 });
    expect(groupsIn(script.page({ after: 7, through: 30, live: true, events: [another] }).look())).toEqual([
      { session: NEXT_SESSION, firstSeq: 1, texts: ['b', 'c', 'waiting', 'new'] },
    ]);
  });

  test.each<[string, Partial<WireEvent>[]]>([
    ['was kicked from', [{ kind: 'kick', nick: 'alice' }]],
    ['left on another device', [{ kind: 'leave', nick: 'alice' }]],
    ['lost by its deletion', [{ kind: 'room-deleted' }]],
    [
      'was kicked from under a new name',
      [
        { kind: 'renamed', text: 'hall' },
        { kind: 'kick', nick: 'alice', room: 'hall' },
      ],
    ],
    [
      'was kicked from and added to again',
      [
        { kind: 'kick', nick: 'alice' },
        { kind: 'join', nick: 'alice' },
      ],
    ],
  ])(
    "a pending post of an ended session is reported as unconfirmed, and is not resent, if the user's membership of its room has changed (the user %s)",
    (_, changes) => {
      const script = new Script().online().deliver(ownJoin(1, 0)).post('a');
      script.command({ type: 'say', room: 'Attic', text: 'elsewhere', kind: 'message' });
      script.command({ type: 'say', room: '@bob', text: 'psst', kind: 'message' }).flush();
      script.refused('session-gone').welcome().post('new').look();
      const events = [ownJoin(2, 0, 'attic'), ...changes.map((change, at) => message(5 + at, 1, change))];
      const read = script.page({ after: 1, through: 9, live: true, events }).look();
      expect(eventsIn(read, 'error')).toMatchObject([{ id: 'a', code: 'unconfirmed' }]);
      expect(groupsIn(read)).toMatchObject([{ firstSeq: 1, texts: ['elsewhere', 'psst', 'new'] }]);
      expect(script.session.unconfirmedMessages).toBe(3);
    },
  );

  test('if the user is kicked and the session then ends, a pending post is reported as unconfirmed and does not block queries', () => {
    const script = new Script()
      .online()
      .deliver(ownJoin(1, 0))
      .post('a')
      .command({ type: 'join', room: 'attic' })
      .flush();
    script
      .deliver(message(5, 1, { kind: 'kick', nick: 'alice' }))
      .sendQuery({ type: 'query', what: 'names', args: { room: 'attic' } });
    const read = script.refused('session-gone').welcome().page({ after: 5, through: 5, live: true }).look();
    expect(eventsIn(read, 'error')).toMatchObject([{ id: 'a', code: 'unconfirmed' }]);
    expect(requestsIn(script.acks(1, 1, 6).look(), 'query')).toHaveLength(1);
  });

  test('a query waits until earlier commands are either found in the log or resent and acknowledged', () => {
    const script = new Script().online().post('a').command({ type: 'join', room: 'attic' }).flush();
    script.sendQuery({ type: 'query', what: 'names', args: { room: 'attic' } });
    script.refused('session-gone').welcome().look();
    const found = message(5, 1, { session: SESSION, seq: 1 });
    const read = script.page({ after: 0, through: 5, live: true, events: [found] }).look();
    expect([groupsIn(read), requestsIn(read, 'query')]).toMatchObject([[{ firstSeq: 1, texts: ['join'] }], []]);
    expect(requestsIn(script.acks(1, 1, 6).look(), 'query')).toHaveLength(1);
  });

  test('late frames for the old session are ignored in the new one', () => {
    const script = new Script().online().post('old');
    script.refused('session-gone').post('new');
    script.look();
    script.acks(1, 1, 9).says({ type: 'failed', seq: 1, code: 'session-gone', message: '' });
    script.refused('session-gone').refused('nick-in-use').welcome({ session: SESSION });
    const late = script.look();
    expect(groupsIn(late)).toEqual([]);
    expect(eventsIn(late, 'ack')).toEqual([]);
    expect(script.session.ended).toBe(false);
    expect(script.salts).toBe(2);
    expect(groupsIn(script.welcome().page(END).look())).toMatchObject([{ texts: ['old', 'new'] }]);
  });

  test('a command refused because the session is gone starts a new session', () => {
    const script = new Script().online().post('a', 'b');
    script.look();
    const failed = { type: 'failed', code: 'session-gone', message: 'the session has ended' } as const;
    const gone = script
      .says({ ...failed, seq: 1 })
      .says({ ...failed, seq: 2 })
      .look();
    expect(eventsIn(gone, 'error')).toEqual([]);
    expect(requestsIn(gone, 'open')).toMatchObject([{ resume: false }]);
  });

  test('a room that was being joined is joined in the new session', () => {
    const script = new Script().online().command({ type: 'join', room: 'lobby' }).flush();
    script.refused('session-gone');
    script.look();
    expect(groupsIn(script.welcome().page(END).look())).toMatchObject([{ firstSeq: 1, texts: ['join'] }]);
  });

  test.each([
    ['kick', 'alice', ['attic']],
    ['kick', 'bob', ['lobby', 'attic']],
    ['room-deleted', 'bob', ['attic']],
  ] as const)(
    'after a log rollback, it rejoins only the rooms that it was still in (last event: %s, of the user %s)',
    (kind, nick, rooms) => {
      const script = new Script().online();
      script.deliver(ownJoin(1, 0), ownJoin(2, 0, 'attic'), message(3, 0, { kind, nick }));
      script.refused('log-rolled-back');
      script.look();
      const [{ group } = { group: new Uint8Array() }] = requestsIn(script.welcome().look(), 'submit');
      expect(decodeGroup(group)).toMatchObject({ commands: rooms.map((room) => ({ type: 'join', room })) });
    },
  );

  test.each(['log-rolled-back', 'other-log'])(
    'if the log was rolled back or replaced (%s), the client rejoins its rooms but recreates only the lobby, as any other missing room may have been private',
    (code) => {
      const script = new Script().online();
      script.deliver(ownJoin(1, 0), ownJoin(2, 0, 'incident'));
      script.refused(code);
      script.look();
      const [{ group } = { group: new Uint8Array() }] = requestsIn(script.welcome().look(), 'submit');
      expect(decodeGroup(group)).toMatchObject({
        commands: [
          { room: 'lobby', create: undefined },
          { room: 'incident', create: false },
        ],
      });
    },
  );

  test('the session ends with an error if the user was removed from the chat', () => {
    const script = new Script().online();
    script.look();
    const effects = script.refused('removed').look();
    expect(eventsIn(effects, 'error')).toMatchObject([{ code: 'removed' }]);
    expect(eventsIn(effects, 'ended')).toMatchObject([{ status: 1 }]);
  });

  test('a client that posts too fast has the state `slowed` until all its posts are acknowledged', () => {
    const script = new Script().online().post('a').post('b').flush();
    script.look();
    expect(statesIn(script.says({ type: 'slowed', perSecond: 100 }).look())).toEqual(['slowed 1']);
    expect(statesIn(script.says({ type: 'slowed', perSecond: 100 }).acks(1, 1, 1).look())).toEqual([]);
    expect(statesIn(script.acks(2, 1, 2).look())).toEqual(['online 1']);
  });

  test('if the session has ended, a room whose join was acknowledged but not yet delivered is joined again', () => {
    const script = new Script().online().command({ type: 'join', room: 'dev' });
    script.flush().acks(1, 1, 1).refused('session-gone').look();
    expect(groupsIn(script.welcome({ position: 1 }).look())).toMatchObject([{ firstSeq: 1, texts: ['join'] }]);
  });

  test('after a restore from an older copy, the client shows the messages posted since', () => {
    const script = new Script().online();
    script.page({
      after: 0,
      through: 50,
      live: true,
      epoch: 'one',
      events: [ownJoin(1, 0), message(40, 9), message(50, 10)],
    });
    script.look();
    const [opened] = requestsIn(script.assigned(2, 'lost').look(), 'open');
    expect(opened).toMatchObject({ resume: true, position: 50, epoch: 'one', settled: 0 });
    expect(eventsIn(script.refused('log-rolled-back').look(), 'error')).toMatchObject([{ code: 'log-rolled-back' }]);
    script.welcome({ position: 60 }).page({ after: 60, through: 60, live: true });
    const [history] = requestsIn(script.deliver(ownJoin(61, 12, 'lobby', NEXT_SESSION)).look(), 'history');
    // The log now has the messages of the restored copy and newer ones, some of them at positions that the old log also used.
    const runs = [
      message(30, 8),
      { ...message(45, 9), time: 51_000 },
      { ...message(50, 10), time: 52_000 },
      message(60, 12),
    ].map(runOf);
    const shown = script
      .says({ type: 'history', id: history?.id ?? 0, room: 'lobby', runs, more: true, later: [] })
      .look();
    expect(eventsIn(shown, 'message').map(({ index }) => index)).toEqual([9, 10, 12]);
  });

  test.each(['log-rolled-back', 'other-log'])(
    'no outage summary is emitted if the server refuses to resume with the code %s',
    (code) => {
      const script = new Script().online().assigned(2, 'lost').refused(code);
      script.welcome({ position: 60 }).page({ after: 60, through: 60, live: true });
      expect(eventsIn(script.look(), 'outage')).toEqual([]);
    },
  );

  test('no message is emitted twice if the log is rolled back and the replacement session ends too', () => {
    const script = new Script().online();
    const events = [ownJoin(1, 0), message(40, 9), message(50, 10)];
    script.page({ after: 0, through: 50, live: true, epoch: 'one', events }).assigned(2, 'lost').look();
    script
      .refused('log-rolled-back')
      .welcome({ position: 60 })
      .assigned(3, 'lost')
      .refused('session-gone', NEXT_SESSION);
    script.welcome({ position: 61 }).page({ after: 60, through: 61, live: true }).look();
    const [history] = requestsIn(script.deliver(ownJoin(62, 12, 'lobby', sessionId(1, 3))).look(), 'history');
    const runs = [message(30, 8), { ...message(45, 9), time: 51_000 }].map(runOf);
    const shown = script
      .says({ type: 'history', id: history?.id ?? 0, room: 'lobby', runs, more: true, later: [] })
      .look();
    expect(eventsIn(shown, 'message').map(({ index }) => index)).toEqual([9]);
  });

  test('if the log was replaced, the client reports it and starts a new session', () => {
    const script = new Script().online(50);
    script.deliver(ownJoin(51, 3)).assigned(2, 'moved');
    script.look();
    const other = script.refused('other-log').look();
    expect(eventsIn(other, 'error')).toMatchObject([{ code: 'other-log' }]);
    expect(requestsIn(other, 'open')).toMatchObject([{ resume: false, logId: '' }]);
    const fresh = script.welcome({ position: 4, logId: 'eeeeeeeeeeeeeeee' }).look();
    expect(requestsIn(fresh, 'read')).toEqual([{ type: 'read', after: 4 }]);
    const delivered = script
      .page({ after: 4, through: 4, live: true })
      .deliver(ownJoin(5, 0, 'lobby', NEXT_SESSION), message(6, 1))
      .look();
    expect(eventsIn(delivered, 'message')).toMatchObject([{ position: 6, index: 1 }]);
  });
});

describe('without a majority of servers,', () => {
  test('posts wait until the majority is back', () => {
    const script = new Script().online();
    script.look();
    script.says({ type: 'state', majority: false, reason: 'too few' }).post('a');
    expect(eventsIn(script.look(), 'status')).toEqual([
      { type: 'status', state: 'no-majority', server: 1, reason: 'too few' },
    ]);
    script.says({ type: 'state', majority: true, reason: 'enough' });
    expect(statesIn(script.look())).toEqual(['online 1']);
    expect(eventsIn(script.acks(1, 1, 4).look(), 'ack')).toMatchObject([{ id: 'a' }]);
  });
});

describe('when a client quits,', () => {
  test('it sends the command that closes its session after all its posts', () => {
    const script = new Script().online().post('a');
    script.look();
    expect(groupsIn(script.did(script.session.close(0)).look())).toEqual([]);
    const closing = script.acks(1, 1, 1).look();
    expect(groupsIn(closing)).toEqual([{ session: SESSION, firstSeq: 2, texts: ['close'] }]);
    expect(eventsIn(closing, 'ended')).toEqual([]);
    const ended = script.acks(2, 1, 2).look();
    expect(framesIn(ended)).toEqual(['bye']);
    expect(eventsIn(ended, 'ended')).toEqual([{ type: 'ended', status: 0 }]);
    expect(script.pass(10_000).look()).toEqual([]);
  });

  test('a session whose close command was committed but not acknowledged ends with status 0', () => {
    const script = new Script().online();
    script.did(script.session.close(0)).assigned(2, 'moved');
    script.look();
    const gone = script.refused('session-gone').look();
    expect(eventsIn(gone, 'ended')).toEqual([{ type: 'ended', status: 0 }]);
  });

  test('giving up emits an error for each unconfirmed post', () => {
    const script = new Script().online().post('a', 'b');
    script.look();
    const effects = script.did(script.session.giveUp(0)).look();
    expect(eventsIn(effects, 'error').map(({ code, id }) => [code, id])).toEqual([
      ['unconfirmed', 'a'],
      ['unconfirmed', 'b'],
    ]);
    expect(eventsIn(effects, 'ended')).toHaveLength(1);
  });
});

test("a session's state does not grow with the number of people who send it direct messages", () => {
  const script = new Script().online().deliver(ownJoin(1, 0), message(2, 1));
  for (let from = 0; from < 50; from += 1) script.deliver(message(3 + from, 1, { room: `@stranger ${from}` }));
  script.pass(200).look();
  expect(textsIn(script.session).filter((text) => text.startsWith('@stranger'))).toEqual([]);
});

/** All strings that are reachable from `root`. */
function textsIn(root: unknown): readonly string[] {
  const seen = new Set<unknown>();
  const texts: string[] = [];
  for (const next = [root]; next.length > 0;) {
    const one = next.pop();
    if (typeof one === 'string') texts.push(one);
    if (typeof one !== 'object' || one === null || ArrayBuffer.isView(one) || seen.has(one)) continue;
    seen.add(one);
    next.push(...(one instanceof Map || one instanceof Set ? [...one].flat() : Object.values(one)));
  }
  return texts;
}

test('an idle session needs no timer tick until its next ping, and none at all if it shares its connection with other sessions', () => {
  const own = new Script().online();
  const shared = new Script({ isOnSharedConnection: true }).online();
  expect([own.session.tickMs, shared.session.tickMs]).toEqual([1000, Number.POSITIVE_INFINITY]);
  expect([own, shared].map((script) => script.post('hello').session.tickMs)).toEqual([100, 100]);
});
