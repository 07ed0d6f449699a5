/** Fetches the web app's version from the gateway, to detect an update, and networks that pass HTTP but block WebSockets. */
import type { Banner } from './chat';

/** The maximum random delay before the version check, because all browsers reconnect at once after an update. Milliseconds. */
const SPREAD_MS = 3000;
/** WebSockets count as blocked after this many failures in a row while HTTP works. One failure may just be a gateway starting up. */
const FAILURES = 2;

const NEW_VERSION: Banner = {
  text: 'A new version of Synod is available.',
  action: { label: 'Reload', act: () => location.reload() },
};
const NO_WEBSOCKETS: Banner = {
  text: 'Cannot connect: your network or a proxy blocks WebSockets. Try another network, or ask your administrator to allow them.',
};

export class GatewayCheck {
  private failures = 0;
  private isOutdated = false;

  constructor(private readonly onBanner: (banner: Banner | undefined) => void) {
    addEventListener('visibilitychange', () => document.hidden || this.probe());
  }

  onOpened(): void {
    this.failures = 0;
    this.tell();
    setTimeout(() => this.probe(), SPREAD_MS * Math.random());
  }

  /** Call when a WebSocket failed before it opened. */
  async onFailed(): Promise<void> {
    this.failures = (await this.probe()) ? this.failures + 1 : 0;
    this.tell();
  }

  /** Fetches the version and updates the banner. @returns whether the gateway responded */
  private async probe(): Promise<boolean> {
    const version = await fetch('version')
      .then((answer) => answer.text())
      .catch(() => '');
    // Accept only a well-formed version: a proxy or a captive portal may respond in the gateway's place.
    if (!/^[\w-]{43}$/.test(version)) return false;
    this.isOutdated = version !== document.documentElement.dataset.version;
    this.tell();
    return true;
  }

  private tell(): void {
    this.onBanner(this.failures >= FAILURES ? NO_WEBSOCKETS : this.isOutdated ? NEW_VERSION : undefined);
  }
}
