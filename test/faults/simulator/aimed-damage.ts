/**
 * Faults that damage chosen disk blocks, mostly on several servers at once. They always leave one intact copy of each block, so the cluster
 * must repair itself without losing anything (ADR 72).
 */
import { crc32 } from 'node:zlib';
import type { AcceptedValue } from '../../../src/paxos/messages';
import { Segment } from '../../../src/store/history/segment';
import { type Frame, framesIn, logEndOf, metadataOf, SEED_BYTES, valuesOf } from '../../../src/store/journal/frames';
import { CHUNK_EXTRA_BYTES, TRAILER_BYTES } from '../../../src/store/journal/storage';
import type { VirtualFile } from '../../support/virtual-files';
import type { ServerSlot, VirtualCluster } from './cluster';
import type { Extent } from './disk';
import { type FaultContext, pick } from './fault-context';
import { segmentsOf } from './kept-files';
import type { Fault } from './plan';
import type { RarePath } from './rare-paths';
import { Violation } from './trace';

const POLL_MS = 200;

export class AimedDamage {
  constructor(private readonly context: FaultContext) {}

  /** Damages one history segment on every server. The damaged chunk varies by server, so that intact copies of all chunks remain. */
  damageSegment(fault: Fault): string | undefined {
    const { cluster } = this.context;
    const path = this.isHealthy ? pick(commonSegments(cluster), fault.who) : undefined;
    if (path === undefined) return undefined;
    const done = cluster.servers.map((slot, at) => {
      const chunks = chunksIn(slot.disk.files.get(path));
      if (varied(fault.aim, slot) < fault.severity) this.stop(slot, fault);
      const chunk = chunks[(at + Math.floor(fault.secondVictim * chunks.length)) % chunks.length];
      return slot.disk.damage(path, varied(fault.how, slot), chunk);
    });
    const poll = () => {
      if (!cluster.servers.some(({ disk }) => disk.hasWhole(path))) return this.context.later(POLL_MS, poll);
      cluster.checks.paths.take('a segment repaired that was damaged on all servers');
    };
    poll();
    return done.join(', ');
  }

  /**
   * Stops all servers and damages every journal. Half of the servers lose rounds below a chosen round, and the other half lose committed
   * rounds from that round on, so that each round keeps an intact copy.
   */
  damageJournals(fault: Fault): string | undefined {
    const { servers } = this.context.cluster;
    if (!this.isHealthy || !servers.every(({ disk }) => disk.mayDamageJournal)) return undefined;
    const committed = Math.min(...servers.map(({ disk }) => disk.durable.state?.committed ?? 0));
    const first = Math.max(...servers.map(({ disk }) => disk.durable.first));
    const middle = Math.min(committed, Math.round(first + (committed - first) * (0.2 + fault.severity)));
    for (const slot of servers) this.stop(slot, fault);
    const hits = servers.flatMap((slot, at) => {
      const isEarly = (at + Math.floor(fault.who * servers.length)) % 2 === 0;
      const runs = this.spareFrames(slot, isEarly ? { from: 0, to: middle } : { from: middle, to: committed });
      const run = pick(runs, varied(fault.secondVictim, slot));
      return run ? [{ slot, ...run }] : [];
    });
    const path = hits.length === servers.length ? 'a journal repaired while all others were damaged too' : undefined;
    const done = hits.map(({ slot, file, ...extent }) => {
      this.awaitMending(slot, path);
      // A journal file begins with a random seed, without which none of its frames can be verified. Sometimes damage only that seed.
      const within = extent.from === 0 && fault.aim < 0.3 ? { from: 0, to: SEED_BYTES } : extent;
      return `${slot.host.name}: ${slot.disk.damage(file, varied(fault.how, slot), within)}`;
    });
    return done.join(', ') || 'there was nothing';
  }

  /** Damages all snapshots of one or two stopped servers. */
  damageSnapshots(fault: Fault): string | undefined {
    const { servers } = this.context.cluster;
    const victims = [...new Set([this.context.victim(fault), pick(servers, fault.secondVictim) as ServerSlot])];
    const first = Math.max(...victims.map(({ disk }) => disk.durable.first));
    const hasRounds = (slot: ServerSlot) =>
      !victims.includes(slot) && (slot.disk.durable.state?.committed ?? 0) >= first;
    if (!this.isHealthy || first === 0 || !servers.some(hasRounds)) return undefined;
    // Skip the fault while a victim is writing to its disk. That write may truncate its log further, beyond what another server can supply.
    if (victims.some(({ watched }) => watched?.shell.commit.bytes !== 0)) return undefined;
    const done = victims.flatMap((slot) => {
      this.stop(slot, fault);
      this.awaitMending(slot, 'a snapshot fetched by a server that kept its journal');
      slot.disk.hasLostSnapshots = true;
      const paths = slot.disk.files.paths('snapshots').filter((path) => /\/\d+-\w+$/.test(path));
      return paths.map((path) => `${slot.host.name}: ${slot.disk.damage(path, varied(fault.how, slot))}`);
    });
    return done.join(', ');
  }

  /**
   * Damages a journal write whose loss is easy to overlook: one that replaced an earlier value, or one that holds a vote for a round that
   * is not committed yet.
   */
  damageVote(fault: Fault): string | undefined {
    const { cluster } = this.context;
    const hits = cluster.servers.flatMap((slot) => {
      const { durable, mayDamageJournal } = slot.disk;
      if (!mayDamageJournal || !cluster.mayLose(slot)) return [];
      const seen = new Map<number, Uint8Array>();
      const isWanted = ({ round, value }: AcceptedValue) => {
        const isReplacing = Buffer.compare(seen.get(round) ?? value, value) !== 0;
        seen.set(round, value);
        return fault.severity < 0.6 ? isReplacing && round >= durable.first : round >= (durable.state?.committed ?? 0);
      };
      const frames = this.framesOf(slot).slice(0, -1);
      return frames.filter((frame) => valuesOf(frame).filter(isWanted).length > 0).map((frame) => ({ slot, frame }));
    });
    const { slot, frame } = pick(hits, fault.who) ?? {};
    if (!slot || !frame) return undefined;
    this.stop(slot, fault);
    slot.hasLostData = true;
    return `${slot.host.name}: ${slot.disk.damage(frame.file, fault.how, { from: frame.at, to: frame.end })}`;
  }

