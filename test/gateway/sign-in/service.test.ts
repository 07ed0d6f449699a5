/** The steps of a sign-in that need neither a provider nor a cluster. test/e2e/sign-in.test.ts has the rest. */
import { Requests } from '../../../src/gateway/http/requests';
import { SingleSignOn, type SingleSignOnOptions } from '../../../src/gateway/sign-in/service';
import { createLogger } from '../../../src/lib/log';
import { thisMachine } from '../../../src/lib/machine';
import { issuer, RULES } from '../../chat/vouching';
import { personKey } from '../../people';

jest.mock('../../../src/gateway/sign-in/provider', () => ({
  Provider: { discover: async () => ({ authorizationUrl: async () => 'https://id.example.org/auth' }) },
}));

test('a sign-in expires after ten minutes, and attempts are limited by address', async () => {
  let nowMs = 0;
  const machine = { ...thisMachine, clock: { wallMs: () => nowMs, monotonicMs: () => nowMs } };
  const log = createLogger('gateway', 'error', () => {});
  const options: object = {
    oidc: { issuer },
    rules: RULES,
    readSecret: () => 'secret',
    sealingKey: new Uint8Array(32),
    url: 'https://chat.example.org',
    machine,
    log,
  };
  const service = new SingleSignOn(options as SingleSignOnOptions);
  await service.close();
  const routes = service.routes(new Requests(machine.timers, log));
  const incoming = { headers: { 'synod-sign-in': `key=${personKey(1)}` }, readableEnded: true };
  const send = async (step: string, address = 'office') =>
    routes.request(
      `/sign-in/${step}`,
      { method: step === 'start' ? 'POST' : 'GET' },
      { incoming, outgoing: {}, address },
    );

  const { state } = (await (await send('start')).json()) as { state: string };
  expect((await send(`callback?code=c&state=${state}`)).status).toBe(303);
  nowMs += 10 * 60_000 + 1;
  expect(await (await send(`callback?code=c&state=${state}`)).text()).toMatch(/has expired/);
  for (let attempt = 0; attempt < 200; attempt += 1) await send('start');
  expect([(await send('start')).status, (await send('start', 'home')).status]).toEqual([429, 200]);
});
