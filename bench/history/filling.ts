/**
 * Generates a server's data quickly: it applies commands directly to a build's real state machine, without Paxos or sockets, and writes
 * history segments and a snapshot. The generated users are numbered from 0.
 */
import type { Command, Entry } from '../../src/chat/api/commands';
import type { ChatMachine } from '../../src/chat/machine';
import type { ClusterConfig } from '../../src/config/schema';
import type { History } from '../../src/store/history/history';
import type { Storage } from '../../src/store/journal/storage';
import type { Modules } from '../against/modules';

/** The approximate overhead of a group of commands in the log, without its texts. */
const GROUP_BYTES = 60;

export class Filling {
  readonly chat: ChatMachine;
  private readonly history: History;
  private readonly seqs = new Map<number, number>();
  /** The time of the first generated round. It is recent, so that no periodic clean-up becomes due during a measurement. */
  private readonly startMs = Date.now() - 3_600_000;
  private round = 0;
  /** Bytes of the log since the last segment. */
  private bytes = 0;

  private constructor(
    readonly build: Modules,
    private readonly config: ClusterConfig,
    private readonly storage: Storage,
  ) {
    this.chat = new build.ChatMachine();
    this.history = new build.History([], 0);
    this.apply({ type: 'log-id', id: '00000000000000ff', version: build.PROTOCOL_VERSION });
    this.apply({ type: 'version', version: build.PROTOCOL_VERSION });
    this.apply({ type: 'limits', limits: config.limits.chat });
  }

  static async begin(build: Modules, config: ClusterConfig, folder: string): Promise<Filling> {
    const storage = await build.openStorage(folder, build.identityOf(config, { id: 1 }));
    await storage.load();
    return new Filling(build, config, storage);
  }

  /** Adds a person to the chat and to these rooms. Pass their public `key` if a client will log in as them. */
  addPerson(person: number, rooms: readonly string[], key?: string): void {
    const session = sessionOf(person);
    this.apply({
      type: 'open',
      session,
      key: key ?? Buffer.alloc(32, session).toString('base64url'),
      device: 'bench',
      code: '',
      named: false,
      anonymous: false,
      nick: nickOf(person),
      server: 1,
      assignment: '',
      resume: false,
      position: 0,
      epoch: '',
      settled: 0,
    });
    this.post(person, ...rooms.map((room): Command => ({ type: 'join', room })));
  }

  post(person: number, ...commands: readonly Command[]): void {
    this.apply(this.group(person, ...commands));
  }

  /** Returns the command that sends a direct message in this build. Older builds have a separate command type for direct messages. */
  directMessage(nick: string, text: string): Command {
    const isOlder = this.build.GroupCommand.members.some(({ type }) => String(type) === 'direct');
    return { type: isOlder ? 'direct' : 'say', room: `@${nick}`, nick, text, kind: 'message' } as Command;
  }

  group(person: number, ...commands: readonly Command[]): Entry {
    const settled = this.seqs.get(person) ?? 0;
    this.seqs.set(person, settled + commands.length);
    return {
      type: 'group',
      session: sessionOf(person),
      firstSeq: settled + 1,
      settled,
      commands: this.build.toGroupCommands(commands),
    };
  }

  /**
   * Applies the entries as one round. Commands that do not fit into the round's work budget are applied in further rounds.
   * @throws if a command is refused
   */
  apply(...entries: readonly Entry[]): void {
    const time = this.startMs + this.round;
    const { runs, outcomes, deferred } = this.chat.apply(this.round, { time, monotonicTime: time, entries });
    const refused = outcomes.find(({ refusal }) => refusal);
    if (refused) throw new Error(`a generated command was refused: ${JSON.stringify(refused.refusal)}`);
    this.history.append(runs);
    for (const { texts } of runs) this.bytes += texts.bytes.length + GROUP_BYTES;
    this.round += 1;
    if (deferred.size > 0) this.apply(...entries.filter((one) => one.type === 'group' && deferred.has(one.session)));
  }

  get isSegmentDue(): boolean {
    return this.bytes >= this.config.limits.server.snapshotBytes;
  }

  async writeSegment(): Promise<void> {
    const events = this.history.takeSegment();
    this.bytes = 0;
    if (events) this.history.onKept(await this.build.finish(this.build.writeSegment(events), this.storage));
  }

  /** Writes the last segment and a snapshot. @returns the snapshot's round */
  async end(): Promise<number> {
    await this.writeSegment();
    const { round } = this;
    const head = { round, position: this.chat.position, size: 0, segments: this.history.segments };
    const { finish, snapshotChunks, writeParts } = this.build;
    const walk = this.chat.beginSnapshot();
    const partBytes = this.config.limits.server.snapshotPartBytes;
    const write = (copy: number) => finish(writeParts(walk.image, { partBytes, copy, earlier: [] }), this.storage);
    // A server that has run for a while keeps two copies of each snapshot part, so write both copies here too.
    await write(1);
    await this.storage.keep('snapshots', round, snapshotChunks(head, walk, await write(0)));
    await this.storage.close();
    return round;
  }
}

export function nickOf(person: number): string {
  return `filler-${person}`;
}

function sessionOf(person: number): string {
  return (person + 1).toString(16).padStart(16, '0');
}
