/**
 * Counts lost and duplicated messages by comparing what the demo's bots sent with what each of them received. It does
 * not rely on the client's or the servers' own counters.
 */

interface Sent {
  /** The position in the log, once the message is confirmed. */
  position: number | undefined;
  /** The bots that received the message, once for each delivery. */
  readonly receivers: string[];
}

export class Tally {
  /** The longest time from sending a message to its confirmation. */
  longestWaitMs = 0;
  /** The sent messages, keyed by their text, which is unique. */
  private readonly sent = new Map<string, Sent>();
  /** The position of the last message that each bot received. */
  private readonly latest = new Map<string, number>();

  /** Records a sent message for the count, unless the chat refuses it. @returns its confirmation; undefined if it was refused */
  async track<Posted extends { readonly position: number }>(text: string, posting: Promise<Posted>) {
    const sent: Sent = { position: undefined, receivers: [] };
    this.sent.set(text, sent);
    const sentMs = performance.now();
    const posted = await posting.catch(() => void this.sent.delete(text));
    sent.position = posted?.position;
    if (posted) this.longestWaitMs = Math.max(this.longestWaitMs, performance.now() - sentMs);
    return posted;
  }

  onReceived(bot: string, text: string, position: number): void {
    this.sent.get(text)?.receivers.push(bot);
    this.latest.set(bot, position);
  }

  get counts() {
    const all = [...this.sent.values()];
    const confirmed = all.filter(({ position }) => position !== undefined).length;
    const lost = all.filter((sent) => this.isLost(sent)).length;
    const doubled = all.filter(({ receivers }) => new Set(receivers).size < receivers.length).length;
    return { sent: all.length, confirmed, lost, doubled };
  }

  toString(): string {
    const { sent, confirmed, lost, doubled } = this.counts;
    return `${sent} sent, ${confirmed} confirmed, ${lost} lost, ${doubled} doubled`;
  }

  /**
   * Whether a bot has received a later message but not this one. Messages arrive in order, so that means a loss and not
   * mere lag.
   */
  private isLost({ position, receivers }: Sent): boolean {
    if (position === undefined) return false;
    return [...this.latest].some(([bot, latest]) => latest > position && !receivers.includes(bot));
  }
}
