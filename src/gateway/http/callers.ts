/**
 * The chat sessions of API tokens, and the memory budgets of their requests. The gateway validates a token by opening a session
 * with it. Until the servers accept that, the token's requests count as unauthenticated.
 *
 * Memory and CPU time are shared out by budget owner: the token's person or, for a bot or webhook, the person who owns it. Creating
 * more tokens therefore does not increase anybody's share.
 */

import { createHmac } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';
import type { PlainCommand } from '../../chat/api/commands';
import { type AlertReport, MAX_REFUSAL_UNITS, seriousnessOf } from '../../chat/values/alerts';
import { hashOfCode, hashOfKey, lookupIdOf } from '../../chat/values/codes';
import { MAX_KEEP_MS, MINUTE_MS } from '../../chat/values/limits';
import type { StandbyWebhook } from '../../chat/values/standby';
import { clipped } from '../../chat/values/text';
import { ChatSession, type SessionHooks } from '../../client/session/chat-session';
import { Client } from '../../client/session/client';
import { type ClientEvent, isOtherLog } from '../../client/session/events';
import { identityOfToken, parseToken } from '../../config/keys/token';
import { setBounded } from '../../lib/bounded-map';
import type { Logger } from '../../lib/log';
import { Timer } from '../../lib/machine';
import { SchemaError } from '../../lib/schema';
import { keyText } from '../../lib/signer';
import { ticketBytes, ticketForAllFiles } from '../../protocol/wire/ticket';
import type { ClusterConnection } from '../sessions/cluster-connection';
import { LoginThrottle } from '../sessions/login-throttle';
import { WorkBudgets } from '../sessions/work-budgets';
import { HttpError, type Problem } from './error';
import { FairBudget, FairQueue } from './fairness';
import { advance, Pacer, type Steps } from './pacer';
import type { PendingRequest } from './requests';
import { statusOf, tooMany } from './responses';

/** The memory charged to each request in addition to its body. */
export const REQUEST_BYTES = 16 * 1024;
/** The memory limit for all authenticated requests together. `Caller.mayHold` decides how much of it one token may use. */
const TOTAL_BYTES = 80 * 1024 * 1024;
/** A request is accepted only if this many times its budget owner's memory use stays free. So one owner gets at most a quarter. */
const RESERVE_FACTOR = 3;
/** The most memory that one token's requests can get (about 1,000 small ones). All unauthenticated requests share a limit of this size. */
const TOKEN_BYTES = 16 * 1024 * 1024;
/** The maximum number of API tokens that have a chat session at this gateway. */
const MAX_CALLERS = 5000;
/** An API token's chat session is closed after this long without a request. */
const IDLE_MS = 600_000;
/** How long the servers' refusal of a token is cached. */
const REFUSED_MS = 60_000;
/** How long the refusal of a suspended or unconfirmed account's token is cached. It is short, as the account may be enabled any time. */
const SUSPENDED_MS = 5000;
const SUSPENDED_CODES = ['suspended', 'account-unconfirmed'];
/** The error codes that mean the token itself is invalid. */
const INVALID_TOKEN_CODES = ['bad-code', 'device-removed', 'removed', ...SUSPENDED_CODES, 'other-person'];
/** The size of each API token's cache of posted messages (`Caller.posted`): enough for all its concurrent requests. */
const MAX_INDEXES = TOKEN_BYTES / REQUEST_BYTES;

const BAD_TOKEN: Problem = {
  code: 'bad-token',
  message: 'the token is wrong or was revoked, or its owner is suspended; ask its owner',
};
/** The refusal of a webhook's request without a body, which is usually a healthy job whose heartbeat is not set yet. */
export const NO_BODY: Problem = {
  code: 'bad-request',
  message: 'The message is empty. Send a text, or let the webhook expect heartbeats with /webhook heartbeat.',
};
const TOO_MUCH = 'too many requests with this token, or of its owner, are still in progress';
const DELAYED: Problem = {
  code: 'unavailable',
  message: 'the gateway is still parsing earlier requests with this token',
};

/** The memory and CPU budgets that all callers share. Unauthenticated requests are accounted per client address. */
interface Budgets {
  readonly work: WorkBudgets;
  readonly pacer: Pacer;
  /** The callers with a valid token whose requests hold memory. */
  readonly authenticated: Set<Caller>;
  readonly unauthenticated: FairBudget<PendingRequest>;
}

