/** Pending posts: restoring, retrying and cancelling them. */

import { MAX_ENTRIES } from '../../../src/client/model/messages';
import type { RoomModel } from '../../../src/client/model/room-model';
import { message, OWN, Story, sidebar, TIME } from './window-model';

const lobby = (story: Story) => story.rooms[0] as RoomModel;
const echoes = (story: Story) => lobby(story).echoes.map(({ text, state }) => `${text} ${state}`);
const entries = (story: Story) => [...lobby(story).entries];
const failed = (story: Story) => entries(story).flatMap((entry) => (entry.type === 'failed' ? [entry.text] : []));
const lastNotice = (story: Story) =>
  entries(story)
    .flatMap((entry) => (entry.type === 'notice' ? [entry.text] : []))
    .at(-1);

function failing(...texts: readonly string[]): Story {
  const story = Story.online();
  texts.forEach((text, at) => {
    story.enter(text).hear({ type: 'error', code: 'x', message: 'no', id: String(at + 1) });
  });
  story.effects();
  return story;
}

const posted = (story: Story) =>
  story.effects().flatMap((effect) => {
    return effect.type === 'post' && effect.command.type === 'say' ? [`${effect.id} ${effect.command.text}`] : [];
  });

test('a failed post can be retried even after newer messages have pushed it out of memory', () => {
  const story = failing('precious');
  for (let index = 2; index < MAX_ENTRIES + 100; index += 1) story.hear(message({ index }));
  story.effects();
  expect(story.enter('/retry').effects()).toMatchObject([{ type: 'post', command: { text: 'precious' } }]);
  expect(lastNotice(story.enter('/retry'))).toBe('/retry: no message in this room has failed to send');
});

describe('/retry', () => {
  test('posts the last failed post again, as a new post that replaces its message', () => {
    const story = failing('a', 'b').enter('/retry');
    expect(posted(story)).toEqual(['3 b']);
    expect(failed(story)).toEqual(['a']);
    expect(echoes(story)).toEqual(['b queued']);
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
    expect(lastNotice(Story.online().enter(line))).toBe(said);
  });

  test.each(['4', '0', 'x', '-1'])('with the invalid choice %s lists the valid ones', (which) => {
    const story = failing('a', 'b', 'c').enter(`/retry ${which}`);
    expect(lastNotice(story)).toBe('/retry: choose all, or a number from 1 (the latest) to 3');
    expect(posted(story)).toEqual([]);
  });
});

describe('/cancel', () => {
  test('takes back the last unsent post, all of them, or one', () => {
    const story = Story.online().enter('a').enter('b').enter('c');
    story.hear({ type: 'sent', posts: [{ id: '1' }] }).effects();
    expect(story.enter('/cancel').effects()).toEqual([{ type: 'cancel', id: '3' }]);
    expect(story.enter('/cancel 2').effects()).toEqual([{ type: 'cancel', id: '2' }]);
    expect(
      story
        .enter('/cancel all')
        .effects()
        .map((effect) => 'id' in effect && effect.id),
    ).toEqual(['2', '3']);
    story.hear({ type: 'cancelled', id: '2' });
    expect(echoes(story)).toEqual(['a sent', 'c queued']);
  });

  test('says so when nothing can be taken back', () => {
    const story = Story.online();
    expect(lastNotice(story.enter('/cancel'))).toBe('/cancel: nothing is waiting to be sent here');
    story.enter('a').hear({ type: 'sent', posts: [{ id: '1' }] });
    expect(lastNotice(story.enter('/cancel'))).toBe(
      '/cancel: the message has already been sent, so it cannot be cancelled',
    );
  });
});

describe('a window that resumes a saved session', () => {
  const say = (text: string) => ({ type: 'say', room: 'lobby', text, kind: 'message' }) as const;

  test('shows the restored pending posts before new ones', () => {
    const story = new Story().enter('new');
    const kept = new Story().hear({
      type: 'restored',
      posts: [
        { id: 'restored 1', command: say('a'), sent: true },
        { id: 'restored 2', command: say('b'), sent: false },
      ],
    });
    expect(echoes(kept.enter('new'))).toEqual(['a sent', 'b queued', 'new queued']);
    expect(lastNotice(kept)).toContain('sending 2 unsent messages from last time');
    expect(echoes(story)).toEqual(['new queued']);
  });

  test('lists all rooms at once, and fetches members and messages only for the room that is shown', () => {
    const story = new Story();
    story.effects();
    const rooms = ['Lobby', 'dev', ...Array.from({ length: 254 }, (_, at) => `r${at}`)];
    story.hear({ type: 'welcome', session: OWN, server: 1, person: 1, nick: 'alice', position: 9, rooms });
    expect(story.rooms.map(({ name }) => name)).toEqual(rooms);
    story.hear(message({ room: 'Lobby', index: 7 }));
    expect(story.effects()).toEqual([]);
    const online = { type: 'status', state: 'online', server: 1, reason: '' } as const;
    const requested = () => story.effects().map((effect) => effect.type === 'query' && effect.query);
    story.hear(online);
    expect(requested()).toMatchObject([
      { type: 'sidebar', room: 'Lobby' },
      { type: 'sidebar', room: '' },
      { type: 'history', room: 'Lobby', before: 7 },
    ]);
    story.hear(online).press('M-2', 'M-1', 'M-2', 'M-1');
    expect(requested()).toMatchObject([{ type: 'history', room: 'dev', before: 0 }]);
    story.hear(sidebar({ room: 'Lobby', read: 7 }), { ...online, state: 'waiting' }, online);
    expect(requested()).toEqual([]);
    expect(story.subscribed.map(({ args }) => args)).toEqual([{}, { room: 'Lobby' }, { room: 'dev' }]);
    for (const name of rooms.slice(2, 20)) story.enter(`/join ${name}`);
    expect(story.chat.watchedRooms).toEqual(['r17', 'Lobby', 'r16', 'r15', 'r14', 'r13', 'r12', 'r11']);
  });

  test('drops the pending copy of a restored post when its acknowledgement follows its message', () => {
    const story = new Story().hear({
      type: 'restored',
      posts: [{ id: 'unresolved 1', command: say('a'), sent: true }],
    });
    story.hear(message({ text: 'a', position: 4, index: 4, time: TIME }));
    expect(echoes(story)).toEqual(['a sent']);
    story.hear({ type: 'ack', id: 'unresolved 1', seq: 1, position: 4, round: 4 });
    expect(echoes(story)).toEqual([]);
  });
});
