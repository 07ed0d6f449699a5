/** Creates the channel of a configured pager service, for a gateway or the doctor. */
import { PAGER_SERVICES } from '../../chat/values/pager-services';
import { readPagerSecret } from '../../config/keys/channel-secrets';
import type { ClusterConfig, PagerConfig } from '../../config/schema';
import type { Channel } from '../../gateway/channels/channel';
import { loadPager } from '../../gateway/channels/load-pager';
import { thisMachine } from '../../lib/machine';

export function pagerOf(config: ClusterConfig, { service, url }: PagerConfig): Promise<Channel> {
  const readSecret = () => readPagerSecret(config, service);
  return loadPager(service, {
    url,
    maxConnections: PAGER_SERVICES[service].maxInFlight,
    readSecret,
    machine: thisMachine,
  });
}
