/**
 * Reports the result of a backup or a restore test to the servers. They record it in the log, so that the health checks
 * can warn when backups fail or stop.
 */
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

/** The number of attempts to have a server record a backup's result, and the pause between them. */
const RECORD_TRIES = 20;
const RECORD_MS = 100;
/** Types of file systems, from linux/magic.h. */
const OVERLAYFS = 0x794c7630;
const TMPFS = 0x01021994;

/** Calls `use` with a transport that can reach the servers. @throws ConfigError if this host has no server key */
export async function withServers<Result>(config: ClusterConfig, use: (transport: Connecting) => Promise<Result>) {
  const transport = transportOf(config, serverKeys(config).security);
  try {
    return await use(keepingRequesters(transport));
  } finally {
    await transport.close();
  }
}

export type Health = Awaited<ReturnType<typeof requestHealth>>;

/**
 * Asks all servers for their health.
 * @param report a backup's result, which each server records before it answers
 */
export function healthOf(config: ClusterConfig, transport: Connecting, report?: BackupReport): Promise<Health> {
  const ids = config.servers.map(({ id }) => id);
  return requestHealth(config, ids, transport, report);
}

/** Polls `isRecorded` until it returns true. @returns false if it has not done so after `RECORD_TRIES` attempts */
async function isRecordedSoon(isRecorded: (tries: number) => Promise<boolean>): Promise<boolean> {
  for (let tries = 0; tries < RECORD_TRIES; tries += 1) {
    if (await isRecorded(tries)) return true;
    await pause(thisMachine, tries === 0 ? RECORD_MS / 10 : RECORD_MS);
  }
  return false;
}

/**
 * Records a successful backup in the log.
 * @param server the ID of the server that was copied
 */
export async function recordBackup(
  config: ClusterConfig,
  transport: Connecting,
  { server, round }: { readonly server: number; readonly round: number },
  report: Omit<BackupReport, 'problem'>,
): Promise<void> {
  await requestHealth(config, [server], transport, { ...report, problem: '' });
  const request = { type: 'StatusRequest', backedUp: round } as const;
  const isRecorded = await isRecordedSoon(async (tries) => {
    // Ask only the copied server at first. Asking all servers at once would delay every backup while one of them is down.
    const ids = tries < 2 ? [server] : config.servers.map(({ id }) => id);
    const replies = await requestFrom(config, transport, ids, request, 'StatusReply');
    return replies.some(({ status }) => (status.backup?.round ?? 0) >= round);
  });
  if (!isRecorded)
    tell('the backup is complete, but the cluster could not record it, and may warn that the last one is old');
}

/**
 * Sends the result of a backup or restore test to all servers.
 * @param error the failure; undefined on success
 */
export async function recordResult(config: ClusterConfig, transport: Connecting, subject: string, error?: unknown) {
  const problem = error === undefined ? '' : (toExitError(error)?.message ?? String(error));
  const report = { subject, problem: clipped(problem, MAX_REPORT_UNITS), isOnDataDisk: false };
  await healthOf(config, transport, report);
}

/** Records that a restore test has succeeded. @returns false if no server has confirmed the record in time */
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

/**
 * Whether a backup in `folder` would be lost with the server's data: it is on the same disk, or vanishes with the
 * container or pod.
 */
export function isOnDataDisk({ servers, file }: ClusterConfig, folder: string): boolean {
  const deviceOf = (name: string) => attempt(() => statSync(name).dev);
  if (deviceOf(folder) === undefined) return false;
  const here = servers.map(({ dataDir }) => dataDir).filter((dataDir) => deviceOf(dataDir) !== undefined);
  const { type } = statfsSync(folder);
  const isInPodMemory = type === TMPFS && deviceOf(path.dirname(file)) === deviceOf(folder);
  return here.some((dataDir) => deviceOf(dataDir) === deviceOf(folder) || type === OVERLAYFS || isInPodMemory);
}
