/** `npm run week`: checks that this machine has the real programs, starts `run.ts` in private namespaces, and cleans up after it. */
import { randomInt } from 'node:crypto';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { Command } from 'commander';
import { EXIT } from '../../../src/lib/exit';
import { findProgram } from '../../support/harness/browser';
import { MAX_SEED, runApart, upTo } from '../chaos/launch';
import { run, whyNoNamespaces } from '../chaos/tools';
import type { RunSettings } from './run';

/** Uptime Kuma deletes most of its heartbeats after a day, and the verdict needs them. */
const MAX_MINUTES = 720;
const INSTALL = {
  openssl: 'apt-get install openssl',
  caddy: 'apt-get install caddy',
  prometheus: 'apt-get install prometheus',
  alertmanager: 'https://prometheus.io/download',
  ntfy: 'https://docs.ntfy.sh/install',
  minio: 'micromamba install -c conda-forge minio-server',
};

const flags = new Command('week')
  .description(
    "Lives through a week on call, and compares the monitors' record of outages with what the phones received.",
  )
  .option(
    '--minutes <n>',
    'the least real time; each day needs 8 minutes, so less than 56 gives fewer days',
    upTo(MAX_MINUTES),
    60,
  )
  .option('--seed <seed>', 'chooses the outages, the faults and the answers (default: by chance)', upTo(MAX_SEED))
  .option('--uptime-kuma <folder>', 'where Uptime Kuma 2 is installed')
  .option('--keep', 'keep the logs and the record even if no page was missed')
  .addHelpText(
    'after',
    '\nEnds with 0 when no page was missed, 1 when one was or the run failed, 2 when it cannot start.',
  )
  .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? EXIT.ok : EXIT.usage))
  .parse()
  .opts<{ minutes: number; seed?: number; uptimeKuma?: string; keep?: boolean }>();

main().then(process.exit);

async function main(): Promise<number> {
  const { minutes, seed = 1 + randomInt(MAX_SEED) } = flags;
  const kuma = path.resolve(flags.uptimeKuma ?? '');
  const missing = whatIsMissing(kuma);
  if (missing.length > 0) {
    console.error(`week: this needs ${missing.join('; ')}`);
    return EXIT.usage;
  }
  const folder = mkdtempSync(path.join(tmpdir(), 'synod-week-'));
  console.log(`week --minutes ${minutes} --seed ${seed}, in ${folder}`);
  const cert = await createCertificate(folder);
  Object.assign(process.env, { NODE_EXTRA_CA_CERTS: cert, SSL_CERT_FILE: cert, TMPDIR: folder });
  const settings: RunSettings = { minutes, seed, folder, kuma };
  const status = await runApart(path.join(__dirname, 'run.ts'), settings, true);
  if (status === EXIT.failure || flags.keep) console.log(`The logs and the record are in ${folder}`);
  else rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  return status;
}

function whatIsMissing(kuma: string): readonly string[] {
  const obstacle = whyNoNamespaces();
  const hasKuma = ['server/server.js', 'node_modules/socket.io-client'].every((one) =>
    existsSync(path.join(kuma, one)),
  );
  return [
    ...(obstacle ? [`network namespaces, but ${obstacle}`] : []),
    ...Object.entries(INSTALL).flatMap(([name, how]) => (findProgram(name) ? [] : `${name} on the PATH (${how})`)),
    ...(hasKuma
      ? []
      : ['--uptime-kuma FOLDER (clone https://github.com/louislam/uptime-kuma, and run npm run setup there)']),
  ];
}

/** Creates the hosts' certificate, which only the programs of this run trust. @returns its file */
async function createCertificate(folder: string): Promise<string> {
  const request = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90 -subj /CN=chat';
  const files = ['-out', `${folder}/cert.pem`, '-keyout', `${folder}/key.pem`];
  await run('openssl', [...request.split(' '), '-addext', 'subjectAltName=DNS:*.example.org', ...files]);
  return `${folder}/cert.pem`;
}
