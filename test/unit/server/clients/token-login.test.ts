/** Tests the first login with a token. Before that login, the log stores only the hash of the token's secret (ADR 97). */
import { hashOfCode } from '../../../../src/chat/values/codes';
import { identityOfToken } from '../../../../src/config/keys/token';
import { proofOf, sessionOf } from '../../../../src/protocol/wire/proof';
import { openRequest, person, salt } from '../../../support/people';
import { ServerHarness } from '../harness';

describe.each([
  ['0.5.0', 'abcdefghjkmnpqrstuvwxyz234'],
  ['0.3.0', 'abcdefghjkmnpqrstuvwxyz2'],
])('a never-used token that was issued by version %s', (_, secret) => {
  const token = identityOfToken(secret);

  /** Attempts a login. @returns the username under which the server accepts it, or the error code */
  function logIn(signer: typeof token.signer, code: string): string | undefined {
    const server = new ServerHarness();
    server.enter(1, 1, 'alice');
    server.submit(1, 1, 2, [{ type: 'add-token', name: '', code: hashOfCode(secret) }]);
    server.pass(50);
    server.assign(2);
    const nonce = server.nonce(2);
    const signature = proofOf(signer, {
      nonce,
      balancer: '',
      cluster: 'test',
      session: sessionOf(signer.key, salt(2)),
    });
    server.request(2, openRequest(2, nonce, { nick: '', key: signer.key, signature, code }));
    server.pass(50);
    return server.toldTo(2, 'welcome')[0]?.nick ?? server.toldTo(2, 'refused')[0]?.code;
  }

  test('logs in with a code that contains neither its secret nor the stored hash', () => {
    for (const hidden of [secret, Buffer.from(secret).toString('hex'), hashOfCode(secret)])
      expect(token.code).not.toContain(hidden);
    expect(logIn(token.signer, token.code)).toBe('alice');
  });

  test('can still log in by sending its secret, as clients of 0.6.0 do after a refusal', () => {
    expect(logIn(token.signer, secret)).toBe('alice');
  });

  test('cannot be claimed by another key that replays its login code or presents the stored hash', () => {
    expect([logIn(person(2), token.code), logIn(person(2), hashOfCode(secret))]).toEqual(['bad-code', 'bad-code']);
  });
});
