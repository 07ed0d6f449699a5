/** One posting client, and its measurements. */

import type { Client } from '../../src/client/session/client';
import type { ClientEvent } from '../../src/client/session/events';
import type { NewClient } from './client';
import { ageMs, stamped } from './stamp';
import { Tally, type TallySum } from './tally';

export interface PosterSettings {
  readonly nick: string;
  /** The client posts to each room in turn. */
  readonly rooms: readonly string[];
  /** The size of a post, in bytes. */
  readonly size: number;
  /** Called when a command is refused. */
  readonly fail: (reason: string) => void;
}

/** A client that posts messages, and records their latencies since the last call of `reset`. */
export class Poster {
  readonly latenciesMs: number[] = [];
  readonly ackTimesMs: number[] = [];
  /** The delivery latencies of timestamped messages. */
  readonly delaysMs: number[] = [];
  deliveries = 0;
  posted = 0;
  /** A checksum of all acknowledged posts. `reset` does not clear it. */
  private readonly tally = new Tally();
  private readonly sentAt = new Map<string, number>();
  /** The posts that were acknowledged but not yet seen in the room, or seen but not yet acknowledged. */
  private readonly unmatched = new Set<number>();
  private readonly client: Client;
  private readonly text: string;
  private posting = false;
  private session = '';
  private joined = 0;
  private onOnline = () => {};
  readonly online = new Promise<void>((resolve) => {
    this.onOnline = resolve;
  });

  constructor(
    newClient: NewClient,
    private readonly settings: PosterSettings,
  ) {
    this.text = 'x'.repeat(settings.size);
    this.client = newClient(settings.nick, (event) => this.onEvent(event));
    for (const room of settings.rooms) this.client.post({ type: 'join', room });
  }

  start(window: number): void {
    this.posting = true;
    for (let count = 0; count < window; count += 1) this.post(this.text);
  }

  /** Posts one message that carries a timestamp. */
  postStamped(): void {
    this.post(stamped(this.settings.size));
  }

  stop(): void {
    this.posting = false;
  }

  get told(): { readonly session: string; readonly posts: TallySum } {
    return { session: this.session, posts: this.tally.sum };
  }

  get settled(): boolean {
    return this.client.state.unconfirmed === 0 && this.unmatched.size === 0;
  }

  reset(): void {
    this.latenciesMs.length = 0;
    this.ackTimesMs.length = 0;
    this.delaysMs.length = 0;
    this.deliveries = 0;
  }

  dispose(): void {
    this.client.dispose();
  }

  private post(text: string): void {
    const { rooms } = this.settings;
    const room = rooms[this.posted % rooms.length] as string;
    this.posted += 1;
    const id = String(this.posted);
    this.sentAt.set(id, performance.now());
    this.client.post({ type: 'say', room, text, kind: 'message' }, id);
  }

  private onEvent(event: ClientEvent): void {
    switch (event.type) {
      case 'ack':
        this.tally.add(event.seq, event.position);
        this.onAck(event.id, event.position);
        break;
      case 'message':
        this.onDelivered(event.text);
        if (event.session === this.session) this.match(event.position);
        break;
      case 'welcome':
        this.session = event.session;
        break;
      case 'room-event':
        if (event.event === 'join' && event.session === this.session) this.onJoined();
        break;
      case 'error':
        this.settings.fail(`${event.code}: ${event.message}`);
        break;
      default:
    }
  }

  private onJoined(): void {
    this.joined += 1;
    if (this.joined === this.settings.rooms.length) this.onOnline();
  }

  private onDelivered(text: string): void {
    this.deliveries += 1;
    const delayMs = ageMs(text);
    if (delayMs !== undefined) this.delaysMs.push(delayMs);
  }

  private onAck(id: string, position: number): void {
    const now = performance.now();
    this.latenciesMs.push(now - (this.sentAt.get(id) ?? now));
    this.ackTimesMs.push(now);
    this.sentAt.delete(id);
    this.match(position);
    if (this.posting) this.post(this.text);
  }

  private match(position: number): void {
    if (!this.unmatched.delete(position)) this.unmatched.add(position);
  }
}
