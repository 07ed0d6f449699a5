/** Edits, deletions and other changes of loaded messages. */

import type { ClientEvent, MessageEvent, RoomEvent } from '../../../src/client/session/events';
import { List } from '../../../src/ui/list';
import { messageAt } from '../../../src/ui/messages';
import { foundItems } from '../../../src/ui/search';
import { inboxEvent, message, roomEvent, sidebar } from '../client/events';
import { TestClient } from './driver';

test('an s/old/new/ correction that matches no message is not sent, and stays in the input', () => {
  const client = TestClient.online().enter('s/other/else/');
  expect([client.effects(), client.chat.current.draft]).toEqual([[], 's/other/else/']);
});

const SECRET = message({ index: 2, author: 7, text: 'secret' });
const about = (event: string, target: number, fields = {}) =>
  roomEvent({ event, target, position: 9000, ...fields } as RoomEvent);
const erasures = (position: number): ClientEvent => ({
  type: 'answer',
  what: 'erasures',
  args: {},
  rows: [{ person: 7, position }],
  isNews: true,
});
const page = (...messages: MessageEvent[]): ClientEvent => ({ type: 'history', room: 'lobby', more: true, messages });
const fetched = ({ purposes }: TestClient) => purposes.flatMap((one) => (one.type === 'message' ? one.index : []));

function dump({ chat }: TestClient): string {
  return JSON.stringify(chat, (_, value) => (value instanceof Map || value instanceof List ? [...value] : value));
}

/**
 * Creates a client that shows the secret message everywhere: quoted, in the room, in search results, twice in the inbox, and in a thread.
 */
function withSecretEverywhere(): TestClient {
  return TestClient.online()
    .hear(message({ index: 5000, target: 2 }))
    .answer('message', page(SECRET))
    .hear(page(SECRET))
    .enter('/search s')
    .answer('search', { type: 'found', room: '', text: 's', before: 0, messages: [{ ...SECRET, matches: [] }] })
    .hear(
      inboxEvent({
        messages: [SECRET],
        threads: [{ room: 'lobby', root: SECRET, unread: 1 }],
      }),
    )
    .enter('/thread #2');
}

test.each<[string, ClientEvent[]]>([
  ['an edit', [about('edit', 2, { text: 'harmless' })]],
  ['a deletion', [about('delete', 2)]],
  [
    'a deletion in a renamed room',
    [
      roomEvent({ event: 'renamed', text: 'hall', position: 8000 }),
      about('delete', 2, { room: 'hall', roomId: SECRET.roomId }),
    ],
  ],
  ['the erasure of its author', [erasures(9000)]],
  ['retention', [sidebar({ floor: 2, read: 5000 })]],
])("after %s, a message's old text is nowhere in the model", (_, events) => {
  const client = withSecretEverywhere();
  expect(dump(client).match(/secret/g)?.length).toBeGreaterThanOrEqual(6);
  expect(dump(client.hear(...events))).not.toContain('secret');
});

test('when retention deletes old messages, the oldest retained message stays in the UI model', () => {
  expect(dump(TestClient.online().hear(SECRET, sidebar({ floor: 1, read: 2 })))).toContain('secret');
});

test('a kick removes the search results of its room, and keeps those of a public room that was never joined', () => {
  const messages = [SECRET, message({ room: 'other' })].map((one) => ({ ...one, matches: [] }));
  const client = TestClient.online().enter('/search s');
  client.answer('search', { type: 'found', room: '', text: 's', before: 0, messages });
  expect(foundItems(client.hear(about('kick', 0, { nick: 'alice' })).chat)).toMatchObject([{ room: 'other' }]);
});

test('an edited search result shows the new text, without the old highlights', () => {
  const [found] = foundItems(withSecretEverywhere().hear(about('edit', 2, { text: 'harmless' })).chat);
  expect([found?.text, found?.matches]).toEqual(['harmless', undefined]);
});

test('erasing a person keeps the messages that they wrote after their account was recovered', () => {
  expect(dump(TestClient.online().hear(SECRET, erasures(1)))).toContain('secret');
});

test('after a person is erased, each loaded message with reactions is fetched again once, with at most four requests in flight', () => {
  const client = TestClient.online();
  for (let index = 2; index <= 6; index += 1)
    client.hear(message({ index }), about('reaction', index, { emoji: '🎉', on: true, author: 7 }));
  expect(fetched(client.hear(message({ index: 7 }), erasures(9000)))).toEqual([6, 5, 4, 3]);
  client.answer('message', page(message({ index: 3 })));
  expect(messageAt(client.chat.current, 3)?.reactions).toEqual([]);
  client.answer('message', { type: 'error', code: 'x', message: 'no' });
  expect(fetched(client)).toEqual([6, 5, 4, 3, 2]);
});
