/** In the worker: one HTTP request, from its line until its work is done. That may be long after its answer. */
import type { Logger } from '../../../lib/log';
import type { Cancel, Timers } from '../../../lib/machine';
import type { Handler } from '../../connections';
import type { Output } from '../../output';
import { type Answer, type Problem, problem, type RequestHead } from './answers';

/** How long a request is held while there is no majority. Proxies and senders give up at 30 s. */
export const HOLD_MS = 25_000;

export const UNAVAILABLE: Problem = {
  code: 'unavailable',
  message: `too few servers have answered within ${HOLD_MS / 1000} s; nothing was done, so try again`,
};

export interface Request extends RequestHead {
  readonly body: Buffer;
}

/** Gives the answer, unless it has given it already or has begun a stream. */
export type Serve = (request: Request, exchange: Exchange) => Promise<Answer | undefined>;

export class Exchange implements Handler {
  readonly isAdmitted = true;
  readonly restMs = 3_600_000;
  isGone = false;
  /** Whether the sender has hung up, or has an answer. */
  hasLeft = false;
  /** What the sender is told if the work takes too long. */
  lateProblem = UNAVAILABLE;
  private isStream = false;
  private stopHolding: Cancel = () => {};
  private readonly onLeft: (() => void)[] = [];

  constructor(
    readonly address: string,
    readonly output: Output,
    private readonly gateway: { readonly serve: Serve; readonly timers: Timers; readonly log: Logger },
  ) {}

  onLine(line: string): void {
    const { serve, timers, log } = this.gateway;
    const end = line.indexOf('\n');
    const request: Request = Object.assign(JSON.parse(line.slice(0, end)), {
      body: Buffer.from(line.slice(end + 1), 'latin1'),
    });
    this.stopHolding = timers.after(HOLD_MS, () => this.answer(problem(this.lateProblem)));
    serve(request, this).then(
      (answer) => this.end(answer),
      (error: Error) => {
        log.error(`a request failed: ${error.stack}`);
        this.end(problem({ code: 'gateway-fault', message: 'this gateway has a fault; its log says more' }));
      },
    );
  }

  /** Acts when the sender has hung up, or was told that it takes too long; never, if the work is done before. */
  whenLeft(act: () => void): void {
    if (this.hasLeft) act();
    else this.onLeft.push(act);
  }

  /** Begins an answer that goes on in `output`. */
  stream(headers: Answer['headers']): void {
    this.stopHolding();
    this.isStream = true;
    this.output.send(JSON.stringify({ status: 200, headers }));
    this.output.onLineDone();
  }

  onClose(): void {
    this.stopHolding();
    this.hasLeft = true;
    this.output.close();
    for (const act of this.onLeft.splice(0)) act();
  }

  tick(): void {}

  async shutdown(): Promise<void> {
    this.end(problem(this.lateProblem));
  }

  private answer(answer: Answer): void {
    if (!this.isStream) this.output.send(JSON.stringify(answer));
    this.onClose();
  }

  private end(answer: Answer | undefined): void {
    this.isGone = true;
    this.onLeft.length = 0;
    if (answer) this.answer(answer);
    else this.onClose();
  }
}
