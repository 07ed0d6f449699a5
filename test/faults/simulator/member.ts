/** A simulated user's client. It joins rooms, posts, and records everything that it sent and was shown, for history.ts to check. */

import type { Command } from '../../../src/chat/api/commands';
import type { SharedConnection } from '../../../src/client/session/balancers';
import { Client } from '../../../src/client/session/client';
import { type ClientEvent, isOtherLog, type MessageEvent } from '../../../src/client/session/events';
import { NOT_UPGRADED } from '../../../src/client/session/posts';
import { MAX_QUERIES } from '../../../src/config/client-limits';
import type { ClusterConfig } from '../../../src/config/schema';
import { unreachable } from '../../../src/lib/assert';
import { type Random, randomInt } from '../../../src/lib/prng';
import type { Signer } from '../../../src/lib/signer';
import type { Transport } from '../../../src/protocol/transport/transport';
import { ADMINS, FIRST_ADMIN, PRIVATE_ROOM, SHORT_LIVED } from './config';
import type { Page, Posted, Shown, Transcript } from './history';
import { secretsIn } from './history';
import { MTU_BYTES } from './network-conditions';
import type { VirtualProcess } from './process';
import { Violation } from './trace';

const ROOMS = ['lobby', 'attic', 'cellar'];
/** Refusals that normal activity can cause, such as a missing recipient or a missing permission. */
const EXPECTED_ERRORS = [
  'no-such-nick',
  'not-in-room',
  'nick-in-use',
  'muted',
  'missing-role',
  'is-admin',
  'no-such-person',
  'bad-room',
  'no-such-room',
];
/** Recorded instead of a room's message count at the time of joining, if the person joined on another device and the count is unknown. */
const UNKNOWN_INDEX = -1;
/** The ID prefix of queries that read a whole conversation. */
const WHOLE = 'whole';
/** The ID prefix of admin commands. */
const ADMIN_ACTION = 'ruling';

/** How many admin commands a member sent, and their outcomes. */
export interface AdminActions {
  tried: number;
  acked: number;
  refused: number;
}

/** Each simulated person switches between two nicks. The second is the first with this suffix. */
const SECOND = 'x';
/** How many messages of a conversation are read at once. */
const PAGE_MESSAGES = 200;

/** Maps either of a person's two nicks to the first one. It also works on conversation names, which have the form `@nick`. */
export function firstNick(nick: string): string {
  return nick.endsWith(SECOND) ? nick.slice(0, -SECOND.length) : nick;
}

export interface MemberOptions {
  readonly name: string;
  /** The user to whom this client belongs, identified by their original nick. */
  readonly person: string;
  readonly process: VirtualProcess;
  readonly signer: Signer;
  readonly transport: Transport;
  readonly sharedConnection?: SharedConnection;
  readonly config: ClusterConfig;
  /** The first nicks of all people who have logged in, including those whose client was killed. */
  readonly nicks: () => readonly string[];
  readonly random: Random;
  readonly nowMs: () => number;
  /** How many earlier messages the client requests. */
  readonly history: number;
  /** Whether the first admin has claimed its nick. */
  readonly hasFirstAdminJoined: () => boolean;
  /** The fraction of the member's actions that are posts to the room whose messages expire quickly (`SHORT_LIVED`). */
  readonly shortLived: number;
  /** Records the member's commands and events in the trace. */
  readonly note: (what: string) => void;
}

export class Member {
  readonly posts: Posted[] = [];
  readonly shown: Shown[] = [];
  readonly adminActions: AdminActions = { tried: 0, acked: 0, refused: 0 };
  readonly name: string;
  readonly person: string;
  readonly process: VirtualProcess;
  private readonly pages: Page[] = [];
  private readonly client: Client;
  /** The rooms that this member never leaves. */
  private readonly home: readonly string[];
  private readonly random: Random;
  private readonly byId = new Map<string, Posted>();
  private readonly texts = new Set<string>();
  private readonly confirmed = new Set<string>();
  /** The IDs of unanswered queries that read a whole conversation. */
  private readonly reading = new Set<string>();
  private session = '';
  private said = 0;
  private ready: (() => void) | undefined;
  private readyPromise: Promise<void> | undefined;
  /** After all servers were rolled back to an older copy: the last log position that survived. */
  private keptThrough: number | undefined;
  private isToldOfOtherLog = false;
  private readonly joined = new Map<string, number>();
  private readonly lastIndex = new Map<string, number>();

