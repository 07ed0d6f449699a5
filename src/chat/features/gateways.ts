/** The shutdown of a gateway. */

import { feature, gatewayCommand, type Result } from '../feature';
import { SessionId } from '../ids';
import { forget, MAX_FORGOTTEN } from '../people/temporary-accounts';
import { refuse } from '../refusals';
import { hostedBy } from '../sessions/sessions';

/** Each departure copies the member lists of its rooms. This bounds the copied entries in one command. */
const MAX_COPIED_MEMBERS = 2_000_000;

/**
 * Forgets a gateway's anonymous users, which frees their nicks, and then ends its own session. Everybody else stays online, because
 * they are expected back. If the work exceeds one round, the gateway must repeat the command.
 */
const stopGateway = gatewayCommand('stop-gateway', { gateway: SessionId }, (application, { gateway }): Result => {
  const { state, work } = application;
  if (state.sessions.get(gateway)?.device !== state.access.gatewayKey) return undefined;
  let [forgotten, copied] = [0, 0];
  for (const session of hostedBy(state.sessions, gateway)) {
    const person = state.people.get(session.person);
    if (person?.role !== 'anonymous') continue;
    if (work.isSpent || forgotten >= MAX_FORGOTTEN || copied > MAX_COPIED_MEMBERS) return refuse('users-remain');
    forgotten += 1;
    for (const room of person.rooms.keys()) copied += state.roomsByKey.get(room)?.members.length ?? 0;
    forget(application, state.editPerson(person.key), 'their gateway is restarting');
  }
  application.end(state.edit(gateway));
});

export const gateways = feature({ commands: [stopGateway] });
