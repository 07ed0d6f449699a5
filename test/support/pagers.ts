/** A pager's channel on a clock that the test moves, and notifications for it. */
import { PAGER_SERVICES, type PagerService } from '../../src/chat/values/pager-services';
import type { Notification, PageContent } from '../../src/gateway/channels/channel';
import { loadPager } from '../../src/gateway/channels/load-pager';
import { systemClock, systemTimers } from '../../src/lib/machine';

export const PAGE: PageContent = {
  title: 'DiskFull on db1',
  text: 'The disk is 98% full.\nYou are on call.',
  links: [{ title: 'Runbook', url: 'https://wiki.example.org/disk' }],
  url: 'https://chat.example.org/#ops/12',
  acknowledgeUrl: 'https://chat.example.org/ack/SECRET',
};

export function pageTo(address: string, more: Partial<Notification> = {}): Notification {
  const unused = { channel: 'ntfy', id: 1, person: 1, messages: [], sent: [], ended: [] } as const;
  return {
    ...unused,
    kind: 'page',
    nick: 'bob',
    address,
    pageId: 'p1',
    stepId: `${more.pageId ?? 'p1'}-0`,
    page: PAGE,
    ...more,
  };
}

export function dismissalTo(address: string, more: Partial<Notification> = {}): Notification {
  return pageTo(address, { kind: 'dismissal', stepId: 'p1-0-over', page: undefined, ...more });
}

export class TestTime {
  nowMs = 0;
  private readonly deadlines = new Map<() => void, number>();
  readonly machine = {
    clock: { monotonicMs: () => this.nowMs, wallMs: () => systemClock.wallMs() + this.nowMs },
    timers: {
      ...systemTimers,
      after: (ms: number, callback: () => void) => {
        this.deadlines.set(callback, this.nowMs + ms);
        return () => void this.deadlines.delete(callback);
      },
    },
  };

  pass(ms: number): void {
    this.nowMs += ms;
    for (const [callback, dueMs] of this.deadlines)
      if (dueMs <= this.nowMs && this.deadlines.delete(callback)) callback();
  }
}

export async function openPager(service: PagerService, url: string, readSecret: () => string, time = new TestTime()) {
  const { maxInFlight: maxConnections } = PAGER_SERVICES[service];
  const channel = await loadPager(service, { url, maxConnections, readSecret, machine: time.machine });
  const send = (notification: Notification, signal: AbortSignal = new AbortController().signal) =>
    channel.send(notification, signal);
  return { ...channel, send, time };
}
