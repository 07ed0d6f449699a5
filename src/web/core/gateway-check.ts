/** Fetches the web app's version from the gateway, to detect an update, and networks that pass HTTP but block WebSockets. */

import { backoff } from '../../lib/backoff';

/** Max random delay before the version check. It spreads the load when all browsers reconnect at once after an update. */
const SPREAD_MS = 3000;
const PROBE_TIMEOUT_MS = 10_000;
/** An unanswered version check is repeated with exponential backoff, within these bounds. */
const MIN_RETRY_MS = 5000;
const MAX_RETRY_MS = 300_000;
/** WebSockets count as blocked after this many failures in a row while HTTP works. One failure may just be a gateway starting up. */
const FAILURES = 2;

/** A page is not reloaded until its user has stopped typing for this long. */
const TYPING_PAUSE_MS = 2000;

export const NO_WEBSOCKETS =
  'Cannot connect: your network or a proxy blocks WebSockets. Try another network, or ask your administrator to allow them.';

export class GatewayCheck {
  isOutdated = false;
  /** Saves what the user has entered. @returns false if a reload would lose something */
  saveForReload = () => true;
  private failures = 0;
  private isTyping = false;
  private probeTimer: ReturnType<typeof setTimeout> | undefined;

  constructor(private readonly onChange: () => void) {
    addEventListener('visibilitychange', () => document.hidden || this.probe());
    addEventListener('input', () => (this.isTyping = true), { capture: true });
    navigator.serviceWorker?.addEventListener('message', ({ data }) => data === 'outdated' && this.reload());
  }

  /** Reloads an outdated page that came from the cache. It waits until the user is idle and nothing would be lost. */
  private reload(): void {
    const isBusy = this.isTyping || document.querySelector('dialog, .search, input:focus');
    this.isTyping = false;
    if (!isBusy && this.saveForReload()) location.reload();
    else setTimeout(() => this.reload(), TYPING_PAUSE_MS);
  }

  get isBlocked(): boolean {
    return this.failures >= FAILURES;
  }

  onOpened(): void {
    this.failures = 0;
    this.onChange();
    this.probeUntilAnswered(SPREAD_MS * Math.random());
  }

  private probeUntilAnswered(delayMs: number): void {
    const retryMs = Math.max(backoff(delayMs, MAX_RETRY_MS), MIN_RETRY_MS);
    clearTimeout(this.probeTimer);
    const timer = setTimeout(async () => {
      if (!(await this.probe()) && this.probeTimer === timer) this.probeUntilAnswered(retryMs);
    }, delayMs);
    this.probeTimer = timer;
  }

  /** Call this when a WebSocket failed before it opened. `isOpen` says whether a socket to another gateway is open. */
  async onFailed(isOpen: () => boolean): Promise<void> {
    this.failures = (await this.probe()) && !isOpen() ? this.failures + 1 : 0;
    this.onChange();
  }

  /** Fetches the version and updates `isOutdated`. @returns whether the gateway responded */
  private async probe(): Promise<boolean> {
    // Bypass the cache, because Chromium delays a cacheable request by 20 s while an earlier one for its URL is
    // pending.
    const version = await fetch('version', { cache: 'no-store', signal: AbortSignal.timeout(PROBE_TIMEOUT_MS) })
      .then((answer) => answer.text())
      .catch(() => '');
    // Accept only a well-formed version: a proxy or a captive portal may respond in the gateway's place.
    if (!/^[\w-]{43}$/.test(version)) return false;
    this.isOutdated = version !== document.documentElement.dataset.version;
    this.onChange();
    return true;
  }
}
