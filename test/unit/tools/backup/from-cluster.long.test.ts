/** Tests backups from real servers that run in this process. The tests can tamper with the requests and with the servers' answers. */

import { cpSync, readdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { Client } from '../../../../src/client/session/client';
import { EXIT } from '../../../../src/lib/exit';
import { freshRandom, type Machine, systemClock, systemTimers, thisMachine } from '../../../../src/lib/machine';
import { createPeerCodec, type PeerEnvelope } from '../../../../src/protocol/wire/peer';
import { History } from '../../../../src/store/history/history';
import { withBackup } from '../../../../src/tools/backup/folder';
import { copyCluster } from '../../../../src/tools/backup/from-cluster';
import { say, World } from '../../chat/world';
import { createTestTransport } from '../../protocol/transport/limits';
import { LocalCluster } from '../../server/local-cluster';
import { backupOf, damage, load, messagesIn, mixturesOf, newFolder } from './folders';
import { requestOutsideElections } from './requester';

type Message = PeerEnvelope['message'];
/** Intercepts a request from the backup to a server. Returns the answer, or undefined to drop it. */
type Meddle = (requested: Message, pass: () => Promise<Message>, server: number) => Promise<Message | undefined>;

const codec = createPeerCodec('test');
const transport = createTestTransport();
const hurried: Machine = {
  ...thisMachine,
  timers: { ...systemTimers, after: (ms, act) => systemTimers.after(ms / 50, act) },
};
const posted: string[] = [];
let cluster: LocalCluster;
let client: Client;

beforeAll(async () => {
  const noLoss = () => ({ random: freshRandom(), loss: 0, reorder: 0, late: 0 });
  cluster = await LocalCluster.start(3, noLoss, undefined, { snapshotBytes: 65_536 });
  client = cluster.client('alice', () => {});
  client.post({ type: 'join', room: 'lobby' });
  // The second batch is one large log round. It lands in an almost full history segment, which thus grows to twice the usual size.
  await post(20);
  await post(60);
});
afterAll(() => Promise.all([cluster.stop(), transport.close()]));

/** Posts messages. About twenty of them fill a history segment. */
async function post(count: number): Promise<void> {
  for (let left = count; left > 0; left -= 1) {
    posted.push(`${posted.length} ${'x'.repeat(3000)}`);
    client.post(say('lobby', posted.at(-1) as string));
  }
  await cluster.until('all is acknowledged', () => client.state.unconfirmed === 0);
}

function copy(folder: string, meddle: Meddle = (_, pass) => pass(), withoutMajority = false, machine = hurried) {
  const servers = new Map(
    cluster.config.servers.map(({ id, rep }) => {
      const requester = transport.connectRequester(rep);
      let last: PeerEnvelope;
      const sendRequest = async (payload: Uint8Array) => {
        const pass = async (repeats = 10): Promise<Message> => {
          const bytes = await requestOutsideElections(requester, payload);
          if (bytes?.length === 0 && repeats > 0) return pass(repeats - 1);
          if (!bytes?.length) throw new Error(`server ${id} does not answer`);
          last = codec.decodePeer(bytes) as PeerEnvelope;
          return last.message;
        };
        const message = await meddle((codec.decodePeer(payload) as PeerEnvelope).message, pass, id);
        return message && codec.encodePeer({ ...last, message });
      };
      return [id, { sendRequest }];
    }),
  );
  return withBackup(folder, 'write', (into) =>
    copyCluster(into, { cluster: 'test', servers, machine, withoutMajority }, async () => false),
  );
}

const textsIn = async (folder: string) => (await messagesIn(folder)).map(({ text }) => text);

test('an incremental backup fetches only new or damaged history segments, and deletes unneeded files after a day', async () => {
  const folder = newFolder();
  // The servers' first snapshot may have a single small history segment, which they later replace. Back up until there are two segments,
  // so that the test works with segments that no longer change.
  let earlier = await copy(folder);
  while (earlier.snapshot.segments.length < 2) earlier = await copy(folder);
  const [first, ...others] = earlier.snapshot.segments.map(({ name }) => name);
  expect(await textsIn(folder)).toEqual(posted);
  damage(folder, first);
  await post(40);
  const requested: string[] = [];
  const { snapshot } = await copy(folder, (message, pass) => {
    if (message.type === 'FetchChunk') requested.push(message.name);
    return pass();
  });
  expect([first, ...others].filter((name) => requested.includes(name as string))).toEqual([first]);
  expect(await textsIn(folder)).toEqual(posted);
  const now = jest.spyOn(systemClock, 'wallMs').mockReturnValue(Date.now() + 26 * 3_600_000);
  const { chat, segments, round, position } = snapshot;
  await withBackup(folder, 'write', (backup) => backup.commit(chat, new History(segments, position), round));
  now.mockRestore();
  expect(readdirSync(path.join(folder, 'history'))).toHaveLength(snapshot.segments.length);
  expect(readdirSync(path.join(folder, 'snapshots'))).toHaveLength(1);
});

test('a copy of a full backup is readable even if a backup run happened while its entries were being copied', async () => {
  const folder = newFolder();
  const before = newFolder();
  await copy(folder);
  cpSync(folder, before, { recursive: true });
  const earlier = [...posted];
  await post(40);
  await copy(folder);
  for (const mixed of mixturesOf(before, folder)) expect([earlier, posted]).toContainEqual(await textsIn(mixed));
});

test('a backup that is interrupted at any point leaves the previous one intact', async () => {
  const folder = newFolder();
  await copy(folder);
  const earlier = [...posted];
  await post(40);
  for (let allowed = 3; ; allowed = Math.ceil(1.3 * allowed)) {
    let left = allowed;
    const end = await copy(folder, (_, pass) => (left-- > 0 ? pass() : Promise.reject('killed'))).catch(String);
    if (end !== 'killed') break;
    expect(await textsIn(folder)).toEqual(earlier);
  }
  expect(await textsIn(folder)).toEqual(posted);
});

test.each<[string, (answer: Message) => Message | undefined]>([
  ['dies', (answer) => (answer.type === 'Values' ? undefined : answer)],
  ['has truncated its log', (answer) => (answer.type === 'Values' ? { ...answer, values: [], first: 1e9 } : answer)],
  ['lacks a file', (answer) => (answer.type === 'FileChunk' ? { ...answer, bytes: Buffer.of(), waitMs: 0 } : answer)],
  ['has a damaged file', (answer) => ('bytes' in answer ? { ...answer, bytes: answer.bytes.toReversed() } : answer)],
  [
    'has a diverged state',
    (answer) => ('status' in answer ? { ...answer, status: { ...answer.status, digest: '' } } : answer),
  ],
])('if a server %s, the backup is taken from another server', async (_, change) => {
  const folder = newFolder();
  let faulty = 0;
  const { server } = await copy(folder, async ({ type }, pass, id) => {
    if (type === 'FindSnapshot') faulty ||= id;
    return id === faulty ? change(await pass()) : pass();
  });
  expect(server).not.toBe(faulty);
  expect(await textsIn(folder)).toEqual(posted);
});

test('a backup from servers that cannot commit needs --without-majority, as they may be behind', async () => {
  const folder = newFolder();
  const cutOff: Meddle = async ({ type }, pass) => (type === 'Forward' ? { type: 'Taken', serial: 0 } : pass());
  const machine = { ...hurried, clock: { ...systemClock, monotonicMs: () => 1000 * performance.now() } };
  await expect(copy(folder, cutOff, false, machine)).rejects.toThrow('cannot commit anything');
  await expect(load(folder)).rejects.toThrow('holds no complete backup');
  await copy(folder, cutOff, true);
  expect(await textsIn(folder)).toEqual(posted);
});

test("a backup overwrites neither another cluster's backup, a newer backup, nor unrelated files", async () => {
  await expect(copy(await backupOf(World.withTwo()))).rejects.toThrow('belongs to another cluster');
  const ahead = new World();
  ahead.state.logId = (await copy(newFolder())).snapshot.chat.logId;
  ahead.round = 1e9;
  await expect(copy(await backupOf(ahead))).rejects.toThrow('is ahead of the cluster');
  const folder = newFolder();
  writeFileSync(path.join(folder, 'owner.json'), '');
  await expect(copy(folder)).rejects.toThrow('is not a backup');
  expect(readdirSync(folder)).toEqual(['owner.json']);
});

test('a backup is not changed while another process reads it', async () => {
  const folder = await backupOf(new World());
  await withBackup(folder, 'read', async () => {
    await load(folder);
    await expect(copy(folder)).rejects.toMatchObject({ status: EXIT.locked });
  });
});
