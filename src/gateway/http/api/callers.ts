/**
 * The sessions behind tokens, and the memory that their requests may hold. The gateway stores no token: it opens a session with one,
 * and the servers say whether it is valid. Until they have, its requests count as a stranger's.
 */

import { createHmac } from 'node:crypto';
import type { Command } from '../../../chat/commands';
import { ChatSession, type SessionHooks } from '../../../client/session/chat-session';
import { Client } from '../../../client/session/client';
import { type ClientEvent, isOtherLog } from '../../../client/session/events';
import { refusalOf } from '../../../client/session/posts';
import { keyOfToken, parseToken } from '../../../config/keys/token';
import { deferred } from '../../../lib/deferred';
import { Alarm } from '../../../lib/machine';
import { signerOfKey } from '../../../lib/secret-keys';
import type { Signer } from '../../../lib/signer';
import type { ClusterConnection } from '../../cluster-connection';
import { LoginThrottle } from '../../login-throttle';
import { remember } from '../../remember';
import { FairBudget } from '../fairness';
import type { PendingRequest } from '../requests';
import { HttpError, type Problem, tooMany } from './responses';

/** What a request counts for besides its body. */
export const REQUEST_BYTES = 16 * 1024;
/** The limit for the requests of one token, and for those of all strangers together: about 1,000 small ones. */
const TOKEN_BYTES = 16 * 1024 * 1024;
/** While all valid tokens hold more than `BUSY_BYTES`, each gets only `SHARE_BYTES`. So one member's many tokens keep nobody out. */
const BUSY_BYTES = 32 * 1024 * 1024;
const SHARE_BYTES = 10 * REQUEST_BYTES;
const TOTAL_BYTES = 64 * 1024 * 1024;
/** The most valid tokens with a session, and how long a session stays open without a request. */
const MAX_CALLERS = 5000;
const IDLE_MS = 600_000;
/** How long a refused token is refused without asking the servers again. */
const REFUSED_MS = 60_000;
/** The refusals that are about the token itself. */
const OF_TOKEN = ['bad-code', 'device-removed', 'removed', 'other-person'];
/** For how many of its latest messages a caller remembers the index: more than can be in flight. */
const MAX_INDEXES = TOKEN_BYTES / REQUEST_BYTES;

const BAD_TOKEN: Problem = {
  code: 'bad-token',
  message: 'the token is wrong, or was revoked; ask its owner for a new one',
};

/** What all callers hold together. Strangers are told apart by their addresses. */
interface Budgets {
  memberBytes: number;
  readonly strangers: FairBudget<PendingRequest>;
}

export class Callers {
  private readonly budgets: Budgets = {
    memberBytes: 0,
    strangers: new FairBudget(TOKEN_BYTES, (request) => request.abort(tooMany('too many unknown tokens wait'))),
  };
  private readonly bySecret = new Map<string, Caller>();
  private readonly refusedAtMs = new Map<string, number>();
  private readonly throttle = new LoginThrottle();

  constructor(private readonly connection: ClusterConnection) {}

  /** Runs `work` as the owner of a token, and counts the request until that is done. @throws HttpError 401, 429 */
  async serve<Result>(token: string, request: PendingRequest, work: (caller: Caller) => Promise<Result>) {
    const caller = this.get(token, request.http.address);
    try {
      caller.hold(request, REQUEST_BYTES);
      return await work(caller);
    } finally {
      caller.release(request);
    }
  }

  /** The caller with this token, which opens its session if it is new. @throws HttpError 401, 429 */
  get(token: string, address: string): Caller {
    // The rest of a token is only for programs that reach the cluster themselves.
    const { secret } = parseToken(token.split('.', 1)[0] as string) ?? {};
    if (secret === undefined) throw new HttpError(BAD_TOKEN);
    return this.bySecret.get(secret) ?? this.open(secret, address);
  }

  /** Resolves when all sessions have ended. */
  close(): Promise<unknown> {
    return Promise.all(Array.from(this.bySecret.values(), ({ session }) => session.close()));
  }

  private open(secret: string, address: string): Caller {
    const { connection, throttle, bySecret, refusedAtMs } = this;
    const nowMs = () => connection.machine.clock.monotonicMs();
    if (nowMs() - (refusedAtMs.get(secret) ?? Number.NEGATIVE_INFINITY) < REFUSED_MS) throw new HttpError(BAD_TOKEN);
    if (bySecret.size >= MAX_CALLERS) throw new HttpError(tooMany('this gateway serves too many tokens'));
    if (!throttle.mayTry(secret, address, nowMs())) throw new HttpError(tooMany('too many unknown tokens were tried'));
    const forget = () => bySecret.get(secret) === caller && bySecret.delete(secret);
    const caller = new Caller(secret, connection, this.budgets, throttle.knows(secret), forget);
    bySecret.set(secret, caller);
    void caller.session.opened.then(({ type }) => type === 'welcome' && throttle.onOutcome(secret, address, true));
    void caller.session.ended.then(({ code }) => {
      if (!OF_TOKEN.includes(code)) return;
      throttle.onOutcome(secret, address, false);
      remember(refusedAtMs, secret, nowMs());
    });
    return caller;
  }
}

