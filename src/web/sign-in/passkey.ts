/** The browser's side of creating a passkey and signing in with one (WebAuthn). The servers do the verification. */

import { sha256 } from '#crypto';
import { type AckEvent, type ErrorEvent, errorEvent } from '../../client/session/events';
import { systemClock } from '../../lib/machine';
import { keyText } from '../../lib/signer';
import { passkeyChallenge } from '../../protocol/wire/proof';
import type { Chat } from '../core/chat';
import { deviceName } from '../core/socket';
import { keyForSignIn, signIn } from './attempt';

/** The COSE numbers of ES256, EdDSA and RS256. */
const ALGORITHMS = [-7, -8, -257];
const PROMPT_MS = 5 * 60_000;

/** Whether passkeys can be used here. Browsers refuse them if the page's host is an IP address. */
export function hasPasskeys(): boolean {
  return 'PublicKeyCredential' in window && !/^[\d.]+$|:/.test(location.hostname);
}

export async function createPasskey({ requests, model }: Chat): Promise<AckEvent | ErrorEvent> {
  const { nick, person } = model;
  const encoder = new TextEncoder();
  // Derive a stable user ID, so that a new passkey replaces a revoked one in the password manager.
  const id = encoder.encode(sha256(encoder.encode(`${location.host} ${person} ${nick}`)));
  const publicKey: PublicKeyCredentialCreationOptions = {
    rp: { name: location.host },
    user: { id, name: nick, displayName: nick },
    // Nothing checks this challenge: the session already proves who registers the key.
    challenge: id,
    pubKeyCredParams: ALGORITHMS.map((alg) => ({ type: 'public-key', alg })),
    authenticatorSelection: { residentKey: 'required', userVerification: 'required' },
    timeout: PROMPT_MS,
  };
  const credential = (await navigator.credentials
    .create({ publicKey })
    .catch(() => null)) as PublicKeyCredential | null;
  const spki = (credential?.response as AuthenticatorAttestationResponse | undefined)?.getPublicKey?.();
  if (!credential || !spki)
    return errorEvent('no-passkey', 'No passkey was created. Try again, or get a recovery code.');
  return requests.post({
    type: 'add-passkey',
    name: `passkey from ${deviceName()}`,
    id: idOf(credential),
    origin: location.origin,
    publicKey: keyText(new Uint8Array(spki)),
  });
}

/** Signs in with a passkey and reloads the page. The promise resolves only on failure, with the error. */
export async function signInWithPasskey(): Promise<ErrorEvent> {
  const [signer, time] = await Promise.all([keyForSignIn(), gatewayTime()]);
  const challenge = passkeyChallenge(signer.key, time) as BufferSource;
  const credential = (await navigator.credentials
    .get({ publicKey: { challenge, userVerification: 'required', timeout: PROMPT_MS } })
    .catch(() => null)) as PublicKeyCredential | null;
  if (!credential)
    return errorEvent('no-passkey', 'No passkey was used. Try again, or enter a recovery code or a link.');
  const response = credential.response as AuthenticatorAssertionResponse;
  const passkey = {
    id: idOf(credential),
    time,
    clientData: new Uint8Array(response.clientDataJSON),
    authenticatorData: new Uint8Array(response.authenticatorData),
    signature: new Uint8Array(response.signature),
  };
  return signIn({ signer, passkey });
}

/**
 * Fetches the gateway's time for the passkey challenge, so that a wrong clock on this device cannot prevent signing in.
 */
async function gatewayTime(): Promise<number> {
  const response = await fetch('version', { cache: 'no-store' }).catch(() => undefined);
  return Date.parse(response?.headers.get('date') ?? '') || systemClock.wallMs();
}

function idOf({ rawId }: PublicKeyCredential): string {
  return sha256(new Uint8Array(rawId)).slice(0, 32);
}
