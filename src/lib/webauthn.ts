/** Verifies what a passkey has signed (Web Authentication, level 3, section 7.2). */
import { createHash, createPublicKey, verify } from 'node:crypto';

export interface Assertion {
  readonly clientData: Uint8Array;
  readonly authenticatorData: Uint8Array;
  readonly signature: Uint8Array;
}

export interface Expected {
  /** SPKI, in base64url. */
  readonly publicKey: string;
  /** The URLs at which the passkey may be used. */
  readonly urls: readonly string[];
  readonly challenge: Uint8Array;
}

/** Authenticator data begins with the SHA-256 of the relying party's ID, which is the host name, and a byte of flags. */
const FLAGS_AT = 32;
const USER_PRESENT_AND_VERIFIED = 0b101;

/**
 * Verifies a passkey's signature (a WebAuthn assertion), and returns false for malformed input. The signature counter
 * is ignored, because synchronized passkeys have none.
 */
export function isAssertion({ clientData, authenticatorData, signature }: Assertion, expected: Expected): boolean {
  try {
    const { type, challenge, origin, crossOrigin } = JSON.parse(Buffer.from(clientData).toString());
    const key = createPublicKey({ key: Buffer.from(expected.publicKey, 'base64url'), format: 'der', type: 'spki' });
    const { namedCurve, publicExponent } = key.asymmetricKeyDetails ?? {};
    const isEdDsa = key.asymmetricKeyType === 'ed25519';
    return (
      type === 'webauthn.get' &&
      challenge === Buffer.from(expected.challenge).toString('base64url') &&
      !crossOrigin &&
      expected.urls.some((url) => siteOf(url) === siteOf(origin)) &&
      sha256(new URL(origin).hostname).equals(authenticatorData.subarray(0, FLAGS_AT)) &&
      ((authenticatorData[FLAGS_AT] ?? 0) & USER_PRESENT_AND_VERIFIED) === USER_PRESENT_AND_VERIFIED &&
      // Allow only the usual key types. Members supply their own public keys, and another curve or RSA exponent could
      // make verification slow.
      (isEdDsa || namedCurve === 'prime256v1' || Number(publicExponent) === 65_537) &&
      verify(isEdDsa ? null : 'sha256', Buffer.concat([authenticatorData, sha256(clientData)]), key, signature)
    );
  } catch {
    return false;
  }
}

/** The origin of a URL. On `localhost` the port is ignored, because the gateways of a local cluster differ only by port. */
function siteOf(url: string): string {
  const { hostname, origin } = new URL(url);
  return hostname === 'localhost' ? hostname : origin;
}

function sha256(data: Uint8Array | string): Buffer {
  return createHash('sha256').update(data).digest();
}
