/** A greedy member, and a calm one who must not suffer from it. Both are real clients, in the simulator or on a real cluster. */
import type { Command } from '../../src/chat/commands';
import { Client } from '../../src/client/session/client';
import type { ClientEvent } from '../../src/client/session/events';
import type { ClusterConfig } from '../../src/config/schema';
import type { Machine } from '../../src/lib/machine';
import { type Random, randomInt } from '../../src/lib/prng';
import type { Signer } from '../../src/lib/signer';
import type { Transport } from '../../src/transport/transport';
import { hashOfCode } from '../../src/wire/proof';
import { Greed, type Holdings } from './greed';

const KEPT_NICKS = 100;

/** Who somebody is, and where they connect. */
export interface Seat {
  readonly nick: string;
  readonly signer: Signer;
  readonly config: ClusterConfig;
  readonly transport: Transport;
  readonly machine: Machine;
}

export interface Appetite {
  /** How likely it sends a file each time that it acts, and its size. By default always, and the largest. */
  readonly files?: { readonly chance: number; readonly bytes: number };
  readonly random: Random;
  readonly sessions: number;
  /** Commands in one burst, at most. */
  readonly burst: number;
  /** The longest text, bytes. */
  readonly mostBytes: number;
  /** The nicks of those whom it bothers. */
  readonly others: readonly string[];
}

export class GreedyMember {
  /** Commands that got an outcome. */
  readonly outcomes = { applied: 0, refused: 0 };
  private readonly clients: Client[];
  private readonly greed: Greed;
  /** As far as it has heard. */
  private rooms = new Set<string>();
  /** The latest nicks that it has taken, or has tried to invite. */
  private nicks: readonly string[] = [];
  private consumers: Holdings['consumers'] = [];

  constructor(
    private readonly seat: Seat,
    private readonly appetite: Appetite,
  ) {
    const { random, mostBytes, others, sessions } = appetite;
    this.greed = new Greed('g', { random, limits: seat.config.limits.chat, mostBytes, others: () => others });
    this.clients = Array.from({ length: sessions }, (_, at) => this.connect(at));
  }

  /** Each session that waits for nothing sends a burst and a file, and asks for much. */
  act(): void {
    const { random, burst } = this.appetite;
    for (const client of this.clients) {
      if (client.unconfirmed > 0) continue;
      const holdings = { rooms: [...this.rooms], nicks: this.nicks, consumers: this.consumers };
      if (client.unanswered === 0) {
        client.ask({ type: 'history', room: holdings.rooms[0] ?? '', before: 0, limit: 500 });
        client.ask({ type: 'query', what: 'rooms', name: '' });
        client.ask({ type: 'query', what: 'consumers', name: '' });
        client.ask({ type: 'search', room: '', text: 'xx after:2000', before: 0, limit: 500 });
      }
      if (client.transfers.size === 0 && random.next() < (this.appetite.files?.chance ?? 1)) {
        const bytes = this.appetite.files?.bytes ?? this.seat.config.limits.chat.fileBytes;
        const read = async (_: number, length: number) => new Uint8Array(length).fill(0xff);
        client.transfers.upload({ room: holdings.rooms[0] ?? '', name: 'file', bytes, read }, 'upload');
      }
      const commands = this.greed.burst(randomInt(random, 1, burst + 1), holdings);
      this.remember(
        commands.flatMap((one) =>
          one.type === 'invite-person' || one.type === 'add-bot' || one.type === 'add-hook' ? [one.nick] : [],
        ),
      );
      // A client that posted these like other commands would repeat them in each new session, and do nothing else.
      const end = commands.findIndex(({ type }) => type === 'close' || type === 'depart');
      for (const command of end < 0 ? commands : commands.slice(0, end)) client.post(command, 'greedy');
      if (end >= 0) client.close();
    }
  }

  dispose(): void {
    for (const client of this.clients) client.dispose();
  }

  private onPresence({ event, room, text }: Extract<ClientEvent, { readonly type: 'presence' }>): void {
    if (event === 'join') this.rooms.add(room);
    else if (event === 'leave' || event === 'kick' || event === 'room-deleted') this.rooms.delete(room);
    else if (event === 'renamed' && this.rooms.delete(room)) this.rooms.add(text);
    else if (event === 'nick') this.remember([text]);
  }

  private remember(nicks: readonly string[]): void {
    this.nicks = [...this.nicks, ...nicks].slice(-KEPT_NICKS);
  }

  /** A session that ends, for instance by its own command, is replaced. */
  private connect(at: number): Client {
    const client = clientOf(this.seat, this.appetite.mostBytes, (event) => {
      if (event.type === 'ack') this.outcomes.applied += 1;
      else if (event.type === 'error') this.outcomes.refused += 1;
      else if (event.type === 'welcome') this.rooms = new Set(event.rooms);
      else if (event.type === 'answer' && event.what === 'consumers') this.consumers = event.rows;
      else if (event.type === 'presence') this.onPresence(event);
      else if (event.type === 'ended') {
        client.dispose();
        this.clients[at] = this.connect(at);
      }
    });
    return client;
  }
}

export class CalmMember {
  /** How long each command waited, milliseconds. */
  readonly waitsMs: number[] = [];
  private readonly client: Client;
  private sent = 0;

  /** @param onRefused gets what went wrong */
  constructor(
    private readonly seat: Seat,
    onRefused: (what: string) => void,
  ) {
    this.client = clientOf(seat, seat.config.limits.client.textBytes, (event) => {
      if (event.type === 'ack') this.waitsMs.push(event.afterMs ?? 0);
      else if (event.type === 'error') onRefused(`${seat.nick} was told ${event.code}: ${event.message}`);
      else if (event.type === 'ended') onRefused(`the session of ${seat.nick} ended with ${event.status}`);
    });
    this.post({ type: 'join', room: 'calm' });
  }

  /** Whether all that it did has an outcome. */
  get isServed(): boolean {
    return this.client.unconfirmed === 0;
  }

  say(room = 'calm'): void {
    this.post({ type: 'say', room, text: `line ${this.sent} of ${this.seat.nick}`, kind: 'message' });
  }

  /** Makes a room, posts there, and invites a new person. */
  takeShare(): void {
    const name = `${this.seat.nick}-${this.sent}`;
    this.post({ type: 'join', room: name });
    this.say(name);
    this.post({ type: 'invite-person', nick: name, code: hashOfCode(name) });
    this.post({ type: 'uninvite', nick: name });
    this.post({ type: 'leave', room: name, text: '' });
  }

  dispose(): void {
    this.client.dispose();
  }

  private post(command: Command): void {
    this.sent += 1;
    this.client.post(command, String(this.sent));
  }
}

function clientOf({ config, ...seat }: Seat, textBytes: number, onEvent: (event: ClientEvent) => void): Client {
  const endpoints = config.balancers.map(({ clients }) => clients);
  const limits = { ...config.limits.client, textBytes };
  return new Client({ ...seat, endpoints, cluster: config.cluster, device: 'laptop', history: 0, limits, onEvent });
}
