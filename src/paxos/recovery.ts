/**
 * What did I miss? A server that lost some of its memory asks its peers what they promised and accepted, and votes
 * again once enough of them have told it everything. identity.ts says when this is needed, and what an incarnation is.
 *
 *   Recover(i) ─▶ RecoverReply(page, next)     note my incarnation i, and tell what you promised and accepted
 *
 * Why f+1 voters are enough. Say that the earlier incarnation of this server took part in a quorum, of promises or of
 * votes. f other servers took part as well, and f+1 servers answer here, so one of them, P, did both.
 * - P promised or voted before it answered: its answer tells of it, and this server takes it over.
 * - P answered first: it had already noted the new incarnation. The crash vector in its promise or vote says so, and
 *   whoever counts that quorum discards what the earlier incarnation said.
 * The same holds if P loses its own memory, because answers of an earlier incarnation are discarded as well.
 *
 * P tells nothing about rounds that it has cut off, though it may have voted in them. They are chosen, so this server
 * first has to commit them all, by catch-up or from a snapshot. Then it can tell whoever asks what was chosen there.
 *
 * If all servers were put back to backups that were made one after the other, there may never be f+1 voters. In that
 * case an outdated server votes once all others have told it everything: nobody knows more.
 */
import { type Ballot, compareBallots, NO_BALLOT, type Round, type ServerId } from './ballot';
import type { Page } from './log';
import type { AcceptedValue, Recover, RecoverReply, Standing } from './messages';
import { ROUNDS_AHEAD } from './options';
import type { Parts } from './parts';

/** What one peer has told so far, in its present incarnation. */
interface Told {
  readonly standing: Standing;
  readonly incarnation: number;
  /** It has noted this server's incarnation. */
  readonly noted: boolean;
  /** It has told everything that it promised and accepted, and had this standing all the time. */
  readonly complete: boolean;
  /** It told nothing about rounds below, because it has cut them off. */
  readonly first: Round;
}

export class Recovery {
  readonly requests: RecoveryRequests;
  private readonly told = new Map<ServerId, Told>();
  /** The highest ballot that a peer has promised. */
  private promised: Ballot = NO_BALLOT;
  /** For each round, the value with the highest ballot that a peer has accepted. */
  private readonly accepted = new Map<Round, AcceptedValue>();
  /** The peers that answered since `checkHope` last looked, and the servers that had lost their memory then. */
  private readonly heard = new Set<ServerId>();
  private hopelessAsOf = '';
  private halted = false;

  constructor(
    private readonly parts: Parts,
    /** How many rounds this server is known to be behind. */
    private readonly behind: () => number,
  ) {
    this.requests = new RecoveryRequests(parts, parts.memory.incarnation);
    this.requests.requestAll();
  }

  onReply(from: ServerId, reply: RecoverReply): void {
    const { memory, membership, limits } = this.parts;
    const end = memory.committed + ROUNDS_AHEAD;
    const tooFar = reply.next >= end || reply.accepted.some(({ round }) => round >= end);
    const isLast = reply.next < 0 && !tooFar;
    const before = this.told.get(from);
    const hasToldAll = isLast || (before?.complete === true && before.standing === reply.standing);
    this.told.set(from, {
      standing: reply.standing,
      incarnation: reply.vector[membership.position(from)] ?? 0,
      noted: (reply.vector[membership.position(this.parts.me)] ?? 0) >= memory.incarnation,
      complete: remembersAll(reply.standing) && hasToldAll,
      first: Math.max(before?.first ?? 0, reply.first > reply.from ? reply.first : 0),
    });
    this.heard.add(from);
    if (tooFar) return this.parts.ignore('too far ahead');
    this.collect(reply);
    // If this server is far behind, it waits for catch-up first, which fetches each committed round only once.
    if (!isLast) this.requests.turnPage(from, reply.next, this.behind() <= limits.pageRounds);
  }

