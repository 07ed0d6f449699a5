/** The bounds and intervals of a client's session. */
export interface ClientLimits {
  /** How many commands without an outcome may be sent; more wait here. At most the servers' `sessionWindow`. */
  readonly window: number;
  /** About how many bytes these commands may have, because each takes memory and time in every part of the cluster. */
  readonly windowBytes: number;
  /** How many commands may wait here; one more is refused. */
  readonly queue: number;
  /** The most commands, and the most bytes of text, in one group. */
  readonly groupCommands: number;
  readonly groupBytes: number;
  /** The balancer counts a frame once more for each `frameBytes` in it. */
  readonly frameBytes: number;
  /** The longest message that the servers allow, in bytes of UTF-8. */
  readonly textBytes: number;
  /** How many questions without an answer may be sent; more wait here. */
  readonly questionsAtOnce: number;
  /** The time between two pings of the balancer. */
  readonly pingMs: number;
  /** A balancer that is silent for this long counts as gone. */
  readonly silenceMs: number;
  /** A command or question without an answer is sent again after this time. The pause doubles up to `resendMostMs`. */
  readonly resendMs: number;
  readonly resendMostMs: number;
}

/** The longest name of a room or person that is sent, in UTF-16 units. A longer one is valid nowhere. */
export const MAX_NAME_UNITS = 256;
/** The most questions without an answer, including those that wait here. */
export const MAX_QUESTIONS = 256;
/**
 * How many events may wait for the earlier lines of a joined room. If there are more, the room is shown without those lines.
 */
export const MAX_DELAYED_EVENTS = 10_000;
/** The most lines in one page of history. The servers send no more. */
export const MAX_PAGE_MESSAGES = 500;
/** The most lines of a thread that are fetched. */
export const MAX_THREAD_MESSAGES = 200;
/** The most commands without an outcome, and the most bytes of them, that are saved for the next process. */
export const MAX_SAVED_COMMANDS = 10_000;
export const MAX_SAVED_BYTES = 8 * 1024 * 1024;
/**
 * The longest list of commands in a saved session; a longer one is not read. It may exceed `MAX_SAVED_COMMANDS`: commands with
 * an outcome stay in the list while an older one has none, and a new session adds commands that join its rooms.
 */
export const MAX_LISTED_COMMANDS = 2 * MAX_SAVED_COMMANDS;
/** For how many of its latest posts the client remembers how they got into the log; up to twice as many at times. */
export const MAX_REMEMBERED_POSTS = 4096;
/** How often read markers are sent, milliseconds. */
export const READ_MARKER_MS = 15_000;
/** How many read markers are sent at a time. They count as posts, and must not delay real ones. */
export const READ_MARKERS_AT_ONCE = 64;
/** For how many rooms read markers are remembered: as many as the servers remember for one person. */
export const MAX_READ_MARKERS = 256;
/** How long a change may wait to be saved if nothing that is sent depends on it, milliseconds. */
export const SAVE_MS = 5000;

/** How long somebody counts as typing, and how often they say that they still are. Milliseconds, as in IRCv3. */
export const TYPING_MS = 6000;
export const TYPING_AGAIN_MS = 3000;
