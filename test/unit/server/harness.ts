/** The core of a single server in a cluster of one. The test controls its clock and its disk. */

import { type Command, toGroupCommands } from '../../../src/chat/api/commands';
import type { Rescue } from '../../../src/chat/features/accounts/people';
import { OPEN_TO_ALL } from '../../../src/chat/values/access-rules';
import { acksIn } from '../../../src/client/session/posts';
import { DEFAULT_LIMITS, DEFAULT_TIMEOUTS, limitsOf } from '../../../src/config/limits';
import type { ServerLimits } from '../../../src/config/server-limits';
import { seededRandom } from '../../../src/lib/prng';
import { encodeEntry } from '../../../src/protocol/wire/batch';
import type { AckRun, ClientRequest, ServerMessage } from '../../../src/protocol/wire/client';
import { type Addressee, PROTOCOL_VERSION } from '../../../src/protocol/wire/frames';
import { ServerCore } from '../../../src/server/core';
import type { ServerEffect } from '../../../src/server/state/context';
import { executeTask } from '../../../src/store/journal/file-tasks';
import { MemoryDisk } from '../../../src/store/journal/memory-disk';
import { memoryStorage } from '../../../src/store/journal/server-storage';
import { isDamagedFile } from '../../../src/store/journal/storage';
import { openRequest, sessionId } from '../../support/people';
import { memoryDatabase } from '../store/search/in-memory';

export const LIMITS = limitsOf(DEFAULT_TIMEOUTS, DEFAULT_LIMITS);

/** Rate limits for posts that no test reaches. The harness uses them by default, and tests of rate limiting pass lower ones. */
export const FAST = { postsPerSecond: 1_000_000, postBurst: 1_000_000 };

export class ServerHarness {
  nowMs = 1000;
  /** How far the server's wall clock is ahead of the correct time. */
  aheadMs = 0;
  /** Whether writes become durable at once. */
  diskWorks = true;
  private readonly numbers = new Map<number, number>();
  readonly told: { readonly assignments: readonly number[]; readonly message: ServerMessage }[] = [];
  readonly effects: ServerEffect[] = [];
  private readonly waiting: Extract<ServerEffect, { readonly type: 'persist' }>[] = [];
  readonly disk = new MemoryDisk();
  readonly storage = memoryStorage(this.disk);
  /** File tasks that the core has requested. They wait here until the test calls `work`. */
  readonly files: Extract<ServerEffect, { readonly type: 'files' }>[] = [];
  readonly index = memoryDatabase();
  readonly core: ServerCore;
  readonly options: { maxVersion: number };

  constructor(
    serverLimits: Partial<ServerLimits> = {},
    randomBytes = (count: number): Uint8Array => new Uint8Array(count).fill(7),
    access = OPEN_TO_ALL,
    balancers = ['the balancer'],
    maxVersion = PROTOCOL_VERSION,
    chat = { ...LIMITS.chat, invitationsPerMember: 5 },
  ) {
    const clock = { monotonicMs: () => this.nowMs, wallMs: () => WALL_START_MS + this.nowMs + this.aheadMs };
    const limits = { ...LIMITS, chat, server: { ...LIMITS.server, ...FAST, ...serverLimits } };
    const options = {
      id: 1,
      cluster: 'test',
      servers: [1],
      instance: 'abcd',
      pid: 1,
      clock,
      random: seededRandom(1),
      randomBytes,
      balancers,
      balancerKey: () => '',
      access,
      limits,
      maxVersion,
    };
    this.options = options;
    this.core = new ServerCore(options, { log: undefined, snapshot: undefined, missing: [], mayBootstrap: false });
    this.perform(this.core.start());
    this.pass(2000);
  }

  /** Advances the clock by `ms`, and ticks the core every `tickMs`. */
  pass(ms: number, tickMs = 10): void {
    for (const end = this.nowMs + ms; this.nowMs < end; this.nowMs += tickMs) this.perform(this.core.tick());
  }

  assign(assignment: number): void {
    this.perform(this.core.onBalancer({ type: 'assign', assignment }));
  }

  gone(assignment: number, hasLeft = true): void {
    this.perform(this.core.onBalancer({ type: 'gone', assignment, hasLeft }));
  }

  request(assignment: number, request: ClientRequest | { readonly bad: string }): void {
    this.perform(this.core.onClient(assignment, request));
  }

  open(assignment: number, client: number, nick: string, more: Partial<Parameters<typeof openRequest>[2]> = {}): void {
    const logId = more.resume ? this.core.logId : '';
    this.request(assignment, openRequest(client, this.nonce(assignment), { nick, logId, ...more }));
  }

  /**
   * Puts the commands of `send` into a single log round, by holding back disk writes while earlier rounds are in flight.
   * @param begin must start two rounds, after which the server batches further commands
   */
  inOneRound(begin: () => void, send: () => void): void {
    this.diskWorks = false;
    begin();
    send();
    this.diskWorks = true;
    this.sync();
    this.pass(10);
  }

