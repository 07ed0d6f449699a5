/** `synod post --urgent` with a bot's token, and with real servers. */
import { Cluster, synod } from '../support/harness/cluster';
import type { JsonClient } from '../support/harness/json-client';

let cluster: Cluster;
let bob: JsonClient;
let token: string;

beforeAll(async () => {
  cluster = await Cluster.start();
  bob = cluster.client('bob');
  await bob.joined();
  token = await bob.add('bot', 'monitor');
});
afterAll(() => cluster.stop());

const post = (input: string, ...flags: string[]) =>
  synod(['post', '--config', cluster.config, '--urgent', ...flags], input, { ...process.env, SYNOD_TOKEN: token });
const nextEscalation = () =>
  bob.next((event) => 'state' in event && event.state === 'waiting' && 'called' in event, 'a call');

test('synod post --urgent posts a message that pages nobody, and exits with 67', async () => {
  const { status, stderr } = await post('@nobody it failed', '--wait');
  expect([status, stderr]).toEqual([
    67,
    expect.stringMatching(/@nobody notified nobody.*mentions nobody else in this room/s),
  ]);
});

test('synod post --urgent --wait exits with 68 if the message is deleted', async () => {
  await bob.command('/pause 1h');
  await bob.command('/allow-urgent off');
  const paged = nextEscalation();
  const posted = post('@bob it failed', '--wait');
  await bob.command(`/delete #${(await paged).index}`);
  expect(await posted).toMatchObject({ status: 68, stderr: expect.stringContaining('was deleted') });
});

test('synod post --urgent --wait survives the loss of the leader, and prints who has acknowledged', async () => {
  const paged = nextEscalation();
  const posted = post('@bob it failed\nlog 1\nlog 2\n', '--wait', '--code');
  await paged;
  await cluster.signal(`server ${(await cluster.status()).leader}`, 'SIGKILL');
  await bob.command('/ack');
  expect(await posted).toMatchObject({
    status: 0,
    stdout: 'acknowledged by bob\n',
    stderr: expect.stringContaining('bob has paused notifications'),
  });
});
