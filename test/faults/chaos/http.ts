/** Bots that use the gateway's HTTP API as a careful program would: they retry each request until it is answered. */
import { randomUUID } from 'node:crypto';
import { get, type IncomingMessage } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { errorCode } from '../../../src/lib/files';
import { JsonClient } from '../../support/harness/json-client';
import type { Cluster } from './cluster';

/** The request timeout. It is shorter than most faults, so that a retry arrives while the first attempt still waits in the gateway. */
const HANG_UP_MS = 1500;
const RETRY_MS = 100;
/** A bot drops its event stream after this many events, to exercise resuming the stream more often than the faults alone would. */
const EVENTS_IN_A_ROW = 97;

export interface HttpResult {
  readonly status: number;
  readonly body: Readonly<Record<string, unknown>>;
}

/** All bots, and the member who owns them. */
export class Programs {
  private readonly owner: JsonClient;
  private readonly clients: HttpClient[] = [];

  constructor(private readonly cluster: Cluster) {
    this.owner = new JsonClient(cluster.config, 'owner');
  }

  /** Creates a bot in a room. @returns its client, and the log position at which it joined */
  async add(nick: string, room: string): Promise<{ client: HttpClient; position: number }> {
    const { owner } = this;
    owner.write(JSON.stringify({ type: 'join', room }));
    await owner.joined(room);
    const client = new HttpClient(this.cluster.gatewayUrl, await owner.add('bot', nick, room));
    this.clients.push(client);
    const { position } = await owner.until((event) => event.event === 'join' && event.nick === nick, `${nick} joins`);
    return { client, position: Number(position) };
  }

  /** Disconnects the bots' owner, who is needed only to create them. */
  allAdded(): void {
    void this.owner.end();
  }

  summary(): string {
    const sum = (what: 'resends' | 'resumptions') => this.clients.reduce((all, client) => all + client[what], 0);
    return `${sum('resends')} requests were sent again after a failure; readers went on ${sum('resumptions')} times`;
  }
}

export class HttpClient {
  /** How many requests were retried after a failure, and how often the event stream was resumed. */
  resends = 0;
  resumptions = 0;
  private readonly authorization: string;

  constructor(
    private readonly url: string,
    token: string,
  ) {
    this.authorization = `Bearer ${token}`;
  }

  /** Sends a command over HTTP, and retries it with the same idempotency key after a timeout, a network error, or the status 429 or 503. */
  async post(command: string, fields: object, key: string = randomUUID()): Promise<HttpResult> {
    const headers = { authorization: this.authorization, 'content-type': 'application/json', 'idempotency-key': key };
    for (; ; this.resends += 1) {
      const signal = AbortSignal.timeout(HANG_UP_MS);
      const answer = await fetch(`${this.url}/api/${command}`, {
        method: 'POST',
        headers,
        body: JSON.stringify(fields),
        signal,
      })
        .then(async (response) => ({ status: response.status, text: await response.text() }))
        .catch(() => undefined);
      if (answer && !isPassing(answer.status)) return { status: answer.status, body: JSON.parse(answer.text) };
      await sleep(RETRY_MS);
    }
  }

  /** Yields all events after a log position, reconnecting as needed. @throws Error if the gateway refuses the request */
  async *events(after: number): AsyncIterable<Readonly<Record<string, unknown>>> {
    for (let lastId = String(after); ; this.resumptions += 1) {
      const stream = await this.open(lastId);
      let id = lastId;
      let data = '';
      let count = 0;
      for await (const line of stream ? messagesOf(stream) : []) {
        if (line.startsWith('id: ')) id = line.slice('id: '.length);
        if (line.startsWith('data: ')) data = line.slice('data: '.length);
        if (line !== '') continue;
        if (data !== '' && JSON.parse(data).type !== 'ready') yield JSON.parse(data);
        lastId = id;
        data = '';
        count += 1;
        if (count === EVENTS_IN_A_ROW) break;
      }
      stream?.destroy();
      await sleep(RETRY_MS);
    }
  }

  private async open(lastId: string): Promise<IncomingMessage | undefined> {
    const headers = { authorization: this.authorization, 'last-event-id': lastId };
    const response = await new Promise<IncomingMessage | undefined>((resolve) => {
      get(`${this.url}/api/events`, { headers }, resolve).on('error', () => resolve(undefined));
    });
    if (!response || response.statusCode === 200) return response;
    response.destroy();
    if (!isPassing(Number(response.statusCode))) throw new Error(`/api/events answers ${response.statusCode}`);
  }
}

function isPassing(status: number): boolean {
  return status === 429 || status === 503;
}

/** Yields the lines of the stream until it ends or breaks. */
async function* messagesOf(stream: IncomingMessage): AsyncIterable<string> {
  let rest = '';
  try {
    for await (const chunk of stream.setEncoding('utf8')) {
      const lines = `${rest}${chunk}`.split('\n');
      rest = lines.pop() ?? '';
      yield* lines;
    }
  } catch (error) {
    if (errorCode(error) !== 'ECONNRESET') throw error;
  }
}
