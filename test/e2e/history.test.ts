/** Tests `synod history`, which prints the stored messages of a room from a running cluster. */
import { Cluster, synod } from '../support/harness/cluster';

jest.setTimeout(240_000);

const MESSAGES = 1300;

let cluster: Cluster | undefined;
afterEach(async () => {
  await cluster?.stop();
});

function textsOf(output: string): readonly string[] {
  return output
    .trim()
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => (JSON.parse(line) as { text: string }).text);
}

test('synod history prints all messages of a room, a range of them, or the matches of a search', async () => {
  cluster = await Cluster.create();
  cluster.configure(({ limits }) => Object.assign(limits, { snapshotBytes: 65_536 }));
  cluster.startAll();
  await cluster.untilServing();
  const alice = cluster.client('alice', '--room', 'dev');
  const texts = Array.from({ length: MESSAGES }, (_, at) => `Line ${at + 1} ${'x'.repeat(100)}`);
  for (const text of texts) alice.post(text, text, 'dev');
  await alice.allAcked();
  const { config } = cluster;
  const history = async (...flags: readonly string[]) => {
    const { status, stdout, stderr } = await synod([
      'history',
      '--config',
      config,
      '--room',
      'dev',
      '--json',
      ...flags,
    ]);
    if (status !== 0) throw new Error(stderr);
    return textsOf(stdout);
  };
  const found = texts.filter((text) => text.startsWith('Line 11')).reverse();
  const look = async () => {
    expect(await history()).toEqual(texts);
    expect(await history('--from', '700', '--to', '1250')).toEqual(texts.slice(699, 1250));
    expect(await history('--from', '1299')).toEqual(texts.slice(1298));
    expect(await history('--search', '11 LIN')).toEqual(found);
    expect(await history('--search', 'xx from:alice')).toEqual(texts.toReversed());
  };
  await look();
  // Restart all servers. They load a snapshot and so have no earlier messages in memory, which makes them read the history from disk.
  await Promise.all(cluster.serverIds.map((id) => cluster?.signal(`server ${id}`, 'SIGKILL')));
  for (const id of cluster.serverIds) cluster.startServer(id);
  await cluster.untilServing();
  await look();
  const wrong = await synod(['history', '--config', config, '--room', 'nowhere']);
  expect([wrong.status, wrong.stderr]).toEqual([1, 'synod: there is no room or direct message nowhere\n']);
});
