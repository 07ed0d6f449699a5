/** The types of a chat. */

import type { Attachment } from '../chat/attachments';
import type { PublicCommand } from '../chat/commands';
import type { Happened } from '../chat/feature';
import type { DetailedOther, LineMarks } from '../chat/kinds';
import type { JsonOf } from '../lib/schema';

type InRoom<One> = One extends {
  readonly type: infer Type;
  readonly fields: infer Fields extends { readonly room: unknown };
}
  ? { readonly type: Type } & Omit<JsonOf<Fields>, 'room'>
  : never;

/** What can be done in a room, besides posting: `{ type: 'topic', text: 'Plans' }`. */
export type RoomCommand = InRoom<Exclude<PublicCommand, { readonly type: 'join' }>>;

/** Something that happened in the room and is no message, with the details of its `kind`. */
export type RoomEvent = Happened & DetailedOther & Pick<Message, 'position' | 'time'>;

/** A line that somebody has posted. Those in `earlier` come with what later events have made of them. */
export interface Message extends LineMarks {
  readonly nick: string;
  readonly text: string;
  /** Posted with `/me`: `* alice waves`. */
  readonly isAction: boolean;
  /** Whether it has your nick outside of code, or `@here` while you were online. */
  readonly mentionsYou: boolean;
  /** Counts the lines of the room: 1, 2, 3, … */
  readonly index: number;
  /** The message's place in the log, which orders everything that happens in the cluster. */
  readonly position: number;
  /** The index of the line that it answers. */
  readonly target?: number;
  /** The file that was sent with it. */
  readonly file?: Attachment | undefined;
  /** Milliseconds since 1970, by the servers' clocks. */
  readonly time: number;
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
  readonly messages: readonly (Message & {
    readonly room: string;
    readonly matches: readonly (readonly [number, number])[];
  })[];
  /** Pass it to the next search for older messages; 0: there are none. */
  readonly before: number;
  /** False while the server builds its index. Then the latest messages are left out. */
  readonly isComplete: boolean;
}

/**
 * A room that you have joined. Iterate over it to read new messages, including your own: each once, in the same order for
 * everybody. If its server fails, the chat continues with another one after a short pause.
 *
 * While you handle a message, the next ones wait. Once many wait, nothing more is read from the cluster.
 */
export interface Chat extends AsyncIterable<Message> {
  readonly room: string;
  /** Your nick. It may differ from the one that you asked for. */
  readonly nick: string;
  /** The last lines before you joined, oldest first: as many as the option `history` says. */
  readonly earlier: readonly Message[];

  /**
   * Posts a message. Resolves with its position once a majority of the servers has it on disk: then it is in the log, exactly
   * once. Without a majority, the post waits until there is one again.
   *
   * @param text Markdown, at most 64 KB of UTF-8 unless the cluster allows less
   * @param options `target`: the index of the line that it answers
   * @throws SynodError `unconfirmed` if the chat ended before the outcome was known, `closed`, or the servers' reason for
   *   refusing the message: `text-too-long`, `muted`, …
   */
  post(text: string, options?: { readonly target?: number }): Promise<{ readonly position: number }>;

  /**
   * Posts a file, and resolves as `post` does. It goes on where it was if a server fails.
   *
   * @param content `await openAsBlob(path)` of `node:fs` reads a file part by part
   * @throws SynodError `file-too-large`, `over-quota` or `disk-full` before a byte is sent; `cancelled`; or as `post` does
   */
  upload(name: string, content: Blob | Uint8Array, options?: UploadOptions): Promise<{ readonly position: number }>;

  /**
   * The bytes of a message's file, part by part.
   *
   * @throws SynodError `no-such-file` if it was deleted
   */
  download(file: Attachment): AsyncIterable<Uint8Array>;

  /**
   * Searches all rooms and conversations that you may read.
   *
   * @param text words, "phrases", and the filters `from:`, `in:`, `before:`, `after:`, `has:file` and `has:link`
   * @param options `limit`: 20 by default, at most 500
   * @throws SynodError `bad-text`, `no-such-room`, `closed`
   */
  search(text: string, options?: { readonly before?: number; readonly limit?: number }): Promise<Found>;

  /**
   * Does something in the room. Resolves once that is in the log, exactly once.
   *
   * @throws SynodError `bad-option`, or as `post` does
   */
  send(command: RoomCommand): Promise<void>;

  /** Shows the others for some seconds that you are writing. */
  typing(): void;

  /**
   * Leaves the room. Iteration ends at once. Waits up to 10 seconds for posts without an outcome. Never rejects, and may be
   * called twice.
   */
  close(): Promise<void>;
}
