/**
 * Makes a backup of a running cluster, from one of its servers:
 *
 *   1. fetches the server's latest snapshot
 *   2. commits a no-op marker to the log, and fetches all rounds from the snapshot to at least the marker
 *   3. applies these rounds, and compares the result with the server's digest
 *   4. fetches the segments that the backup lacks, and erases deleted data from them
 *
 * A post is acknowledged only when its round and all earlier ones are chosen, so the marker gets a later round. The backup thus
 * has everything acknowledged before it began, even if the source server is behind or is a deposed leader.
 */

import { ChatMachine } from '../../chat/machine';
import { NO_SESSION } from '../../chat/values/ids';
import { hasLogId } from '../../chat/values/log-id';
import { EXIT, ExitError } from '../../lib/exit';
import { hexOf } from '../../lib/format';
import { freshRandom, type Machine, pause } from '../../lib/machine';
import { randomInt } from '../../lib/prng';
import type { Requester } from '../../protocol/transport/transport';
import { decodeBatch, encodeEntry } from '../../protocol/wire/batch';
import { createPeerCodec, type PeerCodec, type PeerEnvelope, type ServerStatus } from '../../protocol/wire/peer';
import { MAX_REQUEST_ID } from '../../server/peers/peer-requests';
import { BACKUP } from '../../server/reports/backup-requests';
import { openStored } from '../../store/data-folder/load';
import { historyOf, partsOf, type Snapshot } from '../../store/data-folder/snapshot-file';
import { completeFile } from '../../store/history/copying';
import { finish } from '../../store/journal/file-tasks';
import type { KeptFile } from '../../store/journal/storage';
import type { Backup } from './folder';

const ANSWER_MS = 3000;
/** Max attempts for one request. A server that has no answer ready sends an empty response, which asks for a retry. */
const MAX_REPEATS = 10;
/** How many times each server is tried as the source before the backup fails. */
const PASSES = 4;
/** The pause after all servers have failed as the backup's source, which gives them time to elect a leader. */
const PASS_PAUSE_MS = 1000;
/** How long to wait for the commit of the no-op log entry that marks how far the backup must read. */
const MARK_MS = 5000;
/** How often the log is polled for the no-op entry that marks how far the backup must read. */
const POLL_MS = 20;

export interface CopyOptions {
  readonly cluster: string;
  /** The connections to the servers, by server ID. */
  readonly servers: ReadonlyMap<number, Pick<Requester, 'sendRequest'>>;
  readonly machine: Machine;
  /** If true, no marker is written, and the backup copies the committed rounds of the most advanced server. */
  readonly withoutMajority: boolean;
}

export interface Copied {
  readonly snapshot: Snapshot;
  readonly server: number;
  /** The total size of the fetched files and rounds. */
  readonly fetchedBytes: number;
  /** What the backup lacks because no server has a good copy, in words; undefined if it lacks nothing. */
  readonly lost: string | undefined;
}

/** Backs up a running cluster. @throws ExitError, StorageError; the previous backup then remains valid */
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
      const copied = await unlessFailed(status.id, copy.from(sources.get(status.id) as Source, status, statuses));
      if (copied) return copied;
    }
  }
  const advice =
    'see synod status. Use --without-majority if a majority is gone for good, or --id N to copy a stopped server';
  throw new ExitError(EXIT.unreachable, `no backup was made: ${[...problems.values()].sort().join(', ')}; ${advice}`);
}

/** Fails if the servers have different log IDs. Only a majority could tell which log is current: the longer may be obsolete. */
function refuseTwoLogs(statuses: readonly ServerStatus[]): void {
  const withLogId = statuses.filter(({ logId }) => hasLogId(logId));
  const agrees = ({ logId, differs }: ServerStatus) =>
    logId === withLogId[0]?.logId && !withLogId.some(({ id }) => differs.includes(id));
  if (withLogId.every(agrees)) return;
  const logs = withLogId.map(({ id, logId, applied }) => `server ${id} has ${applied} rounds of ${logId}`).join(', ');
  const advice = 'stop the servers whose log you do not want, and run this again';
  throw new ExitError(EXIT.data, `no backup was made, as the servers have different logs: ${logs}; ${advice}`);
}

