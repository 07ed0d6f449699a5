/** Drafts that several tabs share. */

import { reconcileDrafts } from '../../../src/ui/drafts';
import { openThread } from '../../../src/ui/thread';
import { message } from '../client/events';
import { TestClient } from '../ui/driver';

const inLobby = (text: string) => (text ? [{ name: 'lobby', text }] : []);

test.each([
  ['only the other tab has typed', '', '', 'theirs', 'theirs'],
  ['only this tab has typed', 'old', 'ours', 'old', 'ours'],
  ['the other tab has sent it', 'old', 'old', '', ''],
  ['this tab has sent it', 'old', '', 'old', ''],
  ['the other tab has sent it while this one typed', 'old', 'ours', '', 'ours'],
  ['both have typed', '', 'ours', 'theirs', 'theirs\nours'],
])('input and storage get the same draft if %s', (_, base, ours, theirs, merged) => {
  const { model, drafts } = reconcileDrafts(TestClient.online().type(ours).chat, inLobby(base), inLobby(theirs));
  expect([model.current.draft, drafts]).toEqual([merged, inLobby(merged)]);
});

test('drafts for an open thread and a closed conversation are taken over, with their recipients', () => {
  const client = TestClient.online().hear(message({ index: 2, position: 5 }));
  const stored = [
    { name: 'lobby', text: 'reply', thread: { roomId: client.room.id, root: 2 } },
    { name: '@bob', text: 'hello', recipients: [7] },
  ];
  const { model } = reconcileDrafts(client.act((now) => openThread(now, 'lobby', 2)).chat, [], stored);
  expect([model.current.draft, model.thread?.draft]).toEqual(['', 'reply']);
  expect(reconcileDrafts(model, stored, stored).drafts).toEqual(stored);
});
