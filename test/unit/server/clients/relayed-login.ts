/** Helpers for testing logins that a gateway relays to a server. */
import { loginUrlsOf } from '../../../../src/config/schema';
import { proofOf } from '../../../../src/protocol/wire/proof';
import { openRequest, person, sessionId } from '../../../support/people';
import { ServerHarness } from '../harness';

export const CHAT_URLS = loginUrlsOf({
  url: 'https://chat.example.org/team',
  formerHost: 'old.example.org',
  balancers: [{ id: 1, clients: 'tcp://a:7400', servers: 'tcp://a:7401', url: 'https://a.example.org' }],
});

/**
 * Returns whether a server accepts a relayed login whose signature covers the given URL.
 * @param dialled the URL that the device connected to, or undefined for a signature that covers no URL
 */
export function acceptsLoginAt(dialled: string | undefined): boolean {
  const server = new ServerHarness();
  Object.assign(Reflect.get(server.core, 'options'), { loginUrls: () => CHAT_URLS });
  for (const assignment of [1, 2]) server.assign(assignment);
  server.open(1, 1, 'alice');
  server.pass(10);
  const nonce = server.nonce(2);
  const signature = proofOf(person(1), { nonce, balancer: '', cluster: 'test', session: sessionId(1), url: dialled });
  server.request(2, openRequest(1, nonce, { nick: 'alice', isRelayed: true, signature }));
  server.pass(20);
  return server.toldTo(2, 'welcome').length > 0;
}
