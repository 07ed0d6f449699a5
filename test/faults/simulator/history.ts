/**
 * Checks that what clients did and saw is a total-order broadcast: all messages have one order, each appears in it at most once, every
 * acknowledged message appears in it, and each client saw a part of it without gaps. The checker knows nothing about the servers. It uses
 * only what clients were told.
 *
 * See Defago, Schiper, Urban: Total Order Broadcast and Multicast Algorithms, 2004. Real-time order is required as well: a message that was
 * acknowledged before another was posted must come first.
 */
import type { ClientEvent } from '../../../src/client/session/events';

/** A message that a client posted. */
export interface Posted {
  readonly client: string;
  /** The person who owns the client, identified by their first nick. */
  readonly person: string;
  /** The client's session, and the number of this post among the client's posts. */
  readonly session: string;
  readonly number: number;
  readonly room: string;
  /** Unique among all posts. */
  readonly text: string;
  readonly atMs: number;
  acked?: { readonly atMs: number; readonly position: number };
  /** The client was told that the post was refused. */
  refused?: true;
}

/** A message that a client was shown. */
export interface Shown {
  readonly position: number;
  readonly room: string;
  readonly index: number;
  readonly text: string;
  /** Whether the message was posted before the client joined the room. */
  readonly earlier: boolean;
}

/** A page of a room's history that a client requested. */
export interface Page {
  readonly room: string;
  readonly messages: readonly Shown[];
  /** Whether the room has earlier messages than these. */
  readonly more: boolean;
}

/** All that a client was shown, in order. */
export interface Transcript {
  readonly client: string;
  readonly person: string;
  readonly shown: readonly Shown[];
  readonly pages: readonly Page[];
  /** How many messages each room had when the client joined it, or −1 if that is unknown. */
  readonly joined: ReadonlyMap<string, number>;
  /** Whether the client was still running at the end of the simulation, and not killed by a fault. */
  readonly isHere: boolean;
  /** The rooms that the client never left, and of which it must have seen the last message. */
  readonly complete: readonly string[];
}

export interface History {
  readonly posts: readonly Posted[];
  readonly transcripts: readonly Transcript[];
  /** The health notices that the servers have sent to admins, by position. */
  readonly notices?: ReadonlyMap<number, { readonly text: string; readonly person: string }>;
}

/** Returns one line for each violation in the history. */
export function checkHistory({ posts, transcripts, notices }: History): readonly string[] {
  const wrong: string[] = [];
  const byText = new Map(posts.map((post) => [post.text, post]));
  const order = new Map<number, Shown>();
  for (const transcript of transcripts) {
    checkOrder(transcript, wrong);
    for (const page of transcript.pages) checkPage(transcript.client, page, wrong);
    for (const message of [...transcript.shown, ...transcript.pages.flatMap(({ messages }) => messages)]) {
      const notice = notices?.get(message.position);
      if (notice?.text !== message.text || notice.person !== transcript.person)
        checkMessage(transcript, message, byText, order, wrong);
    }
  }
  checkOnce(order, wrong);
  checkAcks(posts, order, transcripts, wrong);
  checkSessions(posts, order, wrong);
  checkTime(posts, wrong);
  checkComplete(transcripts, order, wrong);
  checkDirects(posts, transcripts, wrong);
  return wrong;
}

/** Checks that a client saw increasing log positions, and every message of each room since it joined. */
function checkOrder({ client, shown, joined }: Transcript, wrong: string[]): void {
  let last = 0;
  const indexes = new Map<string, number>();
  for (const { position, room, index, earlier } of shown) {
    if (!earlier && position <= last) wrong.push(`${client} went back from position ${last} to ${position}`);
    if (!earlier) last = position;
    // The first message that a client sees in a room must directly follow its join. Any index is allowed if that message is older than the
    // join, if it is a direct message, or if the time of the join is unknown.
    const first = earlier || isDirect(room) || joined.get(room) === -1 ? index - 1 : joined.get(room);
    const before = indexes.get(room) ?? first;
    if (before === undefined) wrong.push(`${client} saw index ${index} of ${room}, where it had not come`);
    else if (index !== before + 1) wrong.push(`${client} saw index ${index} of ${room} after ${before}`);
    indexes.set(room, index);
  }
}

/** Checks that the messages in a history page have consecutive indexes, which start at 1 if the page claims that none are older. */
function checkPage(client: string, { room, messages, more }: Page, wrong: string[]): void {
  for (const [at, { index }] of messages.entries()) {
    const before = at > 0 ? messages[at - 1]?.index : more ? undefined : 0;
    if (before !== undefined && index !== before + 1) {
      wrong.push(`a page of ${client} has index ${index} of ${room} after ${before}`);
    }
  }
}

/** Checks that a delivered message was posted to that room, and has the same position for all clients. */
function checkMessage(
  { client, person }: Transcript,
  message: Shown,
  byText: ReadonlyMap<string, Posted>,
  order: Map<number, Shown>,
  wrong: string[],
): void {
  const post = byText.get(message.text);
  if (!post) wrong.push(`${client} saw ${message.text}, which nobody posted`);
  else if (post.refused) wrong.push(`${client} saw ${message.text}, which was refused`);
  else if (message.room !== roomFor(person, post)) {
    wrong.push(`${client} saw ${message.text} in ${message.room}, it was posted in ${post.room} by ${post.client}`);
  }
  const known = order.get(message.position);
  if (!known) order.set(message.position, message);
  else if (known.text !== message.text || (known.index !== message.index && known.room === message.room)) {
    wrong.push(`position ${message.position} is ${known.text} for one and ${message.text} for ${client}`);
  }
}