/** Orders the servers to try. The leader is last, because forwarded posts would queue behind the backup's requests. */
function inOrderOfUse(statuses: readonly ServerStatus[], { withoutMajority }: CopyOptions): readonly ServerStatus[] {
  const leads = ({ state }: ServerStatus) => Number(state === 'leader' && !withoutMajority);
  return statuses.toSorted((a, b) => leads(a) - leads(b) || b.applied - a.applied);
}

/** A server cannot be backed up from right now. The message has no subject, as it is printed after a prefix like `server 2`. */
class SourceError extends Error {}

class Copy {
  private fetchedBytes = 0;
  /** The files already verified, so that a retry need not read them again. */
  private readonly verified = new Set<string>();
  /** Each server and segment that it has failed to supply. A segment is given up when all have, and one is asked again. */
  private readonly failed = new Set<string>();

  constructor(
    private readonly backup: Backup,
    private readonly options: CopyOptions,
  ) {}

  async from(source: Source, { logId, leader }: ServerStatus, answering: readonly ServerStatus[]): Promise<Copied> {
    const { withoutMajority } = this.options;
    if (!hasLogId(logId)) throw new SourceError('has no chat data to back up yet');
    if (leader === 0 && !withoutMajority) throw new SourceError('is not connected to a cluster leader');
    const start = await this.latestSnapshot(source);
    const { chat = new ChatMachine(), segments = [], round: first = 0 } = start ?? {};
    // Fetch the rounds before the segments, because a busy server soon truncates its log.
    const values = withoutMajority ? [] : await this.valuesToMark(source, first);
    const { applied, digest } = await source.status();
    if (applied < first + values.length) throw new SourceError('was restarted during the backup');
    while (first + values.length < applied) {
      const page = await this.valuesFrom(source, first + values.length);
      if (page.length === 0) throw new SourceError('was restarted during the backup');
      values.push(...page);
    }
    const history = historyOf(start);
    for (const [at, value] of values.slice(0, applied - first).entries()) {
      const batch = decodeBatch(value);
      // Skip undecodable values, as servers do. Most are rounds with an empty value.
      if (!('bad' in batch)) history.onApplied(chat.apply(first + at, batch));
    }
    if (chat.digest() !== digest) {
      throw new SourceError('has a state that differs from what this version computes from its log');
    }
    await this.backup.protect(chat, applied);
    const lacking: string[] = [];
    for (const segment of segments) if (!(await this.fetchIfIntact(source, segment))) lacking.push(segment.name);
    const mayBeElsewhere = lacking.some((name) => answering.some(({ id }) => !this.failed.has(`${id} ${name}`)));
    for (const name of lacking) this.failed.add(`${source.id} ${name}`);
    if (mayBeElsewhere) throw new SourceError(`has no good copy of the file ${lacking[0]}`);
    const lost = lacking.length > 0 ? await this.backup.giveUpDamaged(chat, history) : undefined;
    const snapshot = await this.backup.commit(chat, history, applied);
    return { snapshot, server: source.id, fetchedBytes: this.fetchedBytes, lost };
  }

  private async latestSnapshot(source: Source): Promise<Snapshot | undefined> {
    const { file } = await source.sendRequest({ type: 'FindSnapshot' }, 'LatestSnapshot');
    if (!file) return undefined;
    await this.fetch(source, file);
    for (const part of await finish(partsOf(file), this.backup.files)) await this.fetch(source, part);
    const snapshot = await openStored(this.backup.files, file);
    if ('bad' in snapshot) throw new SourceError(`has a snapshot that this version cannot read (${snapshot.bad})`);
    return snapshot;
  }

