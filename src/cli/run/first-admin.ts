/** The invitation link that `synod run` prints for the first admin. None is printed once an admin exists, as others may read the log. */
import { linkOf, newCode } from '../../client/session/invitations';
import type { ClusterConfig } from '../../config/schema';
import type { Logger } from '../../lib/log';
import { thisMachine } from '../../lib/machine';
import { printLink } from '../chat/invite';
import { targetOf } from '../chat/target';
import { RescueRefused, rescue } from '../common/rescue';

/** Creates and prints the link. Never rejects, so that the chat keeps running. @returns false after it has logged a failure */
export async function inviteFirstAdmin(
  config: ClusterConfig,
  nick: string,
  json: boolean,
  log: Logger,
): Promise<boolean> {
  try {
    const code = newCode('recover', thisMachine);
    await rescue(config, { nick, code, isFirst: true });
    const text = `open this link to be ${nick}, the first admin. It works once, within a week; a newer link replaces it`;
    printLink(nick, linkOf(targetOf({ config: config.file }).baseLink(), { join: code, nick }), text, { json });
    return true;
  } catch (error) {
    if (error instanceof RescueRefused && error.refusal.reason === 'has-admin') return true;
    const { message } = error as Error;
    log.warn(`cannot invite the first admin: ${message}. Get a link with synod people recover USERNAME --server-key`);
    return false;
  }
}
