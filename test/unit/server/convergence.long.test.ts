/** Tests on real sockets that losing PUB/SUB messages between servers only delays chat messages, and never loses one. */
import type { MessageEvent } from '../../../src/client/session/events';
import { seededRandom } from '../../../src/lib/prng';
import { until } from '../../support/harness/until';
import { LocalCluster } from './local-cluster';

const POSTS = 300;

let cluster: LocalCluster | undefined;
afterEach(async () => {
  await cluster?.stop();
  cluster = undefined;
});

/** Posts on one client while another listens, and waits until every post is acknowledged and has reached the listener. */
async function converse(running: LocalCluster): Promise<readonly MessageEvent[]> {
  const heard: MessageEvent[] = [];
  const joined = new Set<string>();
  let acks = 0;
  const listener = running.client('listener', (event) => {
    if (event.type === 'message') heard.push(event);
    if (event.type === 'room-event' && event.event === 'join') joined.add(event.nick);
  });
  listener.post({ type: 'join', room: 'lobby' });
  // The speaker must join after the listener, because the listener sees only the joins that follow its own.
  await until('the listener has joined', () => joined.has('listener'));
  const speaker = running.client('speaker', (event) => {
    if (event.type === 'ack') acks += 1;
  });
  speaker.post({ type: 'join', room: 'lobby' });
  await until('the speaker has joined', () => joined.has('speaker'));
  for (let number = 1; number <= POSTS; number += 1) {
    speaker.post({ type: 'say', room: 'lobby', text: `line ${number}`, kind: 'message' }, String(number));
    if (number % 10 === 0) await new Promise((resolve) => setTimeout(resolve, 10));
  }
  await until('all is acknowledged and heard', () => acks === POSTS && heard.length === POSTS);
  return heard;
}

test('the servers agree even if a third of all published messages is lost and a tenth arrives late', async () => {
  const policy = (id: number) => ({ random: seededRandom(id), loss: 0.33, reorder: 0.1, late: 5 });
  cluster = await LocalCluster.start(3, policy);
  const heard = await converse(cluster);
  expect(heard.map(({ text }) => text)).toEqual(Array.from({ length: POSTS }, (_, index) => `line ${index + 1}`));
  const { servers } = await cluster.until('three equal servers', ({ servers: all }) => {
    const states = all.map((server) => ('digest' in server ? `${server.applied} ${server.digest}` : server.state));
    return new Set(states).size === 1;
  });
  expect(servers).toHaveLength(3);
  expect(cluster.transports.reduce((sum, { lost }) => sum + lost, 0)).toBeGreaterThan(20);
});

test('a server that receives no broadcasts catches up through requests', async () => {
  const policy = (id: number) => ({ random: seededRandom(id), loss: id === 3 ? 1 : 0, reorder: 0, late: 1 });
  cluster = await LocalCluster.start(3, policy);
  await converse(cluster);
  await cluster.until('three equal servers', ({ servers }) => {
    const positions = servers.map((server) => ('position' in server ? server.position : -1));
    return new Set(positions).size === 1 && (positions[0] ?? 0) >= POSTS;
  });
});
