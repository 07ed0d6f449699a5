/** Tests what a server logs if it cannot load the library that verifies passkeys. */

import { seededRandom } from '../../../../src/lib/prng';
import { LocalCluster } from '../local-cluster';

jest.mock('../../../../src/lib/webauthn', () => {
  throw new Error('the chunk is missing');
});

test('many passkeys that cannot be verified cause only one error in the log', async () => {
  const cluster = await LocalCluster.start(1, () => ({ random: seededRandom(1), loss: 0, reorder: 0, late: 0 }));
  try {
    const write = jest.spyOn(process.stderr, 'write').mockReturnValue(true);
    const verification = { type: 'verify', assertion: {}, login: { client: { assignment: 1 } } };
    Reflect.get(cluster, 'servers')[0].perform(Array(3).fill(verification));
    await new Promise(setImmediate);
    expect(write.mock.calls).toEqual([[expect.stringMatching(/error: cannot verify a passkey.*chunk is missing/)]]);
  } finally {
    jest.restoreAllMocks();
    await cluster.stop();
  }
});
