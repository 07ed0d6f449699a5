/** What a session says of itself when it goes on after a loss: computed from what really came and was sent. */
import { runOf } from '../../../src/chat/messages/events';
import { missingText, outageText } from '../../../src/client/text/events';
import { MAX_PAGE_MESSAGES, MAX_QUERIES } from '../../../src/config/client-limits';
import type { WireEvent } from '../../../src/protocol/wire/client';
import type { AssignReason } from '../../../src/protocol/wire/frames';
import { eventsIn, LIMITS, message, NEXT_SESSION, ownJoin, requestsIn, Script, SESSION } from './script';

/** In the lobby, up to message 3. */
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

test('an outage lasts from the last sign of the failed server until all is read from the next', () => {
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

test('a payload to this client after the last beat to the balancer is a sign, too', () => {
  const script = chatting();
  script.nowMs += 900;
  script.deliver(message(5, 4));
  script.nowMs += 100;
  script.assigned(2, 'lost', 250);
  script.nowMs += 30;
  script.welcome({ server: 2 }).page({ after: 5, through: 5, live: true });
  expect(outages(script)).toMatchObject([{ reason: 'lost', afterMs: 130 }]);
});

describe('only a server that failed is called lost', () => {
  /** The outage after this reason, a tenth of a second after the last word of server 1. */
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
  ] as const)('%s', (why, unservedMs, to, expected) => {
    expect(outageAfter(why, unservedMs, to)).toBe(`${expected}; ${NOTHING}`);
  });
});

