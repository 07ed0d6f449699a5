/**
 * `synod acknowledge` acknowledges and prints the open disk events: data losses, reverted disks and repairs. A loss or
 * revert stays in `synod status` until an admin has acknowledged it.
 */

import { DISK_EVENT_PREFIX, formatDiskEvent, shownDiskEvents } from '../../chat/values/disk-events';
import type { ClusterConfig } from '../../config/schema';
import { EXIT, ExitError } from '../../lib/exit';
import { asAdmin } from '../chat/admin-session';
import { targetOf } from '../chat/target';
import type { SessionFlags } from '../chat/user-session';
import { print, tell, transportOf } from '../common/context';
import { statusKeys } from '../common/security';
import { fetchFullReport } from './status';

const NOT_AN_ADMIN = 'only admins may acknowledge disk events; ask an admin, or run this on the host of a server';

export function acknowledge(flags: SessionFlags): Promise<void> {
  return asAdmin(flags, 'command', async ({ session, done, query }) => {
    const { rows } = await query('health').catch((error) => {
      throw error.cause?.code === 'not-found' ? new ExitError(EXIT.failure, NOT_AN_ADMIN) : error;
    });
    const diskEvents = shownDiskEvents(rows);
    if (diskEvents.length === 0) tell('there is no disk event to acknowledge');
    for (const shown of diskEvents) {
      await done(session.post({ type: 'acknowledge-incident', shown }));
      print(`acknowledged: ${shown.slice(DISK_EVENT_PREFIX.length)}`);
    }
    const { hostConfig } = targetOf(flags);
    if (hostConfig) await checkNothingIsLeft(hostConfig, diskEvents);
    else
      tell('a server that is catching up may have a disk event that is not listed yet; run synod status on its host');
  });
}

/**
 * Fails if a server still reports a loss or revert. A server reports a disk event before it is in the log, but only an
 * event in the log can be acknowledged.
 * @throws ExitError
 */
async function checkNothingIsLeft(config: ClusterConfig, acknowledged: readonly string[]): Promise<void> {
  const keys = statusKeys(config);
  const transport = transportOf(config, keys.security);
  const { incidents = [] } = await fetchFullReport(config, transport, keys).finally(() => transport.close());
  const left = incidents.find((one) => one.kind !== 'repair' && !acknowledged.includes(formatDiskEvent(one)));
  if (left)
    throw new ExitError(EXIT.failure, `not acknowledged: ${left.text}; try again once that server has caught up`);
}
