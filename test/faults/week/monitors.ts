/** The services that a run breaks, and the real monitors that watch them, set up as docs/how-to/alerts.md says. */
import type { ChildProcess } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { createRequire } from 'node:module';
import path from 'node:path';
import { stringify } from 'yaml';
import { killProgram } from '../../support/harness/programs';
import { type Outage, spansOf } from './judge';
import { SERVICES, STORM } from './plan';
import { launch, untilServing } from './programs';

const EXAMPLES = path.join(__dirname, '../../../examples');
const TARGET = '127.0.0.1:8000';
const PROMETHEUS = '127.0.0.1:9090';
const KUMA = 'http://127.0.0.1:3001';
const ALERTMANAGERS = [9093, 9095].map((port) => ({ web: `127.0.0.1:${port}`, cluster: `127.0.0.1:${port + 1}` }));
const JOBS = [...SERVICES.prometheus, STORM];
/** In a storm, each pod has one critical alert and one warning. */
const PODS = 300;
/** Prometheus refuses a query with more than 11,000 steps. */
const MAX_STEPS = 10_000;

/** The URLs of the chat's webhooks. */
export type Webhooks = Readonly<Record<'alerts' | 'watchdog' | 'kuma', string>>;

interface KumaSocket {
  once(event: string, listener: () => void): void;
  timeout(ms: number): { emitWithAck(...words: unknown[]): Promise<KumaAnswer> };
}
type KumaAnswer = { ok: boolean; msg: string; id: number; monitorID: number; data: { time: string; status: number }[] };

export class Monitors {
  /** The services that are down now. */
  readonly broken = new Set<string>();
  private readonly alertmanagers: ChildProcess[] = [];
  private readonly kumaIds = new Map<string, number>();
  private readonly startedAt = Date.now();
  private kuma: KumaSocket | undefined;

  async start(webhooks: Webhooks, kumaFolder: string): Promise<void> {
    await this.startServices();
    const example = readFileSync(`${EXAMPLES}/alertmanager.yml`, 'utf8')
      .replaceAll('ALERTS_SECRET', path.basename(webhooks.alerts))
      .replaceAll('WATCHDOG_SECRET', path.basename(webhooks.watchdog));
    writeFileSync('alertmanager.yml', example);
    for (const index of ALERTMANAGERS.keys()) await this.startAlertmanager(index);
    await startPrometheus();
    await this.startKuma(kumaFolder, webhooks.kuma);
  }

  async startAlertmanager(index: number): Promise<void> {
    const { web, cluster } = ALERTMANAGERS[index] ?? {};
    const name = `alertmanager-${index}`;
    const files = [`--config.file=${path.resolve('alertmanager.yml')}`, `--storage.path=${path.resolve(name)}`];
    const addresses = [`--web.listen-address=${web}`, `--cluster.listen-address=${cluster}`];
    const peer = `--cluster.peer=${ALERTMANAGERS[1 - index]?.cluster}`;
    this.alertmanagers[index] = launch(name, ['alertmanager', ...files, ...addresses, peer]);
    await untilServing(`http://${web}/-/ready`);
  }

  killAlertmanager(index: number): Promise<void> {
    return killProgram(this.alertmanagers[index] as ChildProcess);
  }

  /** Reads the outages from the monitors' own databases. */
  async outages(): Promise<readonly Outage[]> {
    const outages = [...(await outagesInPrometheus(this.startedAt))];
    for (const [subject, id] of this.kumaIds) {
      const { data } = await this.askKuma('getMonitorBeats', id, 24);
      const samples = data.map(({ time, status }) => ({ at: Date.parse(`${time}Z`), isDown: status === 0 }));
      outages.push(...spansOf(samples).map((span) => ({ ...span, monitor: 'kuma', subject })));
    }
    return outages;
  }

  private async startServices(): Promise<void> {
    const server = createServer(({ url = '' }, response) => {
      const isUp = !this.broken.has(url.slice(1));
      const pods = Array.from({ length: PODS }, (_, pod) => `pod_ready{pod="pod-${pod}"} ${Number(isUp)}\n`);
      const isStorm = url === `/${STORM}`;
      response
        .writeHead(isUp || isStorm ? 200 : 503, { 'content-type': 'text/plain' })
        .end(isStorm ? pods.join('') : '');
    });
    await once(server.listen(Number(TARGET.split(':')[1]), '127.0.0.1'), 'listening');
  }

