/** Implements the library's `Chat` on top of a `ChatSession`. */

import { hostname } from 'node:os';
import { type Command, PLACEHOLDER } from '../../chat/api/commands';
import { type ArgsParameter, problemIn, type QueryKind, queryOf, type RowsOf } from '../../chat/api/queries';
import { type Attachment, safeName } from '../../chat/values/attachments';
import { MAX_LEASE_MS, MIN_LEASE_MS } from '../../chat/values/limits';
import { MAX_PAGE_MESSAGES } from '../../config/client-limits';
import type { KeyTarget } from '../../config/keys/key-file';
import { knownAddressesOf } from '../../config/keys/known-addresses';
import type { Limits } from '../../config/limits';
import { type Cancel, freshRandom, settledWithin, thisMachine } from '../../lib/machine';
import { ChatSession, type SessionHooks } from '../session/chat-session';
import { Client, type ConnectOptions } from '../session/client';
import { type ClientEvent, type ErrorEvent, isOtherLog, type UploadEvent } from '../session/events';
import { DEFAULT_LEASE_MS, Lease } from '../session/lease';
import type { TransferError } from '../session/transfers';
import { badOption, checkNumber, checkSignal, checkTexts, commandOf, messageCommandOf } from './arguments';
import type {
  Answers,
  Chat,
  ChatCommand,
  ChatEvent,
  ConsumeOptions,
  Content,
  Found,
  Lock,
  LockOptions,
  Message,
  PostOptions,
  UploadOptions,
} from './chat';
import { Consumer, type ConsumerSource } from './consumer';
import { errorOf, SynodError } from './error';
import { chatEventOf, EventQueue, MAX_UNREAD, MAX_UNREAD_BYTES, messageOf } from './event-queue';
import { createClientTransport, type NodeTransport } from './transport';

/** @internal */
export interface OpenOptions
  extends KeyTarget,
    Pick<ConnectOptions, 'signer' | 'otherSigner' | 'code' | 'isToken' | 'nick' | 'named' | 'addressBook'> {
  readonly limits: Limits;
  readonly timeoutMs: number;
  readonly signal: AbortSignal | undefined;
}

/** How long `close` waits for the servers while posts are still unconfirmed. */
const CLOSE_MS = 10_000;
/** How long `close` waits for the servers if no post is pending. */
const IDLE_CLOSE_MS = 1000;
/**
 * A consumer reads events through a separate session, and then waits this long for the main session to receive the same
 * event. After that, it posts a no-op command, whose outcome proves that the main session's server has caught up.
 */
const DELIVERY_MS = 50;

const CLOSED: ErrorEvent = { type: 'error', code: 'closed', message: 'the connection to the chat is closed' };

/** @internal Opens a chat, and rejects with a `SynodError` if its session cannot be opened. */
export async function openChat(options: OpenOptions): Promise<Chat> {
  const { limits, security, endpoints, url } = options;
  const addressBook = knownAddressesOf({ url, balancers: endpoints, gateways: [] }, options, Boolean(options.code));
  const transport = createClientTransport({ limits: limits.transport, random: freshRandom(), security });
  const chat = new OpenChat({ ...options, addressBook }, transport);
  const error = await chat.opened.promise;
  if (error) throw error;
  return chat;
}

class OpenChat implements Chat {
  /** Resolves when the session is open, or with the error that prevents it. */
  readonly opened = Promise.withResolvers<SynodError | undefined>();
  private readonly ended: Promise<void>;
  private readonly session: ChatSession;
  private state: 'opening' | 'open' | 'over' = 'opening';
  private readonly unread = new EventQueue();
  private readonly consumers = new Set<Consumer>();
  /** The extra sessions through which consumers read. Each is removed when it has ended. */
  private readonly readers = new Set<ChatSession>();
  private readonly leases = new Set<Lease>();
  /** How many commands and queries are pending. */
  private pendingRequests = 0;
  /** How many loops iterate over the chat. */
  private loops = 0;
  private nextEvent = Promise.withResolvers<void>();
  private readonly cancelTimeout: Cancel;

