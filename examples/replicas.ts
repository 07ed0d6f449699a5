// Three servers in one process agree on a set of words, although their leader crashes on the way. Each server has a replica, a
// disk and a state machine. Messages are function calls here; a real cluster uses sockets.
import {
  DEFAULT_PAXOS_LIMITS,
  type DurableWrite,
  type Effect,
  type PaxosMessage,
  Replica,
  type RequestId,
  type StoredState,
  seededRandom,
} from 'synod/paxos';

const IDS = [1, 2, 3];

/** The state that survives a crash. A real implementation writes a file, and calls `fsync` before `write` returns. */
class Disk {
  stored: StoredState | undefined;

  write({ state = this.stored?.state, accepted = [] }: DurableWrite): void {
    if (!state) return;
    const values = new Map(this.stored?.accepted.map((value) => [value.round, value]));
    for (const value of accepted) values.set(value.round, value);
    this.stored = { state, first: 0, accepted: [...values.values()].sort((a, b) => a.round - b.round) };
  }
}

class Server {
  /** The state machine: all committed words, each once. */
  readonly words = new Set<string>();
  /** Words that were proposed here and are not committed yet. */
  private readonly pending = new Set<string>();
  private readonly replica: Replica;
  private readonly ticking: NodeJS.Timeout;
  private isRunning = true;

  constructor(
    readonly id: number,
    private readonly disk: Disk,
  ) {
    const options = {
      me: id,
      servers: IDS,
      random: seededRandom(id),
      limits: DEFAULT_PAXOS_LIMITS,
      assemble: (commands: readonly Uint8Array[]) => Buffer.from(commands.map(textOf).join(' ')),
    };
    this.replica = new Replica(options, disk.stored);
    this.soon(() => this.replica.start(performance.now()));
    this.ticking = setInterval(() => this.soon(() => this.replica.tick(performance.now())), 10);
  }

  get leads(): boolean {
    return this.isRunning && this.replica.view().role === 'leader';
  }

  add(word: string): void {
    this.pending.add(word);
    this.soon(() => this.replica.propose([Buffer.from(word)], performance.now()));
  }

  receive(from: number, message: PaxosMessage, requestId?: RequestId): void {
    this.soon(() => this.replica.step(from, message, performance.now(), requestId));
  }

  crash(): void {
    this.isRunning = false;
    clearInterval(this.ticking);
  }

  /**
   * Schedules a call of the replica. Calls run one at a time, and the effects of each are performed before the next.
   */
  private soon(call: () => readonly Effect[]): void {
    setImmediate(() => {
      if (this.isRunning) for (const effect of call()) this.perform(effect);
    });
  }

  private perform(effect: Effect): void {
    switch (effect.type) {
      case 'persist': // Write first. The effects in `then` depend on the write.
        this.disk.write(effect.write);
        for (const next of effect.then) this.perform(next);
        return;
      case 'broadcast':
        for (const server of servers.values()) if (server !== this) server.receive(this.id, effect.message);
        return;
      case 'loopback':
        return this.receive(this.id, effect.message);
      case 'request': // A real server uses the request ID to route the reply. Here any number will do.
        return servers.get(effect.to)?.receive(this.id, effect.message, 0);
      case 'reply': // The server may have restarted since it asked. Its new replica then ignores the reply.
        return servers.get(effect.to)?.receive(this.id, effect.message);
      case 'commit':
        for (const word of textOf(effect.value).split(' ').filter(Boolean)) {
          this.words.add(word);
          this.pending.delete(word);
        }
        return;
      case 'role': // A new leader may lack the pending words, so propose them again. A set ignores duplicates.
        if (effect.leader.server === 0) return;
        return this.soon(() =>
          this.replica.propose(
            [...this.pending].map((word) => Buffer.from(word)),
            performance.now(),
          ),
        );
      case 'wake':
        setTimeout(() => this.soon(() => this.replica.tick(performance.now())), effect.afterMs).unref();
        return;
      case 'behind': // The log is never truncated in this example, so no server needs a snapshot.
        return;
      case 'halt':
        throw new Error(effect.reason);
    }
  }
}

function textOf(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString();
}

async function until(holds: () => boolean): Promise<void> {
  while (!holds()) await new Promise((resolve) => setTimeout(resolve, 10));
}

const disks = new Map(IDS.map((id) => [id, new Disk()]));
const servers = new Map<number, Server>();
const start = (id: number) => servers.set(id, new Server(id, disks.get(id) ?? new Disk()));
const all = () => [...servers.values()];

IDS.forEach(start);
await until(() => all().some(({ leads }) => leads));
for (const server of all()) server.add(`hello-from-${server.id}`);

const leader = all().find(({ leads }) => leads);
leader?.crash();
for (const server of all()) if (server !== leader) server.add(`still-here-${server.id}`);
await until(() => all().some((server) => server !== leader && server.words.size >= 4));

if (leader) start(leader.id);
await until(() => new Set(all().map(({ words }) => [...words].join(' '))).size === 1);
for (const { id, words } of all()) console.log(`server ${id}: ${[...words].join(' ')}`);
for (const server of all()) server.crash();
