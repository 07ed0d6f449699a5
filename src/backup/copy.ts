/**
 * Makes a backup of a running cluster, from one of its servers:
 *
 *   1. gets its latest snapshot
 *   2. puts a mark into the log, and gets all rounds from the snapshot to the mark at least
 *   3. applies them, and compares the result with the server's digest
 *   4. gets the volumes that the backup lacks, and erases from them what was deleted
 *
 * A post is acknowledged only when its round and all before are chosen, so the mark gets a later round. That is why the backup
 * has all that was acknowledged before it began, even if the server that it asks is behind or a deposed leader.
 */

import { NO_SESSION } from '../chat/ids';
import { isBorn } from '../chat/log-id';
import { ChatMachine } from '../chat/machine';
import { EXIT, ExitError } from '../lib/exit';
import { hexOf } from '../lib/format';
import { freshRandom, type Machine } from '../lib/machine';
import { randomInt } from '../lib/prng';
import type { Requester } from '../protocol/transport/transport';
import { decodeBatch, encodeEntry } from '../protocol/wire/batch';
import { createPeerCodec, type PeerCodec, type PeerEnvelope, type ServerStatus } from '../protocol/wire/peer';
import { MAX_REQUEST_ID } from '../server/perform';
import { BACKUP } from '../server/reports/backup-requests';
import { historyOf, type Snapshot } from '../store/data-folder/snapshot-file';
import { openStored } from '../store/data-folder/stored';
import type { KeptFile } from '../store/journal/storage';
import type { Backup } from './folder';

const ANSWER_MS = 3000;
/** How often a question is asked while the server answers with nothing (server/peers/peer-requests.ts). */
const MOST_REPEATS = 10;
/** How often each server is tried, and the pause in between, in which they can elect a leader. */
const PASSES = 4;
const PASS_PAUSE_MS = 1000;
/** How long the mark may take to get into the log, and how often to look for it. */
const MARK_MS = 5000;
const POLL_MS = 20;

export interface CopyOptions {
  readonly cluster: string;
  /** By id. */
  readonly servers: ReadonlyMap<number, Pick<Requester, 'sendRequest'>>;
  readonly machine: Machine;
  /** Puts no mark into the log, and copies what the server that is farthest knows to be committed. */
  readonly withoutMajority: boolean;
}

export interface Copied {
  readonly snapshot: Snapshot;
  readonly server: number;
  /** Of files and rounds. */
  readonly fetchedBytes: number;
}

/** @throws ExitError, StorageError; then the earlier backup still counts */
export async function copyCluster(backup: Backup, options: CopyOptions): Promise<Copied> {
  const copy = new Copy(backup, options);
  const problems = new Map<number, string>();
  const unlessFailed = <Result>(id: number, work: Promise<Result>) =>
    work.catch((error) => {
      if (!(error instanceof SourceError)) throw error;
      problems.set(id, `server ${id} ${error.message}`);
      return undefined;
    });
  for (let pass = 0; pass < PASSES; pass += 1) {
    if (pass > 0) await pause(options.machine, PASS_PAUSE_MS);
    const sources = new Map([...options.servers].map(([id, to]) => [id, new Source(id, to, options)]));
    const answers = await Promise.all([...sources].map(([id, source]) => unlessFailed(id, source.status())));
    const statuses = answers.filter((status) => status !== undefined);
    if (statuses.length === 0) break;
    if (options.withoutMajority) refuseTwoLogs(statuses);
    for (const status of inOrderOfUse(statuses, options)) {
      const copied = await unlessFailed(status.id, copy.from(sources.get(status.id) as Source, status));
      if (copied) return copied;
    }
  }
  const advice =
    'see synod status. Use --without-majority if a majority is gone for good, or --id N to copy a stopped server';
  throw new ExitError(EXIT.unreachable, `no backup was made: ${[...problems.values()].sort().join(', ')}; ${advice}`);
}

