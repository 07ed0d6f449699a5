/** The sessions behind tokens. The gateway stores no token: it opens a session with one, and the servers say whether it counts. */
import { createHmac } from 'node:crypto';
import type { Command } from '../../../chat/commands';
import { ChatSession, type SessionHooks } from '../../../client/session/chat-session';
import { Client } from '../../../client/session/client';
import { type ClientEvent, isOtherLog } from '../../../client/session/events';
import { refusalOf } from '../../../client/session/posts';
import { keyOfToken, parseToken } from '../../../keys/token';
import { Alarm, settledWithin } from '../../../lib/machine';
import { signerOfKey } from '../../../lib/secret-keys';
import type { Signer } from '../../../lib/signer';
import type { ClusterLink } from '../../cluster-link';
import { LoginThrottle } from '../../login-throttle';
import { remember } from '../../remember';
import type { Problem } from './answers';

/** How many requests of one token may be without an outcome, and how many bytes they may have. */
const MOST = { waiting: 1000, waitingBytes: 4 * 1024 * 1024 };
/** While all tokens together have so many, each gets only a small share. So the many tokens of one member keep nobody else out. */
const BUSY = { waiting: 4000, waitingBytes: 16 * 1024 * 1024 };
const SHARE = { waiting: 10, waitingBytes: 64 * 1024 };
/** How many requests may wait with tokens that no server has seen yet. Without a majority, anybody can make such ones. */
const MAX_UNPROVEN = 1000;
/** The most tokens with a session, and how long one stays open without a request. */
const MAX_CALLERS = 5000;
const IDLE_MS = 600_000;
/** So long a token that was refused is refused without asking. */
const REFUSED_MS = 60_000;
/** The refusals that are about the token itself. */
const OF_TOKEN = ['bad-code', 'device-removed', 'removed', 'other-person'];

export const BAD_TOKEN: Problem = {
  code: 'bad-token',
  message: 'the token is wrong, or was revoked; ask its owner for a new one',
};

export function tooMany(what: string): Problem {
  return { code: 'too-many-requests', message: `${what}; try again in a moment` };
}

/** Requests without an outcome, and the bytes of their bodies. */
interface Load {
  waiting: number;
  waitingBytes: number;
}

export class Callers {
  private readonly load: Load = { waiting: 0, waitingBytes: 0 };
  private readonly bySecret = new Map<string, Caller>();
  private readonly refusedAtMs = new Map<string, number>();
  private readonly throttle = new LoginThrottle();
  private readonly unproven = new Set<Caller>();

  constructor(private readonly link: ClusterLink) {}

  /** @param bytes of the request */
  admit(token: string, address: string, bytes: number): Caller | Problem {
    // The rest of a token is only for programs that reach the cluster themselves.
    const { secret } = parseToken(token.split('.', 1)[0] as string) ?? {};
    if (secret === undefined) return BAD_TOKEN;
    const caller = this.bySecret.get(secret) ?? this.open(secret, address);
    if (!(caller instanceof Caller)) return caller;
    const isOver = (load: Load, most: Load) =>
      load.waiting >= most.waiting || load.waitingBytes + bytes > most.waitingBytes;
    if (isOver(caller, isOver(this.load, BUSY) ? SHARE : MOST))
      return tooMany('too many requests with this token have no answer yet');
    return this.unproven.has(caller) && this.isCrowded ? tooMany('too many unknown tokens wait') : caller;
  }

  /** Resolves when all sessions have ended. */
  close(): Promise<unknown> {
    return Promise.all(Array.from(this.bySecret.values(), ({ session }) => session.close()));
  }

  private get isCrowded(): boolean {
    let waiting = 0;
    for (const caller of this.unproven) waiting += Math.max(1, caller.waiting);
    return waiting >= MAX_UNPROVEN;
  }

  private open(secret: string, address: string): Caller | Problem {
    const { link, throttle, bySecret, unproven } = this;
    const nowMs = () => link.machine.clock.monotonicMs();
    if (nowMs() - (this.refusedAtMs.get(secret) ?? Number.NEGATIVE_INFINITY) < REFUSED_MS) return BAD_TOKEN;
    const isKnown = throttle.knows(secret);
    if (bySecret.size >= MAX_CALLERS) return tooMany('this gateway serves too many tokens');
    if (!throttle.mayTry(secret, address, nowMs()) || (!isKnown && this.isCrowded))
      return tooMany('too many unknown tokens were tried');
    const forget = () => bySecret.get(secret) === caller && bySecret.delete(secret);
    const caller = new Caller(secret, link, this.load, forget);
    bySecret.set(secret, caller);
    if (!isKnown) unproven.add(caller);
    void caller.session.opened.then(({ type }) => {
      unproven.delete(caller);
      if (type === 'welcome') throttle.onOutcome(secret, address, true);
    });
    void caller.session.ended.then(({ code }) => {
      forget();
      if (!OF_TOKEN.includes(code)) return;
      throttle.onOutcome(secret, address, false);
      remember(this.refusedAtMs, secret, nowMs());
    });
    return caller;
  }
}

