/** The types of a chat. A room is named without `#`; a conversation by `@` and the nicks of the others: `@bob,carol`. */

import type { Attachment } from '../../chat/attachments';
import type { AnswerCommand, PublicCommand } from '../../chat/commands';
import type { Happened } from '../../chat/feature';
import type { DetailedOther, MessageMarks } from '../../chat/kinds';
import type { QueryKind, RowOf } from '../../chat/queries';
import type { JsonOf } from '../../lib/schema';
import type { SynodError } from './error';

type AsJson<One> = One extends { readonly type: infer Type; readonly fields: infer Fields }
  ? { readonly type: Type } & JsonOf<Fields>
  : never;
type WithType<One> = One extends { readonly kind: infer Kind } ? { readonly type: Kind } & Omit<One, 'kind'> : never;

/** What can be done besides posting: `{ type: 'react', room: 'ops', index: 7, emoji: '👍' }`. */
export type ChatCommand = AsJson<PublicCommand>;

interface Logged extends Happened {
  readonly room: string;
  /** Only in a conversation. As a room, `@#` and this number means the same people, whatever they are called by then. */
  readonly conversation?: number;
  /** Its place in the log, which orders everything that happens in the cluster. */
  readonly position: number;
  /** Milliseconds since 1970, by the servers' clocks. */
  readonly time: number;
  /** Whether you did it, in this program or in another one. */
  readonly isOwn: boolean;
}

/** A line that somebody has posted. Those of `history` come with what later events have made of them, such as `reactions`. */
export interface Message extends Logged, MessageMarks {
  readonly type: 'message';
  /** Counts the lines of its room: 1, 2, 3, … */
  readonly index: number;
  /** Posted with `/me`: `* alice waves`. */
  readonly isAction: boolean;
  /** No program should answer it. */
  readonly isNotice: boolean;
  /** Posted by a bot or a webhook. Two bots that answer each other never stop. */
  readonly isFromBot: boolean;
  /** Whether it has your nick outside of code, or `@here`. */
  readonly mentionsYou: boolean;
  /** The file that was sent with it. */
  readonly file?: Attachment | undefined;
}

/** Something else that happened in a room, with the details of its `type`: `reaction`, `edit`, `join`, `locked`, … */
export type RoomEvent = Logged & WithType<DetailedOther>;
export type ChatEvent = Message | RoomEvent;

export interface PostOptions {
  /** The index of the line that it answers. */
  readonly target?: number;
  readonly isNotice?: boolean;
}

/**
 * What a consumer answers to an event. The answers are gathered until the loop asks for the next event. There may be 16, with 64 KB together.
 * Those for the event's own conversation reach its people even if their nicks have changed.
 *
 * @throws SynodError `bad-option`, or `too-late` if the loop has gone on
 */
export interface Answers {
  /** Answers the message, or the line that the event is about; or else just posts in its room. */
  reply(text: string, options?: Omit<PostOptions, 'target'>): void;
  post(room: string, text: string, options?: PostOptions): void;
  send(command: Extract<ChatCommand, { readonly type: AnswerCommand['type'] }>): void;
}

export interface ConsumeOptions {
  /** An answer was refused: `muted`, `text-too-long`, … The servers name only the first one for an event. The consumer goes on all the same. By default this is a warning of the process. */
  readonly onRefused?: (error: SynodError, event: ChatEvent) => void;
}

export interface LockOptions {
  /** Where it is shown. By default where the lock is already, or else in your first room. */
  readonly room?: string;
  readonly why?: string;
  /** How long the lock stays taken if this program dies, milliseconds: 1,000 to 3,600,000, by default 30,000. */
  readonly leaseMs?: number;
  /** With false, it is refused if somebody else holds it. */
  readonly wait?: boolean;
  /** Ends the wait. */
  readonly signal?: AbortSignal;
}

/** A lock that you hold. Its lease is renewed until you release it. */
export interface Lock {
  /** Greater than that of every earlier holder. What the lock guards can refuse lower ones, such as that of a program that was paused. */
  readonly fence: number;
  /** Stop the work when this is aborted. If no renewal is confirmed, that happens while a third of the lease is left. */
  readonly signal: AbortSignal;
  /** Call it when the work has stopped. Never rejects, and may be called twice. */
  release(): Promise<void>;
}

