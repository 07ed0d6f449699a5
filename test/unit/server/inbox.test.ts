/** Tests who is notified of a message, as seen in live deliveries, in the inbox and in the list of followed threads. */

import type { Command } from '../../../src/chat/api/commands';
import { MAX_REMINDERS } from '../../../src/chat/features/notifications/reminders';
import { eventsOf } from '../../../src/chat/values/events';
import { KeywordIndex } from '../../../src/chat/values/keywords';
import { hashOfCode } from '../../../src/protocol/wire/proof';
import { ServerHarness, say, UNLIMITED_QUERIES } from './harness';

const ANN = 1;
const BOB = 2;
const EVE = 3;
const room = 'lobby';
const reply = (target: number, text = 'yes'): Command => ({
  type: 'say',
  kind: 'message',
  room,
  text,
  target,
  inRoom: false,
});
const edit = (text: string): Command => ({ type: 'edit', room, index: 1, text });
const read = (index: number): Command => ({ type: 'read', room, index });

class Story {
  private readonly sent = [0, 1, 1, 1];

  constructor(readonly server = new ServerHarness(UNLIMITED_QUERIES)) {
    for (const [at, nick] of ['ann', 'bob', 'eve'].entries()) server.enter(at + 1, at + 1, nick);
  }

  does(who: number, ...commands: readonly Command[]): this {
    const before = this.sent[who] as number;
    this.server.submit(who, who, before + 1, commands);
    this.sent[who] = before + commands.length;
    this.server.pass(20);
    return this;
  }

  rows(who: number, what: 'notifications' | 'threads' | 'reminders') {
    this.server.request(who, { type: 'query', id: 1, what, args: {} });
    return this.server.toldTo(who, 'answer').at(-1)?.rows as unknown as readonly { index: number; unread: unknown }[];
  }

  unread(who: number): readonly number[] {
    return this.rows(who, 'notifications').flatMap(({ index, unread }) => (unread ? index : []));
  }

  /** The details of the messages that a client has received live, or gets from the history. */
  details(who: number, how: 'deliver' | 'history' = 'deliver') {
    if (how === 'history') this.server.request(who, { type: how, id: 1, room, before: 0, limit: 100 });
    const runs = this.server.toldTo(who, how).flatMap((one) => one.runs);
    return eventsOf(runs).flatMap(({ kind, details = '{}' }) => (kind === 'message' ? JSON.parse(details) : []));
  }
}

test.each(['deliver', 'history'] as const)(
  'in a "%s" response, each message carries only the reader\'s own notification reason (such as mention or keyword), and nobody else\'s',
  (how) => {
    const story = new Story().does(BOB, { type: 'keyword', text: 'deploy', on: true }, say('may I?'));
    story.does(ANN, say('bob'), say('Deploy!')).does(ANN, say('@bob @all'), reply(1), say('@here'));
    const [ann, bob, eve] = [ANN, BOB, EVE].map((who) => story.details(who, how));
    expect([ann, bob, eve].map((all) => all?.map(({ notifies }) => notifies).join())).toEqual([
      ',,,,,',
      ',,keyword,mention,reply,everyone',
      ',,,everyone,,everyone',
    ]);
    expect([eve?.[2], eve?.[4]]).toEqual([{}, { threadOnly: true }]);
    expect([ANN, BOB, EVE].map((who) => story.unread(who))).toEqual([[], [3, 4, 5, 6], [4, 6]]);
  },
);

test('a person who joins a room is notified of earlier messages that mention them by name, but not of an earlier @channel mention', () => {
  const story = new Story().does(ANN, say('@bob')).does(BOB, { type: 'leave', room, text: '' });
  story.does(ANN, say('@bob'), say('@channel')).does(BOB, { type: 'join', room });
  expect([story.details(ANN)[1], story.unread(BOB)]).toEqual([{}, [2]]);
});

test('editing a message notifies only the people whom the edit newly mentions, even if they had already read the message', () => {
  const story = new Story().does(ANN, say('@bob')).does(BOB, read(1)).does(EVE, read(1)).does(ANN, edit('@bob @eve'));
  expect([story.unread(BOB), story.unread(EVE), story.does(EVE, read(1)).unread(EVE)]).toEqual([[], [1], []]);
  expect(story.does(ANN, edit('no, @eve')).rows(BOB, 'notifications')).toEqual([]);
  expect(story.details(EVE, 'history')).toMatchObject([{ mentions: [{ from: 4, to: 8 }], notifies: 'mention' }]);
});

test('people who write in a thread follow it, and it is marked read separately from its room', () => {
  const story = new Story().does(BOB, say('may I?')).does(ANN, reply(1), reply(2), reply(3)).does(BOB, read(4));
  expect(story.details(EVE).map(({ root }) => root)).toEqual([undefined, undefined, 1, 1]);
  story.does(ANN, { type: 'delete', room, index: 4 }).does(BOB, { type: 'read-thread', room, root: 1, index: 2 });
  expect([story.unread(BOB), story.rows(BOB, 'threads'), story.rows(EVE, 'threads')]).toMatchObject([
    [3],
    [{ root: 1, unread: 1 }],
    [],
  ]);
  story
    .does(BOB, { type: 'follow', room, index: 1, on: false })
    .does(EVE, { type: 'follow', room, index: 3, on: true });
  story.does(ANN, reply(1), reply(1, '@bob'), reply(1));
  expect([story.unread(BOB), story.unread(EVE)]).toEqual([
    [6, 7],
    [5, 6, 7],
  ]);
});

