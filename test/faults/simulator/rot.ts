/**
 * Silently damages the files of running servers after all other faults (bit rot). No request reads the damaged data, so only the scrubber,
 * which rereads a server's files in the background, can find it (ADR 72).
 */
import { eventsOf } from '../../../src/chat/values/events';
import { unreachable } from '../../../src/lib/assert';
import type { Random } from '../../../src/lib/prng';
import { blocksIn, runsOf } from '../../../src/store/history/block';
import { messageAt } from '../../../src/store/history/reading';
import { unlessDamaged } from '../../../src/store/journal/file-tasks';
import { LAST_WRITE_MARKER } from '../../../src/store/journal/last-write-marker';
import { CHUNK_EXTRA_BYTES } from '../../../src/store/journal/storage';
import { chunksIn, commonSegments } from './aimed-damage';
import type { CoreInternals, Watched } from './checks';
import type { ServerSlot, VirtualCluster } from './cluster';
import type { Extent } from './disk';
import { pick } from './fault-context';
import { unrepairedOn } from './kept-files';
import type { Rot } from './plan';
import type { Await } from './restores';
import { Violation } from './trace';

/** The time within which journal damage must be found. The scrubber reads the journal every second, and clocks may run slow. */
const JOURNAL_SCRUBBED_MS = 1500;
const POSTS = 3;

export class Rotting {
  constructor(
    private readonly cluster: VirtualCluster,
    private readonly random: Random,
    private readonly until: Await,
  ) {}

  async run(kind: Rot): Promise<void> {
    await this.settle();
    switch (kind) {
      case 'rotten-journal':
        return this.damageJournals();
      case 'rotten-snapshot':
        return this.damageSnapshot();
      case 'lost-directory':
        return this.loseDirectory();
      case 'lost-chunk':
        return this.loseChunk();
      default:
        return unreachable(kind);
    }
  }

  /** Damages a journal file or the last-write marker of each server, while clients post. A later crash must lose nothing. */
  private async damageJournals(): Promise<void> {
    const { cluster, random } = this;
    for (const slot of cluster.servers) this.damage(slot, random.next() < 0.25 ? LAST_WRITE_MARKER : 'journal');
    const scrubbedAtMs = cluster.nowMs + JOURNAL_SCRUBBED_MS;
    for (let post = 0; post < POSTS; post += 1)
      cluster.scheduler.after(random.next() * JOURNAL_SCRUBBED_MS, () => this.post());
    await this.until('time passes', () => cluster.nowMs >= scrubbedAtMs);
    for (const { disk } of cluster.servers) disk.onJournalScrubbed();
    this.crashAll();
    await this.settle();
  }

  /** Damages the latest snapshot, or a part of it, on all servers. They must write a new one. */
  private async damageSnapshot(): Promise<void> {
    const { cluster, random } = this;
    const { latest } = internalsOf(cluster.servers[0] as ServerSlot).checkpoints;
    if (!latest) return;
    const { name } = (random.next() < 0.5 && pick(latest.parts, random.next())) || latest.file;
    for (const slot of cluster.servers) this.damage(slot, name);
    await this.settle();
    this.crashAll();
    await this.settle();
  }

  /** Damages a segment's directory on all servers. It can be rebuilt from the segment's other chunks, so nothing may be lost. */
  private async loseDirectory(): Promise<void> {
    const { cluster, random } = this;
    const path = pick(commonSegments(cluster), random.next());
    if (!path) return;
    for (const slot of cluster.servers) this.damage(slot, path, chunksIn(slot.disk.files.get(path)).at(-1));
    await this.settle();
  }

  /**
   * Damages the same chunk of a history segment on all servers, so that no intact copy is left. The servers must report exactly that
   * chunk's messages as lost, and a server that is wiped afterwards must still be able to fetch all other messages.
   */
  private async loseChunk(): Promise<void> {
    const { cluster, random } = this;
    const { checks, servers } = cluster;
    const first = servers[0] as ServerSlot;
    const chunks = commonSegments(cluster).flatMap((path) => {
      const file = first.disk.files.get(path);
      return chunksIn(file)
        .slice(0, -1)
        .flatMap(({ from, to }) => {
          const runs = blocksIn(file.read(from + CHUNK_EXTRA_BYTES, to - from - CHUNK_EXTRA_BYTES)).flatMap(runsOf);
          const messages = checks.lastingMessages(eventsOf(runs.filter(({ kind }) => kind !== 'chunk')));
          return messages ? [{ path, from, to, messages }] : [];
        });
    });
    const chunk = pick(chunks, random.next());
    if (!chunk) return;
    const losses: string[] = [];
    checks.losses = losses;
    for (const slot of servers) this.damage(slot, chunk.path, chunk);
    await this.until('the loss is reported', () => losses.length > 0);
    const wiped = cluster.f > 0 ? pick(servers, random.next()) : undefined;
    if (wiped) cluster.wipeServer(wiped);
    // Restart all servers, because one may still have an intact copy of the chunk in its cache.
    this.crashAll();
    await this.until('all servers vote despite the loss', () => this.isCalm());
    if (wiped) checks.paths.take('a wiped server that caught up despite a loss');
    const wrong = losses.find((text) => !text.includes(`What cannot be read: ${chunk.messages} message`));
    if (wrong) throw new Violation('true reports', `${chunk.messages} messages are lost, but the report is: ${wrong}`);
    for (const slot of servers) await this.checkUnreadable(slot, chunk.messages);
  }

  /** Checks that exactly `lost` of the unexpired messages are unreadable on this server. */
  private async checkUnreadable(slot: ServerSlot, lost: number): Promise<void> {
    const { context } = internalsOf(slot);
    const { checks } = this.cluster;
    let missing: number | undefined;
    const read = function* () {
      const unread = new Set<number>();
      for (const { room, index, position } of checks.retained)
        if (!(yield* unlessDamaged(messageAt(context.history, room, index)))) unread.add(position);
      // Messages that have expired during the read do not count as lost.
      return checks.retained.filter(({ position }) => unread.has(position)).length;
    };
    slot.process?.guard(() =>
      context.files.run(read, (count) => {
        missing = count;
      }),
    )();
    await this.until('the history is read', () => missing !== undefined);
    if (missing !== lost)
      throw new Violation('true reports', `server ${slot.id} lacks ${missing} messages, not ${lost}`);
  }

  private damage({ disk, host }: ServerSlot, path: string, within?: Extent): void {
    this.cluster.note(host.name, disk.damage(path, this.random.next(), within) ?? `has no ${path}`);
  }

  private crashAll(): void {
    const { cluster } = this;
    for (const slot of cluster.servers) {
      cluster.killServer(slot);
      slot.disk.losePower();
      cluster.startServer(slot);
    }
    this.post();
  }

  private post(): void {
    for (const member of this.cluster.members) member.process.guard(() => member.say())();
  }

  private settle(): Promise<void> {
    const isWhole = () => this.cluster.running.every((one) => unrepairedOn(one).length === 0);
    return this.until('all servers are equal and undamaged', () => this.isCalm() && isWhole());
  }

  private isCalm(): boolean {
    const { running, servers, checks, members } = this.cluster;
    if (running.length < servers.length || !checks.equal(running) || !checks.filesAreWritten(running)) return false;
    return members.every((one) => one.isDone && one.isCaughtUp((room) => checks.messagesOf(room)));
  }
}

function internalsOf({ watched }: ServerSlot): CoreInternals {
  return (watched as Watched).core as unknown as CoreInternals;
}
