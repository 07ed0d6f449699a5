/** Tests how a repair replays the log of a single server when one of its rounds is lost. */
import { type Command, type Entry, toGroupCommands } from '../../../../src/chat/api/commands';
import { ChatMachine } from '../../../../src/chat/machine';
import { eventsOf } from '../../../../src/chat/values/events';
import { encodeBatch, encodeEntry } from '../../../../src/protocol/wire/batch';
import { PROTOCOL_VERSION } from '../../../../src/protocol/wire/frames';
import { replay } from '../../../../src/store/data-folder/replay';
import { History } from '../../../../src/store/history/history';
import { NOTHING_SEEN, personKey, sessionId } from '../../../support/people';
import { say } from '../../server/harness';
import { BALLOT } from '../../server/rounds';

const LOST = undefined;

function open(person: number, seen = NOTHING_SEEN): Entry {
  const who = { session: sessionId(person), key: personKey(person), device: 'laptop', code: '', nick: `nick${person}` };
  return { type: 'open', ...who, named: false, anonymous: false, server: 1, assignment: 'x', resume: false, ...seen };
}

function send(person: number, firstSeq: number, command: Command): Entry {
  const group = { session: sessionId(person), firstSeq, settled: 0, commands: toGroupCommands([command]) };
  if (!('index' in command)) return { type: 'group', ...group };
  const index = command.index as number;
  const message = { room: 'lobby', index, position: index + 1, author: 1, isText: true, isDeleted: false };
  return { type: 'resolved', group: { type: 'group', ...group }, messages: [message], erasedAt: 0, resolved: [] };
}

/** Replays a log in which person 1 has joined and posted "first", with one entry in each later round. */
function replayed(...later: readonly (Entry | typeof LOST)[]) {
  return replayedFrom(0, later);
}

function replayedFrom(lostAtFirst: number, later: readonly (Entry | typeof LOST)[]) {
  const id: Entry = { type: 'log-id', id: '0123456789abcdef', version: PROTOCOL_VERSION };
  const entries = [id, open(1), send(1, 1, { type: 'join', room: 'lobby' }), send(1, 2, say('first')), ...later];
  const values = entries.flatMap((entry, round) => {
    const time = 1000 * (round + 1);
    return entry
      ? { round, ballot: BALLOT, value: encodeBatch({ time, monotonicTime: time }, [encodeEntry(entry)]) }
      : [];
  });
  const chat = new ChatMachine();
  const history = new History([], 0);
  const append = jest.spyOn(history, 'append');
  const result = replay(chat, history, 0, values.slice(lostAtFirst), id);
  const events = eventsOf(append.mock.calls.flatMap(([runs]) => runs)).filter(({ kind }) => kind !== 'join');
  return { ...result, chat, events: events.map(({ kind, text, target }) => [kind, text, target].join(' ').trim()) };
}

test("when a repair skips a lost round with a post, the session's later posts are still applied, and the report gives the time range of the loss", () => {
  expect(replayed(LOST, send(1, 4, say('third')))).toMatchObject({
    events: ['message first', 'message third'],
    ...{ lostRounds: 1, lostCommands: 1, sinceMs: 4000, untilMs: 6000, dropped: 0, unapplied: [] },
  });
});

test('after a lost round, a post that was logged out of order and then resent is applied once, in order', () => {
  const third = send(1, 4, say('third'));
  const fourth = send(1, 5, say('fourth'));
  expect(replayed(LOST, fourth, third, fourth)).toMatchObject({
    events: ['message first', 'message third', 'message fourth'],
    ...{ lostCommands: 1, unapplied: [] },
  });
});

test('a command that refers to a message posted after the lost round is dropped, because message numbers have shifted', () => {
  const { events, dropped } = replayed(
    LOST,
    send(1, 4, say('third')),
    send(1, 5, { type: 'delete', room: 'lobby', index: 2 }),
    send(1, 6, { ...say('to the lost one'), target: 2 } as Command),
    send(1, 7, { ...say('to the first'), target: 1 } as Command),
  );
  expect([dropped, ...events]).toEqual([
    2,
    'message first',
    'message third',
    'message to the lost one',
    'message to the first 1',
  ]);
});

test('the messages of a session that was opened in the lost round are not applied, but are listed for the operator', () => {
  expect(replayed(LOST, send(2, 1, say('hello'))).unapplied).toEqual([
    { room: 'lobby', isPublic: true, nick: '', time: 6000, text: 'hello' },
  ]);
});

test('after a lost round, a logged login that refers to the lost events is still applied, but a client that returns with those events sees a rollback', () => {
  const { chat } = replayed(LOST, open(2, { ...NOTHING_SEEN, position: 3 }), send(1, 4, say('third')));
  expect(chat.sessions.has(sessionId(2))).toBe(true);
  expect([2, 3].map((position) => chat.epochs.has({ position, epoch: 'x' }, chat.position))).toEqual([true, false]);
});

test('if a session was opened in a lost round, a repair drops its later commands and lists those that are not posts, because one of them may have removed a person', () => {
  expect(replayed(LOST, send(2, 1, { type: 'remove-person', who: 'nick1', text: '' })).refusedAtMs).toEqual([6000]);
});

test('if the first round of the log is lost, a replacement is created and the later rounds are still applied', () => {
  expect(replayedFrom(1, [])).toMatchObject({ events: ['message first'], lostRounds: 1 });
});
