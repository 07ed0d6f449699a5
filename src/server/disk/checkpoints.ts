/**
 * At certain rounds, moves what happened since the last such round into files, and cuts off the log before them:
 *
 *   1. a volume of the history: all events since then (history/volume.ts)
 *   2. volumes of which the rooms no longer keep most are written again without that
 *   3. a snapshot: the chat, and the list of all volumes (snapshot-file.ts). It counts only after it was read back
 *
 * The log alone decides when this is due and what the files contain, so all servers have the same ones. It is due each
 * time that the total size of all rounds passes a multiple of `snapshotBytes`. A round's size is that of its value, or more
 * if it caused much work. Each snapshot has that total, so a server that continues from it goes on counting.
 *
 * Files are written in small steps, while the service continues. Two snapshots are kept, so that a server that is a
 * little behind still finds the rounds that it misses.
 */
import type { SnapshotWalk } from '../../chat/snapshot';
import type { ChatState } from '../../chat/state';
import { checkSnapshot, type Snapshot, snapshotChunks } from '../../data-folder/snapshot-file';
import type { History } from '../../history/history';
import { type Floor, mostlyDead, withoutDead } from '../../history/pruning';
import { type Events, type VolumeInfo, writeVolume } from '../../history/volume';
import type { KeptFile } from '../../storage/storage';
import { call, type Work } from '../../storage/work';
import type { ServerParts } from '../parts';

const KEPT = 2;
/** So many snapshots may be left out in a row, when rounds come faster than snapshots can be written. */
const MOST_SKIPPED = 4;
/** While one waits for a damaged file, only so many of those after it keep what a snapshot needs in memory. */
const MOST_DUE = 8;
/** How much of a round's work counts. Work is measured as deliveries need it, and the history is more compact. */
const WORK_SHARE = 1 / 2;

/** Of the rooms that deleted lines. */
type Floors = ReadonlyMap<string, Floor>;

/** A round after which files are due, with everything that they need. */
interface Checkpoint {
  /** All rounds below are applied. */
  readonly round: number;
  readonly position: number;
  readonly size: number;
  /** undefined: the snapshot is left out. */
  walk: SnapshotWalk | undefined;
  /** Those since the last checkpoint, if there were any; undefined once they are written. */
  events: Events | undefined;
  readonly floors: Floors;
}

type Kept = Pick<Snapshot, 'round' | 'file' | 'volumes'>;

export class Checkpoints {
  /** The snapshots in the store, the oldest first. */
  private kept: readonly Kept[];
  /** The first of these is being written. */
  private due: readonly Checkpoint[] = [];
  private skipped = 0;
  /** The total size of all rounds applied since the first one. */
  private size: number;
  /** The floors at the last checkpoint that was written. */
  private floors: Floors;
  /** The round of the last checkpoint, whether it is written yet or not. */
  round: number;
  /** Whether files are being removed. */
  removing = false;
  /** Set while the server restores: no snapshot here names the files that it gets. */
  keepsAll = false;

  constructor(
    private readonly parts: ServerParts,
    latest: Snapshot | undefined,
  ) {
    this.kept = latest ? [latest] : [];
    this.size = latest?.size ?? 0;
    this.round = latest?.round ?? 0;
    this.floors = floorsOf(parts.chat);
  }

  get latest(): Kept | undefined {
    return this.kept.at(-1);
  }

  /** Whether the files are so far behind the log that the posts of this server's clients have to wait. */
  get isFarBehind(): boolean {
    return this.areTooMany(this.due.length);
  }

  /** Whether the volumes are twice that far behind, because other servers went on. Then this server takes no more rounds. */
  get isOverloaded(): boolean {
    return this.isFarBehind && this.areTooMany(this.due.filter(({ events }) => events).length / 2);
  }

  /** A file by its name, if it is still of use. */
  find(name: string): KeptFile | undefined {
    return [...this.kept.map(({ file }) => file), ...this.usedVolumes()].find((file) => file.name === name);
  }

  /** A round was applied. @param bytes of its value @param work that it caused (chat/work.ts) */
  onApplied(round: number, bytes: number, work: number): void {
    const { snapshotBytes, snapshotRounds } = this.parts.options.limits.server;
    const before = this.size;
    // Each round has a minimum size, so that a snapshot is taken after `snapshotRounds` even if they are empty.
    this.size += Math.max(bytes, Math.ceil(WORK_SHARE * work)) + Math.ceil(snapshotBytes / snapshotRounds);
    if (Math.floor(before / snapshotBytes) === Math.floor(this.size / snapshotBytes)) return;
    const { chat, history } = this.parts;
    const { position } = chat;
    const walk = chat.beginSnapshot();
    this.round = round + 1;
    const checkpoint = {
      round: this.round,
      position,
      size: this.size,
      walk,
      events: history.takeVolume(),
      floors: floorsOf(chat),
    };
    this.due = [...this.due, checkpoint];
    if (this.due.length === 1) this.write(checkpoint);
    if (this.due.length > MOST_DUE) this.saveMemory();
    if (!this.isOverloaded) return;
    const text = 'the disk is too slow for the history: takes no more rounds until more of it is written';
    this.parts.send({ type: 'log', level: 'warn', text });
  }

