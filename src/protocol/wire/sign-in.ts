/** What the web app and a gateway agree on for single sign-on. */

/**
 * The HTTP header that carries the form-encoded parameters of a single sign-on step. A header is used instead of the
 * URL because proxies do not log it, and other sites cannot make a browser send it.
 */
export const SIGN_IN_HEADER = 'synod-sign-in';

/**
 * The bytes that a device signs to show that it has received the identity provider's response. Nothing else that a
 * device signs has the same prefix.
 */
export function signedAnswer(answer: string): Uint8Array {
  return new TextEncoder().encode(`synod single sign-on 1\0${answer}`);
}
