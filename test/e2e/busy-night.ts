/**
 * Test data for a user, Maya, who is on call during a bad night: two schedules, and 30 alerts in the form in which Alertmanager sends
 * them. Three of the alerts page Maya.
 */
import type { Command } from '../../src/chat/api/commands';
import { DAY_MS } from '../../src/chat/values/limits';
import { type Cluster, synod } from '../support/harness/cluster';
import { Receiver } from '../support/harness/pager-services';
import { closedLater } from '../support/harness/programs';
import { openSession } from '../support/harness/session';
import { until } from '../support/harness/until';

type Alert = readonly [name: string, summary: string, instances?: number];

const PAGING_MAYA: readonly Alert[] = [
  ['CheckoutErrorRate', '7 % of checkouts fail with 502', 3],
  ['PaymentQueueStalled', 'No payment was processed for 10 minutes'],
  ['ApiLatencyHigh', 'The slowest 1 % of requests take 4.2 s', 2],
];
const TAKEN: readonly Alert[] = [
  ['KubePodCrashLooping', 'search-indexer restarts every two minutes', 4],
  ['CertificateExpiresSoon', 'The certificate of shop.example.org expires in 6 days'],
];
const OF_DATABASES: readonly Alert[] = [
  ['PostgresReplicationLag', 'The replica is 14 minutes behind', 2],
  ['DiskFull', 'The disk is 97 % full'],
  ['PostgresTooManyConnections', '480 of 500 connections are in use'],
];
const WARNINGS: readonly Alert[] = [
  ['NodeClockSkewDetected', 'Clock skew detected'],
  ['NodeMemoryHighUtilization', 'Host is running out of memory'],
  ['NodeFilesystemSpaceFillingUp', 'Filesystem is predicted to run out of space within the next 24 hours'],
  ['NodeNetworkReceiveErrs', 'Network interface is reporting many receive errors'],
  ['KubeJobFailed', 'Job failed to complete'],
  ['KubeHpaMaxedOut', 'HPA is running at max replicas'],
  ['KubeDeploymentReplicasMismatch', 'Deployment has not matched the expected number of replicas'],
  ['KubePersistentVolumeFillingUp', 'PersistentVolume is filling up'],
  ['CPUThrottlingHigh', 'Processes experience elevated CPU throttling'],
  ['TargetDown', 'One or more targets are unreachable'],
  ['PrometheusRuleFailures', 'Prometheus is failing rule evaluations'],
  ['EtcdHighFsyncDurations', 'The fsync durations of etcd are too high'],
  ['KafkaConsumerLag', 'The consumer of orders is 40,000 messages behind'],
  ['RedisEvictingKeys', 'Redis is evicting keys'],
  ['NginxHighHttp4xxErrorRate', 'More than 5 % of requests get a 4xx'],
  ['BackupOlderThanADay', 'The last backup is 26 hours old'],
  ['SmtpQueueGrowing', 'The mail queue is growing'],
  ['DnsProbeSlow', 'DNS lookups take more than a second'],
  ['CdnHitRateLow', 'The hit rate of the CDN is below 60 %'],
  ['NodeSystemdServiceFailed', 'A systemd service has failed'],
  ['LokiRequestErrors', 'Loki is returning errors'],
  ['RabbitmqUnackedMessages', 'Too many messages are unacknowledged'],
];

/** Sends one group of firing alerts to a webhook's address. */
export async function fire(hook: string, [alertname, summary, instances = 1]: Alert, severity = 'critical') {
  const alerts = Array.from({ length: instances }, (_, at) => ({
    status: 'firing',
    labels: { alertname, instance: `node${at + 1}:9100`, severity },
    annotations: { summary },
    startsAt: new Date().toISOString(),
    generatorURL: 'https://prometheus.example.org/graph',
    fingerprint: `${alertname}${at}`,
  }));
  const body = JSON.stringify({
    ...{ version: '4', receiver: 'chat', status: 'firing', groupKey: `{}:{alertname="${alertname}"}`, alerts },
    ...{ groupLabels: { alertname }, commonLabels: { alertname, severity }, commonAnnotations: { summary } },
  });
  const response = await fetch(hook, { method: 'POST', headers: { 'content-type': 'application/json' }, body });
  if (!response.ok) throw new Error(`${alertname} was refused: ${await response.text()}`);
}

