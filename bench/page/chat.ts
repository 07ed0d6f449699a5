/**
 * A chat in which a critical alert pages Bob by mail. Each host has a server, a balancer and a gateway, and a loopback
 * address of its own. Only the command line and the HTTP API are used, so that older commits can be measured too.
 */
import { cpSync } from 'node:fs';
import path from 'node:path';
import { nameHost } from '../../src/cli/hosts/host-folders';
import { type StatusReport, synod } from '../../test/support/harness/cluster';
import { JsonClient } from '../../test/support/harness/json-client';
import { freePorts } from '../../test/support/harness/ports';
import { type Launch, RealCluster } from '../../test/support/harness/real-cluster';
import { until } from '../../test/support/harness/until';
import { temporaryFolder } from '../lib/folders';
import { MailServer } from './mail-server';
import { reportOf, request } from './requests';

export interface ChatSettings {
  /** The folder of the build. */
  readonly root: string;
  readonly hosts?: number;
  /** Whether the build's own supervisor starts each process, and so chooses its options for Node. */
  readonly supervised?: boolean;
}

export class PagingChat extends RealCluster {
  private readonly mailServer = new MailServer();
  private firstGatewayPort = 0;
  private adminToken = '';
  private webhooks = 0;
  private pages = 0;

  private constructor(private readonly settings: ChatSettings) {
    super(temporaryFolder('page'));
    this.bin = path.join(settings.root, 'src/bin.js');
  }

  /** Runs `measure` on a new chat, which is removed afterwards. Only the gateway of host 1 is started. */
  static async with<Result>(settings: ChatSettings, measure: (chat: PagingChat) => Promise<Result>): Promise<Result> {
    const chat = new PagingChat(settings);
    try {
      await chat.install();
      await chat.putBobOnCall();
      return await measure(chat);
    } finally {
      await chat.stop();
      chat.mailServer.close();
    }
  }

  urlOf(host: number): string {
    return `http://127.0.0.1:${this.firstGatewayPort + 2 * (host - 1)}`;
  }

  processesOf(host: number): readonly string[] {
    return [`server ${host}`, this.nameOf('balancer', host), `gateway ${host}`];
  }

  async startGateway(host: number): Promise<void> {
    const name = `gateway ${host}`;
    const { port } = new URL(this.urlOf(host));
    this.logs.delete(name);
    this.start(name, ['gateway', '--web-port', port, '--port', String(Number(port) + 1)]);
    await until(`${name} is ready`, () => this.hasLogged(name, 'gateway is ready'));
  }

  hasLogged(name: string, words: string): boolean {
    return this.logs.get(name)?.includes(words) === true;
  }

  /** Waits until every balancer serves with all servers. @returns the host that leads */
  async untilServing(): Promise<number> {
    let leader = 0;
    await until('all hosts serve', async () => {
      const status: Partial<StatusReport> = JSON.parse((await this.run('ann', 'status', '--json')).stdout || '{}');
      const { balancers = [] } = status;
      const serving = balancers.filter((one) => one.phase === 'serving' && one.connected.length === balancers.length);
      leader = status.leader ?? 0;
      return leader !== 0 && serving.length === this.serverIds.length;
    });
    return leader;
  }

  /** Runs a synod command on somebody's own device. */
  run(nick: string, ...args: readonly string[]): ReturnType<typeof synod> {
    return synod([...args, '--config', this.file], '', { ...process.env, ...this.deviceOf(nick) }, this.bin);
  }

  /** Sends a command to the HTTP API. @returns its answer */
  async call(token: string, command: string, fields: object, host = 1): Promise<{ link?: string }> {
    return JSON.parse(String(await request(`${this.urlOf(host)}/api/${command}`, fields, token)));
  }

  /** Adds a person who is in these rooms. @returns their token for the HTTP API */
  async addPerson(nick: string, rooms: readonly string[]): Promise<string> {
    const client = new JsonClient(this.file, nick, [], this.bin, this.deviceOf(nick));
    await client.joined();
    const token = String((await client.command('/devices token --full')).token);
    await client.end();
    for (const room of rooms) await this.call(token, 'join', { room });
    return token;
  }