/** What takes note of the alerts that the cluster cannot store (gateway/standby). */
export interface AlertWatcher {
  readonly hasWebhooks: boolean;
  webhookWith(secretIds: readonly string[]): StandbyWebhook | undefined;
  watch(webhook: StandbyWebhook, reports: readonly AlertReport[]): (isStored: boolean, isUnavailable: boolean) => void;
  onRefused(): void;
}

/**
 * Derives a token's key, and the IDs under which a standby list may have its secret. The log has the hash of a token's secret,
 * or of its key (ADR 97).
 */
function deriveToken(secret: string) {
  const identity = identityOfToken(secret);
  const secretIds = [hashOfCode(secret), hashOfKey(keyText(identity.signer.key))].map(lookupIdOf);
  return { secret, identity, secretIds };
}

export function bearerOf({ authorization = '' }: IncomingHttpHeaders): string | undefined {
  return /^bearer +(\S+)$/i.exec(authorization)?.[1];
}

export class Callers {
  private readonly budgets: Budgets;
  private readonly bySecret = new Map<string, Caller>();
  private readonly refusedUntilMs = new Map<string, number>();
  private readonly throttle = new LoginThrottle();

  constructor(
    private readonly connection: ClusterConnection,
    private readonly standby?: AlertWatcher,
    private readonly log?: Logger,
  ) {
    this.budgets = {
      work: new WorkBudgets(connection.machine),
      pacer: new Pacer(connection.machine),
      authenticated: new Set(),
      unauthenticated: new FairBudget(TOKEN_BYTES, (request) =>
        request.abort(tooMany('too many requests are waiting for their token to be checked')),
      ),
    };
  }

  /** Runs `work` as the token's owner, and charges the request to a memory budget until it ends. @throws HttpError 401, 429 */
  async serve<Result>(token: string, request: PendingRequest, work: (caller: Caller) => Promise<Result>) {
    const caller = this.get(token, request.http.address);
    try {
      caller.hold(request, REQUEST_BYTES);
      return await work(caller);
    } finally {
      caller.release(request);
    }
  }

  /** Like `serve`, for a request to a webhook. If it is refused although its secret is valid, the webhook's owner is told (ADR 106). */
  serveWebhook(secret: string, request: PendingRequest, work: (caller: Caller) => Promise<Response>) {
    const caller = this.get(secret, request.http.address);
    return this.serve(secret, request, work).catch((error: unknown) => {
      const why = error instanceof SchemaError ? { code: 'bad-request', message: error.message } : error;
      if (why !== error || (why instanceof HttpError && !isSentAgain(request, why)))
        this.reportRefusal(caller, why as Problem);
      throw error;
    });
  }

  private reportRefusal(caller: Caller, { code, message }: Problem): void {
    const status = statusOf(code);
    const nowMs = this.connection.machine.clock.monotonicMs();
    // The standby reports the requests that failed because the cluster was down.
    const isOutage = status === 503 && message !== DELAYED.message;
    if (!caller.isValid || code === BAD_TOKEN.code || isOutage) return;
    const isEmpty = message === NO_BODY.message;
    const seriousness = seriousnessOf({ status, isEmpty });
    if (nowMs < caller.reported.atMs + MINUTE_MS && seriousness <= caller.reported.seriousness) return;
    caller.reported = { atMs: nowMs, seriousness };
    const reason = clipped(message.replace(/[\p{C}\s]/gu, ' '), MAX_REFUSAL_UNITS);
    const { session } = caller;
    // A token that is known to be valid can be refused before its session has opened, and has learnt the webhook's name.
    void session.opened.then(({ type }) => {
      if (type === 'welcome')
        this.log?.warn(`a request to the webhook ${session.nick} was refused with the status ${status}`);
    });
    void session.post({ type: 'request-refused', status, reason, isEmpty });
  }

  /** Sets the bytes charged to a request whose token is not known yet; 0 releases them. If memory runs short, the request is aborted. */
  holdWithoutToken(request: PendingRequest, bytes: number): void {
    this.budgets.unauthenticated.set(request.http.address, request, bytes);
  }

  /** Returns the caller for a token, opening a session on first use. @throws HttpError 401, 429 */
  get(token: string, address: string): Caller {
    // The part of a token after the dot is only for programs that connect to the cluster directly.
    const { secret } = parseToken(token.split('.', 1)[0] as string) ?? {};
    if (secret === undefined) throw new HttpError(BAD_TOKEN);
    return this.bySecret.get(secret) ?? this.open(secret, address);
  }

