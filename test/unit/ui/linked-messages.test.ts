/** Tests the previews that are shown for links to other messages (ADR 92). */

import type { ClientEvent, MessageEvent } from '../../../src/client/session/events';
import { inputNotes } from '../../../src/ui/input-notes';
import { linkedBy } from '../../../src/ui/linked-messages';
import { messagesIn } from '../../../src/ui/messages';
import { ignoring, members, message, OWN, roomEvent, sidebar, TIME } from '../client/events';
import { numberOf, personRow } from '../client/rows';
import { TestClient } from './driver';

const PLAN = message({ room: 'dev', index: 4, position: 40, nick: 'carol', text: 'the plan' });

const linking = (text = 'synod://dev/40', client = TestClient.online()) =>
  client
    .change({ chatUrls: () => ['https://chat.example', 'https://b.chat.example/'] })
    .hear(message({ index: 2, position: 50, text }));
const queries = (client: TestClient) =>
  client.effects().flatMap((one) => (one.type === 'query' && one.purpose?.type === 'link' ? one.query : []));
const shown = ({ chat }: TestClient) =>
  messagesIn(chat.current.entries)
    .flatMap((one) => linkedBy(chat, one))
    .map((one) => (typeof one === 'string' ? one : one.text));
const after = (client: TestClient, ms: number) => client.act((model) => model, undefined, TIME + ms);

function rooms(...names: string[]): ClientEvent {
  const rows = names.map((name) => ({ name, topic: '', members: 1, private: false }));
  return { type: 'answer', what: 'rooms', args: {}, rows };
}
const place = (room: string, position = 40): ClientEvent => ({ type: 'place', room, time: 0, index: 4, position });
const page = (one: MessageEvent): ClientEvent => ({ type: 'history', room: one.room, messages: [one], more: true });
const failure = (code: string): ClientEvent => ({ type: 'error', code, message: 'there is no room dev' });
const resolved = (client = linking()) =>
  client.answer('link', rooms('dev')).answer('link', place('dev')).answer('link', page(PLAN));
const inDev = () => TestClient.online().hear(roomEvent({ room: 'dev', nick: 'alice', session: OWN }));

test('a link to a message is resolved in steps: first its room, then its message number, then the message itself', () => {
  const client = resolved();
  expect(queries(client)).toMatchObject([
    { what: 'rooms', args: { room: 'dev', position: 40 } },
    { type: 'place', room: 'dev', position: 40 },
    { type: 'history', room: 'dev', before: 5, limit: 1 },
  ]);
  expect(shown(client)).toEqual(['the plan']);
});

test.each([
  ['https://chat.example/#synod://dev/40', 1],
  ['see [this](https://b.chat.example/#synod://dev/40), or synod://dev/40.', 1],
  ['https://other.example/#synod://dev/40 https://chat.example.org/#synod://dev/40', 0],
  ['http://localhost:6680/#synod://dev/40', 0],
  ['`synod://dev/40`\n```\nsynod://dev/41\n```', 0],
  ['synod://dev/1 synod://dev/2 synod://dev/3 synod://dev/4', 3],
])(
  'a message previews at most three linked messages, and none for links in code or to other chats (text: %j, previews: %i)',
  (text, count) => {
    expect(shown(linking(text))).toHaveLength(count);
  },
);

test('a link still previews and opens its message in a renamed room, even if an older room has taken the name', () => {
  const client = linking().answer('link', rooms('dev', 'attic')).answer('link', place('dev', 39));
  client.answer('link', place('attic')).answer('link', page({ ...PLAN, room: 'attic' }));
  expect(shown(client)).toEqual(['the plan']);
  client.effects();
  expect(client.enter('/open').effects()).toMatchObject([{ query: { args: { room: 'attic' } } }]);
});

test('/open handles a link to another host of the same chat inside the client', () => {
  const client = linking('https://b.chat.example/#synod://dev/40');
  client.effects();
  expect(client.enter('/open').effects()).toMatchObject([{ purpose: { type: 'jump' } }]);
});

test.each<[string, () => TestClient]>([
  ['is in a hidden room', () => linking().answer('link', rooms())],
  ['is between other people', () => linking('synod://bob+carol/40')],
  [
    'is in a direct message that does not exist',
    () => linking('synod://alice+bob/40').answer('link', failure('no-such-room')),
  ],
  ['is not at that position', () => linking().answer('link', rooms('dev')).answer('link', place('dev', 39))],
  ['is by somebody ignored', () => resolved().hear(ignoring('carol'))],
  ['is deleted', () => resolved().hear(roomEvent({ room: 'dev', event: 'delete', target: 4, position: 60 }))],
  ['expires in a joined room', () => resolved().hear(sidebar({ room: 'dev', floor: 4, messages: 4 }))],
  ['is no longer in its page', () => after(resolved(), 15_000).answer('link', page({ ...PLAN, position: 39 }))],
  ['may no longer be read', () => after(resolved(), 15_000).answer('link', failure('no-such-room'))],
  [
    'is erased with its author',
    () =>
      resolved().hear({
        type: 'answer',
        what: 'erasures',
        args: {},
        rows: [{ person: numberOf('carol'), position: 60 }],
        isNews: true,
      }),
  ],
])('a linked message that %s is shown as unavailable, without an error that reveals why', (_, arrange) => {
  const client = arrange();
  expect([shown(client), client.chat.notices.filter(({ kind }) => kind === 'error')]).toEqual([['unavailable'], []]);
});