  /** Adds a webhook. @returns its URL at this host */
  async addWebhook(room: string, token = this.adminToken, host = 1): Promise<string> {
    this.webhooks += 1;
    const { link = '' } = await this.call(token, 'add-webhook', { nick: `monitor${this.webhooks}`, room }, host);
    return link.replace(this.urlOf(1), this.urlOf(host));
  }

  /**
   * Adds a webhook with a budget of its own, whose critical alerts page Bob. Only its first four pages are sent at once.
   * @returns its URL at this host, where it has a session already, as a monitor that repeats its reports does
   */
  async addPagingWebhook(host = 1): Promise<string> {
    const webhook = await this.addWebhook('ops', this.adminToken, host);
    const nick = `monitor${this.webhooks}`;
    await this.call(this.adminToken, 'set-bot-budget', { nick, own: true }, host);
    await this.call(this.adminToken, 'set-alert-group', { nick, group: 'oncall', severity: 'critical' }, host);
    await request(webhook, reportOf('Harmless', 'warning', 1).firing);
    return webhook;
  }

  /** Fires a critical alert, and then resolves it. @returns the milliseconds until its mail was at the mail server */
  async page(webhook: string): Promise<number> {
    this.pages += 1;
    const name = `Outage${this.pages}x`;
    const { firing, resolved } = reportOf(name, 'critical', 1);
    const startMs = performance.now();
    await request(webhook, firing);
    const { atMs } = await this.mailServer.mailWith(name);
    await request(webhook, resolved);
    return atMs - startMs;
  }

  protected override launchOf(name: string): Launch {
    const [, host] = /^gateway (\d)/.exec(name) ?? [];
    const flags = host ? ['--config', path.join(this.folder, `host-${host}`, 'cluster.json')] : [];
    return { supervised: this.settings.supervised ?? false, flags, env: this.deviceOf('host') };
  }

  private async install(): Promise<void> {
    const { hosts = 1 } = this.settings;
    const mail = await this.mailServer.listen();
    this.firstGatewayPort = await freePorts(2 * hosts);
    await this.init(hosts, hosts, '--identity', this.deviceOf('ann').SYNOD_IDENTITY);
    this.configure((config) => {
      const moved = (address: string, host: number) => address.replace('127.0.0.1', `127.0.0.${host}`);
      for (const one of config.servers)
        Object.assign(one, { pub: moved(one.pub, one.id), rep: moved(one.rep, one.id) });
      for (const one of config.balancers ?? [])
        Object.assign(one, { clients: moved(one.clients, one.id), servers: moved(one.servers, one.id) });
      Object.assign(config, { url: this.urlOf(1), mail });
    });
    // A gateway prefers the balancer and the server of its own host, whose name it finds beside its configuration.
    for (const host of this.serverIds) {
      const folder = path.join(this.folder, `host-${host}`);
      for (const name of ['cluster.json', 'keys'])
        cpSync(path.join(this.folder, name), path.join(folder, name), { recursive: true });
      await nameHost(folder, `127.0.0.${host}`);
    }
    this.startAll();
    await this.untilServing();
    await this.startGateway(1);
  }

  private async putBobOnCall(): Promise<void> {
    this.adminToken = await this.addPerson('ann', ['ops']);
    const bob = await this.addPerson('bob', ['ops']);
    await this.call(bob, 'set-mailbox', { email: 'bob@example.org' });
    const { text } = await this.mailServer.mailWith('Your code is');
    await this.call(bob, 'confirm-mailbox', { code: /Your code is (\S+)/.exec(text)?.[1] });
    await this.call(this.adminToken, 'set-group', { group: 'oncall', nicks: ['bob'] });
  }

  private deviceOf(nick: string) {
    const home = path.join(this.folder, 'devices', nick);
    const folders = { XDG_DATA_HOME: home, XDG_CONFIG_HOME: home, XDG_STATE_HOME: home, XDG_CACHE_HOME: home };
    return { ...folders, SYNOD_IDENTITY: path.join(home, 'identity.pem') };
  }
}
