/** A promise-based wrapper of `Client`: commands and queries resolve with their outcome. Used by the library, gateways and CLI. */

import type { Command } from '../../chat/api/commands';
import { type ArgsParameter, type QueryKind, queryOf, type RowsOf } from '../../chat/api/queries';
import { DEFAULT_SETTINGS, type OwnSettings } from '../../chat/features/settings/settings';
import type { Attachment } from '../../chat/values/attachments';
import type { WhichRoom } from '../../chat/values/room-address';
import type { Urgency } from '../../chat/values/urgency';
import type { Client, ConnectOptions, SessionState } from './client';
import {
  type AckEvent,
  type ClientEvent,
  type ErrorEvent,
  type InvitedEvent,
  type MessageEvent,
  SESSION_ENDED,
  type UploadEvent,
  type WelcomeEvent,
} from './events';
import type { Invitation } from './invitations';
import { messageQuery, type Query } from './queries';
import { type AnswerTo, Requests } from './requests';
import type { FileToSend } from './transfers';

export type SessionHooks = Pick<ConnectOptions, 'onEvent' | 'ready' | 'code' | 'after'>;

type OnOwnMessage = (message: MessageEvent, ack: AckEvent) => void;

export class ChatSession {
  private readonly opening = Promise.withResolvers<WelcomeEvent | ErrorEvent>();
  private readonly ending = Promise.withResolvers<ErrorEvent>();
  /** Resolves when the session is open, or with the error that prevents it from opening. */
  readonly opened = this.opening.promise;
  /** Resolves with the reason when the session has ended. */
  readonly ended = this.ending.promise;
  /** Resolves when the latest `markRead` has been confirmed or refused. */
  marked: Promise<void> = Promise.resolve();
  readonly client: Client;
  private readonly requests = new Requests(() => this.client);
  /** Callbacks waiting for a message posted with `say`. Keyed by request ID until the post is acked, then by log position. */
  private readonly posted = new Map<string, OnOwnMessage>();
  private readonly awaited = new Map<number, (message: MessageEvent) => void>();
  /** Progress callbacks, by upload ID. */
  private readonly uploading = new Map<string, (step: UploadEvent) => void>();
  /** Identifies the session in events; '' until it is open. */
  id = '';
  /** The last error that did not belong to a command or query. */
  problem: ErrorEvent = SESSION_ENDED;
  settings: OwnSettings = DEFAULT_SETTINGS;

  /** Starts a session. `hooks.onEvent` receives all events, except replies to requests and the messages posted with `say`. */
  constructor(
    connect: (hooks: SessionHooks) => Client,
    private readonly hooks: SessionHooks,
  ) {
    this.client = connect({ ...hooks, onEvent: (event) => this.onEvent(event) });
  }

  get state(): SessionState {
    return this.client.state;
  }

  get nick(): string {
    return this.state.nick;
  }

  /** The user's numeric ID; 0 until the session is open. */
  get person(): number {
    return this.state.person;
  }

  /** Subscribes to the online status of these people, even if they share no room with the user. */
  watch(nicks: readonly string[]): void {
    this.client.watch(nicks);
  }

  post(command: Command): Promise<AckEvent | ErrorEvent> {
    return this.requests.post(command);
  }

  /**
   * Posts a message, and resolves once it has been read back from the log.
   * @param onMessage is called with the posted message, in log order relative to the other messages
   */
  say(command: Command, onMessage: OnOwnMessage): Promise<AckEvent | ErrorEvent> {
    return this.requests.withId((id) => {
      this.posted.set(id, onMessage);
      this.client.post(command, id);
    });
  }

  /** Uploads a file. `onStep` receives the progress events, and `signal` cancels the upload. */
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

  linkTo(file: Pick<Attachment, 'id' | 'name'>): string {
    return this.client.linkTo(file);
  }

  /** Streams a file's content, chunk by chunk. Throws a `TransferError` if the download fails. */
  download({ id, bytes }: Pick<Attachment, 'id' | 'bytes'>): AsyncGenerator<Uint8Array> {
    return this.client.transfers.download(id, 0, bytes);
  }

  /** Creates an invitation with which a new device can log in. `room` is the room to name in the invitation link. */
  invite(invitation: Invitation, room?: string): Promise<InvitedEvent | ErrorEvent> {
    return this.requests.invite(invitation, room);
  }

  /** Sends a query, and resolves with its rows; or with undefined if the room or person does not exist or the query fails. */
  async query<What extends QueryKind>(what: What, ...[args]: ArgsParameter<What>): Promise<RowsOf<What> | undefined> {
    const answer = await this.sendQuery(queryOf(what, args));
    return answer.type === 'answer' ? (answer.rows as RowsOf<What>) : undefined;
  }

  sendQuery<Sent extends Query>(query: Sent): Promise<AnswerTo<Sent> | ErrorEvent> {
    return this.requests.sendQuery(query);
  }

  /** Fetches a message with its edits and reactions applied; undefined if the room no longer contains it. */
  async messageAt(room: WhichRoom, index: number): Promise<MessageEvent | ErrorEvent | undefined> {
    const page = await this.sendQuery(messageQuery(room, index));
    if (page.type === 'error') return page;
    return page.messages.find((one): one is MessageEvent => one.type === 'message' && one.index === index);
  }

  /** The current state of an urgent message; undefined if the message is not urgent, or if the query fails. */
  async urgencyOf(room: WhichRoom, index: number): Promise<Urgency | undefined> {
    const message = await this.messageAt(room, index);
    return message?.type === 'message' ? message.urgency : undefined;
  }

  /** Starts or stops the user's typing indicator in a room. */
  typing(room: WhichRoom, on: boolean): void {
    this.client.typing(room, on);
  }

  /** Reports user activity on this device. */
  active(): void {
    this.client.active();
  }

  /** Posts a read marker without waiting for its outcome. */
  markRead(room: WhichRoom, index: number, onlyDelivered?: true): void {
    this.marked = this.post({ type: 'read', room, index, ...(onlyDelivered && { onlyDelivered }) }).then(() => {});
  }

  /** Ends the session. If the user is anonymous, `text` is their parting message to their rooms. */
  async close(text = ''): Promise<void> {
    // If the session is not open yet, a normal close would wait for a server, possibly for ever, only to open and close it.
    if (this.id === '') this.drop();
    else this.client.close(text);
    await this.ended;
  }

  /** Ends the session without telling the servers. They detect the disconnect; an anonymous user has a minute to return. */
  drop(): void {
    this.client.giveUp();
  }

  private onEvent(event: ClientEvent): void {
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
        this.id = event.session;
        this.opening.resolve(event);
        break;
      case 'answer':
        if (event.what === 'own-settings') this.settings = event.rows[0] ?? DEFAULT_SETTINGS;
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
        this.opening.resolve(this.problem);
        this.requests.end(this.problem);
        this.client.dispose();
        this.ending.resolve(this.problem);
        break;
    }
    this.hooks.onEvent(event);
  }
}
