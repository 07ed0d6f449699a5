/** A client with promises: each command and question gives one of its outcome. The library, the gateways and the commands use it. */

import type { Attachment } from '../../chat/attachments';
import type { Command } from '../../chat/commands';
import type { QueryKind, RowOf } from '../../chat/queries';
import type { Client, ConnectOptions } from './client';
import type {
  AckEvent,
  ClientEvent,
  ErrorEvent,
  InvitedEvent,
  MessageEvent,
  UploadEvent,
  WelcomeEvent,
} from './events';
import type { Invitation } from './invitations';
import type { Question } from './queries';
import { type AnswerTo, Requests } from './requests';
import type { FileToSend } from './transfers';

export type SessionHooks = Pick<ConnectOptions, 'onEvent' | 'ready' | 'code' | 'after'>;

type OnOwnMessage = (message: MessageEvent, ack: AckEvent) => void;

const ENDED: ErrorEvent = { type: 'error', code: 'ended', message: 'the session has ended' };

export class ChatSession {
  /** The session is open, or why it cannot be. */
  readonly opened: Promise<WelcomeEvent | ErrorEvent>;
  /** The session has ended, and why. */
  readonly ended: Promise<ErrorEvent>;
  /** The last `markRead` has its outcome. */
  marked: Promise<void> = Promise.resolve();
  private readonly client: Client;
  private readonly requests = new Requests(() => this.client);
  /** Who wants to know own lines when they are read from the log: first by the id of the post, then by position. */
  private readonly posted = new Map<string, OnOwnMessage>();
  private readonly awaited = new Map<number, (message: MessageEvent) => void>();
  /** Who wants to know the steps of an upload, by its id. */
  private readonly uploading = new Map<string, (step: UploadEvent) => void>();
  private sessionId = '';
  private onOpened: (how: WelcomeEvent | ErrorEvent) => void = () => {};
  private onEnded: (why: ErrorEvent) => void = () => {};
  /** The last error that no command or question caused. */
  problem: ErrorEvent = ENDED;

  /** @param hooks `onEvent` gets everything that is not an outcome, and no own lines that `say` posted */
  constructor(
    connect: (hooks: SessionHooks) => Client,
    private readonly hooks: SessionHooks,
  ) {
    this.opened = new Promise((resolve) => {
      this.onOpened = resolve;
    });
    this.ended = new Promise((resolve) => {
      this.onEnded = resolve;
    });
    this.client = connect({ ...hooks, onEvent: (event) => this.take(event) });
  }

  /** Identifies the session in events; '' until it is open. */
  get id(): string {
    return this.sessionId;
  }

  get nick(): string {
    return this.client.nick;
  }

  /** The number of the person; 0 until the session is open. */
  get person(): number {
    return this.client.person;
  }

  /** The log's time, as far as the session has read it. */
  get time(): number {
    return this.client.time;
  }

  /** How many commands have no outcome yet. */
  get unconfirmed(): number {
    return this.client.unconfirmed;
  }

  /** Why a balancer does not let the client in; '' if none has said so. */
  get refusal(): string {
    return this.client.refusal;
  }

  /** The names of the rooms that the person is in, as far as the session has read the log. */
  get rooms(): readonly string[] {
    return this.client.rooms;
  }

  /** How far the session has read the log. */
  get position(): number {
    return this.client.position;
  }

  /** @see ClientSession.watch */
  watch(nicks: readonly string[]): void {
    this.client.watch(nicks);
  }

  /** Posts a command. */
  post(command: Command): Promise<AckEvent | ErrorEvent> {
    return this.requests.post(command);
  }

  /** Posts a line, and resolves when it was read from the log. @param onMessage gets it in its place between the lines of others */
  say(command: Command, onMessage: OnOwnMessage): Promise<AckEvent | ErrorEvent> {
    return this.requests.withId((id) => {
      this.posted.set(id, onMessage);
      this.client.post(command, id);
    });
  }

  /** Sends a file. @param onStep gets its progress @param signal cancels it */
  upload(file: FileToSend, onStep: (step: UploadEvent) => void, signal?: AbortSignal): Promise<AckEvent | ErrorEvent> {
    let cancel = () => {};
    const outcome = this.requests.withId<AckEvent | ErrorEvent>((id) => {
      cancel = () => void this.client.transfers.cancel(id);
      this.uploading.set(id, onStep);
      this.client.transfers.upload(file, id);
    });
    if (signal?.aborted) cancel();
    signal?.addEventListener('abort', cancel);
    return outcome.finally(() => signal?.removeEventListener('abort', cancel));
  }

  /** @see Transfers.download */
  download({ id, bytes }: Pick<Attachment, 'id' | 'bytes'>): AsyncGenerator<Uint8Array> {
    return this.client.transfers.download(id, 0, bytes);
  }

  /** Lets a new device in. @param room for the link */
  invite(invitation: Invitation, room?: string): Promise<InvitedEvent | ErrorEvent> {
    return this.requests.invite(invitation, room);
  }

  /** @param name the room or person that is asked about @returns undefined: there is none, or no answer */
  async query<What extends QueryKind>(what: What, name = ''): Promise<readonly RowOf<What>[] | undefined> {
    const answer = await this.requests.withId((id) => this.client.ask({ type: 'query', what, name }, { id, line: 0 }));
    const rows = answer.type === 'answer' ? answer.rows : answer.type === 'markers' ? answer.markers : undefined;
    return rows as readonly RowOf<What>[] | undefined;
  }

  ask<Asked extends Question>(question: Asked): Promise<AnswerTo<Asked> | ErrorEvent> {
    return this.requests.ask(question);
  }

  /** Says that the person writes in a room, or has stopped. */
  typing(room: string, on: boolean): void {
    this.client.typing(room, on);
  }

  /** Says that the person has touched their device. */
  active(): void {
    this.client.active();
  }

  /** Notes how far the person has read, and does not wait for the outcome. */
  markRead(room: string, index: number): void {
    this.marked = this.post({ type: 'read', room, index }).then(() => {});
  }

  /** Ends the session. @param text what a guest says to their rooms */
  async close(text = ''): Promise<void> {
    // Without a server, it would wait for ever to open a session that nobody wants.
    if (this.sessionId === '') this.drop();
    else this.client.close(text);
    await this.ended;
  }

  /** Ends without telling the servers. They notice it, and a guest may come back for a minute. */
  drop(): void {
    this.client.giveUp();
  }

  private take(event: ClientEvent): void {
    if (event.type === 'upload') {
      this.uploading.get(event.id)?.(event);
      if (event.isOver) this.uploading.delete(event.id);
      return;
    }
    const id = this.requests.idOf(event);
    if (id !== undefined) {
      const onMessage = this.posted.get(id);
      this.posted.delete(id);
      const settle = () => this.requests.settle(id, event);
      if (!onMessage || event.type !== 'ack') return settle();
      this.awaited.set(event.position, (message) => {
        onMessage(message, event);
        settle();
      });
      return;
    }
    switch (event.type) {
      case 'welcome':
        this.sessionId = event.session;
        this.onOpened(event);
        break;
      case 'error':
        this.problem = event;
        break;
      case 'message': {
        const onMessage = this.awaited.get(event.position);
        if (!onMessage) break;
        this.awaited.delete(event.position);
        return onMessage(event);
      }
      case 'ended':
        this.onOpened(this.problem);
        this.requests.end(this.problem);
        this.client.dispose();
        this.onEnded(this.problem);
        break;
    }
    this.hooks.onEvent(event);
  }
}
