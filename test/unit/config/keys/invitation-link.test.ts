import { linkOf } from '../../../../src/client/session/invitations';
import { baseLinkOf, DEFAULT_URL, parseInvitation } from '../../../../src/config/keys/invitation-link';
import type { KeyFile } from '../../../../src/config/keys/key-file';
import { newKeyPair } from '../../../../src/protocol/transport/security';

const WEB_APP = 'https://chat.example.org/team/';
const OWN = { join: 'ABCD-EFGH', nick: 'Zoë', room: 'c&c+#' };
const PERSON = { code: 'ABCDEFGH', nick: OWN.nick, room: OWN.room };

function keyFor([address = '', ...others]: readonly string[]): KeyFile {
  const balancer = { address, others, publicKey: newKeyPair().publicKey };
  return { cluster: 'team-1.b_c', holder: 'client', ...newKeyPair(), balancer, url: WEB_APP };
}

test.each([
  [['tcp://node1:7400']],
  [['tcp://10.0.0.1:7400', 'tcp://node-2.example.org:7408']],
  [['tcp://[::1]:7400', 'tcp://[2001:db8::7]:7408']],
])('an invitation link for the addresses %j parses back to its key file, code, nick and room', (endpoints) => {
  const key = keyFor(endpoints);
  const link = linkOf(baseLinkOf(WEB_APP, endpoints, key), OWN);
  expect(parseInvitation(` ${link}\n`)).toEqual({ ...PERSON, key });
  // A browser does not rewrite the link, and sends only the part before `#` to the server.
  expect([new URL(link).href, link.split('#')[0]]).toEqual([link, WEB_APP]);
  expect(link).not.toMatch(/[[\]\s]/);
});

test('a link without keys has only the code and the nick', () => {
  const link = linkOf(baseLinkOf(DEFAULT_URL, ['tcp://node1:7400'], undefined), { join: 'ABCD', nick: 'bob' });
  expect([link, parseInvitation(link)]).toEqual([`${DEFAULT_URL}/#join=ABCD/nick=bob`, { code: 'ABCD', nick: 'bob' }]);
});

describe('an invitation link is rejected', () => {
  const endpoints = ['tcp://[::1]:7400', 'tcp://node2:7408'];
  const link = linkOf(baseLinkOf(WEB_APP, endpoints, keyFor(endpoints)), OWN);

  test('if it is truncated anywhere', () => {
    const cuts = Array.from(link, (_, length) => link.slice(0, length));
    expect(cuts.filter((cut) => parseInvitation(cut)?.key)).toEqual([]);
    expect(cuts.filter((cut) => cut.includes('/cluster') && parseInvitation(cut))).toEqual([]);
  });

  test.each([
    ['without a code', link.replace('join=ABCDEFGH/', '')],
    ['if it leads to a remote host without TLS', link.replace('https:', 'http:')],
    ['with an invalid address', link.replace(':7408', '')],
    ['with too long a key', `${link}AAAA`],
  ])('in this case: %s', (_, spoiled) => expect(parseInvitation(spoiled)).toBeUndefined());
});
