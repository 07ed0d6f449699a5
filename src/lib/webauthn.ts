/**
 * Verifies what a passkey has signed, which Web Authentication calls an assertion. `@simplewebauthn/server` does the
 * verification (ADR 99). This file converts the stored key for it, and adds the rules that it does not have.
 */
import { createPublicKey } from 'node:crypto';
import { verifyAuthenticationResponse } from '@simplewebauthn/server';
import { cose, isoCBOR } from '@simplewebauthn/server/helpers';
import { keyText as base64url } from './signer';

/** What a passkey has signed, and what the server expects of it. */
export interface Assertion extends Readonly<Record<'clientData' | 'authenticatorData' | 'signature', Uint8Array>> {
  readonly id: string;
  /** SPKI, in base64url. */
  readonly publicKey: string;
  /** The URLs at which the passkey may be used. */
  readonly urls: readonly string[];
  readonly challenge: Uint8Array;
}

/**
 * The library parses an assertion before it checks the signature, so a long one would let a member slow the server down.
 * A real one has about 400 bytes, or 800 with the largest RSA key that can be stored.
 */
const MAX_BYTES = 1536;

/** Verifies a passkey's signature (a WebAuthn assertion). Never rejects: for malformed input, it resolves to false. */
export async function isValidAssertion(assertion: Assertion): Promise<boolean> {
  const { id, clientData, authenticatorData, signature } = assertion;
  if (clientData.length + authenticatorData.length + signature.length > MAX_BYTES) return false;
  try {
    // The library accepts an assertion from a frame of another site, and cannot ignore the port on localhost.
    const { origin, crossOrigin } = JSON.parse(Buffer.from(clientData).toString());
    if (crossOrigin || !assertion.urls.some((url) => siteOf(url) === siteOf(origin))) return false;
    const response = {
      clientDataJSON: base64url(clientData),
      authenticatorData: base64url(authenticatorData),
      signature: base64url(signature),
    };
    const { verified } = await verifyAuthenticationResponse({
      response: { type: 'public-key', id, rawId: id, response, clientExtensionResults: {} },
      // With a stored counter of 0, every signature counter is accepted. Synchronized passkeys have none (ADR 55).
      credential: { id, publicKey: coseKeyOf(assertion.publicKey), counter: 0 },
      expectedChallenge: base64url(assertion.challenge),
      expectedOrigin: origin,
      expectedRPID: new URL(origin).hostname,
      requireUserVerification: true,
    });
    return verified;
  } catch {
    return false;
  }
}

/** The origin of a URL. On `localhost` the port is ignored, because the gateways of a local cluster differ only by port. */
function siteOf(url: string): string {
  const { hostname, origin } = new URL(url);
  return hostname === 'localhost' ? hostname : origin;
}

/**
 * Converts a key from SPKI, in which it is stored, to COSE (RFC 9053), which the library needs.
 * @throws for any other curve or RSA exponent, because members choose the key, and could make the check slow
 */
function coseKeyOf(spki: string) {
  const { COSEKEYS: KEY, COSEKTY: TYPE, COSEALG: ALG, COSECRV: CURVE } = cose;
  const key = createPublicKey({ key: Buffer.from(spki, 'base64url'), format: 'der', type: 'spki' });
  const { crv, x, y, n, e } = key.export({ format: 'jwk' });
  const bytes = (text = '') => new Uint8Array(Buffer.from(text, 'base64url'));
  const encode = (type: number, algorithm: number, ...parameters: (readonly [number, number | Uint8Array])[]) =>
    isoCBOR.encode(new Map([[KEY.kty, type], [KEY.alg, algorithm], ...parameters]));
  if (crv === 'Ed25519') return encode(TYPE.OKP, ALG.EdDSA, [KEY.crv, CURVE.ED25519], [KEY.x, bytes(x)]);
  if (crv === 'P-256') return encode(TYPE.EC2, ALG.ES256, [KEY.crv, CURVE.P256], [KEY.x, bytes(x)], [KEY.y, bytes(y)]);
  // "AQAB" is the usual exponent, 65,537.
  if (e === 'AQAB') return encode(TYPE.RSA, ALG.RS256, [KEY.n, bytes(n)], [KEY.e, bytes(e)]);
  throw new Error('a passkey must use Ed25519, P-256, or RSA with the exponent 65,537');
}
