/** Asks the gateway for the version of its page. That shows whether there is a new one, and whether plain HTTP gets through where WebSockets do not. */
import type { Banner } from './chat';

/** After an update all pages connect at once, so each waits for a part of this time. Milliseconds. */
const SPREAD_MS = 3000;
/** So many WebSockets have to fail in a row while the gateway answers. One may have met a gateway that was just starting. */
const FAILURES = 2;

const NEW_VERSION: Banner = {
  text: 'There is a new version of this page.',
  action: { label: 'Reload', act: () => location.reload() },
};
const NO_WEBSOCKETS: Banner = {
  text: 'The chat is there, but WebSockets do not get through to it. Try another network, or ask whoever runs the proxy to pass them on.',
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

  /** A WebSocket did not even open. */
  async onFailed(): Promise<void> {
    this.failures = (await this.probe()) ? this.failures + 1 : 0;
    this.tell();
  }

  /** @returns whether the gateway has answered */
  private async probe(): Promise<boolean> {
    const version = await fetch('version')
      .then((answer) => answer.text())
      .catch(() => '');
    // A proxy or the network of a hotel may answer in its place.
    if (!/^[\w-]{43}$/.test(version)) return false;
    this.isOutdated = version !== document.documentElement.dataset.version;
    this.tell();
    return true;
  }

  private tell(): void {
    this.onBanner(this.failures >= FAILURES ? NO_WEBSOCKETS : this.isOutdated ? NEW_VERSION : undefined);
  }
}
