/** Creates accounts for IRC clients directly, without running `/devices password` in a terminal. */
import { createPrivateKey } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { openChat } from '../../../src/client/library/open-chat';
import { gatewaySecretFile, readGatewaySecret } from '../../../src/config/keys/gateway-secret';
import { CLIENT, keyFileOf } from '../../../src/config/keys/holders';
import { readOrMakeIdentity } from '../../../src/config/keys/identity';
import { targetOfKey } from '../../../src/config/keys/key-file';
import { loadConfig } from '../../../src/config/load';
import { keyOfPassword } from '../../../src/gateway/sessions/accounts';
import { PATIENCE_MS } from './constants';

/**
 * Creates an account in an open cluster. Its only device is an IRC password, and it is in no room.
 * @returns the parameter for the IRC command PASS
 */
export async function ircAccount(configFile: string, nick: string, password = 'sesame'): Promise<string> {
  const config = loadConfig(configFile);
  const [d = '', x = ''] = (await keyOfPassword(readGatewaySecret(gatewaySecretFile(config)), nick, password)).split(
    '.',
  );
  const key = createPrivateKey({ key: { kty: 'OKP', crv: 'Ed25519', d, x }, format: 'jwk' });
  const identity = path.join(path.dirname(configFile), `${nick}.pem`);
  writeFileSync(identity, key.export({ type: 'pkcs8', format: 'pem' }), { mode: 0o600 });
  // Take the addresses from the configuration, because a test may have changed them since the client's key file was written.
  const where = {
    ...targetOfKey(keyFileOf(config, CLIENT)),
    endpoints: config.balancers.map(({ clients }) => clients),
  };
  const who = { nick, named: true, signer: readOrMakeIdentity(identity) };
  const chat = await openChat({ ...where, ...who, limits: config.limits, timeoutMs: PATIENCE_MS, signal: undefined });
  await chat.close();
  return `${nick}:${password}`;
}
