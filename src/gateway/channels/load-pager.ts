/**
 * Loads the channel of a pager service. The folder `pagers` has one file for each row of `PAGER_SERVICES`, with the row's name. It exports
 * `createChannel`, whose methods may throw an error with a message for users if the service cannot be used.
 */
import { MAX_PROBLEM_UNITS } from '../../chat/values/mail';
import { PAGER_SERVICES, type PagerService } from '../../chat/values/pager-services';
import { clipped } from '../../chat/values/text';
import type { Channel } from './channel';
import type { PagerOptions } from './pager-client';

interface PagerModule {
  createChannel(options: PagerOptions): Channel;
}

/** @returns a channel whose methods never reject */
export async function loadPager(service: PagerService, options: PagerOptions): Promise<Channel> {
  // The file extension lets the bundler find all files that this import can name.
  const { createChannel }: PagerModule = await import(`./pagers/${service}.ts`);
  const { send, check, checkNewAddress, isAcknowledged, isLowOnQuota } = createChannel(options);
  const problemOf = (error: Error) => clipped(error.message, MAX_PROBLEM_UNITS);
  // A URL's path and query may be secret. Without its path a URL would name the wrong server, so then none is shown.
  const { origin, pathname } = new URL(options.url);
  return {
    ...(PAGER_SERVICES[service].subscribeUrl && pathname === '/' && { serverUrl: origin }),
    send: (notification, signal) =>
      send(notification, signal).catch((error) => ({ result: 'unavailable', detail: problemOf(error) })),
    ...(isLowOnQuota && { isLowOnQuota }),
    ...(check && { check: () => check().catch(problemOf) }),
    ...(checkNewAddress && { checkNewAddress: () => checkNewAddress().catch(problemOf) }),
    ...(isAcknowledged && { isAcknowledged: (receipt: string) => isAcknowledged(receipt).catch(() => false) }),
  };
}