  /** Uptime Kuma has no HTTP API for its settings, so this does what its web page does, with the client that it comes with. */
  private async startKuma(folder: string, webhookURL: string): Promise<void> {
    const flags = ['--host=127.0.0.1', `--port=${new URL(KUMA).port}`, `--data-dir=${path.resolve('kuma')}/`];
    launch('kuma', [process.execPath, 'server/server.js', ...flags], { UPTIME_KUMA_DB_TYPE: 'sqlite' }, folder);
    await untilServing(`${KUMA}/api/entry-page`);
    const socket: KumaSocket = createRequire(`${folder}/`)('socket.io-client').io(KUMA, { transports: ['websocket'] });
    await new Promise<void>((resolve) => socket.once('loginRequired', resolve));
    this.kuma = socket;
    const password = `Week-${randomUUID()}`;
    await this.askKuma('setup', 'admin', password);
    await this.askKuma('login', { username: 'admin', password });
    const notification = { name: 'Synod', type: 'webhook', webhookURL, webhookContentType: 'json' };
    const { id } = await this.askKuma('addNotification', notification, null);
    for (const name of SERVICES.kuma) {
      const check = { name, type: 'http', url: `http://${TARGET}/${name}`, accepted_statuscodes: ['200-299'] };
      const timing = { interval: 20, retryInterval: 20, timeout: 16, maxretries: 0, resendInterval: 1 };
      const unused = { conditions: [], kafkaProducerBrokers: [], rabbitmqNodes: [] };
      const added = await this.askKuma('add', { ...check, ...timing, ...unused, notificationIDList: { [id]: true } });
      this.kumaIds.set(name, added.monitorID);
    }
  }

  private async askKuma(event: string, ...words: readonly unknown[]): Promise<KumaAnswer> {
    const answer = await this.kuma?.timeout(60_000).emitWithAck(event, ...words);
    if (!answer?.ok) throw new Error(`Uptime Kuma has refused ${event}: ${answer?.msg}`);
    return answer;
  }
}

async function startPrometheus(): Promise<void> {
  const rule = (alert: string, expr: string, severity: string, summary: string) => ({
    ...{ alert, expr, for: '10s' },
    ...{ labels: { severity }, annotations: { summary } },
  });
  const rules = [
    ...SERVICES.prometheus.map((job) => rule(`${job}Down`, `up{job="${job}"} == 0`, 'critical', `${job} is down`)),
    rule('PodDown', 'pod_ready == 0', 'critical', `${STORM} has pods that are down`),
    rule('PodSlow', 'pod_ready == 0', 'warning', 'Pods answer slowly'),
  ];
  writeFileSync('rules.yml', stringify({ groups: [{ name: 'services', rules }] }));
  const config = {
    global: { scrape_interval: '5s', evaluation_interval: '5s' },
    rule_files: ['rules.yml', `${EXAMPLES}/watchdog.rules.yml`],
    alerting: { alertmanagers: [{ static_configs: [{ targets: ALERTMANAGERS.map(({ web }) => web) }] }] },
    scrape_configs: JOBS.map((job) => ({
      job_name: job,
      metrics_path: `/${job}`,
      static_configs: [{ targets: [TARGET] }],
    })),
  };
  writeFileSync('prometheus.yml', stringify(config));
  const files = ['--config.file=prometheus.yml', '--storage.tsdb.path=prometheus'];
  launch('prometheus', ['prometheus', ...files, `--web.listen-address=${PROMETHEUS}`]);
  await untilServing(`http://${PROMETHEUS}/-/ready`);
}

async function outagesInPrometheus(since: number): Promise<readonly Outage[]> {
  const [start, end] = [Math.floor(since / 1000), Math.floor(Date.now() / 1000)];
  const query = 'max by (job) (ALERTS{alertstate="firing", severity="critical"}) or max by (job) (0 * up)';
  const range = `start=${start}&end=${end}&step=${Math.ceil((end - start) / MAX_STEPS)}`;
  const answer = await fetch(`http://${PROMETHEUS}/api/v1/query_range?query=${encodeURIComponent(query)}&${range}`);
  const { data } = (await answer.json()) as {
    data: { result: { metric: { job: string }; values: [number, string][] }[] };
  };
  return data.result.flatMap(({ metric, values }) => {
    const samples = values.map(([second, value]) => ({ at: 1000 * second, isDown: value === '1' }));
    return spansOf(samples).map((span) => ({ ...span, monitor: 'prometheus', subject: metric.job }));
  });
}
