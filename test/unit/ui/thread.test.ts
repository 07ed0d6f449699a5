/** Tests the open thread, against a simulated server on which message 2 starts the thread and messages 3 to 502 are its replies. */

import type { ClientEvent, RoomEvent } from '../../../src/client/session/events';
import { draftsOf, setDraft } from '../../../src/ui/drafts';
import { andThen, type Effect, noEffects, type Updated } from '../../../src/ui/effects';
import { scrollTo } from '../../../src/ui/fetch-messages';
import { goToPlace } from '../../../src/ui/goto';
import { messageAt, messagesIn } from '../../../src/ui/messages';
import type { ChatModel } from '../../../src/ui/model';
import { onEvent } from '../../../src/ui/on-event';
import type { VisibleMessages } from '../../../src/ui/read-markers';
import type { ThreadModel } from '../../../src/ui/room-model';
import { enter } from '../../../src/ui/run-command';
import { closeThread, inThread, isExpiredThread, openThread, setInRoom, updateThread } from '../../../src/ui/thread';
import { message, OWN, roomEvent, sidebar, TIME } from '../client/events';
import { idOfRoom } from '../client/rows';
import { TestClient } from './driver';

const ROOT = message({ index: 2 });
const reply = (index: number, fields = {}) => message({ index, target: 2, threadOnly: true, ...fields });
const range = (from: number, to: number) => Array.from({ length: to - from + 1 }, (_, at) => from + at);

const tenRows: VisibleMessages = ({ current }, { below }) => {
  const last = messagesIn(current.entries).at(-1 - below)?.index ?? 0;
  return [last - 9, last];
};

class Scene {
  model = TestClient.online().hear(ROOT).chat;
  readonly posts: Extract<Effect, { type: 'post' }>[] = [];

  constructor(read = 502) {
    const rows = [{ room: 'lobby', root: 2, read, unread: 502 - read, muted: false }];
    this.hear({ type: 'answer', what: 'threads', args: {}, rows, isNews: true });
  }

  get thread(): ThreadModel {
    return this.model.thread as ThreadModel;
  }

  get indexes(): number[] {
    return messagesIn(this.thread.entries).map(({ index }) => index);
  }

  apply(change: (model: ChatModel) => Updated): this {
    const { model, effects } = andThen(change(this.model), (next) => updateThread(this.model, next, tenRows));
    this.model = model;
    for (const effect of effects) {
      if (effect.type === 'post') this.posts.push(effect);
      if (effect.type === 'query') this.answer(effect);
    }
    return this;
  }

  private answer({ query, purpose }: Extract<Effect, { type: 'query' }>): void {
    if (query.type !== 'thread') return;
    const page = query.after
      ? range(query.after + 1, 502).slice(0, 100)
      : range(3, (query.before || 503) - 1).slice(-100);
    const messages = [ROOT, ...page.map((index) => reply(index))];
    this.hear({
      type: 'thread',
      ...{ purpose },
      room: 'lobby',
      root: 2,
      messages,
      more: page[0] !== 3,
      moreAfter: page.at(-1) !== 502,
    });
  }

  hear = (event: ClientEvent) => this.apply((model) => onEvent(model, event));
  open = (index = 2) => this.apply((model) => openThread(model, 'lobby', index));
  close = () => this.apply((model) => noEffects(closeThread(model)));
  inside = (change: (model: ChatModel) => Updated) => this.apply((model) => inThread(model, change));
  enter = (text: string) => this.inside((model) => enter(setDraft(model, text, 0)));
  scroll = (below: number) => this.inside((model) => scrollTo(model, { below, hidden: 0 }, 0));
}

test('an open thread counts as expired only once retention has deleted its last message', () => {
  const scene = new Scene().open().scroll(90).scroll(190).scroll(290).scroll(390).scroll(0);
  const isExpiredUpTo = (floor: number) => isExpiredThread(scene.hear(sidebar({ floor, read: 502 })).thread);
  expect([2, 501, 502].map(isExpiredUpTo)).toEqual([false, false, true]);
});

test('a thread opens at the first unread reply, is marked read as far as it was seen, and loads more replies in both directions', () => {
  const scene = new Scene(250).open();
  expect(scene.indexes).toEqual([2, ...range(151, 350)]);
  expect(scene.hear(reply(400)).indexes).not.toContain(400);
  expect(scene.scroll(90).scroll(190).scroll(290).scroll(1).scroll(1).indexes).toEqual(range(2, 502));
  expect(scene.close().posts.map(({ command }) => command)).toEqual(
    [254, 260].map((index) => ({ type: 'read-thread', room: 'lobby', root: 2, index })),
  );
});

