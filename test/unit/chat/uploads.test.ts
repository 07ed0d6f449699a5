/** Tests uploaded files in the state: their quotas, their chunks, their messages, and when they are deleted. */

import fc from 'fast-check';
import type { Command } from '../../../src/chat/api/commands';
import { Files, UPLOAD_MS } from '../../../src/chat/features/files/uploads';
import { DOWNLOAD, idOfSecret, safeName, typeOf, urlOfFile } from '../../../src/chat/values/attachments';
import type { SessionId } from '../../../src/chat/values/ids';
import { MIN_FILE_BYTES } from '../../../src/chat/values/limits';
import { utf8Length } from '../../../src/chat/values/text';
import { fullDigest } from './full-digest';
import { ALICE, BOB, code, id, restored, sweepDue, verdicts, World } from './world';

const PNG = Buffer.concat([Buffer.from('\x89PNG\r\n', 'latin1'), Buffer.alloc(94, 0xff)]);
const secretOf = (number: number) => number.toString(16).padStart(32, '0');
const fileOf = (number: number) => idOfSecret(secretOf(number));
const upload = (number: number, bytes = PNG.length, room = 'lobby'): Command => ({
  type: 'upload',
  secret: secretOf(number),
  room,
  bytes,
  previewBytes: 0,
});
const share = (number: number, more = {}): Command => ({
  type: 'share',
  room: 'lobby',
  file: fileOf(number),
  name: '../a.png',
  text: '',
  ...more,
});

function chunk(world: World, file: number, index: number, bytes = PNG.subarray(64 * (index - 1), 64 * index)) {
  const { number = 0 } = world.state.table(Files).get(fileOf(file)) ?? {};
  return world.apply({ type: 'chunk', file: fileOf(file), number, index, bytes });
}

function send(world: World, who: SessionId, file: number, more = {}) {
  world.does(who, upload(file));
  for (const index of [1, 2]) chunk(world, file, index);
  return world.does(who, share(file, more));
}

test('a file is posted only after all its chunks have arrived, each once and in order', () => {
  const world = World.withTwo();
  world.does(ALICE, upload(1));
  chunk(world, 1, 2);
  chunk(world, 1, 1, PNG.subarray(0, 63));
  for (const _ of [1, 2]) chunk(world, 1, 1);
  expect(verdicts(world.does(ALICE, share(1)))).toEqual(['no-such-file']);
  chunk(world, 1, 2);
  expect(Buffer.concat(world.runs.filter(({ kind }) => kind === 'chunk').map(({ texts }) => texts.bytes))).toEqual(PNG);
  const [message] = world.does(ALICE, share(1)).events;
  expect([message?.text, JSON.parse(message?.details ?? '')]).toEqual([
    'a.png',
    { file: { id: fileOf(1), name: 'a.png', bytes: 100, type: 'image/png' } },
  ]);
  expect(verdicts(world.does(ALICE, share(1)))).toEqual(['no-such-file']);
  expect(fullDigest(restored(world.state))).toBe(fullDigest(world.state));
});

test('sharing a link to a file that was already posted creates a plain text message, without the file attached', () => {
  const world = World.withTwo();
  send(world, ALICE, 1);
  expect(world.does(BOB, share(1, { text: 'see the link', isLink: true })).events).toMatchObject([
    { text: 'see the link', details: undefined },
  ]);
});

test('file sizes and quotas are checked before any chunk is sent, and all anonymous users share one quota', () => {
  const world = World.withTwo().governedBy(id(9), { anonymousUsers: true });
  expect(verdicts(world.does(ALICE, upload(1, 0), upload(1, 1001), upload(1, 1, 'other')))).toEqual([
    'bad-file',
    'file-too-large',
    'not-in-room',
  ]);
  const tries = (who: SessionId, ...files: number[]) =>
    files.flatMap((file) => verdicts(world.does(who, upload(file, 1, ''))));
  world.open(id(1), 'gus', { anonymous: true });
  expect(tries(id(1), 1, 2)).toEqual(['ok', 'ok']);
  world.does(id(1), { type: 'close' });
  world.open(id(2), 'gil', { anonymous: true });
  expect(tries(id(2), 3, 4)).toEqual(['ok', 'over-quota']);
  expect(tries(ALICE, 5, 6)).toEqual(['ok', 'ok']);
  expect(world.does(BOB, upload(7)).outcomes[0]?.refusal?.message).toMatch(
    /^the files of this cluster take 640 KB of 640 KB/,
  );
  world.does(ALICE, { type: 'cancel-upload', file: fileOf(5) });
  expect(tries(BOB, 7)).toEqual(['ok']);
});

