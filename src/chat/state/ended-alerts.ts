/**
 * Keeps each author's ended alerts in the order in which a full table forgets them. Without this index, every report of a
 * storm would have to sort them all. The order depends only on the rows, so it is the same on every server.
 */

import { lowest } from '../../lib/binary-search';
import { getOrInsert } from '../../lib/multimap';
import { alertKey } from '../values/alerts';

interface Row {
  readonly author: number;
  readonly room: string;
  readonly key: string;
  readonly state: string;
  readonly lastAt: number;
}

/** Orders alerts by their end, and then by their key in the table. */
function byAge(a: Row, b: Row): number {
  if (a.lastAt !== b.lastAt || a === b) return a.lastAt - b.lastAt;
  // The alerts of a storm end together, and building their whole keys would take most of the time.
  if (a.author === b.author && a.room === b.room) return a.key < b.key ? -1 : 1;
  return alertKey(a.author, a.room, a.key) < alertKey(b.author, b.room, b.key) ? -1 : 1;
}

function placeIn(sorted: readonly Row[], alert: Row): number {
  return lowest(sorted.length, (at) => byAge(sorted[at] as Row, alert) >= 0);
}

export class EndedAlerts<Alert extends Row> {
  private readonly byAuthor = new Map<number, Alert[]>();

  update(before: Alert | undefined, after: Alert | undefined): void {
    if (before && before.state !== 'firing') {
      const ended = this.byAuthor.get(before.author) as Alert[];
      ended.splice(placeIn(ended, before), 1);
      if (ended.length === 0) this.byAuthor.delete(before.author);
    }
    if (after && after.state !== 'firing') {
      const ended = getOrInsert(this.byAuthor, after.author, () => []);
      ended.splice(placeIn(ended, after), 0, after);
    }
  }

  count(authors: readonly number[]): number {
    return authors.reduce((sum, author) => sum + (this.byAuthor.get(author)?.length ?? 0), 0);
  }

  /** Returns up to `count` ended alerts of these authors, the oldest first, and none of the `kept` ones. */
  oldest(authors: readonly number[], count: number, kept: ReadonlySet<Alert | undefined>): readonly Alert[] {
    const found: Alert[] = [];
    const heads = authors.flatMap((author) => this.byAuthor.get(author)?.[0] ?? []).sort(byAge);
    for (let head = heads.shift(); head && found.length < count; head = heads.shift()) {
      if (!kept.has(head)) found.push(head);
      const ended = this.byAuthor.get(head.author) as Alert[];
      const next = ended[placeIn(ended, head) + 1];
      if (next) heads.splice(placeIn(heads, next), 0, next);
    }
    return found;
  }
}
