/**
 * Tracks unanswered requests from peers. A REP socket reads the next request only after it has replied, and a reply may wait for
 * a slow disk. So after a timeout an empty reply frees the socket. The peer retries with the same request number, and gets the
 * real reply if it is ready by then.
 */
import type { Cancel, Timers } from '../../lib/machine';

type Answer = (payload: Uint8Array) => void;

interface PeerQuestion {
  /** The request number assigned by the peer. The reply carries the same number. */
  readonly number: number;
  /** The request ID assigned by this server. */
  readonly id: number;
  /** The socket's reply callback and its timeout, while the socket is blocked on this request. */
  port: { readonly answer: Answer; readonly cancel: Cancel } | undefined;
  /** The reply, if it became ready after the socket was freed. Kept for the peer's retry. */
  late: Uint8Array | undefined;
}

export const NO_ANSWER = new Uint8Array(0);

export class PeerQuestions {
  private count = 0;
  /** The latest request of each kind, by peer. A peer has only one request of each kind outstanding. */
  private readonly peers = new Map<number, Map<string, PeerQuestion>>();

  constructor(
    private readonly timers: Timers,
    /** How long the socket waits for a reply before it sends an empty one. */
    private readonly portMs: number,
  ) {}

  /** Registers a request. @returns the ID to reply with; undefined if it is a retry of a request that is already being handled */
  ask(from: number, kind: string, number: number, answer: Answer): number | undefined {
    const questions = this.peers.get(from) ?? new Map<string, PeerQuestion>();
    this.peers.set(from, questions);
    const known = questions.get(kind);
    if (known?.number === number) {
      if (known.late) questions.delete(kind);
      if (known.late) answer(known.late);
      else this.wait(known, answer);
      return undefined;
    }
    this.count += 1;
    const question = { number, id: this.count, port: undefined, late: undefined };
    questions.set(kind, question);
    this.wait(question, answer);
    return question.id;
  }

  /** Sends the reply, or keeps it for the peer's retry. @param encode builds the reply from the peer's request number */
  answer(to: number, id: number, encode: (number: number) => Uint8Array): void {
    for (const [kind, question] of this.peers.get(to) ?? []) {
      if (question.id !== id) continue;
      const payload = encode(question.number);
      if (question.port) this.peers.get(to)?.delete(kind);
      else question.late = payload;
      this.free(question, payload);
    }
  }

  /** Drops a peer's requests when its connection changes, because the peer may have restarted. */
  forget(peer: number): void {
    for (const question of this.peers.get(peer)?.values() ?? []) this.free(question, NO_ANSWER);
    this.peers.delete(peer);
  }

  private wait(question: PeerQuestion, answer: Answer): void {
    this.free(question, NO_ANSWER);
    question.port = { answer, cancel: this.timers.after(this.portMs, () => this.free(question, NO_ANSWER)) };
  }

  private free(question: PeerQuestion, payload: Uint8Array): void {
    const { port } = question;
    question.port = undefined;
    port?.cancel();
    port?.answer(payload);
  }
}
