/**
 * Decides which servers may bootstrap a cluster, that is, start a new log. A server without data may do so only if its
 * folder has a permit file, because an empty folder could also be a volume that is not mounted (ADR 72).
 *
 * Servers restored from a backup agree on a new log ID at their first start (ADR 27), and Paxos is paused until then.
 * Each data folder has a random ID, which the code calls `disk`.
 *
 *   NoLogId(disk) ─▶ everybody      announces that this data folder was restored, with the folder's ID
 *   lowest server ID of a majority  commits the first round by itself: the log ID, with the IDs of these folders
 *   RequestValue ─▶ Values          a server that finds its folder's ID in that round commits the round, too
 *
 * A server that starts later joins the log that a majority has (peer-logs.ts).
 *
 * Invariant: a data folder joins only one log, and its server votes only after that choice is durable. So at most one
 * log gets a majority, even if two are started at once. Folder IDs are random, so the log of an earlier restore never
 * lists a folder of this restore.
 */

import { Digest } from '../../chat/values/digest';
import { hasLogId, isRestored } from '../../chat/values/log-id';
import type { Values } from '../../paxos/messages';
import { decodeBatch, encodeBatch, encodeEntry } from '../../protocol/wire/batch';
import { call } from '../../store/journal/file-tasks';
import { ADVICE } from '../../store/journal/storage';
import type { ServerContext } from '../state/context';
import type { PeerLogs } from './peer-logs';

/** If the server still has no log to join this many milliseconds after its start, it logs a warning with the reason. */
const WAITING_MS = 10_000;

export class Bootstrap {
  /**
   * The peers that were restored from the same backup and have joined no log yet: the random ID of each one's data
   * folder, and when the peer last announced it.
   */
  private readonly offers = new Map<number, { readonly disk: string; readonly atMs: number }>();
  /** The IDs of the restored data folders that are ready to start the new log, and since when that set has been unchanged. */
  private ready = { disks: '', sinceMs: 0 };
  private readonly requestedAtMs = new Map<number, number>();
  private announceDueMs = 0;
  private hasWarned = false;

  /**
   * @param hasPermit whether the data folder has the permit file that allows bootstrapping a new cluster
   * @param disk returns the random ID of this server's data folder; undefined until that ID has been written to disk
   * @param commit commits a value as the next round
   */
  constructor(
    private readonly context: ServerContext,
    private readonly logs: PeerLogs,
    private hasPermit: boolean,
    private readonly disk: () => string | undefined,
    private readonly commit: (value: Uint8Array) => void,
  ) {}

  /** Whether Paxos is paused while servers restored from a backup agree on a new log ID. Never true in a one-server cluster. */
  get isWaiting(): boolean {
    return isRestored(this.context.chat.logId) && this.context.view().servers.length > 1;
  }

  /** Whether this server has no data, may not bootstrap a cluster, and has found no log to join. It then ignores its peers. */
  get lacksPermit(): boolean {
    return !this.hasPermit && this.logs.logId === '' && this.context.view().incarnation === 0;
  }

  onNoLogId(from: number, logId: string, disk: string): void {
    if (disk !== '' && logId === this.logs.logId) this.offers.set(from, { disk, atMs: this.context.nowMs() });
  }

  /** Joins the peer's log if its first round lists this server's data folder among the initial members. */
  onValues(logId: string, { values: [first] }: Values): void {
    const batch = first && decodeBatch(first.value);
    const [entry] = batch && !('bad' in batch) ? batch.entries : [];
    if (entry?.type === 'log-id' && entry.id === logId && entry.disks?.includes(this.offer)) this.logs.choose(logId);
  }

  tick(): void {
    if (hasLogId(this.context.chat.logId)) return this.usePermit();
    if (this.isWaiting) this.requestRounds();
    if (hasLogId(this.logs.logId) || this.context.nowMs() < this.announceDueMs) return;
    this.announceDueMs = this.context.nowMs() + 2 * this.context.options.limits.paxos.heartbeatMs;
    // A folder that is missing committed rounds has joined a log before, so it must not offer to start a new one.
    const disk = this.context.view().hasGaps ? '' : this.offer;
    this.context.send({ type: 'broadcast', message: { type: 'NoLogId', disk } });
    this.maybeWarn();
    if (disk !== '') this.maybeBootstrap();
  }

  /** The data folder ID that this server announces to help start a new log; '' unless `synod restore` created the folder. */
  private get offer(): string {
    return this.isWaiting && this.context.view().standing === 'starting' ? (this.disk() ?? '') : '';
  }

  private usePermit(): void {
    if (this.hasPermit) this.context.files.runOnce(call('writeNote', 'founding-permit'), () => {});
    this.hasPermit = false;
  }

  private requestRounds(): void {
    const { options, send, view } = this.context;
    const dueMs = this.context.nowMs() - options.limits.paxos.requestTimeoutMs;
    for (const to of this.logs.ahead) {
      if ((this.requestedAtMs.get(to) ?? dueMs) > dueMs) continue;
      this.requestedAtMs.set(to, this.context.nowMs());
      send({ type: 'request', to, message: { type: 'RequestValue', from: view().committed } });
    }
  }

  private maybeBootstrap(): void {
    const { options, chat, view, log } = this.context;
    const { requestTimeoutMs } = options.limits.paxos;
    const { servers } = view();
    const nowMs = this.context.nowMs();
    this.offers.set(options.id, { disk: this.offer, atMs: nowMs });
    const isFresh = (id: number) => nowMs - (this.offers.get(id)?.atMs ?? -Infinity) <= requestTimeoutMs;
    const founders = servers.filter((id) => id === options.id || (isFresh(id) && this.logs.isBehind(id)));
    const disks = founders.map((id) => this.offers.get(id)?.disk as string);
    if (disks.join() !== this.ready.disks) this.ready = { disks: disks.join(), sinceMs: nowMs };
    // Wait until no more restored servers appear. Otherwise servers that start together might each create a log of their own.
    const isSettled = nowMs - this.ready.sinceMs >= 2 * requestTimeoutMs;
    if (founders[0] !== options.id || 2 * founders.length <= servers.length || !isSettled) return;
    const id = chat.logId + new Digest().row(disks).hex();
    log('info', `starting the restored log with servers ${founders.join(', ')}: log ID ${id}`);
    const { version } = chat.cluster;
    this.commit(encodeBatch(chat, [encodeEntry({ type: 'log-id', id, version, disks, access: options.access })]));
  }

  private maybeWarn(): void {
    const { log, startedAtMs } = this.context;
    if (this.hasWarned || this.context.nowMs() - startedAtMs < WAITING_MS) return;
    if (!this.isWaiting && !this.lacksPermit && this.logs.ahead.length === 0) return;
    this.hasWarned = true;
    if (this.lacksPermit && this.logs.ahead.length === 0)
      return log(
        'warn',
        `this server has no data, and waits to copy them from another server. Start the other servers; if all their data folders are empty, ${ADVICE.empty}`,
      );
    const text = this.isWaiting
      ? 'this server was restored, and waits for a majority of the servers: restore the same backup on the others, and start them'
      : 'this server has no data, and waits until a majority of the servers has the same log: see synod status';
    log('warn', text);
  }
}
