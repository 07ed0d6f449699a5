/** In an announcements room, only moderators may post top-level messages. Every member may react, and reply in threads. */

import type { Command } from '../../../src/chat/api/commands';
import { eventsOf } from '../../../src/chat/values/events';
import { ServerHarness, UNLIMITED_QUERIES } from './harness';

const ANN = 1;
const BOB = 2;
const room = 'lobby';
const MESSAGE = { type: 'say', room, text: 'mine', kind: 'message' } as const;
const REPLY = { ...MESSAGE, target: 1 };
const FILE = { type: 'share', room, file: 'f'.repeat(32), name: 'a.png', text: '', isLink: true } as const;
const LOCK = { type: 'lock', name: 'staging', claim: '', room, text: 'mine', leaseMs: 0, wait: true } as const;
const announcements = (on: boolean): Command => ({ type: 'set-room-option', room, option: 'announcements', on });

/** Ann moderates the lobby, and has posted an announcement. Bob is a member. */
class Scene extends ServerHarness {
  private readonly sent = new Map<number, number>();

  constructor() {
    super(UNLIMITED_QUERIES);
    this.enter(ANN, ANN, 'ann');
    this.enter(BOB, BOB, 'bob');
    this.does(ANN, announcements(true), { ...MESSAGE, text: 'news' });
  }

  /** Submits the commands as `who`. @returns the error codes of the commands that were refused */
  does(who: number, ...commands: readonly Command[]): readonly string[] {
    const before = this.sent.get(who) ?? 1;
    const failed = this.toldTo(who, 'failed').length;
    this.submit(who, who, before + 1, commands, before);
    this.sent.set(who, before + commands.length);
    this.pass(20);
    return this.toldTo(who, 'failed')
      .slice(failed)
      .map(({ code }) => code);
  }

  /** Returns the newest event in the room's history, as the moderator Ann sees it. */
  lastEvent() {
    this.request(ANN, { type: 'history', id: 1, room, before: 0, limit: 50 });
    return eventsOf(this.toldTo(ANN, 'history').at(-1)?.runs ?? []).at(-1);
  }
}

test.each<[string, Command]>([
  ['a message', MESSAGE],
  ['an action', { ...MESSAGE, kind: 'action' }],
  ['a notice', { ...MESSAGE, kind: 'notice' }],
  ['a reply that is also sent to the room', { ...REPLY, inRoom: true }],
  ['an IRC reply to a message that does not exist', { ...MESSAGE, tags: '+a=b', target: 99 }],
  ['IRC tags', { type: 'tags', room, text: '+a=b' }],
  ['a file', FILE],
  ['a file in a reply that is also sent to the room', { ...FILE, target: 1, inRoom: true }],
  ['a pin', { type: 'pin', room, index: 1 }],
  ['a lock', LOCK],
])('an announcements room refuses %s from a member, and accepts it from a moderator', (_, command) => {
  const scene = new Scene();
  expect([scene.does(BOB, command), scene.does(ANN, command)]).toEqual([['announcements'], []]);
});

test("an announcements room refuses a member's batch of messages, and a post by their event consumer", () => {
  const scene = new Scene();
  const from = scene.core.status().position;
  scene.does(BOB, { type: 'add-consumer', name: 'main' });
  scene.does(ANN, { ...MESSAGE, text: 'news' });
  const codes = scene.does(BOB, MESSAGE, MESSAGE, {
    type: 'advance',
    consumer: 'main',
    from,
    to: from + 1,
    answers: [MESSAGE],
  });
  expect([new Set(codes), scene.lastEvent()?.text]).toEqual([new Set(['announcements']), 'news']);
});

test('in an announcements room, a member can react, reply with a text or file, and edit the reply, unless muted', () => {
  const scene = new Scene();
  const commands: Command[] = [
    { type: 'react', room, index: 1, emoji: '👍', on: true },
    REPLY,
    { ...FILE, target: 1 },
    { type: 'edit', room, index: 2, text: 'better' },
  ];
  expect(commands.flatMap((command) => scene.does(BOB, command))).toEqual([]);
  scene.does(ANN, { type: 'silence', room, who: 'bob', on: true });
  expect(commands.flatMap((command) => scene.does(BOB, command))).toEqual(Array(4).fill('muted'));
});

test.each(['@channel', '@here'])(
  'in an announcements room, the mention %s in a reply notifies everybody only if a moderator wrote it',
  (text) => {
    const scene = new Scene();
    const [member, moderator] = [BOB, ANN].map((who) => {
      scene.does(who, { ...REPLY, text });
      const { threadOnly, everyone } = JSON.parse(scene.lastEvent()?.details ?? '');
      return { threadOnly, everyone };
    });
    expect([member, moderator]).toEqual([{ threadOnly: true }, { threadOnly: false, everyone: text.slice(1) }]);
  },
);

test('a member cannot get text into an announcements room by giving it as the reason for requesting a lock or for leaving', () => {
  const scene = new Scene();
  expect(scene.does(BOB, { type: 'join', room: 'dev' }, { ...LOCK, room: '' })).toEqual([]);
  expect(scene.lastEvent()?.text).toBe('news');
  scene.does(BOB, { type: 'leave', room, text: 'mine' });
  expect(scene.lastEvent()).toMatchObject({ kind: 'leave', text: '' });
});

test('members gain no rights in an announcements room when its last moderator is gone', () => {
  const scene = new Scene();
  scene.does(ANN, { type: 'set-moderator', room, who: 'ann', on: false });
  const commands: Command[] = [announcements(false), MESSAGE, { type: 'kick', room, who: 'ann', text: 'mine' }];
  expect(scene.does(BOB, ...commands)).toEqual(['missing-role', 'announcements', 'missing-role']);
});

test.each<[string, Command]>([
  ['the option is turned off', announcements(false)],
  ['they become a moderator', { type: 'set-moderator', room, who: 'bob', on: true }],
])("a member's client is told that the member may now post in an announcements room when %s", (_, command) => {
  const scene = new Scene();
  const repliesOnly = () => {
    scene.request(BOB, { type: 'sidebar', id: 1, room, from: 0, watch: true });
    return scene.toldTo(BOB, 'sidebar').at(-1)?.rows[0]?.repliesOnly;
  };
  expect(repliesOnly()).toBe(true);
  scene.does(ANN, command);
  expect([scene.toldTo(BOB, 'sidebar-changed').length, repliesOnly()]).toEqual([1, false]);
});

test("a member's client learns that the room was archived", () => {
  const scene = new Scene();
  scene.request(BOB, { type: 'sidebar', id: 1, room, from: 0, watch: true });
  scene.does(ANN, { type: 'set-room-option', room, option: 'archived', on: true });
  expect(scene.toldTo(BOB, 'sidebar-changed')).toHaveLength(1);
  scene.request(BOB, { type: 'sidebar', id: 2, room, from: 0, watch: true });
  expect(scene.toldTo(BOB, 'sidebar').map(({ rows }) => rows[0]?.archived)).toEqual([false, true]);
});
