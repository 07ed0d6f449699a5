/**
 * Opens sessions. Each newly connected client is sent a nonce, which it signs to prove its identity. An `open` entry
 * then goes through the log, so that all servers agree on which server has the session.
 *
 * Verifying a signature is slow. When another server fails and all its clients arrive at once, each tick verifies only a few.
 */

import { explain, refuse } from '../../chat/values/refusals';
import { TokenBucket } from '../../lib/rate';
import { keyText } from '../../lib/signer';
import { encodeEntry } from '../../protocol/wire/batch';
import type { LoginRequest, OpenRequest, PasskeyProof } from '../../protocol/wire/client';
import type { Assignment } from '../../protocol/wire/frames';
import {
  hashOfCode,
  isProof,
  NONCE_BYTES,
  passkeyChallenge,
  plainCode,
  SECRET_CHARS,
  sessionOf,
} from '../../protocol/wire/proof';
import { isKeyOfToken, unsealToken } from '../../protocol/wire/sealed-token';
import type { AssignedClient } from '../state/assigned';
import type { Login, ServerContext } from '../state/context';
import { backoffMs } from '../state/pending';

/** Caps a burst of signature checks at this many milliseconds' worth of `opensPerSecond`, so that other work is not starved. */
const MAX_AT_ONCE_MS = 20;

/** Rate limit on a client's attempts to open a session. A burst is allowed, so that it can try nicks until one is free. */
const OPENS_PER_SECOND = 1;
const OPENS_AT_ONCE = 12;

/** The maximum difference between the timestamp in a passkey's challenge and this server's clock. */
const CHALLENGE_MS = 10 * 60_000;
/** Checking a passkey counts as this many signatures against `opensPerSecond`, because it takes 0.5 to 1.8 ms (ADR 99). */
const PASSKEY_COST = 5;

export class Openings {
  private opens = 0;
  /** How many signatures may be verified now. Refilled on each tick. */
  private budget = 0;
  private refilledMs = Number.NEGATIVE_INFINITY;
  /** The requests to open a session whose signatures wait to be verified. Only each client's latest request is kept. */
  private readonly waiting = new Map<Assignment, OpenRequest | LoginRequest>();
  /** The clients whose passkey is being verified. That happens outside the core, because the library is asynchronous. */
  private readonly verifying = new Set<AssignedClient>();

  constructor(private readonly context: ServerContext) {}

  onGreet(client: AssignedClient, isPrelogin: boolean): void {
    const isSkipped = client.skipsNextGreet;
    client.skipsNextGreet = isPrelogin;
    // Do not send a second challenge. The client would sign again, which could put a second `open` into the log.
    if (isSkipped || this.isOpening(client)) return;
    const { options } = this.context;
    client.nonce ??= options.randomBytes(NONCE_BYTES);
    const { nonce } = client;
    if (!isPrelogin) return this.context.sendTo(client, { type: 'challenge', nonce });
    this.context.sendTo(client, { type: 'login-challenge', nonce, unused: false });
  }

  onOpen(client: AssignedClient, request: OpenRequest | LoginRequest): void {
    if (client.opening || this.verifying.has(client)) return;
    const now = this.context.nowMs();
    client.opens ??= new TokenBucket(OPENS_PER_SECOND, OPENS_AT_ONCE, now);
    // Over the rate limit: drop the request. The client retries.
    if (!client.opens.take(1, now)) return;
    if (this.budget >= 1) this.open(client, request);
    else this.waiting.set(client.assignment, request);
  }

  /** Whether the client has requested a session and is still waiting for the response. */
  isOpening(client: AssignedClient): boolean {
    return client.opening !== undefined || this.waiting.has(client.assignment) || this.verifying.has(client);
  }

  /** Continues a login whose passkey has been verified, unless its client has left meanwhile. */
  onVerified(login: Login, isValid: boolean): void {
    this.verifying.delete(login.client);
    if (this.context.clients.get(login.client.assignment) !== login.client) return;
    if (isValid) this.propose(login);
    else
      this.refusePasskey(
        login,
        'this passkey could not be verified; use it at the address where you created it, or sign in another way',
      );
  }

  tick(): void {
    const { options } = this.context;
    const now = this.context.nowMs();
    const perMs = options.limits.server.opensPerSecond / 1000;
    this.budget = Math.min(this.budget + (now - this.refilledMs) * perMs, MAX_AT_ONCE_MS * perMs);
    this.refilledMs = now;
    for (const [assignment, request] of this.waiting) {
      if (this.budget < 1) break;
      this.waiting.delete(assignment);
      const client = this.context.clients.get(assignment);
      if (client && !client.opening) this.open(client, request);
    }
  }

  /**
   * Proposes uncommitted `open` entries again, because they may have been lost.
   * @param ms the timeout before the first retry, which then doubles. 0 proposes all of them now, and resets their
   * backoff
   */
  proposeOlderThan(ms: number): void {
    const now = this.context.nowMs();
    const again: Uint8Array[] = [];
    for (const { opening } of this.context.clients.all()) {
      if (!opening || now - opening.proposedAtMs < backoffMs(ms, opening.retries)) continue;
      opening.retries = ms === 0 ? 0 : opening.retries + 1;
      opening.proposedAtMs = now;
      again.push(opening.bytes);
    }
    this.context.propose(again);
  }