/** The name under which a person must see a post's room or conversation; undefined for a direct message between two other people. */
export function roomFor(person: string, post: Posted): string | undefined {
  if (!isDirect(post.room) || post.person === person) return post.room;
  return post.room === `@${person}` ? `@${post.person}` : undefined;
}

function isDirect(room: string): boolean {
  return room.startsWith('@');
}

/** Checks that each direct message reached all surviving devices of both people. */
function checkDirects(posts: readonly Posted[], transcripts: readonly Transcript[], wrong: string[]): void {
  const directs = posts.filter(({ room, acked }) => acked && isDirect(room));
  for (const { client, person, shown, pages, isHere } of transcripts) {
    if (!isHere) continue;
    const texts = new Set([...shown, ...pages.flatMap(({ messages }) => messages)].map(({ text }) => text));
    for (const post of directs) {
      if (roomFor(person, post) === undefined || texts.has(post.text)) continue;
      wrong.push(`${client} never saw ${post.text}, which ${post.client} said to ${post.room}`);
    }
  }
}

function checkOnce(order: ReadonlyMap<number, Shown>, wrong: string[]): void {
  const positions = new Map<string, number>();
  for (const [position, { text }] of order) {
    const before = positions.get(text);
    if (before !== undefined) wrong.push(`${text} is at position ${before} and at ${position}`);
    positions.set(text, position);
  }
}

/** Checks that each acknowledged post was delivered at its acknowledged position. */
function checkAcks(
  posts: readonly Posted[],
  order: ReadonlyMap<number, Shown>,
  transcripts: readonly Transcript[],
  wrong: string[],
): void {
  /** For each room, the log position from which some client saw all of its messages. */
  const seenFrom = new Map<string, number>();
  for (const { shown, complete } of transcripts) {
    for (const room of complete) {
      const first = shown.find((message) => message.room === room)?.position;
      if (first !== undefined) seenFrom.set(room, Math.min(first, seenFrom.get(room) ?? first));
    }
  }
  for (const { text, acked, room } of posts) {
    if (!acked) continue;
    const message = order.get(acked.position);
    if (message && message.text !== text)
      wrong.push(`${text} was acknowledged at ${acked.position}, where ${message.text} is`);
    const isSeen = acked.position >= (seenFrom.get(room) ?? Number.POSITIVE_INFINITY);
    if (!message && isSeen) wrong.push(`${text} was acknowledged at ${acked.position}, and nobody saw it`);
  }
}

/** Checks that the posts of one session appear in the order in which they were sent. */
function checkSessions(posts: readonly Posted[], order: ReadonlyMap<number, Shown>, wrong: string[]): void {
  const positions = new Map([...order].map(([position, { text }]) => [text, position]));
  const last = new Map<string, { readonly number: number; readonly position: number }>();
  for (const post of [...posts].sort((a, b) => a.number - b.number)) {
    const position = positions.get(post.text);
    if (position === undefined) continue;
    const before = last.get(post.session);
    if (before && before.position > position) {
      wrong.push(`post ${post.number} of ${post.client} came before its post ${before.number}`);
    }
    last.set(post.session, { number: post.number, position });
  }
}

/** Checks real-time order: a message posted after another one was acknowledged comes later in the log. */
function checkTime(posts: readonly Posted[], wrong: string[]): void {
  const acked = posts.flatMap(({ text, atMs, acked: ack }) => (ack ? [{ text, atMs, ack }] : []));
  const byAck = [...acked].sort((a, b) => a.ack.atMs - b.ack.atMs);
  let next = 0;
  let highest = { position: 0, text: '' };
  for (const { text, atMs, ack } of [...acked].sort((a, b) => a.atMs - b.atMs)) {
    for (let before = byAck[next]; before && before.ack.atMs < atMs; before = byAck[next]) {
      if (before.ack.position > highest.position) highest = { position: before.ack.position, text: before.text };
      next += 1;
    }
    if (ack.position < highest.position) {
      wrong.push(`${text} was posted after ${highest.text} had been acknowledged, and came before it`);
    }
  }
}

/** Checks that each client that was never killed has seen the last message of every room that it stayed in. */
function checkComplete(transcripts: readonly Transcript[], order: ReadonlyMap<number, Shown>, wrong: string[]): void {
  const ends = new Map<string, number>();
  for (const { room, index } of order.values()) ends.set(room, Math.max(ends.get(room) ?? 0, index));
  for (const { client, shown, complete } of transcripts) {
    for (const room of complete) {
      const last = shown.findLast((message) => message.room === room)?.index;
      const end = ends.get(room) ?? 0;
      if (last !== undefined && last !== end) wrong.push(`${client} saw ${room} up to ${last}, it goes up to ${end}`);
    }
  }
}

/** Extracts the number from each message of the form "secret N" in an event. first-admin.ts posts these to detect leaks. */
export function secretsIn(event: ClientEvent): readonly number[] {
  const messages =
    event.type === 'history' || event.type === 'found' ? event.messages : event.type === 'message' ? [event] : [];
  return messages.flatMap(({ text }) => /^secret (\d+)/.exec(text)?.slice(1).map(Number) ?? []);
}
