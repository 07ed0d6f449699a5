/** Computes how long users had to wait during each kind of fault. */
import { quantile } from '../../support/harness/figures';
import type { History } from './history';

export interface Unavailability {
  /** The longest period in which posts were pending but none was acknowledged, that is, the service was down for everybody. */
  readonly everybodyMs: number;
  /** The longest time that any post waited. */
  readonly somebodyMs: number;
}

export interface Episode extends Unavailability {
  readonly kind: string;
}

/** Measures how long posts waited during one fault. `history` runs from the fault's start until all its posts are acknowledged. */
export function unavailabilityIn(history: History): Unavailability {
  const startMs = history[0]?.atMs ?? 0;
  const posted = new Set(history.filter(({ type }) => type === 'post').map(({ text }) => text));
  const earlier = history.filter(({ type, text }) => type === 'ack' && !posted.has(text));
  const waiting = new Map(earlier.map(({ text }) => [text, startMs]));
  let stalledSinceMs = startMs;
  let everybodyMs = 0;
  let somebodyMs = 0;
  for (const { type, text, atMs } of history) {
    if (type === 'post') {
      if (waiting.size === 0) stalledSinceMs = atMs;
      waiting.set(text, atMs);
    } else if (type === 'ack') {
      everybodyMs = Math.max(everybodyMs, atMs - stalledSinceMs);
      somebodyMs = Math.max(somebodyMs, atMs - (waiting.get(text) ?? atMs));
      waiting.delete(text);
      stalledSinceMs = atMs;
    }
  }
  return { everybodyMs, somebodyMs };
}

/** A Markdown table with a row for each kind of fault. */
export function tableOf(episodes: readonly Episode[]): string {
  const head = [
    'fault',
    'times',
    'everybody waited (ms): p50',
    'p99',
    'max',
    'somebody waited (ms): p50',
    'p99',
    'max',
  ];
  const rows = [...new Set(episodes.map(({ kind }) => kind))].sort().map((kind) => {
    const own = episodes.filter((episode) => episode.kind === kind);
    const figures = (['everybodyMs', 'somebodyMs'] as const).flatMap((field) => {
      const sorted = Float64Array.from(own, (episode) => episode[field]).sort();
      return [0.5, 0.99, 1].map((share) => quantile(sorted, share));
    });
    return [kind, own.length, ...figures];
  });
  const rule = head.map((_, at) => (at === 0 ? '---' : '--:'));
  return [head, rule, ...rows].map((cells) => `| ${cells.join(' | ')} |`).join('\n');
}
