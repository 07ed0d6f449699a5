/** Pending posts: confirming, restoring, retrying and cancelling them. */

import { MAX_ENTRIES } from '../../../src/ui/messages';
import { newRoom } from '../../../src/ui/room';
import type { RoomModel } from '../../../src/ui/room-model';
import { message, OWN, sidebar, TIME } from '../client/events';
import { idOfRoom } from '../client/rows';
import { TestClient } from './driver';

function room(client: TestClient, name = client.current): RoomModel {
  return client.rooms.find((each) => each.name === name) ?? newRoom('missing', 0);
}

function names(client: TestClient): readonly string[] {
  return client.rooms.map(({ name }) => name);
}

function ack(id: string, seq: number) {
  return { type: 'ack', id, seq, position: seq, round: seq } as const;
}

const lobby = (client: TestClient) => client.rooms[0] as RoomModel;
const echoes = (client: TestClient) => lobby(client).echoes.map(({ text, state }) => `${text} ${state}`);
const entries = (client: TestClient) => [...lobby(client).entries];
const failed = (client: TestClient) =>
  entries(client).flatMap((entry) => (entry.type === 'failed' ? [entry.text] : []));

function failing(...texts: readonly string[]): TestClient {
  const client = TestClient.online();
  texts.forEach((text, at) => {
    client.enter(text).hear({ type: 'error', code: 'x', message: 'no', id: String(at + 1) });
  });
  client.effects();
  return client;
}

const posted = (client: TestClient) =>
  client.effects().flatMap((effect) => {
    return effect.type === 'post' && effect.command.type === 'say' ? [`${effect.id} ${effect.command.text}`] : [];
  });

describe('a pending post', () => {
  const post = { type: 'post', command: { type: 'say', room: 'lobby', text: 'hi', kind: 'message' }, id: '1' };

  test('is shown at once, then confirmed, then replaced by its message', () => {
    const client = TestClient.online().enter('hi');
    expect(client.effects()).toEqual([post]);
    const echo = { id: '1', nick: 'alice', author: 1, text: 'hi', state: 'queued', position: 0 };
    expect(room(client).echoes).toEqual([echo]);
    client.hear({ type: 'sent', posts: [{ id: '1' }] });
    expect(room(client).echoes).toEqual([{ ...echo, state: 'sent' }]);
    client.hear({ type: 'sent', posts: [{ id: '1' }] });
    expect(room(client).echoes).toEqual([{ ...echo, state: 'sent' }]);
    client.hear(ack('1', 7));
    expect(room(client).echoes).toEqual([{ ...echo, state: 'committed', position: 7 }]);
    client.hear(message({ session: OWN, nick: 'alice', text: 'hi', seq: 7, index: 2, position: 7 }));
    expect(room(client).echoes).toEqual([]);
  });

  test('is replaced by its message even if the message arrives before the acknowledgement', () => {
    const client = TestClient.online()
      .enter('hi')
      .hear(message({ session: OWN, text: 'hi', seq: 7, index: 2 }), ack('1', 7));
    expect(room(client).echoes).toEqual([]);
    expect([...room(client).entries].filter(({ type }) => type === 'message')).toHaveLength(1);
  });

  test('is not confused with another pending post that has the same text', () => {
    const client = TestClient.online().enter('hi').enter('hi').hear(ack('2', 8));
    client.hear(message({ session: OWN, text: 'hi', seq: 8, index: 2, position: 8 }));
    expect(room(client).echoes).toMatchObject([{ id: '1', position: 0 }]);
  });

  test('stays pending when a later post is delivered first', () => {
    const client = TestClient.online().enter('hi').enter('there');
    client.hear(message({ session: OWN, text: 'there', seq: 7, index: 2 }));
    expect(room(client).echoes).toMatchObject([{ id: '1', text: 'hi' }]);
  });

  test("is not replaced by somebody else's message with the same text", () => {
    const client = TestClient.online()
      .enter('hi')
      .hear(message({ text: 'hi', index: 2 }));
    expect(room(client).echoes).toHaveLength(1);
  });

  test('is shown as failed, with the reason, when it is refused', () => {
    const client = TestClient.online().enter('hi').enter('there');
    client.hear({ type: 'error', code: 'text-too-long', message: 'too long', id: '1' });
    expect(room(client).echoes).toMatchObject([{ id: '2' }]);
    const failed = {
      type: 'failed',
      author: 1,
      nick: 'alice',
      text: 'hi',
      reason: 'not posted: too long',
      time: TIME,
    };
    expect(room(client).entries.at(-1)).toEqual(failed);
  });

  test('is not labelled "not posted" when its outcome is unknown', () => {
    const client = TestClient.online().enter('mine');
    client.hear({
      type: 'error',
      code: 'unconfirmed',
      id: '1',
      message: 'not confirmed: it may have been said or not',
    });
    expect(room(client).entries.at(-1)).toMatchObject({ reason: 'not confirmed: it may have been said or not' });
  });

  test('is replaced by its message even if that arrives in a fetched history page', () => {
    const client = TestClient.online().enter('mine').enter('more').hear(ack('1', 5));
    const chatMessage = message({ index: 5, position: 5, text: 'mine', nick: 'alice', session: 'old' });
    client.hear({ type: 'history', room: 'lobby', more: true, messages: [chatMessage] });
    expect(room(client).echoes).toMatchObject([{ id: '2' }]);
  });

  test('sent with /msg is shown in the conversation, while the current room stays on screen', () => {
    const client = TestClient.online()
      .hear(message({ room: '@Bob', index: 1 }))
      .enter('/msg BOB psst');
    expect(names(client)).toEqual(['lobby', '@Bob']);
    expect(client.current).toBe('lobby');
    expect(client.notices).toEqual(['your message goes to BOB: /msg BOB opens the direct message']);
    client.hear(message({ room: '@Bob', session: OWN, text: 'psst', index: 2 }));
    expect(room(client, '@Bob').echoes).toEqual([]);
    client.enter('/msg bob again').hear({ type: 'error', code: 'x', message: 'nobody is called bob', id: '2' });
    expect(client.notices.at(-1)).toBe('in @Bob, not posted: nobody is called bob: again');
  });
});

