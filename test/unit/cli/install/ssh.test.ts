import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { rememberUsers } from '../../../../src/cli/install/ssh';
import { EXIT } from '../../../../src/lib/exit';

const folder = mkdtempSync(path.join(tmpdir(), 'synod-logins-'));
afterAll(() => rmSync(folder, { recursive: true }));

test.each(['{', 'null', '{"a": 1}'])(
  'a logins.json with the invalid content %s is reported as a configuration error',
  (content) => {
    writeFileSync(path.join(folder, 'logins.json'), content);
    const error = { status: EXIT.config, message: expect.stringContaining('logins.json: cannot be read') };
    expect(() => rememberUsers(path.join(folder, 'cluster.json'), ['ann@a'])).toThrow(expect.objectContaining(error));
  },
);
