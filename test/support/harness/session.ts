/** A session in the test's own process, for commands that `synod chat --json` does not offer. */
import { targetOf } from '../../../src/cli/chat/target';
import { ChatSession } from '../../../src/client/session/chat-session';
import { Client, type ConnectOptions } from '../../../src/client/session/client';
import { freshRandom, thisMachine } from '../../../src/lib/machine';
import { createZeroMqTransport } from '../../../src/protocol/transport/zeromq';
import { person } from '../people';

/** Opens a session. `key` is the number from which `person` derives the device's test key. */
export function openSession(config: string, key: number, more: Partial<ConnectOptions>) {
  const { endpoints, cluster, limits, security, baseLink } = targetOf({ config });
  const transport = createZeroMqTransport({ limits: limits.transport, random: freshRandom(), security });
  const where = { endpoints, cluster, limits: limits.client, transport, machine: thisMachine, baseLink };
  const who = { signer: person(key), nick: 'stranger', device: 'laptop', history: 0 };
  const session = new ChatSession((hooks) => new Client({ ...where, ...who, ...more, ...hooks }), { onEvent() {} });
  const close = () => {
    session.drop();
    return transport.close();
  };
  return { session, close };
}