  private open(client: AssignedClient, sent: OpenRequest | LoginRequest): void {
    const request = sent.type === 'login' ? sent.open : sent;
    const session = sessionOf(request.key, request.salt);
    const { passkey, nick } = request;
    const refusal = this.refuse(client, request, session) ?? (passkey ? undefined : this.refuseSecret(client, request));
    if (refusal) this.context.sendTo(client, { type: 'refused', session, nick, ...refusal });
    else if (passkey) this.verifyPasskey({ client, session, request, sent }, passkey);
    else this.propose({ client, session, request, sent });
  }

  private propose({ client, session, request, sent }: Login): void {
    const { chat, options, clients } = this.context;
    const previous = clients.bind(client, session);
    if (previous) this.context.unassign(previous.assignment);
    this.opens += 1;
    client.openId = `${options.instance}-${this.opens}`;
    const { device, nick, named, anonymous, resume, position, epoch, settled, visit, isRelayed, passkey } = request;
    const code = unsealToken(request.code, request.key, (id) => chat.unusedToken(id)?.hash) ?? request.code;
    const bytes = encodeEntry({
      type: 'open',
      session,
      key: keyText(request.key),
      device,
      code: passkey ? passkey.id : hashOfCode(code),
      isPasskey: passkey && true,
      fullName: request.fullName,
      nick,
      named,
      anonymous,
      server: options.id,
      assignment: client.openId,
      resume,
      position,
      epoch,
      settled,
      visit,
      isRelayed,
      via: client.via && { gateway: client.via.gateway.session, channel: client.via.channel },
    });
    // Copy the encoded commands, because a view into the received message would keep that whole message in memory.
    const first =
      sent.type === 'login' ? { after: sent.after, groups: sent.groups.map((one) => Buffer.from(one)) } : undefined;
    client.opening = { bytes, first, proposedAtMs: this.context.nowMs(), retries: 0 };
    this.context.propose([bytes]);
  }

  /**
   * Checks that a secret may register the new device key in this request. An access token may register only the key
   * that is derived from that token. An IRC password may register only a key that a gateway has derived itself, and
   * not one that it relays for a client.
   * @returns the refusal, if any
   */
  private refuseSecret({ via }: AssignedClient, { key, code, isRelayed }: OpenRequest) {
    if (this.context.chat.credentialWithKey(keyText(key))) return undefined;
    const { length } = plainCode(code);
    const isMisused =
      length === SECRET_CHARS.token
        ? !isKeyOfToken(key, code)
        : length === SECRET_CHARS.password && (!via || isRelayed);
    return isMisused ? explain(refuse('wrong-code')) : undefined;
  }

  private verifyPasskey(login: Login, proof: PasskeyProof): void {
    const { chat, options } = this.context;
    const refusal = (message: string) => this.refusePasskey(login, message);
    const passkey = chat.credentialWithHash(proof.id)?.passkey;
    if (!passkey) return refusal('this passkey was removed, or belongs to another chat; sign in another way');
    if (Math.abs(options.clock.wallMs() - proof.time) > CHALLENGE_MS)
      return refusal('this sign-in has expired; try again, and if that fails, ask an admin to check the clocks');
    this.budget -= PASSKEY_COST;
    const { origin, publicKey } = passkey;
    // Accept only passkeys of the chat's current or configured former host name. Whoever acquires a name that the chat
    // no longer uses could otherwise trick people into signing sign-in requests with their passkeys.
    const isOfChat = (name = '') => origin.replace(/:\d+$/, '').endsWith(`//${name}`);
    if (options.url && ![new URL(options.url).hostname, options.formerHost].some(isOfChat))
      return refusal('this passkey belongs to an address that the chat no longer has; sign in another way');
    const challenge = passkeyChallenge(login.request.key, proof.time);
    const assertion = { ...proof, publicKey, urls: [origin, options.url ?? origin], challenge };
    this.verifying.add(login.client);
    this.context.send({ type: 'verify', assertion, login });
  }

  private refusePasskey({ client, session, request }: Login, message: string): void {
    this.context.sendTo(client, { type: 'refused', session, nick: request.nick, code: 'bad-passkey', message });
  }

  /** Why this session cannot be opened; undefined if it can. */
  private refuse(
    { nonce }: AssignedClient,
    { key, signature, logId, isRelayed }: OpenRequest,
    session: string,
  ): { readonly code: string; readonly message: string } | undefined {
    const { chat, options } = this.context;
    const { cluster, balancerKey } = options;
    const loginUrls = options.loginUrls?.() ?? [];
    const isSignedWith = (url: string | undefined) => {
      this.budget -= 1;
      return nonce && isProof(key, signature, { nonce, balancer: balancerKey(), cluster, session, url });
    };
    // The request does not say which URL the client included in its signature, so try each configured URL. The
    // signature includes no URL if it comes from a browser at the gateway's own origin, or from a client that is
    // connected directly to a balancer.
    const urls = isRelayed ? [undefined, ...loginUrls] : [undefined];
    if (!urls.some(isSignedWith)) {
      return {
        code: 'bad-proof',
        message: 'authentication failed: the signature is not valid for this key and connection',
      };
    }
    if (logId === '' || logId === chat.logId) return undefined;
    const message = `this cluster was restored or replaced since you last connected (log ID ${chat.logId}, not ${logId})`;
    return { code: 'other-log', message };
  }
}
