/** Tests how a server catches up or repairs files from a peer's snapshot. restore.long.test.ts tests this on whole clusters. */

import type { Checkpoints } from '../../../../src/server/disk/checkpoints';
import { Restoring } from '../../../../src/server/peers/restoring';
import type { ServerContext, ServerEffect } from '../../../../src/server/state/context';
import { FileWork } from '../../../../src/server/state/file-work';
import { snapshotChunks } from '../../../../src/store/data-folder/snapshot-file';
import { History } from '../../../../src/store/history/history';
import { executeTask } from '../../../../src/store/journal/file-tasks';
import { memoryStorage } from '../../../../src/store/journal/server-storage';
import type { KeptFile, Storage } from '../../../../src/store/journal/storage';
import { LIMITS } from '../harness';
import { played, roundsOf } from '../rounds';

const TICK_MS = 10;

interface Peers {
  readonly files: Storage;
  /** The peers' latest snapshot. */
  readonly file: KeptFile;
  /** Returns a different snapshot for a peer that does not have the same one as the others. */
  readonly fileOf?: (peer: number) => KeptFile | undefined;
  /** Whether a peer answers that it has no snapshot. */
  readonly isEmpty?: (peer: number) => boolean;
  readonly onComplete?: (name: string) => void;
  readonly onTick?: (restoring: Restoring, nowMs: number) => Promise<void>;
  /** The storage of the server under test. */
  readonly own?: Storage;
  readonly isSilent?: (peer: number, name: string) => boolean;
  /** If the membership changes during the test, the IDs of the peers after the first request timeout. */
  readonly later?: readonly number[];
}

/** Lets server 1 fetch from its peers for the given number of request timeouts. @returns the log lines of server 1 */
async function logOf(
  peers: Peers,
  timeouts: number,
  begin: (restoring: Restoring) => void,
  more: Partial<ServerContext> = {},
  checkpoints: Partial<Checkpoints> = {},
) {
  let nowMs = 0;
  const { own = memoryStorage() } = peers;
  const effects: ServerEffect[] = [];
  const send = (effect: ServerEffect) => effects.push(effect);
  const files = new FileWork(send, LIMITS.server, () => {});
  const options = { id: 1, servers: [1, 2, 3], limits: LIMITS };
  const view = () => ({ standing: 'voter', committed: 5 });
  const log: ServerContext['log'] = (level, text) => send({ type: 'log', level, text });
  const context = { nowMs: () => nowMs, log, options, files, send, view, ...more } as unknown as ServerContext;
  checkpoints.find ??= (name) => context.history?.segments.find((segment) => segment.name === name);
  const restoring = new Restoring(context, checkpoints as Checkpoints, { onRepair: () => {}, onLost: () => {} });
  const logs: string[] = [];
  const perform = async (effect: ServerEffect) => {
    if (effect.type === 'files' && effect.task.call === 'complete') peers.onComplete?.(effect.task.args[0].name);
    if (effect.type === 'files')
      await executeTask(effect.task, own).then(
        (result) => files.onResult(effect.id, result),
        (error) => files.onDamagedFile(effect.id, error),
      );
    if (effect.type === 'log') logs.push(effect.text);
    if (effect.type !== 'request') return;
    const { to, message } = effect;
    if (message.type === 'FindSnapshot') {
      const file = peers.isEmpty?.(to) ? undefined : (peers.fileOf?.(to) ?? peers.file);
      restoring.onLatestSnapshot(to, { type: 'LatestSnapshot', round: 9, logFrom: 10, file });
    } else if (message.type === 'FetchChunk' && !peers.isSilent?.(to, message.name)) {
      const { name, offset } = message;
      const bytes = await peers.files.readRange(name, offset, 1000).catch(() => new Uint8Array(0));
      restoring.fetching.onChunk(to, { type: 'FileChunk', name, offset, bytes, waitMs: 0 });
    }
  };
  begin(restoring);
  for (; nowMs < timeouts * LIMITS.paxos.requestTimeoutMs; nowMs += TICK_MS) {
    if (peers.later && nowMs === LIMITS.paxos.requestTimeoutMs) restoring.sources.set(peers.later);
    await peers.onTick?.(restoring, nowMs);
    restoring.tick();
    for (let effect = effects.shift(); effect; effect = effects.shift()) await perform(effect);
  }
  return logs;
}

