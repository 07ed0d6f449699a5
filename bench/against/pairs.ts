/** Compares two builds that were measured alternately. Each pair of consecutive measurements ("turns") gives one ratio per metric. */
import { quantile } from '../../test/support/harness/figures';

/** The results of one build in one turn, which is a short period of posting. */
export interface TurnFigures {
  readonly postsPerSec: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly deliveriesPerSec: number;
  /** The CPU seconds that all servers together use per 100,000 posts. */
  readonly serverCpuSecPer100k: number;
  /** The average resident memory of a server, in megabytes. */
  readonly serverMemoryMb: number;
  /** The bytes that a server writes to disk for each byte posted. It is averaged over all turns so far, because servers write in bursts. */
  readonly diskBytesPerByte: number;
}

/** The results of two consecutive turns: one of this build (`here`), and one of the build that it is compared with (`there`). */
export interface Pair {
  readonly here: TurnFigures;
  readonly there: TurnFigures;
}

/**
 * The comparison of one metric: each build's median, and the median ratio between the builds. Each ratio comes from two consecutive turns,
 * because the machine's speed may drift over a longer time.
 */
export interface Compared {
  readonly here: number;
  readonly there: number;
  /** The median of the ratios of this build's value to the other build's value. */
  readonly ratio: number;
  /** The interquartile range of the ratios. */
  readonly ratioFrom: number;
  readonly ratioTo: number;
}

export type ComparedFigures = Readonly<Partial<Record<keyof TurnFigures, Compared>>>;

/** The figures in the order in which they are printed, each with its number of decimal places. */
const DIGITS: Readonly<Record<keyof TurnFigures, number>> = {
  postsPerSec: 0,
  p50Ms: 2,
  p99Ms: 2,
  deliveriesPerSec: 0,
  serverCpuSecPer100k: 2,
  serverMemoryMb: 0,
  diskBytesPerByte: 2,
};
const NAMES = Object.keys(DIGITS) as (keyof TurnFigures)[];

/** Compares the two builds on each metric. Omits metrics that have no ratio, such as disk writes when the storage is in memory. */
export function comparePairs(pairs: readonly Pair[]): ComparedFigures {
  const compared = NAMES.map((name) => {
    const ratios = pairs.map(({ here, there }) => here[name] / there[name]);
    if (!ratios.every(Number.isFinite)) return {};
    const median = (side: keyof Pair) => {
      const values = pairs.map((pair) => pair[side][name]);
      return quantileOf(values, 0.5, DIGITS[name]);
    };
    return {
      [name]: {
        here: median('here'),
        there: median('there'),
        ratio: quantileOf(ratios, 0.5, 3),
        ratioFrom: quantileOf(ratios, 0.25, 2),
        ratioTo: quantileOf(ratios, 0.75, 2),
      },
    };
  });
  return Object.assign({}, ...compared);
}

/** Formats the comparison as a table. `there` is the name of the other build. */
export function showCompared(figures: ComparedFigures, there: string): string {
  const row = (name: string, cells: readonly (string | number)[]) => {
    return `  ${name.padEnd(20)}${cells.map((cell) => String(cell).padStart(12)).join('')}`;
  };
  const rows = Object.entries(figures).map(([name, { ratioFrom, ratioTo, ...compared }]) => {
    const cells = [compared.there, compared.here, compared.ratio];
    return `${row(name, cells)}   (${ratioFrom} to ${ratioTo})`;
  });
  return [`${row('', [there, 'this build', 'ratio'])}   (half of the pairs)`, ...rows].join('\n');
}

function quantileOf(values: readonly number[], share: number, digits: number): number {
  return Number(quantile(Float64Array.from(values).sort(), share).toFixed(digits));
}
