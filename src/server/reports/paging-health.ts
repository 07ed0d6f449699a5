/** Collects what the health checks need to know about paging (ADR 100). */
import { reportedProblems } from '../../chat/features/alerts/admin-alerts';
import { coverageGaps } from '../../chat/features/on-call/coverage';
import type { ChatState } from '../../chat/state/state';
import { VERSION_0_6 } from '../../chat/values/cluster';
import type { CoverageGap } from '../../chat/values/coverage';

/** Finding the gaps reads every webhook and its groups, so requests that follow each other this closely share one result. */
const REUSE_MS = 250;

export interface PagingHealth {
  readonly gaps: readonly CoverageGap[];
  /** The keys of Synod's own alerts that the controller knows to be urgent. */
  readonly reported: ReadonlySet<string>;
  /** The present time on the log's monotonic clock. */
  readonly logTime: number;
}

export class PagingHealthCache {
  private latest: { readonly health: PagingHealth; readonly atMs: number } | undefined;

  /** @returns undefined until all servers are upgraded, because the rules of 0.5.0 know no coverage */
  read(chat: ChatState, nowMs: number, logTime: number): PagingHealth | undefined {
    if (!chat.isEnabled(VERSION_0_6)) return undefined;
    if (!this.latest || nowMs >= this.latest.atMs + REUSE_MS)
      this.latest = { health: { gaps: coverageGaps(chat), reported: reportedProblems(chat), logTime }, atMs: nowMs };
    return this.latest.health;
  }
}
