/** Which URL a login through a gateway signs (ADR 69). */
import { isProof } from '../../../../src/protocol/wire/proof';
import { NONCE, requestsIn, Script, SESSION } from './script';

const [CHAT, ALIAS] = ['https://chat/', 'https://alias/'];

/** The URLs that the logins since the last look have signed; '' for none. */
function signedUrls(script: Script): readonly (string | undefined)[] {
  const proven = { nonce: NONCE, balancer: '', cluster: 'test', session: SESSION };
  return requestsIn(script.look(), 'open').map(({ key, signature }) =>
    ['', CHAT, ALIAS].find((url) => isProof(key, signature, { ...proven, url: url || undefined })),
  );
}

test('a login signs the dialled URL, then none after bad-proof, and the next one the URL again', () => {
  const script = new Script({ dialled: { url: ALIAS, chatUrl: CHAT } }).assigned(1);
  script.refused('bad-proof').refused('bad-proof').welcome().assigned(2);
  expect(signedUrls(script)).toEqual([ALIAS, '', ALIAS]);
});
