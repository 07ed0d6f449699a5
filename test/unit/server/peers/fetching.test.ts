/** Tests how a server fetches files from peers that may be slow or silent, or may send wrong data. */
import { createHash } from 'node:crypto';
import type { FetchChunk, FileChunk, FileInfo } from '../../../../src/protocol/wire/peer';
import { Fetching, MAX_UNWRITTEN_CHUNKS, Sources } from '../../../../src/server/peers/fetching';
import type { ServerContext, ServerEffect } from '../../../../src/server/state/context';
import { FileWork } from '../../../../src/server/state/file-work';
import { executeTask } from '../../../../src/store/journal/file-tasks';
import { LIMITS } from '../harness';
import { storageOn } from '../storage';

const TICK_MS = 10;
const TRANSFER_CHUNK_BYTES = 100;
const { requestTimeoutMs } = LIMITS.paxos;

interface PeerFile extends FileInfo {
  readonly content: Uint8Array;
}

function fileOf(number: number, bytes: number): PeerFile {
  const content = Uint8Array.from({ length: bytes }, (_, at) => number + at);
  const hash = createHash('sha256').update(content).digest('hex').slice(0, 32);
  return { name: `history/${String(number).padStart(15, '0')}-${hash}`, bytes, content };
}

/** A simulated peer, which returns its response to a chunk request, or undefined if it does not respond. */
type Peer = (requested: FetchChunk, file: PeerFile) => Partial<FileChunk> | undefined;

const honest: Peer = ({ offset }, { content }) => ({ bytes: content.slice(offset, offset + TRANSFER_CHUNK_BYTES) });
const without: Peer = () => ({});
const silent: Peer = () => undefined;
const lying: Peer = (requested, file) => honest(requested, { ...file, content: file.content.map((byte) => byte ^ 1) });

/** A server that fetches files from these peers, which have the ids 1, 2, … */
async function setUp(files: readonly PeerFile[], peers: readonly Peer[]) {
  let nowMs = 0;
  const storage = await storageOn();
  const effects: ServerEffect[] = [];
  const send = (effect: ServerEffect) => effects.push(effect);
  const work = new FileWork(send, LIMITS.server, () => {});
  const log: ServerContext['log'] = (level, text) => send({ type: 'log', level, text });
  const context = {
    nowMs: () => nowMs,
    log,
    options: { limits: LIMITS },
    files: work,
    send,
  } as unknown as ServerContext;
  const fetched: string[] = [];
  const gone: string[] = [];
  /** The chunk requests that were sent to peers, in order. */
  const requested: { readonly to: number; readonly name: string; readonly offset: number }[] = [];
  const logs: string[] = [];
  const sources = new Sources(peers.map((_, at) => at + 1));
  const fetching = new Fetching(
    context,
    sources,
    () => true,
    ({ name }) => fetched.push(name),
    ({ name }, isCertain) => gone.push(isCertain ? name : `${name}?`),
  );
  const disk = { isStuck: false };
  const perform = async (effect: ServerEffect) => {
    if (disk.isStuck && effect.type === 'files' && effect.task.call === 'receive') return;
    if (effect.type === 'files') work.onResult(effect.id, await executeTask(effect.task, storage));
    if (effect.type === 'log') logs.push(effect.text);
    if (effect.type !== 'request' || effect.message.type !== 'FetchChunk') return;
    const { name, offset } = effect.message;
    requested.push({ to: effect.to, name, offset });
    const file = files.find((one) => one.name === name) as PeerFile;
    const answer = peers[effect.to - 1]?.(effect.message, file);
    const empty = { type: 'FileChunk', name, offset, bytes: new Uint8Array(0), waitMs: 0 } as const;
    if (answer) fetching.onChunk(effect.to, { ...empty, ...answer });
  };
  const pass = async (ms: number) => {
    for (const end = nowMs + ms; nowMs < end; nowMs += TICK_MS) {
      fetching.tick();
      for (let effect = effects.shift(); effect; effect = effects.shift()) await perform(effect);
    }
  };
  fetching.add(files);
  return { fetching, disk, storage, fetched, gone, requested, logs, pass };
}

const FILES = [1, 2, 3, 4, 5].map((number) => fileOf(number, 950));
const NAMES = FILES.map(({ name }) => name);

