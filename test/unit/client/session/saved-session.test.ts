/** How a session is saved, and how a restarted client resumes it. */

import type { SessionEffect } from '../../../../src/client/session/effects';
import type { SavedSession } from '../../../../src/client/session/saved-session';
import { MAX_SAVED_COMMANDS } from '../../../../src/config/client-limits';
import { decodeGroup } from '../../../../src/protocol/wire/batch';
import { decodeFile, encodeFile, OUTBOX_FILE } from '../../../../src/terminal/window-files';
import { idOfRoom } from '../rows';
import { eventsIn, groupsIn, message, NEXT_SESSION, ownJoin, requestsIn, Script, SESSION } from './script';

const NOTHING = { saved: undefined };
const LOBBY = { id: idOfRoom('lobby'), name: 'lobby', messages: 0, read: 0 };

/** The saved states, in order; undefined means that the saved session was deleted. */
function savedIn(effects: readonly SessionEffect[]): readonly (SavedSession | undefined)[] {
  return effects.flatMap((effect) => (effect.type === 'save' ? [effect.saved] : []));
}

function lastSaved(script: Script): SavedSession {
  const saved = savedIn(script.look()).at(-1);
  if (!saved) throw new Error('nothing was saved');
  return saved;
}

/** A restarted client with this saved session. */
function reopened(saved: SavedSession, options: ConstructorParameters<typeof Script>[0] = {}): Script {
  const script = new Script({ ...options, outbox: { saved } });
  // A session ID is derived from the device key and a salt. The resumed session keeps its saved salt, so a new session must get the
  // next one.
  script.salts = 1;
  return script;
}

const texts = ({ commands }: SavedSession) =>
  commands.map((command) => ('text' in command ? command.text : command.type));

describe('the client saves its session state', () => {
  test('when a command is queued, and again before it is sent', () => {
    const script = new Script({ outbox: NOTHING }).post('early');
    const early = lastSaved(script);
    expect(early).toMatchObject({ logId: '', position: 0, settled: 0, sent: 0 });
    expect(texts(early)).toEqual(['early']);
    const effects = script.online().look();
    const types = effects.flatMap((effect) => (effect.type === 'event' ? [] : [effect]));
    const saved = types.findIndex((effect) => effect.type === 'save' && effect.saved?.sent === 1);
    const sent = types.findIndex((effect) => effect.type === 'send' && effect.request?.type === 'submit');
    expect(saved).toBeGreaterThanOrEqual(0);
    expect(saved).toBeLessThan(sent);
  });

  test('once per batch of posts, and again when all are acknowledged', () => {
    const script = new Script({ outbox: NOTHING }).online();
    script.look();
    expect(savedIn(script.post('a', 'b', 'c').look()).map((saved) => saved && texts(saved))).toEqual([['a', 'b', 'c']]);
    expect(savedIn(script.acks(1, 2, 1).look())).toEqual([]);
    expect(savedIn(script.acks(3, 1, 3).look())).toMatchObject([{ settled: 3, sent: 3, commands: [] }]);
  });

  test('with a delay of a few seconds if only the read position has changed, or if only some of the posts were acknowledged', () => {
    const script = new Script({ outbox: NOTHING }).online();
    script.post('a', 'b').look();
    expect(savedIn(script.deliver(ownJoin(3, 0)).acks(2, 1, 2).pass(4000).look())).toEqual([]);
    expect(savedIn(script.pass(2000).look())).toMatchObject([{ position: 3, settled: 0, done: [2], rooms: ['lobby'] }]);
    expect(savedIn(script.pass(60_000).look())).toEqual([]);
  });

  test('only if it was given an outbox to save it in', () => {
    const script = new Script().online().post('a');
    expect(savedIn(script.acks(1, 1, 1).look())).toEqual([]);
  });
});

describe('the size limit of a saved session', () => {
  const limits = { window: 1000, queue: 2 * MAX_SAVED_COMMANDS, groupCommands: 1000 };
  const posts = (count: number) => Array.from({ length: count }, (_, at) => `post ${at + 1}`);

  /** Returns how many commands a restarted process would read from the saved session. */
  function readOf(effects: readonly SessionEffect[]): number {
    const saved = decodeFile(OUTBOX_FILE, encodeFile(OUTBOX_FILE, savedIn(effects).at(-1) as SavedSession));
    return saved.commands.length;
  }

  test('leaves room for a full send queue plus the commands that were acknowledged out of order', () => {
    const script = new Script({ outbox: NOTHING, limits }).online().post(...posts(MAX_SAVED_COMMANDS));
    const effects = script
      .acks(2, 999, 3)
      .post(...posts(1000))
      .look();
    expect(readOf(effects)).toBe(MAX_SAVED_COMMANDS + 999);
    expect(eventsIn(effects, 'error')).toMatchObject([{ code: 'queue-full', id: 'post 1000' }]);
  });
});

