/** Connects the demo to its chat window: keys stop and start processes, and the cluster pane shows hints and counts of lost messages. */

import type { OutageEvent } from '../../client/session/events';
import type { DemoPanel, WindowState } from '../../terminal/state/state';
import { unconfirmedIn } from '../../terminal/view/status';
import type { Demo } from '../../terminal/window';
import { currentEscalation } from '../../ui/escalations';
import { nextHint } from './hints';
import type { Phone } from './phone';
import type { DemoProcesses } from './processes';
import { summaryOf } from './summary';
import { Tally } from './tally';

export class DemoControls implements Demo {
  readonly outages: OutageEvent[] = [];
  private readonly tally = new Tally();
  /** Resolves with the user's nick once they are in a room. */
  private readonly joined = Promise.withResolvers<string>();
  /** The error that has stopped the bots; '' while they are running. */
  private problem = '';
  /**
   * Runs the user's key actions one at a time, so that no server can be killed between the safety check for deleting a server's data and
   * the deletion itself.
   */
  private actions: Promise<unknown>;
  private state: WindowState | undefined;
  private isReady = false;
  private step = 0;
  private showsHints = true;
  private selected: string;
  /** The process that the latest hint selected in the cluster pane. The selection is moved only when a hint names a different process. */
  private suggested = '';
  private readonly keys: Readonly<Record<string, () => unknown>> = {
    f5: () => this.processes.kill(this.selected),
    f6: () => this.processes.freeze(this.selected),
    f7: () => this.processes.wipe(this.selected),
    f8: () => this.processes.start(this.selected),
    f9: () => {
      this.selected = this.names[(this.names.indexOf(this.selected) + 1) % this.names.length] as string;
    },
    f12: () => {
      this.showsHints = !this.showsHints;
    },
  };

  /**
   * @param setUp connects the bots, and returns a function that starts them. It needs a working cluster, so key actions
   * wait for it.
   */
  constructor(
    private readonly processes: DemoProcesses,
    private readonly names: readonly string[],
    private readonly phone: Pick<Phone, 'page'>,
    setUp: (user: string) => Promise<(tally: Tally) => Promise<unknown>>,
  ) {
    const onError = ({ message }: Error) => {
      this.problem = message;
    };
    this.actions = this.joined.promise
      .then(setUp)
      .then((talk) => void talk(this.tally).catch(onError), onError)
      .then(() => {
        this.isReady = true;
      });
    this.selected = names[0] as string;
  }

  onKey(chord: string): Promise<unknown> | undefined {
    const action = this.keys[chord];
    if (!action) return undefined;
    const done = this.actions.then(action).then(() => this.advance());
    this.actions = done.catch(() => {});
    return done;
  }

  panelFor(state: WindowState): DemoPanel {
    this.state = state;
    if (state.chat.current.wasEntered) this.joined.resolve(state.chat.nick);
    const hint = this.advance();
    const counter = `Bots: ${this.tally}${this.problem && `; stopped: ${this.problem}`}`;
    return { hint, counter, selected: this.selected, faults: new Map(this.processes.faults) };
  }

  get summary(): readonly string[] {
    return summaryOf([...this.processes.actions], this.outages, this.tally);
  }

  /** Advances to the hint that applies now, and selects the process that it refers to. @returns the hint's text */
  private advance(): string {
    if (!this.isReady) return 'Starting three servers, two balancers and three bots.';
    const report = this.state?.cluster?.reports.at(-1);
    if (!this.state || !report || !this.showsHints) return '';
    const isWaiting = unconfirmedIn(this.state.chat) > 0;
    const isPaged = currentEscalation(this.state.chat)?.message?.alert !== undefined;
    const situation = {
      report,
      faults: this.processes.faults,
      isWaiting,
      isPaged,
      page: this.phone.page,
      summary: this.summary,
    };
    const { step, hint } = nextHint(this.step, situation);
    const [text, target] = hint;
    if (target && (target !== this.suggested || step !== this.step)) this.selected = this.suggested = target;
    this.step = step;
    return target && target !== this.selected
      ? `The keys act on ${this.selected}. For the next hint, select ${target} with F9.`
      : text;
  }
}
