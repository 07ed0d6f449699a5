/** Compares two builds by the ratios of their results in pairs of turns. */
import { quantile } from '../../test/support/harness/figures';

/** What one build did in one turn. */
export interface TurnFigures {
  readonly postsPerSec: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly deliveriesPerSec: number;
  /** The sum over all servers. */
  readonly serverCpuSecPer100k: number;
  /** The average per server. */
  readonly serverMemoryMb: number;
  /** Disk writes of a server per posted byte. Covers all turns so far, because servers write in bursts. */
  readonly diskBytesPerByte: number;
}

/** Two turns, one right after the other. */
export interface Pair {
  readonly here: TurnFigures;
  readonly there: TurnFigures;
}

/** The medians of one figure. Ratios are computed within each pair, because the machine's speed may change between pairs. */
export interface Compared {
  readonly here: number;
  readonly there: number;
  /** `here` divided by `there`. */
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

/** Omits figures without a ratio, such as disk writes with storage in memory. */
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
