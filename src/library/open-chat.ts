/** Makes a chat from a client: posts return promises, and messages wait in a queue until the program reads them. */

import { hostname } from 'node:os';
import { isConversation } from '../chat/names';
import { Client } from '../client/session/client';
import type { ClientEvent, MessageEvent, PresenceEvent } from '../client/session/events';
import type { Limits } from '../config/limits';
import type { KeyTarget } from '../keys/key-file';
import { type Cancel, freshRandom, thisMachine } from '../lib/machine';
import type { Signer } from '../lib/signer';
import type { Transport } from '../transport/transport';
import { createZeroMqTransport } from '../transport/zeromq';
import type { Chat, Message } from './chat';
import { SynodError } from './error';

export interface OpenOptions extends KeyTarget {
  readonly signer: Signer;
  readonly otherSigner?: () => Signer;
  readonly limits: Limits;
  readonly nick: string;
  readonly room: string;
  readonly history: number;
  readonly timeoutMs: number;
  readonly signal: AbortSignal | undefined;
}

/** How long `close` waits for the outcome of posts, and how long for the end of the session if there are none. Milliseconds. */
const CLOSE_MS = 10_000;
const GOODBYE_MS = 1000;
/** With this many unread messages, nothing more is read from the cluster. */
const MANY_UNREAD = 1000;
/**
 * With more unread messages than this, reading fails. So many can wait if a post has no outcome, or if the program only posts.
 */
const MAX_UNREAD = 10_000;
/** The id of the command that joins the room. The ids of posts are numbers. */
const JOIN = 'join';

type Settle = { readonly resolve: (said: { position: number }) => void; readonly reject: (why: SynodError) => void };

/** @throws SynodError when the room cannot be joined */
export async function openChat(options: OpenOptions): Promise<Chat> {
  const { limits, security } = options;
  const transport = createZeroMqTransport({ limits: limits.transport, random: freshRandom(), security });
  const chat = new OpenChat(options, transport);
  await chat.joined;
  return chat;
}

class OpenChat implements Chat {
  readonly earlier: Message[] = [];
  /** Rejects if the room cannot be joined. */
  readonly joined: Promise<void>;
  private readonly ended: Promise<void>;
  private readonly client: Client;
  private readonly posts = new Map<string, Settle>();
  private postCount = 0;
  private state: 'joining' | 'open' | 'closing' | 'ended' = 'joining';
  /** The error after which no more messages come. */
  private failure: SynodError | undefined;
  /** The last error that was not about a post. If the session ends, this is the reason. */
  private lastError: SynodError | undefined;

  private unread: Message[] = [];
  /** How many loops iterate over the chat. */
  private readers = 0;
  /** Functions that wake the loops which wait for a message. */
  private waiting: (() => void)[] = [];
  /** Resumes reading from the cluster. */
  private readOn: () => void = () => {};

  private onJoined: () => void = () => {};
  private onRefused: (why: SynodError) => void = () => {};
  private onEnded: () => void = () => {};
  private stopWaiting: Cancel;

  constructor(
    private readonly options: OpenOptions,
    private readonly transport: Transport,
  ) {
    const { room, limits, timeoutMs, signal } = options;
    this.joined = new Promise((resolve, reject) => {
      this.onJoined = resolve;
      this.onRefused = reject;
    });
    this.ended = new Promise((resolve) => {
      this.onEnded = resolve;
    });
    this.client = new Client({
      ...options,
      device: hostname(),
      named: true,
      trusting: true,
      onlyJoined: true,
      limits: limits.client,
      transport,
      machine: thisMachine,
      onEvent: (event) => this.onEvent(event),
      ready: () => this.untilRead(),
    });
    this.client.post({ type: 'join', room }, JOIN);
    this.stopWaiting = thisMachine.timers.after(timeoutMs, () => this.onUnreachable());
    signal?.addEventListener('abort', this.onAbort);
  }

  get room(): string {
    return this.options.room;
  }

  get nick(): string {
    return this.client.nick;
  }

  post(text: string): Promise<{ readonly position: number }> {
    return new Promise((resolve, reject) => {
      if (typeof text !== 'string') return reject(new SynodError('bad-text', 'what is posted has to be a text'));
      if (this.state !== 'open') return reject(new SynodError('closed', 'the chat has ended; nothing more is posted'));
      this.postCount += 1;
      const id = String(this.postCount);
      this.posts.set(id, { resolve, reject });
      this.client.post({ type: 'say', room: this.room, text, kind: 'message' }, id);
      this.readOn();
    });
  }