  /** Proposes a rescue (an account recovery that is authorized by a server key), as `synod people recover --server-key` does. */
  rescue(rescue: Rescue): void {
    this.perform(this.core.proposeRescue(rescue));
  }

  /** Requests a login challenge on this assignment, and returns the nonce that the client must sign. */
  nonce(assignment: number): Uint8Array {
    this.request(assignment, { type: 'greet' });
    const challenge = this.toldTo(assignment, 'challenge').at(-1);
    if (!challenge) throw new Error('there is no challenge');
    return challenge.nonce;
  }

  /** Connects a client on a new assignment, opens its session, subscribes it to live events, and joins the lobby. */
  enter(assignment: number, client: number, nick: string): void {
    this.assign(assignment);
    this.open(assignment, client, nick);
    this.request(assignment, { type: 'read', after: this.core.status().position });
    this.submit(assignment, client, 1, [{ type: 'join', room: 'lobby' }]);
  }

  submit(assignment: number, client: number, firstSeq: number, commands: readonly Command[], settled = 0): void {
    this.request(assignment, { type: 'submit', group: groupOf(client, firstSeq, commands, settled) });
  }

  /** Proposes commands as if the client had sent them through another server. */
  forward(client: number, firstSeq: number, commands: readonly Command[]): void {
    this.propose(groupOf(client, firstSeq, commands));
  }

  propose(entry: Uint8Array): void {
    this.perform(this.core.onBackup({ type: 'Forward', serial: 0, commands: [entry] }, 0));
  }

  /** Returns all messages of the given type that the server has sent to this assignment. */
  toldTo<Type extends ServerMessage['type']>(assignment: number, type: Type): Extract<ServerMessage, { type: Type }>[] {
    return this.told
      .filter(({ assignments, message }) => assignments.includes(assignment) && message.type === type)
      .map(({ message }) => message as Extract<ServerMessage, { type: Type }>);
  }

  /** Returns the commands that were confirmed to a client, either by an explicit ack or by the delivery of its own messages. */
  acked(assignment: number, client: number): readonly AckRun[] {
    return this.told
      .filter(({ assignments }) => assignments.includes(assignment))
      .flatMap(({ message }) => {
        if (message.type === 'acks') return message.runs;
        return message.type === 'deliver' ? acksIn(message.runs, sessionId(client)) : [];
      });
  }

  /** Completes all pending disk writes. */
  sync(): void {
    for (const { then } of this.waiting.splice(0)) this.perform(this.core.onDurable(then));
  }

  /** Runs the core's file tasks until none is left, or `max` are done. */
  async work(max = Number.POSITIVE_INFINITY): Promise<void> {
    for (let done = 0; done < max; done += 1) {
      const next = this.files.shift();
      if (!next) return;
      const { id, task } = next;
      const effects = await executeTask(task, this.storage).then(
        (result) => this.core.onFiles(id, result),
        (error) => {
          if (isDamagedFile(error)) return this.core.onDamagedFile(id, error);
          throw error;
        },
      );
      this.perform(effects);
    }
  }

  /** Records a message to clients, and checks that the messages to each assignment are numbered consecutively. */
  private tell(to: readonly Addressee[], message: ServerMessage): void {
    for (const { assignment, number } of to) {
      const expected = (this.numbers.get(assignment) ?? 0) + 1;
      if (number !== expected) throw new Error(`assignment ${assignment} got message ${number}, not ${expected}`);
      this.numbers.set(assignment, number);
    }
    this.told.push({ assignments: to.map(({ assignment }) => assignment), message });
  }

  perform(effects: readonly ServerEffect[]): void {
    for (const effect of effects) {
      this.effects.push(effect);
      if (effect.type === 'toClients') this.tell(effect.to, effect.message);
      if (effect.type === 'persist') this.waiting.push(effect);
      if (effect.type === 'files') this.files.push(effect);
    }
    for (const effect of effects)
      if (effect.type === 'index') this.perform(this.core.onIndex(effect.id, this.index.run(effect.task)));
    if (this.diskWorks && this.waiting.length > 0) this.sync();
  }
}

export function say(text: string, room = 'lobby'): Command {
  return { type: 'say', room, text, kind: 'message' };
}

export function groupOf(client: number, firstSeq: number, commands: readonly Command[], settled = 0): Uint8Array {
  return encodeEntry({
    type: 'group',
    session: sessionId(client),
    firstSeq,
    settled,
    commands: toGroupCommands(commands),
  });
}

/** The time on a server's wall clock when it starts. */
export const WALL_START_MS = 1_700_000_000_000;

/** Limits for tests that send many queries while no time passes. */
export const UNLIMITED_QUERIES = { answerBytesAtOnce: 1e12, answerBytesPerTick: 1e12 };
