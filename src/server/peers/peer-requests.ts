/**
 * Tracks unanswered requests from peers. A REP socket reads the next request only after it has replied, and a reply may wait for
 * a slow disk. So after a timeout an empty reply frees the socket. The peer retries with the same request number, and gets the
 * real reply if it is ready by then.
 */
import type { Cancel, Timers } from '../../lib/machine';

type SendReply = (payload: Uint8Array) => void;

interface PeerRequest {
  /** The request number assigned by the peer. The reply carries the same number. */
  readonly number: number;
  /** The request ID assigned by this server. */
  readonly id: number;
  /** The socket's reply callback and its timeout, while the socket is blocked on this request. */
  socket: { readonly answer: SendReply; readonly cancel: Cancel } | undefined;
  /** A reply that became ready only after the request timed out. It is sent when the peer retries. */
  late: Uint8Array | undefined;
}

/** The highest number of a request to a peer. After it the numbers wrap around to 1. */
export const MAX_REQUEST_ID = 2 ** 31;
export const NO_ANSWER = new Uint8Array(0);

export class PeerRequests {
  private count = 0;
  /** The latest request of each kind, by peer. A peer has only one request of each kind outstanding. */
  private readonly peers = new Map<number, Map<string, PeerRequest>>();

  constructor(
    private readonly timers: Timers,
    /** How long the socket waits for a reply before it sends an empty one. */
    private readonly timeoutMs: number,
  ) {}

  /** Registers a request. @returns the ID to reply with; undefined if it is a retry of a request that is already being handled */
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
    const request = { number, id: this.count, socket: undefined, late: undefined };
    requests.set(kind, request);
    this.wait(request, answer);
    return request.id;
  }

  /**
   * Sends the reply to a peer's request, or keeps it for the peer's retry if the request has timed out.
   * @param encode builds the reply, given the number that the peer gave its request
   */
  answer(to: number, id: number, encode: (number: number) => Uint8Array): void {
    for (const [kind, request] of this.peers.get(to) ?? []) {
      if (request.id !== id) continue;
      const payload = encode(request.number);
      if (request.socket) this.peers.get(to)?.delete(kind);
      else request.late = payload;
      this.free(request, payload);
    }
  }

  /** Drops a peer's requests when its connection changes, because the peer may have restarted. */
  forget(peer: number): void {
    for (const request of this.peers.get(peer)?.values() ?? []) this.free(request, NO_ANSWER);
    this.peers.delete(peer);
  }

  private wait(request: PeerRequest, answer: SendReply): void {
    this.free(request, NO_ANSWER);
    request.socket = { answer, cancel: this.timers.after(this.timeoutMs, () => this.free(request, NO_ANSWER)) };
  }

  private free(request: PeerRequest, payload: Uint8Array): void {
    const { socket } = request;
    request.socket = undefined;
    socket?.cancel();
    socket?.answer(payload);
  }
}
