/** What the web app and a gateway agree on for single sign-on. */

/** The header with the form-encoded parameters of a sign-in step. Unlike a URL, proxies do not log it, and other sites cannot send it. */
export const SIGN_IN_HEADER = 'synod-sign-in';

/** What a device signs to show that it has received the provider's answer. Nothing else that it signs has this prefix. */
export function signedAnswer(answer: string): Uint8Array {
  return new TextEncoder().encode(`synod single sign-on 1\0${answer}`);
}