  constructor(private readonly options: MemberOptions) {
    const { name, person, process, signer, transport, config, random, history } = options;
    this.name = name;
    this.person = person;
    this.process = process;
    this.random = random;
    this.home = ROOMS.slice(0, randomInt(random, 1, ROOMS.length + 1));
    this.client = new Client({
      endpoints: config.balancers.map(({ clients }) => clients),
      cluster: config.cluster,
      nick: person,
      signer,
      device: name,
      history,
      limits: config.limits.client,
      transport,
      ...(options.sharedConnection && { sharedConnection: options.sharedConnection }),
      machine: process,
      onEvent: (event) => this.onEvent(event),
      ready: () => this.readyPromise,
    });
    for (const room of [...this.home, SHORT_LIVED.room]) this.client.post({ type: 'join', room });
  }

  /** Whether all commands have an outcome, and all queries a result. */
  get isDone(): boolean {
    return this.client.state.unconfirmed === 0 && this.client.state.unanswered === 0;
  }

  /** Tells this simulated member that all servers were rolled back to this log position, so that later posts no longer exist. */
  onRolledBack(position: number): void {
    this.keptThrough = position;
  }

  /** The log was replaced by a restored backup. */
  onRestored(): void {
    this.keptThrough = -1;
    // A client that has never had a session gets no notice that the log was replaced, so do not wait for one.
    this.isToldOfOtherLog = !this.isWelcome;
  }

  /** Whether the client got an acknowledgement for a post that it made after a restore. */
  isConfirmed(text: string): boolean {
    return this.confirmed.has(text);
  }

  /** Whether the client has been told that the log was rolled back or replaced, or needs no such notice as it saw no lost message. */
  knowsOfOtherLog(log: {
    hasMessage(message: { readonly position: number; readonly text: string }): boolean;
  }): boolean {
    // A message after the rollback position may survive too: the restored disks may hold votes for it, so that it is chosen again.
    const isKept = (message: (typeof this.shown)[number]) =>
      message.position <= (this.keptThrough ?? message.position) ||
      (this.keptThrough !== -1 && log.hasMessage(message));
    return this.isToldOfOtherLog || this.shown.every(isKept);
  }

  /** Whether this member has received the latest message of each of its rooms. */
  isCaughtUp(messagesOf: (room: string) => number): boolean {
    return this.home.every((room) => messagesOf(room) === (this.lastIndex.get(room) ?? 0));
  }

  hasSeen(text: string): boolean {
    return this.texts.has(text);
  }

  /** Performs a random action. */
  act(): void {
    if (this.random.next() < this.options.shortLived) return this.postShortLived();
    const dice = this.random.next();
    const room = this.pick(this.home);
    if (dice < 0.86) for (let count = randomInt(this.random, 1, 5); count > 0; count -= 1) this.say(room);
    else if (dice < 0.9) this.command({ type: 'topic', room, text: `topic ${this.said}` });
    else if (dice < 0.904) this.client.post({ type: 'set-profile', name: `Name ${this.said % 3}`, who: '' }, 'profile');
    else if (dice < 0.93) this.direct();
    else if (dice < 0.94) this.command({ type: 'away', text: dice < 0.935 ? 'for a while' : '' });
    else if (dice < 0.945) this.rename();
    else if (dice < 0.95) this.leaveOrRejoin();
    else if (dice < 0.955) this.sendAdminAction();
    else if (dice < 0.965) this.client.sendQuery({ type: 'query', what: 'names', args: { room } });
    else if (dice < 0.975) this.client.sendQuery({ type: 'history', room: PRIVATE_ROOM, before: 0, limit: 5 });
    else this.client.sendQuery({ type: 'history', room, before: 0, limit: randomInt(this.random, 1, 60) });
  }

  /** @returns the posted text */
  say(room = this.home[0] as string): string {
    const text = this.newText(randomInt(this.random, 0, 120));
    this.post(text, room, { type: 'say', room, text, kind: 'message' });
    return text;
  }

  /** Posts a message that does not fit in one packet. */
  sayLarge(): void {
    const text = this.newText(MTU_BYTES);
    const room = this.home[0] as string;
    this.post(text, room, { type: 'say', room, text, kind: 'message' });
  }

  /** Stops reading from the cluster until `wake` is called. */
  sleep(): void {
    this.readyPromise ??= new Promise((resolve) => {
      this.ready = resolve;
    });
  }

  wake(): void {
    this.ready?.();
    this.ready = undefined;
    this.readyPromise = undefined;
  }

  /** Returns all that the client was shown. `isHere` tells whether the client ran until the end of the run. */
  transcript(isHere: boolean): Transcript {
    const { name, person, shown, pages, joined, home } = this;
    return { client: name, person, shown, pages, joined, isHere, complete: isHere ? home : [] };
  }