test('a failed post can be retried even after newer messages have pushed it out of memory', () => {
  const client = failing('precious');
  for (let index = 2; index < MAX_ENTRIES + 100; index += 1) client.hear(message({ index }));
  client.effects();
  expect(client.enter('/retry').effects()).toMatchObject([{ type: 'post', command: { text: 'precious' } }]);
  expect(client.enter('/retry').notices.at(-1)).toBe('/retry: no message in this room has failed to send');
});

describe('/retry', () => {
  test('sends the last failed post again as a new pending post, which replaces the failed one', () => {
    const client = failing('a', 'b').enter('/retry');
    expect(posted(client)).toEqual(['3 b']);
    expect(failed(client)).toEqual(['a']);
    expect(echoes(client)).toEqual(['b queued']);
  });

  test('posts all failed posts in order, or one of them', () => {
    const all = failing('a', 'b', 'c').enter('/retry all');
    expect(posted(all)).toEqual(['4 a', '5 b', '6 c']);
    expect(failed(all)).toEqual([]);
    const one = failing('a', 'b', 'c').enter('/retry 2');
    expect(posted(one)).toEqual(['4 b']);
    expect(failed(one)).toEqual(['a', 'c']);
  });

  test.each([
    ['/retry', '/retry: no message in this room has failed to send'],
    ['/retry 2', '/retry: no message in this room has failed to send'],
  ])('reports that no message has failed if there is none to resend (input: %s)', (line, said) => {
    expect(TestClient.online().enter(line).notices.at(-1)).toBe(said);
  });

  test.each(['4', '0', 'x', '-1'])('with the invalid choice %s lists the valid ones', (which) => {
    const client = failing('a', 'b', 'c').enter(`/retry ${which}`);
    expect(client.notices.at(-1)).toBe('/retry: choose all, or a number from 1 (the latest) to 3');
    expect(posted(client)).toEqual([]);
  });
});