  /** A peer is there that may have more to tell. */
  onSign(peer: ServerId): void {
    const told = this.told.get(peer);
    const isDone = told?.noted && (told.complete || this.parts.memory.standing === 'new');
    if (!isDone) this.requests.requestSoon(peer);
  }

  /** Some servers lost their memory. What they told no longer counts, and they are asked again. */
  onIncarnations(): void {
    for (const [peer, { incarnation }] of this.told) {
      if (incarnation >= this.parts.incarnationOf(peer)) continue;
      this.told.delete(peer);
      this.requests.requestAnew(peer);
    }
  }

  /** Whether this server knows enough to vote. */
  get isComplete(): boolean {
    const { memory, membership } = this.parts;
    const told = [...this.told.values()];
    const all = membership.peers.length;
    if (memory.standing === 'new') return told.length === all && told.every(({ noted }) => noted);
    const whole = told.filter(({ noted, complete, first }) => noted && complete && first <= memory.committed);
    const voters = whole.filter(({ standing }) => standing === 'voter');
    return voters.length >= membership.majority || (memory.standing === 'outdated' && whole.length === all);
  }

  /** Takes over the promises and values that the peers told. They must become durable together with the right to vote. */
  takeOver(): void {
    const { memory } = this.parts;
    if (compareBallots(this.promised, memory.promised) > 0) memory.promise(this.promised);
    for (const value of [...this.accepted.values()].sort((a, b) => a.round - b.round)) {
      const held = memory.log.get(value.round);
      const isNews = !held || compareBallots(value.ballot, held.ballot) > 0;
      if (value.round >= memory.committed && isNews) memory.hold(value);
    }
  }

  /**
   * Halts if this server can never vote again: f+1 servers forgot something, this one among them, and at least one
   * forgot everything. The answers are not from the same moment, and a server that was recovering may vote by now. So
   * all peers must have said the same twice in a row.
   */
  checkHope(): void {
    const { membership, memory } = this.parts;
    const { peers, majority } = membership;
    if (this.heard.size < peers.length || this.told.size < peers.length) return;
    this.heard.clear();
    const lost = [...this.told].filter(([, { standing }]) => standing === 'recovering' || standing === 'outdated');
    const standings = [memory.standing, ...lost.map(([, { standing }]) => standing)];
    const isHopeless =
      memory.standing !== 'new' && peers.length - lost.length < majority && standings.includes('recovering');
    const asOf = isHopeless ? JSON.stringify(lost.map(([peer, { incarnation }]) => [peer, incarnation])) : '';
    if (isHopeless && asOf === this.hopelessAsOf && !this.halted) this.halt(lost.map(([peer]) => peer));
    this.hopelessAsOf = asOf;
  }

  private collect(reply: RecoverReply): void {
    if (!remembersAll(reply.standing)) return;
    if (compareBallots(reply.promised, this.promised) > 0) this.promised = reply.promised;
    for (const value of reply.accepted) {
      const sofar = this.accepted.get(value.round);
      if (!sofar || compareBallots(value.ballot, sofar.ballot) > 0) this.accepted.set(value.round, value);
    }
  }

  private halt(others: readonly ServerId[]): void {
    const { me, membership, outbox } = this.parts;
    const lost = [me, ...others].sort((a, b) => a - b).join(', ');
    this.halted = true;
    const who = `servers ${lost} of ${membership.servers.length}`;
    outbox.emit({
      type: 'halt',
      reason: `${who} lost their memory, and maybe committed values with it: reset the cluster`,
    });
  }
}

/** The `Recover` questions of one incarnation: what each peer is asked, and when it is asked again. */
export class RecoveryRequests {
  private readonly requested = new Map<ServerId, { from: Round; sentMs: number; isOpen: boolean }>();

  /** @param incarnation 0: asks only what the peers know of this server */
  constructor(
    private readonly parts: Parts,
    private readonly incarnation: number,
  ) {}

