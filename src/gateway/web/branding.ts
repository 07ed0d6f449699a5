/** Caches the chat's name and icon. Anybody can request them, and the web app must load even while the cluster is down. */
import { MAX_PICTURE_BYTES, NO_BRANDING } from '../../chat/features/files/pictures';
import type { Client } from '../../client/session/client';
import { type Machine, settledWithin } from '../../lib/machine';

/** A request waits for a running refresh of the cache until the refresh is this old. After that it gets the previous name and icon. */
const WAIT_MS = 300;
/** The minimum interval between refreshes. */
const FRESH_MS = 1000;

export class BrandingCache {
  private known = { ...NO_BRANDING, picture: Buffer.alloc(0) };
  private refreshed: Promise<unknown> | undefined;
  private freshUntilMs = 0;

  constructor(
    private readonly client: () => Client,
    private readonly machine: Machine,
  ) {}

  /**
   * Returns the chat's name and icon.
   * @param icon the ID of the icon that the browser expects, which may be newer than the cache
   */
  async get(icon = this.known.icon) {
    const { clock } = this.machine;
    if (!this.refreshed && (clock.monotonicMs() >= this.freshUntilMs || icon !== this.known.icon)) {
      const onDone = () => {
        this.refreshed = undefined;
        this.freshUntilMs = clock.monotonicMs() + FRESH_MS;
      };
      this.refreshed = settledWithin(WAIT_MS, this.refresh().then(onDone, onDone), this.machine);
    }
    await this.refreshed;
    return this.known;
  }

  private async refresh(): Promise<void> {
    const { transfers } = this.client();
    const answer = await transfers.sendQuery<'answer'>({ type: 'query', what: 'branding', args: {} });
    const { name, icon } = (answer.what === 'branding' && answer.rows[0]) || NO_BRANDING;
    const isNew = icon !== '' && icon !== this.known.icon;
    const parts: Uint8Array[] = [];
    if (isNew) for await (const part of transfers.download(icon, 0, MAX_PICTURE_BYTES)) parts.push(part);
    this.known = { name, icon, picture: isNew ? Buffer.concat(parts) : this.known.picture };
  }
}
