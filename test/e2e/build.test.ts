/** The bundled program, as `src/bin.js` runs it. */
import { synod } from '../support/harness/cluster';

test('a stack trace of the bundled program names functions and files', async () => {
  const { stderr } = await synod(['status', '--config', 'missing.json'], '', { ...process.env, SYNOD_LOG: 'debug' });
  expect(stderr).toMatch(/at loadConfig \(.*dist\/program\/.*\.js:\d+/);
});
