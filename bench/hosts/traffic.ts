/** Lets all clients post continuously, and reports how long their messages waited and which host each client uses. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type Client, TICK_MS } from './clients';
import { type Connection, connections } from './network';

/** A client has recovered once it has been served for this long. */
const STEADY_MS = 3000;
/** Padding that makes a message longer than one packet. */
const LARGE = ' and so on'.repeat(200);

export interface Sent {
  readonly number: number;
  readonly sentMs: number;
}

export class Traffic {
  isLarge = false;
  /** The messages sent so far. At each tick of the timer, every posting client sends a message with the same number to its own room. */
  readonly sent: Sent[] = [];
  private readonly timer: NodeJS.Timeout;

  constructor(readonly clients: readonly Client[]) {
    this.timer = setInterval(() => {
      const number = this.sent.length;
      this.sent.push({ number, sentMs: Date.now() });
      for (const { send } of clients) send?.(number, `m${number}${this.isLarge ? LARGE : ''}`);
    }, TICK_MS);
  }

  stop(): void {
    clearInterval(this.timer);
  }

  between(fromMs: number, toMs = Date.now()): Sent[] {
    return this.sent.filter(({ sentMs }) => sentMs >= fromMs && sentMs <= toMs);
  }

  /**
   * Whether the client works again. It must have confirmed or shown the first message sent after `fromMs`, and then kept up with all
   * messages for another `STEADY_MS`.
   */
  hasRecovered({ doneMs }: Client, fromMs: number): boolean {
    const backMs = doneMs.get(this.between(fromMs)[0]?.number ?? -1) ?? Number.POSITIVE_INFINITY;
    const steadyMs = backMs + STEADY_MS;
    return Date.now() > steadyMs && this.between(fromMs, steadyMs).every(({ number }) => doneMs.has(number));
  }

  /**
   * Finds the connection that each client really uses: the one on which it receives the most data within a second. This rules out idle
   * connections and health probes.
   */
  async busiestConnections(): Promise<Map<Client, Connection | undefined>> {
    const before = new Map((await connections()).map(({ id, receivedBytes }) => [id, receivedBytes]));
    await sleep(1000);
    const growth = ({ id, receivedBytes }: Connection) => receivedBytes - (before.get(id) ?? receivedBytes);
    const busy = (await connections()).filter((one) => growth(one) > 0).sort((a, b) => growth(b) - growth(a));
    const attached = this.clients.filter(({ home }) => home);
    return new Map(attached.map((client) => [client, busy.find(({ owner }) => owner.includes(`${client.home}/`))]));
  }
}

/** The longest time, in milliseconds, that the client took to confirm or show one of these messages. Infinite if one is still pending. */
export function longestWaitMs({ doneMs }: Client, messages: readonly Sent[]): number {
  return Math.max(
    0,
    ...messages.map(({ number, sentMs }) => (doneMs.get(number) ?? Number.POSITIVE_INFINITY) - sentMs),
  );
}
