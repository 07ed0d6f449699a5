/** Decides from a seed what happens on each day of the week. All times are real milliseconds since the day's start. */
import { type Random, randomInt } from '../../../src/lib/prng';
import { pick, shuffled } from '../chaos/plan';

export const HOSTS = ['a.example.org', 'b.example.org', 'c.example.org'];
/** The services that each monitor watches. The judge looks for these words in the pages, so no page may use them otherwise. */
export const SERVICES = {
  prometheus: ['checkout', 'billing', 'ledger', 'payroll', 'postgres'],
  kuma: ['website', 'wiki', 'forum', 'webmail'],
};
/** The service whose outage is an alert storm. */
export const STORM = 'kubernetes';

/** How the person on call answers the pages for an outage. */
export type Answer = 'soon' | 'late' | 'never';
/** A host that has lost `power` or its `network` is silent. After a `crash` of its programs, it refuses connections. */
export type LossKind = 'power' | 'network' | 'crash';

export interface Breakage {
  readonly atMs: number;
  readonly service: string;
  readonly answer: Answer;
}

export interface Loss {
  readonly atMs: number;
  readonly forMs: number;
  readonly kind: LossKind;
  readonly hosts: readonly string[];
}

export interface Day {
  readonly lengthMs: number;
  readonly handoverMs: number;
  readonly breakages: readonly Breakage[];
  /** They follow each other, and never overlap. */
  readonly losses: readonly Loss[];
  /** The number of the Alertmanager that is down for the first half of the day, if any. */
  readonly deadAlertmanager: number | undefined;
}

const LEAST_DAY_MINUTES = 8;
const ANSWERS: readonly Answer[] = ['soon', 'soon', 'soon', 'late', 'never'];
const KINDS: readonly LossKind[] = ['power', 'power', 'network', 'crash'];
/** For how long the majority is lost on each day. A gateway pages by itself after two minutes, so both sides of that are tried. */
const WITHOUT_MAJORITY_MS = [200_000, 60_000, 0, 0, 0, 0, 0];
const HAS_STORM = [true, true, true, false, false, false, false];

export function planWeek(random: Random, minutes: number): readonly Day[] {
  const count = Math.max(1, Math.min(7, Math.floor(minutes / LEAST_DAY_MINUTES)));
  const storms = shuffled(random, HAS_STORM);
  return shuffled(random, WITHOUT_MAJORITY_MS)
    .slice(0, count)
    .map((withoutMajorityMs, day) =>
      planDay(random, (60_000 * minutes) / count, withoutMajorityMs, storms[day] ?? false),
    );
}

/** Everything begins in the first half of the day, so that it is over before the clocks are set to the next day. */
function planDay(random: Random, lengthMs: number, withoutMajorityMs: number, hasStorm: boolean): Day {
  const between = (from: number, to: number) => Math.round(lengthMs * (from + (to - from) * random.next()));
  const breakage = (service: string, atMs: number) => ({ atMs, service, answer: pick(random, ANSWERS) });
  const [first = '', second = '', ...others] = shuffled(random, SERVICES.prometheus);
  const stormMs = between(0, 0.4);
  const breakages = [
    ...(hasStorm ? [STORM, first, second].map((service) => breakage(service, stormMs)) : []),
    ...[...others.slice(hasStorm ? 1 : 0), ...shuffled(random, SERVICES.kuma).slice(1)].map((service) =>
      breakage(service, between(0, 0.45)),
    ),
  ];
  const loss = (atMs: number, forMs: number, hosts: number) => ({
    ...{ atMs, forMs, kind: pick(random, KINDS) },
    hosts: shuffled(random, HOSTS).slice(0, hosts),
  });
  const losses = withoutMajorityMs
    ? [loss(between(0.05, 0.2), withoutMajorityMs, 2)]
    : [0.02, 0.3].map((from) => loss(between(from, from + 0.08), between(0.06, 0.17), 1));
  const deadAlertmanager = random.next() < 0.4 ? randomInt(random, 0, 2) : undefined;
  return { lengthMs, handoverMs: between(0.15, 0.45), breakages, losses, deadAlertmanager };
}
