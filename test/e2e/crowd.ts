/** Many clients in one process, with the same code as `synod chat` apart from the terminal. */
import { clientSecurity } from '../../src/cli/common/security';
import { Client } from '../../src/client/session/client';
import type { ClientEvent } from '../../src/client/session/events';
import { loadConfig } from '../../src/config/load';
import { thisMachine } from '../../src/lib/machine';
import { seededRandom } from '../../src/lib/prng';
import type { Transport } from '../../src/protocol/transport/transport';
import { createZeroMqTransport } from '../../src/protocol/transport/zeromq';
import { person } from '../support/people';

export class Crowd {
  private transport: Transport | undefined;
  private readonly clients: Client[] = [];

  /** Connects `count` more clients, and waits until they are online. */
  async join(configFile: string, count: number): Promise<void> {
    const config = loadConfig(configFile);
    const { balancers, cluster, limits } = config;
    this.transport ??= createZeroMqTransport({
      limits: limits.transport,
      random: seededRandom(count),
      security: clientSecurity(config),
    });
    const transport = this.transport;
    const online = Array.from({ length: count }, () => {
      return new Promise<void>((resolve) => {
        const onEvent = (event: ClientEvent) => {
          if (event.type === 'status' && event.state === 'online') resolve();
        };
        const nick = `crowd${this.clients.length}`;
        const endpoints = balancers.map(({ clients }) => clients);
        const client = {
          endpoints,
          cluster,
          nick,
          signer: person(this.clients.length),
          device: 'test',
          history: 0,
          limits: limits.client,
          transport,
          machine: thisMachine,
          onEvent,
        };
        this.clients.push(new Client(client));
      });
    });
    await Promise.all(online);
  }

  async leave(): Promise<void> {
    for (const client of this.clients) client.dispose();
    await this.transport?.close();
  }
}
