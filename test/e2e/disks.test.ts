/**
 * Tests servers whose disks are full, fail, are slow or lose writes. The affected server must either stop before it acknowledges anything
 * more, or fall behind without delaying the other servers. It must catch up once its disk works again.
 */

import { execFileSync } from 'node:child_process';
import {
  closeSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  renameSync,
  rmSync,
  statSync,
  truncateSync,
  writeSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { permitBootstrap } from '../../src/store/journal/server-storage';
import { Cluster, type FaultyDisk, type ServerReport, synod } from '../support/harness/cluster';
import type { JsonClient } from '../support/harness/json-client';
import { checkTranscripts, Load } from '../support/harness/load';

jest.setTimeout(240_000);

/** A disk size that is too small for a server's data and a few seconds of posts. */
const SMALL = '6m';
const LARGE = '200m';
const DISK_FAILED = 74;
const DAMAGED = 65;

const mounted: string[] = [];
let cluster: Cluster;

async function stopCluster(): Promise<void> {
  for (const folder of mounted) umount(folder);
  await cluster?.stop();
  for (const folder of mounted.splice(0)) umount(folder);
}
afterAll(stopCluster);

/** Stops the previous cluster, and creates a new one. */
async function newCluster(): Promise<void> {
  await stopCluster();
  cluster = await Cluster.create();
}

/** Mounts a file system on the folder. @returns false if mounting is not permitted */
function mount(folder: string, options: string): boolean {
  try {
    execFileSync('mount', ['-t', 'tmpfs', '-o', options, 'tmpfs', folder], { stdio: 'ignore' });
    mounted.push(folder);
    return true;
  } catch {
    return false;
  }
}

function umount(folder: string): void {
  try {
    execFileSync('umount', ['-l', folder], { stdio: 'ignore' });
  } catch {
    // Already unmounted.
  }
}

/** Writes a file until there is no room for any more. */
function fill(file: string): void {
  const open = openSync(file, 'w');
  try {
    for (const bytes of [Buffer.alloc(65_536), Buffer.alloc(512)]) {
      try {
        for (;;) writeSync(open, bytes);
      } catch {
        // No further write of this size fits.
      }
    }
  } finally {
    closeSync(open);
  }
}

function mayMount(): boolean {
  const folder = mkdtempSync(path.join(tmpdir(), 'synod-mount-'));
  const may = mount(folder, `size=${SMALL}`);
  umount(folder);
  rmSync(folder, { recursive: true });
  return may;
}

const withMounts = mayMount() ? test : test.skip;

withMounts(
  'a server whose file system is full stops with its own status, nothing is lost, and it rejoins',
  async () => {
    await newCluster();
    const full = 3;
    const folder = path.join(cluster.folder, `server-${full}`);
    mkdirSync(folder, { recursive: true });
    expect(mount(folder, `size=${SMALL}`)).toBe(true);
    await permitBootstrap(folder);
    cluster.startAll();
    await cluster.untilServing();
    const load = await Load.start(cluster);
    fill(path.join(folder, 'filler'));
    // The journal has preallocated space. Long posts use it up within a second.
    const bulky = cluster.client('bulky');
    await bulky.joined();
    for (let number = 1; number <= 400; number += 1)
      bulky.post(`bulky-${number}`, `bulky-${number} `.padEnd(3000, 'x'));
    expect(await cluster.ended(`server ${full}`)).toBe(DISK_FAILED);
    expect(cluster.logs.get(`server ${full}`)).toMatch(/no space|ENOSPC|full/i);
    await load.acks(100);
    execFileSync('mount', ['-o', `remount,size=${LARGE}`, folder], { stdio: 'ignore' });
    cluster.startServer(full);
    await load.acks(100);
    await load.stop();
    checkTranscripts(load.clients);
    await bulky.allAcked();
    await cluster.untilEqual();
    await verified(cluster);
  },
);

/** Stops the servers, and verifies their data folders. */
async function verified(running: Cluster): Promise<void> {
  await Promise.all(running.serverIds.map((id) => running.signal(`server ${id}`, 'SIGTERM')));
  const { stdout, status } = await synod(['verify', '--config', running.config]);
  expect(stdout).toMatch(/^servers 1, 2 and 3 are intact and agree up to round \d+$/m);
  expect(status).toBe(0);
}

const FAILURES = [
  ['a sync fails', 'EIO'],
  ['there is no space', 'ENOSPC'],
] as const;

/** Far longer than a post takes on a busy machine, so that many posts fit into one sync there too. */
const SLOW_SYNC_MS = 2000;

describe('disk faults in one cluster', () => {
  let disks: readonly FaultyDisk[];
  let load: Load;
  beforeAll(async () => {
    await newCluster();
    disks = cluster.serverIds.map((id) => cluster.faultyDisk(id));
    cluster.startAll();
    await cluster.untilServing();
    load = await Load.start(cluster);
  });

  test('a server whose data folder disappears while it runs exits with status 74, and catches up after a restart', async () => {
    await load.stop();
    const folder = path.join(cluster.folder, 'server-2');
    renameSync(folder, `${folder}-moved`);
    expect(await cluster.ended('server 2')).toBe(DISK_FAILED);
    cluster.startServer(2);
    await cluster.until(({ servers }) => servers.every(isIn), 'its return');
    await cluster.untilEqual();
  });

  test.each(FAILURES)('a server exits with status 74 when %s, and catches up after a restart', async (_, code) => {
    load.resume();
    const { leader } = await cluster.untilServing();
    // First the leader's disk fails, then a follower's.
    for (const id of [leader, (leader % 3) + 1]) {
      const disk = disks[id - 1] as FaultyDisk;
      disk.does(`fail ${code}`);
      expect(await cluster.ended(`server ${id}`)).toBe(DISK_FAILED);
      const said = `a write failed (${code}); free space or replace the disk, then start again`;
      expect(cluster.logs.get(`server ${id}`)).toContain(said);
      await load.acks(100);
      disk.does('well');
      cluster.startServer(id);
      await cluster.until(({ servers }) => servers.every(isIn), 'its return');
      await load.acks(100);
    }
    await load.stop();
    checkTranscripts(load.clients);
    await cluster.untilEqual();
  });

  test.each(['leader', 'follower'])('commits do not wait for the slow disk of a %s', async (whose) => {
    await load.stop();
    await Promise.all(load.clients.map((poster) => poster.kill()));
    const { leader } = await cluster.untilServing();
    const disk = disks[(whose === 'leader' ? leader : (leader % 3) + 1) - 1] as FaultyDisk;
    const client = cluster.client(whose);
    await client.joined();
    disk.does(`slow ${SLOW_SYNC_MS}`);
    const before = disk.syncs;
    // Post 200 messages one at a time. If the cluster waited for the slow disk, that disk would sync once for each post.
    for (let number = 1; number <= 200; number += 1) {
      client.post(`${whose}-${number}`, `${whose}-${number}`);
      await client.allAcked();
    }
    expect(disk.syncs - before).toBeLessThan(100);
    disk.does('well');
    await client.sees(client.posted);
    checkTranscripts([client]);
    await client.kill();
    await cluster.untilEqual();
  });

  test('after all faults, the data folders are intact and agree', () => verified(cluster));
});

function isIn({ state }: ServerReport): boolean {
  return state === 'leader' || state === 'follower';
}

/** The kinds of journal damage: a description, what the server logs, and a function that causes it. */
const DAMAGES: readonly (readonly [string, string, (file: string) => void])[] = [
  ['has a torn last write', 'moved it to', (file) => truncateSync(file, endOf(file) - 5)],
  ['has a flipped bit in an old write', 'written it anew', (file) => flip(file, 30)],
  ['is gone', 'moved it to', (file) => rmSync(file)],
];

function newestJournal(folder: string): string {
  const journal = path.join(folder, 'journal');
  return path.join(journal, readdirSync(journal).sort().at(-1) ?? 'none');
}

/** The offset at which the last write ends. The file continues with preallocated zeros. */
function endOf(file: string): number {
  const bytes = readFileSync(file);
  return bytes.findLastIndex((byte) => byte !== 0) + 1;
}

/** Changes the file in place, because a process may have it open. */
function flip(file: string, at: number): void {
  const open = openSync(file, 'r+');
  const byte = Buffer.alloc(1);
  readSync(open, byte, 0, 1, at);
  byte.writeUInt8(byte.readUInt8(0) ^ 16, 0);
  writeSync(open, byte, 0, 1, at);
  closeSync(open);
}

describe('a server whose journal', () => {
  let load: Load;
  beforeAll(async () => {
    await newCluster();
    cluster.startAll();
    await cluster.untilServing();
    load = await Load.start(cluster);
  });

  /**
   * Stops a follower cleanly, so that its last write is complete. Damage to an unfinished write would look like a crash, not like damage.
   */
  async function stopFollower(): Promise<{ id: number; folder: string }> {
    const id = (await cluster.untilServing()).leader === 3 ? 2 : 3;
    await cluster.signal(`server ${id}`, 'SIGTERM');
    cluster.logs.delete(`server ${id}`);
    return { id, folder: cluster.dataDir(id) };
  }

  test.each(DAMAGES)('%s recovers from its peers, and logs "%s"', async (_, logged, damage) => {
    load.resume();
    await load.acks(200);
    const { id, folder } = await stopFollower();
    rmSync(`${folder}/damaged`, { recursive: true, force: true });
    damage(newestJournal(folder));
    await load.acks(100);
    cluster.startServer(id);
    await load.acks(100);
    await load.stop();
    checkTranscripts(load.clients);
    await cluster.untilEqual();
    // The scrubber mends the journal in the background.
    await cluster.untilLogged(`server ${id}`, new RegExp(logged));
    expect(existsSync(`${folder}/damaged/owner.json`)).toBe(logged === 'moved it to');
  });

  test('is missing exits without touching its folder if no peers are running', async () => {
    const { id, folder } = await stopFollower();
    const others = cluster.serverIds.filter((each) => each !== id);
    await Promise.all(others.map((each) => cluster.signal(`server ${each}`, 'SIGKILL')));
    const setAside = () => readdirSync(folder).filter((name) => name.startsWith('damaged'));
    const before = setAside();
    rmSync(newestJournal(folder));
    cluster.startServer(id);
    expect(await cluster.ended(`server ${id}`)).toBe(DAMAGED);
    expect(cluster.logs.get(`server ${id}`)).toMatch(
      /can repair itself once 2 other servers are up and voting; now 0 are/,
    );
    expect(setAside()).toEqual(before);
  });
});

test('a server whose history is damaged gets those files again, while its clients read on', async () => {
  const messages = 4000;
  const text = 'x'.repeat(3000);
  await newCluster();
  // Take snapshots more often, so that the history consists of several segment files.
  cluster.configure((config) => {
    config.limits.snapshotBytes = 1_048_576;
  });
  cluster.startAll();
  await cluster.untilServing();
  const client = cluster.client('alice');
  await client.joined();
  for (let number = 1; number <= messages; number += 1) client.post(`alice-${number}`, `alice-${number} ${text}`);
  await client.allAcked();
  await client.kill();
  const damaged = 2;
  const history = path.join(cluster.folder, `server-${damaged}`, 'history');
  // Excludes the segments that are still being written.
  const names = () => readdirSync(history).filter((name) => /^\d/.test(name));
  await cluster.until(() => names().length >= 11, 'a segment for each megabyte');
  const segments = names().map((name) => path.join(history, name));
  for (const [at, segment] of segments.entries()) {
    if (at % 3 === 0) rmSync(segment);
    else flip(segment, statSync(segment).size >> 1);
  }
  // Connect one client to each server, and let each page back to the first message, so that the damaged segment is read.
  const readers = cluster.serverIds.map((id) => cluster.client(`reader-${id}`));
  await Promise.all(readers.map((reader) => reader.joined()));
  await Promise.all(readers.map((reader) => readBack(reader, messages)));
  expect(cluster.logs.get(`server ${damaged}`)).toContain('is damaged or missing: fetching it from another server');
  await cluster.untilEqual();
  await verified(cluster);
});

async function readBack(reader: JsonClient, messages: number): Promise<void> {
  for (let before = messages + 1; before > 1;) {
    const id = `before-${before}`;
    reader.write(JSON.stringify({ type: 'history', id, room: 'lobby', before, limit: 200 }));
    const page = await reader.until((event) => event.id === id, id);
    const found = page.messages as readonly { readonly type: string; readonly text: string }[];
    const said = found.filter(({ type }) => type === 'message').map((message) => message.text.split(' ')[0]);
    expect(said.length).toBeGreaterThan(0);
    expect(said).toEqual(said.map((_, at) => `alice-${before - said.length + at}`));
    before -= said.length;
  }
}