test('a snapshot that this server cannot open is requested again only after a pause', async () => {
  const files = memoryStorage();
  const file = await files.keep('snapshots', 9, [Buffer.from('of another version')]);
  const logs = await logOf({ files, file }, 12, (restoring) => restoring.start(2));
  const refusals = logs.filter((text) => text.startsWith('cannot use'));
  expect(refusals.length).toBeGreaterThan(1);
  expect(refusals.length).toBeLessThanOrEqual(6);
});

test('a damaged history segment is not declared lost while an unresponsive peer may have a replacement', async () => {
  const { chat } = played(roundsOf(9));
  const segmentAt = (after: number) => {
    return {
      name: `history/${String(after).padStart(15, '0')}-${'f'.repeat(32)}`,
      bytes: 9,
      after,
      through: after + 2,
    };
  };
  const needed = segmentAt(0);
  const replaced = segmentAt(2);
  const files = memoryStorage();
  const head = { round: 9, position: chat.position, size: 0, segments: [needed] };
  const file = await files.keep('snapshots', 9, snapshotChunks(head, chat.beginSnapshot()));
  const isSilent = (peer: number, name: string) => peer === 2 && name === needed.name;
  const repairBoth = (restoring: Restoring) => [replaced, needed].map((segment) => restoring.repair(segment));
  const history = new History([needed, replaced], 4);
  const logs = await logOf({ files, file, isSilent }, 100, repairBoth, { chat, history });
  expect(logs.filter((text) => !text.endsWith('fetching it from another server'))).toEqual([]);
});

test.each([
  ['one peer has no snapshot at first, but gets one later', true],
  ['neither peer ever has a snapshot', false],
])(
  'a damaged history segment is repaired if any peer eventually has a snapshot, and is declared lost otherwise (%s)',
  async (_, catchesUp) => {
    const { chat } = played(roundsOf(9));
    const damaged = { name: `history/${'0'.repeat(15)}-${'f'.repeat(32)}`, bytes: 9, after: 0, through: 2 };
    const files = memoryStorage();
    const head = { round: 5, position: chat.position, size: 0, segments: [] };
    const file = await files.keep('snapshots', 5, snapshotChunks(head, chat.beginSnapshot()));
    const asked: number[] = [];
    const isEmpty = (peer: number) => asked.push(peer) === 1 || peer !== asked[0] || !catchesUp;
    const restored = jest.fn();
    const context = { chat, history: new History([damaged], 2), restored };
    const logs = await logOf({ files, file, isEmpty }, 20, (restoring) => restoring.repair(damaged), context);
    expect(logs.some((text) => text.includes('no other server has it'))).toBe(!catchesUp);
    expect(restored).toHaveBeenCalledTimes(Number(catchesUp));
  },
);

test('a repair keeps using a snapshot that it has already fetched, even if the only peer that had it is wiped afterwards', async () => {
  const { chat } = played(roundsOf(9));
  const damaged = { name: `history/${'0'.repeat(15)}-${'f'.repeat(32)}`, bytes: 9, after: 0, through: 2 };
  const files = memoryStorage();
  const segment = { ...(await files.keep('history', 0, [Buffer.from('rewritten')])), after: 0, through: 2 };
  const head = { round: 5, position: chat.position, size: 0, segments: [segment] };
  const file = await files.keep('snapshots', 5, snapshotChunks(head, chat.beginSnapshot()));
  let answers = 0;
  const isEmpty = () => ++answers > 1;
  const restored = jest.fn();
  const context = { chat, history: new History([damaged], 2), restored };
  const logs = await logOf({ files, file, isEmpty }, 20, (restoring) => restoring.repair(damaged), context);
  expect(logs.filter((text) => text.includes('no other server has it'))).toEqual([]);
  expect(restored).toHaveBeenCalledTimes(1);
});

test('while a server keeps retrying to fetch a lost history segment, it still removes unused files', async () => {
  const damaged = { name: `history/${'0'.repeat(15)}-${'f'.repeat(32)}`, bytes: 9, after: 0, through: 2 };
  const peers = { files: memoryStorage(), file: damaged, isEmpty: () => true };
  for (const timeouts of [15, 21]) {
    let repairing: Restoring | undefined;
    const begin = (restoring: Restoring) => {
      repairing = restoring;
      restoring.repair(damaged);
    };
    await logOf(peers, timeouts, begin, { history: new History([damaged], 2) });
    expect(repairing?.keepsAll).toBe(false);
  }
});