  /** Called with each error that a webhook's sender gets. */
  onWebhookError({ code }: Problem): void {
    if (statusOf(code) === 503) this.standby?.onRefused();
  }

  /** Resolves when all sessions have ended. */
  close(): Promise<unknown> {
    return Promise.all(Array.from(this.bySecret.values(), ({ session }) => session.close()));
  }

  private open(secret: string, address: string): Caller {
    const { connection, throttle, bySecret, refusedUntilMs } = this;
    const nowMs = () => connection.machine.clock.monotonicMs();
    if (nowMs() < (refusedUntilMs.get(secret) ?? 0)) throw new HttpError(BAD_TOKEN);
    if (bySecret.size >= MAX_CALLERS) throw tooMany('this gateway has reached its limit of API tokens in use');
    // The standby list vouches for the secret of a paging webhook, also while the servers cannot. A throttled token's key is
    // derived only for that, so that a stranger behind the same proxy cannot keep a monitor out.
    const mayTry = throttle.mayTry(secret, address, nowMs());
    const token = mayTry || this.standby?.hasWebhooks ? deriveToken(secret) : undefined;
    const isListed = token && this.standby?.webhookWith(token.secretIds) !== undefined;
    if (!token || !(mayTry || isListed)) throw tooMany('too many unknown tokens were tried from your IP address');
    const forget = () => bySecret.get(secret) === caller && bySecret.delete(secret);
    const caller = new Caller(
      token,
      connection,
      this.budgets,
      isListed || throttle.knows(secret),
      forget,
      this.standby,
    );
    bySecret.set(secret, caller);
    void caller.session.opened.then(({ type }) => type === 'welcome' && throttle.onOutcome(secret, address, true));
    void caller.session.ended.then(({ code }) => {
      if (!INVALID_TOKEN_CODES.includes(code)) return;
      throttle.onOutcome(secret, address, false);
      setBounded(refusedUntilMs, secret, nowMs() + (SUSPENDED_CODES.includes(code) ? SUSPENDED_MS : REFUSED_MS));
    });
    return caller;
  }
}

/** The gateway's state for one API token. All requests with that token share one chat session. */
export class Caller {
  readonly session: ChatSession;
  /** Whether the servers are delaying this caller's posts because of the rate limit. */
  isSlowed = false;
  /** When a refused request was last reported to the servers, and how serious it was. */
  reported = { atMs: Number.NEGATIVE_INFINITY, seriousness: 0 };
  /** Maps the log position of each of this caller's latest messages to the message's index within its room. */
  readonly posted = new Map<number, { readonly index: number; readonly hasMentions: boolean }>();
  /** For each recent lock request of this API token: whether the lock was lost because the log was rolled back. */
  readonly isLostByClaim = new Map<string, boolean>();
  /** The bytes charged to each of this caller's requests, and their sum. */
  private readonly requests = new Map<PendingRequest, number>();
  bytes = 0;
  /** Parses and converts one request body at a time, so that only one half-converted request of this token is in memory. */
  private readonly conversions = new FairQueue(1);
  /** Keeps webhook posts in order: the requests that have not submitted their commands yet, in the order in which their bodies arrived. */
  private readonly line = new Map<PendingRequest, PromiseWithResolvers<void>>();
  private hasMajority = false;
  /** Wakes the requests that wait for a change of the session's state. */
  private readonly waiting = new Set<() => void>();
  private readonly idle: Timer;
  private usedMs = 0;

  /**
   * @param isValid whether the servers have accepted the token before
   * @param onEnd called when the caller stops taking requests
   */
  constructor(
    private readonly token: ReturnType<typeof deriveToken>,
    readonly connection: ClusterConnection,
    private readonly budgets: Budgets,
    public isValid: boolean,
    private readonly onEnd: () => void,
    private readonly standby?: AlertWatcher,
  ) {
    this.session = this.openSession({ onEvent: (event) => this.onEvent(event) });
    this.idle = new Timer(connection.machine, () => {
      const leftMs = this.requests.size > 0 ? IDLE_MS : this.usedMs + IDLE_MS - connection.machine.clock.monotonicMs();
      if (leftMs > 0) return this.idle.within(leftMs);
      onEnd();
      void this.session.close();
    });
    this.idle.within(IDLE_MS);
  }

  /** The number of this caller's requests in progress. */
  get requestCount(): number {
    return this.requests.size;
  }

