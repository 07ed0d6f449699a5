import assert from 'node:assert/strict';
import fc from 'fast-check';
import { queryOf } from '../../../../src/chat/api/queries';
import { defaultLimits } from '../../../../src/config/limits';
import { createClientCodec } from '../../../../src/protocol/wire/client';
import { FrameRate } from '../../../../src/protocol/wire/frame-rate';
import { eventsIn, groupsIn, message, requestsIn, Script, SESSION, settledIn } from './script';

// Marks the command `pin` and the query `pins` as new, so that they stand in for features that the previous release lacks.
jest.mock('../../../../src/chat/features/messages/pins', () => {
  const actual = jest.requireActual('../../../../src/chat/features/messages/pins');
  actual.pins.commands[0].since = 255;
  actual.pins.queries[0].since = 255;
  return actual;
});

describe('when a client posts,', () => {
  test('posts from one event loop turn are sent as one group, and acknowledged individually', () => {
    const script = new Script().online();
    script.look();
    const sent = script.post('a', 'b', 'c').look();
    expect(groupsIn(sent)).toEqual([{ session: SESSION, firstSeq: 1, texts: ['a', 'b', 'c'] }]);
    expect(eventsIn(script.acks(1, 2, 11, 5).look(), 'ack')).toEqual([
      { type: 'ack', id: 'a', seq: 1, position: 11, round: 5, afterMs: 0 },
      { type: 'ack', id: 'b', seq: 2, position: 12, round: 5, afterMs: 0 },
    ]);
    expect(script.session.unconfirmed).toBe(1);
  });

  test("a client stays within the balancer's rate limit, however fast its posts are acknowledged", async () => {
    const { client, balancer } = defaultLimits();
    const codec = createClientCodec('test');
    const kinds = fc.record({ bytes: fc.integer({ min: 1, max: 20_000 }), atOnce: fc.integer({ min: 1, max: 4 }) });
    const framesPerSec = 100;
    const property = fc.property(kinds, ({ bytes, atOnce }) => {
      const script = new Script({ limits: { ...client, textBytes: 20_000 } }).online();
      const limiter = new FrameRate({ ...balancer, framesPerSec, framesAtOnce: 2 * framesPerSec }, 0);
      while (limiter.onFrame(0, 0) === 'ok');
      const command = { type: 'say', room: 'lobby', text: 'x'.repeat(bytes), kind: 'message' } as const;
      script.command(command).flush().frame({ type: 'throttled', framesPerSec }).look();
      let acknowledged = 0;
      let frames = 0;
      while (script.nowMs < 5000 && frames <= 5 * framesPerSec) {
        while (script.session.unconfirmed < atOnce) script.command(command).flush();
        const sent = script.look();
        for (const request of requestsIn(sent, 'submit')) {
          const { length } = codec.encodeRequest(request);
          assert.equal(limiter.onFrame(length, script.nowMs), 'ok');
          frames += 1 + Math.floor(length / balancer.frameBytes);
        }
        const count = groupsIn(sent).flatMap(({ texts }) => texts).length;
        if (count === 0) script.pass(100);
        else script.acks(acknowledged + 1, count, acknowledged + 1);
        acknowledged += count;
      }
      expect(frames).toBeGreaterThan(1.5 * framesPerSec);
    });
    await fc.assert(property, { numRuns: 10 });
  });

  test('posts that the balancer dropped are sent again after half a second, without an error', () => {
    const script = new Script().online();
    script.post('a', 'b').look();
    const told = script.frame({ type: 'throttled', framesPerSec: 1000 }).post('c').pass(500).look();
    expect([...groupsIn(told), ...eventsIn(told, 'error')]).toEqual([]);
    expect(groupsIn(script.pass(100).look())).toEqual([{ session: SESSION, firstSeq: 1, texts: ['a', 'b', 'c'] }]);
  });

  test("receiving the user's own message acknowledges the post once, before the message is emitted", () => {
    const script = new Script().online();
    script.look();
    script.post('a', 'b', 'c').look();
    const own = (position: number, seq: number) =>
      message(position, seq, { session: SESSION, nick: 'alice', seq, round: 5 });
    const another = message(10, 9, { seq: 3 });
    const told = script.deliver(another, own(11, 1), own(12, 2)).look();
    const events = told.flatMap((effect) => (effect.type === 'event' ? [effect.event] : []));
    expect(events.map((event) => [event.type, 'position' in event && event.position])).toEqual([
      ['ack', 11],
      ['ack', 12],
      ['message', 10],
      ['message', 11],
      ['message', 12],
    ]);
    expect(script.session.unconfirmed).toBe(1);
    script.assigned(2, 'moved').welcome({ server: 2, lastSeq: 3 }).look();
    const page = script.page({ after: 12, through: 14, live: true, events: [own(13, 3)] }).look();
    expect(eventsIn(page, 'ack')).toEqual([
      { type: 'ack', id: 'c', seq: 3, position: 13, round: 5, resends: 1, afterMs: 0 },
    ]);
    expect(script.session.unconfirmed).toBe(0);
    expect(eventsIn(script.acks(1, 3, 11).look(), 'ack')).toEqual([]);
  });

  test('a duplicate acknowledgement, or one for a command that was never sent, is ignored', () => {
    const script = new Script().online().post('a');
    script.acks(1, 1, 11);
    script.look();
    expect(script.acks(1, 1, 11).look()).toEqual([]);
    expect(eventsIn(script.acks(2, 1_000_000_000, 12).look(), 'ack')).toEqual([]);
    script.post('b');
    expect(script.session.unconfirmed).toBe(1);
  });

  test('each batch is limited in its number of commands and bytes', () => {
    const script = new Script().online();
    script.look();
    const many = script.post('1', '2', '3', '4', '5').look();
    expect(groupsIn(many).map(({ texts }) => texts)).toEqual([['1', '2', '3', '4'], ['5']]);
    script.acks(1, 5, 1).look();
    const wide = script.post('x'.repeat(499), 'y'.repeat(499), 'z'.repeat(400)).look();
    expect(groupsIn(wide).map(({ texts }) => texts.map((text) => text.length))).toEqual([[499], [499, 400]]);
  });

  test('the number of unacknowledged posts in flight is limited by a sliding window, which moves as acknowledgements arrive', () => {
    const script = new Script().online();
    script.look();
    const texts = Array.from({ length: 12 }, (_, number) => `${number + 1}`);
    expect(groupsIn(script.post(...texts).look()).flatMap((group) => group.texts)).toEqual(texts.slice(0, 8));
    expect(groupsIn(script.acks(1, 2, 1).look())).toEqual([{ session: SESSION, firstSeq: 9, texts: ['9', '10'] }]);
    // The window starts at the oldest unacknowledged post, so a later ack does not advance it.
    expect(groupsIn(script.acks(4, 1, 4).look())).toEqual([]);
    expect(groupsIn(script.acks(3, 1, 3).look()).flatMap((group) => group.texts)).toEqual(['11', '12']);
  });

  test('each batch carries the sequence number up to which all commands are acknowledged', () => {
    const script = new Script().online();
    script.look();
    expect(settledIn(script.post('a', 'b', 'c').look())).toEqual([0]);
    expect(settledIn(script.acks(2, 1, 12).post('d').look())).toEqual([0]);
    expect(settledIn(script.acks(1, 1, 11).post('e').look())).toEqual([2]);
    expect(settledIn(script.acks(3, 2, 13).online().look())).toEqual([4]);
  });

  test('a post is refused with queue-full only once the queue is full', () => {
    const script = new Script();
    const texts = Array.from({ length: 21 }, (_, number) => `${number + 1}`);
    expect(eventsIn(script.post(...texts).look(), 'error')).toMatchObject([{ code: 'queue-full', id: '21' }]);
    expect(script.session.unconfirmed).toBe(20);
  });

  test.each([
    ['text-too-long', { type: 'say', room: 'lobby', text: 'ü'.repeat(251), kind: 'message' }],
    ['bad-text', { type: 'say', room: 'lobby', text: 'half \ud83d', kind: 'message' }],
    ['bad-room', { type: 'join', room: 'r'.repeat(257) }],
    ['bad-room', { type: 'say', room: '\udc00', text: 'x', kind: 'message' }],
    ['bad-room', { type: 'say', room: `@${'n'.repeat(257)}`, text: 'x', kind: 'message' }],
    ['no-such-nick', { type: 'say', room: '@nickserv', text: 'IDENTIFY sesame', kind: 'message' }],
    ['no-such-nick', { type: 'say', room: '@Q@services.example.org', text: 'AUTH bob sesame', kind: 'message' }],
  ] as const)('an invalid command is refused with the error %s before it is sent', (code, command) => {
    const script = new Script().online();
    script.look();
    expect(eventsIn(script.command(command, 'bad').post('good').look(), 'error')).toMatchObject([{ code, id: 'bad' }]);
    expect(groupsIn(script.flush().look())).toEqual([]);
    expect(script.session.unconfirmed).toBe(1);
  });

  test('a refused post causes an error with its ID, and the following posts still go through', () => {
    const script = new Script().online().post('a', 'b');
    script.look();
    const failed = script.says({ type: 'failed', seq: 1, code: 'not-in-room', message: 'no' }).look();
    expect(eventsIn(failed, 'error')).toEqual([{ type: 'error', code: 'not-in-room', message: 'no', id: 'a' }]);
    expect(eventsIn(script.acks(2, 1, 8).look(), 'ack')).toMatchObject([{ id: 'b', seq: 2 }]);
  });

  test.each([
    [false, 'no; /join it'],
    [true, 'no'],
  ])(
    'an error includes the server\'s hint unless hints are hidden (hidden: %s, message: "%s")',
    (isHidden, message) => {
      const script = new Script({ hidesHints: () => isHidden }).online().post('a');
      script.says({ type: 'failed', seq: 1, code: 'not-in-room', message: 'no', hint: '/join it' });
      expect(eventsIn(script.look(), 'error')).toMatchObject([{ message }]);
    },
  );

  test('a new query that an older server cannot decode fails with a hint to upgrade, and is not repeated', () => {
    const script = new Script().online();
    script.session.sendQuery(queryOf('pins', { room: 'lobby' }), script.nowMs, { id: 'new', line: 0 });
    script.look();
    const told = script.says({ type: 'error', id: 0, seq: 0, code: 'bad-request', message: 'unknown kind' }).look();
    expect(eventsIn(told, 'error')).toMatchObject([{ id: 'new', message: expect.stringContaining('upgraded') }]);
    expect(requestsIn(script.pass(5000).look(), 'query')).toEqual([]);
  });

  test('if an old server refuses a subscription with new query types, the client retries without them, and includes them again on the next server', () => {
    const undecoded = { type: 'error', id: 0, seq: 0, code: 'bad-request', message: 'unknown query' } as const;
    const script = new Script().online();
    const subscribed = () =>
      requestsIn(script.look(), 'sync').map(({ subscriptions }) => subscriptions.slice(3).map(({ call }) => call.what));
    script.did(script.session.subscribe('test', [queryOf('threads'), queryOf('pins', { room: 'lobby' })], 0));
    expect(subscribed()).toEqual([['threads', 'pins']]);
    const effects = script.says(undecoded).says(undecoded).look();
    const [again, ...more] = requestsIn(effects, 'sync');
    expect([again?.subscriptions.length, more, eventsIn(effects, 'error')]).toEqual([4, [], []]);
    script.says({ type: 'sync', id: again?.id ?? 0, updates: [], more: false });
    script.assigned(2).welcome().page({ after: 0, through: 0, live: true });
    expect(subscribed()).toEqual([['threads', 'pins']]);
  });

  test('a new query is neither sent nor subscribed to through a gateway of the previous release, and fails at once instead', () => {
    const script = new Script({ isOldGateway: true }).online();
    const pins = queryOf('pins', { room: 'lobby' });
    script.did(script.session.subscribe('test', [pins, queryOf('threads')], 0));
    const effects = script.sendQuery(pins).look();
    const calls = requestsIn(effects, 'sync').flatMap(({ subscriptions }) => subscriptions.slice(3));
    expect([calls.map(({ call }) => call.what), requestsIn(effects, 'query')]).toEqual([['threads'], []]);
    expect(eventsIn(effects, 'error')).toMatchObject([{ code: 'upgrading' }]);
  });

  describe.each(['upgrading', 'bad-request'])('a new command that a server rejects with %s', (code) => {
    const error = { type: 'error', id: 0, seq: 0, code, message: 'no' } as const;
    const rejected = () => {
      const script = new Script().online().command({ type: 'pin', room: 'lobby', index: 1 }, 'pin').post('a');
      script.look();
      return script.says(error);
    };

    test('fails with a hint to upgrade, and does not block later messages', () => {
      const script = rejected();
      const resent = script.says(error).look();
      expect(groupsIn(resent)).toEqual([{ session: SESSION, firstSeq: 1, texts: ['pushed', 'a'] }]);
      expect(eventsIn(resent, 'error')).toEqual([]);
      script.says({ type: 'failed', seq: 1, code: 'not-allowed', message: 'no' }).acks(2, 1, 8);
      expect(eventsIn(script.look(), 'error')).toMatchObject([
        { id: 'pin', code: 'upgrading', message: expect.stringContaining('upgraded') },
      ]);
      expect(eventsIn(script.says(error).look(), 'error')).toMatchObject([{ code }]);
    });

    test('is still acknowledged if another server had already proposed it to the log', () => {
      const effects = rejected().acks(1, 2, 8).look();
      expect(eventsIn(effects, 'ack')).toMatchObject([{ id: 'pin' }, { id: 'a' }]);
      expect(eventsIn(effects, 'error')).toEqual([]);
    });
  });

  test('a command other than a post emits an ack event only if it has an ID', () => {
    const script = new Script().online();
    script.command({ type: 'join', room: 'one' }).command({ type: 'join', room: 'two' }, 'j2').flush();
    script.look();
    expect(eventsIn(script.acks(1, 2, 5).look(), 'ack')).toEqual([
      { type: 'ack', id: 'j2', seq: 2, position: 6, round: 1, afterMs: 0 },
    ]);
  });

  test('unacknowledged posts are resent, oldest first, with increasing backoff', () => {
    const script = new Script().online().post('a', 'b', 'c');
    script.acks(1, 1, 1);
    script.look();
    expect(groupsIn(script.pass(2900).look())).toEqual([]);
    expect(groupsIn(script.pass(1000).look())).toEqual([{ session: SESSION, firstSeq: 2, texts: ['b', 'c'] }]);
    const later = groupsIn(script.pass(120_000).look());
    expect(later.length).toBeGreaterThan(3);
    expect(later.length).toBeLessThan(8);
  });

  test('a post whose acknowledgement was lost is resent, although later commands keep being answered', () => {
    const script = new Script().online().post('lost');
    script.look();
    script.pass(1500).post('b').acks(2, 1, 2);
    script.pass(1000).post('c').says({ type: 'failed', seq: 3, code: 'not-in-room', message: 'no' });
    expect(groupsIn(script.pass(1500).look()).map(({ firstSeq }) => firstSeq)).toEqual([2, 3, 1]);
  });

  test('no post is resent while acknowledgements keep arriving', () => {
    const script = new Script({ limits: { window: 100, queue: 100 } }).online();
    script.post(...Array.from({ length: 20 }, (_, number) => `${number}`));
    script.look();
    for (let seq = 1; seq <= 20; seq += 1) script.pass(1000).acks(seq, 1, seq);
    expect(groupsIn(script.look())).toEqual([]);
  });

  test('the count of unconfirmed messages excludes commands that are not posts, and stays available after the client gives up', () => {
    const script = new Script().online().command({ type: 'join', room: 'one' }).post('a', 'b', 'c');
    expect(script.session.unconfirmedMessages).toBe(3);
    script.acks(1, 2, 5).says({ type: 'failed', seq: 3, code: 'not-in-room', message: 'no' });
    script.did(script.session.close(script.nowMs));
    expect(script.session.unconfirmedMessages).toBe(1);
    script.did(script.session.giveUp(script.nowMs));
    expect(script.session.unconfirmedMessages).toBe(1);
  });

  test('each attempt to send a post emits an event, and the ack has the number of resends', () => {
    const script = new Script().online();
    script.look();
    const left = () => eventsIn(script.look(), 'sent').flatMap(({ posts }) => posts.map(({ id }) => id));
    script.post('a', 'b');
    expect(left()).toEqual(['a', 'b']);
    script.acks(1, 1, 11).pass(4000);
    expect(left()).toEqual(['b']);
    script.assigned(2, 'moved').welcome({ server: 2, lastSeq: 2 }).post('c');
    expect(left()).toEqual(['b', 'c']);
    const acks = eventsIn(script.acks(2, 2, 12).look(), 'ack');
    expect(acks.map(({ id, resends, afterMs }) => [id, resends, afterMs])).toEqual([
      ['b', 2, 4000],
      ['c', undefined, 0],
    ]);
  });

  test('an unsent post can be cancelled, and later posts move up', () => {
    const script = new Script({ limits: { window: 2 } }).online();
    script
      .post('a', 'b', 'c', 'd')
      .command({ type: 'join', room: 'attic' })
      .command({ type: 'topic', room: 'x', text: 'e' });
    script.sendQuery({ type: 'query', what: 'names', args: { room: 'attic' } });
    script.look();
    expect(eventsIn(script.cancel('c').look(), 'cancelled')).toEqual([{ type: 'cancelled', id: 'c' }]);
    expect(script.session.unconfirmedMessages).toBe(3);
    expect(groupsIn(script.acks(1, 2, 1).look())).toEqual([{ session: SESSION, firstSeq: 3, texts: ['d', 'join'] }]);
    // The query must wait until the join is acknowledged. Cancelling an earlier post has lowered the join's sequence number by one.
    expect(requestsIn(script.acks(3, 1, 3).look(), 'query')).toEqual([]);
    expect(requestsIn(script.acks(4, 2, 4).look(), 'query')).toHaveLength(1);
  });

  test('a post that was already sent, or does not exist, cannot be cancelled', () => {
    const script = new Script().online().post('a');
    script.look();
    for (const id of ['a', 'b']) {
      const told = script.cancel(id).look();
      expect(eventsIn(told, 'cancelled')).toEqual([]);
      expect(eventsIn(told, 'error')).toEqual([
        { type: 'error', code: 'was-sent', message: 'the message has already been sent, so it cannot be cancelled' },
      ]);
    }
    expect(eventsIn(script.acks(1, 1, 1).look(), 'ack')).toMatchObject([{ id: 'a' }]);
  });
});