  get isWelcome(): boolean {
    return this.session !== '';
  }

  /** Whether the client has seen that it is in all its permanent rooms. */
  get hasJoinedAll(): boolean {
    return this.home.every((room) => this.joined.has(room));
  }

  /** Posts to the room with short retention. */
  private postShortLived(): void {
    for (let count = randomInt(this.random, 1, 9); count > 0; count -= 1) {
      const text = this.newText(randomInt(this.random, 0, 300));
      this.command({ type: 'say', room: SHORT_LIVED.room, text, kind: 'message' });
    }
  }

  /** Leaves or rejoins the room with short retention. */
  private leaveOrRejoin(): void {
    const { room } = SHORT_LIVED;
    this.command(this.random.next() < 0.5 ? { type: 'join', room } : { type: 'leave', room, text: '' });
  }

  private rename(): void {
    const taken = this.options.hasFirstAdminJoined() ? [FIRST_ADMIN.nick] : [];
    this.command({ type: 'nick', nick: this.pick([this.person, this.person + SECOND, ...taken]) });
  }

  private pickNick(): string {
    return this.pick([this.person, ...this.options.nicks()]);
  }

  direct(): void {
    const nick = this.pickNick();
    const text = this.newText(0);
    this.post(text, `@${nick}`, { type: 'say', room: `@${nick}`, text, kind: 'message' });
  }

  /** Sends an admin command, whether or not this member is an admin. */
  private sendAdminAction(): void {
    const who = this.pickNick();
    const text = `${this.name} has a reason`;
    const command = this.pick<Command>([
      { type: 'mute', who, on: true, text },
      { type: 'mute', who, on: false, text },
      { type: 'mute', who, on: false, text },
    ]);
    this.adminActions.tried += 1;
    this.client.post(command, `${ADMIN_ACTION} ${this.adminActions.tried}`);
  }

  private newText(more: number): string {
    this.said += 1;
    return `${this.name}-${this.said}${'.'.repeat(more)}`;
  }

  private post(text: string, room: string, command: Command): void {
    const { name: client, person } = this;
    const post = { client, person, session: client, number: this.said, room, text, atMs: this.options.nowMs() };
    this.posts.push(post);
    this.byId.set(text, post);
    this.options.note(`says ${text} in ${room}`);
    this.client.post(command, text);
  }

  private command(command: Command): void {
    this.client.post(command);
  }

  private onEvent(event: ClientEvent): void {
    if (secretsIn(event).length > 0) throw new Violation('readers', `${this.name} got a secret`);
    if (this.keptThrough !== undefined) return this.onEventAfter(event);
    if (event.type === 'history' || event.type === 'error') this.reading.delete(event.id ?? '');
    if ('room' in event && event.room === SHORT_LIVED.room) return;
    switch (event.type) {
      case 'welcome':
        if (this.session !== '' && event.session !== this.session) {
          throw new Violation('sessions stay', `${this.name} lost its session ${this.session}`);
        }
        this.session = event.session;
        this.checkNick(event.nick);
        for (const room of event.rooms) {
          if (room.startsWith('@')) this.readAll(room, 0);
          else this.joined.set(room, UNKNOWN_INDEX);
        }
        break;
      case 'message':
        this.shown.push(shownOf(event));
        this.texts.add(event.text);
        this.lastIndex.set(event.room, event.index);
        this.options.note(`is shown ${event.position}: ${event.text} in ${event.room}`);
        break;
      case 'room-event':
        if (event.event === 'join' && firstNick(event.nick) === this.person) this.onJoined(event.room, event.index);
        if (event.event === 'nick' && firstNick(event.text) !== firstNick(event.nick))
          throw new Violation('nicks are owned', `${event.nick} took ${event.text}`);
        break;
      case 'ack':
        this.onAck(event.id, event.position);
        break;
      case 'error':
        this.onError(event.code, event.message, event.id);
        break;
      case 'history': {
        const messages = event.messages.flatMap((message) => (message.type === 'message' ? [shownOf(message)] : []));
        this.pages.push({ room: firstNick(event.room), messages, more: event.more });
        for (const { text } of messages) this.texts.add(text);
        if (event.id?.startsWith(WHOLE) && event.more && messages[0]) this.readAll(event.room, messages[0].index);
        this.options.note(
          `gets ${messages.length} messages of ${event.room}, from ${messages[0]?.index ?? 'nowhere'} on`,
        );
        break;
      }
      case 'ended':
        throw new Violation('sessions stay', `the session of ${this.name} ended with ${event.status}`);
      case 'outage':
        if (event.lost + event.doubled > 0) {
          throw new Violation('outages hold', `${this.name}: ${event.lost} lost, ${event.doubled} doubled`);
        }
        this.options.note(`goes on at server ${event.to}, ${event.resent} sent again`);
        break;
      case 'status':
      case 'sent':
      case 'restored':
      case 'cancelled':
      case 'found':
      case 'thread':
      case 'inbox':
      case 'typing':
      case 'erased':
      case 'answer':
      case 'cluster':
      case 'place':
      case 'sidebar':
      case 'sidebar-rows':
      case 'invited':
      case 'upload':
        break;
      case 'discontinuity':
        throw new Violation(
          'nothing is left out',
          `${this.name}: ${event.missing} messages of ${event.room} did not come`,
        );
      default:
        unreachable(event);
    }
  }

