/** Routes a server's outgoing frames to the right balancers, and collects them so that each balancer gets one batch. */
import { pushTo } from '../../lib/multimap';
import type { Dealer } from '../../protocol/transport/transport';
import { bundled, type Message } from '../../protocol/wire/bundles';
import { type Addressee, encodeServer, NO_PAYLOAD, type ServerFrame } from '../../protocol/wire/frames';
import { balancerOf, onWire } from '../state/assigned';

export class BalancerOutbox {
  /** The unsent messages, by the index of their balancer. */
  private readonly queued = new Map<number, Message[]>();

  constructor(private readonly balancers: readonly Dealer[]) {}

  toClients(all: readonly Addressee[], payload: Uint8Array): void {
    for (const at of this.balancers.keys()) {
      const to = this.balancers.length === 1 ? all : addresseesAt(at, all);
      if (to.length > 0) pushTo(this.queued, at, [encodeServer({ type: 'data', to }), payload]);
    }
  }

  toBalancer(frame: ServerFrame, named: number | undefined): void {
    const isOfClient = 'assignment' in frame;
    const only = isOfClient ? balancerOf(frame.assignment) : named;
    const route = encodeServer(isOfClient ? { ...frame, assignment: onWire(frame.assignment) } : frame);
    for (const at of this.balancers.keys()) {
      if (only === undefined || only === at) pushTo(this.queued, at, [route, NO_PAYLOAD]);
    }
  }

  flush(): void {
    if (this.queued.size === 0) return;
    for (const [at, messages] of this.queued) for (const frames of bundled(messages)) this.balancers[at]?.send(frames);
    this.queued.clear();
  }
}

function addresseesAt(balancer: number, all: readonly Addressee[]): readonly Addressee[] {
  return all
    .filter(({ assignment }) => balancerOf(assignment) === balancer)
    .map(({ assignment, number }) => ({ assignment: onWire(assignment), number }));
}