test.each<[string, (world: World) => unknown]>([
  [
    'its message is deleted',
    (world) => {
      const messages = [
        {
          room: 'lobby',
          index: 1,
          position: 1,
          author: world.history.at(-1)?.author ?? 0,
          isText: true,
          isDeleted: false,
        },
      ];
      world.apply({
        type: 'resolved',
        resolved: [],
        group: world.group(BOB, { type: 'delete', room: 'lobby', index: 1 }),
        messages,
        erasedAt: 0,
      });
    },
  ],
  [
    "its room's retention deletes it",
    (world) => {
      world.does(ALICE, { type: 'retain', room: 'lobby', ageMs: 10, confirmed: true });
      world.timeMs += 10;
      world.say(ALICE, 'lobby', 'later');
      world.sweep(1);
    },
  ],
  ['its room is deleted', (world) => world.does(ALICE, { type: 'delete-room', room: 'lobby', confirmed: true })],
  ['its sender is erased', (world) => world.does(ALICE, { type: 'erase-person', who: 'bob', confirmed: true })],
])('a file is erased, and its quota is free, when %s', (_, end) => {
  const world = new World().governedBy(ALICE);
  for (const [who, nick] of [
    [ALICE, 'alice'],
    [BOB, 'bob'],
  ] as const) {
    world.open(who, nick);
    world.join(who, 'lobby');
  }
  send(world, BOB, 1);
  expect(world.state.table(Files).used).toBe(MIN_FILE_BYTES);
  end(world);
  expect([world.state.table(Files).used, world.state.unerased.files.length]).toEqual([0, 1]);
});

test('an unfinished upload is dropped after an hour, and a chunk that arrives later is queued for erasure', () => {
  const world = World.withTwo();
  send(world, ALICE, 1);
  world.does(ALICE, upload(2));
  chunk(world, 2, 1);
  world.sweep(UPLOAD_MS - 1);
  expect(sweepDue(world.state, world.state.monotonicTime + 2)).toBe(true);
  expect(world.state.table(Files).size).toBe(2);
  world.sweep(2);
  expect(
    world.state
      .table(Files)
      .rows()
      .map((file) => file.id),
  ).toEqual([fileOf(1)]);
  world.apply({ type: 'erase' });
  chunk(world, 2, 2);
  expect(world.state.unerased.isEmpty).toBe(false);
});

test.each([
  ['../../.ssh/authorized_keys', 'authorized_keys'],
  ['C:\\Users\\ann\\plan.txt', 'plan.txt'],
  ['.bashrc', 'bashrc'],
  ['-rf', 'rf'],
  ['..', 'file'],
  ['photo\u202egpj.exe', 'photo_gpj.exe'],
  ['a\u001b[2Jb\n.txt', 'a_[2Jb_.txt'],
  ['NUL.txt', '_NUL.txt'],
  ['notes. ', 'notes'],
  ['Grüße (1).tar.gz', 'Grüße (1).tar.gz'],
  [`${'会'.repeat(99)}.pdf`, `${'会'.repeat(65)}.pdf`],
])('the file name %j is sanitized to %j', (name, safe) => {
  expect(safeName(name)).toBe(safe);
});

test('any file name is sanitized to a short name without a path, and is fully escaped in its URL', async () => {
  await fc.assert(
    fc.property(fc.oneof(fc.string({ unit: 'binary', size: 'large' }), fc.string()), (wanted) => {
      const name = safeName(wanted);
      expect([utf8Length(name) <= 200, /^[.~ -]|[/\\\p{Cc}]|[. ]$/u.test(name)]).toEqual([true, false]);
      expect(urlOfFile('https://a.example/chat#key', { id: 'f', name })).toMatch(
        /^https:\/\/a.example\/chat\/files\/f\/[\w.%~-]+$/,
      );
    }),
  );
});

test.each(['<!doctype html>', '<svg xmlns="http://www.w3.org/2000/svg">', '%PDF-1.7', 'ID3 is a tag', ''])(
  'a file that starts with %j is served as a download, never inline',
  (start) => {
    expect(typeOf(Buffer.from(start))).toBe(DOWNLOAD);
  },
);

test('a file posted by a bot has the bot flag, like its other messages', () => {
  const world = World.withTwo();
  world.does(ALICE, { type: 'add-bot', nick: 'ci', room: 'lobby', renew: false, code: code('x') });
  world.open(id(3), '', { code: code('x') });
  expect(JSON.parse(send(world, id(3), 1).events[0]?.details ?? '{}')).toMatchObject({ bot: true });
});
