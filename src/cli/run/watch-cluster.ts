/**
 * Runs the health checks periodically in each server, on the same data as `synod status`. The leader notifies the
 * admins of the checks that fail, and pages them for the problems that last.
 */
import { healthFacts } from '../../client/text/cluster';
import type { ClusterConfig } from '../../config/schema';
import type { Logger } from '../../lib/log';
import { systemClock, systemTimers } from '../../lib/machine';
import type { Transport } from '../../protocol/transport/transport';
import type { RunningServer } from '../../server/process';
import { Announcer, CHECK_MS } from '../../tools/monitor/announcer';
import { type Check, checksOf, hostOfServer } from '../../tools/monitor/checks';
import { GatewayProbes } from '../../tools/monitor/web-probe';
import { type Connecting, keepingRequesters } from '../common/server-requests';
import { fetchReport, votersOf } from '../maintain/status';

/** The admins of a new chat have this long to set up a backup before they get a notice. */
const SETUP_MS = 3_600_000;

export class ClusterWatch {
  /** The latest results of the health checks. */
  checks: readonly Check[] = [];
  readonly probes = new GatewayProbes();
  private readonly announcer = new Announcer();

  /** @param configNow returns the configuration with the present list of servers */
  constructor(
    private readonly id: number,
    private readonly configNow: () => ClusterConfig,
    private readonly log: Logger,
  ) {}

  /**
   * Runs the checks until the server has stopped.
   * @param transport the server's own transport
   */
  start(server: RunningServer, transport: Transport): void {
    const keeping = keepingRequesters(transport);
    const cancel = systemTimers.every(CHECK_MS, () => {
      if (server.hasEnded()) return cancel();
      const config = this.configNow();
      // The checks can fail, for example when no file descriptor is left. That must not stop the server.
      Promise.all([this.probes.run(config, hostOfServer(config, this.id)), this.run(config, server, keeping)]).catch(
        (error: Error) => this.log.warn(`the health checks of the cluster could not run: ${error.message}`),
      );
    });
  }

  private async run(config: ClusterConfig, server: RunningServer, transport: Connecting): Promise<void> {
    const report = await fetchReport(config, transport, { servers: true, balancer: false }, server.figures().status);
    const { healthNotices, admins, status, incidents, backups } = server.figures();
    const paging = server.pagingHealth();
    const { gaps, channels, watchdogFailures } = paging ?? {};
    this.checks = checksOf(
      { ...report, incidents, backups, gaps, channels, watchdogFailures },
      config,
      systemClock.wallMs(),
    );
    // Ignore the results while there is no leader: nothing can be committed, and this server may be the one that is cut
    // off.
    if (report.leader === 0) return;
    const health = healthFacts(votersOf(report).length, report.members.length, report.leader).join('; ');
    const isNew = !status.backup?.round && (status.backup?.ageMs ?? 0) < SETUP_MS;
    // Do not announce disk events here, because recording them in the log already does. Give a new cluster time to set up its backup.
    const announced = this.checks.filter(({ subject, name }) => subject !== 'data' && !(isNew && name === 'backup'));
    const due = this.announcer.onChecks(announced, healthNotices, health, systemClock.monotonicMs(), paging);
    if (report.leader !== this.id) return;
    if (!status.backup) server.propose({ type: 'backed-up', round: 0 });
    // Hold back health notices until there is an admin to receive them.
    for (const entry of admins > 0 ? due : []) {
      this.log.warn(`${entry.urgent ? 'still failing' : 'telling the admins'}: ${entry.text}`);
      server.propose(entry);
    }
  }
}
