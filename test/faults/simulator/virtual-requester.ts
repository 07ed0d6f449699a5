/** A ZeroMQ REQ socket on the virtual network. It sends one request at a time, and matches the reply to it by a request number. */
import type { Frames, Requester } from '../../../src/protocol/transport/transport';
import type { Connection } from './connection';
import type { NetworkConditions } from './network-conditions';
import type { VirtualProcess } from './process';

interface SentRequest {
  readonly request: Uint8Array;
  readonly deadlineMs: number;
  readonly resolve: (answer: Uint8Array | undefined) => void;
}

export class VirtualRequester implements Requester {
  private readonly waiting: SentRequest[] = [];
  private readonly connection: Connection;
  private number = 0;
  private settle: ((answer: Uint8Array | undefined) => void) | undefined;
  private unsent: Uint8Array | undefined;

  constructor(
    private readonly process: VirtualProcess,
    private readonly conditions: NetworkConditions,
    /** Identifies the requesting host and the address that it sends to. */
    private readonly link: string,
    private readonly max: number,
    connect: (onFrames: (frames: Frames) => void, onConnectionChange: () => void) => Connection,
  ) {
    this.connection = connect(
      ([number, answer]) => {
        const isOwn = Number(Buffer.from(number as Uint8Array).toString()) === this.number;
        if (answer?.length && !conditions.firstAnswers?.has(link)) conditions.firstAnswers?.set(link, answer);
        if (isOwn || conditions.staleAnswers) this.settle?.(answer);
      },
      () => this.send(),
    );
  }

  sendRequest(request: Uint8Array, timeoutMs: number): Promise<Uint8Array | undefined> {
    if (this.waiting.length >= this.max) return Promise.resolve(undefined);
    return new Promise((resolve) => {
      const deadlineMs = this.process.clock.monotonicMs() + timeoutMs;
      this.waiting.push({ request: Buffer.from(request), deadlineMs, resolve });
      if (!this.settle) this.next();
    });
  }

  close(): void {
    this.connection.close();
    this.settle?.(undefined);
    for (const { resolve } of this.waiting.splice(0)) resolve(undefined);
  }

  private next(): void {
    const requested = this.waiting.shift();
    if (!requested) return;
    const leftMs = Math.max(0, requested.deadlineMs - this.process.clock.monotonicMs());
    const cancel = this.process.timers.after(leftMs, () => this.settle?.(undefined));
    this.settle = (answer) => {
      cancel();
      this.settle = undefined;
      this.unsent = undefined;
      requested.resolve(answer);
      this.next();
    };
    this.number += 1;
    this.unsent = requested.request;
    this.send();
    const old = this.number === 1 && this.conditions.firstAnswers?.get(this.link);
    if (old) this.process.timers.soon(() => this.settle?.(old));
  }

  private send(): void {
    if (!this.unsent || !this.connection.isUp) return;
    this.connection.send([Buffer.from(String(this.number)), this.unsent]);
    this.unsent = undefined;
  }
}