describe('closing a client session', () => {
  test('waits until every post has an outcome, then deletes the saved session', () => {
    const script = new Script({ outbox: NOTHING }).online().post('a');
    script.look();
    expect(groupsIn(script.did(script.session.close(0)).look())).toEqual([]);
    const closing = script.acks(1, 1, 1).look();
    expect(closing.find((effect) => effect.type !== 'event')).toEqual({ type: 'save', saved: undefined });
    expect(groupsIn(closing)).toMatchObject([{ firstSeq: 2, texts: ['close'] }]);
    expect(eventsIn(script.acks(2, 1, 2).look(), 'ended')).toMatchObject([{ status: 0 }]);
    expect(savedIn(script.pass(20_000).look())).toEqual([]);
  });

  test('first resends uncommitted posts in a new session, if the old one has ended', () => {
    const script = new Script({ outbox: NOTHING, limits: { window: 1 } }).online().post('a', 'b');
    script.did(script.session.close(0)).assigned(2, 'moved').refused('session-gone').welcome().look();
    const events = [message(1, 1, { session: SESSION, seq: 1 })];
    const read = script.page({ after: 0, through: 1, live: true, events }).look();
    expect(groupsIn(read)).toMatchObject([{ session: NEXT_SESSION, firstSeq: 1, texts: ['b'] }]);
    expect(script.session.ended).toBe(false);
  });

  test('keeps pending posts saved if the device was removed', () => {
    const script = new Script({ outbox: NOTHING, limits: { window: 1 } }).online().post('a', 'b');
    const effects = script.refused('device-removed').look();
    expect(eventsIn(effects, 'error')).toMatchObject([{ code: 'device-removed' }, { id: 'a' }, { id: 'b' }]);
    expect(texts(savedIn(effects).at(-1) as SavedSession)).toEqual(['a', 'b']);
  });

  test('keeps pending posts saved if a refusal ended the session', () => {
    const script = new Script({ outbox: NOTHING }).assigned(1).post('a');
    const saved = savedIn(script.refused('nick-in-use').look());
    expect(script.session.ended).toBe(true);
    expect(saved.at(-1)).toMatchObject({ commands: [{ text: 'a' }] });
    expect(savedIn(script.pass(10_000).look())).toEqual([]);
  });
});

