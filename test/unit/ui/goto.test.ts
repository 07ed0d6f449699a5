/** /goto and links to messages. */

import type { MessageEvent } from '../../../src/client/session/events';
import { linkTo } from '../../../src/client/text/history-location';
import { FIRST_JOIN } from '../../../src/ui/effects';
import { onEvent } from '../../../src/ui/on-event';
import { message } from '../client/events';
import { TestClient } from './driver';

function messages(from: number, to: number, fields: Partial<MessageEvent> = {}): readonly MessageEvent[] {
  return Array.from({ length: to - from + 1 }, (_, at) => {
    return message({ index: from + at, text: `line ${from + at}`, ...fields });
  });
}

/** The server's answer that the room of a link is now called `name`. */
function linked(room: string, position: number, name = room) {
  const rows = [{ name, topic: '', members: 1, private: false }];
  return {
    type: 'answer',
    what: 'rooms',
    args: { room, position },
    rows,
  } as const;
}

test('a client opened with a message link joins the room and resolves the link', () => {
  expect(new TestClient({ link: 'synod://lobby/1042' }).effects()).toMatchObject([
    { type: 'post', command: { type: 'join', room: 'lobby' } },
    { type: 'query', query: { type: 'query', what: 'rooms', args: { room: 'lobby', position: 1042 } } },
  ]);
});

test('a message link leads to its renamed room, even if a newer room has taken the old name', () => {
  const client = TestClient.online().enter('/goto synod://lobby/7');
  client.answer('jump', { type: 'place', room: 'lobby', time: 0, index: 0 }).effects();
  expect(client.answer('jump', linked('lobby', 7, 'attic')).effects()).toMatchObject([
    { query: { type: 'place', room: 'attic', position: 7 } },
    { query: { type: 'history', room: 'attic', before: 0 } },
  ]);
});

test('a link to a room that the user cannot read suggests similar rooms instead of joining, so that a link cannot trick an admin into a join', () => {
  const purpose = { type: 'preview', room: 'board', key: TestClient.online().chat.current.key };
  const answer = { ...linked('board', 0), rows: [], purpose };
  const { effects } = onEvent(TestClient.online().chat, answer);
  expect(effects).toMatchObject([{ query: { what: 'similar', args: { room: 'board' } } }]);
});

describe('/goto', () => {
  test.each([
    ['0', /0 is not a message or a time to go to: use a position/],
    ['-5', /-5 is not a message or a time to go to/],
    ['1e99', /1e99 is not a message or a time to go to/],
    ['9'.repeat(400), /^9{60}… is not a message or a time to go to/],
    ['synod://', /synod:\/\/ is not a valid link: links look like synod:\/\/lobby\/1042/],
    ['synod://nosuch room/x', /synod:\/\/nosuch room\/x is not a valid link/],
    ['synod://lobby/0', /is not a valid link: .* from 1 on$/],
    ['synod://%E0/7', /is not a valid link/],
  ])('quotes a mistyped target, and says what to type: %s', (typed, expected) => {
    const client = TestClient.online();
    client.effects();
    client.enter(`/goto ${typed}`);
    expect(client.notices.at(-1)).toMatch(expected);
    expect(client.effects()).toEqual([]);
  });

  const found = (index: number, position = index) =>
    ({ type: 'place', room: 'lobby', time: 0, index, position }) as const;
  const told = (client: TestClient) => client.notices.at(-1);

  test('says when a room has no message at or before a position', () => {
    const client = TestClient.online().enter('/goto 1').answer('jump', found(0));
    expect(told(client)).toBe('#lobby has no messages that early: /goto #1 shows its first message');
    const none = new TestClient().enter('/goto 5').answer('jump', found(0));
    expect(told(none)).toBe('#lobby has no messages yet');
    const empty = new TestClient().enter('/goto #1');
    empty.answer('jump', { type: 'history', room: 'lobby', messages: [], more: false });
    expect(told(empty)).toBe('#lobby has no messages yet');
  });

  test('shows only one error if the linked room cannot be joined', () => {
    const client = TestClient.online().enter('/goto synod://%20bad/5');
    client.hear({ type: 'error', code: 'bad-room', message: 'no name' });
    client.answer('jump', { type: 'error', code: 'no-such-room', message: 'there is none' });
    expect(told(client)).toBe('no name');
  });

  test('fetches another history page if the first one lacks the target message', () => {
    const client = TestClient.online()
      .hear(...messages(9000, 9060))
      .enter('/goto #5');
    client.effects();
    client.answer('jump', { type: 'history', room: 'lobby', messages: messages(40, 64), more: true });
    expect(client.effects()).toMatchObject([
      { query: { type: 'history', before: 6 }, id: '', purpose: expect.objectContaining({ type: 'jump' }) },
    ]);
  });

  test('says that the room of a link cannot be read, and does not try to join it', () => {
    const client = TestClient.online().enter('/goto synod://dev/7');
    client.effects();
    expect(client.answer('jump', { ...linked('dev', 7), rows: [] }).effects()).toEqual([]);
    expect(told(client)).toBe('there is no #dev that you can read');
  });

  test('a link to a direct message works for both participants, and for nobody else', () => {
    for (const link of [linkTo('@bob', 7, 'alice'), linkTo('@Alice', 7, 'bob')]) {
      const client = TestClient.online()
        .hear(message({ index: 2, text: `see ${link}` }))
        .enter('/open');
      expect(client.current).toBe('@bob');
      expect(client.effects()).toContainEqual(
        expect.objectContaining({ query: { type: 'place', room: '@bob', time: 0, position: 7 } }),
      );
    }
    expect(told(TestClient.online().enter('/goto synod://bob+eve/7'))).toMatch(/between other people/);
  });

  test('if joining the room given at startup is refused, the client shows the error and keeps only a placeholder for that room', () => {
    const client = new TestClient();
    client.hear({ type: 'error', code: 'invite-only', message: 'it is private', id: FIRST_JOIN });
    expect([client.rooms.map(({ isPlaceholder }) => isPlaceholder), told(client)]).toEqual([[true], 'it is private']);
  });
});
