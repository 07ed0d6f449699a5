/**
 * Questions of peers that are not answered yet. A REP socket reads the next question only after it has answered, and an answer
 * may wait for a slow disk. So after a while an empty answer frees the socket. The peer asks again under the same number, and
 * gets the answer if it is ready by then.
 */
import type { Cancel, Timers } from '../../lib/machine';

type SendReply = (payload: Uint8Array) => void;

interface PeerRequest {
  /** The number that the peer gave it. The answer carries the same number. */
  readonly number: number;
  /** The number that this server gave it. */
  readonly id: number;
  /** The socket, while it waits for this answer. */
  port: { readonly answer: SendReply; readonly cancel: Cancel } | undefined;
  /** The answer, if it was ready after the socket was freed. */
  late: Uint8Array | undefined;
}

export const NO_ANSWER = new Uint8Array(0);

export class PeerRequests {
  private count = 0;
  /** The latest question of each kind, by peer. A peer asks only one of each kind at a time. */
  private readonly peers = new Map<number, Map<string, PeerRequest>>();

  constructor(
    private readonly timers: Timers,
    /** How long the socket waits for an answer. */
    private readonly portMs: number,
  ) {}

  /** @returns the number to use for answering it; undefined if it was asked before and is being answered */
  receive(from: number, kind: string, number: number, answer: SendReply): number | undefined {
    const requests = this.peers.get(from) ?? new Map<string, PeerRequest>();
    this.peers.set(from, requests);
    const known = requests.get(kind);
    if (known?.number === number) {
      if (known.late) requests.delete(kind);
      if (known.late) answer(known.late);
      else this.wait(known, answer);
      return undefined;
    }
    this.count += 1;
    const request = { number, id: this.count, port: undefined, late: undefined };
    requests.set(kind, request);
    this.wait(request, answer);
    return request.id;
  }

  /** @param encode makes the answer from the number that the peer gave the question */
  answer(to: number, id: number, encode: (number: number) => Uint8Array): void {
    for (const [kind, request] of this.peers.get(to) ?? []) {
      if (request.id !== id) continue;
      const payload = encode(request.number);
      if (request.port) this.peers.get(to)?.delete(kind);
      else request.late = payload;
      this.free(request, payload);
    }
  }

  /** The connection to this peer is new, and the peer may be a new process, too. */
  forget(peer: number): void {
    for (const request of this.peers.get(peer)?.values() ?? []) this.free(request, NO_ANSWER);
    this.peers.delete(peer);
  }

  private wait(request: PeerRequest, answer: SendReply): void {
    this.free(request, NO_ANSWER);
    request.port = { answer, cancel: this.timers.after(this.portMs, () => this.free(request, NO_ANSWER)) };
  }

  private free(request: PeerRequest, payload: Uint8Array): void {
    const { port } = request;
    request.port = undefined;
    port?.cancel();
    port?.answer(payload);
  }
}