  /** Opens one more session with this token. */
  openSession(hooks: SessionHooks): ChatSession {
    const options = { ...this.token.identity, device: 'HTTP', history: 0, skipsMentionChecks: true };
    return new ChatSession((callbacks) => new Client({ ...this.connection, ...options, ...callbacks }), hooks);
  }

  /** The ticket with which the gateway downloads files for this caller. */
  ticket(): string {
    const { signer } = this.token.identity;
    return ticketForAllFiles(signer.key, signer.sign(ticketBytes()));
  }

  /** Sets the bytes charged to a request. If memory runs short later, an unauthenticated request may be aborted. @throws HttpError 429 */
  hold(request: PendingRequest, bytes: number): void {
    const { budgets } = this;
    const more = bytes - (this.requests.get(request) ?? 0);
    if (this.isValid && more > 0 && !this.mayHold(more)) throw tooMany(TOO_MUCH);
    if (this.isValid && !this.requests.has(request)) request.http.admit();
    this.requests.set(request, bytes);
    this.bytes += more;
    if (!this.isValid) budgets.unauthenticated.set(request.http.address, request, bytes);
    else if (this.bytes > 0) budgets.authenticated.add(this);
    else budgets.authenticated.delete(this);
  }

  /**
   * Whether this token's requests may use `more` bytes. The more memory a budget owner uses, the more must remain free, so a busy
   * gateway refuses its heaviest users first (ADR 94). The token's own usage is counted once more, so that a flood of requests with
   * one token leaves room for the other tokens of the same owner.
   */
  private mayHold(more: number): boolean {
    let freeBytes = TOTAL_BYTES - more;
    let ownerBytes = more;
    for (const { bytes, session } of this.budgets.authenticated) {
      freeBytes -= bytes;
      if (session.state.budgetOwner === this.session.state.budgetOwner) ownerBytes += bytes;
    }
    return RESERVE_FACTOR * ownerBytes + this.bytes + more <= freeBytes;
  }

  /** Runs parsing work, and charges its CPU time to the budget owner. The session must be open. @throws HttpError if aborted first */
  parse<Result>(request: PendingRequest, work: () => Result | Promise<Result>): Promise<Result> {
    return this.enqueue(request, () => this.inTurn(request, work));
  }

  /** Like `parse`, for long work that is split into steps, so that other requests can run in between. */
  parseInSteps<Result>(request: PendingRequest, steps: Steps<Result>): Promise<Result> {
    return this.enqueue(request, async () => {
      for (;;) {
        const step = await this.inTurn(request, () => advance(steps, this.connection.machine.clock));
        if (step.done) return step.value;
      }
    });
  }

  private enqueue<Result>(request: PendingRequest, conversion: () => Promise<Result>): Promise<Result> {
    request.delayedBy = DELAYED;
    const [result] = this.conversions.add('', '', conversion);
    return result.finally(() => (request.delayedBy = undefined));
  }

  private inTurn<Result>(request: PendingRequest, work: () => Result | Promise<Result>): Promise<Result> {
    return this.budgets.pacer.run(String(this.session.state.budgetOwner), this.token.secret, () => {
      request.throwIfAborted();
      return work();
    });
  }

  joinLine(request: PendingRequest): void {
    this.line.set(request, Promise.withResolvers<void>());
  }

  /** Waits until all earlier webhook requests of this token have submitted their commands. @throws HttpError if aborted first */
  async waitInLine(request: PendingRequest): Promise<void> {
    const turn = this.line.get(request);
    if (turn && turn !== this.line.values().next().value) await request.wait(turn.promise);
  }

  leaveLine(request: PendingRequest): void {
    this.line.delete(request);
    this.line.values().next().value?.resolve();
  }

  /** Charges work that must not be refused, such as converting an event, to the budget owner. Resolves when the budget allows it. */
  waitForBudget(bytes: number): Promise<void> {
    return this.budgets.work.wait(this.session.state.budgetOwner, bytes);
  }

  /** Postpones closing the session for being idle. */
  touch(): void {
    this.usedMs = this.connection.machine.clock.monotonicMs();
  }

  release(request: PendingRequest): void {
    if (this.requests.has(request)) this.hold(request, 0);
    this.requests.delete(request);
    this.leaveLine(request);
    this.touch();
    // Drop the idle session of an unverified token. Otherwise sessions for made-up tokens would pile up during an outage.
    if (!this.isValid && this.requests.size === 0) this.session.drop();
  }

