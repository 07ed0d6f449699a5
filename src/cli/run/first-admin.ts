/** The invitation link that `synod run` prints for the first admin. None is printed once an admin exists, as others may read the log. */
import { HAS_ADMIN } from '../../chat/events';
import { linkOf, newCode } from '../../client/session/invitations';
import type { ClusterConfig } from '../../config/schema';
import { LEGACY_HAS_ADMIN } from '../../lib/legacy-names';
import type { Logger } from '../../lib/log';
import { thisMachine } from '../../lib/machine';
import { printLink } from '../chat/invite';
import { targetOf } from '../chat/target';
import { rescue } from '../maintain/rescue';

/** Creates and prints the link. Never rejects: a failure is logged, and the chat keeps running. */
export async function inviteFirstAdmin(config: ClusterConfig, nick: string, json: boolean, log: Logger): Promise<void> {
  const onFailure = (why: string) =>
    log.warn(`no link for the first admin: ${why}. Get one with synod people recover NICK --server-key`);
  try {
    const code = newCode('recover', thisMachine);
    const refusal = await rescue(config, {}, { nick, code, isFirst: true });
    if (refusal === HAS_ADMIN || refusal === LEGACY_HAS_ADMIN) return;
    if (refusal !== undefined) return onFailure(refusal);
    const text = `open this link to be ${nick}, the first admin. It works once, within a week; until then each start replaces it`;
    printLink(nick, linkOf(targetOf({ config: config.file }).baseLink, { join: code, nick }), text, { json });
  } catch (error) {
    onFailure((error as Error).message);
  }
}
