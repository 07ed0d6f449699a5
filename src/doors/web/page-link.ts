/**
 * The connection of a page (src/page). The page is a whole client, so the door only passes on its messages. But the door lends it a key of
 * the cluster, and so lets in only devices that the chat knows or has invited. docs/PROTOCOL.md has the lines.
 */

import { balancerKeyOf, connectBalancers } from '../../client/session/balancers';
import type { ClientLimits } from '../../client/session/limits';
import { TokenBucket } from '../../lib/rate';
import { keyText } from '../../lib/signer';
import type { Dealer, Frames } from '../../transport/transport';
import { createClientCodec } from '../../wire/client';
import { decodeClient, decodeToClient, encodeClient } from '../../wire/frames';
import type { ClusterLink } from '../cluster-link';
import type { Output } from '../output';
import { remember } from '../remember';
import type { Handler, Service } from '../worker';

/** What a page needs to know to be a client. */
export interface Greeting {
  readonly cluster: string;
  readonly balancerKey: string;
  readonly limits: ClientLimits;
}

/** What the connections of all pages share. */
export interface PageDoor extends ClusterLink {
  /** A larger frame would close the connection that other clients use, too. */
  readonly frameBytes: number;
  readonly throttle: LoginThrottle;
}

/** A page is closed if it has no session, says nothing or reads nothing for this long. It comes back by itself. */
const PATIENCE_MS = 60_000;
/** How often keys that the door does not know may try from one address. Each try is a guess of a code, and an entry in the log. */
const TRIES_PER_SECOND = 5;
const TRIES_AT_ONCE = 200;

/** Slows down devices that have not been in before. */
export class LoginThrottle {
  private readonly isKnown = new Map<string, boolean>();
  private readonly tries = new Map<string, TokenBucket>();

  mayTry(key: string, address: string, nowMs: number): boolean {
    if (this.isKnown.get(key)) return true;
    const tries = this.tries.get(address) ?? new TokenBucket(TRIES_PER_SECOND, TRIES_AT_ONCE, nowMs);
    remember(this.tries, address, tries);
    return tries.take(1, nowMs);
  }

  onOutcome(key: string, isIn: boolean): void {
    if (isIn) remember(this.isKnown, key, true);
    else this.isKnown.delete(key);
  }
}

export function pageService(link: ClusterLink, frameBytes: number): Service {
  const door = { ...link, frameBytes, throttle: new LoginThrottle() };
  return { open: (address, output) => new PageLink(door, address, output) };
}

export class PageLink implements Handler {
  isIn = false;
  isGone = false;
  private readonly dealer: Dealer;
  private codec = createClientCodec('');
  /** Messages of other attachments may be those of the client that had this channel before. */
  private attachment: number | undefined;
  /** The device's key, once it has named one. */
  private key = '';
  private isOpening = false;
  private heardMs: number;

  constructor(
    private readonly door: PageDoor,
    private readonly address: string,
    readonly output: Output,
  ) {
    const { endpoints, cluster, limits, machine } = door;
    this.heardMs = machine.clock.monotonicMs();
    this.dealer = connectBalancers(
      door,
      (frames) => this.toPage(frames),
      (state) => {
        const greeting: Greeting = { cluster, balancerKey: balancerKeyOf(door), limits };
        if (state === 'up') output.send(JSON.stringify(greeting));
        else if (endpoints.length > 1) this.attachment = undefined;
        else if (this.attachment !== undefined) this.onClose();
      },
    );
  }

  onLine(line: string): void {
    this.output.onLineDone();
    const [route, payload] = line.split(' ', 2).map((part) => Buffer.from(part, 'base64'));
    const frame = route && decodeClient(route);
    if (!frame || frame.type === 'info-request' || !payload || payload.length > this.door.frameBytes)
      return this.onClose();
    if (this.isIn && !this.output.isFull) this.heardMs = this.door.machine.clock.monotonicMs();
    const passed = frame.type === 'data' ? frame.attachment === this.attachment && this.allowed(payload) : payload;
    if (passed) this.dealer.send([route, passed]);
  }

  /** The request as the server gets it; undefined: not at all. */
  private allowed(payload: Uint8Array): Uint8Array | undefined {
    const request = this.codec.decodeRequest(payload);
    if ('bad' in request) return undefined;
    if (request.type !== 'open') return this.isIn || request.type === 'greet' ? payload : undefined;
    const { throttle, machine } = this.door;
    this.key ||= keyText(request.key);
    if (this.key !== keyText(request.key) || !throttle.mayTry(this.key, this.address, machine.clock.monotonicMs()))
      return undefined;
    this.isOpening = true;
    // Without a nick, nobody becomes a new person.
    return this.codec.encodeRequest({ ...request, nick: '', named: false, guest: false, visit: undefined });
  }

  private toPage(frames: Frames): Promise<void> | undefined {
    const [route, payload] = frames;
    const frame = route && decodeToClient(route);
    if (!frame || !payload || (frame.type === 'data' && frame.attachment !== this.attachment)) return undefined;
    if (frame.type === 'attached') {
      this.attachment = frame.attachment;
      this.codec = createClientCodec(frame.cluster);
    } else if (frame.type === 'data' && this.isOpening) this.onAnswer(payload);
    this.output.send(frames.map((part) => Buffer.from(part).toString('base64')).join(' '));
    return this.output.isFull ? this.output.drained() : undefined;
  }

  private onAnswer(payload: Uint8Array): void {
    const message = this.codec.decodeMessage(payload);
    if ('bad' in message || (message.type !== 'welcome' && message.type !== 'refused')) return;
    this.isOpening = false;
    this.isIn = message.type === 'welcome';
    // For links to new devices. It has the clients' key, which is not for strangers.
    const wayIn = this.isIn && this.door.wayIn?.();
    if (wayIn) this.output.send(wayIn.slice(wayIn.indexOf('#')));
    // Anybody can name the key of somebody else.
    if (message.type === 'welcome' || message.code !== 'bad-proof') this.door.throttle.onOutcome(this.key, this.isIn);
  }

  /** The empty line wakes the page: browsers slow down the timers of hidden ones. */
  tick(): void {
    if (this.door.machine.clock.monotonicMs() - this.heardMs > PATIENCE_MS) this.onClose();
    else this.output.send('');
  }

  /** A page resumes its session itself. So the next worker only has to close the connection. */
  save(): string {
    return 'page';
  }

  resume(): void {
    this.onClose();
  }

  onClose(): void {
    this.isGone = true;
    this.dealer.send([encodeClient({ type: 'bye', attachment: this.attachment ?? 0 }), Buffer.alloc(0)]);
    this.dealer.close();
    this.output.close();
  }
}
