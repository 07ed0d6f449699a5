/**
 * The events of a client. `--json` prints them as they are, so their fields are a contract: docs/BOTS.md has them all. Times
 * are milliseconds since the epoch.
 */

import type { Attachment } from '../../chat/attachments';
import type { Command } from '../../chat/commands';
import type { DetailedOther, MessageMarks } from '../../chat/kinds';
import type { Answer, QueryKind } from '../../chat/queries';
import type { Range } from '../../chat/search-words';
import type { ServerGlance } from '../../protocol/wire/client';
import type { Invitation } from './invitations';

export interface WelcomeEvent {
  readonly type: 'welcome';
  readonly session: string;
  readonly server: number;
  readonly nick: string;
  /** The number of the person: the `author` of what they do. */
  readonly person: number;
  readonly position: number;
  /** The rooms that the person is in, and conversations with lines that they have not read. */
  readonly rooms: readonly string[];
}

/** Where a command or a question came from. It comes back in the event with its outcome. */
export interface Origin {
  /** '' for none. */
  readonly id: string;
  /** The line of the input, from 1; 0 for none. */
  readonly line: number;
}

export const NO_ORIGIN: Origin = { id: '', line: 0 };

/** The field `id` of an event; nothing if there is no id. */
export function idOf({ id }: Origin = NO_ORIGIN): { readonly id?: string } {
  return id === '' ? {} : { id };
}

/** Somebody posted a line. One from the history comes with what later events have made of it. */
export interface MessageEvent extends MessageMarks {
  readonly type: 'message';
  /** The line's place in the log, which orders everything that happens in the cluster. */
  readonly position: number;
  /** For a conversation, `@` and the nicks of the others: `@bob,carol`. */
  readonly room: string;
  /** Counts the room's lines without a gap. */
  readonly index: number;
  readonly round: number;
  readonly nick: string;
  /** For a line from the history: what its author is called now, if that differs. */
  readonly nickNow?: string;
  /** The number of the person, which stays when the nick changes. Missing if the line was imported without a person. */
  readonly author?: number | undefined;
  readonly text: string;
  readonly time: number;
  readonly session: string;
  readonly seq: number;
  /** The index of the line that it answers. */
  readonly target?: number;
  /** The file that was sent with it. If its sender wrote nothing, `text` is its name. */
  readonly file?: Attachment | undefined;
  /** A bot or a hook has posted it. */
  readonly bot?: boolean;
  /** Posted with `/me`. */
  readonly action?: true;
  /** Posted with `/notice`: no bot answers it. */
  readonly notice?: true;
  /** The room into which the line invites. Its text says so in words. */
  readonly invitation?: string;
  /** The tags with which an IRC client posted it, as that wrote them. */
  readonly tags?: string;
  /** Names a conversation for all of its people, whatever they are called. */
  readonly conversation?: number;
  /** Posted before this client joined the room. */
  readonly earlier?: true;
}

/** An own post or command is in the log. */
export interface AckEvent {
  readonly type: 'ack';
  /** '' for none. */
  readonly id: string;
  readonly seq: number;
  readonly position: number;
  readonly round: number;
  /** How often the command was sent again; missing: never. */
  readonly resends?: number;
  /** Milliseconds since the command was posted; missing: an earlier process posted it. */
  readonly afterMs?: number;
}

/** Posts were sent. Only windows use this event. */
export interface SentEvent {
  readonly type: 'sent';
  /** `again`: how often each was sent before. */
  readonly posts: readonly { readonly id: string; readonly again: number }[];
}

/** Posts without an outcome that an earlier window left, in their order. Only windows use this event. */
export interface RestoredEvent {
  readonly type: 'restored';
  readonly posts: readonly RestoredPost[];
}

export interface RestoredPost {
  readonly id: string;
  readonly command: Extract<Command, { readonly type: 'say' | 'direct' }>;
  /** Whether the post may have been sent already. */
  readonly sent: boolean;
}

/** A post that was never sent was taken back. Only windows use this event. */
export interface CancelledEvent {
  readonly type: 'cancelled';
  readonly id: string;
}

export type LinkState = 'connecting' | 'waiting' | 'rerouted' | 'online' | 'no-majority' | 'slowed';

export interface StatusEvent {
  readonly type: 'status';
  readonly state: LinkState;
  /** The server that serves this client; 0 for none. */
  readonly server: number;
  readonly reason: string;
  /** How many servers are connected to the balancer; only while none of them serves this client. */
  readonly connected?: number;
}

/**
 * Why a session was without a server: the server failed (`lost`), was stopped (`left`), had another history than the others
 * (`differed`) or could not serve; the client read too slowly; its connection to the balancer broke; or it was moved.
 */
export type OutageReason = 'lost' | 'left' | 'differed' | 'cannot-serve' | 'too-slow' | 'connection' | 'moved';

