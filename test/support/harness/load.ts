/** Clients that post continuously, and the checks on what they have seen. */
import type { Cluster } from './cluster';
import type { JsonClient } from './json-client';

const BETWEEN_POSTS_MS = 5;

export class Load {
  private posts = 0;
  private timer: NodeJS.Timeout | undefined;

  /** Lets clients that are in the lobby post until `stop`. */
  constructor(readonly clients: readonly JsonClient[]) {
    this.resume();
  }

  /** Brings clients into the lobby and lets them post until `stop`. */
  static async start(cluster: Cluster, count = 3): Promise<Load> {
    const clients = Array.from({ length: count }, (_, at) => cluster.client(`poster${at + 1}`));
    await Promise.all(clients.map((client) => client.joined()));
    return new Load(clients);
  }

  /** Lets the same clients post again after `stop`. */
  resume(): void {
    this.timer ??= setInterval(() => this.postOnce(), BETWEEN_POSTS_MS).unref();
  }

  /** Waits until each client got this many more acknowledgements. */
  async acks(count: number): Promise<void> {
    await Promise.all(
      this.clients.map((client) => {
        const wanted = client.acked.length + count;
        return client.next(() => client.acked.length >= wanted, `${count} more acknowledgements`);
      }),
    );
  }

  /** Stops posting, and waits until every post is acknowledged and seen by all clients. */
  async stop(): Promise<void> {
    clearInterval(this.timer);
    this.timer = undefined;
    await Promise.all(this.clients.map((client) => client.allAcked()));
    const all = this.clients.flatMap((client) => client.posted);
    await Promise.all(this.clients.map((client) => client.sees(all)));
  }

  private postOnce(): void {
    this.posts += 1;
    for (const client of this.clients) {
      const id = `${client.nick}-${this.posts}`;
      client.post(id, id);
    }
  }
}

/**
 * Checks that every acknowledged post is in every transcript exactly once, that all transcripts have the same order and no gaps, and that
 * each session's posts keep their order. Each text must begin with the ID of its post.
 */
export function checkTranscripts(clients: readonly JsonClient[], room = 'lobby'): void {
  const byPosition = new Map<number, string>();
  for (const client of clients) {
    expect(client.garbage).toEqual([]);
    const messages = client.transcript(room);
    let last = { position: 0, index: 0 };
    for (const message of messages) {
      if (message.position <= last.position)
        throw new Error(`${client.nick}: position ${message.position} after ${last.position}`);
      if (last.index > 0 && message.index !== last.index + 1) {
        throw new Error(`${client.nick}: index ${message.index} after ${last.index}`);
      }
      const known = byPosition.get(message.position);
      const said = `${message.nick}: ${message.text}`;
      if (known !== undefined && known !== said)
        throw new Error(`position ${message.position} is both ${known} and ${said}`);
      byPosition.set(message.position, said);
      last = message;
    }
  }
  const acked = clients.flatMap((client) => client.acked);
  for (const client of clients) {
    const counts = new Map<string, number>();
    for (const { text } of client.transcript(room)) {
      const id = idOf(text);
      counts.set(id, (counts.get(id) ?? 0) + 1);
    }
    const wrong = acked.filter((id) => counts.get(id) !== 1);
    expect(wrong.map((id) => `${client.nick} saw ${id} ${counts.get(id) ?? 0} times`)).toEqual([]);
    checkOrderOfEach(client, room);
  }
}

function idOf(text: string): string {
  return text.split(' ', 1)[0] as string;
}

function checkOrderOfEach(client: JsonClient, room: string): void {
  const lastOf = new Map<string, number>();
  for (const { nick, text } of client.transcript(room)) {
    const number = Number(idOf(text).split('-')[1]);
    if (Number.isNaN(number)) continue;
    const last = lastOf.get(nick) ?? 0;
    if (number <= last) throw new Error(`${client.nick} saw ${text} after ${nick}-${last}`);
    lastOf.set(nick, number);
  }
}
