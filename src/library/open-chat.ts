/** Makes a chat from a session: messages wait in a queue until the program reads them. */

import { hostname } from 'node:os';
import { type Attachment, safeName } from '../chat/attachments';
import { type Command, PUBLIC_COMMANDS } from '../chat/commands';
import { isConversation } from '../chat/names';
import { withReason } from '../chat/text';
import { ChatSession } from '../client/session/chat-session';
import { Client } from '../client/session/client';
import type { ClientEvent, ErrorEvent, MessageEvent, RoomEvent, UploadEvent } from '../client/session/events';
import { MAX_PAGE_LINES } from '../client/session/limits';
import { hasWord, isForAllHere } from '../client/session/mentions';
import type { TransferError } from '../client/session/transfers';
import type { Limits } from '../config/limits';
import type { KeyTarget } from '../keys/key-file';
import { type Cancel, freshRandom, thisMachine } from '../lib/machine';
import { fromJson, isCount, SchemaError } from '../lib/schema';
import type { Signer } from '../lib/signer';
import type { Transport } from '../transport/transport';
import { createZeroMqTransport } from '../transport/zeromq';
import type { Chat, Found, RoomEvent as Happening, Message, RoomCommand, UploadOptions } from './chat';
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
  readonly onEvent: ((event: Happening) => void) | undefined;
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
  private readonly session: ChatSession;
  private renamedTo: string | undefined;
  private state: 'joining' | 'open' | 'closing' | 'ended' = 'joining';
  /** The error after which no more messages come. */
  private failure: SynodError | undefined;

  private unread: Message[] = [];
  /** How many posts and questions have no answer. */
  private awaited = 0;
  /** How many loops iterate over the chat. */
  private readers = 0;
  /** Functions that wake the loops which wait for a message. */
  private waiting: (() => void)[] = [];
  /** Resumes reading from the cluster. */
  private readOn: () => void = () => {};

  private onJoined: () => void = () => {};
  private onRefused: (why: SynodError) => void = () => {};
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
    const own = { device: hostname(), named: true, onlyJoined: true, limits: limits.client };
    this.session = new ChatSession(
      (hooks) => new Client({ ...options, ...own, ...hooks, transport, machine: thisMachine }),
      { onEvent: (event) => this.onEvent(event), ready: () => this.untilRead() },
    );
    void this.session.post({ type: 'join', room }).then((outcome) => {
      if (outcome.type === 'error') this.refuse(errorOf(outcome));
    });
    this.ended = this.session.ended.then((why) => this.onEnd(errorOf(why)));
    this.stopWaiting = thisMachine.timers.after(timeoutMs, () => this.onUnreachable());
    signal?.addEventListener('abort', this.onAbort);
  }

  get room(): string {
    return this.renamedTo ?? this.options.room;
  }

  get nick(): string {
    return this.session.nick;
  }

  async post(text: string, { target }: { readonly target?: number } = {}): Promise<{ readonly position: number }> {
    if (typeof text !== 'string') throw new SynodError('bad-text', 'what is posted has to be a text');
    return this.submit({ type: 'say', room: this.room, text, kind: 'message', target });
  }

  async send(command: RoomCommand): Promise<void> {
    await this.submit(commandIn(this.room, command));
  }

  async upload(
    name: string,
    content: Blob | Uint8Array,
    options: UploadOptions = {},
  ): Promise<{ readonly position: number }> {
    const { text, target, onProgress, signal } = options;
    const blob =
      content instanceof Blob ? content : ArrayBuffer.isView(content) && new Blob([content as Uint8Array<ArrayBuffer>]);
    if (typeof name !== 'string' || !blob)
      throw new SynodError('bad-option', 'a file needs a name, and a Blob or a Uint8Array');
    const read = async (offset: number, length: number) =>
      new Uint8Array(await blob.slice(offset, offset + length).arrayBuffer());
    const file = { room: this.room, name: safeName(name), bytes: blob.size, read, text, target };
    const onStep = ({ sent, isOver }: UploadEvent) => !isOver && queueMicrotask(() => onProgress?.(sent));
    const { position } = await this.answer(() => this.session.upload(file, onStep, signal));
    return { position };
  }

  async *download(file: Attachment): AsyncGenerator<Uint8Array> {
    const parts = this.session.download(file);
    const next = () =>
      parts.next().catch(({ code, message }: TransferError): ErrorEvent => ({ type: 'error', code, message }));
    for (let part = await this.answer(next); !part.done; part = await this.answer(next)) yield part.value;
  }

  async search(text: string, { before = 0, limit = 20 } = {}): Promise<Found> {
    if (typeof text !== 'string' || !isCount(before) || !isCount(limit))
      throw new SynodError('bad-option', 'a search needs a text, and whole numbers for before and limit');
    const question = {
      type: 'search',
      room: '',
      text,
      before,
      limit: Math.min(Math.max(1, limit), MAX_PAGE_LINES),
    } as const;
    const found = await this.answer(() => this.session.ask(question));
    const messages = found.lines.map((line) => ({
      ...this.messageOf({ ...line, earlier: true }),
      room: line.room,
      matches: line.matches,
    }));
    return { messages, before: found.before, isComplete: found.indexed === undefined };
  }

  typing(): void {
    if (this.state === 'open') this.session.typing(this.room, true);
  }

  private async submit(command: Command): Promise<{ readonly position: number }> {
    const { position } = await this.answer(() => this.session.post(command));
    return { position };
  }

  /** Reads from the cluster until the answer is there, however many messages wait. */
  private async answer<Answer extends object>(
    ask: () => Promise<Answer | ErrorEvent>,
  ): Promise<Exclude<Answer, ErrorEvent>> {
    if (this.state !== 'open') throw new SynodError('closed', 'the chat has ended; nothing more is posted');
    this.awaited += 1;
    const asked = ask();
    this.readOn();
    const answer = await asked;
    this.awaited -= 1;
    if ('type' in answer && answer.type === 'error') throw errorOf(answer as ErrorEvent);
    return answer as Exclude<Answer, ErrorEvent>;
  }

  close(): Promise<void> {
    if (this.state === 'joining' || this.state === 'open') {
      this.state = 'closing';
      this.unread = [];
      this.failure = undefined;
      this.stopWaiting();
      const patienceMs = this.session.unconfirmed > 0 ? CLOSE_MS : GOODBYE_MS;
      this.stopWaiting = thisMachine.timers.after(patienceMs, () => this.session.drop());
      void this.session.close();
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
    const isEnough = this.readers > 0 && this.unread.length >= MANY_UNREAD && this.awaited === 0;
    if (!isEnough || this.state !== 'open') return undefined;
    return new Promise((resolve) => {
      this.readOn = resolve;
    });
  }

  // ---- What happens -------------------------------------------------------------------------------------------------

  private onEvent(event: ClientEvent): void {
    if (event.type === 'message') this.onMessage(event);
    else if (event.type === 'presence') this.onPresence(event);
  }

  private messageOf(line: MessageEvent): Message {
    const { type, room, round, author, session, seq, action, notice, invitation, tags, earlier, ...fields } = line;
    const mentionsYou = hasWord(line.text, [this.nick]) || (!earlier && isForAllHere(line.text));
    return { ...fields, isAction: action === true, mentionsYou };
  }

  private onMessage(line: MessageEvent): void {
    if (isConversation(line.room) || this.failure || this.state === 'closing') return;
    const message = this.messageOf(line);
    if (this.state === 'joining') return void this.earlier.push(message);
    this.unread.push(message);
    if (this.unread.length > MAX_UNREAD) {
      this.unread = [];
      this.fail(new SynodError('too-slow', `more than ${MAX_UNREAD} messages waited to be read`));
    }
    this.wake();
  }

  private onPresence(happened: RoomEvent): void {
    const { type, room, session, index, event, ...fields } = happened;
    const { nick, text } = fields;
    if (this.state === 'open' && room !== '' && !isConversation(room)) {
      // So that what the program throws does not leave the session in the middle of a step.
      queueMicrotask(() => this.options.onEvent?.({ kind: event, ...fields } as Happening));
    }
    const isOwn = nick === this.nick;
    if (isOwn && event === 'join' && this.state === 'joining') {
      this.state = 'open';
      this.stopWaiting();
      this.onJoined();
    }
    if (isOwn && event === 'leave') this.fail(new SynodError('removed', `you left the room${text && `: ${text}`}`));
    if (event === 'renamed') this.renamedTo = text;
    if (event === 'room-deleted') this.fail(new SynodError('removed', `${nick} deleted the room`));
    if (isOwn && happened.event === 'kick') {
      this.fail(new SynodError('removed', `you were removed: ${withReason(happened.by, text)}`));
    }
  }

  private onUnreachable(): void {
    const { endpoints, timeoutMs } = this.options;
    const why = this.session.refusal || `none answered at ${endpoints.join(' or ')} in ${timeoutMs / 1000} s`;
    this.refuse(new SynodError('unreachable', `no server reachable: ${why}`));
  }

  private readonly onAbort = (): void => {
    if (this.state !== 'joining') return void this.close();
    this.refuse(new SynodError('aborted', 'connecting was aborted', { cause: this.options.signal?.reason }));
  };

  /** The room cannot be joined. */
  private refuse(error: SynodError): void {
    this.onRefused(error);
    this.session.drop();
  }

  /** Ends the messages. Loops get the error, unless the chat was closed. */
  private fail(error: SynodError): void {
    if (this.state !== 'closing') this.failure ??= error;
    this.wake();
  }

  /** The session is over, and each post has its outcome. */
  private async onEnd(why: SynodError): Promise<void> {
    this.onRefused(why);
    this.fail(why);
    this.state = 'ended';
    this.stopWaiting();
    this.options.signal?.removeEventListener('abort', this.onAbort);
    await this.transport.close(100);
  }
}

/** @throws SynodError */
function commandIn(room: string, given: RoomCommand): Command {
  const described = PUBLIC_COMMANDS.find(({ type, fields }) => type === given?.type && 'room' in fields);
  if (!described) throw new SynodError('bad-option', 'type has to be that of a command for a room');
  try {
    return { type: described.type, ...fromJson(described.fields, { ...given, room }) } as Command;
  } catch (error) {
    throw error instanceof SchemaError ? new SynodError('bad-option', error.message) : error;
  }
}

function errorOf({ code, message }: ErrorEvent): SynodError {
  return new SynodError(code === 'ended' ? 'closed' : code, message);
}