  requestAll(): void {
    for (const peer of this.parts.membership.peers) this.sendRequest(peer);
  }

  /** Asks once this server's incarnation is durable. Leaves out the rounds that are committed here. */
  sendRequest(to: ServerId): void {
    const { memory, outbox, nowMs } = this.parts;
    const requested = this.requested.get(to);
    // A question that is repeated stays the same. The answer to the first one may still be on its way, from a slow
    // disk.
    const isSame = requested?.isOpen && memory.committed < requested.from + ROUNDS_AHEAD;
    const from = isSame ? requested.from : Math.max(requested?.from ?? 0, memory.committed);
    this.requested.set(to, { from, sentMs: nowMs, isOpen: true });
    const message: Recover = { type: 'Recover', incarnation: this.incarnation, from };
    outbox.afterDurable({ type: 'request', to, message });
  }

  /** Asks at once, unless it did so just now: otherwise two servers that both wait would keep each other busy. */
  requestSoon(peer: ServerId): void {
    if (this.sinceRequestMs(peer) >= this.parts.limits.heartbeatMs) this.sendRequest(peer);
  }

  /** Asks from the beginning. */
  requestAnew(peer: ServerId): void {
    this.requested.delete(peer);
    this.sendRequest(peer);
  }

  /** The next question to this peer is for the page from `next` on. @param isNow false: it is asked later */
  turnPage(peer: ServerId, next: Round, isNow: boolean): void {
    this.requested.set(peer, { from: next, sentMs: this.parts.nowMs, isOpen: false });
    if (isNow) this.sendRequest(peer);
  }

  /** Asks again where no answer came in time. */
  tick(): void {
    for (const peer of this.parts.membership.peers) {
      if (this.sinceRequestMs(peer) >= this.parts.limits.requestTimeoutMs) this.sendRequest(peer);
    }
  }

  isAnswer(from: ServerId, reply: RecoverReply): boolean {
    return reply.incarnation === this.incarnation && reply.from === this.requested.get(from)?.from;
  }

  /** The question to this peer is answered. */
  close(peer: ServerId): void {
    const requested = this.requested.get(peer);
    if (requested) requested.isOpen = false;
  }

  private sinceRequestMs(peer: ServerId): number {
    return this.parts.nowMs - (this.requested.get(peer)?.sentMs ?? Number.NEGATIVE_INFINITY);
  }
}

/**
 * Answers a server that starts. Notes its incarnation, and tells what was promised and accepted here if this server
 * remembers it all.
 */
export function replyTo(parts: Parts, from: ServerId, { incarnation, from: start }: Recover): RecoverReply {
  const { memory, membership } = parts;
  const known = parts.incarnationOf(from);
  // A server without an incarnation notes nothing: if it lost its memory again, nobody could tell that the note is gone.
  if (incarnation > 0 && memory.incarnation > 0) memory.noteIncarnation(membership.position(from), incarnation);
  const tells = incarnation > 0 && remembersAll(memory.standing);
  return {
    type: 'RecoverReply',
    incarnation,
    known,
    spoken: memory.spokenBy(membership.position(from)),
    standing: memory.standing,
    promised: memory.promised,
    from: start,
    ...(tells ? pageFrom(parts, start) : { accepted: [], next: -1 }),
    first: memory.log.first,
    committed: memory.committed,
    vector: memory.vector,
  };
}

/**
 * If the question starts below the log, says only where the log starts. The other server needs the rest later, perhaps much
 * later.
 */
function pageFrom({ memory, limits }: Parts, start: Round): Page {
  const { first } = memory.log;
  return start < first ? { accepted: [], next: first } : memory.log.page(start, limits);
}

/** Whether a server can tell all its promises and votes. An outdated one tells those of an earlier time. */
function remembersAll(standing: Standing): boolean {
  return standing === 'voter' || standing === 'outdated';
}
