/** `synod demo` leaves nothing behind. */
import { readdirSync } from 'node:fs';
import os from 'node:os';
import { demo } from '../../../../src/cli/demo/demo';

test('synod demo refuses an invalid flag before it creates anything', async () => {
  const before = readdirSync(os.tmpdir());
  await expect(demo({ nick: 'a b' })).rejects.toMatchObject({ status: 2 });
  expect(readdirSync(os.tmpdir()).filter((name) => /^synod-\w{6}$/.test(name) && !before.includes(name))).toEqual([]);
});