  private async valuesToMark(source: Source, first: number): Promise<Buffer[]> {
    const { machine } = this.options;
    // Build a unique no-op entry that marks the current end of the log. It names a nonexistent session, so it changes nothing.
    const assignment = `backup ${hexOf(machine.randomBytes(16))}`;
    const mark = encodeEntry({ type: 'unassign', session: NO_SESSION, assignment });
    await source.sendRequest({ type: 'Forward', serial: 0, commands: [mark] }, 'Taken');
    const dueMs = machine.clock.monotonicMs() + MARK_MS;
    const values: Buffer[] = [];
    /** The round at which to give up looking for `mark`. Set at the timeout, so that rounds committed by then are still read. */
    let end: number | undefined;
    while (end === undefined || first + values.length < end) {
      const page = await this.valuesFrom(source, first + values.length);
      values.push(...page);
      if (page.some((value) => value.includes(mark))) return values;
      if (page.length === 0 && end !== undefined) break;
      if (machine.clock.monotonicMs() >= dueMs) end ??= (await source.status()).applied;
      await pause(machine, page.length === 0 ? POLL_MS : 0);
    }
    throw new SourceError('cannot commit anything to the replicated log');
  }

  private async valuesFrom(source: Source, from: number): Promise<readonly Buffer[]> {
    const { values, first } = await source.sendRequest({ type: 'RequestValue', from }, 'Values');
    if (from < first) throw new SourceError('truncates its log faster than the backup can read it');
    for (const { value } of values) this.fetchedBytes += value.length;
    return values.map(({ value }) => Buffer.from(value));
  }

  private async fetch(source: Source, file: KeptFile): Promise<void> {
    if (!(await this.fetchIfIntact(source, file))) throw new SourceError(`has no good copy of the file ${file.name}`);
  }

  /** Fetches a file unless an intact copy is already here. The server sets the delay between chunks. @returns whether it is whole */
  private async fetchIfIntact(source: Source, file: KeptFile): Promise<boolean> {
    const { files } = this.backup;
    const { name } = file;
    if (!this.verified.has(name) && !(await files.complete(file))) {
      for (let offset = 0; offset < file.bytes; ) {
        const { bytes, waitMs } = await source.sendRequest({ type: 'FetchChunk', name, offset }, 'FileChunk');
        if (bytes.length === 0 && waitMs === 0) return false;
        if (bytes.length > 0) await files.receive(name, offset, bytes);
        offset += bytes.length;
        this.fetchedBytes += bytes.length;
        await pause(this.options.machine, waitMs);
      }
      if (!(await finish(completeFile(file), files))) return false;
    }
    this.verified.add(name);
    return true;
  }
}

type Message = PeerEnvelope['message'];

/** A client for the server that the backup is copied from. */
class Source {
  private readonly codec: PeerCodec;
  /** The request number. It starts at a random value, because all backups use the same sender ID. */
  private requestId: number;
  private logId: string | undefined;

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

  async sendRequest<Type extends Message['type']>(
    message: Message,
    type: Type,
  ): Promise<Extract<Message, { type: Type }>> {
    this.requestId += 1;
    const payload = this.codec.encodePeer({ from: BACKUP, logId: '', requestId: this.requestId, wallMs: 0, message });
    for (let repeats = 0; repeats < MAX_REPEATS; repeats += 1) {
      const bytes = await this.requester.sendRequest(payload, ANSWER_MS);
      if (!bytes) throw new SourceError('does not answer');
      if (bytes.length === 0) continue;
      const answer = this.codec.decodePeer(bytes);
      if ('bad' in answer || answer.from !== this.id || answer.message.type !== type) {
        throw new SourceError('sent an invalid response');
      }
      this.logId ??= answer.logId;
      if (answer.logId !== this.logId) throw new SourceError('was restarted during the backup');
      return answer.message as Extract<Message, { type: Type }>;
    }
    throw new SourceError('runs a version without backups, or its disk is stuck');
  }
}