/** Without a majority nothing says which log is the cluster's. The one with more rounds may be left over from an earlier one. */
function refuseTwoLogs(statuses: readonly ServerStatus[]): void {
  const born = statuses.filter(({ birth }) => isBorn(birth));
  if (born.every(({ birth, differs }) => birth === born[0]?.birth && !born.some(({ id }) => differs.includes(id))))
    return;
  const logs = born.map(({ id, birth, applied }) => `server ${id} has ${applied} rounds of ${birth}`).join(', ');
  const advice = 'stop those that you do not want, and run this again';
  throw new ExitError(EXIT.data, `no backup was made, as the servers have different logs: ${logs}; ${advice}`);
}

/** The leader comes last: forwarded posts would wait behind the backup's questions. */
function inOrderOfUse(statuses: readonly ServerStatus[], { withoutMajority }: CopyOptions): readonly ServerStatus[] {
  const leads = ({ state }: ServerStatus) => Number(state === 'leader' && !withoutMajority);
  return statuses.toSorted((a, b) => leads(a) - leads(b) || b.applied - a.applied);
}

/** This server is of no use now. The message completes `server 2 …`. */
class SourceError extends Error {}

class Copy {
  private fetchedBytes = 0;
  /** Files that were found whole, so that another attempt need not read them. */
  private readonly whole = new Set<string>();

  constructor(
    private readonly backup: Backup,
    private readonly options: CopyOptions,
  ) {}

  async from(source: Source, { birth, leader }: ServerStatus): Promise<Copied> {
    const { withoutMajority } = this.options;
    if (!isBorn(birth)) throw new SourceError('has no log yet');
    if (leader === 0 && !withoutMajority) throw new SourceError('has no leader');
    const start = await this.latestSnapshot(source);
    const { chat = new ChatMachine(), volumes = [], round: first = 0 } = start ?? {};
    // Rounds come before volumes, because a busy server soon cuts them off.
    const values = withoutMajority ? [] : await this.valuesToMark(source, first);
    const { applied, digest } = await source.status();
    if (applied < first + values.length) throw new SourceError('was restarted');
    while (first + values.length < applied) {
      const page = await this.valuesFrom(source, first + values.length);
      if (page.length === 0) throw new SourceError('was restarted');
      values.push(...page);
    }
    const history = historyOf(start);
    for (const [at, value] of values.slice(0, applied - first).entries()) {
      const batch = decodeBatch(value);
      // Servers skip these as well: a round without a value, above all.
      if (!('bad' in batch)) history.onApplied(chat.apply(first + at, batch));
    }
    // Until an upgrade from 0.2.0 is complete, digests depend on when each server was upgraded.
    if (!chat.isLegacy && chat.digest() !== digest) {
      throw new SourceError('has another state than its log gives in this version');
    }
    await this.backup.protect(chat, applied);
    for (const volume of volumes) await this.fetch(source, volume);
    const snapshot = await this.backup.commit(chat, history, applied);
    return { snapshot, server: source.id, fetchedBytes: this.fetchedBytes };
  }

  private async latestSnapshot(source: Source): Promise<Snapshot | undefined> {
    const { file } = await source.sendRequest({ type: 'FindSnapshot' }, 'LatestSnapshot');
    if (!file) return undefined;
    await this.fetch(source, file);
    const snapshot = await openStored(this.backup.files, file);
    if ('bad' in snapshot) throw new SourceError(`has a snapshot that this version cannot read (${snapshot.bad})`);
    return snapshot;
  }

