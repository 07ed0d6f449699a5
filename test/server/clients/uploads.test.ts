/** Chunks of files at a server. */
import { idOfSecret } from '../../../src/chat/attachments';
import { LIMITS, ServerHarness, say } from '../harness';

const CHUNK = LIMITS.chat.fileChunkBytes;
const CONTENT = Buffer.from(Array.from({ length: 2 * CHUNK + 10 }, (_, at) => at % 251));
const secretOf = (who: number) => String(who).repeat(32);

function uploading(people: readonly number[], chat = LIMITS.chat): ServerHarness {
  const server = new ServerHarness({}, undefined, undefined, undefined, undefined, chat);
  for (const who of people) {
    server.enter(who, who, `nick${who}`);
    server.submit(who, who, 2, [
      { type: 'upload', secret: secretOf(who), room: '', bytes: CONTENT.length, previewBytes: 0 },
    ]);
  }
  return server;
}

function send(server: ServerHarness, who: number, index: number): void {
  const bytes = CONTENT.subarray(CHUNK * (index - 1), CHUNK * index);
  server.request(who, { type: 'chunk', id: index, file: idOfSecret(secretOf(who)), index, bytes });
}

test('one chunk is on its way at a time, so a post overtakes those that wait', () => {
  const server = uploading([1, 2, 3, 4]);
  server.diskWorks = false;
  server.told.length = 0;
  for (const who of [1, 2, 3]) send(server, who, 1);
  server.submit(4, 4, 3, [say('in between')]);
  expect(server.told).toEqual([]);
  server.diskWorks = true;
  server.sync();
  server.pass(100);
  const order = server.told
    .map(({ message }) => message.type)
    .filter((type) => type === 'stored' || type === 'deliver');
  expect(order.slice(-2)).toEqual(['stored', 'stored']);
  expect(order).toHaveLength(4);
});

test('any part of a file can be read, without a session, once it is whole', () => {
  const server = uploading([1]);
  server.assign(9);
  const read = (offset: number, length: number) =>
    server.request(9, { type: 'content', id: 1, file: idOfSecret(secretOf(1)), isPreview: false, offset, length });
  for (const index of [1, 2, 3]) {
    read(0, 1);
    send(server, 1, index);
    server.pass(100);
  }
  expect(server.toldTo(9, 'error').map(({ code }) => code)).toEqual(Array(3).fill('no-such-file'));
  for (const [offset, length] of [
    [0, 1e9],
    [CHUNK - 1, 2],
    [CHUNK, CHUNK],
    [2 * CHUNK + 5, 99],
    [1e12, 1],
    [7, 0],
  ] as const) {
    read(offset, length);
    expect(
      CONTENT.subarray(offset, offset + length).equals(server.toldTo(9, 'content').at(-1)?.bytes as Uint8Array),
    ).toBe(true);
  }
});

test('a disk that is nearly full refuses a file before its first byte, and takes messages', () => {
  const server = uploading([1]);
  server.core.onDiskSpace(LIMITS.server.freeBytes + CONTENT.length - 1);
  send(server, 1, 0);
  server.submit(1, 1, 3, [say('still here')]);
  expect(server.toldTo(1, 'error')).toMatchObject([
    { message: 'the disk of server 1 is nearly full, with 256 MB left; tell its operator' },
  ]);
  expect(server.acked(1, 1).at(-1)).toMatchObject({ firstSeq: 3 });
});

test('while people post, uploads that go on and on are slowed, and those of somebody else are not', () => {
  const chunks = 40;
  const server = uploading([1, 2], { ...LIMITS.chat, fileBytes: chunks * CHUNK });
  const bytes = new Uint8Array(CHUNK);
  const secrets = [...'abcdef'].map((letter) => letter.repeat(32));
  server.submit(
    1,
    1,
    3,
    secrets.map((secret) => ({ type: 'upload', secret, room: '', bytes: chunks * CHUNK, previewBytes: 0 })),
  );
  const stored = (who: number) => server.toldTo(who, 'stored').length;
  let [sent, posts] = [0, 0];
  /** @returns how many chunks were stored in that time */
  const sendFor = (ms: number, isTalking: boolean) => {
    const before = stored(1);
    for (let passed = 0; passed < ms; passed += 20) {
      if (isTalking && passed % 500 === 0) server.submit(2, 2, 3 + posts++, [say('hello')]);
      const file = idOfSecret(secrets[Math.floor(sent / chunks)] as string);
      if (sent === stored(1)) server.request(1, { type: 'chunk', id: 1, file, index: 1 + (sent++ % chunks), bytes });
      server.pass(20);
      server.effects.length = 0;
    }
    return stored(1) - before;
  };
  while (sendFor(1000, true) > 20) expect(sent).toBeLessThan(4 * chunks);
  expect([sent > 2 * chunks, sendFor(1000, true)]).toEqual([true, 16]);
  send(server, 2, 1);
  server.pass(20);
  expect(stored(2)).toBe(1);
});
