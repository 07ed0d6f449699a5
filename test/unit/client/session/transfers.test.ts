/** Uploads and downloads against a scripted server. */
import type { ClientEvent } from '../../../../src/client/session/events';
import { MAX_CHUNKS, Transfers } from '../../../../src/client/session/transfers';
import { defaultLimits } from '../../../../src/config/limits';

/** Uploads a file of six chunks. `onChunk` gets each chunk's index, and returns how many chunks the server has stored by then. */
async function outcomeOf(onChunk: (index: number) => number): Promise<ClientEvent> {
  return new Promise((resolve) => {
    const transfers: Transfers = new Transfers({
      post: (_, id) => transfers.take({ type: 'ack', id } as ClientEvent),
      sendQuery: (query, then) => {
        const chunks = query.type === 'chunk' ? onChunk(query.index) : 0;
        then({ type: 'stored', id: 1, chunks, chunkBytes: 1, previewBytes: 0 });
      },
      emit: (event) => event.type !== 'upload' && resolve(event),
      nowMs: () => 0,
      randomBytes: (count) => new Uint8Array(count),
    });
    transfers.upload({ room: 'lobby', name: 'file', bytes: 6, read: async () => Uint8Array.of(1) }, 'own');
  });
}

test('an upload succeeds even if the server rejects chunks that arrive out of order', async () => {
  let chunks = 0;
  let requested = 0;
  const outcome = await outcomeOf((index) => {
    requested += 1;
    // The first chunk is dropped once, so the following ones are out of order.
    if (index === chunks + 1 && requested !== 2) chunks += 1;
    return chunks;
  });
  expect([outcome.type, chunks]).toEqual(['ack', 6]);
});

test("an upload fails if the server's count of stored chunks goes down", async () => {
  expect(await outcomeOf((index) => (index < 4 ? index : 1))).toMatchObject({ type: 'error', code: 'no-such-file' });
});

test('after an upload loses a chunk, only the chunks that were in flight are resent', async () => {
  let chunks = 0;
  const sent: number[] = [];
  await outcomeOf((index) => {
    if (sent.push(index) !== 2 && index === chunks + 1) chunks += 1;
    return chunks;
  });
  expect(sent).toEqual([0, 1, 2, 3, 1, 2, 3, 4, 5, 6]);
});

const CHUNK_BYTES = 64 * 1024;
const PART_BYTES = 256 * 1024;
const FILE_BYTES = 10_000_000;

/** Simulates a server behind a network link of limited bandwidth, on a virtual clock. The link sends one request at a time. */
class Line {
  nowMs = 0;
  /** The most requests that were unanswered at once. */
  widest = 0;
  /** The longest time that a post would have waited for the link, measured during the second half of a file. */
  longestWaitMs = 0;
  events = 0;
  private freeMs = 0;
  private readonly answers: { readonly atMs: number; readonly give: () => void }[] = [];
  readonly transfers: Transfers = new Transfers({
    post: (_, id) => this.transfers.take({ type: 'ack', id } as ClientEvent),
    sendQuery: (query, then) => {
      if (query.type === 'chunk') {
        const stored = {
          type: 'stored',
          id: 1,
          chunks: query.index,
          chunkBytes: CHUNK_BYTES,
          previewBytes: 0,
        } as const;
        this.carry(query.index * CHUNK_BYTES, query.bytes.length, () => then(stored));
      } else if (query.type === 'content') {
        const bytes = new Uint8Array(query.length);
        this.carry(query.offset, bytes.length, () => then({ type: 'content', id: 1, media: '', size: 0, bytes }));
      }
    },
    emit: () => (this.events += 1),
    nowMs: () => this.nowMs,
    randomBytes: (count) => new Uint8Array(count),
  });

  constructor(
    private readonly roundTripMs: number,
    private readonly mbits: number,
  ) {}

  msFor(bytes: number): number {
    return (8 * bytes) / this.mbits / 1000;
  }

  /** Answers requests until none are left. Returns the fraction of the time during which the link carried file data. */
  async run(): Promise<number> {
    for (await new Promise(setImmediate); this.answers[0]; await new Promise(setImmediate)) {
      this.nowMs = this.answers[0].atMs;
      this.answers.shift()?.give();
    }
    return this.msFor(FILE_BYTES) / this.nowMs;
  }

  private carry(offset: number, bytes: number, give: () => void): void {
    this.freeMs = Math.max(this.freeMs, this.nowMs) + this.msFor(bytes);
    if (offset > FILE_BYTES / 2) this.longestWaitMs = Math.max(this.longestWaitMs, this.freeMs - this.nowMs);
    this.widest = Math.max(this.widest, this.answers.push({ atMs: this.freeMs + this.roundTripMs, give }));
  }
}

function upload({ transfers }: Line): void {
  const read = async (_: number, length: number) => new Uint8Array(length);
  transfers.upload({ room: 'lobby', name: 'file', bytes: FILE_BYTES, read }, 'own');
}

async function download({ transfers }: Line): Promise<void> {
  for await (const _ of transfers.download('file', 0, FILE_BYTES));
}

test.each([
  [150, 20],
  [300, 20],
  [600, 5],
])(
  'an upload with a round trip of %d ms uses most of a %d Mbit/s link, and delays a post only briefly',
  async (ms, mbits) => {
    const line = new Line(ms, mbits);
    upload(line);
    expect(await line.run()).toBeGreaterThan(2 / 3);
    expect(line.longestWaitMs).toBeLessThan(150 + line.msFor(CHUNK_BYTES));
  },
);

test('an upload on a fast link never has more chunks in flight than a server can queue', async () => {
  const line = new Line(100, 1000);
  upload(line);
  await line.run();
  expect([line.widest, MAX_CHUNKS]).toEqual([MAX_CHUNKS, defaultLimits().server.queriesOfClient]);
});

test('an upload reports its progress four times a second, not for each chunk', async () => {
  const line = new Line(150, 20);
  upload(line);
  await line.run();
  expect(Math.round(line.events / (line.nowMs / 1000))).toBe(4);
});

test('an upload on a slow link keeps three chunks in flight', async () => {
  const line = new Line(100, 1);
  upload(line);
  await line.run();
  expect(line.widest).toBe(3);
});

test('a download with a round trip of 100 ms uses most of a 50 Mbit/s link with four parts in flight', async () => {
  const line = new Line(100, 50);
  void download(line);
  expect(await line.run()).toBeGreaterThan(0.8);
  expect(line.widest).toBe(4);
});

test('a download on a slow link delays a post by at most the time that two parts of the file take to transfer', async () => {
  const line = new Line(100, 1);
  void download(line);
  await line.run();
  expect(Math.round(line.longestWaitMs / line.msFor(PART_BYTES))).toBeLessThanOrEqual(2);
});

test('downloads do not read ahead when one client runs many of them at once', async () => {
  const line = new Line(10, 10_000);
  for (let count = 0; count < 8; count += 1) void download(line);
  await line.run();
  expect(line.widest).toBeLessThanOrEqual(8);
});
