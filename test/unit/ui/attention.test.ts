/** Mentions and invitations. */

import { addOutsiders, countsOf } from '../../../src/ui/attention';
import { members, message, OWN, roomEvent, sidebar } from '../client/events';
import { TestClient } from './driver';

const said = (text: string, index = 2) => message({ text, index });
const ofType = (client: TestClient, wanted: string) => client.effects().filter(({ type }) => type === wanted);
const away = () => TestClient.online().focus(false);

describe('mentions:', () => {
  test('@channel in a large room is sent only after a second Enter confirms it', () => {
    const joins = Array.from({ length: 10 }, (_, at) =>
      roomEvent({ event: 'join', nick: `n${at}`, position: 10 + at }),
    );
    const client = TestClient.online()
      .hear(...joins)
      .enter('@channel lunch');
    expect([ofType(client, 'post').length, ofType(client.enter(), 'post').length]).toEqual([0, 1]);
  });

  test('the web app shows the @channel confirmation and the warning about an unknown name at the input, not as a toast', () => {
    const crowd = members(Array.from({ length: 25 }, (_, at) => `n${at}`));
    const client = TestClient.online().hear(crowd).change({ hasButtons: true }).enter('@channel and @zed');
    const row = { name: '', person: 0, typed: 'zed', room: 'lobby', why: 'unknown', away: '', private: false } as const;
    expect(client.chat.confirmation?.audience).toBe('24 people');
    client.enter().hear({ type: 'answer', what: 'absent', args: { room: 'lobby', nicks: ['zed'] }, rows: [row] });
    expect(client.chat).toMatchObject({ notices: [], unnotified: { lines: [expect.stringContaining('@zed')] } });
    expect(client.enter('sorry').chat.unnotified).toBeUndefined();
  });

  test('a mentioned person outside the room is added by their number, or by their username if the server gives none', () => {
    const outside = { room: 'lobby', why: 'outside', away: '', private: false } as const;
    const rows = [
      { ...outside, name: 'carol', person: 3 },
      { ...outside, name: 'ken', person: 0 },
    ];
    const client = TestClient.online().hear({
      type: 'answer',
      what: 'absent',
      args: { room: 'lobby', nicks: [] },
      rows,
    });
    expect(ofType(client.act(addOutsiders), 'post')).toMatchObject([
      { command: { nick: 3 } },
      { command: { nick: 'ken' } },
    ]);
  });

  test('an edit that adds a mention of the user notifies once, and stays unread until they view the room', () => {
    const edit = roomEvent({ event: 'edit', target: 2, index: 2, position: 3, text: '@alice', notifies: 'mention' });
    const client = away().hear(said('hi'), edit, sidebar({ room: 'lobby', read: 2, messages: 2, mentions: [2] }));
    expect([ofType(client, 'notify').length, countsOf(client.chat.current).mentions]).toEqual([1, 1]);
    expect(ofType(client.focus(true), 'post')).toMatchObject([{ command: { type: 'read', index: 2 } }]);
  });

  test('@here counts as a mention only if the server marked the user as notified', () => {
    expect(away().hear({ ...said('@here'), notifies: undefined }).room.mentions).toBe(0);
  });
});

test('a room invitation shows a notice to its sender, and is an unread direct message for its recipient', () => {
  const invitation = { room: '@bob', invitation: 'plans', index: 1, position: 2 };
  expect(
    TestClient.online()
      .hear(message({ ...invitation, nick: 'alice', session: OWN }))
      .notices.at(-1),
  ).toContain('you invited bob to #plans');
  const client = TestClient.online().hear(message(invitation));
  expect(client.rooms.map(({ unread }) => unread)).toEqual([0, 1]);
});
