/** Monitors the expiry of the TLS certificates that a gateway's clients see: the gateway's own, and its reverse proxy's. */
import { X509Certificate } from 'node:crypto';
import type { Logger } from '../lib/log';
import { Alarm, type Machine } from '../lib/machine';
import type { GatewayFigures } from './metrics';
import { formatValidity, isExpiring, type Validity, validityOf } from './validity';
import { probeWebApp } from './web-probe';

const POLL_MS = 3_600_000;
/** The retry delay if the proxy presented no certificate. The proxy may still be starting, or waiting for its certificate. */
const RETRY_MS = 60_000;
const REPEAT_MS = 86_400_000;

interface Known extends Validity {
  readonly name: string;
  warnedMs?: number;
}

export class Certificates {
  private readonly known = new Map<'gateway' | 'proxy', Known>();
  private readonly alarm: Alarm;
  private url: string | undefined;

  constructor(
    private readonly machine: Machine,
    private readonly log: Logger,
  ) {
    this.alarm = new Alarm(machine, () => void this.poll());
  }

  onOwn(file: string, pem: Buffer): void {
    this.learn('gateway', file, validityOf(new X509Certificate(pem)));
    this.warn();
  }

  /** Starts to check the reverse proxy's certificate periodically. @param url the web app's public URL; ignored unless HTTPS */
  watchProxy(url: string): void {
    this.url = url.startsWith('https:') ? url : undefined;
    void this.poll();
  }

  figures(): GatewayFigures['certificates'] {
    const nowMs = this.machine.clock.wallMs();
    return Array.from(this.known, ([of, known]) => ({
      of,
      untilMs: known.untilMs,
      isExpiring: isExpiring(known, nowMs),
    }));
  }

  private async poll(): Promise<void> {
    const { url } = this;
    const seen = url === undefined ? undefined : (await probeWebApp(url)).certificate;
    if (url && seen) this.learn('proxy', url, seen);
    else if (url) this.alarm.within(RETRY_MS);
    this.warn();
  }

  private learn(of: 'gateway' | 'proxy', name: string, validity: Validity): void {
    if (this.known.get(of)?.untilMs !== validity.untilMs) this.known.set(of, { name, ...validity });
  }

  private warn(): void {
    const nowMs = this.machine.clock.wallMs();
    for (const known of this.known.values()) {
      if (!isExpiring(known, nowMs) || nowMs - (known.warnedMs ?? 0) < REPEAT_MS) continue;
      known.warnedMs = nowMs;
      this.log.warn(`the certificate of ${known.name} ${formatValidity(known, nowMs)}; renew it`);
    }
    this.alarm.within(POLL_MS);
  }
}
