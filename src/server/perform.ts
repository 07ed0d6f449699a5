/** Carries out the effects of the server's core, in order, on the sockets and the disk. */

import { isDeepStrictEqual } from 'node:util';
import type { Logger } from '../lib/log';
import { pushTo } from '../lib/multimap';
import type { Dealer, Publisher, Requester } from '../protocol/transport/transport';
import { bundled, type Message } from '../protocol/wire/bundles';
import type { ClientCodec } from '../protocol/wire/client';
import { type Addressee, encodeServer, type ServerFrame } from '../protocol/wire/frames';
import type { PeerCodec, PeerEnvelope } from '../protocol/wire/peer';
import { isDamagedFile, type Storage, StorageError } from '../store/journal/storage';
import { executeTask, type FileTask } from '../store/journal/work';
import type { IndexTask } from '../store/search/tasks';
import { balancerOf, onWire } from './clients/assigned';
import type { ServerCore } from './core';
import type { GroupCommit } from './disk/group-commit';
import type { ServerEffect } from './parts';
import type { PeerRequests } from './peers/peer-requests';

const NO_PAYLOAD = new Uint8Array(0);
/** The highest request number. After it the numbers wrap around to 1. */
export const MAX_REQUEST_ID = 2 ** 31;

/** The sockets that effects need. */
export interface ServerSockets {
  readonly publisher: Publisher;
  readonly requesters: ReadonlyMap<number, Requester>;
  readonly balancers: readonly Dealer[];
}

export interface PerformOptions {
  readonly id: number;
  readonly core: ServerCore;
  readonly sockets: ServerSockets;
  readonly commit: GroupCommit;
  readonly storage: Storage;
  readonly dataDir: string;
  readonly peerCodec: PeerCodec;
  readonly clientCodec: ClientCodec;
  readonly requestTimeoutMs: number;
  readonly log: Logger;
  /** Called with each peer's encoded response and the number of the request that it answers. */
  readonly onAnswer: (from: number, payload: Uint8Array, requestId: number) => void;
  readonly requests: PeerRequests;
  /** The first request number. It is random, because responses to the previous process may still arrive. */
  readonly firstRequestId: number;
  readonly onFiles: (id: number, result: unknown) => void;
  readonly onIndexTask: (id: number, task: IndexTask) => void;
  readonly onDamagedFile: (id: number, error: StorageError) => void;
  readonly onDiskFailure: (error: unknown) => void;
  readonly onWake: (afterMs: number) => void;
  readonly onStop: (status: number, reason: string) => void;
}

export class Performer {
  /** The number of the last request sent. */
  private requestId: number;
  /** The latest unanswered request of each kind to each peer. */
  private readonly latest = new Map<
    string,
    { readonly message: PeerEnvelope['message']; readonly requestId: number }
  >();

  /** The messages for each balancer from the current list of effects. They are sent as one batch. */
  private readonly toBalancers = new Map<number, Message[]>();

  constructor(private readonly options: PerformOptions) {
    this.requestId = options.firstRequestId;
  }

  perform(effects: readonly ServerEffect[]): void {
    for (const effect of effects) this.performOne(effect);
    this.sendToBalancers();
  }

  private sendToBalancers(): void {
    if (this.toBalancers.size === 0) return;
    const { balancers } = this.options.sockets;
    for (const [at, messages] of this.toBalancers) for (const frames of bundled(messages)) balancers[at]?.send(frames);
    this.toBalancers.clear();
  }

