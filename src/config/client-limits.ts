/** The bounds and intervals of a client's session. */
import { FIRST_LIMITS } from '../chat/values/limits';

export function clientLimits(textBytes: number, frameBytes: number) {
  return {
    /** Max commands in flight (sent but unanswered); the rest are queued. At most the servers' `sessionWindow`. */
    window: FIRST_LIMITS.sessionWindow / 2,
    /** Approximate max bytes of commands in flight. Each one costs memory and time in every part of the cluster. */
    windowBytes: 1024 * 1024,
    /** Max commands queued in the client; further commands are refused. */
    queue: 100_000,
    /** Max commands in one group (a batch of commands submitted together). */
    groupCommands: 128,
    /** Max bytes in a batch of commands. Kept small, as the balancer must decrypt a whole frame even to drop it. */
    groupBytes: 32 * 1024,
    /** For the balancer's rate limit, a frame counts as one extra frame for every `frameBytes` bytes in it. */
    frameBytes,
    /** The longest message that the servers allow, in bytes of UTF-8. */
    textBytes,
    /** Max queries in flight; the rest are queued. */
    queriesAtOnce: 4,
    /** The time between two pings of the balancer. */
    pingMs: 1000,
    /** A balancer that is silent for this long counts as gone. */
    silenceMs: 4000,
    /** A client that has waited this long without any progress tries another balancer. The pause doubles up to `resendMaxMs`. */
    stallMs: 4000,
    /** A command or query without an answer is sent again after this time. The pause doubles up to `resendMaxMs`. */
    resendMs: 3000,
    resendMaxMs: 30_000,
  };
}
export type ClientLimits = Readonly<ReturnType<typeof clientLimits>>;

/** Max length of a room name or nick that the client sends, in UTF-16 units. No server would accept a longer one. */
export const MAX_NAME_UNITS = 256;
/** Max unanswered queries, whether in flight or still queued. */
export const MAX_QUERIES = 256;
/** Max events buffered while the history of a just-joined room loads. On overflow the room is shown without its history. */
export const MAX_DELAYED_EVENTS = 10_000;
/** Max messages in one page of history. The servers enforce the same limit. */
export const MAX_PAGE_MESSAGES = 500;
/** Max count and max bytes of pending commands that are saved for the next process to resume. */
export const MAX_SAVED_COMMANDS = 10_000;
export const MAX_SAVED_BYTES = 8 * 1024 * 1024;
/**
 * Max length of the command list in a saved session; a longer list is rejected. It exceeds `MAX_SAVED_COMMANDS` because answered
 * commands stay in the list while an older one is pending, and a new session adds commands to rejoin its rooms.
 */
export const MAX_LISTED_COMMANDS = 2 * MAX_SAVED_COMMANDS;
/** Interval between batches of read markers, in milliseconds. */
export const READ_MARKER_MS = 15_000;
/** For this long after the user's last input, a client marks the messages that it shows as read. */
export const ATTENDED_MS = 45_000;
/** Max read markers per batch. Markers count against the rate limit for posts, so a large batch would delay messages. */
export const READ_MARKERS_AT_ONCE = 64;
/**
 * Max rooms whose read markers the client remembers. It exceeds the number of rooms and conversations that a login can
 * list.
 */
export const MAX_READ_MARKERS = 1024;
/** Max delay before the session's read progress is saved, in milliseconds. New commands are saved at once, before sending. */
export const SAVE_MS = 5000;

/** Timeout of a typing indicator, and the interval at which the typist refreshes it. Milliseconds, as in IRCv3. */
export const TYPING_MS = 6000;
export const TYPING_AGAIN_MS = 3000;

export function isSendableName(name: string): boolean {
  return name.length <= MAX_NAME_UNITS && name.isWellFormed();
}
