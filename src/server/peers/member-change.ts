/**
 * Coordinates a membership change from outside the cluster: derives the next step from the reports of all servers. `synod
 * members` and the simulator poll it. No server stores a change in progress, so it can be abandoned or resumed at any time.
 *
 *   the new servers catch up ─▶ all future members connect and report their disk and process IDs ─▶ propose ─▶ all of them vote
 */
import { areOtherLogs } from '../../chat/values/log-id';
import type { Change } from '../../paxos/members';
import type { MemberReport } from '../../protocol/wire/peer';

/** The allowed cluster sizes after a change. 1 is excluded: a single server cannot detect that its disk was rolled back. */
const SIZES = [3, 5, 7];

export type NextStep =
  /** The change is not possible. */
  | { readonly type: 'refuse'; readonly reason: string }
  | { readonly type: 'wait'; readonly reasons: readonly string[] }
  /** Send the change to this server. */
  | { readonly type: 'propose'; readonly to: number; readonly change: Change }
  /** The change is complete: the new members have a leader, and the removed servers are no longer needed. */
  | { readonly type: 'done'; readonly generation: number; readonly members: readonly number[] };

export class ChangeOfMembers {
  /** The cluster's number of committed rounds at the previous poll. A new server that has reached it counts as caught up. */
  private goal = Number.POSITIVE_INFINITY;

  constructor(
    readonly add: readonly number[],
    readonly remove: readonly number[],
  ) {}

  /**
   * Returns the reason to refuse the membership change before it starts, if there is one.
   * @param reports the report of each reachable server; there must be at least one
   */
  objection(reports: readonly MemberReport[]): string | undefined {
    const latest = latestOf(reports) as MemberReport;
    const future = this.futureOf(latest);
    const isSilent = (id: number) => !reports.some((report) => report.id === id);
    const silent = future.filter((id) => isSilent(id) && !this.add.includes(id));
    const refusal = this.refusal(latest);
    if (refusal !== undefined || this.isAgreed(latest)) return refusal;
    if (2 * silent.length < future.length) return undefined;
    return `this change would leave no majority: of the future members ${future.join(', ')}, the servers ${silent.join(', ')} do not answer; start them, or remove these instead`;
  }

  /**
   * Decides the next step of the membership change.
   * @param reports the report of each reachable server
   */
  next(reports: readonly MemberReport[]): NextStep {
    const latest = latestOf(reports);
    if (!latest) return { type: 'wait', reasons: ['no server answers'] };
    const { generation } = latest;
    const leader = reports.find((report) => report.leads && report.generation === generation);
    if (!leader) return { type: 'wait', reasons: [`the members ${latest.members.join(', ')} have no leader`] };
    const reason = this.refusal(leader);
    if (reason !== undefined) return { type: 'refuse', reason };
    const members = this.futureOf(leader);
    if (this.cancelsAddition(leader)) return { type: 'done', generation, members };
    const reportOf = (id: number) => reports.find((report) => report.id === id);
    const reasons = members.flatMap((id) => {
      const problem = this.whyNotReady(reportOf(id), leader);
      return problem === undefined ? [] : [`server ${id} ${problem}`];
    });
    this.goal = latest.committed;
    if (reasons.length > 0) return { type: 'wait', reasons };
    if (this.isAgreed(leader)) return { type: 'done', generation, members };
    const tickets = members.flatMap((id) => reportOf(id)?.ticket ?? []);
    return { type: 'propose', to: leader.id, change: { generation: generation + 1, tickets } };
  }

  private futureOf({ members }: MemberReport): readonly number[] {
    return [...new Set([...members, ...this.add])].filter((id) => !this.remove.includes(id)).sort((a, b) => a - b);
  }

  /** Whether the change only cancels the addition of servers that never joined. That must work even while a member is down. */
  private cancelsAddition({ used }: MemberReport): boolean {
    return this.add.length === 0 && !this.remove.some((id) => used.includes(id));
  }

  private isAgreed(report: MemberReport): boolean {
    return this.futureOf(report).join() === report.members.join();
  }

  private refusal(report: MemberReport): string | undefined {
    const reused = this.add.find((id) => report.used.includes(id) && !report.members.includes(id));
    if (reused !== undefined) return `the server id ${reused} was used before; choose ${Math.max(...report.used) + 1}`;
    const { length } = this.futureOf(report);
    if (SIZES.includes(length) || this.isAgreed(report)) return undefined;
    return `the cluster would have ${length} members, allowed: ${SIZES.join(', ')}; add or remove two at once, or replace one`;
  }

  /** Why a future member is not ready yet; undefined if it is ready. */
  private whyNotReady(report: MemberReport | undefined, leader: MemberReport): string | undefined {
    if (!report) return 'does not answer';
    if (report.speaks < leader.version) return `supports only protocol version ${report.speaks}; upgrade it`;
    if (report.restored !== undefined) return `is getting the history: ${Math.floor(report.restored / 10)} %`;
    if (this.isAgreed(leader)) {
      return report.votes && report.generation === leader.generation ? undefined : 'does not vote yet';
    }
    const unconnected = this.futureOf(leader).filter((id) => id !== report.id && !report.connected.includes(id));
    if (unconnected.length > 0) return `has no connection to server ${unconnected.join(', ')}`;
    if (areOtherLogs(report.logId, leader.logId))
      return 'has the log of another cluster; stop it, move its data folder away, and start it again';
    return report.ticket && report.committed >= Math.min(this.goal, leader.committed) ? undefined : 'is catching up';
  }
}

/** The report with the most committed rounds. Members take precedence, because a new server may have another cluster's log. */
export function latestOf(reports: readonly MemberReport[]): MemberReport | undefined {
  const sorted = reports.toSorted((a, b) => b.committed - a.committed);
  return sorted.find(({ id, members }) => members.includes(id)) ?? sorted[0];
}
