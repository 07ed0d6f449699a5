/**
 * Runs the core of one server in this process, and measures the CPU time and the charged cost of each request. The budgets are too large
 * to delay anything, and the log is not written.
 */
import { randomBytes } from 'node:crypto';
import { setFlagsFromString } from 'node:v8';
import { type Command, toGroupCommands } from '../../src/chat/api/commands';
import { COMMAND_BYTES } from '../../src/chat/rules/work-budget';
import { OPEN_TO_ALL } from '../../src/chat/values/access-rules';
import { acksIn } from '../../src/client/session/posts';
import type { ClusterConfig } from '../../src/config/schema';
import { seededRandom } from '../../src/lib/prng';
import { keyText, type Signer } from '../../src/lib/signer';
import { encodeEntry } from '../../src/protocol/wire/batch';
import type { ClientRequest, ServerMessage } from '../../src/protocol/wire/client';
import { proofOf, sessionOf } from '../../src/protocol/wire/proof';
import { ServerCore } from '../../src/server/core';
import type { ServerEffect } from '../../src/server/state/context';
import { SESSIONS_AT_FULL_RATE } from '../../src/server/state/rate-limiter';
import type { StoredServer } from '../../src/store/data-folder/load';
import { executeTask } from '../../src/store/journal/file-tasks';
import type { Storage } from '../../src/store/journal/storage';
import { IndexDatabase } from '../../src/store/search/database';
import { PART_SIZE } from '../../src/store/search/tasks';
import type { CoreInternals } from '../../test/faults/simulator/checks';
import { openRequest, salt } from '../../test/support/people';

export interface Cost {
  readonly cpuMs: number;
  /** How long the sender's budgets need to recover from the request, under the configured limits. */
  readonly chargedMs: number;
  /** The error code, if the request was refused. */
  readonly refusal: string | undefined;
}

const UNLIMITED = { answerBytesAtOnce: 1e12, answerBytesPerTick: 1e12, postsPerSecond: 1e6, postBurst: 1e9 };
const TICK_MS = 10;
/** A request that has no response after this many ticks fails the benchmark. */
const MAX_TICKS = 3000;

export class MeteredServer {
  readonly index: IndexDatabase;
  private readonly core: ServerCore;
  private readonly effects: ServerEffect[] = [];
  private readonly sessions: string[] = [];
  private received: ServerMessage[] = [];
  /** What each of the three budgets was charged for the present request, in bytes. */
  private charged = { queries: 0, checks: 0, commands: 0 };
  private nowMs = 0;
  private requests = 0;

  constructor(
    private readonly config: ClusterConfig,
    private readonly storage: Storage,
    stored: StoredServer,
    indexFolder: string,
    admin: Signer,
  ) {
    // Run SQLite as the server's search thread does.
    setFlagsFromString('--liftoff-only');
    this.index = new IndexDatabase({ folder: indexFolder, partSize: PART_SIZE, nowMs: () => performance.now() });
    const startMs = Date.now();
    this.core = new ServerCore(
      {
        ...{ id: 1, cluster: 'test', servers: [1], instance: 'abcd', pid: 1, random: seededRandom(1), randomBytes },
        clock: { monotonicMs: () => this.nowMs, wallMs: () => startMs + this.nowMs },
        balancers: ['the balancer'],
        balancerKey: () => '',
        access: { ...OPEN_TO_ALL, firstAdmin: keyText(admin.key) },
        limits: { ...config.limits, server: { ...config.limits.server, ...UNLIMITED } },
      },
      stored,
    );
    this.recordCharges();
    this.effects.push(...this.core.start());
  }

  get chat() {
    return this.context.chat;
  }

  private get context() {
    return (this.core as unknown as CoreInternals).context;
  }

  /** Opens a session that receives live events. @returns its number, for `ask` and `post` */
  async enter(signer: Signer, nick: string, code = ''): Promise<number> {
    const salted = salt(this.sessions.length);
    const session = sessionOf(signer.key, salted);
    const client = this.sessions.push(session);
    this.effects.push(...this.core.onBalancer({ type: 'assign', assignment: client }));
    await this.send(client, { type: 'greet' }, ({ type }) => type === 'challenge');
    const { nonce } = this.received.find((one) => one.type === 'challenge') as { nonce: Uint8Array };
    const signature = proofOf(signer, { nonce, balancer: '', cluster: 'test', session });
    const open = openRequest(0, nonce, { nick, code, key: signer.key, salt: salted, signature });
    const { refusal } = await this.send(client, open, ({ type }) => type === 'welcome');
    if (refusal) throw new Error(`${nick} cannot open a session: ${refusal}`);
    await this.send(client, { type: 'read', after: this.chat.position }, ({ type }) => type === 'page');
    return client;
  }

