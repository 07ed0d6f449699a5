/** The library's public types. A room is named without `#`; a direct conversation by `@` and the other nicks: `@bob,carol`. */

import type { AnswerCommand, PublicCommand } from '../../chat/api/commands';
import type { DetailedOther, MessageMarks } from '../../chat/api/event-kinds';
import type { ArgsParameter, QueryKind, RowOf } from '../../chat/api/queries';
import type { Happened } from '../../chat/rules/feature';
import type { AlertEvent } from '../../chat/values/alerts';
import type { Attachment } from '../../chat/values/attachments';
import type { Card } from '../../chat/values/cards';
import type { ByName, RoomRef } from '../../chat/values/room-address';
import type { withCounts } from '../../chat/values/sidebar-row';
import type { JsonOf } from '../../lib/schema';
import type { SynodError } from './error';

type AsJson<One> = One extends { readonly type: infer Type; readonly fields: infer Fields }
  ? { readonly type: Type } & JsonOf<Fields>
  : never;
type WithType<One> = One extends { readonly kind: infer Kind } ? { readonly type: Kind } & Omit<One, 'kind'> : never;

/** A command for `Chat.send`, such as `{ type: 'react', room: 'ops', index: 7, emoji: '👍' }`. */
export type ChatCommand = ByName<AsJson<Exclude<PublicCommand, { readonly type: 'alert' }>>> | Edit | Report;
type Edit = { readonly type: 'edit'; readonly room: string; readonly index: number } & (
  | { readonly text: string }
  | { readonly cards: readonly Card[] }
);
/**
 * The `alert` command. Its optional fields are declared by hand, because `JsonOf` does not see defaults in nested
 * objects.
 */
type Report = Omit<ByName<AsJson<Extract<PublicCommand, { readonly type: 'alert' }>>>, 'alerts'> & {
  readonly alerts: readonly (Pick<AlertEvent, 'key'> & Partial<AlertEvent>)[];
};

/** The content of a message: Markdown text or, for a bot, up to 20 cards. */
export type Content = string | readonly Card[];

interface Logged extends Happened, RoomRef {
  /** The ID of a direct conversation. The room name `@#<ID>` addresses the same people even if their nicks change. */
  readonly conversation?: number;
  /** The event's position in the log, which orders everything that happens in the cluster. */
  readonly position: number;
  /** Milliseconds since the Unix epoch, by the servers' clocks. */
  readonly time: number;
  /** Whether your account caused the event, from this program or any other client. */
  readonly isOwn: boolean;
}

/** A posted message. In messages from `history`, later edits, deletions and `reactions` are already applied. */
export interface Message extends Logged, MessageMarks {
  readonly type: 'message';
  /** The message's number within its room: 1, 2, 3, … */
  readonly index: number;
  /** Posted with `/me`: `* alice waves`. */
  readonly isAction: boolean;
  /** Whether the message is a notice, to which programs should not reply. */
  readonly isNotice: boolean;
  /** Whether a bot or a webhook posted the message. Check this before replying, or two bots may answer each other for ever. */
  readonly isFromBot: boolean;
  /** Whether the message mentions you: by `@nick`, a leading `nick:`, a group of yours, `@channel` or `@here`. */
  readonly mentionsYou: boolean;
  /** Whether the message is urgent. Each change of its state is an `urgency` event, whose `target` is its index. */
  readonly urgent?: boolean;
  /** Whether the servers wrote this reply, to say how the alert in its `target` has changed. */
  readonly alertChange?: boolean;
  /** The attached file, if any. Pass it to `Chat.download`. */
  readonly file?: Attachment | undefined;
}

/** An event other than a message. Its fields depend on its `type`: `reaction`, `edit`, `join`, `locked`, … */
export type RoomEvent = Logged & WithType<DetailedOther> & { readonly displayName?: string | undefined };
export type ChatEvent = Message | RoomEvent;

export interface PostOptions {
  /** The index of the message to reply to. */
  readonly target?: number;
  /** Shows the reply in the room as well. By default it stays in its thread. */
  readonly inRoom?: boolean;
  readonly isNotice?: boolean;
  /** Pages the people and groups that the text mentions, until somebody sends the command `acknowledge`. */
  readonly urgent?: boolean;
}

/**
 * The methods with which a consumer answers an event. Answers are buffered until the loop requests the next event: at most 16,
 * with 64 KB in total. Answers in the event's own direct conversation reach its participants even if their nicks have changed.
 *
 * @throws SynodError `bad-option`, or `too-late` if the loop has already moved on to the next event
 */
export interface Answers {
  /** Replies to the message, or to the message that the event refers to. If there is none, posts in the event's room. */
  reply(content: Content, options?: Omit<PostOptions, 'target'>): void;
  post(room: string, content: Content, options?: PostOptions): void;
  send(command: Extract<ChatCommand, { readonly type: AnswerCommand['type'] }>): void;
}

export interface ConsumeOptions {
  /**
   * Called if an answer is refused (`muted`, `text-too-long`, …); the servers report only the first refusal per event. The
   * consumer continues. By default, a process warning is emitted.
   */
  readonly onRefused?: (error: SynodError, event: ChatEvent) => void;
}

export interface LockOptions {
  /** The room in which the lock is shown. Defaults to the lock's current room, or else to your first room. */
  readonly room?: string;
  readonly why?: string;
  /** How long the lock stays held if this program dies, in milliseconds: 1,000 to 3,600,000. The default is 30,000. */
  readonly leaseMs?: number;
  /** Whether to wait if somebody else holds the lock. If false, `lock` rejects with `locked` instead. The default is true. */
  readonly wait?: boolean;
  /** Aborts waiting for the lock. */
  readonly signal?: AbortSignal;
}

