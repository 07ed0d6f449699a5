/** Tests how the browser tabs of the web app share their message drafts through storage. */

import { draftsOf, reconcileDrafts, returnToDraft } from '../../../src/ui/drafts';
import { setUrgent } from '../../../src/ui/reach';
import { closeThread, openThread } from '../../../src/ui/thread';
import { opening } from '../../../src/ui/update';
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
])('two tabs agree on one draft, in the input and in storage, if %s', (_, base, ours, theirs, merged) => {
  const { model, drafts } = reconcileDrafts(TestClient.online().type(ours).chat, inLobby(base), inLobby(theirs));
  expect([model.current.draft, drafts]).toEqual([merged, inLobby(merged)]);
});

test('a tab adopts the stored drafts of an open thread and of a closed conversation, including their recipients', () => {
  const client = TestClient.online().hear(message({ index: 2, position: 5 }));
  const stored = [
    { name: 'lobby', text: 'reply', thread: { roomId: client.room.id, root: 2 } },
    { name: '@bob', text: 'hello', recipients: [7] },
  ];
  const { model } = reconcileDrafts(client.act((now) => openThread(now, 'lobby', 2)).chat, [], stored);
  expect([model.current.draft, model.thread?.draft]).toEqual(['', 'reply']);
  expect(reconcileDrafts(model, stored, stored).drafts).toEqual(stored);
});

test.each([
  ['an empty input gets it as it was typed', '', '/reply #2 caption', '/reply #2 caption'],
  ['newer text stays above it', 'newer', 'caption', 'newer\ncaption'],
  ['it still replies to its message below newer text', 'newer', '/reply #2 caption', '/reply #2 newer\ncaption'],
  ['a target that both share is named once', '/reply #2 newer', '/reply #2 caption', '/reply #2 newer\ncaption'],
  ['a second target stays readable', '/reply #3 newer', '/reply #2 caption', '/reply #3 newer\n/reply #2 caption'],
  ['a file without a caption changes nothing', 'newer', '', 'newer'],
])(
  'an unsent text that is put back into the input is merged with whatever the user has typed since (%s)',
  (_, typed, text, draft) => {
    expect(returnToDraft(TestClient.online().type(typed).chat, { name: 'lobby', text }).current.draft).toBe(draft);
  },
);

test('an unsent text of a closed thread returns to that thread, and not to its room', () => {
  const client = TestClient.online().hear(message({ index: 2, position: 5 }));
  const unsent = { name: 'lobby', text: 'caption', thread: { roomId: client.room.id, root: 2 } };
  const model = returnToDraft(client.chat, unsent);
  expect([draftsOf(model), openThread(model, 'lobby', 2).model.thread?.draft]).toEqual([[unsent], 'caption']);
});

test('an urgent draft is still urgent after a reload, and after its thread was closed', () => {
  const drafts = draftsOf(setUrgent(TestClient.online().type('help').chat, true));
  expect(opening({ nick: '', room: 'lobby', greeting: [], drafts }, 0).model.current.isUrgent).toBe(true);

  const { model } = openThread(TestClient.online().hear(message({ index: 2, position: 5 })).chat, 'lobby', 2);
  const closed = closeThread({ ...model, thread: model.thread && { ...model.thread, draft: 'help', isUrgent: true } });
  expect(openThread(closed, 'lobby', 2).model.thread?.isUrgent).toBe(true);
});

const PLAIN = inLobby('help');
const URGENT = [{ name: 'lobby', text: 'help', isUrgent: true as const }];

test.each([
  ['the other tab has turned it on', PLAIN, false, URGENT, URGENT],
  ['the other tab has turned it off', URGENT, true, PLAIN, PLAIN],
  ['this tab has turned it on', PLAIN, true, PLAIN, URGENT],
  ['this tab has turned it off', URGENT, false, URGENT, PLAIN],
  ['the other tab has sent the draft', URGENT, true, [], []],
])("two tabs agree on a draft's Urgent switch, in the input and in storage, if %s", (_, base, isOn, theirs, merged) => {
  const { model, drafts } = reconcileDrafts(setUrgent(TestClient.online().type('help').chat, isOn), base, theirs);
  expect([model.current.isUrgent === true, drafts]).toEqual([merged === URGENT, merged]);
});
