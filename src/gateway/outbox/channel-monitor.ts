/** Keeps track of whether this gateway can use one channel's service, from periodic checks and from its attempts. */

import { MINUTE_MS } from '../../chat/values/limits';
import { CHANNELS, type ChannelName } from '../../chat/values/outbox';
import type { Logger } from '../../lib/log';
import { type Machine, Timer } from '../../lib/machine';
import type { ChannelStatus } from '../../protocol/wire/outbox';
import type { Channel, Outcome } from '../channels/channel';

const CHECK_MS = { working: 5 * MINUTE_MS, failing: MINUTE_MS };

export class ChannelMonitor {
  /** Why this gateway cannot use the service; '' if it can. */
  problem = '';
  private isClosed = false;
  private readonly timer: Timer;

  /** @param onChange called when `problem` has changed */
  constructor(
    private readonly name: ChannelName,
    readonly channel: Channel,
    private readonly options: { readonly machine: Pick<Machine, 'clock' | 'timers'>; readonly log: Logger },
    private readonly onChange: () => void,
  ) {
    this.timer = new Timer(options.machine, async () => this.setProblem((await channel.check?.()) ?? ''));
    if (channel.check) this.timer.within(0);
  }

  close(): void {
    this.isClosed = true;
    this.timer.clear();
  }

  onOutcome({ result, detail }: Outcome): void {
    if (result !== 'skipped') this.setProblem(result === 'unavailable' ? detail : '');
  }

  /**
   * Whether this gateway should offer to send the channel: because nobody does, because its own problem as the sender has
   * changed, or to take over from a gateway that cannot use the service.
   */
  shouldOffer({ sender, problem: reported }: ChannelStatus): boolean {
    return sender === 'nobody' || (this.problem !== reported && (sender === 'you' || this.problem === ''));
  }

  private setProblem(problem: string): void {
    const { log } = this.options;
    const { noun } = CHANNELS[this.name];
    if (this.isClosed) return;
    if (problem !== '' || this.channel.check) this.timer.within(CHECK_MS[problem ? 'failing' : 'working']);
    if (problem === this.problem) return;
    if (problem === '') log.info(`the problem has cleared, so the next ${noun} can be tried`);
    else if (this.problem === '') log.warn(`no ${noun} is sent: ${problem}`);
    this.problem = problem;
    this.onChange();
  }
}