describe('a restarted client', () => {
  /** Returns a saved session with four posts: 'b' was acknowledged, 'a' and 'c' were only sent, and 'd' was never sent. */
  function left(): SavedSession {
    const script = new Script({ outbox: NOTHING, limits: { window: 3 } }).online();
    script.deliver(ownJoin(3, 0)).post('a', 'b', 'c', 'd').acks(2, 1, 5).pass(6000);
    return lastSaved(script);
  }

  test('resumes the same session, resends the same commands in order, and continues reading where it stopped', () => {
    const script = reopened(left());
    const start = script.look();
    expect(eventsIn(start, 'restored')).toMatchObject([
      {
        posts: [
          { id: 'restored 1', sent: true, command: { text: 'a' } },
          { id: 'restored 3', sent: true, command: { text: 'c' } },
          { id: 'restored 4', sent: false, command: { text: 'd' } },
        ],
      },
    ]);
    const open = requestsIn(script.post('e').assigned(1).look(), 'open');
    expect(open).toMatchObject([{ resume: true, logId: 'bbbbbbbbbbbbbbbb', position: 3 }]);
    const welcomed = script.welcome({ lastSeq: 3, position: 40, rooms: [LOBBY] }).look();
    expect(eventsIn(welcomed, 'welcome')).toMatchObject([{ session: SESSION, rooms: ['lobby'] }]);
    // The acknowledged 'b' is resent too, because the sequence numbers in a group of commands must be consecutive.
    expect(groupsIn(welcomed)).toMatchObject([
      { session: SESSION, firstSeq: 1, texts: ['a', 'b', 'c', 'd'] },
      { session: SESSION, firstSeq: 5, texts: ['e'] },
    ]);
    expect(requestsIn(welcomed, 'read')).toEqual([{ type: 'read', after: 3 }]);
    const acks = eventsIn(script.acks(1, 5, 4).look(), 'ack');
    expect(acks.map(({ id, resends }) => [id, resends])).toEqual([
      ['restored 1', 1],
      ['restored 3', 1],
      ['restored 4', undefined],
      ['e', undefined],
    ]);
  });

  test('searches the log for the posts of an ended session, and continues after another restart', () => {
    const script = reopened(left(), { limits: { window: 2 } });
    expect(eventsIn(script.assigned(1).refused('session-gone').look(), 'error')).toEqual([]);
    script.salts = 2;
    script.welcome({ position: 9 });
    const own = (position: number, seq: number) => message(position, seq, { session: SESSION, seq });
    const first = script.page({ after: 3, through: 4, live: false, events: [own(4, 1)] }).pass(6000);
    const saved = lastSaved(first);
    expect(saved).toMatchObject({ position: 4, settled: 0, sent: 0, earlier: [{ at: 1, session: SESSION, seq: 3 }] });
    expect(texts(saved)).toEqual(['c', 'd']);

    const next = new Script({ outbox: { saved } });
    const posts = eventsIn(next.look(), 'restored').flatMap((restored) => restored.posts);
    expect(posts.map(({ id, sent }) => [id, sent])).toEqual([
      ['restored 1', true],
      ['restored 2', false],
    ]);
    next.salts = 2;
    expect(groupsIn(next.assigned(1).welcome().look())).toEqual([]);
    const read = next.page({ after: 4, through: 9, live: true, events: [own(6, 3)] }).look();
    expect(eventsIn(read, 'ack')).toMatchObject([{ id: 'restored 1', position: 6 }]);
    expect(groupsIn(read)).toEqual([{ session: NEXT_SESSION, firstSeq: 1, texts: ['d'] }]);
  });

  test('does not send saved posts if the log was replaced', () => {
    const script = reopened(left()).command({ type: 'join', room: 'lobby' }).post('new');
    const other = script.assigned(1).refused('other-log').look();
    expect(eventsIn(other, 'error').map(({ id, code }) => [id, code])).toEqual([
      ['restored 1', 'unconfirmed'],
      ['restored 3', 'unconfirmed'],
      ['restored 4', 'not-posted'],
      [undefined, 'other-log'],
    ]);
    script.salts = 2;
    expect(groupsIn(script.welcome().look())).toMatchObject([{ texts: ['join', 'join', 'new'] }]);
  });

  test('reports the saved commands that it drops if the log was replaced, but still joins rooms', () => {
    const script = new Script({ outbox: NOTHING }).online();
    script.frame({ type: 'wait', reason: 'no-majority', connected: 1, needed: 2 });
    script
      .command({ type: 'topic', room: 'lobby', text: 'x'.repeat(200) })
      .command({ type: 'join', room: 'dev' })
      .command({ type: 'read', room: 'lobby', index: 1 })
      .command({ type: 'mute', who: 'bob', on: true, text: '' });
    const next = reopened(lastSaved(script.flush()));
    const told = eventsIn(next.assigned(1).refused('other-log').look(), 'error');
    expect(told.map(({ id, message }) => [id, message])).toEqual([
      ['restored 1', expect.stringMatching(/^not sent, because the cluster has been restored .*: topic lobby x{68}…$/)],
      ['restored 4', expect.stringMatching(/: mute bob true$/)],
      [undefined, expect.any(String)],
    ]);
    next.salts = 2;
    expect(groupsIn(next.welcome().look())).toMatchObject([{ texts: ['join'] }]);
  });

  test.each([5, 6, 9])(
    'starts a new session if another client has meanwhile used the saved session (up to sequence number %i)',
    (lastSeq) => {
      const script = reopened(left()).post('new');
      script.assigned(1).look();
      const shared = script.welcome({ lastSeq }).look();
      expect(groupsIn(shared)).toEqual([]);
      expect(eventsIn(shared, 'error').map(({ id, code }) => [id, code])).toEqual([
        ['restored 1', 'unconfirmed'],
        ['restored 3', 'unconfirmed'],
        ['restored 4', 'unconfirmed'],
        [undefined, 'session-shared'],
      ]);
      expect(requestsIn(shared, 'open')).toMatchObject([{ resume: false }]);
      script.salts = 2;
      expect(groupsIn(script.welcome().look())).toMatchObject([{ session: NEXT_SESSION, texts: ['new'] }]);
    },
  );

  test.each(['session-shared', 'log-rolled-back', 'other-log'])(
    'still addresses an unsent post by room ID, not by room name, after the error %s has forced a new session',
    (code) => {
      const script = reopened(left()).command({ type: 'say', room: 17, roomName: 'dev', text: 'new', kind: 'message' });
      if (code === 'session-shared') script.assigned(1).welcome({ lastSeq: 9 }).look();
      else script.assigned(1).refused(code).look();
      script.salts = 2;
      const sent = requestsIn(script.welcome().look(), 'submit').map(({ group }) => decodeGroup(group));
      expect(sent).toMatchObject([{ commands: expect.arrayContaining([expect.objectContaining({ room: 17 })]) }]);
    },
  );

  test('opens a new session if the saved one was never accepted by a server', () => {
    const saved = lastSaved(new Script({ outbox: NOTHING }).post('a'));
    const script = reopened(saved);
    expect(requestsIn(script.assigned(1).look(), 'open')).toMatchObject([{ resume: false, logId: '', position: 0 }]);
    const welcomed = script.welcome({ position: 30 }).look();
    expect(groupsIn(welcomed)).toMatchObject([{ session: SESSION, firstSeq: 1, texts: ['a'] }]);
    expect(requestsIn(welcomed, 'read')).toEqual([{ type: 'read', after: 30 }]);
  });
});
