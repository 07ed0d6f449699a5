/** Tests the outage summary that a session emits after it reconnects: the outage's duration, and lost, resent and duplicate messages. */

import { runOf } from '../../../../src/chat/values/events';
import { missingText, outageText } from '../../../../src/client/text/events';
import { MAX_PAGE_MESSAGES, MAX_QUERIES } from '../../../../src/config/client-limits';
import type { WireEvent } from '../../../../src/protocol/wire/client';
import type { AssignReason } from '../../../../src/protocol/wire/frames';
import { idOfRoom } from '../rows';
import { eventsIn, groupsIn, LIMITS, message, NEXT_SESSION, ownJoin, requestsIn, Script, SESSION } from './script';

/** Creates an online session that is in the lobby and has received the messages up to number 3. */
function chatting(): Script {
  const script = new Script().online();
  script.deliver(ownJoin(1, 0), message(2, 1), message(3, 2), message(4, 3));
  script.look();
  return script;
}

function outages(script: Script): readonly object[] {
  return eventsIn(script.look(), 'outage').map(({ type, ...rest }) => rest);
}

const own = (position: number, index: number, seq: number) => message(position, index, { session: SESSION, seq });

test("an outage lasts from the failed server's last sign of life until the client has caught up", () => {
  const script = chatting().post('a', 'b');
  script.nowMs += 1000;
  script.frame({ type: 'wait', reason: 'no-majority', connected: 1, needed: 2 });
  script.nowMs += 300;
  script.assigned(3, 'lost', 120).welcome({ server: 3 });
  expect(outages(script)).toEqual([]);
  script.page({ after: 4, through: 6, live: true, events: [own(5, 4, 1), own(6, 5, 2)] });
  const [outage] = eventsIn(script.look(), 'outage');
  expect(outage).toMatchObject({ reason: 'lost', from: 1, to: 3, afterMs: 420, lost: 0, resent: 2, doubled: 0 });
  expect(outage && outageText(outage)).toBe('reconnected after 0.42 s (server 1 failed); nothing lost, 2 sent again');
});

test("an outage starts at the last delivered event if that event arrived after the server's last heartbeat", () => {
  const script = chatting();
  script.nowMs += 900;
  script.deliver(message(5, 4));
  script.nowMs += 100;
  script.assigned(2, 'lost', 250);
  script.nowMs += 30;
  script.welcome({ server: 2 }).page({ after: 5, through: 5, live: true });
  expect(outages(script)).toMatchObject([{ reason: 'lost', afterMs: 130 }]);
});

describe('the notice shown after a reconnect', () => {
  /** Returns the outage summary after the client is reassigned for this reason, 100 ms after its last payload from server 1. */
  function outageAfter(why: AssignReason, unservedMs: number, to = 2): string {
    const script = chatting();
    script.nowMs += 100;
    script.assigned(to, why, unservedMs).welcome({ server: to }).page({ after: 4, through: 4, live: true });
    return eventsIn(script.look(), 'outage').map(outageText).join();
  }
  const NOTHING = 'nothing lost';

  test.each([
    ['left', 0, 2, 'reconnected after 0.00 s (server 1 was stopped)'],
    ['differed', 0, 2, 'reconnected after 0.00 s (server 1 had a different history than the others)'],
    ['cannot-serve', 2100, 2, 'reconnected after 2.10 s (server 1 was unavailable)'],
    ['lagged', 0, 1, 'reconnected after 0.10 s (this client fell behind)'],
    ['moved', 0, 2, 'reconnected after 0.00 s (moved away from server 1)'],
    ['balancer-restarted', 0, 1, 'reconnected after 0.00 s (the connection was lost)'],
  ] as const)('explains in words why the client was reassigned (reason code: %s)', (why, unservedMs, to, expected) => {
    expect(outageAfter(why, unservedMs, to)).toBe(`${expected}; ${NOTHING}`);
  });
});

