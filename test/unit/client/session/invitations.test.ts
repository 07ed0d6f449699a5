/** Tests, against a simulated cluster, what a client tells its user about the sign-in credentials that the user creates. */
import { Client } from '../../../../src/client/session/client';
import type { ClientEvent } from '../../../../src/client/session/events';
import { thisMachine } from '../../../../src/lib/machine';
import { person, personKey, sessionId } from '../../../support/people';
import { CLUSTER, ModelTransport } from './model-transport';
import { LIMITS } from './script';

test.each([
  [{ type: 'add-password', name: '' }, { nick: 'alice' }],
  [{ type: 'invite' }, { link: expect.stringMatching(/nick=alice$/) }],
] as const)(
  "the request %j, made before login completes, returns the account's nick and not the default one",
  async (invitation, expected) => {
    const { cluster, transport } = new ModelTransport();
    const who = { session: sessionId(1, 1), key: personKey(1), device: '', code: '', nick: 'alice', named: true };
    const nothing = { position: 0, epoch: '', settled: 0, anonymous: false, resume: false };
    cluster.apply({ type: 'open', ...who, server: 1, assignment: 'other', ...nothing });
    const outcome = Promise.withResolvers<ClientEvent>();
    const client = new Client({
      ...{ endpoints: ['tcp://127.0.0.1:7300'], cluster: CLUSTER, nick: 'login', signer: person(1), device: 'laptop' },
      ...{ history: 0, limits: LIMITS, transport, machine: thisMachine, baseLink: () => 'https://chat.example/' },
      onEvent: (event) => ['invited', 'error'].includes(event.type) && outcome.resolve(event),
    });
    client.invite(invitation);
    expect(await outcome.promise.finally(() => client.dispose())).toMatchObject(expected);
  },
);
