/** `synod acknowledge`: takes the disks' incidents off the status, and says which. */

import { INCIDENT_PREFIX } from '../../chat/values/incidents';
import { asAdmin } from '../chat/admin-session';
import type { SessionFlags } from '../chat/user-session';
import { print, tell } from '../common/context';

export function acknowledge(flags: SessionFlags): Promise<void> {
  return asAdmin(flags, 'command', async ({ session, done, inTime, query }) => {
    const { rows } = await query('health');
    const incidents = rows.flatMap(({ alerts }) => alerts).filter((text) => text.startsWith(INCIDENT_PREFIX));
    // `synod status` shows an incident before the log has it, but only a logged one can be acknowledged.
    if (incidents.length === 0)
      return tell('no incident is open in the log; if the status shows one, try again once its server has caught up');
    for (const shown of incidents) {
      const outcome = session.post({ type: 'acknowledge-incident', shown });
      const event = await inTime(outcome);
      // Servers of 0.5.0 can only acknowledge all incidents at once.
      const isTooNew = event.type === 'error' && event.code === 'upgrading';
      await done(isTooNew ? session.post({ type: 'acknowledge-incidents' }) : outcome);
      print(`acknowledged: ${shown.slice(INCIDENT_PREFIX.length)}`);
    }
  });
}