/** The owner of one token. All their requests share a session. */
export class Caller {
  readonly session: ChatSession;
  /** Whether the servers delay its posts because of the rate limit. */
  isSlowed = false;
  /** The indexes of its latest messages, by their positions. */
  readonly indexes = new Map<number, number>();
  /** Its latest claims to locks, by name and id: whether the cluster has gone on with another log since the claim was made. */
  readonly isLostByClaim = new Map<string, boolean>();
  /** The bytes that each of its requests holds, and their sum. */
  private readonly requests = new Map<PendingRequest, number>();
  private bytes = 0;
  private hasMajority = false;
  /** Wakes the requests that wait for a change of the session's state. */
  private readonly waiting = new Set<() => void>();
  private readonly signer: Signer;
  private readonly idle: Alarm;
  private usedMs = 0;

  /** @param isValid whether the servers have accepted the token before @param onEnd it takes no more requests */
  constructor(
    private readonly secret: string,
    private readonly connection: ClusterConnection,
    private readonly budgets: Budgets,
    public isValid: boolean,
    private readonly onEnd: () => void,
  ) {
    this.signer = signerOfKey(keyOfToken(secret));
    this.session = this.openSession({ onEvent: (event) => this.onEvent(event) });
    this.idle = new Alarm(connection.machine, () => {
      const leftMs = this.requests.size > 0 ? IDLE_MS : this.usedMs + IDLE_MS - connection.machine.clock.monotonicMs();
      if (leftMs > 0) return this.idle.within(leftMs);
      onEnd();
      void this.session.close();
    });
    this.idle.within(IDLE_MS);
  }

  /** Opens one more session with this token. */
  openSession(hooks: SessionHooks): ChatSession {
    const who = { signer: this.signer, code: this.secret, nick: '', device: 'HTTP', history: 0 };
    return new ChatSession((own) => new Client({ ...this.connection, ...who, ...own }), hooks);
  }

  /** Sets how many bytes a request holds. A stranger's request may be aborted, now or later. @throws HttpError 429 */
  hold(request: PendingRequest, bytes: number): void {
    const { budgets } = this;
    const more = bytes - (this.requests.get(request) ?? 0);
    const total = budgets.memberBytes + more;
    const limit = total > TOTAL_BYTES ? 0 : total > BUSY_BYTES ? SHARE_BYTES : TOKEN_BYTES;
    if (this.isValid && more > 0 && this.bytes + more > limit)
      throw new HttpError(tooMany('too many requests with this token have no answer yet'));
    if (this.isValid && !this.requests.has(request)) request.http.admit();
    this.requests.set(request, bytes);
    this.bytes += more;
    if (this.isValid) budgets.memberBytes = total;
    else budgets.strangers.set(request.http.address, request, bytes);
  }

  release(request: PendingRequest): void {
    if (this.requests.has(request)) this.hold(request, 0);
    this.requests.delete(request);
    this.usedMs = this.connection.machine.clock.monotonicMs();
    // Without this, the sessions of invented tokens would pile up during an outage.
    if (!this.isValid && this.requests.size === 0) this.session.drop();
  }

  /**
   * Starts the request's timeout, and waits until the token is known to be `valid`, until the session is `open`, which is enough for
   * reading, or until it is `writable` at a server with a majority.
   * @throws HttpError if the request times out, or the session ends
   */
  async until(state: 'valid' | 'open' | 'writable', request: PendingRequest): Promise<void> {
    request.setTimeout();
    const isReached = () =>
      state === 'valid' ? this.isValid : this.session.id !== '' && (state === 'open' || this.hasMajority);
    while (!isReached()) {
      const { promise: changed, resolve: wake } = deferred();
      this.waiting.add(wake);
      await request.wait(changed).finally(() => this.waiting.delete(wake));
    }
  }

  /** Why a command cannot even be sent; undefined: it can. */
  refusalOf(command: Command): Problem | undefined {
    return refusalOf(command, this.connection.limits.textBytes);
  }

  /** A keyed hash that stands for content in the log, so that nobody without the token can test a guess of that content. */
  hashOf(...parts: readonly (string | Uint8Array)[]): string {
    const hash = createHmac('sha256', this.secret);
    for (const part of parts) hash.update(part).update('\0');
    return hash.digest('hex').slice(0, 32);
  }

  private onEvent(event: ClientEvent): void {
    if (event.type === 'message' && event.session === this.session.id)
      remember(this.indexes, event.position, event.index, MAX_INDEXES);
    if (event.type === 'error' && isOtherLog(event.code))
      for (const claim of this.isLostByClaim.keys()) this.isLostByClaim.set(claim, true);
    if (event.type === 'ended') this.onEnded();
    if (event.type === 'welcome' && !this.isValid) this.onValid();
    if (event.type === 'status') {
      this.isSlowed = event.state === 'slowed';
      this.hasMajority = event.state === 'online' || this.isSlowed;
    }
    if (event.type === 'welcome' || event.type === 'status') for (const wake of this.waiting) wake();
  }

  /** Moves its requests from the strangers' budget to the members'. */
  private onValid(): void {
    this.isValid = true;
    this.budgets.memberBytes += this.bytes;
    for (const request of this.requests.keys()) {
      this.budgets.strangers.set(request.http.address, request, 0);
      request.http.admit();
    }
  }

  /** Requests that were submitted get their outcomes from the session. */
  private onEnded(): void {
    const why = OF_TOKEN.includes(this.session.problem.code) ? BAD_TOKEN : this.session.problem;
    for (const request of this.requests.keys()) if (!request.isSubmitted) request.abort(why);
    this.idle.clear();
    this.onEnd();
  }
}
