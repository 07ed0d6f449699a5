/** The browser's side of single sign-on with OpenID Connect. The gateway's side is in gateway/sign-in/service.ts. */

import { useEffect, useState } from 'preact/hooks';
import { type ErrorEvent, errorEvent } from '../../client/session/events';
import type { DeviceKey } from '../../client/session/identity';
import { keyText } from '../../lib/signer';
import { SIGN_IN_HEADER, signedAnswer } from '../../protocol/wire/sign-in';
import { deviceName } from '../core/socket';
import { deviceKey, load, PENDING_SIGN_INS, save } from '../core/storage';

/**
 * How many unfinished sign-ins are remembered. There can be more than one, as several tabs may be signing in at once.
 */
const MAX_PENDING = 8;

interface Pending {
  readonly state: string;
  readonly consent: string;
  /** The place in the web app to return to. */
  readonly hash: string;
}

/** The configured provider, whose name is '' if there is none; undefined while it is loading. */
export function useProvider() {
  const [provider, setProvider] = useState<{ readonly name: string; readonly isRequired?: boolean }>();
  useEffect(() => {
    fetch('sign-in/provider')
      .then((response) => response.json())
      .then(setProvider, () => setProvider({ name: '' }));
  }, []);
  return provider;
}

/**
 * Sends the browser to the identity provider, or returns the error that prevents it.
 * @param consent a code that links the identity to the user's existing account (see `vouch` in
 * chat/features/accounts/identities.ts)
 */
export async function startSignIn(signer: DeviceKey, consent = ''): Promise<ErrorEvent | undefined> {
  const started = await post<{ url: string; state: string; origin: string }>('start', { key: keyText(signer.key) });
  if ('message' in started) return started;
  // Allow single sign-on only at the chat's public URL. The provider redirects back to that URL, and a browser has a separate device key
  // for each origin.
  if (started.origin !== location.origin) return failure(`you can use single sign-on only at ${started.origin}`);
  const hash = location.hash.startsWith('#join=') ? '' : location.hash;
  const others = load<Pending[]>(PENDING_SIGN_INS) ?? [];
  save(PENDING_SIGN_INS, [...others, { state: started.state, consent, hash }].slice(-MAX_PENDING));
  location.assign(started.url);
}

/** Completes a sign-in with the provider's answer, which is in the URL's fragment. Returns an error if that fails. */
export async function finishSignIn(): Promise<ErrorEvent | undefined> {
  const answer = location.hash.replace('#sign-in=', '');
  const all = load<Pending[]>(PENDING_SIGN_INS) ?? [];
  const pending = all.find(({ state }) => state === new URLSearchParams(answer).get('state'));
  history.replaceState(null, '', location.pathname + (pending?.hash ?? ''));
  // Accept only a sign-in that this browser started. Otherwise an attacker who knows the browser's public key could start a sign-in
  // for it, and send the user a link that completes it.
  if (!pending) return failure('this sign-in was already used, or was not started in this browser');
  save(PENDING_SIGN_INS, all.length > 1 ? all.filter((one) => one !== pending) : undefined);
  const signature = keyText(await (await deviceKey()).sign(signedAnswer(answer)));
  const finished = await post('finish', { answer, signature, consent: pending.consent, device: deviceName() });
  if ('message' in finished) return finished;
  void navigator.storage?.persist?.();
}

async function post<Body extends object>(step: string, fields: Record<string, string>): Promise<Body | ErrorEvent> {
  try {
    const headers = { [SIGN_IN_HEADER]: String(new URLSearchParams(fields)) };
    const response = await fetch(`sign-in/${step}`, { method: 'POST', headers });
    const answer = await response.json();
    return response.ok ? answer : failure(answer.detail);
  } catch {
    return failure('the chat cannot be reached; check your connection, and try again');
  }
}

function failure(message: string): ErrorEvent {
  return errorEvent('not-allowed', message);
}
