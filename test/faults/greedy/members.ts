/**
 * An abusive ("greedy") member who floods the cluster, and an ordinary ("calm") member who must not suffer from that. Both are real
 * clients, and run in the simulator or against a real cluster.
 */

import type { Command } from '../../../src/chat/api/commands';
import { MAX_KEEP_MS } from '../../../src/chat/values/limits';
import { Client } from '../../../src/client/session/client';
import type { ClientEvent } from '../../../src/client/session/events';
import type { ClusterConfig } from '../../../src/config/schema';
import type { Machine } from '../../../src/lib/machine';
import { type Random, randomInt } from '../../../src/lib/prng';
import type { Signer } from '../../../src/lib/signer';
import type { Transport } from '../../../src/protocol/transport/transport';
import { hashOfCode } from '../../../src/protocol/wire/proof';
import { runOf, WORST_PIECES } from '../../support/greedy/contents';
import { Greed, type Holdings } from '../../support/greedy/greed';
import { person } from '../../support/people';

const KEPT_NICKS = 100;
/** The room in which the greedy member's bots start. */
const HOME = 'greed';
/** The accounts that the abusive member creates get test keys with consecutive numbers, counted up from this one. */
const FIRST_ACCOUNT = 20_000;
/** The probability that a session replaces its subscriptions each time that it acts. */
const RESUBSCRIBING = 0.2;
const CALM_FILE_BYTES = 2000;
/** The suffix that marks the command ID of a post with an idempotency key, so that its acknowledgement can be recognized. */
const KEYED = ' keyed';

/** Counters that a greedy member shares with its bots and invitees. */
class Tally {
  /** How many commands were acknowledged, and how many errors were received. */
  applied = 0;
  refused = 0;
  /** How many accounts were requested, and how many were created. */
  requested = 0;
  made = 0;
}

/** A client's identity and connection settings. */
export interface Seat {
  readonly nick: string;
  readonly signer: Signer;
  readonly config: ClusterConfig;
  readonly transport: Transport;
  readonly machine: Machine;
  /** The code with which a bot or an invitee signs in. */
  readonly code?: string;
}

export interface Appetite {
  /** The probability of uploading a file in each action, and its size. The default is always, with the largest allowed size. */
  readonly files?: { readonly chance: number; readonly bytes: number };
  readonly random: Random;
  readonly sessions: number;
  /** How many bots to create and people to invite. Each of them is greedy too, with one session. Every second invitee is a guest. */
  readonly accounts: { readonly bots: number; readonly invitees: number };
  /** The most commands in one burst. */
  readonly burst: number;
  /** How many queries each session subscribes to. */
  readonly subscriptions: number;
  /** The length of the longest text, in bytes. */
  readonly maxBytes: number;
  /** The nicks of the people at whom the greedy member aims its commands. */
  readonly others: readonly string[];
}

export class GreedyMember {
  private readonly accounts: GreedyMember[] = [];
  /** The client settings for each bot or invitee that this member has asked for, by command ID; undefined until the first `act`. */
  private wanted: Map<string, Seat> | undefined;
  private readonly clients: Client[];
  private readonly greed: Greed;
  /** The member's rooms, according to the events received so far. */
  private rooms = new Set<string>();
  /** The latest nicks that this member has taken or tried to invite. */
  private nicks: readonly string[] = [];
  private consumers: Holdings['consumers'] = [];

  constructor(
    private readonly seat: Seat,
    private readonly appetite: Appetite,
    readonly tally = new Tally(),
  ) {
    const { random, maxBytes, others, sessions } = appetite;
    this.greed = new Greed(seat.code === undefined ? 'g' : `${seat.nick}-`, {
      random,
      limits: seat.config.limits.chat,
      maxBytes,
      others: () => others,
    });
    this.clients = Array.from({ length: sessions }, (_, at) => this.connect(at));
  }