test.each([
  ['before the first chunk has arrived', 0],
  ['after the last chunk has arrived', 1],
])(
  'a history segment that is being fetched for a repair is discarded if an erasure makes it obsolete meanwhile (erasure %s)',
  async (_, lookupsInUse) => {
    const files = memoryStorage();
    const own = memoryStorage();
    const file = await files.keep('history', 0, [Buffer.from('deleted text')]);
    const answers = new Array<KeptFile>(lookupsInUse).fill(file);
    const find = () => answers.shift();
    const history = new History([], 0);
    await logOf({ files, file, own }, 1, (restoring) => restoring.repair(file), { history }, { find });
    expect(await own.names('history')).toEqual([]);
  },
);

describe.each(['repair', 'catch-up'])(
  "a server that fetches the history segments of a peer's snapshot for a %s",
  (job) => {
    const erasure = { messages: [], floors: [], authors: [], files: [], hasCopies: true };

    test.each([
      ['the peer had an unfinished erasure', [erasure]],
      ['the peer had finished all erasures', []],
    ])(
      'records that its own disk now holds deleted text only if the peer had not finished erasing that text (%s)',
      async (_, owed) => {
        const { chat } = played(roundsOf(9));
        const damaged = { name: `history/${'0'.repeat(15)}-${'f'.repeat(32)}`, bytes: 9, after: 0, through: 2 };
        const files = memoryStorage();
        const segment = { ...(await files.keep('history', 0, [Buffer.from('deleted text')])), after: 0, through: 2 };
        const head = { round: 9, position: chat.position, size: 0, segments: [segment], owed };
        const file = await files.keep('snapshots', 9, snapshotChunks(head, chat.beginSnapshot()));
        const peers = { files, file, isSilent: (_peer: number, name: string) => name === segment.name };
        const begin = (restoring: Restoring) => (job === 'repair' ? restoring.repair(damaged) : restoring.start(2));
        const checkpoints = { hasUnerased: false };
        await logOf(peers, 1, begin, { chat, history: new History([damaged], 2) }, checkpoints);
        expect(checkpoints.hasUnerased).toBe(owed.length > 0);
      },
    );
  },
);

test('unused files are not removed while the table of contents of a history segment is rebuilt, because the rebuild could recreate an erased segment', async () => {
  const damaged = { name: `history/${'0'.repeat(15)}-${'f'.repeat(32)}`, bytes: 9, after: 0, through: 2 };
  let repairing: Restoring | undefined;
  const begin = (restoring: Restoring) => {
    repairing = restoring;
    restoring.sources.set([]);
    restoring.repair(damaged);
    expect(restoring.keepsAll).toBe(true);
  };
  await logOf({ files: memoryStorage(), file: damaged }, 1, begin, { history: new History([damaged], 2) });
  expect(repairing?.keepsAll).toBe(false);
});

test('a fetched segment that is lost again before its snapshot is installed is fetched again', async () => {
  const { chat } = played(roundsOf(9));
  const files = memoryStorage();
  const own = memoryStorage();
  const first = { ...(await files.keep('history', 0, [Buffer.from('first')])), after: 0, through: 2 };
  const slow = { ...(await files.keep('history', 2, [Buffer.from('slow')])), after: 2, through: 4 };
  const head = { round: 9, position: chat.position, size: 0, segments: [first, slow] };
  const file = await files.keep('snapshots', 9, snapshotChunks(head, chat.beginSnapshot()));
  const onTick = async (restoring: Restoring, nowMs: number) => {
    if (nowMs !== 5 * TICK_MS) return;
    expect(restoring.find(first.name)).toBeDefined();
    await own.removeOthers('history', new Set());
    restoring.repair(first);
  };
  const peers = { files, file, own, onTick, isSilent: (_peer: number, name: string) => name === slow.name };
  await logOf(peers, 1, (restoring) => restoring.start(2), { chat, history: new History([], 0) });
  expect(await own.names('history')).toEqual([first.name]);
});