test('jumping to the end of a thread or posting in it leaves the skipped replies unread, whereas scrolling to the end marks them read', () => {
  const reads = (scene: Scene) =>
    scene.close().posts.flatMap(({ command }) => (command.type === 'read-thread' ? command.index : []));
  expect(reads(new Scene(450).open(502))).toEqual([]);
  expect(reads(new Scene(450).open().enter('hi'))).toEqual([454]);
  expect(reads(new Scene(450).open().inside((model) => scrollTo(model, undefined, 0)))).toEqual([454, 502]);
  expect(reads(new Scene(498).open(502))).toEqual([502]);
});

test('a thread highlights mentions, but not every reply', () => {
  const scene = new Scene()
    .open()
    .hear(reply(503, { notifies: 'reply' }))
    .hear(reply(504, { notifies: 'mention' }));
  expect([503, 504].map((index) => messageAt(scene.thread, index)?.notifies)).toEqual([undefined, 'mention']);
});

test('the draft of a thread survives the renaming and the deletion of its room', () => {
  const drafted = () => new Scene().open().inside((model) => noEffects(setDraft(model, 'unsent', 0)));
  const renamed = drafted()
    .close()
    .hear(roomEvent({ event: 'renamed', text: 'Hall', position: 900 })).model;
  expect(openThread(renamed, 'Hall', 2).model.thread?.draft).toBe('unsent');
  const { model } = drafted().hear(roomEvent({ event: 'room-deleted', position: 900 }));
  expect(model).toMatchObject({ orphanedDraft: { text: 'unsent' }, drafts: [] });
});

test('jumping to a reply opens its thread, whether or not the reply is loaded', () => {
  expect(new Scene().open(77).thread).toMatchObject({ root: 2, highlighted: 77, isFollowed: true });
  expect(new Scene().hear(reply(3)).apply((model) => goToPlace(model, '#3')).thread).toMatchObject({
    root: 2,
    highlighted: 3,
  });
});

test('input in a thread is posted as a reply, and "also send to room" applies to one reply only', () => {
  const scene = new Scene()
    .open()
    .inside((model) => noEffects(setInRoom(model, true)))
    .enter('loud')
    .enter('quiet');
  const say = { type: 'say', room: 'lobby', kind: 'message', target: 2 };
  expect(scene.posts.map(({ command }) => command)).toEqual([
    { ...say, text: 'loud', inRoom: true },
    { ...say, text: 'quiet' },
  ]);
  scene.hear(reply(503, { text: 'loud', session: OWN }));
  expect([scene.indexes.at(-1), scene.thread.echoes.length, scene.model.current.echoes]).toEqual([503, 1, []]);
});

test('closing a thread loses neither its draft nor a reply that fails', () => {
  const scene = new Scene().open().enter('one').enter('two');
  const fail = (at: number) =>
    scene.hear({ type: 'error', code: 'muted', message: 'no', id: scene.posts[at]?.id ?? '' });
  fail(0).inside((model) => noEffects(closeThread(setDraft(model, 'unsent', 0))));
  expect(fail(1).model.current).toMatchObject({
    draft: '',
    failed: [
      { text: 'one', target: 2 },
      { text: 'two', target: 2 },
    ],
  });
  expect(scene.open().thread.draft).toBe('unsent');
});

test('the thread summary counts each reply once, and is fetched again when one is deleted', () => {
  const nested = reply(4, { target: 3, root: 2, nick: 'carol' });
  const client = TestClient.online().hear(ROOT, reply(3), nested, nested);
  expect(messageAt(client.chat.current, 2)?.thread).toMatchObject({ count: 2, nicks: ['carol', 'bob'] });
  client.hear(roomEvent({ event: 'delete', position: 9, index: 4, target: 4 } as RoomEvent));
  const thread = { count: 1, nicks: ['bob'], repliers: [{ nick: 'bob' }], lastTime: TIME, lastIndex: 3 };
  client.answer('message', { type: 'history', room: 'lobby', more: true, messages: [{ ...ROOT, thread }] });
  expect(messageAt(client.chat.current, 2)?.thread).toEqual(thread);
});

test('a room fetches earlier messages if all its loaded messages are thread-only replies', () => {
  const client = TestClient.online().enter('/clear').hear(reply(900));
  expect(client.effects()).toContainEqual(
    expect.objectContaining({ query: { type: 'history', room: 'lobby', before: 900, limit: 500 } }),
  );
});

test("a thread's saved draft stays in its thread after a restart, but moves to the room's input if an import has changed the room's ID", () => {
  const drafts = draftsOf(
    new Scene().open().inside((model) => noEffects(setDraft(model, '/reply #3 unsent', 0))).model,
  );
  const restarted = (roomId: number) =>
    new TestClient({ drafts }).type('other').hear(sidebar({ room: 'lobby', roomId })).chat;
  expect(openThread(restarted(idOfRoom('lobby')), 'lobby', 2).model.thread?.draft).toBe('/reply #3 unsent');
  expect(restarted(7)).toMatchObject({ current: { draft: 'other\nunsent' }, drafts: [] });
});
