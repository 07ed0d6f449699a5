/** Cluster membership in the replicated state. */
import { ChatMachine } from '../../../src/chat/machine';

test('a change of cluster membership is applied even before the log has an ID', () => {
  const state = new ChatMachine();
  const change = { generation: 1, tickets: [{ id: 2, disk: '0'.repeat(16), process: '0'.repeat(16) }] };
  state.apply(0, { time: 0, monotonicTime: 0, entries: [{ type: 'members', change }] });
  expect(state.cluster.change).toEqual(change);
});