describe('an outage of the connection to the balancer', () => {
  /** Reconnects 50 ms later, and returns the outage summaries. */
  function outageOn(script: Script): readonly object[] {
    script.nowMs += 50;
    script.assigned(1, 'new').welcome().page({ after: 4, through: 4, live: true });
    return eventsIn(script.look(), 'outage').map(({ reason, from, to, afterMs }) => ({ reason, from, to, afterMs }));
  }

  test('starts when the socket closes', () => {
    const script = chatting();
    script.nowMs += 300;
    expect(outageOn(script.socket('down').socket('up'))).toEqual([
      { reason: 'connection', from: 1, to: 1, afterMs: 50 },
    ]);
  });

  test('starts at the first unacknowledged post', () => {
    const script = chatting();
    script.nowMs += 300;
    script.post('a');
    script.nowMs += 200;
    script.socket('down').socket('up');
    script.nowMs += 50;
    script
      .assigned(1, 'new')
      .welcome()
      .page({ after: 4, through: 5, live: true, events: [own(5, 4, 1)] });
    expect(outages(script)).toMatchObject([{ reason: 'connection', afterMs: 250, resent: 1, lost: 0 }]);
  });

  test.each(['socket', 'tick'])(
    'includes the time for which the client process was suspended, if the socket closed meanwhile (first event after waking: %s)',
    (first) => {
      const script = chatting();
      script.pass(500);
      script.nowMs += 10_000;
      if (first === 'tick') script.pass(100, true);
      script.socket('down').socket('up');
      const [outage] = outageOn(script) as readonly { readonly afterMs: number }[];
      expect(outage).toMatchObject({ reason: 'connection', from: 1, to: 1 });
      expect(outage?.afterMs).toBeGreaterThan(10_000);
    },
  );

  test('excludes the time for which the client process was suspended, if the balancer still answers afterwards', () => {
    const script = chatting().pass(500);
    script.nowMs += 3000;
    script.frame({ type: 'pong', token: 0 });
    script.nowMs += 100;
    expect(outageOn(script.socket('down').socket('up'))).toEqual([
      { reason: 'connection', from: 1, to: 1, afterMs: 50 },
    ]);
  });

  test('starts at the first ping that a silent balancer did not answer', () => {
    const script = chatting();
    script.pass(2000).look();
    // The ping at 2 s was answered, but the ping at 3 s was not.
    script.pass(LIMITS.silenceMs, true);
    expect(script.nowMs).toBe(6000);
    expect(outageOn(script)).toEqual([{ reason: 'connection', from: 1, to: 1, afterMs: 3050 }]);
  });
});

describe('losing the server, and then the balancer', () => {
  /** A session that lost its server 300 ms ago. */
  function waiting(): Script {
    const script = chatting();
    script.frame({ type: 'wait', reason: 'no-majority', connected: 1, needed: 2 });
    script.nowMs += 300;
    return script;
  }
  const { silenceMs } = LIMITS;

  test.each([
    ['the socket closes', (script: Script) => script.socket('down').socket('up'), 300],
    ['the balancer falls silent', (script: Script) => script.pass(silenceMs, true), 300 + silenceMs],
  ] as const)('is reported as a connection failure if %s', (_, breaks, afterMs) => {
    for (const why of ['moved', 'new'] as const) {
      const script = breaks(waiting()).assigned(3, why).welcome({ server: 3 });
      script.page({ after: 4, through: 4, live: true });
      expect(outages(script)).toMatchObject([{ reason: 'connection', from: 1, to: 3, afterMs }]);
    }
  });

  test('is reported as a server failure if the balancer later says so', () => {
    const script = waiting().pass(silenceMs, true).assigned(3, 'lost', 120).welcome({ server: 3 });
    script.page({ after: 4, through: 4, live: true });
    expect(outages(script)).toMatchObject([{ reason: 'lost', from: 1, to: 3, afterMs: 300 + silenceMs }]);
  });
});

test('the outage summary is emitted once, when all posts that were in flight have an outcome', () => {
  const script = chatting().post('a', 'b', 'c').acks(1, 1, 5);
  script.assigned(2, 'moved').welcome({ server: 2 }).post('d');
  script.page({ after: 4, through: 5, live: true, events: [own(5, 4, 1)] }).acks(2, 1, 6);
  expect(outages(script)).toEqual([]);
  script.acks(3, 1, 7);
  expect(outages(script)).toMatchObject([{ from: 1, to: 2, afterMs: 0, lost: 0, resent: 2, doubled: 0 }]);
  script.acks(4, 1, 8);
  expect(outages(script)).toEqual([]);
});

test('a second failover during an outage extends that outage, and the summary keeps the reason of the first failover', () => {
  const script = chatting().post('a');
  script.assigned(2, 'lost').welcome({ server: 2 });
  script.nowMs += 300;
  script.assigned(3, 'left').welcome({ server: 3 }).page({ after: 4, through: 4, live: true }).acks(1, 1, 5);
  expect(outages(script)).toEqual([{ reason: 'lost', from: 1, to: 3, afterMs: 300, lost: 0, resent: 1, doubled: 0 }]);
});

