/** The types of a chat. */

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
  /** Milliseconds since 1970, by the servers' clocks. */
  readonly time: number;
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