/** Whoever has one token. All their requests share a session. */
export class Caller {
  readonly session: ChatSession;
  waiting = 0;
  waitingBytes = 0;
  /** Whether the servers make its posts wait, as they come too fast. */
  isSlowed = false;
  /** The indexes of its latest lines, by their positions. */
  readonly indexes = new Map<number, number>();
  /** Its latest claims to locks, by name and id: whether the cluster has gone on with another log since the claim was made. */
  readonly isLostByClaim = new Map<string, boolean>();
  private readonly signer: Signer;
  private readonly idle: Alarm;
  private usedMs = 0;
  private refusal: Problem | undefined;
  /** Those who wait for a server with a majority; undefined: the session has one, or has ended. */
  private awaiting: (() => void)[] | undefined = [];

  /** @param onIdle it closes its session, and takes no more requests */
  constructor(
    private readonly secret: string,
    private readonly link: ClusterLink,
    private readonly ofAll: Load,
    onIdle: () => void,
  ) {
    this.signer = signerOfKey(keyOfToken(secret));
    this.session = this.openSession({ onEvent: (event) => this.onEvent(event) });
    this.idle = new Alarm(link.machine, () => {
      const leftMs = this.waiting > 0 ? IDLE_MS : this.usedMs + IDLE_MS - link.machine.clock.monotonicMs();
      if (leftMs > 0) return this.idle.within(leftMs);
      onIdle();
      void this.session.close();
    });
    this.idle.within(IDLE_MS);
  }

  /** One more session with this token. */
  openSession(hooks: SessionHooks): ChatSession {
    const who = { signer: this.signer, code: this.secret, nick: '', device: 'HTTP', history: 0 };
    return new ChatSession((own) => new Client({ ...this.link, ...who, ...own }), hooks);
  }

  /** Counts a request until its work is done. */
  async during<Result>(bytes: number, work: () => Promise<Result>): Promise<Result> {
    this.count(1, bytes);
    try {
      return await work();
    } finally {
      this.count(-1, -bytes);
      this.usedMs = this.link.machine.clock.monotonicMs();
    }
  }

  private count(requests: number, bytes: number): void {
    for (const load of [this, this.ofAll]) {
      load.waiting += requests;
      load.waitingBytes += bytes;
    }
  }

  /** Resolves when the session is open. Reading needs no more. @returns why it cannot be */
  async opened(): Promise<Problem | undefined> {
    await this.session.opened;
    return this.refusal;
  }

  /** Resolves when the session has a server with a majority. @returns why it has ended */
  async served(): Promise<Problem | undefined> {
    const { awaiting } = this;
    if (awaiting) await new Promise<void>((resolve) => awaiting.push(resolve));
    return this.refusal;
  }

  /** The same, but `late` after so long. */
  async servedWithin(ms: number, late: Problem): Promise<Problem | undefined> {
    await settledWithin(ms, this.served(), this.link.machine);
    return this.awaiting ? late : this.refusal;
  }

  /** Why a command cannot even be sent; undefined: it can. */
  refusalOf(command: Command): Problem | undefined {
    return refusalOf(command, this.link.limits.textBytes);
  }

  /** Stands for a text in the log. Without the token nobody can try whether it is that of a certain text. */
  hashOf(...parts: readonly (string | Uint8Array)[]): string {
    const hash = createHmac('sha256', this.secret);
    for (const part of parts) hash.update(part).update('\0');
    return hash.digest('hex').slice(0, 32);
  }

  private onEvent(event: ClientEvent): void {
    if (event.type === 'message' && event.session === this.session.id)
      remember(this.indexes, event.position, event.index, MOST.waiting);
    if (event.type === 'error' && isOtherLog(event.code))
      for (const claim of this.isLostByClaim.keys()) this.isLostByClaim.set(claim, true);
    if (event.type === 'ended') {
      const why = this.session.problem;
      this.refusal = OF_TOKEN.includes(why.code) ? BAD_TOKEN : why;
      this.idle.clear();
      this.release();
    }
    if (event.type !== 'status') return;
    this.isSlowed = event.state === 'slowed';
    if (event.state === 'online' || this.isSlowed) this.release();
    else this.awaiting ??= [];
  }

  private release(): void {
    for (const go of this.awaiting ?? []) go();
    this.awaiting = undefined;
  }
}
