/** Tests how running servers compare their states. A server that differs from the majority stops, and must fetch all data again. */
import type { ChatMachine } from '../../../../src/chat/machine';
import { VirtualCluster } from '../virtual';

/** Corrupts the state hash of the given servers, as a divergent log would. Servers with the same mark get the same hash. */
function spoil(cluster: VirtualCluster, marks: Readonly<Record<number, string>>): void {
  for (const [id, mark] of Object.entries(marks)) {
    const { context } = cluster.core(Number(id)) as unknown as { readonly context: { readonly chat: ChatMachine } };
    context.chat.chain = mark.repeat(16);
  }
}

async function talking(): Promise<VirtualCluster> {
  const cluster = await VirtualCluster.start({ limits: {} });
  await cluster.enter(cluster.leader(), 1);
  await cluster.pass(2500);
  return cluster;
}

test("a server whose state differs from the majority's stops, and recovers after its data is wiped", async () => {
  const cluster = await talking();
  const odd = cluster.ids.find((id) => id !== cluster.leader()) as number;
  const others = cluster.ids.filter((id) => id !== odd);
  spoil(cluster, { [odd]: 'a' });
  await cluster.say(cluster.leader(), 1, 2, 10);
  await cluster.until('it stops', () => cluster.damaged.size > 0);
  expect([...cluster.damaged.keys()]).toEqual([odd]);
  expect(cluster.damaged.get(odd)).toContain(`differs from that of servers ${others.join(', ')}`);
  await cluster.pass(2000);
  for (const id of others) expect(cluster.core(id).status().differs).toEqual([odd]);
  cluster.wipe(odd);
  await cluster.startServer(odd);
  await cluster.until('all are equal', () => cluster.equal());
  await cluster.until('they say so', () => others.every((id) => cluster.core(id).status().differs.length === 0));
});

test('a server that has committed a different message text than its peers stops, even though the text is not part of the compared state', async () => {
  const cluster = await talking();
  const odd = cluster.ids.find((id) => id !== cluster.leader()) as number;
  const core = cluster.core(odd) as unknown as { onCommit(commit: { value: Uint8Array }): void };
  const onCommit = core.onCommit.bind(core);
  core.onCommit = (commit) => {
    const changed = Buffer.from(commit.value).toString('latin1').replace('line 5', 'lime 5');
    onCommit({ ...commit, value: Buffer.from(changed, 'latin1') });
  };
  await cluster.say(cluster.leader(), 1, 2, 10);
  await cluster.until('all states are equal', () => cluster.equal());
  await cluster.until('it stops', () => cluster.damaged.size > 0);
  expect([...cluster.damaged.keys()]).toEqual([odd]);
});

test('if no majority of servers has the same state, no server stops, and each reports the peers that differ from it', async () => {
  const cluster = await talking();
  spoil(cluster, { 1: 'a', 2: 'b' });
  await cluster.say(cluster.leader(), 1, 2, 10);
  await cluster.pass(10_000);
  expect(cluster.damaged.size).toBe(0);
  expect(cluster.ids.map((id) => cluster.core(id).status().differs)).toEqual([
    [2, 3],
    [1, 3],
    [1, 2],
  ]);
});

test('when two servers differ and the third is down, neither stops', async () => {
  const cluster = await talking();
  const [one, other, gone] = [cluster.leader(), ...cluster.ids.filter((id) => id !== cluster.leader())] as number[];
  cluster.kill(gone as number);
  await cluster.pass(6000);
  spoil(cluster, { [one as number]: 'a' });
  await cluster.say(cluster.leader(), 1, 2, 10);
  await cluster.pass(10_000);
  expect(cluster.damaged.size).toBe(0);
  expect(cluster.core(other as number).status().differs).toEqual([one]);
});
