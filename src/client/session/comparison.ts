/**
 * Compares the lines that this client received with those of its server. Each room has a chained digest of its lines. The
 * server gives the digest up to the first line received. From there on the client computes its own, and compares the two from
 * time to time.
 */

import { formatDigest, parseDigest, type RoomDigest } from '../../chat/digest';
import { digestAfterLine } from '../../chat/events';
import { isConversation } from '../../chat/names';
import type { DigestDiffersEvent, MessageEvent } from './events';
import type { Question } from './questions';
import { kindOf } from './rooms';

/** The time between two comparisons, milliseconds. */
const COMPARE_MS = 180_000;
/** How many lines of a room may wait for the digest of the lines before them. If there are more, the older half is dropped. */
const MAX_WAITING = 1024;

export type DigestQuestion = Extract<Question, { readonly type: 'digest' }>;

type Difference = Omit<DigestDiffersEvent, 'type'>;

interface ComparedRoom {
  /**
   * The digest of all lines up to `index`; undefined until the server has sent the digest of the lines before the first one.
   */
  digest: RoomDigest | undefined;
  index: number;
  /** Whether the last comparison found a difference. It is reported only once. */
  differs: boolean;
  /** Consecutive lines that wait for the server's digest; empty once `digest` is known. */
  waiting: MessageEvent[];
}

/** The question that the server has not answered yet. */
interface PendingComparison {
  readonly question: number;
  readonly room: string;
  /** The client's digest, to compare with the answer; undefined: the answer is the digest of the lines before the first one. */
  readonly ours: RoomDigest | undefined;
}

export class Comparison {
  private readonly rooms = new Map<string, ComparedRoom>();
  /** Rooms whose first line came since the last comparison. */
  private readonly newRooms = new Set<string>();
  /** Rooms to compare next. */
  private queue: string[] = [];
  private pending: PendingComparison | undefined;
  private dueMs = Number.POSITIVE_INFINITY;

  /** @param ask asks the server and returns the question's id; undefined if it cannot be asked now */
  constructor(private readonly ask: (question: DigestQuestion) => number | undefined) {}

  get isAsking(): boolean {
    return this.pending !== undefined;
  }

  /** @param line the next line of its room */
  onLine(line: MessageEvent): void {
    const { room, index } = line;
    // A conversation is named after the other person's nick, which may pass to somebody else.
    if (isConversation(room)) return;
    const known = this.rooms.get(room);
    if (!known || known.index + 1 !== index) {
      this.rooms.set(room, { digest: undefined, index, differs: false, waiting: [line] });
      this.newRooms.add(room);
      return;
    }
    known.index = index;
    if (known.digest) known.digest = after(known.digest, line);
    else known.waiting.push(line);
    if (known.waiting.length > MAX_WAITING) known.waiting.splice(0, MAX_WAITING / 2);
  }

  /** The digest of the lines received up to this one; undefined if it is not known. */
  digestAt(room: string, index: number): string | undefined {
    const known = this.rooms.get(room);
    return known?.digest && known.index === index ? formatDigest(known.digest) : undefined;
  }

  /** Compares every room, after the client has read everything that it missed. */
  onLive(nowMs: number): void {
    this.dueMs = nowMs + COMPARE_MS;
    this.queue = [...this.rooms.keys()];
    this.newRooms.clear();
    this.next();
  }

  /** To be called while the client is up to date. */
  tick(nowMs: number): void {
    if (nowMs >= this.dueMs) this.onLive(nowMs);
    if (this.newRooms.size === 0) return;
    this.queue.push(...this.newRooms);
    this.newRooms.clear();
    this.next();
  }

  /** @returns whether the question came from here, and the difference, if there is one */
  onDigest(id: number, index: number, text: string): { readonly isOurs: boolean; readonly difference?: Difference } {
    const { pending } = this;
    if (pending?.question !== id) return { isOurs: false };
    this.pending = undefined;
    const { room, ours } = pending;
    const known = this.rooms.get(room);
    const theirs = parseDigest(text);
    let difference: Difference | undefined;
    if (ours && known) {
      const differs = formatDigest(ours) !== text;
      if (differs && !known.differs) difference = { room, index, ours: formatDigest(ours), theirs: text };
      known.differs = differs;
    } else if (!ours && theirs && known && known.waiting[0]?.index === index + 1) {
      known.digest = known.waiting.reduce(after, theirs);
      known.waiting = [];
      this.queue.unshift(room);
    }
    this.next();
    return difference ? { isOurs: true, difference } : { isOurs: true };
  }

  /** The server refuses to answer. @returns whether the question came from here */
  onNoAnswer(id: number): boolean {
    if (this.pending?.question !== id) return false;
    this.pending = undefined;
    this.next();
    return true;
  }

  /** Starts over, because the log was replaced: the new one does not have the lines received so far. */
  restart(): void {
    this.rooms.clear();
    this.newRooms.clear();
    this.queue = [];
    // The answer may be about the old log, so it is not compared.
    if (this.pending) this.pending = { ...this.pending, ours: undefined };
  }

  private next(): void {
    while (!this.pending) {
      const room = this.queue.shift();
      if (room === undefined) return;
      const known = this.rooms.get(room);
      if (!known) continue;
      const { digest, index, waiting } = known;
      const [first] = waiting;
      const question: DigestQuestion | undefined = digest
        ? { type: 'digest', room, index, position: 0 }
        : first && { type: 'digest', room, index: 0, position: first.position - 1 };
      const id = question && this.ask(question);
      if (id !== undefined) this.pending = { question: id, room, ours: digest };
    }
  }
}

function after(digest: RoomDigest, line: MessageEvent): RoomDigest {
  return digestAfterLine(digest, { ...line, kind: kindOf(line) });
}
