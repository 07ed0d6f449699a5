/**
 * Tokens of bots, hooks and people's own programs (ADR 43). All that a program needs is in one word:
 *
 *   synod_SECRET.WAY
 *
 * SECRET is a code that lets a device in, and the key of that device follows from it. WAY is how to reach the cluster: a link
 * (invitation-link.ts) in base64url. HTTP needs no WAY, and the address of a hook has only the SECRET.
 */
import { createHash } from 'node:crypto';
import { keyOfSeed, signerOfKey } from '../../lib/secret-keys';
import type { Signer } from '../../lib/signer';
import { parseInvitation } from './invitation-link';
import type { KeyFile } from './key-file';

export interface Token {
  readonly secret: string;
  /** undefined: it has none, or its cluster runs without keys. */
  readonly way: KeyFile | undefined;
}

/** @returns undefined: it has not the form of a token */
export function parseToken(token: string): Token | undefined {
  const [, secret, way] = /^(?:synod_)?([2-9a-z]{24})(?:\.([\w-]{1,2000}))?$/.exec(token) ?? [];
  if (!secret) return undefined;
  const link = way && Buffer.from(way, 'base64url').toString().replace('#', '#join=-/');
  return { secret, way: link ? parseInvitation(link)?.key : undefined };
}

/** The secret key of a token's device (lib/secret-keys.ts). The secret is random and long, so one hash is enough. */
export function keyOfToken(secret: string): string {
  return keyOfSeed(createHash('sha256').update(`synod token ${secret}`).digest());
}

/** The options of a client that has this token. The servers tell it its nick. */
export function identityOfToken(secret: string): { readonly signer: Signer; readonly code: string; readonly nick: '' } {
  return { signer: signerOfKey(keyOfToken(secret)), code: secret, nick: '' };
}
