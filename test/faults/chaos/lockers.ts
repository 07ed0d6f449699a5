/** Bots that compete for a lock over the HTTP API. Their requests are recorded, for porcupine/locks.go to check. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type Random, randomInt } from '../../../src/lib/prng';
import type { HttpClient } from './http';
import { pick } from './plan';
import { PATIENCE_S, untilNone } from './tools';

/** One request, timed from just before its first attempt until just after its answer. */
export interface LockRequest {
  /** `try` is a `lock` with `wait: false`. */
  readonly type: 'lock' | 'try' | 'renew' | 'unlock';
  readonly who: string;
  readonly lock: string;
  readonly claim: string;
  readonly leaseMs: number;
  readonly callMs: number;
  readonly returnMs: number;
  /** The fencing number that the response gave if the bot holds the lock, and 0 if it is still queued. Not used for `unlock`. */
  readonly fence: number;
  /** For `renew` and `unlock`: the claim did not exist any more. For `try`: somebody else held the lock. */
  readonly isRefused: boolean;
  readonly isResent: boolean;
}

type Claim = Pick<LockRequest, 'who' | 'lock' | 'claim' | 'leaseMs'>;

/** The lease durations that bots request. They are short, so that leases expire during the longer faults. */
const LEASES_MS = [1000, 2000, 4000];
const MAX_PAUSE_MS = 700;
/**
 * What a bot does with its successive claims. `vanish`: it takes the lock and goes silent, as if it had died. `oversleep`: it takes the
 * lock, and renews it only just before or after the lease ends. `withdraw`: it leaves the queue at once. `try`: it never queues.
 */
const PLANS = ['vanish', 'release', 'withdraw', 'release', 'oversleep', 'try', 'release'] as const;
type Plan = (typeof PLANS)[number];
/** The bots move on to a new lock after this time, because the checker's memory grows quadratically with the requests for one lock. */
const ONE_LOCK_MS = 300_000;

export class Lockers {
  readonly history: LockRequest[] = [];
  private readonly running = new Set<string>();
  private readonly stopping = new AbortController();
  private claims = 0;
  private grants = 0;
  /** How often a bot got a lock whose previous holder had abandoned it. `deserted` has the abandoned locks that nobody has taken yet. */
  private takeovers = 0;
  private readonly deserted = new Set<string>();

  constructor(private readonly fail: (why: string) => void) {}

  add(who: string, client: HttpClient, random: Random): void {
    const compete = async () => {
      for (let turn = 0; !this.stopping.signal.aborted; turn += 1) {
        await this.takeTurn(who, client, PLANS[turn % PLANS.length] as Plan, random);
      }
      this.running.delete(who);
    };
    this.running.add(who);
    compete().catch((error) => this.fail(`${who}: ${error.message}`));
  }

  /** Resolves when every request has its answer. */
  async stop(): Promise<void> {
    this.stopping.abort();
    await untilNone(() => Array.from(this.running, (who) => `${who} has no answer`));
  }

  /**
   * Describes how the locks were used.
   * @throws Error if no abandoned lock was ever taken over, because the run has then not tested the expiry of leases
   */
  summary(): string {
    if (this.takeovers === 0) throw new Error('nobody got a lock whose holder had vanished');
    const gone = this.history.filter(({ type, isRefused }) => isRefused && type !== 'try').length;
    return `${this.grants} grants, ${this.takeovers} of them after a holder had vanished; ${gone} claims were found to have run out`;
  }

  private async takeTurn(who: string, client: HttpClient, plan: Plan, random: Random): Promise<void> {
    this.claims += 1;
    const lock = `deploy-${Math.floor(performance.now() / ONE_LOCK_MS)}`;
    const claim = { who, lock, claim: `claim-${this.claims}`, leaseMs: pick(random, LEASES_MS) };
    const sendRequest = (type: LockRequest['type']) => this.sendRequest(client, type, claim);
    const renewAfter = async (ms: number) => (await this.pause(ms)) && !(await sendRequest('renew')).isRefused;
    const renewSoon = () => renewAfter(randomInt(random, 0, MAX_PAUSE_MS));
    const deadlineMs = performance.now() + 1000 * PATIENCE_S;
    if (plan === 'try' && (await sendRequest('try')).isRefused) return;
    while ((await sendRequest('lock')).fence === 0) {
      if (performance.now() > deadlineMs) throw new Error(`has waited ${PATIENCE_S} s for ${lock}`);
      if (plan === 'withdraw') return void (await sendRequest('unlock'));
      if (!(await renewSoon())) return;
    }
    this.grants += 1;
    if (this.deserted.delete(lock)) this.takeovers += 1;
    if (plan === 'vanish') return void this.deserted.add(lock);
    const isKept = await (plan === 'oversleep'
      ? renewAfter(claim.leaseMs + randomInt(random, -100, 200))
      : renewSoon());
    if (!isKept) return;
    // Ask for the lock again, so that the checker sees whether the fencing number is still the same.
    await sendRequest('lock');
    await sendRequest('unlock');
  }

  /** Sleeps. @returns false if the sleep was cut short because the run is over */
  private pause(ms: number): Promise<boolean> {
    return sleep(ms, true, { signal: this.stopping.signal }).catch(() => false);
  }

  private async sendRequest(client: HttpClient, type: LockRequest['type'], claim: Claim): Promise<LockRequest> {
    const isTaking = type === 'lock' || type === 'try';
    const fields = {
      name: claim.lock,
      claim: claim.claim,
      ...(isTaking && { leaseMs: claim.leaseMs, wait: type === 'lock' }),
    };
    const callMs = performance.now();
    const resends = client.resends;
    const { status, body } = await client.post(isTaking ? 'lock' : type, fields);
    const isRefused = type !== 'lock' && body.code === (type === 'try' ? 'locked' : 'no-claim');
    if (status !== 200 && !isRefused) throw new Error(`${type} got ${status}: ${JSON.stringify(body)}`);
    const outcome = { fence: body.holds ? Number(body.fence) : 0, isRefused, isResent: client.resends > resends };
    const request = { type, ...claim, callMs, returnMs: performance.now(), ...outcome };
    this.history.push(request);
    return request;
  }
}