/** An outage is over: the session has a server again, and everything that was on its way has an outcome. */
export interface OutageEvent {
  readonly type: 'seam';
  readonly reason: OutageReason;
  /** The servers before and after the outage. */
  readonly from: number;
  readonly to: number;
  /** Milliseconds from the last sign of the old server until the client had read everything that it missed. */
  readonly afterMs: number;
  /** Lines of the client's rooms that were not delivered, and own lines whose outcome nobody knows. */
  readonly lost: number;
  /** Own lines that were sent again. */
  readonly resent: number;
  /** Own lines that are in the log twice. */
  readonly doubled: number;
}

/** Whether somebody is here. Such events are not in the log, and their `room` is ''. */
export type Presence = 'online' | 'offline' | 'away';

type Named<One> = One extends { readonly kind: infer Kind } ? { readonly event: Kind } & Omit<One, 'kind'> : never;

/**
 * Something else happened in a room, with the details that its feature describes (chat/features). Or somebody came, went, or marked
 * themselves away.
 */
export type RoomEvent = RoomEventBase & (Named<DetailedOther> | { readonly event: Presence });

interface RoomEventBase {
  readonly type: 'presence';
  readonly position: number;
  readonly room: string;
  readonly nick: string;
  /** The number of the person who did it: for a kick, that of the operator. Missing if it is not known. */
  readonly author?: number | undefined;
  /** The new nick, the topic, or a reason. */
  readonly text: string;
  readonly time: number;
  readonly session: string;
  readonly index: number;
  /** The index of the line that it is about. */
  readonly target?: number;
  /** As in a message. */
  readonly conversation?: number;
  /** The nick before, if somebody comes, goes or is away with another one than before. */
  readonly before?: string;
  /** The client enters a room that the person was in already. */
  readonly again?: true;
}

export interface ErrorEvent {
  readonly type: 'error';
  readonly code: string;
  readonly message: string;
  /** The id of the post or question that failed. */
  readonly id?: string;
  /** The line of the input, from 1. */
  readonly line?: number;
}

/** Error code: nobody knows whether the post is in the log. */
export const UNCONFIRMED = 'unconfirmed';
/** Error code: the command was not posted or done, and will not be. */
export const NOT_POSTED = 'not-posted';
/** Error code: another client has used the session, so its sequence numbers are no longer valid. */
export const SESSION_SHARED = 'session-shared';
/** Error code: the cluster was set up anew. */
export const OTHER_BIRTH = 'other-birth';
/** Error code: all servers were restored from an older copy of the log. */
export const LOG_PUT_BACK = 'log-put-back';
/** After these errors the client starts a new session. */
export const SESSION_GONE: readonly string[] = ['session-gone', OTHER_BIRTH, LOG_PUT_BACK];

/** Whether the error means that the new session is in another log. */
export function isOtherLog(code: string): boolean {
  return code === OTHER_BIRTH || code === LOG_PUT_BACK;
}

/** Earlier lines of a room. */
export interface HistoryEvent {
  readonly type: 'history';
  readonly room: string;
  readonly messages: readonly (MessageEvent | RoomEvent)[];
  /** Whether the room has even earlier lines. */
  readonly more: boolean;
  /** The id of the question. */
  readonly id?: string;
}

/** A line that a search has found. `matches`: where its text has the words, each from one offset up to another, in UTF-16 units. */
export type FoundMessage = MessageEvent & { readonly matches: readonly Range[] };

/** What a search has found. */
export interface FoundEvent {
  readonly type: 'found';
  /** '' for all that the person may read. */
  readonly room: string;
  /** As it was typed. */
  readonly text: string;
  /** Newest first. */
  readonly messages: readonly FoundMessage[];
  /** Lines before this position were not searched; 0: all were. */
  readonly before: number;
  /** Only while the server builds its index: the oldest so many percent of the log were searched. */
  readonly indexed?: number;
  /** The id of the question. */
  readonly id?: string;
}

/** How far a file is sent. Line modes do not use this event. */
export interface UploadEvent {
  readonly type: 'upload';
  /** The id of the upload, which its outcome has too; and that of the file. */
  readonly id: string;
  readonly file: string;
  readonly name: string;
  /** Bytes that a majority has, of so many. */
  readonly sent: number;
  readonly bytes: number;
  /** Its outcome follows. */
  readonly isOver?: true;
}

/** A line with all that it answers and all that answers it, in their order. */
export interface ThreadEvent {
  readonly type: 'thread';
  readonly room: string;
  readonly messages: readonly MessageEvent[];
  /** Whether the thread has more lines than these. */
  readonly more: boolean;
  /** The id of the question. */
  readonly id?: string;
}