test('a reply that reaches the server before its parent message is committed is applied when the client resends it', () => {
  const story = new Story();
  story.server.inOneRound(
    () => story.does(BOB, say('may I?')),
    () => story.does(ANN, reply(1)),
  );
  story.server.submit(ANN, ANN, 2, [reply(1)]);
  story.server.pass(20);
  expect(story.unread(BOB)).toEqual([2]);
});

test("a batch of 128 messages with 100 mentions each reaches the mentioned person's inbox in full", () => {
  const story = new Story().does(ANN, ...Array(128).fill(say('@bob '.repeat(100))));
  story.server.pass(5000, 50);
  expect(story.unread(BOB)).toHaveLength(128);
});

const withKeyword = () => new Story().does(BOB, { type: 'keyword', text: 'outage', on: true });

test("a sender cannot tell that their message matched another person's keyword", () => {
  const { server } = withKeyword().does(ANN, say('outage')).does(ANN, say('other'));
  const runs = server.toldTo(ANN, 'deliver').flatMap((one) => one.runs);
  expect(runs.slice(-2).map(({ details }) => details)).toEqual([undefined, undefined]);
});

test("a webhook's post triggers keyword notifications, even though its command names no room", () => {
  const story = withKeyword().does(ANN, {
    type: 'add-webhook',
    nick: 'ci',
    room,
    renew: false,
    code: hashOfCode('token'),
  });
  story.server.assign(4);
  story.server.open(4, 4, '', { code: 'token' });
  story.server.submit(4, 4, 1, [say('outage', '')]);
  expect(story.unread(BOB)).toEqual([1]);
});

test('the texts of duplicate, out-of-order or forbidden commands are not parsed for keywords', () => {
  const long = say('@a'.repeat(30_000));
  const story = withKeyword().does(ANN, long);
  const parse = jest.spyOn(KeywordIndex.prototype, 'ownersIn');
  for (const repeatedOrAhead of [2, 99]) story.server.submit(ANN, ANN, repeatedOrAhead, [long]);
  story.does(EVE, edit('not mine'));
  const parsed = parse.mock.calls.join().length;
  parse.mockRestore();
  expect(parsed).toBeLessThan(1000);
});

const leave: Command = { type: 'leave', room, text: '' };
const later = (index: number): Command => ({ type: 'later', room, index, at: 0, on: true });

test.each<Command>([
  { type: 'settle', room, index: 2 },
  reply(2),
  { type: 'react', room, index: 2, emoji: 'x', on: true },
  later(2),
])(
  'a member\'s "$type" command on an @channel message clears the notification for that member only, and marking the message unread restores it',
  (command) => {
    const story = new Story().does(ANN, say('@bob'), say('@channel'), say('@bob')).does(BOB, command);
    expect([story.unread(BOB), story.unread(EVE)]).toEqual([[1, 3], [2]]);
    expect(story.does(BOB, { type: 'mark-unread', room, index: 2 }).unread(BOB)).toEqual([1, 2, 3]);
  },
);

test('a mention stays unread if it was only marked as delivered to an IRC client', () => {
  const story = new Story().does(ANN, say('@bob')).does(BOB, { type: 'read', room, index: 1, onlyDelivered: true });
  expect(story.unread(BOB)).toEqual([1]);
});

test('a person who is added to a room gets a notice, and is notified once of the earlier messages that still mention them', () => {
  const story = new Story().does(ANN, { type: 'join', room: 'ops' });
  for (const text of ['@bob', '@bob', '@bob @eve', '@eve']) story.does(ANN, { ...say(text), room: 'ops' } as Command);
  story.does(ANN, { type: 'edit', room: 'ops', index: 1, text: 'nobody' }, { type: 'delete', room: 'ops', index: 2 });
  expect(story.unread(BOB)).toEqual([]);
  expect(story.does(ANN, { type: 'add-to-room', room: 'ops', nick: 'bob' }).unread(BOB)).toEqual([3]);
  expect(eventsOf(story.server.toldTo(BOB, 'deliver').flatMap(({ runs }) => runs)).at(-1)?.text).toBe(
    '@ann added you to #ops',
  );
  expect(story.does(BOB, { ...leave, room: 'ops' }, { type: 'join', room: 'ops' }).unread(BOB)).toEqual([]);
});

test('a person can save only a limited number of messages for later, also from rooms that they have left, and deleted messages count toward the limit', () => {
  const story = new Story().does(BOB, leave);
  for (let index = 1; index <= MAX_REMINDERS + 1; index += 1) story.does(ANN, say('to do')).does(BOB, later(index));
  expect(story.server.toldTo(BOB, 'failed')).toMatchObject([{ message: expect.stringContaining('the most allowed') }]);
  story.does(ANN, { type: 'delete', room, index: 1 });
  expect([story.rows(BOB, 'reminders').length, story.rows(ANN, 'reminders')]).toEqual([MAX_REMINDERS, []]);
});

test.each([1, 9e15])('a reminder with the out-of-range time %d is refused', (at) => {
  const story = new Story().does(ANN, say('to do')).does(BOB, { type: 'later', room, index: 1, at, on: true });
  expect([story.server.toldTo(BOB, 'failed').length, story.rows(BOB, 'reminders')]).toEqual([1, []]);
});

test("a person whose full name begins with another person's username does not receive that person's mentions", () => {
  const story = new Story().does(EVE, { type: 'set-profile', who: '', name: 'Eve', realName: 'Bob please' });
  story.does(ANN, say('@Bob please sign'));
  expect([story.unread(BOB), story.unread(EVE)]).toEqual([[1], []]);
});