describe('the connection to the balancer', () => {
  /** The outage when it goes on 50 ms after what happened. */
  function outageOn(script: Script): readonly object[] {
    script.nowMs += 50;
    script.assigned(1, 'new').welcome().page({ after: 4, through: 4, live: true });
    return eventsIn(script.look(), 'outage').map(({ reason, from, to, afterMs }) => ({ reason, from, to, afterMs }));
  }

  test('lost when it closes', () => {
    const script = chatting();
    script.nowMs += 300;
    expect(outageOn(script.socket('down').socket('up'))).toEqual([
      { reason: 'connection', from: 1, to: 1, afterMs: 50 },
    ]);
  });

  test('lost since the first unanswered post', () => {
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
    'it went while this process was stopped: gone since then, as far as is known (%s)',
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

  test('a suspended process had no outage if the balancer is there when it continues', () => {
    const script = chatting().pass(500);
    script.nowMs += 3000;
    script.frame({ type: 'pong', token: 0 });
    script.nowMs += 100;
    expect(outageOn(script.socket('down').socket('up'))).toEqual([
      { reason: 'connection', from: 1, to: 1, afterMs: 50 },
    ]);
  });

  test('lost since the first thing that a silent balancer did not answer', () => {
    const script = chatting();
    script.pass(2000).look();
    // The ping at 2 s was answered, that at 3 s was not.
    script.pass(LIMITS.silenceMs, true);
    expect(script.nowMs).toBe(6000);
    expect(outageOn(script)).toEqual([{ reason: 'connection', from: 1, to: 1, afterMs: 3050 }]);
  });
});

describe('no server, and then no connection to the balancer', () => {
  /** 300 ms after the server went. */
  function waiting(): Script {
    const script = chatting();
    script.frame({ type: 'wait', reason: 'no-majority', connected: 1, needed: 2 });
    script.nowMs += 300;
    return script;
  }
  const { silenceMs } = LIMITS;

  test.each([
    ['it closes', (script: Script) => script.socket('down').socket('up'), 300],
    ['it falls silent', (script: Script) => script.pass(silenceMs, true), 300 + silenceMs],
  ] as const)('%s: nobody can say what became of the server', (_, breaks, afterMs) => {
    for (const why of ['moved', 'new'] as const) {
      const script = breaks(waiting()).assigned(3, why).welcome({ server: 3 });
      script.page({ after: 4, through: 4, live: true });
      expect(outages(script)).toMatchObject([{ reason: 'connection', from: 1, to: 3, afterMs }]);
    }
  });

  test('unless the balancer knows the reason', () => {
    const script = waiting().pass(silenceMs, true).assigned(3, 'lost', 120).welcome({ server: 3 });
    script.page({ after: 4, through: 4, live: true });
    expect(outages(script)).toMatchObject([{ reason: 'lost', from: 1, to: 3, afterMs: 300 + silenceMs }]);
  });
});

test('the summary comes once, when all that was under way has an outcome', () => {
  const script = chatting().post('a', 'b', 'c').acks(1, 1, 5);
  script.assigned(2, 'moved').welcome({ server: 2 }).post('d');
  script.page({ after: 4, through: 5, live: true, events: [own(5, 4, 1)] }).acks(2, 1, 6);
  expect(outages(script)).toEqual([]);
  script.acks(3, 1, 7);
  expect(outages(script)).toMatchObject([{ from: 1, to: 2, afterMs: 0, lost: 0, resent: 2, doubled: 0 }]);
  script.acks(4, 1, 8);
  expect(outages(script)).toEqual([]);
});

test('a second loss before the end belongs to the same outage, with the first reason', () => {
  const script = chatting().post('a');
  script.assigned(2, 'lost').welcome({ server: 2 });
  script.nowMs += 300;
  script.assigned(3, 'left').welcome({ server: 3 }).page({ after: 4, through: 4, live: true }).acks(1, 1, 5);
  expect(outages(script)).toEqual([{ reason: 'lost', from: 1, to: 3, afterMs: 300, lost: 0, resent: 1, doubled: 0 }]);
});

test('after a second loss, the summary also waits for the posts made meanwhile', () => {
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

describe('messages are missing in a page', () => {
  /** Message 4 and messages 6 and 7 did not come; the history was asked for them. */
  function gaps(): { readonly script: Script; readonly answer: (at: number, events: readonly WireEvent[]) => void } {
    const script = chatting().assigned(2, 'moved').welcome({ server: 2 });
    script.page({ after: 4, through: 9, live: true, events: [message(8, 5), message(9, 8)] });
    const requested = requestsIn(script.look(), 'history');
    expect(requested).toMatchObject([
      { room: 'lobby', before: 5, limit: 1 },
      { room: 'lobby', before: 8, limit: 2 },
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

  test('if the log has them, they are reported and count as lost', () => {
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

  test('if the room has deleted them, none is lost', () => {
    const { script, answer } = gaps();
    answer(0, [message(4, 3)]);
    answer(1, [message(7, 7)]);
    const effects = script.look();
    // One of the two is still there, and should have come.
    expect(eventsIn(effects, 'discontinuity')).toMatchObject([{ after: 5, before: 8, missing: 1 }]);
    expect(eventsIn(effects, 'outage')).toMatchObject([{ lost: 1 }]);
  });

  test('if the room cannot be read any more, nobody knows and nothing waits', () => {
    const { script } = gaps();
    for (const { id } of [1, 2].map((id) => ({ id }))) {
      script.says({ type: 'error', id, seq: 0, code: 'no-such-room', message: 'there is no room lobby' });
    }
    expect(outages(script)).toMatchObject([{ lost: 0 }]);
  });

  test('if the session is gone, the history is not asked', () => {
    const { script, answer } = gaps();
    script.refused('session-gone').look();
    answer(0, [message(5, 4)]);
    const effects = script.welcome({ session: NEXT_SESSION, position: 9 }).acks(1, 1, 10).look();
    expect(eventsIn(effects, 'history')).toEqual([]);
    expect(requestsIn(effects, 'history')).toEqual([]);
  });
});

test('if more messages are missing than fit a page, those before it count as well', () => {
  const messages = MAX_PAGE_MESSAGES + 50;
  const script = chatting().deliver(message(2000, 4 + messages));
  const [requested] = requestsIn(script.look(), 'history');
  expect(requested).toMatchObject({ before: 4 + messages, limit: MAX_PAGE_MESSAGES });
  const page = Array.from({ length: MAX_PAGE_MESSAGES }, (_, at) => runOf(message(54 + at, 54 + at)));
  script.says({ type: 'history', id: requested?.id ?? 0, room: 'lobby', runs: page, more: true, later: [] });
  expect(eventsIn(script.look(), 'discontinuity')).toMatchObject([{ after: 3, missing: messages }]);
});

test('if the history cannot be asked, missing messages count as lost', () => {
  const script = chatting();
  for (let requested = 0; requested < MAX_QUERIES; requested += 1) {
    script.session.sendQuery({ type: 'query', what: 'rooms', name: '' }, 0);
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

test('own messages with one number in one round, as the answers of a consumer are, are not counted', () => {
  const script = chatting().post('a', 'b').assigned(2, 'moved').welcome({ server: 2 });
  script.page({
    after: 4,
    through: 7,
    live: true,
    events: [own(5, 4, 1), own(6, 5, 2), { ...own(7, 6, 2), round: 6 }],
  });
  expect(outages(script)).toMatchObject([{ doubled: 0, lost: 0 }]);
});

test('an own message that is in the log twice is counted', () => {
  const script = chatting().post('a', 'b').assigned(2, 'moved').welcome({ server: 2 });
  script.page({ after: 4, through: 7, live: true, events: [own(5, 4, 1), own(6, 5, 2), own(7, 6, 2)] });
  expect(outages(script)).toMatchObject([{ doubled: 1, lost: 0 }]);
});

test('if the session has ended, the summary waits for the posts that are sent again', () => {
  const script = chatting().post('a', 'b').assigned(2, 'moved').refused('session-gone');
  script.welcome({ session: NEXT_SESSION, server: 2, position: 9 });
  script.page({ after: 4, through: 9, live: true, events: [own(5, 4, 1)] });
  expect(outages(script)).toEqual([]);
  script.acks(1, 1, 10);
  expect(outages(script)).toMatchObject([{ from: 1, to: 2, afterMs: 0, lost: 0, resent: 1, doubled: 0 }]);
});

test('messages from before a join, or after leaving, are not missing', () => {
  const script = chatting();
  script.deliver(message(5, 4, { kind: 'leave', session: SESSION, text: '' }), ownJoin(9, 20), message(10, 21));
  script.assigned(2, 'moved').welcome({ server: 2 }).page({ after: 10, through: 10, live: true });
  expect(outages(script)).toMatchObject([{ lost: 0 }]);
});

test('the first server ends no outage', () => {
  expect(outages(new Script().online())).toEqual([]);
});

test('a conversation has no gap when its nick passes to somebody else', () => {
  const script = chatting()
    .deliver(message(5, 1, { room: '@bob' }))
    .assigned(2, 'moved')
    .welcome({ server: 2 });
  script.page({ after: 5, through: 9, live: true, events: [message(9, 7, { room: '@bob' })] });
  expect(outages(script)).toMatchObject([{ lost: 0 }]);
});