test('after a second failover, the outage summary also waits for the posts made meanwhile', () => {
  const script = chatting().post('a');
  script.assigned(2, 'lost').welcome({ server: 2 }).page({ after: 4, through: 4, live: true });
  script.post('b');
  expect(outages(script)).toEqual([]);
  script.nowMs += 300;
  script.assigned(3, 'lost').acks(1, 2, 5);
  expect(outages(script)).toEqual([]);
  script.welcome({ server: 3, lastSeq: 2 }).page({ after: 4, through: 4, live: true });
  expect(outages(script)).toEqual([]);
  script.acks(1, 1, 5);
  expect(outages(script)).toEqual([]);
  script.acks(2, 1, 6);
  expect(outages(script)).toMatchObject([{ reason: 'lost', from: 1, to: 3, afterMs: 300, lost: 0, resent: 2 }]);
});

describe('messages missing after a failover', () => {
  /** Creates a session that has missed messages 4, 6 and 7, and has requested them from the history. */
  function gaps(): { readonly script: Script; readonly answer: (at: number, events: readonly WireEvent[]) => void } {
    const script = chatting().assigned(2, 'moved').welcome({ server: 2 });
    script.page({ after: 4, through: 9, live: true, events: [message(8, 5), message(9, 8)] });
    const requested = requestsIn(script.look(), 'history');
    expect(requested).toMatchObject([
      { room: idOfRoom('lobby'), before: 5, limit: 1 },
      { room: idOfRoom('lobby'), before: 8, limit: 2 },
    ]);
    const answer = (at: number, events: readonly WireEvent[]) => {
      script.says({
        type: 'history',
        later: [],
        id: requested[at]?.id ?? 0,
        room: 'lobby',
        runs: events.map(runOf),
        more: false,
      });
    };
    return { script, answer };
  }

  test("are reported as lost if they exist in the room's history but were never delivered", () => {
    const { script, answer } = gaps();
    answer(0, [message(5, 4)]);
    const [alarm] = eventsIn(script.look(), 'discontinuity');
    expect(alarm).toEqual({ type: 'discontinuity', room: 'lobby', after: 3, before: 5, missing: 1 });
    expect(alarm && missingText(alarm)).toBe(
      '1 message of #lobby is missing between messages 3 and 5: the servers have it, but did not deliver it',
    );
    answer(1, [message(6, 6), message(7, 7)]);
    const effects = script.look();
    expect(eventsIn(effects, 'discontinuity')).toMatchObject([{ after: 5, before: 8, missing: 2 }]);
    expect(eventsIn(effects, 'outage')).toMatchObject([{ lost: 3 }]);
  });

  test('do not count as lost if they were deleted', () => {
    const { script, answer } = gaps();
    answer(0, [message(4, 3)]);
    answer(1, [message(7, 7)]);
    const effects = script.look();
    // Message 7 was not deleted, so it should have been delivered.
    expect(eventsIn(effects, 'discontinuity')).toMatchObject([{ after: 5, before: 8, missing: 1 }]);
    expect(eventsIn(effects, 'outage')).toMatchObject([{ lost: 1 }]);
  });

  test('neither count as lost nor delay the outage summary if the user can no longer read the room', () => {
    const { script } = gaps();
    for (const { id } of [1, 2].map((id) => ({ id }))) {
      script.says({ type: 'error', id, seq: 0, code: 'no-such-room', message: 'there is no room lobby' });
    }
    expect(outages(script)).toMatchObject([{ lost: 0 }]);
  });

  test('are no longer looked up once the session has ended', () => {
    const { script, answer } = gaps();
    script.refused('session-gone').look();
    answer(0, [message(5, 4)]);
    const effects = script.welcome({ session: NEXT_SESSION, position: 9 }).acks(1, 1, 10).look();
    expect(eventsIn(effects, 'history')).toEqual([]);
    expect(requestsIn(effects, 'history')).toEqual([]);
  });
});

test('a gap larger than one history page is counted in full', () => {
  const messages = MAX_PAGE_MESSAGES + 50;
  const script = chatting().deliver(message(2000, 4 + messages));
  const [requested] = requestsIn(script.look(), 'history');
  expect(requested).toMatchObject({ before: 4 + messages, limit: MAX_PAGE_MESSAGES });
  const page = Array.from({ length: MAX_PAGE_MESSAGES }, (_, at) => runOf(message(54 + at, 54 + at)));
  script.says({ type: 'history', id: requested?.id ?? 0, room: 'lobby', runs: page, more: true, later: [] });
  expect(eventsIn(script.look(), 'discontinuity')).toMatchObject([{ after: 3, missing: messages }]);
});

