/**
 * The last phase of some runs: the cluster is restored twice from the same backup. Each time, a minority of the servers miss the restore,
 * and keep their old data or have none. A restore starts a new log, which the invariant checks of checks.ts cannot follow, so this phase
 * checks only what users and operators would see.
 */

import { ChatMachine } from '../../../src/chat/machine';
import { type Random, randomInt } from '../../../src/lib/prng';
import { decodeBatch } from '../../../src/protocol/wire/batch';
import { openStored } from '../../../src/store/data-folder/load';
import type { Snapshot } from '../../../src/store/data-folder/snapshot-file';
import { History } from '../../../src/store/history/history';
import { writeSegment } from '../../../src/store/history/segment';
import { finish } from '../../../src/store/journal/file-tasks';
import { memoryStorage } from '../../../src/store/journal/server-storage';
import type { KeptFile } from '../../../src/store/journal/storage';
import { eraseAll, keepSnapshot } from '../../../src/tools/backup/folder';
import { restoreInto } from '../../../src/tools/backup/restore';
import type { CoreInternals, Watched } from './checks';
import type { ServerSlot, VirtualCluster } from './cluster';
import { readRoom } from './kept-files';
import { Violation } from './trace';

const ROOM = 'lobby';
/** How much later the restored servers start than those that missed the restore, which thus have a chance to form a cluster first. */
const HEAD_START_MS = 300;

/** Runs the cluster until the condition holds. @throws Violation if that takes too long */
export type Await = (what: string, condition: () => boolean) => Promise<void>;

export class Restores {
  private readonly files = memoryStorage();
  private readonly logIds = new Set<string>();
  /** The texts that were posted after the first restore. They are not in the backup, so the second restore must remove them. */
  private readonly undone: string[] = [];

  constructor(
    private readonly cluster: VirtualCluster,
    private readonly random: Random,
    private readonly until: Await,
  ) {}

  async run(): Promise<void> {
    const { cluster } = this;
    const file = await this.backUp(Math.ceil(cluster.checks.chosen.length * (1 + this.random.next()) * 0.5));
    const kept = cluster.checks.messagesBefore(ROOM, (await this.open(file)).chat.position);
    cluster.checksRounds = false;
    for (const { core } of cluster.running) this.logIds.add(core.logId);
    // Post more after the first restore than after the second. A server that misses the second restore then has the longer log, and must
    // still give it up.
    for (const messages of [4, 1]) await this.restore(file, kept, messages);
  }

  private async backUp(rounds: number): Promise<KeptFile> {
    const chat = new ChatMachine();
    const history = new History([], 0);
    for (const [round, value] of this.cluster.checks.chosen.slice(0, rounds).entries()) {
      const batch = decodeBatch(value);
      if (!('bad' in batch)) history.onApplied(chat.apply(round, batch));
    }
    const events = history.takeSegment();
    if (events) history.onKept(await finish(writeSegment(events), this.files));
    await eraseAll(this.files, chat, history);
    return keepSnapshot(this.files, chat, history.segments, rounds);
  }

  private async open(file: KeptFile): Promise<Snapshot> {
    return (await openStored(this.files, file)) as Snapshot;
  }

  private async restore(file: KeptFile, kept: readonly string[], messages: number): Promise<void> {
    const { cluster, random } = this;
    const restored = [...cluster.servers];
    const take = () => restored.splice(randomInt(random, 0, restored.length), 1);
    const leftOver = cluster.f > 0 ? take() : [];
    const others = cluster.f > 1 ? take() : [];
    // A second server that misses the restore either has no data, or is restored and starts late.
    const empty = random.next() < 0.7 ? others : [];
    const isEarly = random.next() < 0.6;
    cluster.note('all', `are restored, but ${leftOver.map(({ id }) => id)} is left over`);
    for (const slot of cluster.servers) {
      slot.hasLostData = leftOver.includes(slot);
      if (!slot.hasLostData || !isEarly) cluster.killServer(slot);
      if (!slot.hasLostData) slot.disk.wipe();
      if (!slot.hasLostData && !empty.includes(slot)) await this.fill(slot, file);
    }
    for (const member of cluster.members) member.onRestored();
    for (const slot of empty) cluster.startServer(slot);
    cluster.scheduler.after(HEAD_START_MS, () => {
      for (const slot of restored) cluster.startServer(slot);
    });
    await this.until('all clients are told of another log', () =>
      cluster.members.every((one) => one.knowsOfOtherLog(cluster.checks)),
    );
    const said: string[] = [];
    for (let index = 0; index < messages; index += 1) said.push(...(await this.talk()));
    for (const slot of cluster.servers) cluster.startServer(slot);
    await this.until('all servers have the restored log', () => this.areEqual());
    await this.check([...kept, ...said]);
    this.undone.push(...said);
    cluster.checks.paths.take('a backup restored');
  }

  private async fill(slot: ServerSlot, file: KeptFile): Promise<void> {
    const storage = await this.cluster.openStopped(slot);
    await storage.load();
    await restoreInto([storage], await this.open(file), this.files, this.cluster.identityOf(slot));
    await storage.close();
  }

  /** Each client posts a message. @returns the confirmed texts */
  private async talk(): Promise<readonly string[]> {
    const { members } = this.cluster;
    const said: string[] = [];
    for (const member of members) member.process.guard(() => void said.push(member.say(ROOM)))();
    await this.until('all that is said is confirmed', () => members.every(({ isDone }) => isDone));
    return said.filter((text) => members.some((member) => member.isConfirmed(text)));
  }

  private areEqual(): boolean {
    const { running, servers, checks } = this.cluster;
    const states = new Set(running.map(({ core }) => (core as unknown as CoreInternals).context.chat.digest()));
    return running.length === servers.length && states.size === 1 && running.every((one) => checks.isVoter(one));
  }

  private async check(expected: readonly string[]): Promise<void> {
    const { watched, process } = this.cluster.servers[0] as ServerSlot;
    const { context } = (watched as Watched).core as unknown as CoreInternals;
    const { logId } = context.chat;
    if (this.logIds.has(logId)) throw new Violation('restores', `the log has the ID ${logId} of an earlier one`);
    this.logIds.add(logId);
    let found: ReadonlySet<string> | undefined;
    process?.guard(() =>
      context.files.run(
        () => readRoom(context, ROOM, 0),
        (messages = []) => {
          found = new Set(messages.map(({ text }) => text));
        },
      ),
    )();
    await this.until('the history is read', () => found !== undefined);
    const lost = expected.find((text) => !found?.has(text));
    if (lost !== undefined) throw new Violation('restores', `${lost} is lost`);
    const back = this.undone.find((text) => found?.has(text));
    if (back !== undefined) throw new Violation('restores', `${back} is back, from before the last restore`);
  }
}
