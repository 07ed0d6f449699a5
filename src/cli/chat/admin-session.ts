/** Opens the session for a command that manages accounts. On a server's host, it also works for an operator without an account. */

import { existsSync } from 'node:fs';
import type { Command } from '../../chat/api/commands';
import { HOST_ADMIN_NICK } from '../../chat/values/names';
import { newCode } from '../../client/session/invitations';
import { identityFile } from '../../config/keys/identity';
import { identityOfToken } from '../../config/keys/token';
import type { ClusterConfig } from '../../config/schema';
import { EXIT, ExitError } from '../../lib/exit';
import { thisMachine } from '../../lib/machine';
import { tell } from '../common/context';
import { rescue } from '../common/rescue';
import { type Target, targetOf } from './target';
import { type SessionFlags, type UserSession, withUserSession } from './user-session';

/** A list cursor that sorts after every nick. Only admins may list accounts, so listing from here tests that role cheaply. */
const AFTER_ALL_NICKS = '\uffff';

type Work = (user: UserSession) => Promise<void>;

export function asAdmin(flags: SessionFlags, visit: 'reading' | 'command', work: Work): Promise<void> {
  return withRole(() => false, targetOf(flags), flags, visit, work);
}

/** Sends one command as an admin, and waits until it is confirmed. */
export function postAsAdmin(flags: SessionFlags, command: Command): Promise<void> {
  return asAdmin(flags, 'command', async ({ session, done }) => void (await done(session.post(command))));
}

export function asMember(target: Target, flags: SessionFlags, visit: 'reading' | 'command', work: Work): Promise<void> {
  return withRole(() => true, target, flags, visit, work);
}

/**
 * Runs `work` in the user's own session if their account has the required role. Otherwise falls back to an admin session
 * authorized by a server key, if this host has one and --identity is not given.
 * @param isForMember whether this user may do the work without being an admin
 * @throws ConfigError, ExitError
 */
export async function withRole(
  isForMember: (user: UserSession) => boolean | Promise<boolean>,
  target: Target,
  flags: SessionFlags,
  visit: 'reading' | 'command',
  work: Work,
): Promise<void> {
  const { hostConfig } = target;
  if (!hostConfig || flags.identity !== undefined) return withUserSession(target, flags, visit, work);
  let hasRole = false;
  const asUser = async (user: UserSession) => {
    const { session, inTime } = user;
    hasRole = session.person !== 0 && (await isForMember(user));
    hasRole ||= (await inTime(session.query('accounts', { after: AFTER_ALL_NICKS }))) !== undefined;
    if (hasRole) await work(user);
  };
  // A user without a key file has no account. Logging in would only create a useless key, or fail to save it.
  if (existsSync(identityFile()))
    await withUserSession(target, flags, visit, asUser).catch((error) => {
      const isRefused = !hasRole && error instanceof ExitError && error.status === EXIT.failure;
      if (!isRefused) throw error;
    });
  if (hasRole) return;
  await asHostAdmin(hostConfig, target, flags, (user) => {
    tell('acting as an admin, using the key of the server on this host');
    return work(user);
  });
}

/** Runs `work` in an admin session that a server's key authorizes. @throws ConfigError, ExitError */
export async function asHostAdmin(config: ClusterConfig, target: Target, flags: SessionFlags, work: Work) {
  const code = newCode('add-token', thisMachine);
  await rescue(config, { nick: HOST_ADMIN_NICK, code });
  await withUserSession({ ...target, byToken: identityOfToken(code) }, flags, 'command', work);
}
