/** Tests how a server accepts, throttles and serves the chunks of uploaded files. */
import { idOfSecret } from '../../../../src/chat/values/attachments';
import { UPLOAD_BURST_MS, UPLOAD_MS_PER_SEC } from '../../../../src/server/clients/uploads';
import { LIMITS, ServerHarness, say } from '../harness';

const CHUNK = LIMITS.chat.fileChunkBytes;
const CONTENT = Buffer.from(Array.from({ length: 2 * CHUNK + 10 }, (_, at) => at % 251));
const secretOf = (who: number) => String(who).repeat(32);

function uploading(people: readonly number[], chat = LIMITS.chat, limits = {}): ServerHarness {
  const server = new ServerHarness(limits, undefined, undefined, undefined, undefined, chat);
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

test('the server commits the chunks of only one file at a time, so a chat message does not wait behind queued uploads', () => {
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

test('any byte range of a file can be read once its upload is complete', () => {
  const server = uploading([1]);
  const read = (offset: number, length: number) =>
    server.request(1, { type: 'content', id: 1, file: idOfSecret(secretOf(1)), isPreview: false, offset, length });
  for (const index of [1, 2, 3]) {
    read(0, 1);
    send(server, 1, index);
    server.pass(100);
  }
  expect(server.toldTo(1, 'error').map(({ code }) => code)).toEqual(Array(3).fill('no-such-file'));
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
      CONTENT.subarray(offset, offset + length).equals(server.toldTo(1, 'content').at(-1)?.bytes as Uint8Array),
    ).toBe(true);
  }
});

test('a server with a nearly full disk refuses an upload before its first byte, but accepts messages', () => {
  const server = uploading([1]);
  server.core.onDiskSpace(LIMITS.server.freeBytes + CONTENT.length - 1);
  send(server, 1, 0);
  server.submit(1, 1, 3, [say('still here')]);
  expect(server.toldTo(1, 'error')).toMatchObject([
    { message: 'the disk of server 1 is nearly full, with 256 MB left; tell its operator' },
  ]);
  expect(server.acked(1, 1).at(-1)).toMatchObject({ firstSeq: 3 });
});

/** Persons 1 and 2 have each started to upload a large file. Disk writes complete only when the test calls `step`. */
function longUploads({ chunkBytes = 64, limits = {} } = {}) {
  const server = uploading([1, 2], { ...LIMITS.chat, fileChunkBytes: chunkBytes, fileBytes: 1000 * CHUNK }, limits);
  server.core.onBalancer({ type: 'beat', instance: 'b' });
  for (const who of [1, 2])
    server.submit(who, who, 3, [
      {
        type: 'upload',
        secret: secretOf(who + 2),
        room: '',
        bytes: Math.min(10_000 * chunkBytes, 1000 * CHUNK),
        previewBytes: 0,
      },
    ]);
  server.diskWorks = false;
  const stored = (who: number) => server.toldTo(who, 'stored').at(-1)?.chunks ?? 0;
  const sendChunk = (who: number, index: number) =>
    server.request(who, {
      type: 'chunk',
      id: index,
      file: idOfSecret(secretOf(who + 2)),
      index,
      bytes: new Uint8Array(chunkBytes),
    });
  let sent = 0;
  /** Keeps `window` chunks of person 1 in flight. */
  const fill = (window: number) => {
    const last = stored(1) + window;
    while (sent < last) sendChunk(1, ++sent);
  };
  const step = (ms = 20) => {
    server.pass(ms, ms / 2);
    server.sync();
  };
  const refunded = () =>
    server.effects.flatMap((one) =>
      one.type === 'toBalancer' && one.frame.type === 'refund' ? one.frame.bytes / chunkBytes : [],
    );
  return { server, stored, sendChunk, fill, step, refunded };
}

test("queued upload chunks are batched fairly across uploaders, and only chunks that are proposed to the log are refunded to the sender's rate limit", () => {
  const { server, stored, sendChunk, fill, step, refunded } = longUploads();
  fill(12);
  for (const index of [1, 1, 2, 9]) sendChunk(2, index);
  step();
  step();
  expect([stored(1), stored(2)]).toEqual([1, 2]);
  for (let round = 0; round < 5; round += 1) step();
  expect(refunded()).toEqual([1, 2, 3, 3, 2, 3]);
  expect([1, 2].map((who) => server.toldTo(who, 'stored').length)).toEqual([12, 4]);
});

test("upload chunks may exceed the balancer's rate limit for frames", () => {
  const { stored, fill, step, refunded } = longUploads({ chunkBytes: CHUNK });
  for (let ms = 0; ms < 300; ms += 10) {
    fill(8);
    step(10);
  }
  const allowed = 0.3 * LIMITS.balancer.framesPerSec * LIMITS.balancer.frameBytes;
  expect([stored(1) * CHUNK > allowed, refunded().length > 0]).toEqual([true, true]);
});

test('when a server falls behind in writing history files, uploads are delayed but chat messages are not', async () => {
  const limits = { snapshotBytes: 4 * CHUNK, waitingBytes: 16 * CHUNK };
  const { server, stored, fill, step } = longUploads({ chunkBytes: CHUNK, limits });
  for (let round = 0; round < 10; round += 1) {
    fill(8);
    step();
  }
  server.submit(2, 2, 4, [say('hello')]);
  step();
  expect(server.acked(2, 2).at(-1)).toMatchObject({ firstSeq: 4 });
  const before = stored(1);
  await server.work();
  step();
  expect(stored(1)).toBeGreaterThan(before);
});

test('the commit timeout of an upload chunk excludes the time that it spent queued', () => {
  const { server, stored, sendChunk, step } = longUploads();
  for (const who of [1, 2]) sendChunk(who, 1);
  step(LIMITS.server.retryMs - 20);
  step(80);
  expect([stored(1), stored(2), server.toldTo(2, 'error')]).toEqual([1, 1, []]);
});

test.each([
  [20, (3 * UPLOAD_MS_PER_SEC) / 20],
  [80, 16],
])(
  'while people are posting, an upload is throttled after its first burst (with log rounds of %d ms, to %d chunks a second)',
  (roundMs, slowed) => {
    const { server, stored, sendChunk, fill, step } = longUploads();
    let posts = 0;
    /** Keeps uploading for `ms`, optionally while another person posts. @returns the chunks stored per second */
    const sendFor = (ms: number, isTalking: boolean) => {
      const before = stored(1);
      for (let passed = 0; passed < ms; passed += roundMs) {
        fill(8);
        if (isTalking && passed % 800 === 0) server.submit(2, 2, 4 + posts++, [say('hello')]);
        step(roundMs);
        // Discard old messages to keep the test fast, because `stored` scans all recorded messages.
        server.told.splice(0, server.told.length - 20);
      }
      return (1000 * (stored(1) - before)) / ms;
    };
    const full = 3000 / roundMs;
    const burstMs = (1000 * (UPLOAD_BURST_MS / UPLOAD_MS_PER_SEC) * slowed) / (full - slowed);
    expect(sendFor(burstMs / 5, false) / full).toBeCloseTo(1, 1);
    expect(sendFor(burstMs, true) / full).toBeGreaterThan(0.9);
    sendFor(4000, true);
    expect(sendFor(4000, true) / slowed).toBeCloseTo(1, 1);
    sendChunk(2, 1);
    step();
    step();
    expect(stored(2)).toBe(1);
  },
);
