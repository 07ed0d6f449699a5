/** Which URL a login through a gateway signs (ADR 69). */
import { KnownAddresses } from '../../../../src/config/keys/known-addresses';
import { isProof } from '../../../../src/protocol/wire/proof';
import { eventsIn, NONCE, requestsIn, Script, SESSION } from './script';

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

describe('a client whose server says that all servers accept a signed URL', () => {
  const AT_CHAT = { url: CHAT, chatUrl: CHAT };
  let addressBook: KnownAddresses;
  beforeEach(() => {
    addressBook = new KnownAddresses({ url: CHAT, balancers: ['tcp://a:1'], gateways: [] });
  });

  function challenged(bindsLogins: boolean, dialled?: typeof AT_CHAT): Script {
    const script = new Script({ addressBook, ...(dialled && { dialled }) });
    script.deaf = true;
    return script.assigned(1).says({ type: 'login-challenge', nonce: NONCE, bindsLogins });
  }

  test.each([
    ['a balancer', undefined],
    ['a gateway', AT_CHAT],
  ])('at %s gives no relay the old signature from then on, whatever the relay claims', (_, dialled) => {
    challenged(true, dialled).welcome();
    challenged(false, { url: ALIAS, chatUrl: CHAT }).welcome();
    for (const chatUrl of [CHAT, undefined]) {
      const script = new Script({ addressBook, dialled: { url: ALIAS, chatUrl } }).assigned(1);
      expect(new Set(signedUrls(script.refused('bad-proof').assigned(2)))).toEqual(new Set([ALIAS]));
    }
  });

  test('does not take the word of a relay for that of the balancer at which the login then succeeds', () => {
    challenged(true).welcome();
    const options: ConstructorParameters<typeof Script>[0] = { addressBook, dialled: { url: ALIAS, chatUrl: CHAT } };
    const script = new Script(options).assigned(1).says({ type: 'login-challenge', nonce: NONCE, bindsLogins: false });
    delete options.dialled;
    script.assigned(2).welcome();
    expect(addressBook.requiresBinding()).toBe(true);
  });

  test('says what to do if the chat no longer has the URL that it must sign', () => {
    challenged(true).welcome();
    const script = new Script({ addressBook, dialled: AT_CHAT }).assigned(1);
    expect(eventsIn(script.refused('bad-proof').look(), 'status').at(-1)?.reason).toBe(
      `the chat refuses logins at ${CHAT}; if this lasts, ask an admin for its present address`,
    );
  });

  test('keeps the old signature if it needed that to get in, as through a tunnel', () => {
    challenged(true, { url: ALIAS, chatUrl: CHAT }).refused('bad-proof').welcome();
    expect(addressBook.requiresBinding()).toBe(false);
  });

  test('gives it again once a balancer has led it to a server of 0.4.0, and not after a mere change of servers', () => {
    challenged(true).welcome();
    new Script({ addressBook }).online();
    expect(addressBook.requiresBinding()).toBe(true);
    const script = new Script({ addressBook });
    script.deaf = true;
    script.assigned(1).says({ type: 'error', id: 0, seq: 0, code: 'bad-request', message: 'unknown kind' });
    script.says({ type: 'challenge', nonce: NONCE }).welcome();
    expect(addressBook.requiresBinding()).toBe(false);
  });
});