test('if the peers switch to a newer snapshot during a fetch, the segments that have already arrived are not hashed again', async () => {
  const { chat } = played(roundsOf(9));
  const files = memoryStorage();
  const segment = { ...(await files.keep('history', 0, [Buffer.from('events')])), after: 0, through: chat.position };
  const head = { round: 9, position: chat.position, segments: [segment] };
  const keep = (size: number) => files.keep('snapshots', 9, snapshotChunks({ ...head, size }, chat.beginSnapshot()));
  const file = await keep(1);
  const later = await keep(2);
  const checked: string[] = [];
  const onComplete = (name: string) => {
    checked.push(name);
    peers.file = later;
  };
  const peers = { files, file, onComplete };
  const restored = jest.fn();
  await logOf(peers, 1, (restoring) => restoring.start(2), { chat, restored });
  expect(restored).toHaveBeenCalledTimes(1);
  // Each file is checked exactly twice: once to see whether it is already on disk, and once after it has been fetched.
  expect(checked).toEqual([file, file, segment, segment, later, later].map(({ name }) => name));
});

describe('when the membership changes while a damaged history segment is being fetched,', () => {
  const isLost = (logs: readonly string[]) => logs.some((text) => text.includes('no other server has it'));
  const damaged = { name: `history/${'0'.repeat(15)}-${'f'.repeat(32)}`, bytes: 9, after: 0, through: 2 };

  test('the server switches to a newer snapshot if the last peer that might still have the segment leaves', async () => {
    const { chat } = played(roundsOf(9));
    const files = memoryStorage();
    const head = { round: 5, position: chat.position, size: 0, segments: [] };
    const file = await files.keep('snapshots', 5, snapshotChunks(head, chat.beginSnapshot()));
    const restored = jest.fn();
    const peers = { files, file, isSilent: (peer: number) => peer === 3, later: [2] };
    const repair = (restoring: Restoring) => {
      restoring.sources.backOff(3, 0, 2 * LIMITS.paxos.requestTimeoutMs);
      restoring.repair(damaged);
    };
    await logOf(peers, 20, repair, { chat, history: new History([damaged], 2), restored });
    expect(restored).toHaveBeenCalledTimes(1);
  });

  test('the segment is not declared lost before a new peer has answered', async () => {
    const isSilent = (peer: number) => peer === 4;
    const peers = { files: memoryStorage(), file: damaged, isEmpty: () => true, isSilent, later: [3, 4] };
    const repair = (restoring: Restoring) => {
      restoring.sources.backOff(3, 0, LIMITS.paxos.requestTimeoutMs);
      restoring.repair(damaged);
    };
    expect(isLost(await logOf(peers, 40, repair, { history: new History([damaged], 2) }))).toBe(false);
  });

  test('the segment is declared lost if no peer is left', async () => {
    const peers = { files: memoryStorage(), file: damaged, isSilent: () => true, later: [] };
    const history = new History([damaged], 2);
    const logs = await logOf(peers, 20, (restoring) => restoring.repair(damaged), { history });
    expect(isLost(logs)).toBe(true);
  });
});

describe('when a server in a cluster of five catches up from a snapshot, but no peer has one of its history segments,', () => {
  const missing = { name: `history/${'0'.repeat(15)}-${'f'.repeat(32)}`, bytes: 9, after: 0, through: 2 };

  /** @returns the segments of the snapshot from which the server continues */
  async function segmentsAfter(others: { readonly replacedBy?: number; readonly empty?: number | undefined }) {
    const { chat } = played(roundsOf(9));
    const files = memoryStorage();
    const head = { round: 9, position: chat.position, size: 0 };
    const file = await files.keep(
      'snapshots',
      9,
      snapshotChunks({ ...head, segments: [missing] }, chat.beginSnapshot()),
    );
    const newer = await files.keep('snapshots', 9, snapshotChunks({ ...head, segments: [] }, chat.beginSnapshot()));
    const fileOf = (peer: number) => (peer === others.replacedBy ? newer : undefined);
    const peers = { files, file, fileOf, isEmpty: (peer: number) => peer === others.empty };
    const restored = jest.fn();
    const options = { id: 1, servers: [1, 2, 3, 4, 5], limits: LIMITS } as unknown as ServerContext['options'];
    const context = { chat, restored, options, history: new History([], 0) };
    await logOf(peers, 20, (restoring) => restoring.start(2), context);
    return restored.mock.calls[0]?.[0].segments;
  }

  test.each([3, 4, 5])(
    'the server switches to the snapshot of peer %i, in which the segment has been replaced',
    async (replacedBy) => {
      expect(await segmentsAfter({ replacedBy })).toEqual([]);
    },
  );

  test.each([undefined, 4])(
    'the server continues without the segment if no peer has replaced it (peer without a snapshot: %s)',
    async (empty) => {
      expect(await segmentsAfter({ empty })).toEqual([missing]);
    },
  );
});
