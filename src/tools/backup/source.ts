/**
 * Reads a running cluster's log and files from one of its servers, for a backup.
 *
 * A backup commits a no-op marker to the log, and reads at least up to it. A post is acknowledged only when its round and all
 * earlier ones are chosen, so the marker gets a later round. The backup thus has everything acknowledged before it began, even if
 * the source server is behind or is a deposed leader.
 */

import type { Entry } from '../../chat/api/commands';
import type { Tip } from '../../chat/values/epochs';
import { NO_SESSION } from '../../chat/values/ids';
import { hasLogId } from '../../chat/values/log-id';
import { EXIT, ExitError } from '../../lib/exit';
import { hexOf } from '../../lib/format';
import { freshRandom, type Machine, pause } from '../../lib/machine';
import { randomInt } from '../../lib/prng';
import type { Requester } from '../../protocol/transport/transport';
import { encodeEntry } from '../../protocol/wire/batch';
import { createPeerCodec, type PeerCodec, type PeerEnvelope, type ServerStatus } from '../../protocol/wire/peer';
import { MAX_REQUEST_ID } from '../../server/peers/peer-requests';
import { BACKUP } from '../../server/reports/backup-requests';
import { completeFile } from '../../store/history/copying';
import { finish } from '../../store/journal/file-tasks';
import type { KeptFile, Storage } from '../../store/journal/storage';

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
  /** The IDs of the servers on this host, which are tried first. */
  readonly local?: readonly number[];
}

/**
 * Calls `copy` with one server after another, until it throws no `SourceError`.
 * @param copy makes the backup from one server. It is also given the other servers that have answered, and have data
 * @throws ExitError
 */
export async function fromAnyServer<Result>(
  options: CopyOptions,
  copy: (source: Source, others: readonly Source[]) => Promise<Result>,
): Promise<Result> {
  const problems = new Map<number, string>();
  const unlessFailed = <Value>(id: number, work: Promise<Value>) =>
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
    const copyFrom = async ({ id, logId, leader }: ServerStatus) => {
      if (!hasLogId(logId)) throw new SourceError('has no chat data to back up yet');
      if (leader === 0 && !options.withoutMajority) throw new SourceError('is not connected to a cluster leader');
      const others = statuses.flatMap((other) =>
        other.id === id || !hasLogId(other.logId) ? [] : (sources.get(other.id) as Source),
      );
      return copy(sources.get(id) as Source, others);
    };
    for (const status of inOrderOfUse(statuses, options)) {
      const copied = await unlessFailed(status.id, copyFrom(status));
      if (copied) return copied;
    }
  }
  const advice =
    'see synod status. Use --without-majority if a majority is gone for good, or --id N to copy a stopped server';
  throw new ExitError(EXIT.unreachable, `no backup was made: ${[...problems.values()].sort().join(', ')}; ${advice}`);
}

/**
 * Fails if the servers have different log IDs. Only a majority could tell which log is current, because even the longer
 * log may be obsolete.
 */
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
function inOrderOfUse(
  statuses: readonly ServerStatus[],
  { withoutMajority, local }: CopyOptions,
): readonly ServerStatus[] {
  const leads = ({ state }: ServerStatus) => Number(state === 'leader' && !withoutMajority);
  const isRemote = ({ id }: ServerStatus) => Number(!local?.includes(id));
  return statuses.toSorted((a, b) => isRemote(a) - isRemote(b) || leads(a) - leads(b) || b.applied - a.applied);
}

/** A server cannot be backed up from right now. The message has no subject, as it is printed after a prefix like `server 2`. */
export class SourceError extends Error {}

/** Whether a log entry is the no-op that a backup commits to mark how far it must read. */
export function isMarker(entry: Entry): boolean {
  return entry.type === 'unassign' && entry.session === NO_SESSION;
}

/** A range of rounds, from `start` up to but not including `end`. */
export interface Rounds {
  readonly start: number;
  readonly end: number;
}

/** The most recent rounds of a server's log, and the server's status after them. */
export interface LogTail {
  readonly first: number;
  /** The values of all rounds from `first` up to `status.applied`. */
  readonly values: readonly Buffer[];
  readonly status: ServerStatus;
  readonly tip: Tip | undefined;
  /** The current time according to the majority of the servers, in milliseconds since 1970. */
  readonly wallMs: number;
}

type Message = PeerEnvelope['message'];

/** A client for the server that the backup is copied from. */
export class Source {
  /** The total size of the fetched files and rounds. */
  fetchedBytes = 0;
  private readonly codec: PeerCodec;
  /** The request number. It starts at a random value, because all backups use the same sender ID. */
  private requestId: number;
  private lastAnswer: PeerEnvelope | undefined;

  constructor(
    readonly id: number,
    private readonly requester: Pick<Requester, 'sendRequest'>,
    private readonly options: CopyOptions,
  ) {
    this.codec = createPeerCodec(options.cluster);
    this.requestId = randomInt(freshRandom(options.machine), 0, MAX_REQUEST_ID);
  }

