import { runOf } from '../../../../src/chat/values/events';
import { ANYTHING } from '../../../../src/chat/values/search-query';
import { eventsIn, message, requestsIn, Script } from './script';

const PIPELINED = { type: 'search', ...ANYTHING, room: 'lobby', text: 'tea', limit: 3 } as const;

function searching(): Script {
  const script = new Script().online();
  script.look();
  return script.did(
    script.session.sendQuery({ type: 'search', room: 'lobby', text: 'tea', before: 0, limit: 3 }, script.nowMs),
  );
}

test('a search continues until it has enough messages, or the whole room is searched', () => {
  const script = searching();
  expect(requestsIn(script.look(), 'search')).toEqual([{ ...PIPELINED, id: 1, before: 0 }]);
  const second = script.says({ type: 'found', id: 1, runs: [runOf(message(90, 80))], before: 70, indexed: 100 }).look();
  expect(eventsIn(second, 'found')).toEqual([]);
  expect(requestsIn(second, 'search')).toEqual([{ ...PIPELINED, id: 2, before: 70, limit: 2 }]);
  const third = script.says({ type: 'found', id: 2, runs: [], before: 20, indexed: 100 }).look();
  expect(requestsIn(third, 'search')).toEqual([{ ...PIPELINED, id: 3, before: 20, limit: 2 }]);
  const ended = script
    .says({ type: 'found', id: 3, runs: [runOf(message(19, 8)), runOf(message(8, 7))], before: 7, indexed: 100 })
    .look();
  expect(requestsIn(ended, 'search')).toEqual([]);
  expect(eventsIn(ended, 'found')).toMatchObject([
    { room: 'lobby', text: 'tea', messages: [{ index: 80 }, { index: 8 }, { index: 7 }], before: 7 },
  ]);
  expect(script.session.unanswered).toBe(0);
});

test('a search parses its filters, marks the matches, and reports an incomplete index', () => {
  const script = new Script().online();
  script.look();
  const text = 'from:@Bob in:#dev has:link after:2026-11 before:2027 "in:x" TEA';
  script.did(script.session.sendQuery({ type: 'search', room: '', text, before: 0, limit: 3 }, script.nowMs));
  const since = new Date(2026, 10, 1).getTime();
  const until = new Date(2027, 0, 1).getTime();
  expect(requestsIn(script.look(), 'search')).toMatchObject([
    { text: '     "in:x" TEA', from: 'Bob', room: 'dev', hasLink: true, hasFile: false, since, until },
  ]);
  const runs = [runOf({ ...message(9, 8), text: 'Téas in x' })];
  expect(eventsIn(script.says({ type: 'found', id: 1, runs, before: 0, indexed: 40 }).look(), 'found')).toMatchObject([
    {
      text,
      room: 'dev',
      indexed: 40,
      messages: [
        {
          matches: [
            [0, 4],
            [5, 9],
          ],
        },
      ],
    },
  ]);
});

test('a search is resent after a change of server, and a duplicate response is ignored', () => {
  const script = searching().assigned(2, 'moved').welcome();
  expect(requestsIn(script.look(), 'search')).toHaveLength(2);
  const answer = { type: 'found', id: 1, runs: [runOf(message(9, 8))], before: 0, indexed: 100 } as const;
  expect(eventsIn(script.says(answer).says(answer).look(), 'found')).toHaveLength(1);
});

test('a room that does not exist ends the search with an error', () => {
  const script = searching();
  script.look();
  const told = script.says({ type: 'error', id: 1, seq: 0, code: 'no-such-room', message: 'there is no room lobby' });
  expect(eventsIn(told.look(), 'error')).toMatchObject([{ code: 'no-such-room' }]);
  expect(script.session.unanswered).toBe(0);
});

test('a search with an invalid text is refused without being sent', () => {
  const script = new Script().online();
  script.look();
  for (const text of [
    'x'.repeat(513),
    'half a character: \ud800',
    'x '.repeat(33),
    '???',
    'has:cats',
    'before:2026-02-30',
    'from:',
  ]) {
    const effects = script.session.sendQuery(
      { type: 'search', room: 'lobby', text: text, before: 0, limit: 3 },
      script.nowMs,
    );
    expect(eventsIn(effects, 'error')).toMatchObject([{ code: 'bad-text' }]);
    expect(requestsIn(effects, 'search')).toEqual([]);
  }
});

describe('in a replacement session, whose sequence numbers start at 1 again,', () => {
  function interrupted(query: Parameters<Script['sendQuery']>[0]): Script {
    const script = new Script().online().command({ type: 'leave', room: 'attic', text: '' }).flush().acks(1, 1, 1);
    script.sendQuery(query).assigned(2, 'moved').refused('session-gone').welcome().look();
    return script;
  }

  test('a paged search that was interrupted still requests its next page', () => {
    const script = interrupted({ type: 'search', room: 'lobby', text: 'tea', before: 0, limit: 3 });
    script.says({ type: 'found', id: 1, runs: [], before: 70, indexed: 100 });
    expect(requestsIn(script.look(), 'search')).toMatchObject([{ before: 70 }]);
  });
});

test('the word forms that the server reports for a search are highlighted', () => {
  const runs = [runOf({ ...message(9, 8), text: 'no teeing', details: '{"forms":["teeing"]}' })];
  const told = searching().says({ type: 'found', id: 1, runs, before: 0, indexed: 100 }).look();
  expect(eventsIn(told, 'found')).toMatchObject([{ messages: [{ matches: [[3, 9]] }] }]);
});