export interface UploadOptions {
  /** Is posted with the file. Without it, the text of its line is its name. */
  readonly text?: string;
  /** The index of the line that it answers. */
  readonly target?: number;
  /** Gets how many of its bytes a majority has. */
  readonly onProgress?: (sent: number) => void;
  readonly signal?: AbortSignal;
}

export interface Found {
  /** Newest first. `matches`: where the text has the words, each from one offset up to another. */
  readonly messages: readonly (Message & { readonly matches: readonly (readonly [number, number])[] })[];
  /** Pass it to the next search for older messages; 0: there are none. */
  readonly before: number;
  /** False while the server builds its index. Then the latest messages are left out. */
  readonly isComplete: boolean;
}

/**
 * All your rooms and conversations. Iterate over it to read what has happened in them since you connected, your own lines included: each
 * event once, in the same order for everybody. If its server fails, the chat continues with another one after a short pause.
 *
 * While you handle an event, the next ones wait. Once many wait, nothing more is read from the cluster.
 */
export interface Chat extends AsyncIterable<ChatEvent> {
  readonly nick: string;

  /**
   * Reads from where the consumer with this name has stopped, in this program or an earlier one; a new one begins now. The answers to an
   * event get into the log together with the new position. So each event is answered exactly once, wherever the program is killed. If the
   * loop throws or breaks, its event comes again next time.
   *
   * Of several copies one works. The others stand by, and take over when it has not moved for two seconds. So the body of the loop may run
   * more than once for an event, and only its answers count once.
   *
   * @throws SynodError `no-such-consumer` if it was removed meanwhile, or why the chat has ended
   */
  consume(name: string, options?: ConsumeOptions): AsyncIterable<ChatEvent & Answers>;

  /**
   * Posts a message. Resolves with it once a majority of the servers has it on disk: then it is in the log, exactly once. Without a
   * majority, the post waits until there is one again.
   *
   * @param text Markdown, at most 64 KB of UTF-8 unless the cluster allows less
   * @throws SynodError `unconfirmed` if the chat ended before the outcome was known, `closed`, or the servers' reason for
   *   refusing the message: `text-too-long`, `muted`, …
   */
  post(room: string, text: string, options?: PostOptions): Promise<Message>;

  /**
   * Reacts, edits, deletes, joins, or does what else a member can do. Resolves once that is in the log, exactly once.
   *
   * @throws SynodError `bad-option`, or as `post` does
   */
  send(command: ChatCommand): Promise<void>;

  /**
   * Takes a lock, after all who have asked before.
   *
   * @throws SynodError `locked` with `wait: false`, `aborted`, or as `post` does
   */
  lock(name: string, options?: LockOptions): Promise<Lock>;

  /**
   * Posts a file, and resolves as `post` does, with the position of its line. It goes on where it was if a server fails.
   *
   * @param content `await openAsBlob(path)` of `node:fs` reads a file part by part
   * @throws SynodError `file-too-large`, `over-quota` or `disk-full` before a byte is sent; `cancelled`; or as `post` does
   */
  upload(
    room: string,
    name: string,
    content: Blob | Uint8Array,
    options?: UploadOptions,
  ): Promise<{ readonly position: number }>;

  /**
   * The bytes of a message's file, part by part.
   *
   * @throws SynodError `no-such-file` if it was deleted
   */
  download(file: Attachment): AsyncIterable<Uint8Array>;

  /**
   * The last lines of a room, oldest first.
   *
   * @param options `before`: an index. `limit`: 20 by default, at most 500; long lines come in smaller pages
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

  /** Asks how things are: `query('names', 'ops')`, `query('rooms')`, `query('locks')`, … */
  query<What extends QueryKind>(what: What, name?: string): Promise<readonly RowOf<What>[]>;

  /** Shows the others for some seconds that you are writing. */
  typing(room: string): void;

  /**
   * Ends the connection; you stay in your rooms. Loops end, and the signals of locks are aborted. Waits up to 10 seconds for posts without
   * an outcome. Never rejects, and may be called twice.
   */
  close(): Promise<void>;
}