  /** Whether the cluster has at least three servers, and all of them are running, voting and undamaged. */
  private get isHealthy(): boolean {
    const { servers, running, config, change, isMending, checks } = this.context.cluster;
    if (config.storage !== 'disk' || change || isMending || servers.length < 3) return false;
    if (running.length < servers.length || !running.every((one) => checks.votesDurably(one))) return false;
    return servers.every(
      ({ hasLostData, disk }) =>
        !hasLostData &&
        !disk.damagedFiles.some(
          (path) => disk.files.has(path) || running.some(({ core }) => segmentsOf(core).includes(path)),
        ),
    );
  }

  /**
   * Finds the parts of a server's journal that can be damaged without losing any Paxos round outside `rounds`. The journal is a sequence of
   * frames, one for each write. The last frame is never included, because damage there would look like an interrupted write.
   * @returns at most one byte range for each journal file, which covers consecutive frames
   */
  private spareFrames(slot: ServerSlot, rounds: Extent): readonly (Extent & { readonly file: string })[] {
    const frames = this.framesOf(slot);
    // The frames before and after a frame record how far the log had got, which normally bounds the rounds in that frame. This does not
    // hold in a journal that was rewritten, so also check the rounds of the values that the frame really holds.
    const isWithin = ({ round }: AcceptedValue) => rounds.from <= round && round < rounds.to;
    const spare = frames.filter((frame, at) => {
      const before = frames[at - 1];
      const after = frames[at + 1];
      const from = before ? metadataOf(before).state.committed : 0;
      return (
        after && from >= rounds.from && (logEndOf(after) as number) <= rounds.to && valuesOf(frame).every(isWithin)
      );
    });
    return [...new Set(spare.map(({ file }) => file))].map((file) => {
      const inFile = spare.filter((frame) => frame.file === file);
      const own = inFile.filter(({ number }, at) => number === (inFile[0] as Frame).number + at);
      const begin = own[0] as Frame;
      const end = own.at(-1) as Frame;
      const endsFile = frames.findLast((frame) => frame.file === file) === end;
      return { file, from: begin.at, to: endsFile ? slot.disk.files.get(file).size : end.end };
    });
  }

  /**
   * Parses the frames (one for each write) that are still in use in a server's journal. Returns none if one of them is unreadable. A write
   * in progress is left out: a power loss may undo it, so that the frame before it becomes the last one, and a server takes damage to its
   * last frame for an interrupted write (ADR 5).
   */
  private framesOf(slot: ServerSlot): readonly (Frame & { readonly file: string })[] {
    const { files } = slot.disk;
    const identity = JSON.stringify(this.context.cluster.identityOf(slot));
    const found = files.paths('journal').flatMap((file) => {
      const bytes = files.get(file).read(0, files.get(file).size);
      const seed = bytes.subarray(0, SEED_BYTES);
      const sum = crc32(seed, crc32(`journal ${identity} ${file.slice('journal/'.length)}`));
      return framesIn(bytes, { seed, sum }).map((frame) => ({ ...frame, file }));
    });
    const last = found.at(-1);
    if (!last) return [];
    const { oldest } = metadataOf(last);
    const frames = found.filter(({ number }) => number >= oldest);
    if (frames.length <= last.number - oldest) return [];
    return slot.disk.durable.isWriting ? frames.slice(0, -1) : frames;
  }

  private awaitMending(slot: ServerSlot, path: RarePath | undefined): void {
    const { incarnation } = slot.disk.durable.state ?? {};
    slot.whenMended = () => {
      if (slot.disk.durable.state?.incarnation !== incarnation)
        throw new Violation('damage', `${slot.host.name} has lost no vote, but takes a new incarnation`);
      if (path) this.context.cluster.checks.paths.take(path);
    };
  }

  private stop(slot: ServerSlot, fault: Fault): void {
    const { cluster } = this.context;
    cluster.killServer(slot);
    cluster.scheduler.after(fault.forMs * varied(fault.who, slot), () => cluster.startServer(slot));
  }
}

/** The history segments that every server uses and has an undamaged copy of. */
export function commonSegments({ servers }: VirtualCluster): readonly string[] {
  const [first = [], ...others] = servers.map(({ watched, disk }) =>
    (watched ? segmentsOf(watched.core) : []).filter((path) => disk.hasWhole(path)),
  );
  return first.filter((path) => others.every((paths) => paths.includes(path)));
}

/** The byte ranges of the chunks in an undamaged history segment. The last range holds the segment's directory and trailer. */
export function chunksIn(file: VirtualFile): readonly Extent[] {
  const length = file.read(file.size - TRAILER_BYTES, TRAILER_BYTES).readUInt32BE();
  const at = file.size - TRAILER_BYTES - length;
  const { offsets } = new Segment({ name: '', bytes: file.size, after: 0, through: 0 }, file.read(at, length));
  return [...offsets, at - CHUNK_EXTRA_BYTES].map((from, index, all) => ({ from, to: all[index + 1] ?? file.size }));
}

/** Derives a different number in [0, 1) for each server from one of a fault's random numbers. */
function varied(share: number, { id }: ServerSlot): number {
  return (share + id * 0.37) % 1;
}