  /** Makes each idle session send a burst of commands, a file and large queries, and sometimes replace its subscriptions. */
  act(): void {
    const { random, burst } = this.appetite;
    this.wanted ??= this.queryAccounts();
    for (const account of this.accounts) account.act();
    for (const client of this.clients) {
      if (client.state.unconfirmed > 0) continue;
      const holdings = { rooms: [...this.rooms], nicks: this.nicks, consumers: this.consumers };
      if (client.state.unanswered === 0) {
        client.sendQuery({ type: 'history', room: holdings.rooms[0] ?? '', before: 0, limit: 500 });
        client.sendQuery({ type: 'query', what: 'rooms', args: {} });
        client.sendQuery({ type: 'query', what: 'consumers', args: {} });
        const worst = runOf(WORST_PIECES[randomInt(random, 0, WORST_PIECES.length)] as string, 256);
        client.sendQuery({ type: 'query', what: 'people', args: { mask: worst } });
        client.sendQuery({ type: 'search', room: '', text: worst.slice(0, 32), before: 0, limit: 500 });
        client.sendQuery({ type: 'search', room: '', text: 'xx after:2000', before: 0, limit: 500 });
      }
      if (random.next() < RESUBSCRIBING)
        client.subscribe(this, this.greed.subscriptions(this.appetite.subscriptions, holdings));
      if (client.transfers.size === 0 && random.next() < (this.appetite.files?.chance ?? 1)) {
        const bytes = this.appetite.files?.bytes ?? this.seat.config.limits.chat.fileBytes;
        const read = async (_: number, length: number) => new Uint8Array(length).fill(0xff).fill(0xd8, 1, 2);
        // These bytes begin like a JPEG, so the servers also accept them as a photo.
        client.transfers.upload({ room: '', use: 'photo', name: 'photo', bytes: 100, read }, 'photo');
        client.transfers.upload({ room: holdings.rooms[0] ?? '', name: 'file', bytes, read }, 'upload');
      }
      const commands = this.greed.burst(randomInt(random, 1, burst + 1), holdings);
      this.remember(
        commands.flatMap((one) =>
          one.type === 'invite-person' ||
          one.type === 'invite-guest' ||
          one.type === 'add-bot' ||
          one.type === 'add-webhook'
            ? [`${one.nick}`]
            : [],
        ),
      );
      // Do not post a command that ends the session, but close the client instead. A posted one would never be confirmed, so the client
      // would resend it in every new session and do nothing else.
      const end = commands.findIndex(({ type }) => type === 'close' || type === 'depart');
      for (const command of end < 0 ? commands : commands.slice(0, end)) client.post(command, 'greedy');
      if (end >= 0) client.close();
    }
  }

  /** Tries to create one room more than the quota allows. Random bursts do not reach that limit in a short run. */
  exceedRoomShare(): void {
    const client = this.clients[0] as Client;
    for (let count = 0; count <= this.seat.config.limits.chat.foundedPerPerson; count += 1) {
      const room = `${HOME}-${count}`;
      client.post({ type: 'join', room }, 'greedy');
      client.post({ type: 'say', room, text: 'keeps the room', kind: 'message' }, 'greedy');
      client.post({ type: 'leave', room, text: '' }, 'greedy');
    }
  }

  dispose(): void {
    for (const one of [...this.clients, ...this.accounts]) one.dispose();
  }

  private queryAccounts(): Map<string, Seat> {
    const { bots, invitees } = this.appetite.accounts;
    const client = this.clients[0] as Client;
    const wanted = new Map<string, Seat>();
    client.post({ type: 'join', room: HOME }, 'greedy');
    for (let at = 0; at < bots + invitees; at += 1) {
      this.tally.requested += 1;
      const nick = `${at < bots ? 'b' : 'p'}${this.tally.requested}`.replace(
        /\d/g,
        (digit) => 'abcdefghjk'[Number(digit)] as string,
      );
      const code = hashOfCode(nick);
      const invitation: Command =
        (at - bots) % 2 === 0
          ? { type: 'invite-person', nick, code }
          : { type: 'invite-guest', nick, room: nick, until: 0, code };
      if (at >= bots && invitation.type === 'invite-guest') client.post({ type: 'join', room: nick }, 'greedy');
      client.post(at < bots ? { type: 'add-bot', nick, room: HOME, renew: false, code } : invitation, nick);
      wanted.set(nick, { ...this.seat, nick, code: nick, signer: person(FIRST_ACCOUNT + this.tally.requested) });
    }
    return wanted;
  }

  private onAck(id: string): void {
    this.tally.applied += 1;
    const seat = this.wanted?.get(id);
    if (!seat) return;
    this.tally.made += 1;
    const more = Number(seat.nick.startsWith('p') && this.seat.code === undefined);
    const appetite = { ...this.appetite, sessions: 1, accounts: { bots: more, invitees: more } };
    this.accounts.push(new GreedyMember(seat, appetite, this.tally));
  }