describe('/cancel', () => {
  test('withdraws the last unsent post, all unsent posts, or a chosen one', () => {
    const client = TestClient.online().enter('a').enter('b').enter('c');
    client.hear({ type: 'sent', posts: [{ id: '1' }] }).effects();
    expect(client.enter('/cancel').effects()).toEqual([{ type: 'cancel', id: '3' }]);
    expect(client.enter('/cancel 2').effects()).toEqual([{ type: 'cancel', id: '2' }]);
    expect(
      client
        .enter('/cancel all')
        .effects()
        .map((effect) => 'id' in effect && effect.id),
    ).toEqual(['2', '3']);
    client.hear({ type: 'cancelled', id: '2' });
    expect(echoes(client)).toEqual(['a sent', 'c queued']);
  });

  test('shows a notice if no post can be withdrawn', () => {
    const client = TestClient.online();
    expect(client.enter('/cancel').notices.at(-1)).toBe('/cancel: nothing is waiting to be sent here');
    client.enter('a').hear({ type: 'sent', posts: [{ id: '1' }] });
    expect(client.enter('/cancel').notices.at(-1)).toBe(
      '/cancel: the message has already been sent, so it cannot be cancelled',
    );
  });
});

describe('a client that resumes a saved session', () => {
  const say = (text: string) => ({ type: 'say', room: 'lobby', text, kind: 'message' }) as const;

  test('shows the restored pending posts before new ones', () => {
    const client = new TestClient().enter('new');
    const kept = new TestClient().hear({
      type: 'restored',
      posts: [
        { id: 'restored 1', command: say('a'), sent: true },
        { id: 'restored 2', command: say('b'), sent: false },
      ],
    });
    expect(echoes(kept.enter('new'))).toEqual(['a sent', 'b queued', 'new queued']);
    expect(kept.notices.at(-1)).toContain('sending 2 unsent messages from last time');
    expect(echoes(client)).toEqual(['new queued']);
  });

  test('lists all rooms at once, and fetches members and messages only for the room that is shown', () => {
    const client = new TestClient();
    client.effects();
    const rooms = ['Lobby', 'dev', ...Array.from({ length: 254 }, (_, at) => `r${at}`)];
    client.hear({ type: 'welcome', session: OWN, server: 1, person: 1, nick: 'alice', position: 9, rooms });
    expect(client.rooms.map(({ name }) => name)).toEqual(rooms);
    client.hear(message({ room: 'Lobby', index: 7 }));
    expect(client.effects()).toEqual([]);
    const online = { type: 'status', state: 'online', server: 1, reason: '' } as const;
    const requested = () => client.effects().map((effect) => effect.type === 'query' && effect.query);
    client.hear(online);
    expect(requested()).toMatchObject([
      { type: 'sidebar', room: 'Lobby' },
      { type: 'sidebar', room: undefined },
      { type: 'history', room: 'Lobby', before: 7 },
    ]);
    client.hear(online).show(2).show(1).show(2).show(1);
    expect(requested()).toMatchObject([{ type: 'history', room: 'dev', before: 0 }]);
    client.hear(sidebar({ room: 'Lobby', read: 7 }), { ...online, state: 'waiting' }, online);
    expect(requested()).toEqual([]);
    expect(client.subscribed.map(({ args }) => args)).toEqual([
      ...Array(7).fill({}),
      { room: idOfRoom('Lobby'), capped: true },
      { room: idOfRoom('dev'), capped: true },
      { room: idOfRoom('Lobby') },
    ]);
    for (const name of rooms.slice(2, 20)) client.enter(`/join ${name}`);
    expect(client.chat.watchedRooms).toEqual(['r17', 'Lobby', 'r16', 'r15', 'r14', 'r13', 'r12', 'r11'].map(idOfRoom));
  });

  test('removes the pending copy of a restored post when its acknowledgement arrives after the message itself', () => {
    const client = new TestClient().hear({
      type: 'restored',
      posts: [{ id: 'unresolved 1', command: say('a'), sent: true }],
    });
    client.hear(message({ text: 'a', position: 4, index: 4, time: TIME }));
    expect(echoes(client)).toEqual(['a sent']);
    client.hear({ type: 'ack', id: 'unresolved 1', seq: 1, position: 4, round: 4 });
    expect(echoes(client)).toEqual([]);
  });
});
