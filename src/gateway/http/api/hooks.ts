/**
 * Incoming webhooks (ADR 43). Most senders never try again, so a request is posted even if its sender has left. Those that do try
 * again send the same body, and no key. So while a body has no answer, and for a minute after its line, it is that line.
 */
import type { AckEvent, ErrorEvent } from '../../../client/session/events';
import type { Machine } from '../../../lib/machine';
import { readWebhook } from '../../webhooks/read';
import { type Answer, badRequest, type Problem, problem } from './answers';
import { BAD_TOKEN, Caller, type Callers } from './callers';
import { type Exchange, HOLD_MS, type Request } from './exchange';
import { keyOf } from './operations';

const SAME_LINE_MS = 60_000;
/** How long the next worker may take until it can post a request again. */
const SAME_REQUEST_MS = 3_600_000;

const NO_HOOK: Problem = { code: 'not-found', message: 'there is no such hook; it may have been removed' };
const HELD: Problem = {
  code: 'unconfirmed',
  message: `too few servers have answered within ${HOLD_MS / 1000} s; this gateway posts the line as soon as it can`,
};

type Outcome = Promise<AckEvent | ErrorEvent | Problem>;

export class Hooks {
  /** The posts whose senders have left without an answer, by the hash of their body. */
  private readonly unanswered = new Map<string, Outcome>();

  constructor(
    private readonly callers: Callers,
    private readonly machine: Machine,
    private readonly textBytes: number,
  ) {}

  async serve(token: string, request: Request, exchange: Exchange): Promise<Answer | undefined> {
    const { body } = request;
    const caller = this.callers.admit(token, exchange.address, body.length);
    if (!(caller instanceof Caller)) return refusal(caller);
    exchange.lateProblem = HELD;
    const hash = caller.hashOf('body', body);
    // A key says better which requests are the same.
    const hasKey = request.idempotencyKey !== undefined;
    const earlier = hasKey ? undefined : this.unanswered.get(hash);
    if (earlier) {
      const left = new Promise<undefined>((resolve) => exchange.whenLeft(() => resolve(undefined)));
      return caller.during(body.length, () => Promise.race([earlier.then(answerTo), left]));
    }
    const outcome = caller.during(body.length, () => this.post(caller, request, hash, exchange));
    if (!hasKey) exchange.whenLeft(() => this.remember(hash, outcome));
    return answerTo(await outcome);
  }

  private async post(caller: Caller, request: Request, hash: string, exchange: Exchange): Outcome {
    // Strangers must not make the gateway read their bodies.
    const ended = await caller.served();
    if (ended) return ended;
    const read = readWebhook(request.body, request.contentType, this.textBytes);
    if ('problem' in read) return badRequest(read.problem);
    // The key of the request makes it count once if a worker dies. That of the body does so at another gateway.
    const own = caller.hashOf('request', request.id);
    const keys =
      keyOf(request, caller) ??
      (exchange.hasLeft
        ? { key: hash, alias: own, keepMs: SAME_LINE_MS }
        : { key: own, alias: hash, keepMs: SAME_REQUEST_MS });
    if ('code' in keys) return keys;
    const command = { type: 'say', room: '', text: read.text, kind: 'message' } as const;
    const outcome = await caller.session.post({ type: 'once', ...keys, request: hash, command });
    // A sender that has not asked for a key is better served by a rare duplicate than by a lost alert.
    const isKeyOptional =
      outcome.type === 'error' && outcome.code === 'too-many-keys' && request.idempotencyKey === undefined;
    return isKeyOptional ? caller.session.post(command) : outcome;
  }

  private remember(hash: string, outcome: Outcome): void {
    const forget = () => this.unanswered.get(hash) === outcome && this.unanswered.delete(hash);
    this.unanswered.set(hash, outcome);
    outcome.then((how) => ('code' in how ? forget() : this.machine.timers.after(SAME_LINE_MS, forget)), forget);
  }
}

/** Alertmanager wants exactly these two letters. */
function answerTo(outcome: Awaited<Outcome>): Answer {
  if ('code' in outcome) return refusal(outcome);
  return {
    status: 200,
    headers: { 'content-type': 'text/plain', 'synod-position': String(outcome.position) },
    body: 'ok',
  };
}

function refusal(why: Problem): Answer {
  if (why.code === 'not-in-room')
    return problem({ ...why, message: 'this address belongs to no room; add a new hook' });
  return problem(why === BAD_TOKEN ? NO_HOOK : why);
}
