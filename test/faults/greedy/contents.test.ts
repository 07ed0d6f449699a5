/**
 * Tests that worst-case message contents cause only linear work, and that a server does no more of it than the sender's budget allows. The
 * tests count steps instead of measuring time.
 */
import fc from 'fast-check';
import type { Command } from '../../../src/chat/api/commands';
import { KeywordIndex } from '../../../src/chat/values/keywords';
import { findMentions, isWordEnd, isWordStart, proseOf } from '../../../src/chat/values/mentions';
import { fold } from '../../../src/chat/values/names';
import { TypingUpdates } from '../../../src/server/clients/typing-updates';
import { checkLimits, MATCHING_COST } from '../../../src/server/state/query-queue';
import { normalizeWidth } from '../../../src/terminal/state/cells';
import { runOf, WORST_PIECES, worstKeyword } from '../../support/greedy/contents';
import { keyFor } from '../../support/people';
import { ALICE, BOB, World } from '../../unit/chat/world';
import { LIMITS, ServerHarness, say } from '../../unit/server/harness';

afterEach(() => jest.restoreAllMocks());

/** Counts the map lookups and regular expression tests that `work` makes. Jest's spies cannot do this, as they use maps themselves. */
function stepsOf(work: () => void): number {
  const { get, has } = Map.prototype;
  const { test } = RegExp.prototype;
  let steps = 0;
  const counting = (method: (argument: never) => unknown) =>
    function (this: unknown, argument: never) {
      steps += 1;
      return method.call(this, argument);
    };
  Object.assign(Map.prototype, { get: counting(get), has: counting(has) });
  Object.assign(RegExp.prototype, { test: counting(test) });
  try {
    work();
  } finally {
    Object.assign(Map.prototype, { get, has });
    Object.assign(RegExp.prototype, { test });
  }
  return steps;
}

test.each(WORST_PIECES)('keyword matching takes only a few steps per character on a text that repeats %j', (piece) => {
  const index = new KeywordIndex<number>();
  for (let nth = 0; nth < 64; nth += 1) index.set(nth, [worstKeyword(piece, nth), `${worstKeyword(piece, nth)}x`]);
  const text = `a${runOf(piece, 4000)}a`;
  expect(stepsOf(() => index.ownersIn(text))).toBeLessThan(16 * text.length);
  expect(stepsOf(() => findMentions(text, (nick) => void fold(nick)))).toBeLessThan(16 * text.length);
});

test('the keyword index finds the same matches as a naive search, also after keywords change', async () => {
  const unit = fc.constantFrom(...'aaa!!語語_-./@ 😀');
  const keywords = fc.array(fc.string({ unit, minLength: 1, maxLength: 4 }), { maxLength: 4 });
  const step = fc.tuple(fc.nat(5), keywords, fc.string({ unit, maxLength: 40, size: 'max' }));
  const has = (text: string, word: string) =>
    text
      .split('')
      .some((_, at) => text.startsWith(word, at) && isWordStart(text, at) && isWordEnd(text, at + word.length));
  await fc.assert(
    fc.property(fc.array(step), (steps) => {
      const index = new KeywordIndex<number>();
      for (const [owner, words, text] of steps) {
        index.set(owner, words);
        const expected = [...index.owners].filter(([, all]) => [...all].some((word) => has(proseOf(text), word)));
        expect(index.ownersIn(text).toSorted()).toEqual(expected.map(([one]) => one).sort());
      }
      for (const [owner] of steps) index.set(owner, []);
      expect(index).toEqual(new KeywordIndex());
    }),
    { numRuns: 200 },
  );
});

test.each([
  ['a name', fold],
  ['a message on a server', (text: string) => new KeywordIndex().ownersIn(text)],
  ['a message in a terminal', normalizeWidth],
])('a long sequence of combining marks in %s is never passed to Unicode normalization in one piece', (_, work) => {
  const normalize = jest.spyOn(String.prototype, 'normalize');
  work(`a${runOf('\u0301\u0323', 2000)}`);
  expect(normalize.mock.contexts.some((text) => /(?:\u0301\u0323){16}/.test(`${text}`))).toBe(false);
});

