/**
 * Tokens for bots, webhooks and users' own programs (ADR 43). One string contains all that a program needs:
 *
 *   synod_SECRET.LINK
 *
 * The key of the token's device is derived from SECRET, which a login does not reveal (ADR 97). LINK says how to reach the cluster: an
 * invitation link without a code, in base64url. The HTTP API needs no LINK, and a webhook's URL contains only the SECRET.
 * Slack's libraries get the SECRET after the prefixes that they expect, `xoxb-` and `xapp-`.
 */
import { keyOfToken, signerOfKey } from '../../lib/secret-keys';
import { sealToken } from '../../protocol/wire/sealed-token';
import { parseInvitation } from './invitation-link';
import type { KeyFile } from './key-file';

export interface Token {
  readonly secret: string;
  /** The client key and balancer addresses in the token; undefined if it has no LINK part. */
  readonly clientKey: KeyFile | undefined;
}

/**
 * Parses a token. Secrets have 26 characters, or 24 if they were issued in data format 19.
 * @returns undefined if the text is malformed
 */
export function parseToken(token: string): Token | undefined {
  const [, secret, encoded] =
    /^(?:synod_|xoxb-|xapp-)?([2-9a-z]{26}|[2-9a-z]{24})(?:\.([\w-]{1,2000}))?$/.exec(token) ?? [];
  if (!secret) return undefined;
  const link = encoded && Buffer.from(encoded, 'base64url').toString().replace('#', '#join=-/');
  return { secret, clientKey: link ? parseInvitation(link)?.key : undefined };
}

/** The client options for logging in with a token. The nick is empty because the servers supply it. */
export function identityOfToken(secret: string) {
  return { signer: signerOfKey(keyOfToken(secret)), code: sealToken(secret), isToken: true, nick: '' };
}