test('several files are fetched in parallel, each from one peer', async () => {
  const { storage, fetched, gone, requested, pass } = await setUp(FILES, [honest, honest]);
  await pass(1000);
  expect(fetched.toSorted()).toEqual(NAMES);
  expect(gone).toEqual([]);
  expect(await storage.list('history')).toEqual(FILES.map(({ name, bytes }) => ({ name, bytes })));
  const givers = NAMES.map((name) => new Set(requested.filter((one) => one.name === name).map(({ to }) => to)).size);
  expect(givers).toEqual([1, 1, 1, 1, 1]);
  expect(new Set(requested.slice(0, 2).map(({ to }) => to)).size).toBe(2);
});

test('chunks do not pile up in memory while the disk is stuck', async () => {
  const { disk, requested, pass } = await setUp(FILES, [honest]);
  disk.isStuck = true;
  await pass(1000);
  expect(requested).toHaveLength(MAX_UNWRITTEN_CHUNKS);
});

test.each([
  ['sends wrong data', lying],
  ['does not have them', without],
  ['is silent', silent],
  ['sends more than a file has', () => ({ bytes: new Uint8Array(951) })],
  ['says forever that it is busy', () => ({ waitMs: 50 })],
] as const)('if a peer %s, missing files are fetched from another peer', async (_, peer) => {
  const { fetched, gone, logs, pass } = await setUp(FILES, [peer, honest]);
  await pass(30 * requestTimeoutMs);
  expect(fetched.toSorted()).toEqual(NAMES);
  expect(gone).toEqual([]);
  expect(logs.some((text) => text.startsWith('server 1 sent a damaged file'))).toBe(peer === lying);
});

test('a file that only one peer has is fetched from that peer again if it was corrupted in transit', async () => {
  let chunks = 0;
  const unlucky: Peer = (requested, file) => (++chunks === 2 ? lying : honest)(requested, file);
  const { fetched, gone, pass } = await setUp(FILES.slice(0, 1), [unlucky, without]);
  await pass(1000);
  expect([fetched, gone]).toEqual([[NAMES[0]], []]);
});

test('a file that cannot be fetched is reported as possibly lost while a peer is silent, and as definitely lost once every peer has replied', async () => {
  let isSilent = true;
  const [file] = FILES as [PeerFile];
  const late: Peer = () => (isSilent ? undefined : {});
  const { fetching, fetched, gone, pass } = await setUp([file], [lying, late]);
  await pass(30 * requestTimeoutMs);
  // The `?` means "possibly lost". A server that is catching up reacts to that report by asking its peers for a newer snapshot.
  expect(gone).toEqual([`${file.name}?`]);
  isSilent = false;
  fetching.add([file]);
  await pass(10 * requestTimeoutMs);
  expect([fetched, gone]).toEqual([[], [`${file.name}?`, file.name]]);
});

test('a file that is damaged on all peers is fetched again only after a pause', async () => {
  const { fetching, gone, requested, pass } = await setUp(FILES.slice(0, 1), [lying, lying]);
  await pass(TICK_MS);
  expect(gone).toHaveLength(1);
  requested.length = 0;
  fetching.add(FILES.slice(0, 1));
  await pass(requestTimeoutMs);
  expect(requested).toHaveLength(0);
  await pass(10 * requestTimeoutMs);
  expect(gone).toHaveLength(2);
});

test('a large file arrives although a peer often does not answer in time', async () => {
  const large = fileOf(7, 200 * TRANSFER_CHUNK_BYTES);
  let requests = 0;
  const slow: Peer = (requested, file) => {
    requests += 1;
    return requests % 20 === 0 ? undefined : honest(requested, file);
  };
  const { fetched, pass } = await setUp([large], [slow, silent]);
  await pass(200 * requestTimeoutMs);
  expect(fetched).toEqual([large.name]);
});

test('a late response to an earlier file request is ignored', async () => {
  const [file] = FILES as [PeerFile];
  let fetching: Fetching | undefined;
  const repeating: Peer = (requested, one) => {
    const earlier = Math.max(0, requested.offset - TRANSFER_CHUNK_BYTES);
    const late = { type: 'FileChunk', name: one.name, offset: earlier, waitMs: 0 } as const;
    if (earlier < requested.offset) fetching?.onChunk(1, { ...late, bytes: new Uint8Array(TRANSFER_CHUNK_BYTES) });
    fetching?.onChunk(2, { ...late, offset: requested.offset, bytes: new Uint8Array(TRANSFER_CHUNK_BYTES) });
    return honest(requested, one);
  };
  const server = await setUp([file], [repeating, silent]);
  fetching = server.fetching;
  await server.pass(30 * requestTimeoutMs);
  expect([server.fetched, server.logs]).toEqual([[file.name], []]);
});