  /** The server continues from a peer's snapshot, which replaces all others. */
  continueFrom(snapshot: Snapshot): void {
    this.kept = [snapshot];
    this.due = [];
    this.size = snapshot.size;
    this.round = snapshot.round;
    this.floors = floorsOf(snapshot.chat);
  }

  /** A peer's snapshot, and all volumes that it names, take the place of what was to be written here up to there. */
  adopt(snapshot: Snapshot): void {
    if (snapshot.round < (this.latest?.round ?? 0)) return;
    this.parts.history.adopt(snapshot.volumes, snapshot.position);
    this.kept = [snapshot];
    this.floors = floorsOf(snapshot.chat);
    const [first] = this.due;
    this.due = this.due.filter(({ round }) => round > snapshot.round);
    const [next] = this.due;
    if (next && next !== first) this.write(next);
  }

  /** Whether so many checkpoints cover `waitingBytes`. False while a damaged file holds up the work, because that may take days. */
  private areTooMany(checkpoints: number): boolean {
    const { files, options } = this.parts;
    const { snapshotBytes, waitingBytes } = options.limits.server;
    return checkpoints > KEPT && checkpoints * snapshotBytes >= waitingBytes && !files.isOwnWorkHeld;
  }

  /** The first checkpoint begins again: it writes the events of all others, though it may still wait for a damaged file. */
  private saveMemory(): void {
    for (const checkpoint of this.due.slice(1, -MOST_DUE)) checkpoint.walk = undefined;
    this.parts.files.restartOwn();
  }

  private write(checkpoint: Checkpoint): void {
    const { history, files } = this.parts;
    files.run(
      () => this.filesOf(checkpoint, history),
      () => {
        // Meanwhile the server may have continued from a peer's snapshot.
        if (this.due[0] !== checkpoint) return;
        this.due = this.due.slice(1);
        const [next] = this.due;
        if (next) this.write(next);
      },
    );
  }

  private *filesOf(checkpoint: Checkpoint, history: History): Work<void> {
    const { position, floors } = checkpoint;
    // If a file is damaged, this work starts again from the beginning. Meanwhile the server may have continued from a
    // peer's snapshot.
    for (const one of this.due[0] === checkpoint ? this.due : []) {
      if (!one.events) continue;
      const volume = yield* writeVolume(one.events);
      if (this.due[0] !== checkpoint) return;
      history.onKept(volume);
      one.events = undefined;
    }
    if (this.due[0] !== checkpoint) return;
    for (const info of yield* mostlyDead(history, floors, this.floors)) {
      const left = yield* withoutDead(info, (room) => floors.get(room)?.position ?? 0);
      if (this.due[0] !== checkpoint) return;
      if (left !== 'as it is') history.replace(info, left);
    }
    this.floors = floors;
    const { walk } = checkpoint;
    if (!walk || (this.due.length > KEPT && this.skipped < MOST_SKIPPED)) this.skipped += 1;
    else {
      const volumes = history.volumes.filter(({ through }) => through <= position);
      yield* this.snapshotOf(checkpoint, walk, volumes);
    }
  }

  private *snapshotOf(checkpoint: Checkpoint, walk: SnapshotWalk, volumes: readonly VolumeInfo[]): Work<void> {
    const { round, position, size } = checkpoint;
    const head = { round, position, size, volumes };
    // If the file comes back damaged, this work starts again, and the walk is used up.
    checkpoint.walk = undefined;
    const file = yield* call('keep', 'snapshots', round, snapshotChunks(head, walk));
    if (this.due[0] !== checkpoint) return;
    const problem = yield* checkSnapshot(file);
    if (this.due[0] !== checkpoint) return;
    if (problem) {
      const text = `${file.name} cannot be read back (${problem.bad}): keeps the log, which grows; please report this bug`;
      this.parts.send({ type: 'log', level: 'error', text });
      return yield* this.removeUnused();
    }
    this.skipped = 0;
    this.kept = [...this.kept, { round, file, volumes }].slice(-KEPT);
    yield* this.removeUnused();
    const [oldest] = this.kept;
    if (this.kept.length === KEPT && oldest) this.parts.cut(oldest.round);
  }

  private *removeUnused(): Work<void> {
    if (this.keepsAll) return;
    this.removing = true;
    yield* call('removeOthers', 'snapshots', new Set(this.kept.map((one) => one.file.name)));
    yield* call('removeOthers', 'history', new Set(this.usedVolumes().map(({ name }) => name)));
    this.removing = false;
  }

  /** Also those that were replaced since the older snapshot. Readings may still use them, and peers fetch them. */
  private usedVolumes(): readonly VolumeInfo[] {
    return [...this.kept.flatMap(({ volumes }) => volumes), ...this.parts.history.volumes];
  }
}

function floorsOf({ roomsByKey }: Pick<ChatState, 'roomsByKey'>): Floors {
  const floors = new Map<string, Floor>();
  for (const { key, floor } of roomsByKey.values()) if (floor.position > 0) floors.set(key, floor);
  return floors;
}
