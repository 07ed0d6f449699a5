/**
 * Tests what happens to the copy of a post that is stuck on a follower, while its client posts it through another server and
 * deletes it (ADR 37).
 */
import { DEFAULT_LIMITS, DEFAULT_TIMEOUTS, limitsOf } from '../../../src/config/limits';
import { JOURNAL } from '../../../src/store/journal/journal';
import { say } from './harness';
import { VirtualCluster } from './virtual';

const { requestTimeoutMs } = limitsOf(DEFAULT_TIMEOUTS, DEFAULT_LIMITS).paxos;
const { retryMs, erasePauseMs } = limitsOf(DEFAULT_TIMEOUTS, DEFAULT_LIMITS).server;
/** A follower counts its leader as unreachable when a forwarded command has had no answer for this long. */
const UNREACHABLE_MS = 2 * requestTimeoutMs;
const SECRET = 'hunter2';
const AUTHOR = 1;
const BYSTANDER = 2;
const NEWCOMER = 3;
/** The messages that bring a follower the values of the log. */
const VALUES = ['Accept', 'Values'];

/** A cluster in which the author's post has reached only a follower, because the leader gets none of its `Forward` messages. */
async function withStuckPost() {
  const lost = new Set<string>();
  let follower = 0;
  const cluster = await VirtualCluster.start({
    limits: {},
    loses: (from, to, { type }) => lost.has(type) && (from === follower || to === follower),
  });
  const leader = cluster.leader();
  follower = (leader % 3) + 1;
  await cluster.enter(follower, AUTHOR);
  await cluster.enter(follower, BYSTANDER);
  lost.add('Forward');
  cluster.submit(follower, AUTHOR, 2, say(SECRET));

  /** Moves the author to the leader, where they send the post again and delete it, and waits until the leader has erased it. */
  async function repeatAndDelete(): Promise<void> {
    cluster.open(leader, AUTHOR);
    await cluster.pass(50);
    cluster.submit(leader, AUTHOR, 2, say(SECRET));
    await cluster.pass(50);
    expect(await isInJournal(cluster, leader)).toBe(true);
    cluster.submit(leader, AUTHOR, 3, { type: 'delete', room: 'lobby', index: 1 });
    await cluster.until('the erasure', () =>
      cluster
        .core(leader)
        .figures()
        .servers.some(({ erased }) => erased > 0),
    );
    expect(await isInJournal(cluster, leader)).toBe(false);
  }
  return { cluster, leader, follower, lost, repeatAndDelete };
}

async function isInJournal(cluster: VirtualCluster, server: number, text = SECRET): Promise<boolean> {
  const disk = cluster.disk(server);
  for (const name of await disk.list(JOURNAL)) {
    const file = await disk.open(`${JOURNAL}/${name}`, false);
    if ((await file.read(0, await file.size())).includes(text)) return true;
  }
  return false;
}

test('a follower that cannot reach the leader drops the copy at the erasure, and forwards the posts of others at once when it can', async () => {
  const { cluster, leader, follower, lost, repeatAndDelete } = await withStuckPost();
  cluster.submit(follower, BYSTANDER, 2, say('still waiting'));
  const retryAtMs = cluster.nowMs + retryMs;
  await cluster.pass(UNREACHABLE_MS);
  await repeatAndDelete();
  lost.clear();
  await cluster.pass(requestTimeoutMs);
  // The ordinary retry of uncommitted commands is not due yet, so only the erasure can have proposed the bystander's post again.
  expect(cluster.nowMs).toBeLessThan(retryAtMs);
  expect(await isInJournal(cluster, leader, 'still waiting')).toBe(true);
  expect(await isInJournal(cluster, leader)).toBe(false);
});

test('a follower that learns of the erasure only from a snapshot drops the copy too', async () => {
  const { cluster, leader, follower, lost, repeatAndDelete } = await withStuckPost();
  for (const type of VALUES) lost.add(type);
  await repeatAndDelete();
  for (const type of VALUES) lost.delete(type);
  await cluster.until('equal servers', () => cluster.equal());
  expect(cluster.logged).toContainEqual(expect.stringContaining(`${follower}: continuing from the snapshot`));
  lost.clear();
  await cluster.pass(requestTimeoutMs);
  // A later post shows that the follower forwards commands again.
  await cluster.enter(follower, NEWCOMER);
  await cluster.do(follower, NEWCOMER, 2, say('later'));
  expect(await isInJournal(cluster, leader, 'later')).toBe(true);
  expect(await isInJournal(cluster, leader)).toBe(false);
});

test('a copy that was delayed too briefly to be dropped causes a second erasure', async () => {
  const { cluster, leader, lost, repeatAndDelete } = await withStuckPost();
  await repeatAndDelete();
  lost.clear();
  await cluster.pass(requestTimeoutMs);
  expect(await isInJournal(cluster, leader)).toBe(true);
  await cluster.pass(erasePauseMs + retryMs);
  for (const server of cluster.ids) expect(await isInJournal(cluster, server)).toBe(false);
});
