/**
 * Counts a client's network round trips without measuring time. A gate holds back the messages that the client sends, and releases them in
 * batches, called flights. If the client reaches its goal after n flights, it needs at most n round trips. The count does not depend on the
 * machine's speed.
 */
import type { Frames } from '../../src/protocol/transport/transport';
import { createClientCodec } from '../../src/protocol/wire/client';
import { decodeClient, decodeToClient } from '../../src/protocol/wire/frames';
import { until } from '../support/harness/until';

export class Gate {
  flights = 0;
  /** The types of the messages that the client has received. */
  readonly received: string[] = [];
  private readonly held: { readonly type: string; readonly send: () => void }[] = [];
  private isHeld = (_type: string) => true;
  private codec = createClientCodec('');

  onSent([route = Buffer.of(), payload = Buffer.of()]: Frames, send: () => void): void {
    const frame = decodeClient(route);
    const request = frame?.type === 'data' ? this.codec.decodeRequest(payload) : frame;
    const type = request && 'type' in request ? request.type : '';
    // Keepalives always pass, because a client on a slow machine would otherwise give up the connection.
    if (!this.isHeld(type) || ['ping', 'info-request'].includes(type)) send();
    else this.held.push({ type, send });
  }

  onReceived([route = Buffer.of(), payload = Buffer.of()]: Frames): void {
    const frame = decodeToClient(route);
    if (frame?.type === 'assigned') this.codec = createClientCodec(frame.cluster);
    const message = frame?.type === 'data' ? this.codec.decodeMessage(payload) : frame;
    if (message && 'type' in message) this.received.push(message.type);
  }

  /** Waits until the client has sent a message of this type. */
  async holds(type: string): Promise<void> {
    await until(`the client sends ${type}`, () => this.held.some((one) => one.type === type)).catch((error) => {
      throw new Error(`${error.message}; held: ${this.held.map((one) => one.type)}; received: ${this.received}`);
    });
  }

  /** For each type in turn, waits until the client has sent such a message, and then releases all held messages as one flight. */
  async pass(...types: readonly string[]): Promise<void> {
    for (const type of types) {
      await this.holds(type);
      this.flights += 1;
      for (const { send } of this.held.splice(0)) send();
    }
  }

  /** Stops holding messages back, apart from those of the type `except`. */
  open({ except = 'none' } = {}): void {
    this.isHeld = (type) => type === except;
    for (const one of this.held.splice(0)) {
      if (this.isHeld(one.type)) this.held.push(one);
      else one.send();
    }
  }

  close(): void {
    this.isHeld = () => true;
  }

  count(type: string): number {
    return this.received.filter((one) => one === type).length;
  }
}
