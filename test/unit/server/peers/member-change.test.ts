import type { MemberReport } from '../../../../src/protocol/wire/peer';
import { ChangeOfMembers } from '../../../../src/server/peers/member-change';

const ticketOf = (id: number) => ({ id, disk: `disk ${id}`, process: `process ${id}` });

/** Returns status reports for a cluster with the members 2, 3 and 4. Server 2 is the leader, and server 1 was removed earlier. */
function reports(ids: readonly number[], others: Partial<MemberReport> = {}): MemberReport[] {
  const common = { speaks: 14, version: 14, logId: 'a', generation: 1, members: [2, 3, 4], used: [1, 2, 3, 4] };
  return ids.map((id) => {
    const own = { id, connected: [2, 3, 4, 5, 6], committed: 100, votes: true, leads: id === 2, ticket: ticketOf(id) };
    return { ...common, ...own, ...others };
  });
}

test('replacing a dead server proposes a membership change with the consent (ticket) of each future member', () => {
  const change = { generation: 2, tickets: [2, 3, 5].map(ticketOf) };
  expect(new ChangeOfMembers([5], [4]).next(reports([5, 3, 2]))).toEqual({ type: 'propose', to: 2, change });
});

const FOREIGN_LOG = 'has the log of another cluster; stop it, move its data folder away, and start it again';

test.each([
  [{ committed: 50 }, 'is catching up'],
  [{ ticket: undefined }, 'is catching up'],
  [{ restored: 425 }, 'is getting the history: 42 %'],
  [{ connected: [2] }, 'has no connection to server 3'],
  [{ logId: 'b' }, FOREIGN_LOG],
  [{ logId: 'b', committed: 900, generation: 0 }, FOREIGN_LOG],
])('a membership change waits for a new server that is not ready (its status: %j)', (lack, reason) => {
  const step = new ChangeOfMembers([5], [4]).next([...reports([2, 3]), ...reports([5], lack)]);
  expect(step).toEqual({ type: 'wait', reasons: [`server 5 ${reason}`] });
});

test('a membership change is proposed once the new server has caught up with the rounds that were committed at the previous status poll', () => {
  const change = new ChangeOfMembers([5], [4]);
  expect(change.next(reports([2, 3])).type).toBe('wait');
  expect(change.next([...reports([2, 3], { committed: 120 }), ...reports([5])]).type).toBe('propose');
});

test('a membership change is complete once all members report the new membership', () => {
  const change = new ChangeOfMembers([5], [4]);
  const after = { generation: 2, members: [2, 3, 5], committed: 101 };
  expect(change.next([...reports([2, 5], after), ...reports([3])]).type).toBe('wait');
  expect(change.next(reports([2, 3, 5], after))).toEqual({ type: 'done', generation: 2, members: [2, 3, 5] });
});

test.each([
  [[1], [4], {}, 'the server id 1 was used before; choose 5'],
  [[], [4], {}, 'would have 2 members'],
  [[], [3, 4], { members: [2, 3, 4, 5, 6] }, 'would leave no majority'],
])(
  'an unsafe membership change is refused with a reason (add servers %j, remove %j, cluster state %j)',
  (add, remove, state, reason) => {
    expect(new ChangeOfMembers(add, remove).objection(reports([2, 3, 4], state))).toContain(reason);
  },
);

test('cancelling the addition of a server that never joined finishes even while a member is down, but completing a membership change waits for that member', () => {
  expect(new ChangeOfMembers([], [5]).next(reports([2, 3])).type).toBe('done');
  expect(new ChangeOfMembers([], [1]).next(reports([2, 3])).type).toBe('wait');
});