test("repeated lookups of a person's direct message partners scan their conversations only once", () => {
  const world = World.withTwo();
  world.does(ALICE, { type: 'say', room: '@bob', text: 'hi', kind: 'message' });
  const walks = jest.spyOn(world.state, 'conversations');
  for (let times = 0; times < 3; times += 1) {
    expect(world.state.partnersOf(keyFor(ALICE)).has(keyFor(BOB))).toBe(true);
    expect(world.state.resolveRoom(keyFor(ALICE), '@_00000000')).toBeUndefined();
  }
  expect(walks.mock.calls.length).toBeLessThanOrEqual(1);
});

describe('a server with the default rates', () => {
  const MAL = 1;
  const ANN = 2;
  const text = runOf('1', 8000);
  /** How many copies of the long `text` a server parses before the sender's budget is used up. The last copy may overdraw the budget. */
  const AFFORDED = Math.ceil(checkLimits(LIMITS.server).answerBytesAtOnce / (MATCHING_COST * text.length));

  function setUp() {
    const server = new ServerHarness(LIMITS.server);
    server.enter(MAL, MAL, 'mal');
    server.enter(ANN, ANN, 'ann');
    server.submit(MAL, MAL, 2, [{ type: 'keyword', text: '11', on: true }, say('first')]);
    server.pass(200);
    server.told.length = 0;
    return { server, parsed: jest.spyOn(KeywordIndex.prototype, 'ownersIn').mock.calls };
  }

  test.each<[string, Command]>([
    ['posts', say(text)],
    ['refused posts', say(text, 'nowhere')],
    ['replies', { type: 'say', kind: 'message', room: 'lobby', text, target: 1 }],
    ['edits of a missing message', { type: 'edit', room: 'lobby', index: 99, text }],
    ['direct messages', { type: 'say', room: '@ann', text, kind: 'message' }],
  ])(
    "parses a flood of %s no faster than the sender's rate limit allows, keeps serving other users, and drops no command",
    (_, command) => {
      const { server, parsed } = setUp();
      for (let seq = 4; seq < 44; seq += 1) server.submit(MAL, MAL, seq, [command]);
      expect(parsed.filter(([one]) => one === text).length).toBeLessThanOrEqual(AFFORDED);
      expect(server.toldTo(MAL, 'slowed')).not.toEqual([]);
      server.submit(ANN, ANN, 2, [say('hello @mal')]);
      expect(server.acked(ANN, ANN)).toHaveLength(1);
      server.pass(2000);
      expect(server.acked(MAL, MAL).length + server.toldTo(MAL, 'failed').length).toBe(40);
    },
  );

  test('rate-limits its acknowledgements to a client that keeps resending the same command', () => {
    const { server } = setUp();
    for (let times = 0; times < 40; times += 1) server.submit(MAL, MAL, 3, [say(text)]);
    expect(server.toldTo(MAL, 'acks').length).toBeLessThanOrEqual(AFFORDED);
  });

  test('rate-limits refused queries with long names, and typing indicators', () => {
    const { server } = setUp();
    const typing = jest.spyOn(TypingUpdates.prototype, 'onClient');
    const afforded = Math.ceil(LIMITS.server.answerBytesAtOnce / (MATCHING_COST * text.length));
    for (let id = 1; id <= afforded + 5; id += 1) {
      server.request(MAL, { type: 'query', id, what: 'whois', args: { nick: text } });
      server.request(MAL, { type: 'typing', room: 'lobby', on: true });
    }
    expect(server.toldTo(MAL, 'error').length).toBeLessThanOrEqual(afforded);
    expect(typing.mock.calls.length).toBeLessThanOrEqual(afforded);
  });
});