  private onRoomEvent({ event, room, text }: Extract<ClientEvent, { readonly type: 'room-event' }>): void {
    if (event === 'join') this.rooms.add(room);
    else if (event === 'leave' || event === 'kick' || event === 'room-deleted') this.rooms.delete(room);
    else if (event === 'renamed' && this.rooms.delete(room)) this.rooms.add(text);
    else if (event === 'nick') this.remember([text]);
  }

  private remember(nicks: readonly string[]): void {
    this.nicks = [...this.nicks, ...nicks].slice(-KEPT_NICKS);
  }

  /** Opens a session, and replaces it whenever it ends, for example through one of its own commands. */
  private connect(at: number): Client {
    const client = clientOf(this.seat, this.appetite.maxBytes, (event) => {
      if (event.type === 'ack') this.onAck(event.id);
      else if (event.type === 'error') this.tally.refused += 1;
      else if (event.type === 'welcome') this.rooms = new Set(event.rooms);
      else if (event.type === 'answer' && event.what === 'consumers') this.consumers = event.rows;
      else if (event.type === 'room-event') this.onRoomEvent(event);
      else if (event.type === 'ended') {
        client.dispose();
        this.clients[at] = this.connect(at);
      }
    });
    return client;
  }
}

export class CalmMember {
  /** The latency of each command, in milliseconds. */
  readonly waitsMs: number[] = [];
  private readonly client: Client;
  private sent = 0;
  /** The log position of this member's post with an idempotency key. Every repeat of that post must be confirmed at the same position. */
  private keyedPosition: number | undefined;

  /** `onRefused` is called with a description whenever one of this member's commands is refused. */
  constructor(
    private readonly seat: Seat,
    onRefused: (what: string) => void,
  ) {
    this.client = clientOf(seat, seat.config.limits.client.textBytes, (event) => {
      if (event.type === 'ack' && event.id.endsWith(KEYED)) {
        this.keyedPosition ??= event.position;
        if (event.position !== this.keyedPosition) onRefused(`the idempotency key of ${seat.nick} was forgotten`);
      }
      if (event.type === 'ack') this.waitsMs.push(event.afterMs ?? 0);
      else if (event.type === 'error') onRefused(`${seat.nick} was told ${event.code}: ${event.message}`);
      else if (event.type === 'ended') onRefused(`the session of ${seat.nick} ended with ${event.status}`);
    });
    this.post({ type: 'join', room: 'calm' });
  }

  /** Whether all commands and uploads of this member have an outcome. */
  get isServed(): boolean {
    return this.client.state.unconfirmed === 0 && this.client.transfers.size === 0;
  }

  say(room = 'calm'): void {
    this.post({ type: 'say', room, text: `line ${this.sent} of ${this.seat.nick}`, kind: 'message' });
  }

  /**
   * Uses each resource that an abuser might exhaust: creates a room, posts, invites, uploads, and repeats a post with an idempotency key.
   */
  takeShare(): void {
    const name = `${this.seat.nick}-${this.sent}`;
    this.post({ type: 'join', room: name });
    this.say(name);
    this.post({ type: 'invite-person', nick: name, code: hashOfCode(name) });
    this.post({ type: 'uninvite', nick: name });
    this.post({ type: 'leave', room: name, text: '' });
    const key = hashOfCode('key');
    const command = { type: 'say', room: 'calm', text: 'only once', kind: 'message' } as const;
    for (let times = 0; times < 2; times += 1)
      this.post({ type: 'once', key, request: key, keepMs: MAX_KEEP_MS, command }, KEYED);
    const read = async (_: number, length: number) => new Uint8Array(length).fill(1);
    this.client.transfers.upload({ room: 'calm', name, bytes: CALM_FILE_BYTES, read }, name);
  }

  dispose(): void {
    this.client.dispose();
  }

  private post(command: Command, mark = ''): void {
    this.sent += 1;
    this.client.post(command, this.sent + mark);
  }
}

function clientOf({ config, ...seat }: Seat, textBytes: number, onEvent: (event: ClientEvent) => void): Client {
  const endpoints = config.balancers.map(({ clients }) => clients);
  const limits = { ...config.limits.client, textBytes };
  return new Client({ ...seat, endpoints, cluster: config.cluster, device: 'laptop', history: 0, limits, onEvent });
}
