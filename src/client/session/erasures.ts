/** After this client deletes something, polls until the servers have erased it from disk, and reports how many have. */
import type { EffectQueue } from './effects';
import type { Queries } from './queries';

const POLL_MS = 1000;
/** After this timeout the progress is reported even if a running server has not finished erasing. */
const ERASURE_TIMEOUT_MS = 90_000;

export class Erasures {
  /** This client's latest deletion; undefined once its erasure has been reported. */
  private awaited: { readonly position: number; readonly sinceMs: number } | undefined;
  private isQuerying = false;
  private queryAtMs = 0;

  constructor(
    private readonly queries: Queries,
    private readonly out: EffectQueue,
  ) {}

  get isIdle(): boolean {
    return !this.awaited;
  }

  onDeleted(position: number, nowMs: number): void {
    this.awaited = { position, sinceMs: nowMs };
  }

  /** Stops waiting for the erasure. Called when the cluster was restored or recreated, which invalidates log positions. */
  forget(): void {
    this.awaited = undefined;
  }

  tick(nowMs: number): void {
    if (!this.awaited || this.isQuerying || nowMs < this.queryAtMs) return;
    this.isQuerying = true;
    this.queryAtMs = nowMs + POLL_MS;
    this.queries.queryQuietly({ type: 'cluster' }, (answer) => {
      this.isQuerying = false;
      if (!this.awaited || answer.type !== 'cluster') return;
      const { servers } = answer;
      const { position, sinceMs } = this.awaited;
      const others = servers.filter(({ erased }) => erased < position);
      if (others.some(({ state }) => state !== 'silent') && nowMs - sinceMs < ERASURE_TIMEOUT_MS) return;
      this.awaited = undefined;
      this.out.emit({ type: 'erased', position, erased: servers.length - others.length, servers: servers.length });
    });
  }
}