  /** Handles events after all servers were rolled back, when the client may have a new session. */
  private onEventAfter(event: ClientEvent): void {
    if (event.type === 'message') this.texts.add(event.text);
    else if (event.type === 'welcome') this.session = event.session;
    else if (event.type === 'ack') this.confirmed.add(event.id);
    else if (event.type === 'error' && isOtherLog(event.code)) this.isToldOfOtherLog = true;
    // A muted member's post is refused and will never be shown. Count it as seen, so that the simulator does not wait for it.
    else if (event.type === 'error' && EXPECTED_ERRORS.includes(event.code)) this.texts.add(event.id ?? '');
    else if (event.type === 'ended') throw new Violation('goes on', `${this.name} ended with ${event.status}`);
  }

  private checkNick(nick: string): void {
    if (firstNick(nick) !== this.person) throw new Violation('nicks are owned', `${this.person} is called ${nick}`);
  }

  /** Reads a conversation backwards from the index `before` (0 for its end), including messages from before this client connected. */
  private readAll(room: string, before: number): void {
    const origin = { id: `${WHOLE} ${room} ${before}`, line: 0 };
    // Each reconnection repeats this query, although the client itself also resends the queries that are unanswered. Skip the repeat if
    // many are pending, or the client's query queue would overflow.
    if (this.reading.has(origin.id) && this.client.state.unanswered >= MAX_QUERIES / 2) return;
    this.reading.add(origin.id);
    this.client.sendQuery({ type: 'history', room, before, limit: PAGE_MESSAGES }, origin);
  }

  /** Records the room's message index at the time of the join, because the client need not receive earlier messages. */
  private onJoined(room: string, index: number): void {
    if (!this.joined.has(room)) this.joined.set(room, index);
    this.lastIndex.set(room, Math.max(index, this.lastIndex.get(room) ?? 0));
  }

  private onAck(id: string, position: number): void {
    if (id.startsWith(ADMIN_ACTION)) this.onAdminAck(id);
    const post = this.byId.get(id);
    if (!post) return;
    if (post.acked || post.refused) throw new Violation('acknowledged once', `${id} has two outcomes`);
    post.acked = { atMs: this.options.nowMs(), position };
    this.options.note(`knows that ${id} is at ${position}`);
  }

  private onError(code: string, message: string, id = ''): void {
    // Ignore the refusal of a profile change while the cluster still runs a protocol version that has no profiles.
    if (id === 'profile' && message === NOT_UPGRADED) return;
    if (!EXPECTED_ERRORS.includes(code)) throw new Violation('no errors', `${this.name} was told ${code}: ${message}`);
    if (id.startsWith(ADMIN_ACTION)) this.adminActions.refused += 1;
    // If reading a conversation failed, the partner has switched between their two nicks. Repeat the query with the other nick.
    const [kind, room = '', before] = id.split(' ');
    if (kind === WHOLE) this.readAll(room === firstNick(room) ? room + SECOND : firstNick(room), Number(before));
    const post = this.byId.get(id);
    if (!post) return;
    if (post.acked || post.refused) throw new Violation('acknowledged once', `${id} has two outcomes`);
    post.refused = true;
    this.options.note(`knows that nothing came of ${id}`);
  }

  private onAdminAck(id: string): void {
    this.adminActions.acked += 1;
    if (ADMINS.includes(this.person)) return;
    throw new Violation('admins rule', `${this.name} did ${id}, and is no admin`);
  }

  private pick<Item>(items: readonly Item[]): Item {
    return items[randomInt(this.random, 0, items.length)] as Item;
  }
}

function shownOf({ position, room, index, text, earlier }: MessageEvent): Shown {
  return { position, room: firstNick(room), index, text, earlier: earlier === true };
}
