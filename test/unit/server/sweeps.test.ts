/** Tests when a leader proposes the sweeps that run timed work, such as pages and reminders. */
import { Reminders } from '../../../src/chat/features/notifications/reminders';
import type { ServerContext } from '../../../src/server/state/context';
import { VirtualCluster } from './virtual';

test('timed work is done although no leader lasts longer than 15 seconds', async () => {
  const cluster = await VirtualCluster.start({ limits: {} });
  const first = cluster.leader();
  await cluster.enter(first, 1);
  await cluster.do(first, 1, 2, { type: 'say', room: 'lobby', text: 'later', kind: 'message' });
  await cluster.pass(20_000);
  await cluster.do(first, 1, 3, {
    type: 'later',
    room: 'lobby',
    index: 1,
    at: cluster.core(first).logClock.now.time + 5000,
    on: true,
  });
  for (let change = 0; change < 3; change += 1) {
    const leader = cluster.leader();
    cluster.kill(leader);
    await cluster.pass(3000);
    await cluster.startServer(leader);
    await cluster.pass(12_000);
  }
  const { chat }: ServerContext = Object(cluster.core(cluster.leader())).context;
  expect(chat.table(Reminders).rows()).toMatchObject([{ isDue: true }]);
});
