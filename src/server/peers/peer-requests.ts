/**
 * Questions of peers that are not answered yet. A REP socket reads the next question only after it has answered, and an answer
 * may wait for a slow disk. So after a while an empty answer frees the socket. The peer asks again under the same number, and
 * gets the answer if it is ready by then.
 */
import type { Cancel, Timers } from '../../lib/machine';

type Answer = (payload: Uint8Array) => void;

interface PeerQuestion {
  /** The number that the peer gave it. The answer carries the same number. */
  readonly number: number;
  /** The number that this server gave it. */
  readonly id: number;
  /** The socket, while it waits for this answer. */
  port: { readonly answer: Answer; readonly cancel: Cancel } | undefined;
  /** The answer, if it was ready after the socket was freed. */
  late: Uint8Array | undefined;
}

export const NO_ANSWER = new Uint8Array(0);

export class PeerQuestions {
  private count = 0;
  /** The latest question of each kind, by peer. A peer asks only one of each kind at a time. */
  private readonly peers = new Map<number, Map<string, PeerQuestion>>();

  constructor(
    private readonly timers: Timers,
    /** How long the socket waits for an answer. */
    private readonly portMs: number,
  ) {}

  /** @returns the number to use for answering it; undefined if it was asked before and is being answered */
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

  /** @param encode makes the answer from the number that the peer gave the question */
  answer(to: number, id: number, encode: (number: number) => Uint8Array): void {
    for (const [kind, question] of this.peers.get(to) ?? []) {
      if (question.id !== id) continue;
      const payload = encode(question.number);
      if (question.port) this.peers.get(to)?.delete(kind);
      else question.late = payload;
      this.free(question, payload);
    }
  }

  /** The connection to this peer is new, and the peer may be a new process, too. */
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
