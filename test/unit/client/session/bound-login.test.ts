/** Which URL a login through a gateway signs (ADR 69). */
import { isProof } from '../../../../src/protocol/wire/proof';
import { eventsIn, NONCE, requestsIn, Script, SESSION } from './script';

const [CHAT, RELAY] = ['https://chat/', 'https://relay/'];

/** The URLs that the logins since the last look have signed; '' for none. */
function signedUrls(script: Script): readonly (string | undefined)[] {
  const proven = { nonce: NONCE, balancer: '', cluster: 'test', session: SESSION };
  return requestsIn(script.look(), 'open').map(({ key, signature }) =>
    ['', CHAT, RELAY].find((url) => isProof(key, signature, { ...proven, url: url || undefined })),
  );
}

test('a login at a balancer signs no URL', () => {
  expect(signedUrls(new Script().assigned(1))).toEqual(['']);
});

test.each([CHAT, RELAY, undefined])(
  'a gateway that gives %s as the URL of its chat gets only signatures of its own URL, even after it refuses them',
  (chatUrl) => {
    const script = new Script({ dialled: { url: RELAY, chatUrl } }).assigned(1);
    script.refused('bad-proof').refused('bad-proof').assigned(2).welcome().assigned(1);
    expect(signedUrls(script)).toEqual([RELAY, RELAY, RELAY]);
  },
);

test('a client whose URL the chat refuses says what to do, until it is welcomed', () => {
  const script = new Script({ dialled: { url: CHAT, chatUrl: CHAT } }).assigned(1);
  expect(eventsIn(script.refused('bad-proof').look(), 'status').at(-1)?.reason).toBe(
    `the chat refuses logins at ${CHAT}; if this lasts, ask an admin for the "url" in its configuration`,
  );
  expect(script.session.refusal).toContain(CHAT);
  expect(script.welcome().session.refusal).toBe('');
});
