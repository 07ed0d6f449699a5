/** Which URL a login through a gateway signs (ADR 69). */
import { isProof } from '../../../src/protocol/wire/proof';
import { eventsIn, NONCE, requestsIn, Script, SESSION } from './script';

const [CHAT, ALIAS] = ['https://chat/', 'https://alias/'];

/** The URLs that the logins since the last look have signed; '' for none. */
function signedUrls(script: Script): readonly (string | undefined)[] {
  const proven = { nonce: NONCE, balancer: '', cluster: 'test', session: SESSION };
  return requestsIn(script.look(), 'open').map(({ key, signature }) =>
    ['', CHAT, ALIAS].find((url) => isProof(key, signature, { ...proven, url: url || undefined })),
  );
}

test('at a known address, a login signs the dialled URL, then none after bad-proof, and the next one the URL again', () => {
  const script = new Script({ dialled: { url: ALIAS, chatUrl: CHAT } }).assigned(1);
  script.refused('bad-proof').refused('bad-proof').welcome().assigned(2);
  expect(signedUrls(script)).toEqual([ALIAS, '', ALIAS]);
});

test("a first login at a link's address ends after bad-proof, unless the chat names that address", () => {
  const [foreign, own] = [ALIAS, CHAT].map((url) =>
    new Script({ dialled: { url, chatUrl: CHAT }, isNewAddress: true }).assigned(1).refused('bad-proof'),
  ) as [Script, Script];
  expect(eventsIn(foreign.look(), 'error')).toMatchObject([{ code: 'other-address' }]);
  expect(signedUrls(own)).toEqual([CHAT, '']);
});

test("after its first login, a newcomer can move to a host's own URL whose server is of 0.4.0", () => {
  const script = new Script({ dialled: { url: ALIAS, chatUrl: CHAT }, isNewAddress: true }).online();
  expect(signedUrls(script.assigned(2).refused('bad-proof'))).toEqual([ALIAS, ALIAS, '']);
});
