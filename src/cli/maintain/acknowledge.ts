/** `synod acknowledge`: takes the disks' incidents off the status, and says which. */

import { formatIncident, INCIDENT_PREFIX } from '../../chat/values/incidents';
import type { ClusterConfig } from '../../config/schema';
import { EXIT, ExitError } from '../../lib/exit';
import { asAdmin } from '../chat/admin-session';
import { targetOf } from '../chat/target';
import type { SessionFlags } from '../chat/user-session';
import { print, tell, transportOf } from '../common/context';
import { statusKeys } from '../common/security';
import { fetchFullReport } from './status';

const NOT_AN_ADMIN = 'only admins may acknowledge incidents; ask one, or run this on the host of a server';

export function acknowledge(flags: SessionFlags): Promise<void> {
  return asAdmin(flags, 'command', async ({ session, done, inTime, query }) => {
    const { rows } = await query('health').catch((error) => {
      throw error.cause?.code === 'not-found' ? new ExitError(EXIT.failure, NOT_AN_ADMIN) : error;
    });
    const incidents = rows.flatMap(({ alerts }) => alerts).filter((text) => text.startsWith(INCIDENT_PREFIX));
    if (incidents.length === 0) tell('no incident is open in the log');
    for (const shown of incidents) {
      const outcome = session.post({ type: 'acknowledge-incident', shown });
      const event = await inTime(outcome);
      // Servers of 0.5.0 can only acknowledge all incidents at once.
      const isTooNew = event.type === 'error' && event.code === 'upgrading';
      await done(isTooNew ? session.post({ type: 'acknowledge-incidents' }) : outcome);
      print(`acknowledged: ${shown.slice(INCIDENT_PREFIX.length)}`);
    }
    const { hostConfig } = targetOf(flags);
    if (hostConfig) await checkNothingIsLeft(hostConfig, incidents);
    else tell('a server that is catching up may have another incident; run synod status on the host of a server');
  });
}

/** A server shows an incident before the log has it, but only a logged one can be acknowledged. @throws ExitError */
async function checkNothingIsLeft(config: ClusterConfig, acknowledged: readonly string[]): Promise<void> {
  const keys = statusKeys(config);
  const transport = transportOf(config, keys.security);
  const { incidents = [] } = await fetchFullReport(config, transport, keys).finally(() => transport.close());
  const left = incidents.find((one) => one.kind !== 'repair' && !acknowledged.includes(formatIncident(one)));
  if (left) throw new ExitError(EXIT.failure, `still open: ${left.text}; try again once its server has caught up`);
}
