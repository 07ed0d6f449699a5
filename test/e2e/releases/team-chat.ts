/** An invitation-only chat with a gateway and single sign-on. Its URL, gateway secret and users' keys are the same in every release. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import type { ChatSession } from '../../../src/client/session/chat-session';
import type { ConnectOptions } from '../../../src/client/session/client';
import { SIGN_IN_HEADER, signedAnswer } from '../../../src/protocol/wire/sign-in';
import { Cluster, synod } from '../../support/harness/cluster';
import { freePorts } from '../../support/harness/ports';
import { openSession } from '../../support/harness/session';
import { ORIGIN } from '../../support/passkey';
import { person, personKey } from '../../support/people';

/** A number for each test user or device. `person` (test/support/people.ts) derives a fixed key pair from each number. */
export const KEYS = {
  ann: 1,
  bob: 2,
  carol: 3,
  gus: 4,
  rita: 5,
  sam: 6,
  phone: 7,
  stolen: 8,
  passkey: 9,
  lostPasskey: 10,
  dave: 11,
};

const GATEWAY_SECRET = '00'.repeat(32);
/** The gateway's public key. Every release must derive this same key from `GATEWAY_SECRET`. */
const GATEWAY_KEY = 'yUevzQz1oCcdDVA6UOy60Sk4FMavX1e5oOwPccRKgFE';

export class TeamChat {
  private constructor(
    readonly cluster: Cluster,
    private readonly webPort: number,
  ) {}

  /** Creates the chat without starting any process. */
  static async create(): Promise<TeamChat> {
    const cluster = await Cluster.create({ servers: 1, closed: true });
    for (const name of ['gateway', 'oidc'])
      writeFileSync(path.join(cluster.folder, `keys/${name}.secret`), GATEWAY_SECRET, { mode: 0o600 });
    const oidc = {
      issuer: 'https://id.example.org',
      clientId: 'synod',
      clientSecretFile: 'keys/oidc.secret',
      anyone: true,
    };
    const people = { firstAdmin: personKey(KEYS.ann), gatewayKey: GATEWAY_KEY };
    cluster.configure((config) => Object.assign(config, { url: ORIGIN, people, signIn: { oidc } }));
    const preload = `--require ${JSON.stringify(path.join(__dirname, 'provider.js'))}`;
    cluster.environments.set('gateway', { NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ''} ${preload}` });
    return new TeamChat(cluster, await freePorts(1));
  }

  async start(): Promise<void> {
    this.cluster.startAll();
    await this.cluster.untilServing();
    await this.cluster.startGateway('--web-port', String(this.webPort));
  }

  /** Runs a synod command that has to succeed. */
  async run(...words: string[]) {
    const result = await synod(words, '', { ...process.env, SYNOD_CONFIG: this.cluster.config }, this.cluster.bin);
    if (result.status !== 0) throw new Error(`${words[0]}: ${result.stderr}`);
    return result;
  }

  async export(): Promise<string> {
    const backup = path.join(this.cluster.folder, 'backup');
    await this.run('backup', backup);
    return (await this.run('export', backup)).stdout;
  }

  /** Opens a session with a device's key, and closes it after `use`. @returns the nick, or the code of the refusal */
  async signIn(
    key: number,
    more: Partial<ConnectOptions> = {},
    use?: (session: ChatSession) => Promise<unknown>,
  ): Promise<string> {
    const { session, close } = openSession(this.cluster.config, key, more);
    try {
      const opened = await session.opened;
      if (opened.type === 'error') return opened.code;
      await use?.(session);
      return session.nick;
    } finally {
      await session.close();
      await close();
    }
  }

  /** Performs the web app's single sign-on steps for a device, with an identity provider that returns these `claims`. */
  async signOn(key: number, claims: object): Promise<void> {
    const step = (name: string, fields: Record<string, string>) =>
      this.json(`/sign-in/${name}`, {
        method: 'POST',
        headers: { [SIGN_IN_HEADER]: String(new URLSearchParams(fields)) },
      });
    const { url, state } = await step('start', { key: personKey(key) });
    const code = JSON.stringify({ ...claims, nonce: new URL(url).searchParams.get('nonce') });
    const answer = String(new URLSearchParams({ state, code }));
    const signature = Buffer.from(person(key).sign(signedAnswer(answer))).toString('base64url');
    await step('finish', { answer, signature, device: 'browser' });
  }

  /** Returns a client for the HTTP API that uses this token. A refused call rejects with the HTTP status. */
  api(token: string) {
    const headers = { authorization: `Bearer ${token}` };
    return {
      token,
      get: (operation: string) => this.json(`/api/${operation}`, { headers }),
      post: (operation: string, fields: object = {}) =>
        this.json(`/api/${operation}`, {
          method: 'POST',
          headers,
          body: Buffer.isBuffer(fields) ? new Uint8Array(fields) : JSON.stringify(fields),
        }),
      download: async (url: string) => Buffer.from(await (await this.fetch(url, { headers })).arrayBuffer()),
    };
  }

  /** Sends a request to the gateway, as the proxy at the chat's URL would. Rejects with the status if it is refused. */
  async fetch(url: string, request?: RequestInit): Promise<Response> {
    const response = await fetch(`http://127.0.0.1:${this.webPort}${url.replace(ORIGIN, '')}`, request);
    if (!response.ok) throw new Error(`${response.status} for ${url}: ${await response.text()}`);
    return response;
  }

  private async json(url: string, request: RequestInit) {
    return JSON.parse(await (await this.fetch(url, request)).text());
  }
}