  async status(): Promise<ServerStatus> {
    return (await this.sendRequest({ type: 'StatusRequest' }, 'StatusReply')).status;
  }

  /** The protocol version that the server's log has enabled. */
  async version(): Promise<number> {
    return (await this.sendRequest({ type: 'MembersRequest' }, 'MembersReply')).report.version;
  }

  /** The server's latest snapshot, if it has one, and the first round after it. */
  latestSnapshot(): Promise<{ readonly file?: KeptFile | undefined; readonly round: number }> {
    return this.sendRequest({ type: 'FindSnapshot' }, 'LatestSnapshot');
  }

  /** Reads the log from a round on. Do this before fetching segments, because a busy server soon truncates its log. */
  async tailFrom(first: number): Promise<LogTail> {
    const values = this.options.withoutMajority ? [] : await this.valuesToMark(first);
    const status = await this.status();
    const { tip, wallMs } = this.lastAnswer as PeerEnvelope;
    if (status.applied < first + values.length) throw new SourceError('was restarted during the backup');
    const rest = await this.valuesBetween(first + values.length, status.applied);
    return { first, values: [...values, ...rest], status, tip, wallMs };
  }

  /** Returns the values of a range of rounds. Those already in the log's tail are reused, and only earlier ones are fetched. */
  async valuesIn({ start, end }: Rounds, { first, values }: LogTail): Promise<readonly Buffer[]> {
    const earlier = await this.valuesBetween(start, Math.min(end, first));
    return [...earlier, ...values.slice(Math.max(start - first, 0), Math.max(end - first, 0))];
  }

  /** Like `fetchIfIntact`, but throws a SourceError if the server has no intact copy. */
  async fetch(file: KeptFile, into: Storage): Promise<void> {
    if (!(await this.fetchIfIntact(file, into))) throw new SourceError(`has no good copy of the file ${file.name}`);
  }

  /**
   * Fetches a file unless `into` has an intact copy. The server sets the delay between chunks.
   * @returns whether it is intact
   */
  async fetchIfIntact(file: KeptFile, into: Storage): Promise<boolean> {
    const { name } = file;
    if (await into.complete(file)) return true;
    for (let offset = 0; offset < file.bytes;) {
      const { bytes, waitMs } = await this.sendRequest({ type: 'FetchChunk', name, offset }, 'FileChunk');
      if (bytes.length === 0 && waitMs === 0) return false;
      if (bytes.length > 0) await into.receive(name, offset, bytes);
      offset += bytes.length;
      this.fetchedBytes += bytes.length;
      await pause(this.options.machine, waitMs);
    }
    return finish(completeFile(file), into);
  }

  private async valuesToMark(first: number): Promise<Buffer[]> {
    const { machine } = this.options;
    // Build a unique no-op entry that marks the current end of the log. It names a nonexistent session, so it changes nothing.
    const assignment = `backup ${hexOf(machine.randomBytes(16))}`;
    const mark = encodeEntry({ type: 'unassign', session: NO_SESSION, assignment });
    await this.sendRequest({ type: 'Forward', serial: 0, commands: [mark] }, 'Taken');
    const dueMs = machine.clock.monotonicMs() + MARK_MS;
    const values: Buffer[] = [];
    /**
     * The round at which to give up looking for the backup's marker entry. It is set when the timeout expires, so that
     * all rounds committed by then are still searched.
     */
    let end: number | undefined;
    while (end === undefined || first + values.length < end) {
      const page = await this.valuesFrom(first + values.length);
      values.push(...page);
      if (page.some((value) => value.includes(mark))) return values;
      if (page.length === 0 && end !== undefined) break;
      if (machine.clock.monotonicMs() >= dueMs) end ??= (await this.status()).applied;
      await pause(machine, page.length === 0 ? POLL_MS : 0);
    }
    throw new SourceError('cannot commit anything to the replicated log');
  }

  private async valuesBetween(start: number, end: number): Promise<readonly Buffer[]> {
    const values: Buffer[] = [];
    while (start + values.length < end) {
      const page = await this.valuesFrom(start + values.length);
      if (page.length === 0) throw new SourceError('was restarted during the backup');
      values.push(...page.slice(0, end - start - values.length));
    }
    return values;
  }

  private async valuesFrom(from: number): Promise<readonly Buffer[]> {
    const { values, first } = await this.sendRequest({ type: 'RequestValue', from }, 'Values');
    if (from < first) throw new SourceError('truncates its log faster than the backup can read it');
    for (const { value } of values) this.fetchedBytes += value.length;
    return values.map(({ value }) => Buffer.from(value));
  }

  private async sendRequest<Type extends Message['type']>(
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
      if (answer.logId !== (this.lastAnswer ?? answer).logId) throw new SourceError('was restarted during the backup');
      this.lastAnswer = answer;
      return answer.message as Extract<Message, { type: Type }>;
    }
    throw new SourceError('does not answer; its disk may be stuck');
  }
}
