/** Tests that no refusal makes a client send a token's secret in any other than its encrypted ("sealed") form (ADR 97). */
import { identityOfToken } from '../../../../src/config/keys/token';
import { requestsIn, Script } from './script';

const SECRET = 'abcdefghjkmnpqrstuvwxyz234';

test.each([
  ['balancer', undefined],
  ['gateway', { url: 'https://former/', chatUrl: undefined }],
])('a client whose token is refused at a %s sends the sealed secret once more, and then gives up', (_, dialled) => {
  const { code, isToken } = identityOfToken(SECRET);
  const script = new Script({ code, isToken, ...(dialled && { dialled }) });
  script.assigned(1).refused('bad-code').refused('bad-code');
  const codes = requestsIn(script.look(), 'open').map((open) => open.code);
  expect([codes, script.session.ended]).toEqual([[code, code], true]);
});

test("the options with which a program logs in do not contain its token's secret", () => {
  expect(JSON.stringify(identityOfToken(SECRET))).not.toContain(SECRET);
});
