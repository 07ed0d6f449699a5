import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { gatewaySecretFile, makeGatewaySecret } from '../../../../src/config/keys/gateway-secret';

let keys: string;
beforeEach(() => {
  keys = mkdtempSync(path.join(os.tmpdir(), 'synod-secret-'));
});
afterEach(() => rmSync(keys, { recursive: true }));

test.each([
  ['irc.secret', 'gateway.secret', /irc\.secret: .*rename it to gateway\.secret$/],
  ['gateway.secret', 'irc.secret', /irc\.secret: this file has a new name; use --secret .*gateway\.secret$/],
])(
  'if the secret file %s exists, creating %s is refused with a hint that the file was renamed',
  (present, wanted, error) => {
    makeGatewaySecret(path.join(keys, present));
    expect(() => makeGatewaySecret(path.join(keys, wanted))).toThrow(error);
    expect(readdirSync(keys)).toEqual([present]);
  },
);

test('a leftover irc.secret is an error even for commands that work without a secret', () => {
  makeGatewaySecret(path.join(keys, 'irc.secret'));
  expect(() => gatewaySecretFile({ keys })).toThrow('rename it to gateway.secret');
});
