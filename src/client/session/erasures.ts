/** After this client has deleted something, asks until the servers have erased it from their files, and says how many have. */
import type { ServerGlance } from '../../protocol/wire/client';
import type { ErasedEvent } from './events';

const POLL_MS = 1000;
/** After this time it says how far they are, even if one that runs has not finished. */
const PATIENCE_MS = 90_000;

export class Erasures {
  /** The last own deletion, until its erasure was reported. */
  private awaited: { readonly position: number; readonly sinceMs: number } | undefined;
  private isQuerying = false;
  private queryAtMs = 0;

  /** @param ask gets the state of all servers; none if there is no answer */
  constructor(
    private readonly sendQuery: (onServers: (servers: readonly ServerGlance[]) => void) => void,
    private readonly emit: (event: ErasedEvent) => void,
  ) {}

  get isResting(): boolean {
    return !this.awaited;
  }

  onDeleted(position: number, nowMs: number): void {
    this.awaited = { position, sinceMs: nowMs };
  }

  /** The log was replaced. */
  forget(): void {
    this.awaited = undefined;
  }

  tick(nowMs: number): void {
    if (!this.awaited || this.isQuerying || nowMs < this.queryAtMs) return;
    this.isQuerying = true;
    this.queryAtMs = nowMs + POLL_MS;
    this.sendQuery((servers) => {
      this.isQuerying = false;
      if (!this.awaited || servers.length === 0) return;
      const { position, sinceMs } = this.awaited;
      const others = servers.filter(({ erased }) => erased < position);
      if (others.some(({ state }) => state !== 'silent') && nowMs - sinceMs < PATIENCE_MS) return;
      this.awaited = undefined;
      this.emit({ type: 'erased', position, erased: servers.length - others.length, servers: servers.length });
    });
  }
}
