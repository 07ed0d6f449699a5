/** Drops or delays messages between servers by their content, while others on the same link arrive. */
import type { Frames } from '../../../src/protocol/transport/transport';
import { createPeerCodec, type PeerEnvelope } from '../../../src/protocol/wire/peer';
import { NEXT_VERSION } from './config';

export type PeerMessage = PeerEnvelope['message'];

export interface Rule {
  /** The names of the sending and the receiving host. Undefined matches any host. */
  readonly from?: string | undefined;
  readonly to?: string | undefined;
  /** Whether the rule applies to a message. It may modify `payload`, the encoded message, in order to corrupt it. */
  readonly matches: (message: PeerMessage, from: string, to: string, payload: Buffer) => boolean;
  /** What happens to a matching message: it is dropped (`lost`), or held back until the rule ends (`late`). */
  readonly fate: 'lost' | 'late';
}

/** An active rule, its delayed deliveries, and the function that ends it. */
interface ActiveRule {
  readonly rule: Rule;
  readonly late: (() => void)[];
  readonly end: () => void;
}

export class MessageFilter {
  private readonly rules = new Set<ActiveRule>();
  private readonly codec = createPeerCodec('sim', NEXT_VERSION);

  /** Activates a rule, and returns a function that ends it. Delayed messages are then handed to `arriveSoon` for delivery. */
  add(rule: Rule, arriveSoon: (arrive: () => void) => void): () => void {
    const end = () => {
      this.rules.delete(caught);
      for (const arrive of caught.late.splice(0)) arriveSoon(arrive);
    };
    const caught: ActiveRule = { rule, late: [], end };
    this.rules.add(caught);
    return end;
  }

  get isActive(): boolean {
    return this.rules.size > 0;
  }

  endAll(): void {
    for (const { end } of [...this.rules]) end();
  }

  /** The first rule that matches the message; undefined if it is delivered normally. */
  catch(from: string, to: string, frames: Frames): ActiveRule | undefined {
    const payload = frames.at(-1);
    if (this.rules.size === 0 || !payload || payload.length === 0) return undefined;
    const onLink = [...this.rules].filter(({ rule }) => (rule.from ?? from) === from && (rule.to ?? to) === to);
    if (onLink.length === 0) return undefined;
    const envelope = this.codec.decodePeer(payload);
    if ('bad' in envelope) return undefined;
    return onLink.find(({ rule }) => rule.matches(envelope.message, from, to, payload as Buffer));
  }
}