/** A lock that you hold. Its lease is renewed until you release it. */
export interface Lock {
  /** The fencing token, greater than that of every earlier holder. A guarded resource can use it to reject a stale holder. */
  readonly fence: number;
  /** Aborted when the lock is lost; stop the work then. If renewals fail, this happens while a third of the lease is left. */
  readonly signal: AbortSignal;
  /** Releases the lock. Call it once the work has stopped. Idempotent, and never rejects. */
  release(): Promise<void>;
}

export interface UploadOptions extends Pick<PostOptions, 'target' | 'inRoom'> {
  /** The text of the message that carries the file. Defaults to the file's name. */
  readonly text?: string;
  /** Called with the number of bytes that a majority of the servers has stored so far. */
  readonly onProgress?: (sent: number) => void;
  readonly signal?: AbortSignal;
}

export interface Found {
  /** The results, newest first. `matches`: the [start, end) offsets of the search terms in `text`. */
  readonly messages: readonly (Message & { readonly matches: readonly (readonly [number, number])[] })[];
  /** Pass this as `before` to the next search to get older results; 0 if there are none. */
  readonly before: number;
  /** False while the server is still building its search index, in which case the latest messages were not searched. */
  readonly isComplete: boolean;
}

/**
 * A connection to all your rooms and conversations. Iterate over it to read their events since you connected, including your own
 * messages: each event once, in the same order for everybody. If its server fails, the chat fails over after a short pause.
 *
 * Events are buffered while you handle one. When the buffer fills up, the chat pauses reading from the cluster.
 */
export interface Chat extends AsyncIterable<ChatEvent> {
  readonly nick: string;

  /**
   * Reads events as a named, durable consumer, resuming at its stored position; a new consumer starts at the end of the log.
   * Answers to an event are committed atomically with the new position, so each event is answered exactly once, even if the
   * program is killed. If the loop throws or breaks, the current event is delivered again next time.
   *
   * If several instances use the same name, one is active. The others stand by, and take over if it makes no progress for two
   * seconds. The loop's body may therefore run more than once for an event; only its answers take effect exactly once.
   *
   * @throws SynodError `no-such-consumer` if the consumer is removed meanwhile, or the error that ended the chat
   */
  consume(name: string, options?: ConsumeOptions): AsyncIterable<ChatEvent & Answers>;

  /**
   * Posts a message. Resolves with it once a majority of the servers has it on disk: then it is in the log, exactly once. Without a
   * majority, the post waits until there is one again. The `urgency` of an urgent message says whom it has paged.
   *
   * @param content at most 64 KB of UTF-8, or 8 KB in cards, unless the cluster allows less
   * @throws SynodError `unconfirmed` if the chat ended before the outcome was known, `closed`, or the servers' reason for
   *   refusing the message: `text-too-long`, `muted`, …
   */
  post(room: string, content: Content, options?: PostOptions): Promise<Message>;

  /**
   * Sends any other command that a member may use, such as react, edit, delete or join. Resolves once it is committed, exactly
   * once.
   *
   * @throws SynodError `bad-option`, or the same errors as `post`
   */
  send(command: ChatCommand): Promise<void>;

  /**
   * Acquires a lock. Waiters are served first come, first served.
   *
   * @throws SynodError `locked` with `wait: false`, `aborted`, or the same errors as `post`
   */
  lock(name: string, options?: LockOptions): Promise<Lock>;

  /**
   * Uploads a file and posts it. Resolves with its message's position once that is committed. Resumes if a server fails.
   *
   * @param content use `await openAsBlob(path)` from `node:fs` to stream a file from disk
   * @throws SynodError `file-too-large`, `over-quota` or `disk-full` before any data is sent; `cancelled`; or as `post` does
   */
  upload(
    room: string,
    name: string,
    content: Blob | Uint8Array,
    options?: UploadOptions,
  ): Promise<{ readonly position: number }>;

  /**
   * Streams the contents of a message's file in chunks.
   *
   * @throws SynodError `no-such-file` if the file was deleted
   */
  download(file: Attachment): AsyncIterable<Uint8Array>;

  /**
   * Fetches the latest messages of a room, or those before an index, oldest first.
   *
   * @param options `before`: a message index. `limit`: 20 by default, at most 500; a page of long messages may have fewer
   */
  history(room: string, options?: { readonly before?: number; readonly limit?: number }): Promise<readonly Message[]>;

  /**
   * Searches all rooms and conversations that you may read.
   *
   * @param text words, "phrases", and the filters `from:`, `in:`, `before:`, `after:`, `has:file` and `has:link`
   * @param options `before`: a position. `limit`: 20 by default, at most 500
   * @throws SynodError `bad-text`, `no-such-room`, `closed`
   */
  search(text: string, options?: { readonly before?: number; readonly limit?: number }): Promise<Found>;

  /** Your rooms in the order of joining, then your direct conversations, the latest first, each with its unread counts. */
  sidebar(): Promise<readonly ReturnType<typeof withCounts>[]>;

  /**
   * Queries the current state of the chat: `query('names', { room: 'ops' })`, `query('rooms')`, `query('locks')`, …
   * @returns all rows. Only `directory`, `room-directory` and `accounts` may leave some out, and then set `more`
   */
  query<What extends QueryKind>(
    what: What,
    ...args: ArgsParameter<What>
  ): Promise<readonly RowOf<What>[] & { readonly more?: true }>;

  /** Shows you as typing in a room for a few seconds. */
  typing(room: string): void;

  /**
   * Closes the connection; you stay in your rooms. Iterations end, and the signals of held locks are aborted. Waits up to 10
   * seconds for pending posts. Idempotent, and never rejects.
   */
  close(): Promise<void>;
}