test('missing messages count as lost if the client cannot look them up because its query queue is full', () => {
  const script = chatting();
  for (let requested = 0; requested < MAX_QUERIES; requested += 1) {
    script.session.sendQuery({ type: 'query', what: 'rooms', args: {} }, 0);
  }
  const effects = script.deliver(message(9, 6)).look();
  expect(eventsIn(effects, 'discontinuity')).toMatchObject([{ after: 3, before: 6, missing: 2 }]);
});

test('a message that is missing while online is reported at once', () => {
  const script = chatting().deliver(message(9, 5));
  const [requested] = requestsIn(script.look(), 'history');
  script.says({
    type: 'history',
    later: [],
    id: requested?.id ?? 0,
    room: 'lobby',
    runs: [runOf(message(8, 4))],
    more: false,
  });
  expect(eventsIn(script.look(), 'discontinuity')).toMatchObject([{ room: 'lobby', after: 3, before: 5, missing: 1 }]);
});

test("the user's messages that share a sequence number in one log round are not reported as duplicates", () => {
  const script = chatting().post('a', 'b').assigned(2, 'moved').welcome({ server: 2 });
  script.page({
    after: 4,
    through: 7,
    live: true,
    events: [own(5, 4, 1), own(6, 5, 2), { ...own(7, 6, 2), round: 6 }],
  });
  expect(outages(script)).toMatchObject([{ doubled: 0, lost: 0 }]);
});

test('a message of the user that is in the log twice counts as a duplicate', () => {
  const script = chatting().post('a', 'b').assigned(2, 'moved').welcome({ server: 2 });
  script.page({ after: 4, through: 7, live: true, events: [own(5, 4, 1), own(6, 5, 2), own(7, 6, 2)] });
  expect(outages(script)).toMatchObject([{ doubled: 1, lost: 0 }]);
});

test('if the session ended during an outage, the outage summary waits until the resent posts have an outcome', () => {
  const script = chatting().post('a', 'b').assigned(2, 'moved').refused('session-gone');
  script.welcome({ session: NEXT_SESSION, server: 2, position: 9 });
  script.page({ after: 4, through: 9, live: true, events: [own(5, 4, 1)] });
  expect(outages(script)).toEqual([]);
  script.acks(1, 1, 10);
  expect(outages(script)).toMatchObject([{ from: 1, to: 2, afterMs: 0, lost: 0, resent: 1, doubled: 0 }]);
});

test.each([
  ['a later command was committed', [own(5, 4, 2)], [], ['unconfirmed']],
  ['nothing shows that it was committed', [], ['alert', 'a'], []],
])(
  'after a session has ended, its unconfirmed alert report is resent only if no later command was committed, which the report could undo (%s)',
  (_, events, resent, errors) => {
    const alerts = [{ key: 'db', state: 'resolved', severity: 'error', label: '' }] as const;
    const script = chatting().command({ type: 'alert', room: 'lobby', alerts, urgent: false }).post('a');
    script.assigned(2, 'moved').refused('session-gone').look();
    script
      .welcome({ session: NEXT_SESSION, server: 2, position: 9 })
      .page({ after: 4, through: 9, live: true, events });
    const effects = script.look();
    expect(groupsIn(effects).flatMap(({ texts }) => texts)).toEqual(resent);
    expect(eventsIn(effects, 'error').map(({ code }) => code)).toEqual(errors);
  },
);

test('messages posted while the user was not in the room do not count as lost', () => {
  const script = chatting();
  script.deliver(message(5, 4, { kind: 'leave', session: SESSION, text: '' }), ownJoin(9, 20), message(10, 21));
  script.assigned(2, 'moved').welcome({ server: 2 }).page({ after: 10, through: 10, live: true });
  expect(outages(script)).toMatchObject([{ lost: 0 }]);
});

test('the first connection reports no outage', () => {
  expect(outages(new Script().online())).toEqual([]);
});

test('no direct messages count as lost when the nick of a conversation partner passes to a different person', () => {
  const script = chatting()
    .deliver(message(5, 1, { room: '@bob' }))
    .assigned(2, 'moved')
    .welcome({ server: 2 });
  script.page({ after: 5, through: 9, live: true, events: [message(9, 7, { room: '@bob' })] });
  expect(outages(script)).toMatchObject([{ lost: 0 }]);
});
