/** Sends the requests to `watchdog.url`, with the deadline and the bounds of those to a pager service. */

import { isSuccess, PagerClient, type PagerOptions } from './pager-client';

export class WatchdogClient extends PagerClient {
  constructor(url: string, machine: PagerOptions['machine']) {
    super({ url, maxConnections: 1, readSecret: () => '', machine });
  }

  /** @throws like `request`, and if the watchdog refuses the request */
  async ping(): Promise<void> {
    // POST comes first, because Healthchecks can be set to ignore a GET, and still answers 200. Uptime Kuma 1 takes only GET.
    const posted = await this.request({ method: 'POST' });
    const answer = posted.status === 404 || posted.status === 405 ? await this.request({ method: 'GET' }) : posted;
    if (!isSuccess(answer)) throw new Error(this.describe(posted));
  }
}
