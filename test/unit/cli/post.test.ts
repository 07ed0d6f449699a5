import { Readable } from 'node:stream';
import { refuseCards } from '../../../src/chat/values/cards';
import { MINUTE_MS } from '../../../src/chat/values/limits';
import { keyAndWords, reportOf } from '../../../src/cli/chat/alert';
import { type PostFlags, post, readInput, urgentMessageOf } from '../../../src/cli/chat/post';
import { followUrgent, verdictOf } from '../../../src/cli/chat/urgent';
import type { UserSession } from '../../../src/cli/chat/user-session';
import { systemClock } from '../../../src/lib/machine';

const inputOf = (...chunks: string[]) => Readable.from(chunks.map((hex) => Buffer.from(hex, 'hex')));

test('a character that is split between two chunks of the input is read whole', async () => {
  expect(await readInput(inputOf('61c3', 'a9'))).toBe('aé');
});

test('input with a byte order mark and CRLF gives the same message as clean input', async () => {
  const input = await readInput(Readable.from([Buffer.from('\ufeff@oncall it failed\r\nagain\r\n')]));
  expect(urgentMessageOf(input, false, 100)).toBe(urgentMessageOf('@oncall it failed\nagain\n', false, 100));
});

test.each([
  ['Latin-1', ['e961', '61']],
  ['UTF-16', ['fffe6100']],
  ['cut off inside a character', ['61c3']],
])('input that is %s is read to its end, and refused with status 65', async (_, chunks) => {
  const input = inputOf(...chunks);
  await expect(readInput(input)).rejects.toMatchObject({ status: 65 });
  expect(input.readableEnded).toBe(true);
});

test('an urgent post from standard input keeps the mention in its first line, even if the rest is a code block that must be truncated', () => {
  const text = urgentMessageOf(`@oncall it failed\n${'line\n'.repeat(100)}`, true, 100);
  expect([text.length <= 100, text]).toEqual([true, expect.stringMatching(/^@oncall it failed\n\[.*\]\n```\nline/)]);
});

test('an argument that was not UTF-8 is refused with status 65', async () => {
  await expect(post(['caf\ufffd'], {} as PostFlags)).rejects.toMatchObject({ status: 65 });
});

describe('an alert that is sent with synod post', () => {
  const cardOf = (input: string) => reportOf('ops', 'backup', input, {}, 65_536).card ?? {};

  test('without a text uses its key as the title', () => {
    expect(cardOf(' \n')).toMatchObject({ title: 'backup' });
  });

  test('with a long text is shortened to fit a card, and keeps the start and the end of the text', () => {
    const card = cardOf(`${'é'.repeat(300)}\n${'line\n'.repeat(5000)}the end`);
    expect([card.title?.length, card.text?.slice(-7), refuseCards([card], { textBytes: 65_536 })]).toEqual([
      200,
      'the end',
      undefined,
    ]);
  });

  test.each([{ resolve: true }, { severity: 'info' }, { alert: '' }] as const)(
    'is refused without a key, for the flags %j',
    (flags) => {
      expect(() => keyAndWords([], flags)).toThrow(/key/i);
    },
  );
});

const paging = (...called: number[]) => ({ state: 'waiting', called });
const HELD = { state: 'held', dueAt: 300_000, revision: 8, nick: '_synod', time: 0 } as const;

test('synod post --urgent succeeds for an alert whose page is held, and says when it pages', () => {
  expect(verdictOf({ index: 1, urgency: HELD, unreachable: [] })).toBe('not acknowledged; pages within 5 min');
});

test.each([
  ['a later repetition of the page reaches nobody: keeps waiting', [paging(2), paging()], 'acknowledged'],
  ['nobody is paged from the start: returns at once', [paging()], 'waiting'],
  ["an alert's page is held: keeps waiting", [HELD, paging(2)], 'acknowledged'],
  ['an alert has paged for an hour: gives up', Array(6).fill(paging(2)), 'unanswered'],
  ['an alert was held under the rules of 0.5.0: returns at once', [{ state: 'held' }], 'held'],
])(
  'synod post --wait waits for the acknowledgement of an urgent message only if somebody is or will be paged (%s)',
  async (_, steps, outcome) => {
    const states = [...steps, { state: 'acknowledged' }];
    let onEvent = (_event: object) => {};
    jest.spyOn(systemClock, 'monotonicMs').mockImplementation(() => -states.length * 20 * MINUTE_MS);
    const messageAt = async () => {
      setImmediate(() => onEvent({ type: 'room-event', event: 'urgency' }));
      return { type: 'message', position: 7, urgency: states.shift() };
    };
    const user = {
      session: { sendQuery: async () => ({ index: 1 }), messageAt },
      listen: (listener: typeof onEvent) => (onEvent = listener),
      inTime: (answer: unknown) => answer,
      done: (answer: unknown) => answer,
      query: async () => ({ type: 'answer', what: 'unreachable', args: {}, rows: [] }),
    };
    expect((await followUrgent(user as unknown as UserSession, 'ops', 7, true)).urgency?.state).toBe(outcome);
    jest.restoreAllMocks();
  },
);