/** What waits for the person, apart from rooms that they have muted. */
export interface InboxEvent {
  readonly type: 'inbox';
  /** Conversations with lines that they have not read. */
  readonly conversations: readonly { readonly room: string; readonly unread: number }[];
  /** The latest lines of their rooms that mention them, oldest first. */
  readonly messages: readonly (MessageEvent & { readonly unread?: true })[];
  /** The id of the question. */
  readonly id?: string;
}

/** Somebody else writes in a room, or has stopped. Without another such event it is over after `TYPING_MS`. */
export interface TypingEvent {
  readonly type: 'typing';
  readonly room: string;
  readonly nick: string;
  readonly author: number;
  readonly on: boolean;
}

/** How far it is with all that this client has deleted, up to the command at `position`. */
export interface ErasedEvent {
  readonly type: 'erased';
  readonly position: number;
  /** How many servers have it in none of their files any more, and how many there are. */
  readonly erased: number;
  readonly servers: number;
}

/** The rows that its feature describes for each `what` (chat/features). */
export type AnswerEvent<What extends QueryKind = QueryKind> = Extract<Answer, { readonly what: What }> & {
  readonly type: 'answer';
  /** The room or person that was asked about; '' for all. */
  readonly name: string;
  /** Nobody has asked: the answer has changed. */
  readonly isNews?: true;
  /** The id of the question. */
  readonly id?: string;
};

/** The round and the ballot in which a line was agreed on. */
export interface WhyEvent {
  readonly type: 'why';
  readonly room: string;
  readonly position: number;
  readonly round: number;
  readonly time: number;
  /** The ballot in which the value was chosen, as `counter.server`; '' if the server no longer knows. */
  readonly ballot: string;
  /** The server of that ballot; 0 if it is not known. */
  readonly leader: number;
  /** How often the line was sent again, if this client posted it lately. */
  readonly resends?: number;
  /** Milliseconds from the post to its acknowledgement, if this client posted the line lately. */
  readonly afterMs?: number;
  /** The id of the question. */
  readonly id?: string;
}

/** The state of all servers, as far as the server of this client knows it. */
export interface ClusterEvent {
  readonly type: 'cluster';
  /** The server that answers. */
  readonly server: number;
  /** 0 for none. */
  readonly leader: number;
  /** The leader's ballot, as `counter.server`; '' for none. */
  readonly ballot: string;
  /** All servers, by id. */
  readonly servers: readonly ServerGlance[];
  /** The id of the question. */
  readonly id?: string;
}

/** Lines are in the log and were not delivered, though later ones were: a bug of the server or of this client. */
export interface DiscontinuityEvent {
  readonly type: 'discontinuity';
  readonly room: string;
  /** The indexes of the lines before and after the gap. */
  readonly after: number;
  readonly before: number;
  /** How many lines are missing. */
  readonly missing: number;
}

/** The first line of a room at or after a time, or the last one up to a position. */
export interface PlaceEvent {
  readonly type: 'place';
  readonly room: string;
  /** The time that was asked for; 0 if a position was. */
  readonly time: number;
  /** The index of the line; 0 if there is no such line yet. */
  readonly index: number;
  /** The position of the line, if a position was asked for. */
  readonly position?: number;
  /** The id of the question. */
  readonly id?: string;
}

/** How far the person has read each room, in any of their clients. */
export interface MarkersEvent {
  readonly type: 'markers';
  /** The index of the last line read in each room, in the order in which the rooms were last read. */
  readonly markers: readonly { readonly room: string; readonly index: number }[];
  /** The id of the question. */
  readonly id?: string;
}

/** A new device may join a person. */
export interface InvitedEvent {
  readonly type: 'invited';
  /** The command that made it so. */
  readonly what: Invitation['type'];
  readonly nick: string;
  /** What the new device has to know; for `add-password`, the password. */
  readonly code: string;
  /** The code, and the way to the cluster. For `add-hook`, the address of the hook. */
  readonly link?: string;
  /** For `add-bot` and `add-token`: all that a program needs (config/keys/token.ts). */
  readonly token?: string;
  /** The id of the command. */
  readonly id?: string;
}

/** The session is over. */
export interface EndedEvent {
  readonly type: 'ended';
  /** The exit status: 0 if it ended as asked and nothing was lost. */
  readonly status: number;
}

export type ClientEvent =
  | WelcomeEvent
  | MessageEvent
  | AckEvent
  | SentEvent
  | RestoredEvent
  | CancelledEvent
  | StatusEvent
  | OutageEvent
  | RoomEvent
  | ErrorEvent
  | HistoryEvent
  | FoundEvent
  | UploadEvent
  | ThreadEvent
  | InboxEvent
  | TypingEvent
  | ErasedEvent
  | AnswerEvent
  | WhyEvent
  | ClusterEvent
  | DiscontinuityEvent
  | PlaceEvent
  | MarkersEvent
  | InvitedEvent
  | EndedEvent;