test('an edit of a linked message in a joined room is shown at once, without a query', () => {
  const client = resolved(linking(undefined, inDev()));
  client.effects();
  client.hear(roomEvent({ room: 'dev', event: 'edit', target: 4, position: 60, text: 'plan B' }));
  expect([shown(after(client, 60_000)), queries(client)]).toEqual([['plan B'], []]);
});

test.each([
  ['is not in', () => resolved()],
  [
    'was removed from',
    () =>
      resolved(linking(undefined, inDev())).hear(
        roomEvent({ room: 'dev', event: 'kick', nick: 'alice', position: 60 }),
      ),
  ],
])('a linked message from a room that the user %s is fetched again after 15 s, to pick up changes', (_, arrange) => {
  const client = arrange();
  client.effects();
  expect(queries(after(client, 14_000))).toEqual([]);
  expect([queries(after(client, 15_000)), shown(client)]).toMatchObject([[{ type: 'history' }], ['the plan']]);
  expect(shown(client.answer('link', page({ ...PLAN, text: 'plan B' })))).toEqual(['plan B']);
});

test('a failed query for a linked message is repeated after a pause, once the client is online', () => {
  const client = linking().answer('link', failure('too-many-queries'));
  client.hear({ type: 'status', state: 'connecting', server: 0, reason: '' }).effects();
  expect(queries(after(client, 15_000))).toEqual([]);
  client.hearAt(TIME + 15_000, { type: 'status', state: 'online', server: 1, reason: '' });
  expect(shown(resolved(client))).toEqual(['the plan']);
});

test('on a page with 100 message links, only those near the visible area are fetched, two at a time', () => {
  const messages = Array.from({ length: 100 }, (_, at) =>
    message({ index: at + 2, nick: 'alice', text: `synod://dev/${at + 200}` }),
  );
  const client = TestClient.online().hear({ type: 'history', room: 'lobby', messages, more: false });
  expect(queries(client)).toMatchObject([{ args: { position: 299 } }, { args: { position: 298 } }]);
  for (let at = 0; at < 24; at += 1) client.answer('link', rooms(), at);
  expect(queries(client)).toHaveLength(22);
});

test('the links in a linked message are not fetched', () => {
  const client = linking().answer('link', rooms('dev')).answer('link', place('dev'));
  client.effects();
  expect(queries(client.answer('link', page({ ...PLAN, text: 'synod://dev/39' })))).toEqual([]);
});

test('linked messages are dropped when their links are no longer in view', () => {
  expect(resolved(linking(undefined, inDev())).show(2).chat.linked).toEqual([]);
});

describe('a draft that forwards a message', () => {
  const notesFor = (draft: string, client = inDev(), isPrivate = true) =>
    inputNotes(
      client
        .hear(sidebar({ room: 'dev', private: isPrivate }))
        .show(1)
        .type(draft).chat,
    ).join();

  test.each([
    ['a private room', 'look: synod://dev/40 synod://dev/41', 'members of #dev'],
    ['a private room, by a web address', 'https://chat.example/#synod://dev/40', 'members of #dev'],
    ['a direct message', 'synod://alice+bob/40', 'the people in that direct message'],
    ['the audit room', 'synod://!audit/40', 'admins'],
  ])('from %s has a note that says who can see it', (_, draft, readers) => {
    expect(notesFor(draft)).toBe(`Only ${readers} can see the linked message. For the others, paste its text.`);
  });

  test('from a room that has just been made private has that note too', () => {
    const option = roomEvent({ room: 'dev', event: 'option', option: 'invite-only', position: 60 });
    const { chat } = inDev()
      .hear(sidebar({ room: 'dev' }), option)
      .show(1)
      .type('synod://dev/40');
    expect(inputNotes(chat).join()).toContain('Only members of #dev');
  });

  test('from a public room, or within a private one, has no note', () => {
    expect(notesFor('synod://dev/40', inDev(), false)).toBe('');
    expect(notesFor('synod://lobby/40', inDev().hear(sidebar({ room: 'lobby', private: true })))).toBe('');
  });

  test('from a public room to a room with a guest has a note about guests', () => {
    const client = inDev().hear(members([personRow('gus', { guest: true })]));
    expect(notesFor('synod://dev/40', client, false)).toContain(
      'Guests can see the linked message only if they are in #dev.',
    );
  });
});
