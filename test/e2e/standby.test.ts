/** Runs standby-hosts.ts in private namespaces, with a certificate that only the test and its Alertmanager trust. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { OWN_NAMESPACES, run, whyNoNamespaces } from '../faults/chaos/tools';
import { testWith } from '../support/harness/programs';

const TITLE = 'three hosts in network namespaces page without a majority, and stay quiet while one of them has it';

async function runInNamespaces(): Promise<void> {
  const folder = mkdtempSync(path.join(tmpdir(), 'synod-standby-'));
  const [cert, key] = [`${folder}/cert.pem`, `${folder}/key.pem`];
  const names = 'subjectAltName=IP:10.1.0.1,IP:10.1.0.2,IP:10.1.0.3';
  const request = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=chat -addext ${names}`;
  const jest = [process.execPath, require.resolve('jest/bin/jest'), '-i', '--testMatch', '**/e2e/standby-hosts.ts'];
  try {
    await run('openssl', [...request.split(' '), '-out', cert, '-keyout', key]);
    await run('unshare', [...OWN_NAMESPACES, 'env', `NODE_EXTRA_CA_CERTS=${cert}`, `SSL_CERT_FILE=${cert}`, ...jest]);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

const obstacle = whyNoNamespaces();
if (obstacle) test.skip(`${TITLE} (${obstacle})`, () => {});
else testWith(['alertmanager', 'ntfy', 'openssl'], TITLE, runInNamespaces);
