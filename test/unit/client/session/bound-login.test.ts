/**
 * When a client logs in through a gateway, its signature covers the URL that it connected to. A malicious site therefore cannot replay
 * the login to the real chat (ADR 69). These tests check which URL the client signs.
 */
import { isProof } from '../../../../src/protocol/wire/proof';
import { eventsIn, NONCE, requestsIn, Script, SESSION } from './script';

const CHAT = 'https://chat/';
const RELAY = 'https://relay/';

/** Returns the URL that each login since the last `script.look()` has signed, or '' for a login that signed no URL. */
function signedUrls(script: Script): readonly (string | undefined)[] {
  const proven = { nonce: NONCE, balancer: '', cluster: 'test', session: SESSION };
  return requestsIn(script.look(), 'open').map(({ key, signature }) =>
    ['', CHAT, RELAY].find((url) => isProof(key, signature, { ...proven, url: url || undefined })),
  );
}

test('a login directly at a balancer, without a gateway, includes no URL in its signature', () => {
  expect(signedUrls(new Script().assigned(1))).toEqual(['']);
});

test.each([CHAT, RELAY, undefined])(
  "a login signs only the URL that the client connected to, even after refusals, when the gateway claims that the chat's URL is %s",
  (chatUrl) => {
    const script = new Script({ dialled: { url: RELAY, chatUrl } }).assigned(1);
    script.refused('bad-proof').refused('bad-proof').assigned(2).welcome().assigned(1);
    expect(signedUrls(script)).toEqual([RELAY, RELAY, RELAY]);
  },
);

test('if the chat refuses logins at the dialled URL, the client shows advice until a login succeeds', () => {
  const script = new Script({ dialled: { url: CHAT, chatUrl: CHAT } }).assigned(1);
  expect(eventsIn(script.refused('bad-proof').look(), 'status').at(-1)?.reason).toBe(
    `the chat refuses logins at ${CHAT}; if this lasts, ask an admin for the "url" in its configuration`,
  );
  expect(script.session.refusal).toContain(CHAT);
  expect(script.welcome().session.refusal).toBe('');
});