  private performOne(effect: ServerEffect): void {
    const { sockets, commit, clientCodec, log } = this.options;
    switch (effect.type) {
      case 'persist':
        commit.add(effect.write, effect.then);
        break;
      case 'files':
        void this.work(effect.id, effect.task);
        break;
      case 'index':
        this.options.onIndexTask(effect.id, effect.task);
        break;
      case 'raiseFormat':
        this.options.storage.raiseFormat().catch(this.options.onDiskFailure);
        break;
      case 'broadcast':
        sockets.publisher.publish(this.encode(effect.message, this.options.core.members.speaks));
        break;
      case 'request':
        void this.sendRequest(effect.to, effect.message);
        break;
      case 'reply':
        this.options.requests.answer(effect.to, effect.requestId, (number) => this.encode(effect.message, number));
        break;
      case 'toClients':
        this.toClients(effect.to, clientCodec.encodeMessage(effect.message));
        break;
      case 'toBalancer':
        this.toBalancer(effect.frame, effect.balancer);
        break;
      case 'wake':
        this.options.onWake(effect.afterMs);
        break;
      case 'log':
        log[effect.level](effect.text);
        break;
      case 'damaged':
        this.options.onDiskFailure(new StorageError('differs', `${this.options.dataDir}: ${effect.reason}`));
        break;
      case 'stop':
        this.sendToBalancers();
        this.options.onStop(effect.status, effect.reason);
        break;
    }
  }

  private toClients(all: readonly Addressee[], payload: Uint8Array): void {
    const { balancers } = this.options.sockets;
    for (const at of balancers.keys()) {
      const to = balancers.length === 1 ? all : addresseesAt(at, all);
      if (to.length > 0) pushTo(this.toBalancers, at, [encodeServer({ type: 'data', to }), payload]);
    }
  }

  private toBalancer(frame: ServerFrame, named: number | undefined): void {
    const isUnassign = frame.type === 'unassign';
    const only = isUnassign ? balancerOf(frame.assignment) : named;
    const route = encodeServer(isUnassign ? { ...frame, assignment: onWire(frame.assignment) } : frame);
    for (const at of this.options.sockets.balancers.keys()) {
      if (only === undefined || only === at) pushTo(this.toBalancers, at, [route, NO_PAYLOAD]);
    }
  }

  private async work(id: number, task: FileTask): Promise<void> {
    try {
      this.options.onFiles(id, await executeTask(task, this.options.storage));
    } catch (error) {
      if (isDamagedFile(error)) this.options.onDamagedFile(id, error);
      else this.options.onDiskFailure(error);
    }
  }

  private encode(message: PeerEnvelope['message'], requestId: number): Uint8Array {
    const { id: from, core, peerCodec } = this.options;
    const envelope = { from, logId: core.logId, requestId, wallMs: core.logClock.wallMs, message, tip: core.tip };
    return peerCodec.encodePeer(envelope, core.members.version);
  }

  /** Sends a request to a peer. A timeout is ignored here: the core retries if it needs to. */
  private async sendRequest(to: number, message: PeerEnvelope['message']): Promise<void> {
    const requestId = this.numberOf(to, message);
    const requester = this.options.sockets.requesters.get(to);
    const { requestTimeoutMs } = this.options;
    const payload = this.encode(message, requestId);
    let answer = await requester?.sendRequest(payload, requestTimeoutMs);
    // An empty response means that the peer needs more time and has freed its socket for others. Retry once.
    if (answer?.length === 0) answer = await requester?.sendRequest(payload, requestTimeoutMs);
    if (!answer?.length) return;
    const kind = kindOf(to, message);
    if (this.latest.get(kind)?.requestId === requestId) this.latest.delete(kind);
    this.options.onAnswer(to, answer, requestId);
  }

  /** A retried request keeps its number, because the peer may have the response ready by now (peer-requests.ts). */
  private numberOf(to: number, message: PeerEnvelope['message']): number {
    const kind = kindOf(to, message);
    const latest = this.latest.get(kind);
    if (latest && isDeepStrictEqual(latest.message, message)) return latest.requestId;
    this.requestId = (this.requestId % MAX_REQUEST_ID) + 1;
    this.latest.set(kind, { message, requestId: this.requestId });
    return this.requestId;
  }
}

function addresseesAt(balancer: number, all: readonly Addressee[]): readonly Addressee[] {
  return all
    .filter(({ assignment }) => balancerOf(assignment) === balancer)
    .map(({ assignment, number }) => ({ assignment: onWire(assignment), number }));
}

function kindOf(to: number, { type }: PeerEnvelope['message']): string {
  return `${to} ${type}`;
}