  close(): Promise<void> {
    if (this.state === 'joining' || this.state === 'open') {
      this.state = 'closing';
      this.unread = [];
      this.failure = undefined;
      this.stopWaiting();
      const patienceMs = this.posts.size > 0 ? CLOSE_MS : GOODBYE_MS;
      this.stopWaiting = thisMachine.timers.after(patienceMs, () => this.client.giveUp());
      this.client.close();
      this.readOn();
      this.wake();
    }
    return this.ended;
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Message, void, undefined> {
    this.readers += 1;
    try {
      for (let message = await this.next(); message; message = await this.next()) yield message;
    } finally {
      this.readers -= 1;
      this.readOn();
    }
  }

  /** The next message; undefined if the chat was closed. */
  private async next(): Promise<Message | undefined> {
    while (this.state === 'open' || this.failure) {
      const message = this.unread.shift();
      if (this.unread.length < MANY_UNREAD / 2) this.readOn();
      if (message) return message;
      if (this.failure) throw this.failure;
      await new Promise<void>((resolve) => this.waiting.push(resolve));
    }
    return undefined;
  }

  private wake(): void {
    for (const go of this.waiting.splice(0)) go();
  }

  /** Stops reading from the cluster while too many messages wait. @returns a promise that resolves when reading may go on */
  private untilRead(): Promise<void> | undefined {
    const isEnough = this.readers > 0 && this.unread.length >= MANY_UNREAD && this.client.unconfirmed === 0;
    if (!isEnough || this.state !== 'open') return undefined;
    return new Promise((resolve) => {
      this.readOn = resolve;
    });
  }

  // ---- What happens -------------------------------------------------------------------------------------------------

  private onEvent(event: ClientEvent): void {
    switch (event.type) {
      case 'message':
        return this.onMessage(event);
      case 'presence':
        return this.onPresence(event);
      case 'ack':
        return this.take(event.id)?.resolve({ position: event.position });
      case 'error':
        return this.onError(new SynodError(event.code, event.message), event.id);
      case 'ended':
        return void this.onEnd();
    }
  }

  private onMessage({ room, nick, text, action, index, position, time }: MessageEvent): void {
    if (isConversation(room) || this.failure || this.state === 'closing') return;
    const message: Message = { nick, text, isAction: action === true, index, position, time };
    if (this.state === 'joining') return void this.earlier.push(message);
    this.unread.push(message);
    if (this.unread.length > MAX_UNREAD) {
      this.unread = [];
      this.fail(new SynodError('too-slow', `more than ${MAX_UNREAD} messages waited to be read`));
    }
    this.wake();
  }

  private onPresence({ event, nick, text }: PresenceEvent): void {
    const isOwn = nick === this.nick;
    if (isOwn && event === 'join' && this.state === 'joining') {
      this.state = 'open';
      this.stopWaiting();
      this.onJoined();
    }
    if (isOwn && event === 'leave') this.fail(new SynodError('removed', `you left the room${text && `: ${text}`}`));
    if ((isOwn && event === 'kick') || event === 'shut') {
      this.fail(new SynodError('removed', `${event === 'shut' ? 'the room was shut' : 'you were removed'}: ${text}`));
    }
  }

  private onError(error: SynodError, id = ''): void {
    const post = this.take(id);
    if (post) post.reject(error);
    else if (id === JOIN) this.refuse(error);
    else this.lastError = error;
  }

  private onUnreachable(): void {
    const { endpoints, timeoutMs } = this.options;
    const why = this.client.refusal || `none answered at ${endpoints.join(' or ')} in ${timeoutMs / 1000} s`;
    this.refuse(new SynodError('unreachable', `no server reachable: ${why}`));
  }

  private readonly onAbort = (): void => {
    if (this.state !== 'joining') return void this.close();
    this.refuse(new SynodError('aborted', 'connecting was aborted', { cause: this.options.signal?.reason }));
  };

  /** The room cannot be joined. */
  private refuse(error: SynodError): void {
    this.onRefused(error);
    this.client.giveUp();
  }

  /** Ends the messages. Loops get the error, unless the chat was closed. */
  private fail(error: SynodError): void {
    if (this.state !== 'closing') this.failure ??= error;
    this.wake();
  }

  /** The session is over, and each post has its outcome. */
  private async onEnd(): Promise<void> {
    const why = this.lastError ?? new SynodError('closed', 'the session has ended');
    this.onRefused(why);
    this.fail(why);
    this.state = 'ended';
    this.stopWaiting();
    this.options.signal?.removeEventListener('abort', this.onAbort);
    this.client.dispose();
    await this.transport.close(100);
    this.onEnded();
  }

  private take(id: string): Settle | undefined {
    const post = this.posts.get(id);
    this.posts.delete(id);
    return post;
  }
}