  private async valuesToMark(source: Source, first: number): Promise<Buffer[]> {
    const { machine } = this.options;
    // There is no such session, so the entry changes nothing.
    const attachment = `backup ${hexOf(machine.randomBytes(16))}`;
    const mark = encodeEntry({ type: 'detach', session: NO_SESSION, attachment });
    await source.sendRequest({ type: 'Forward', serial: 0, commands: [mark] }, 'Taken');
    const dueMs = machine.clock.monotonicMs() + MARK_MS;
    const values: Buffer[] = [];
    /** The mark is lost if no round below this one has it. On a slow link, reading them takes longer than MARK_MS. */
    let end: number | undefined;
    while (end === undefined || first + values.length < end) {
      const page = await this.valuesFrom(source, first + values.length);
      values.push(...page);
      if (page.some((value) => value.includes(mark))) return values;
      if (page.length === 0 && end !== undefined) break;
      if (machine.clock.monotonicMs() >= dueMs) end ??= (await source.status()).applied;
      await pause(machine, page.length === 0 ? POLL_MS : 0);
    }
    throw new SourceError('gets nothing committed');
  }

  private async valuesFrom(source: Source, from: number): Promise<readonly Buffer[]> {
    const { values, first } = await source.sendRequest({ type: 'RequestValue', from }, 'Values');
    if (from < first) throw new SourceError('cuts off its log faster than it can be read');
    for (const { value } of values) this.fetchedBytes += value.length;
    return values.map(({ value }) => Buffer.from(value));
  }

  /** Gets a file unless it is here with the right hash. The server says how long to wait between two pieces. */
  private async fetch(source: Source, file: KeptFile): Promise<void> {
    const { files } = this.backup;
    const { name } = file;
    if (!this.whole.has(name) && !(await files.complete(file))) {
      for (let offset = 0; offset < file.bytes; ) {
        const { bytes, waitMs } = await source.sendRequest({ type: 'FetchPiece', name, offset }, 'FilePiece');
        if (bytes.length === 0 && waitMs === 0) throw new SourceError(`does not have ${name}`);
        if (bytes.length > 0) await files.receive(name, offset, bytes);
        offset += bytes.length;
        this.fetchedBytes += bytes.length;
        await pause(this.options.machine, waitMs);
      }
      if (!(await files.complete(file))) throw new SourceError(`has a damaged ${name}`);
    }
    this.whole.add(name);
  }
}

type Message = PeerEnvelope['message'];

/** A server that is asked. */
class Source {
  private readonly codec: PeerCodec;
  /** Begins at random, because all backups ask under the same id. */
  private requestId: number;
  private birth: string | undefined;

  constructor(
    readonly id: number,
    private readonly requester: Pick<Requester, 'sendRequest'>,
    { cluster, machine }: CopyOptions,
  ) {
    this.codec = createPeerCodec(cluster);
    this.requestId = randomInt(freshRandom(machine), 0, MAX_REQUEST_ID);
  }

  async status(): Promise<ServerStatus> {
    return (await this.sendRequest({ type: 'StatusRequest' }, 'StatusReply')).status;
  }

  async sendRequest<Type extends Message['type']>(message: Message, type: Type): Promise<Extract<Message, { type: Type }>> {
    this.requestId += 1;
    const payload = this.codec.encodePeer({ from: BACKUP, birth: '', requestId: this.requestId, wallMs: 0, message });
    for (let repeats = 0; repeats < MOST_REPEATS; repeats += 1) {
      const bytes = await this.requester.sendRequest(payload, ANSWER_MS);
      if (!bytes) throw new SourceError('does not answer');
      if (bytes.length === 0) continue;
      const answer = this.codec.decodePeer(bytes);
      if ('bad' in answer || answer.from !== this.id || answer.message.type !== type) {
        throw new SourceError('gives a wrong answer');
      }
      this.birth ??= answer.birth;
      if (answer.birth !== this.birth) throw new SourceError('was restarted');
      return answer.message as Extract<Message, { type: Type }>;
    }
    throw new SourceError('runs a version without backups, or its disk is stuck');
  }
}

function pause({ timers }: Machine, ms: number): Promise<void> {
  return new Promise((resolve) => timers.after(ms, resolve));
}