/** Gives a cluster that has not started a stand-in for ntfy, on which each person acknowledges their test page at once. */
export async function addPagerService(cluster: Cluster): Promise<void> {
  const ntfy = await new Receiver().start();
  ntfy.answer = async (response, { body }) => {
    response.writeHead(200, { 'content-type': 'application/json' }).end('{ "stats": {} }');
    if (body.includes('"Test page')) await fetch(JSON.parse(body).actions[0].url, { method: 'POST' });
  };
  cluster.configure((written) => Object.assign(written, { pagers: { ntfy: { url: ntfy.url } } }));
}

/**
 * Plays the night on a cluster that has the pager service, and whose gateway serves the web at `port`.
 * @returns Maya's client, a session of the admin Lena, and the address of the webhook that pages Maya
 */
export async function busyNight(cluster: Cluster, port: number) {
  const maya = cluster.client('maya');
  const others = ['ada', 'jonas', 'priya'].map((nick) => cluster.client(nick));
  const { session: lena } = closedLater(openSession(cluster.config, 1, { nick: 'lena' }));
  const post = async (command: Command) => {
    const reply = await lena.post(command);
    if (reply?.type !== 'ack') throw new Error(`${command.type} was refused: ${JSON.stringify(reply)}`);
  };
  await Promise.all([...[maya, ...others].map((one) => one.joined()), post({ type: 'join', room: 'lobby' })]);
  await synod(['people', 'role', 'maya', 'admin', '--config', cluster.config]);
  await synod(['people', 'role', 'lena', 'admin', '--config', cluster.config]);

  const handover = (days: number) => `${new Date(Date.now() + days * DAY_MS).toISOString().slice(0, 10)}T09:00`;
  const schedule = { type: 'set-schedule', timeZone: 'Europe/Berlin' } as const;
  await post({ ...schedule, group: 'oncall', nicks: ['ada', 'jonas', 'maya'], present: 'maya', start: handover(3) });
  await post({
    ...schedule,
    group: 'dba',
    nicks: ['lena', 'maya', 'priya'],
    present: 'priya',
    days: 3,
    start: handover(2),
  });
  const [from, to] = [5, 6].map((days) => `${handover(days)}Z`);
  await post({ type: 'add-override', group: 'oncall', nick: 'maya', from, to });

  await Promise.all([maya, ...others].map((one) => one.command('/pager ntfy')));
  await until('pages reach everybody but Lena', async () => {
    const people = (await lena.query('on-call'))?.flatMap(({ onCall, next }) => [...onCall, next]);
    return people?.filter((one) => one?.why).length === 1;
  });

  const hookOf = async (room: string, nick: string, group?: string) => {
    await maya.command(`/create ${room}`);
    await Promise.all([...others.map((one) => one.command(`/join ${room}`)), post({ type: 'join', room })]);
    const secret = (await maya.add('webhook', nick, room)).split('/').at(-1);
    if (group) await post({ type: 'set-alert-group', nick, group, severity: 'critical' });
    return `http://127.0.0.1:${port}/hooks/${secret}`;
  };
  const platform = await hookOf('platform', 'cluster-monitor', 'oncall');
  const databases = await hookOf('databases', 'db-monitor', 'dba');
  const shop = await hookOf('shop', 'shop-monitor', 'oncall');
  for (const alert of TAKEN) await fire(platform, alert);
  for (const alert of OF_DATABASES) await fire(databases, alert);
  for (const [at, alert] of WARNINGS.entries()) await fire(at % 4 === 0 ? databases : platform, alert, 'warning');
  const open = (await lena.query('open-alerts')) ?? [];
  const card = (name: string) => {
    const { room = '', index = 0, revision = 0 } = open.find(({ title }) => title.includes(name)) ?? {};
    return { room, index, revision };
  };
  await maya.command(`/ack #${card('search-indexer').index}`, 'platform');
  await post({ type: 'snooze', ...card('certificate'), minutes: 3 * 24 * 60 });
  await post({ type: 'acknowledge-alerts', ...card('disk') });
  for (const alert of PAGING_MAYA) await fire(shop, alert);
  return { maya, lena, shop };
}
