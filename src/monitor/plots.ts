/** The sparklines of `synod status --watch`: posts per second, commit latency, and the lag of each server. */
import type { ServerStatus } from '../protocol/wire/peer';

const BARS = '▁▂▃▄▅▆▇█';
/** How many samples are kept. */
const KEPT = 240;
const NAME_COLUMNS = 16;
const FIGURES_COLUMNS = 30;

/** One sample of the cluster's status. */
export interface StatusSample {
  /** The leader's traffic counters; undefined if there is no leader, or it did not report them. */
  readonly traffic: Pick<ServerStatus, 'id' | 'uptimeMs' | 'posts' | 'rounds' | 'agreeUs'> | undefined;
  /** How many rounds each server is behind; undefined if it did not answer. */
  readonly lags: ReadonlyMap<number, number | undefined>;
}

/** Throughput and commit latency between two consecutive status samples. A field is absent if it is unknown. */
export interface Rates {
  readonly postsPerSec?: number;
  /** The mean time from proposal to commit of the rounds in the interval. */
  readonly agreeMs?: number;
}

export class Plots {
  private readonly points: (StatusSample & Rates)[] = [];

  add(sample: StatusSample): Rates {
    const rates = ratesBetween(this.points.at(-1)?.traffic, sample.traffic);
    if (this.points.push({ ...sample, ...rates }) > KEPT) this.points.shift();
    return rates;
  }

  /** Renders the plots, newest sample at the right. Each is scaled from 0 to its maximum, with gaps for unknown values. */
  lines(columns: number): readonly string[] {
    const width = Math.max(1, Math.min(KEPT, columns - NAME_COLUMNS - FIGURES_COLUMNS));
    const points = this.points.slice(-width);
    const plot = (name: string, read: (point: StatusSample & Rates) => number | undefined, unit = '') => {
      const values = points.map(read);
      const max = Math.max(0, ...values.map((value) => value ?? 0));
      const bars = values.map((value) => (value === undefined ? ' ' : barOf(value, max))).join('');
      const figures = `${figure(values.at(-1), unit).padEnd(11)} max ${figure(max, unit)}`;
      return `${name.padEnd(NAME_COLUMNS)}${bars.padStart(width)}  ${figures}`;
    };
    return [
      plot('posts a second', ({ postsPerSec }) => postsPerSec),
      plot('time to agree', ({ agreeMs }) => agreeMs, ' ms'),
      ...Array.from(points.at(-1)?.lags.keys() ?? [], (id) => plot(`lag of ${id}`, ({ lags }) => lags.get(id))),
    ];
  }
}

/** The rates between two samples. Empty if the leader changed or restarted, since its counters are then not comparable. */
function ratesBetween(before: StatusSample['traffic'], now: StatusSample['traffic']): Rates {
  if (!before || now?.id !== before.id || now.uptimeMs <= before.uptimeMs) return {};
  const [posts, rounds] = [now.posts - before.posts, now.rounds - before.rounds];
  if (posts < 0 || rounds < 0) return {};
  return {
    postsPerSec: Math.round((10_000 * posts) / (now.uptimeMs - before.uptimeMs)) / 10,
    ...(rounds > 0 && { agreeMs: Math.round((now.agreeUs - before.agreeUs) / rounds) / 1000 }),
  };
}

/** The bar character for a value. Rounds up, so that the lowest bar always means exactly 0. */
function barOf(value: number, max: number): string {
  return BARS.charAt(Math.ceil((BARS.length - 1) * (value / (max || 1))));
}

function figure(value: number | undefined, unit: string): string {
  return value === undefined ? '-' : `${Number(value.toFixed(value < 10 ? 1 : 0))}${unit}`;
}