  /**
   * Starts the request's timeout, and waits for the session to reach `state`. `valid`: the servers have accepted the token. `open`: the
   * session can run queries. `writable`: it can also post commands, because its server is in contact with a majority.
   * @throws HttpError if the request times out, or the session ends
   */
  async until(state: 'valid' | 'open' | 'writable', request: PendingRequest): Promise<void> {
    request.setTimeout();
    const recovery = state === 'writable' && this.connection.sharedConnection?.recovery;
    if (recovery) await request.wait(recovery);
    const isReached = () =>
      state === 'valid' ? this.isValid : this.session.id !== '' && (state === 'open' || this.hasMajority);
    while (!isReached()) {
      const { promise: changed, resolve: wake } = Promise.withResolvers<void>();
      this.waiting.add(wake);
      await request.wait(changed).finally(() => this.waiting.delete(wake));
    }
  }

  /** What the standby list says about this token's webhook; undefined if it pages nobody. */
  get standbyWebhook(): StandbyWebhook | undefined {
    return this.standby?.webhookWith(this.token.secretIds);
  }

  /** The state that a request must wait for before it is parsed. A paging webhook's alerts are read also without a majority. */
  get stateForParsing(): 'valid' | 'writable' {
    return this.standbyWebhook ? 'valid' : 'writable';
  }

  /**
   * Waits until the session can post, and then runs `post`, which stores these commands. If that takes long or fails because
   * there is no majority, the gateway pages for their alerts by itself.
   * @throws HttpError
   */
  async withAlerts<Result>(request: PendingRequest, commands: readonly PlainCommand[], post: () => Promise<Result>) {
    const webhook = this.standbyWebhook;
    const end =
      webhook &&
      this.standby?.watch(
        webhook,
        commands.filter((one) => one.type === 'alert'),
      );
    try {
      // Other requests have waited before they were parsed, and must not get a second timeout.
      if (webhook) await this.until('writable', request);
      const result = await post();
      end?.(true, false);
      return result;
    } catch (error) {
      end?.(false, error instanceof HttpError && statusOf(error.code) === 503);
      throw error;
    }
  }

  /**
   * Posts a command, at most once per idempotency `key` if there is one.
   * @param hashRequest identifies the request's content
   */
  post(command: PlainCommand, key: string | undefined, hashRequest: () => string) {
    if (key === undefined) return this.session.post(command);
    return this.session.post({ type: 'once', key, keepMs: MAX_KEEP_MS, request: hashRequest(), command });
  }

  /** Hashes request data for storing in the log. It is an HMAC keyed by the token, so readers of the log cannot guess the data. */
  hashOf(...parts: readonly (string | Uint8Array)[]): string {
    const hash = createHmac('sha256', this.token.secret);
    for (const part of parts) hash.update(part).update('\0');
    return hash.digest('hex').slice(0, 32);
  }

  private onEvent(event: ClientEvent): void {
    if (event.type === 'message' && event.session === this.session.id) {
      const hasMentions = Boolean(event.mentions ?? event.groups);
      setBounded(this.posted, event.position, { index: event.index, hasMentions }, MAX_INDEXES);
    }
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

  /** Moves this caller's requests from the unauthenticated budget to the authenticated one, and refuses those that do not fit. */
  private onValid(): void {
    const held = [...this.requests];
    for (const [request] of held) this.hold(request, 0);
    this.isValid = true;
    for (const [request, bytes] of held) {
      request.http.admit();
      if (this.mayHold(bytes)) this.hold(request, bytes);
      else request.abort(tooMany(TOO_MUCH));
    }
  }

  /** Handles the end of the chat session: aborts the HTTP requests that have not sent their command to the cluster yet. */
  private onEnded(): void {
    const why = INVALID_TOKEN_CODES.includes(this.session.problem.code) ? BAD_TOKEN : this.session.problem;
    for (const request of this.requests.keys()) if (!request.isSubmitted) request.abort(why);
    this.idle.clear();
    this.onEnd();
  }
}

/**
 * Whether a request's connection broke before its body had arrived, and its sender is known to try again. Caddy 2.6 breaks the requests
 * that have waited for a gateway to start, so each restart of a host would otherwise open a gap.
 */
function isSentAgain({ http: { incoming } }: PendingRequest, { code }: Problem): boolean {
  return (
    code === 'too-slow' && incoming.socket.destroyed && /^Alertmanager\b/.test(incoming.headers['user-agent'] ?? '')
  );
}
