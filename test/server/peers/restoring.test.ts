/** A server that continues from a peer's snapshot. restore.test.ts has whole clusters. */
import type { Checkpoints } from '../../../src/server/disk/checkpoints';
import { FileWork } from '../../../src/server/disk/file-work';
import type { ServerEffect, ServerParts } from '../../../src/server/parts';
import { Restoring } from '../../../src/server/peers/restoring';
import { memoryStorage } from '../../../src/storage/server-storage';
import { carryOut } from '../../../src/storage/work';
import { LIMITS } from '../harness';

const TICK_MS = 10;

test('a snapshot that this server cannot open is asked for again only now and then', async () => {
  let nowMs = 0;
  const [own, peers] = [memoryStorage(), memoryStorage()];
  const file = await peers.keep('snapshots', 9, [Buffer.from('of another version')]);
  const effects: ServerEffect[] = [];
  const send = (effect: ServerEffect) => effects.push(effect);
  const files = new FileWork(send, LIMITS.server, () => {});
  const options = { id: 1, servers: [1, 2, 3], clock: { monotonicMs: () => nowMs }, limits: LIMITS };
  const view = () => ({ standing: 'voter', committed: 5 });
  const restoring = new Restoring({ options, files, send, view } as unknown as ServerParts, {} as Checkpoints);
  const logs: string[] = [];
  const perform = async (effect: ServerEffect) => {
    if (effect.type === 'files') files.onResult(effect.id, await carryOut(effect.task, own));
    if (effect.type === 'log') logs.push(effect.text);
    if (effect.type !== 'ask') return;
    const { to, message } = effect;
    if (message.type === 'FindSnapshot') {
      restoring.onLatestSnapshot(to, { type: 'LatestSnapshot', round: 9, logFrom: 9, file });
    } else if (message.type === 'FetchPiece') {
      const { name, offset } = message;
      const bytes = await peers.readPiece(name, offset, 1000);
      restoring.onPiece(to, { type: 'FilePiece', name, offset, bytes, waitMs: 0 });
    }
  };
  restoring.start(2);
  for (; nowMs < 12 * LIMITS.paxos.questionTimeoutMs; nowMs += TICK_MS) {
    restoring.tick();
    for (let effect = effects.shift(); effect; effect = effects.shift()) await perform(effect);
  }
  const refusals = logs.filter((text) => text.startsWith('cannot use'));
  expect(refusals.length).toBeGreaterThan(1);
  expect(refusals.length).toBeLessThanOrEqual(6);
});