  constructor(
    private readonly options: OpenOptions,
    private readonly transport: NodeTransport,
  ) {
    const ready = () => (this.loops > 0 && this.pendingRequests === 0 ? this.unread.untilCapacity() : undefined);
    this.session = this.open({ onEvent: (event) => this.onEvent(event), ready });
    this.ended = this.session.ended.then((why) => this.onEnd(why));
    this.cancelTimeout = thisMachine.timers.after(options.timeoutMs, () => this.onUnreachable());
    options.signal?.addEventListener('abort', this.onAbort);
  }

  get nick(): string {
    return this.session.nick;
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<ChatEvent, void, undefined> {
    this.loops += 1;
    try {
      while (await this.unread.peek()) {
        // Another loop over the same chat may have taken the event since `peek`.
        const event = this.unread.shift();
        if (event) yield event;
      }
    } finally {
      this.loops -= 1;
      this.unread.resume();
    }
  }

  async *consume(name: string, options: ConsumeOptions = {}): AsyncGenerator<ChatEvent & Answers, void, undefined> {
    const { onRefused } = options;
    if (onRefused !== undefined && typeof onRefused !== 'function') throw badOption('onRefused', 'a function');
    const source: ConsumerSource = {
      machine: thisMachine,
      textBytes: this.options.limits.client.textBytes,
      post: (command) => this.outcomeOf(command),
      send: (command) => this.send(command),
      query: (what, ...args) => this.query(what, ...args),
      read: (after, queue) => this.read(after, queue),
      untilApplied: (position) => this.untilApplied(position),
    };
    const consumer = new Consumer(name, source, options);
    this.consumers.add(consumer);
    try {
      yield* consumer.events();
    } finally {
      this.consumers.delete(consumer);
    }
  }

  async post(room: string, content: Content, options?: PostOptions): Promise<Message> {
    const message = messageCommandOf(room, content, options);
    let posted: Message | undefined;
    await this.request(() =>
      this.session.say(message, (committed) => {
        posted = messageOf(committed, this.session);
        this.enqueue(posted);
      }),
    );
    const { roomId, index } = posted as Message;
    if (!options?.urgent) return posted as Message;
    const urgency = await this.withoutBackpressure(() => this.session.urgencyOf(roomId ?? room, index));
    return { ...(posted as Message), urgency };
  }

  async send(given: ChatCommand): Promise<void> {
    const command = commandOf(given);
    await this.request(() => this.session.post(command));
  }

  async lock(name: string, options: LockOptions = {}): Promise<Lock> {
    const { room = '', why = '', leaseMs = DEFAULT_LEASE_MS, wait = true, signal } = options;
    checkTexts({ name, room, why });
    checkNumber('leaseMs', leaseMs, MIN_LEASE_MS, MAX_LEASE_MS);
    checkSignal(signal);
    const aborted = { type: 'error', code: 'aborted', message: `waiting for the lock ${name} was aborted` } as const;
    const failure = ({ code, message }: ErrorEvent) =>
      code === aborted.code ? new SynodError(code, message, { cause: signal?.reason }) : errorOf({ code, message });
    if (signal?.aborted) throw failure(aborted);
    const lost = new AbortController();
    const onLost = (error: ErrorEvent) => {
      this.leases.delete(lease);
      lost.abort(errorOf(error));
    };
    const session: ConstructorParameters<typeof Lease>[0] = {
      post: (command) => this.outcomeOf(command),
      query: (what, ...args) => this.query(what, ...args).catch(() => undefined),
    };
    const lease = new Lease(session, thisMachine, { name, room, why, leaseMs, wait, onLost });
    this.leases.add(lease);
    const giveUp = () => lease.stop(aborted);
    signal?.addEventListener('abort', giveUp);
    const fence = await lease.granted;
    signal?.removeEventListener('abort', giveUp);
    if (typeof fence !== 'number') {
      this.leases.delete(lease);
      throw failure(fence);
    }
    const release = () => {
      onLost({ type: 'error', code: 'no-claim', message: `the lock ${name} was released` });
      return lease.release();
    };
    return { fence, signal: lost.signal, release };
  }

  async upload(room: string, name: string, content: Blob | Uint8Array, options: UploadOptions = {}) {
    const { text, target, inRoom, onProgress, signal } = options;
    checkTexts({ room, name });
    const blob =
      content instanceof Blob ? content : ArrayBuffer.isView(content) && new Blob([content as Uint8Array<ArrayBuffer>]);
    if (!blob) throw badOption('content', 'a Blob or a Uint8Array');
    const read = async (offset: number, length: number) =>
      new Uint8Array(await blob.slice(offset, offset + length).arrayBuffer());
    const file = { room, name: safeName(name), bytes: blob.size, read, text, target, inRoom };
    const onStep = ({ sent, isOver }: UploadEvent) => !isOver && queueMicrotask(() => onProgress?.(sent));
    const { position } = await this.request(() => this.session.upload(file, onStep, signal));
    return { position };
  }

  async *download(file: Attachment): AsyncGenerator<Uint8Array> {
    const parts = this.session.download(file);
    const next = () =>
      parts.next().catch(({ code, message }: TransferError): ErrorEvent => ({ type: 'error', code, message }));
    for (let part = await this.request(next); !part.done; part = await this.request(next)) yield part.value;
  }

  async history(room: string, { before = 0, limit = 20 } = {}): Promise<readonly Message[]> {
    checkTexts({ room });
    const { messages } = await this.request(() =>
      this.session.sendQuery({ type: 'history', room, ...pageOf(before, limit) }),
    );
    return messages.filter((message) => message.type === 'message').map((message) => messageOf(message, this.session));
  }

  async search(text: string, { before = 0, limit = 20 } = {}): Promise<Found> {
    checkTexts({ text });
    const query = { type: 'search', room: '', text, ...pageOf(before, limit) } as const;
    const found = await this.request(() => this.session.sendQuery(query));
    const messages = found.messages.map((hit) => ({ ...messageOf(hit, this.session), matches: hit.matches }));
    return { messages, before: found.before, isComplete: found.indexed === undefined };
  }

  async sidebar(): ReturnType<Chat['sidebar']> {
    return (await this.request(() => this.session.sendQuery({ type: 'sidebar' }))).rows;
  }

  async query<What extends QueryKind>(what: What, ...[args]: ArgsParameter<What>): Promise<RowsOf<What>> {
    const problem = problemIn(queryOf(what, args));
    if (problem) throw new SynodError('bad-option', problem);
    const { rows, more } = await this.request(() => this.session.sendQuery(queryOf(what, args)));
    return Object.assign(rows as RowsOf<What>, more && { more });
  }

  typing(room: string): void {
    checkTexts({ room });
    if (this.state === 'open') this.session.typing(room, true);
  }

  close(): Promise<void> {
    if (this.state !== 'over') {
      this.finish(undefined);
      void closeSession(this.session);
    }
    return this.ended;
  }

  private open(hooks: SessionHooks): ChatSession {
    const { options, transport } = this;
    const settings = { device: hostname(), history: 0, limits: options.limits.client };
    return new ChatSession(
      (all) => new Client({ ...options, ...settings, ...all, transport, machine: thisMachine }),
      hooks,
    );
  }

  /**
   * Opens a separate session for a consumer, so that pausing reads for a slow consumer does not delay the main session's acks.
   */
  private read(after: number, queue: EventQueue): () => void {
    const onEvent = (received: ClientEvent) => {
      const event = chatEventOf(received, this.session);
      if (event) queue.add(event);
      else this.endIfLogReplaced(received);
    };
    const reader = this.open({ onEvent, ready: () => queue.untilCapacity(), after });
    this.readers.add(reader);
    void reader.ended.then((why) => {
      this.readers.delete(reader);
      queue.end(errorOf(why));
    });
    return () => void closeSession(reader);
  }

  private async untilApplied(position: number): Promise<void> {
    const isBehind = () => this.state === 'open' && this.session.state.position < position;
    if (isBehind()) await settledWithin(DELIVERY_MS, this.nextEvent.promise);
    // Post a placeholder and wait for its outcome, which the server reports only after it has applied all earlier
    // rounds.
    if (isBehind()) await this.outcomeOf(PLACEHOLDER);
  }

  private outcomeOf(command: Command): ReturnType<ChatSession['post']> {
    return this.withoutBackpressure(() => this.session.post(command));
  }

  private async request<Result extends object>(
    sendQuery: () => Promise<Result | ErrorEvent>,
  ): Promise<Exclude<Result, ErrorEvent>> {
    const answer = this.state === 'open' ? await this.withoutBackpressure(sendQuery) : CLOSED;
    if ('type' in answer && answer.type === 'error') throw errorOf(answer as ErrorEvent);
    return answer as Exclude<Result, ErrorEvent>;
  }

  /** Awaits a request with backpressure suspended, because its answer may be queued behind any number of unread events. */
  private async withoutBackpressure<Result>(sendQuery: () => Promise<Result>): Promise<Result> {
    const requested = sendQuery();
    this.pendingRequests += 1;
    this.unread.resume();
    const answer = await requested;
    this.pendingRequests -= 1;
    return answer;
  }

  // ---- Session events -----------------------------------------------------------------------------------------------

  private onEvent(received: ClientEvent): void {
    if (received.type === 'welcome' && this.state === 'opening') {
      this.state = 'open';
      this.cancelTimeout();
      this.opened.resolve(undefined);
    }
    this.endIfLogReplaced(received);
    for (const lease of this.leases) lease.onEvent(received);
    const event = chatEventOf(received, this.session);
    if (event) this.enqueue(event);
  }

  private enqueue(event: ChatEvent): void {
    this.nextEvent.resolve();
    this.nextEvent = Promise.withResolvers<void>();
    this.unread.add(event);
    // The queue can overflow despite backpressure, which is off while a request is pending or no loop reads the chat.
    if (this.unread.fill <= 1) return;
    const max = `${MAX_UNREAD} events, or ${MAX_UNREAD_BYTES / 2 ** 20} MB,`;
    this.unread.end(new SynodError('too-slow', `more than ${max} were waiting to be read; consume events faster`));
  }

  /** Ends the chat if the log was replaced or rolled back, as the program's positions, indexes and fencing tokens are then invalid. */
  private endIfLogReplaced(event: ClientEvent): void {
    if (event.type !== 'error' || !isOtherLog(event.code)) return;
    const what = event.code === 'log-rolled-back' ? 'rolled back to an older copy of its log' : 'recreated';
    this.finish({ ...event, message: `the cluster was ${what}, and what you have read may be gone; connect again` });
    this.session.drop();
  }

  private onUnreachable(): void {
    const { endpoints, timeoutMs } = this.options;
    const why = this.session.state.refusal || `none answered at ${endpoints.join(' or ')} in ${timeoutMs / 1000} s`;
    this.refuse(new SynodError('unreachable', `no server reachable: ${why}`));
  }

  private readonly onAbort = (): void => {
    if (this.state !== 'opening') return void this.close();
    this.refuse(new SynodError('aborted', 'connecting was aborted', { cause: this.options.signal?.reason }));
  };

  private refuse(error: SynodError): void {
    this.opened.resolve(error);
    this.session.drop();
  }

  /** Ends all loops, consumers and leases. `failure` is undefined if the program closed the chat itself. */
  private finish(failure: ErrorEvent | undefined): void {
    if (this.state === 'over') return;
    this.state = 'over';
    const error = failure && errorOf(failure);
    this.unread.end(error);
    for (const consumer of this.consumers) consumer.stop(error);
    for (const lease of this.leases) lease.stop(failure ?? CLOSED);
    for (const reader of this.readers) void closeSession(reader);
  }

  /** Cleans up once the session has ended, at which point every post has an outcome. */
  private async onEnd(why: ErrorEvent): Promise<void> {
    this.opened.resolve(errorOf(why));
    this.finish(why);
    this.cancelTimeout();
    this.options.signal?.removeEventListener('abort', this.onAbort);
    await Promise.all(Array.from(this.readers, ({ ended }) => ended));
    await this.transport.close(100);
  }
}

async function closeSession(session: ChatSession): Promise<void> {
  await settledWithin(session.state.unconfirmed > 0 ? CLOSE_MS : IDLE_CLOSE_MS, session.close());
  session.drop();
}

function pageOf(before: number, limit: number): { readonly before: number; readonly limit: number } {
  checkNumber('before', before, 0);
  checkNumber('limit', limit, 1, MAX_PAGE_MESSAGES);
  return { before, limit };
}
