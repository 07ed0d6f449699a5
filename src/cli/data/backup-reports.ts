/** Tells the servers how a backup has ended, for the checks. */
import { statfsSync, statSync } from 'node:fs';
import path from 'node:path';
import { type BackupReport, MAX_REPORT_UNITS } from '../../chat/values/backup-report';
import { clipped } from '../../chat/values/text';
import type { ClusterConfig } from '../../config/schema';
import { attempt } from '../../lib/attempt';
import { pause, thisMachine } from '../../lib/machine';
import { tell, transportOf } from '../common/context';
import { toExitError } from '../common/errors';
import { serverKeys } from '../common/security';
import { type Connecting, keepingRequesters, requestFrom, requestHealth } from '../common/server-requests';

/** How often, and at which interval, the servers are told of a backup until one has recorded it. */
const RECORD_TRIES = 20;
const RECORD_MS = 100;
/** Types of file systems, from linux/magic.h. */
const OVERLAYFS = 0x794c7630;
const TMPFS = 0x01021994;

/** @throws ConfigError if this host has no server's key */
export async function withServers<Result>(config: ClusterConfig, use: (transport: Connecting) => Promise<Result>) {
  const transport = transportOf(config, serverKeys(config).security);
  try {
    return await use(keepingRequesters(transport));
  } finally {
    await transport.close();
  }
}

export type Health = Awaited<ReturnType<typeof requestHealth>>;

/** Asks all servers for their health. @param report is passed to them first */
export function healthOf(config: ClusterConfig, transport: Connecting, report?: BackupReport): Promise<Health> {
  const ids = config.servers.map(({ id }) => id);
  return requestHealth(config, ids, transport, report);
}

/** Polls until a server has recorded something. @returns false if none has in time */
async function isRecordedSoon(isRecorded: (tries: number) => Promise<boolean>): Promise<boolean> {
  for (let tries = 0; tries < RECORD_TRIES; tries += 1) {
    if (await isRecorded(tries)) return true;
    await pause(thisMachine, tries === 0 ? RECORD_MS / 10 : RECORD_MS);
  }
  return false;
}

/** Records a successful backup in the log. @param server the ID of the server that was copied */
export async function recordBackup(
  config: ClusterConfig,
  transport: Connecting,
  { server, round }: { readonly server: number; readonly round: number },
  report: Omit<BackupReport, 'problem'>,
): Promise<void> {
  await requestHealth(config, [server], transport, { ...report, problem: '' });
  const request = { type: 'StatusRequest', backedUp: round } as const;
  const isRecorded = await isRecordedSoon(async (tries) => {
    // The other servers are tried only later, because a dead one would delay every backup.
    const ids = tries < 2 ? [server] : config.servers.map(({ id }) => id);
    const replies = await requestFrom(config, transport, ids, request, 'StatusReply');
    return replies.some(({ status }) => (status.backup?.round ?? 0) >= round);
  });
  if (!isRecorded)
    tell('the backup is complete, but the cluster could not record it, and may warn that the last one is old');
}

/** @param error why the run has failed; undefined if it has not */
export async function recordResult(config: ClusterConfig, transport: Connecting, subject: string, error?: unknown) {
  const problem = error === undefined ? '' : (toExitError(error)?.message ?? String(error));
  const report = { subject, problem: clipped(problem, MAX_REPORT_UNITS), isOnDataDisk: false };
  await healthOf(config, transport, report);
}

/** Records that a test of restoring has succeeded. @returns false if no server has confirmed that in time */
export async function recordSuccess(config: ClusterConfig, transport: Connecting, subject: string): Promise<boolean> {
  const lastSuccessIn = (health: Health) => {
    const reports = health.flatMap(({ backups }) => backups).filter((one) => one.subject === subject);
    return Math.max(0, ...reports.map(({ succeededAt }) => succeededAt));
  };
  const before = await healthOf(config, transport);
  await recordResult(config, transport, subject);
  const isNewer = async () => lastSuccessIn(await healthOf(config, transport)) > lastSuccessIn(before);
  return before.length > 0 && isRecordedSoon(isNewer);
}

/** Whether a folder is on the disk of a data folder on this host, or vanishes with the container or pod. */
export function isOnDataDisk({ servers, file }: ClusterConfig, folder: string): boolean {
  const deviceOf = (name: string) => attempt(() => statSync(name).dev);
  if (deviceOf(folder) === undefined) return false;
  const here = servers.map(({ dataDir }) => dataDir).filter((dataDir) => deviceOf(dataDir) !== undefined);
  const { type } = statfsSync(folder);
  const isInPodMemory = type === TMPFS && deviceOf(path.dirname(file)) === deviceOf(folder);
  return here.some((dataDir) => deviceOf(dataDir) === deviceOf(folder) || type === OVERLAYFS || isInPodMemory);
}
