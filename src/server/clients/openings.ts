/**
 * Opens sessions. An attachment gets a nonce, and the client signs it. The opening then goes through the log, so that
 * all servers agree on which server has the session.
 *
 * Checking a signature takes time. When another server dies and its clients arrive all at once, each tick checks only a
 * few.
 */
import { TokenBucket } from '../../lib/rate';
import { keyText } from '../../lib/signer';
import { encodeEntry } from '../../protocol/wire/batch';
import type { ClientRequest, ServerMessage } from '../../protocol/wire/client';
import type { Assignment } from '../../protocol/wire/frames';
import { hashOfCode, isProof, NONCE_BYTES, sessionOf } from '../../protocol/wire/proof';
import type { ServerParts } from '../parts';
import { type AssignedClient, address } from './assigned';

type OpenRequest = Extract<ClientRequest, { readonly type: 'open' }>;

/** At most as many openings are checked at once as the limit allows in this time, so that other work does not wait long. */
const MAX_AT_ONCE_MS = 20;

/** How often one attachment may try. A client without a chosen nick tries several. */
const OPENS_PER_SECOND = 1;
const OPENS_AT_ONCE = 12;

export class Openings {
  private opens = 0;
  /** How many openings may be checked now. This grows with time. */
  private left = 0;
  private refilledMs = Number.NEGATIVE_INFINITY;
  /** Openings that are not checked yet, the latest of each attachment. */
  private readonly waiting = new Map<Assignment, OpenRequest>();

  constructor(private readonly parts: ServerParts) {}

  onGreet(client: AssignedClient): void {
    const nonce = client.nonce ?? this.parts.options.randomBytes(NONCE_BYTES);
    client.nonce = nonce;
    this.tell(client, { type: 'challenge', nonce });
  }

  onOpen(client: AssignedClient, request: OpenRequest): void {
    const now = this.parts.options.clock.monotonicMs();
    client.opens ??= new TokenBucket(OPENS_PER_SECOND, OPENS_AT_ONCE, now);
    // The client tries again later.
    if (!client.opens.take(1, now)) return;
    if (this.left >= 1) this.open(client, request);
    else this.waiting.set(client.assignment, request);
  }

  /** Whether this attachment asked for a session and has no answer yet. */
  isOpening({ assignment, opening }: AssignedClient): boolean {
    return opening !== undefined || this.waiting.has(assignment);
  }

  tick(): void {
    const { options } = this.parts;
    const now = options.clock.monotonicMs();
    const perMs = options.limits.server.opensPerSecond / 1000;
    this.left = Math.min(this.left + (now - this.refilledMs) * perMs, MAX_AT_ONCE_MS * perMs);
    this.refilledMs = now;
    for (const [assignment, request] of this.waiting) {
      if (this.left < 1) break;
      this.waiting.delete(assignment);
      const client = this.parts.clients.get(assignment);
      if (client) this.open(client, request);
    }
  }

  /** Proposes again what may be lost with the last leader. */
  proposeAgain(): void {
    this.proposeOlderThan(0);
  }

  /** Proposes again what was proposed more than `retryMs` ago and is not in the log yet. */
  retry(): void {
    this.proposeOlderThan(this.parts.options.limits.server.retryMs);
  }

  private proposeOlderThan(ms: number): void {
    const now = this.parts.options.clock.monotonicMs();
    const again: Uint8Array[] = [];
    for (const { opening } of this.parts.clients.all()) {
      if (!opening || now - opening.proposedAtMs < ms) continue;
      opening.proposedAtMs = now;
      again.push(opening.bytes);
    }
    this.parts.propose(again);
  }

  private open(client: AssignedClient, request: OpenRequest): void {
    const { options, clients } = this.parts;
    const session = sessionOf(request.key, request.salt);
    const refusal = this.refuse(client, request, session);
    if (refusal) return this.tell(client, { type: 'refused', session, nick: request.nick, ...refusal });
    // The previous opening has to be answered first.
    if (client.opening) return;
    const previous = clients.bind(client, session);
    if (previous) {
      clients.unassign(previous.assignment);
      this.parts.send({ type: 'toBalancer', frame: { type: 'unassign', assignment: previous.assignment } });
    }
    this.opens += 1;
    client.openId = `${options.instance}-${this.opens}`;
    const { device, nick, named, guest, resume, position, epoch, settled, visit } = request;
    const bytes = encodeEntry({
      type: 'open',
      session,
      key: keyText(request.key),
      device,
      code: hashOfCode(request.code),
      nick,
      named,
      guest,
      server: options.id,
      assignment: client.openId,
      resume,
      position,
      epoch,
      settled,
      visit,
    });
    client.opening = { bytes, proposedAtMs: options.clock.monotonicMs() };
    this.parts.propose([bytes]);
  }

  /** Why this session cannot be opened; undefined if it can. */
  private refuse(
    { nonce }: AssignedClient,
    { key, signature, logId }: OpenRequest,
    session: string,
  ): { readonly code: string; readonly message: string } | undefined {
    const { chat, options } = this.parts;
    this.left -= 1;
    const { cluster, balancerKey } = options;
    if (!nonce || !isProof(key, signature, { nonce, balancer: balancerKey(), cluster, session })) {
      return { code: 'bad-proof', message: 'the signature does not match the key and this connection' };
    }
    if (logId === '' || logId === chat.logId) return undefined;
    const message = `this cluster has another log than the one that you read before (log ID ${chat.logId}, not ${logId})`;
    return { code: 'other-log', message };
  }

  private tell(client: AssignedClient, message: ServerMessage): void {
    this.parts.send({ type: 'toClients', to: [address(client)], message });
  }
}
