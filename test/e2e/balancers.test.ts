/** Tests failover between two real balancer processes, which fail one after the other. */

import path from 'node:path';
import { Cluster, synod } from '../support/harness/cluster';
import { ircAccount } from '../support/harness/irc-account';
import { IrcClient } from '../support/harness/irc-client';
import { checkTranscripts, Load } from '../support/harness/load';

const anna = new IrcClient('anna', ['PASS anna:sesame']);
let cluster: Cluster;
afterAll(() => {
  anna.close();
  return cluster.stop();
});

test('no message or session is lost when one balancer is killed, and later the other freezes', async () => {
  cluster = await Cluster.create({ servers: 1, balancers: 2 });
  // All clients start on the first balancer.
  cluster.startBalancer(1);
  cluster.startServer(1);
  await cluster.untilLogged('balancer', /ready/);
  await ircAccount(cluster.config, 'anna', 'sesame');
  await anna.enter(await cluster.startGateway());
  await anna.does('JOIN #lobby');
  const load = await Load.start(cluster, 2);

  await cluster.addBalancer(2);
  await cluster.signal('balancer', 'SIGKILL');
  // Besides the test's clients, the balancer counts two sessions of the gateway: its own, and that of its push sender.
  await cluster.until(({ balancers }) => balancers[1]?.clients === 5, 'everybody on the second one');
  await load.acks(50);
  await cluster.addBalancer(1);
  await cluster.signal('balancer 2', 'SIGSTOP');
  await load.acks(200);
  await load.stop();

  checkTranscripts(load.clients);
  const texts = load.clients[0]?.transcript().map(({ text }) => text) ?? [];
  await anna.until(new RegExp(`:${texts.at(-1)}$`));
  expect(anna.heard('#lobby')).toEqual(texts);
  expect(anna.lines.filter((line) => / (?:QUIT|PART)\b/.test(line))).toEqual([]);
  expect(load.clients.flatMap(({ events }) => events).filter(({ event }) => event === 'offline')).toEqual([]);

  // A client that has only a key file, and no configuration, must also fail over to the second balancer.
  await cluster.signal('balancer 2', 'SIGCONT');
  await cluster.signal('balancer', 'SIGTERM');
  const history = await synod(['history', '--key', path.join(cluster.folder, 'keys/client.key'), '--to', '1']);
  expect(history).toEqual({ status: 0, stderr: '', stdout: expect.stringContaining(String(texts[0])) });
}, 180_000);
