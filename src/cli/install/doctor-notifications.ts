/**
 * The checks of `synod doctor` for notifications: whether this host reaches the mail server, and which delivery
 * problems the cluster has recorded.
 */
import { gatewaySecretFile, readGatewaySecret } from '../../config/keys/gateway-secret';
import type { ClusterConfig } from '../../config/schema';
import { GatewaySession } from '../../gateway/sessions/gateway-session';
import { attempt } from '../../lib/attempt';
import { settledWithin } from '../../lib/machine';
import { ok, problem, type Verdict, warning } from '../../tools/monitor/findings';
import { connectionTo, targetOf } from '../chat/target';
import { belongsHere } from '../hosts/host-folders';
import { connectAsGateway, smtpOf } from '../run/gateway-cluster';

const TIMEOUT_MS = 5000;

export async function checkNotifications(config: ClusterConfig): Promise<readonly Verdict[]> {
  return (await Promise.all([checkMailServer(config), checkChannels(config)])).flat();
}

async function checkMailServer(config: ClusterConfig): Promise<readonly Verdict[]> {
  const why = await smtpOf(config)?.check();
  if (why === undefined) return [];
  if (why === '') return [ok('the mail server answers this host')];
  // On a machine without a gateway, such as the admin's computer, an unreachable mail server is only a warning.
  const isHost = config.balancers.some(({ servers }) => belongsHere(config)(servers));
  return [
    (isHost ? problem : warning)(
      `this host cannot send mail: ${why}`,
      'check the mail server, and the setting "mail" in cluster.json',
    ),
  ];
}

async function checkChannels(config: ClusterConfig): Promise<readonly Verdict[]> {
  const secret = attempt(() => readGatewaySecret(gatewaySecretFile(config)));
  // This query needs the gateway secret. Admins without it find the same results on the admin page.
  if (!config.access.gatewayKey || !secret) return [];
  const connection = connectionTo(targetOf({ config: config.file }));
  const session = new GatewaySession(connectAsGateway(connection, secret));
  const query = session.get().query('channel-checkup', { hasMail: config.mail !== undefined });
  const rows = await Promise.race([query, settledWithin(TIMEOUT_MS, query)]);
  session.close();
  await connection.transport.close();
  // If the servers do not answer, report nothing here. The doctor's other checks already report servers that are down or outdated.
  return (rows || []).map(({ text, advice, isProblem }) => (isProblem ? problem : warning)(text, advice));
}