  ask(client: number, request: object): Promise<Cost> {
    this.requests += 1;
    const id = this.requests;
    const isResponse = (message: ServerMessage) => message.type === 'page' || ('id' in message && message.id === id);
    return this.send(client, { ...request, id } as ClientRequest, isResponse);
  }

  post(client: number, command: Command): Promise<Cost> {
    const session = this.sessions[client - 1] as string;
    const settled = this.chat.sessions.get(session)?.lastSeq ?? 0;
    const commands = toGroupCommands([command]);
    const group = encodeEntry({ type: 'group', session, firstSeq: settled + 1, settled, commands });
    const isResponse = (message: ServerMessage) =>
      message.type === 'acks' || (message.type === 'deliver' && acksIn(message.runs, session).length > 0);
    return this.send(client, { type: 'submit', group }, isResponse);
  }

  /** Lets the server do its background work for this long. */
  async pass(ms: number): Promise<void> {
    for (const end = this.nowMs + ms; this.nowMs < end;) {
      this.nowMs += TICK_MS;
      this.effects.push(...this.core.tick());
      await this.perform();
    }
  }

  private async send(
    client: number,
    request: ClientRequest,
    isResponse: (message: ServerMessage) => boolean,
  ): Promise<Cost> {
    await this.perform();
    this.received = [];
    this.charged = { queries: 0, checks: 0, commands: 0 };
    const before = process.cpuUsage();
    this.effects.push(...this.core.onClient(client, request));
    await this.perform();
    for (let ticks = 0; !this.received.some((one) => isResponse(one) || refusalIn(one)); ticks += 1) {
      if (ticks === MAX_TICKS) throw new Error(`a request of type ${request.type} got no response`);
      await this.pass(TICK_MS);
    }
    const { user, system } = process.cpuUsage(before);
    const { answerBytesPerSec, postsPerSecond } = this.config.limits.server;
    const { queries, checks, commands } = this.charged;
    const seconds = Math.max(
      Math.max(queries, checks) / answerBytesPerSec,
      commands / (COMMAND_BYTES * SESSIONS_AT_FULL_RATE * postsPerSecond),
    );
    return {
      cpuMs: (user + system) / 1000,
      chargedMs: 1000 * seconds,
      refusal: this.received.map(refusalIn).find(Boolean),
    };
  }

  private async perform(): Promise<void> {
    for (let effect = this.effects.shift(); effect; effect = this.effects.shift())
      this.effects.push(...(await this.resultOf(effect)));
  }

  private async resultOf(effect: ServerEffect): Promise<readonly ServerEffect[]> {
    const { core } = this;
    if (effect.type === 'persist') return core.onDurable(effect.then);
    if (effect.type === 'files') return core.onFiles(effect.id, await executeTask(effect.task, this.storage));
    if (effect.type === 'index') return core.onIndex(effect.id, this.index.run(effect.task));
    if (effect.type === 'toClients') this.received.push(effect.message);
    if (effect.type === 'stop' || effect.type === 'damaged') throw new Error(effect.reason);
    return [];
  }

  private recordCharges(): void {
    const { rateLimiter } = this.context;
    for (const budget of ['queries', 'checks'] as const)
      observe(this.context[budget], 'charge', (_reader, _queue, bytes) => (this.charged[budget] += bytes));
    observe(rateLimiter, 'charge', (_owner, bytes) => (this.charged.commands += bytes));
    observe(rateLimiter, 'admits', (_session, count, bytes) => {
      this.charged.commands += Math.max(COMMAND_BYTES * count, bytes);
    });
  }
}

/** Calls `onCall` with the arguments of each call of a method, which may be private. */
function observe(object: object, name: string, onCall: (first: unknown, second: number, third: number) => void): void {
  const method = Reflect.get(object, name).bind(object);
  Reflect.set(object, name, (...args: Parameters<typeof onCall>) => {
    onCall(...args);
    return method(...args);
  });
}

function refusalIn(message: ServerMessage): string | undefined {
  return message.type === 'error' || message.type === 'failed' ? message.code : undefined;
}
