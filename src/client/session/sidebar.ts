/** Fetches the sidebar (the user's rooms and conversations with their unread counts), and keeps it up to date on request. */
import { isConversation } from '../../chat/values/names';
import { nameIn, type WhichRoom } from '../../chat/values/room-address';
import type { SidebarRow } from '../../chat/values/sidebar-row';
import { isSendableName, MAX_QUERIES } from '../../config/client-limits';
import { TokenBucket } from '../../lib/rate';
import type { EffectQueue } from './effects';
import type { Queries, QueryOptions, SidebarQuery } from './queries';

type OnRows = (rows: readonly SidebarRow[]) => void;

/** If more rows than this are out of date, one query fetches all rows. */
const MAX_SINGLE_ROWS = 8;
/** The rate limit for refetching, so that a stream of deletions cannot make all members of a room flood their servers. */
const FETCHES_PER_SECOND = 2;
const FETCHES_AT_ONCE = 32;

export class Sidebar {
  /** The rooms whose rows must be fetched again; undefined stands for all. */
  private stale = new Set<WhichRoom | undefined>();
  /** Undefined until the client watches the sidebar. */
  private rate: TokenBucket | undefined;
  private isFetching = false;

  constructor(
    private readonly queries: Queries,
    private readonly out: EffectQueue,
    private readonly session: { nowMs(): number; readonly onRows: OnRows },
  ) {}

  get isIdle(): boolean {
    return this.stale.size === 0;
  }

  /**
   * Fetches all pages of the sidebar, and passes the rows to `then`: rooms in the order of joining, then conversations, the latest first.
   */
  fetch({ watch = false, ...which }: Omit<SidebarQuery, 'type'>, options: QueryOptions, then: OnRows): void {
    const all: SidebarRow[] = [];
    const isDirect = (row: SidebarRow) => Number(isConversation(row.room));
    // Only the first page waits for earlier commands, because their sequence numbers may change before the next page.
    const fetchFrom = (from: number, after = 0) =>
      this.queries.sendQuery({ ...which, type: 'sidebar', from, watch }, { ...options, after }, (page) => {
        all.push(...page.rows);
        if (page.next > from) fetchFrom(page.next);
        else then(all.sort((a, b) => isDirect(a) - isDirect(b) || b.latest - a.latest));
      });
    fetchFrom(0, options.after);
  }

  /** Fetches a room's row, or all rows, and subscribes to changes. The query waits for the outcome of the command number `after`. */
  watch(room: WhichRoom | undefined, after: number): void {
    this.rate ??= new TokenBucket(FETCHES_PER_SECOND, FETCHES_AT_ONCE, this.session.nowMs());
    this.onChanged(room, after);
  }

  onChanged(room?: WhichRoom, after = 0): void {
    if (!this.rate || this.stale.has(undefined)) return;
    this.stale.add(room && isSendableName(nameIn(room)) ? room : undefined);
    if (this.stale.size > MAX_SINGLE_ROWS) this.stale = new Set([undefined]);
    this.fetchStale(after);
  }

  /** Fetches the next outdated row, unless a fetch is in flight or the rate limit forbids it. */
  fetchStale(after = 0): void {
    const [room] = this.stale;
    if (this.isIdle || this.isFetching || this.queries.size >= MAX_QUERIES) return;
    if (!this.rate?.take(1, this.session.nowMs())) return;
    this.stale.delete(room);
    this.isFetching = true;
    const onError = (code: string, message: string) => {
      this.isFetching = false;
      this.out.emitError(code, message);
    };
    this.fetch({ room, watch: true }, { after, onError }, (rows) => {
      this.isFetching = false;
      this.session.onRows(rows);
      this.fetchStale();
    });
  }
}
