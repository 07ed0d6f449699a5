/** Asks the services whether their pages were acknowledged in their own apps. Polling, unlike a callback, works in an intranet. */

import type { PageReference } from '../../chat/values/outbox';
import { type Machine, Timer } from '../../lib/machine';
import type { OpenReceipt } from '../../protocol/wire/outbox';
import { RECEIPT_POLL_MS } from '../channels/channel';

export class ReceiptPoller {
  private receipts: readonly OpenReceipt[] = [];
  /** The receipts whose acknowledgement the servers have answered. They may list one until its page is withdrawn. */
  private answered = new Set<string>();
  private isPolling = false;
  private readonly timer: Timer;

  /** @param acknowledge resolves to whether the servers have answered, even if with a refusal */
  constructor(
    machine: Pick<Machine, 'clock' | 'timers'>,
    private readonly isAcknowledged: (open: OpenReceipt) => Promise<boolean>,
    private readonly acknowledge: (page: PageReference) => Promise<boolean>,
  ) {
    this.timer = new Timer(machine, () => void this.poll());
  }

  /** Replaces the list of the receipts to ask about. An empty list ends the polling. */
  update(receipts: readonly OpenReceipt[]): void {
    this.answered = new Set(receipts.map(({ receipt }) => receipt).filter((one) => this.answered.has(one)));
    this.receipts = receipts;
    if (receipts.length === 0) this.timer.clear();
    else if (!this.isPolling) this.timer.within(RECEIPT_POLL_MS);
  }

  private async poll(): Promise<void> {
    this.isPolling = true;
    for (const open of this.receipts) {
      const { receipt, method, room, index, revision } = open;
      if (this.answered.has(receipt) || !(await this.isAcknowledged(open))) continue;
      if (await this.acknowledge({ method, room, index, revision })) this.answered.add(receipt);
    }
    this.isPolling = false;
    this.update(this.receipts);
  }
}
