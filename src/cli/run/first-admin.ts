/** The link that `synod run` prints for the first operator. Others may read its log, so it prints none once there is an operator. */
import { HAS_OPERATOR } from '../../chat/events';
import { linkOf, newCode } from '../../client/session/invitations';
import type { ClusterConfig } from '../../config/schema';
import type { Logger } from '../../lib/log';
import { thisMachine } from '../../lib/machine';
import { printLink } from '../chat/invite';
import { targetOf } from '../chat/target';
import { rescue } from '../maintain/rescue';

/** Never rejects: the chat runs without it. */
export async function inviteFirstOperator(
  config: ClusterConfig,
  nick: string,
  json: boolean,
  log: Logger,
): Promise<void> {
  const onFailure = (why: string) =>
    log.warn(`no link for the first operator: ${why}. Get one with synod people recover NICK --server-key`);
  try {
    const code = newCode('recover', thisMachine);
    const refusal = await rescue(config, {}, { nick, code, isFirst: true });
    if (refusal === HAS_OPERATOR) return;
    if (refusal !== undefined) return onFailure(refusal);
    const text = `open this link to be ${nick}, the first operator. It works once, within a week; until then each start replaces it`;
    printLink(nick, linkOf(targetOf({ config: config.file }).wayIn, { join: code, nick }), text, { json });
  } catch (error) {
    onFailure((error as Error).message);
  }
}
