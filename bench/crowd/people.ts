/** Simulates many users who mostly read. Every delivery to every reader is checked. */
import { setTimeout as sleep } from 'node:timers/promises';
import { randomInt, seededRandom } from '../../src/lib/prng';

/** A phase fails if no user manages to connect, or messages stay missing, for this many milliseconds. */
const PATIENCE_MS = 150_000;
const PADDING = ' the quick brown fox jumps over the lazy dog'.repeat(12);

export interface Shape {
  readonly clients: number;
  /** The number of people in each room, and the number of rooms for each person. */
  readonly members: number;
  readonly rooms: number;
  /** The average number of seconds between two posts of a person, and the size of a post in bytes. */
  readonly every: number;
  readonly size: number;
}

export interface Visitor {
  readonly nick: string;
  readonly rooms: readonly string[];
  /** Called with each message that another user posts. */
  onText(text: string): void;
  /** Called when the user is told that somebody is offline. */
  onOffline(): void;
  /** Called when the connection breaks after the user has joined. */
  onCutOff(): void;
}

export interface Seat {
  /** Resolves when the user has joined all their rooms. */
  readonly isIn: Promise<void>;
  post(room: string, text: string): void;
  /** Closes the connection without logging out. */
  drop(): void;
}

interface Person extends Visitor {
  readonly rooms: string[];
  /** For each author, the number of the last post that this user has received from that author. */
  readonly last: Map<Person, number>;
  seat?: Seat;
}

interface Post {
  readonly author: Person;
  readonly sentMs: number;
  /** The recipients who have not received the post yet. */
  readonly owed: Set<Person>;
  onHeard(ms: number, reader: Person): void;
}

export class People {
  /** `wrong` counts messages that arrived twice, in the wrong room, or before an earlier one of the same author. */
  readonly faults = { missing: 0, wrong: 0, cutOff: 0 };
  offlineNotices = 0;
  private readonly random = seededRandom(1);
  private readonly all: readonly Person[];
  private readonly members = new Map<string, readonly Person[]>();
  private readonly posts: (Post | undefined)[] = [];

  constructor(
    private readonly shape: Shape,
    private readonly enter: (visitor: Visitor) => Seat,
  ) {
    this.all = Array.from({ length: shape.clients }, (_, number) => {
      const person: Person = {
        nick: `u${number}`,
        rooms: [],
        last: new Map(),
        onText: (text) => this.onText(person, text),
        onOffline: () => void this.offlineNotices++,
        onCutOff: () => void this.faults.cutOff++,
      };
      return person;
    });
    for (let layer = 0; layer < shape.rooms; layer += 1) {
      const drawn = this.all.map((person) => ({ person, lot: this.random.next() })).sort((a, b) => a.lot - b.lot);
      for (let from = 0; from < drawn.length; from += shape.members) {
        const room = `r${this.members.size}`;
        const members = drawn.slice(from, from + shape.members).map(({ person }) => person);
        this.members.set(room, members);
        for (const { rooms } of members) rooms.push(room);
      }
    }
  }

  /** Connects all users, `atOnce` at a time, and waits for a delivery in each room. @throws Error if that stalls */
  async come(atOnce: number): Promise<void> {
    const waiting = [...this.all];
    let count = 0;
    const lane = async () => {
      for (let person = waiting.pop(); person; person = waiting.pop()) {
        person.seat = this.enter(person);
        await person.seat.isIn;
        count += 1;
      }
    };
    for (let started = 0; started < atOnce; started += 1) void lane();
    for (let before = 0; before < this.all.length; before = count)
      if (!(await until(() => count > before))) throw new Error(`only ${count} got in`);
    await this.allHear();
  }

  /**
   * Posts a test message in each room, and waits until all messages have been delivered, including any that are posted meanwhile.
   * @param moves a function that tells whether a user's gateway was killed. Such users are not chosen to post the test messages
   * @returns the longest delivery time of a test message in milliseconds, separately for users who lost their gateway and for the others
   */
  async allHear(moves = (_: Visitor) => false): Promise<Record<'moved' | 'stayed', number>> {
    const slowest = { moved: 0, stayed: 0 };
    const onHeard = (ms: number, reader: Person) => {
      const group = moves(reader) ? 'moved' : 'stayed';
      slowest[group] = Math.max(slowest[group], Math.round(ms));
    };
    for (const [room, members] of this.members) {
      const author = members.find((one) => !moves(one));
      if (author) this.post(author, room, onHeard);
    }
    await this.settle();
    return slowest;
  }

  /** Waits until every posted message has reached all its recipients. @throws Error if some are still missing after a timeout */
  async settle(): Promise<void> {
    if (!(await until(() => this.faults.missing === 0))) throw new Error(`${this.faults.missing} messages are missing`);
  }

  /**
   * Lets the users post at random times, without waiting for the servers to keep up.
   * @returns the delivery times in milliseconds, in a list that keeps growing as further messages arrive
   */
  async talk(seconds: number): Promise<readonly number[]> {
    const { random, shape, all } = this;
    const pauseMs = () => (-Math.log(1 - random.next()) * 1000 * shape.every) / all.length;
    const times: number[] = [];
    const endMs: number = performance.now() + 1000 * seconds;
    for (let dueMs = performance.now() + pauseMs(); dueMs < endMs; dueMs += pauseMs()) {
      if (dueMs > performance.now()) await sleep(dueMs - performance.now());
      const author = all[randomInt(random, 0, all.length)] as Person;
      this.post(author, author.rooms[randomInt(random, 0, author.rooms.length)] as string, (ms) => times.push(ms));
    }
    return times;
  }

  drop(): void {
    for (const { seat } of this.all) seat?.drop();
  }

  private post(author: Person, room: string, onHeard: Post['onHeard']): void {
    const owed = new Set(this.members.get(room));
    owed.delete(author);
    this.faults.missing += owed.size;
    const text = `${this.posts.length}${PADDING}`.slice(0, this.shape.size).trimEnd();
    this.posts.push({ author, sentMs: performance.now(), owed, onHeard });
    author.seat?.post(room, text);
  }

  private onText(reader: Person, text: string): void {
    const number = Number.parseInt(text, 10);
    const post = this.posts[number];
    if (!post?.owed.delete(reader)) return void this.faults.wrong++;
    if (number < (reader.last.get(post.author) ?? 0)) this.faults.wrong += 1;
    reader.last.set(post.author, number);
    this.faults.missing -= 1;
    post.onHeard(performance.now() - post.sentMs, reader);
    if (post.owed.size === 0) this.posts[number] = undefined;
  }
}

async function until(isDone: () => boolean): Promise<boolean> {
  for (const endMs = performance.now() + PATIENCE_MS; !isDone() && performance.now() < endMs;) await sleep(10);
  return isDone();
}
