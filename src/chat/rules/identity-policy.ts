/**
 * Decides what the identity provider's answers mean for a person's access (ADR 56). Gateways check each person
 * periodically by renewing their refresh token. The provider answers `invalid_grant` for a disabled person, but also
 * for a token that has expired or was replaced. A person is therefore suspended only if a refusal has no other
 * explanation, and is repeated while the provider confirms other people. Any other refusal starts a grace period in
 * which to sign in again.
 *
 * All times are on the log's monotonic clock.
 */
import { count, flag, type Of, oneOf, record } from '../../lib/schema';
import type { SignInRules } from '../values/access-rules';
import { DAY_MS } from '../values/limits';

/**
 * The result of checking one person with the identity provider.
 * - `confirmed`: the provider has renewed the token.
 * - `denied`: it has renewed the token, but refuses the person.
 * - `left`: it lists none of the required groups for the person.
 * - `revoked`: it refuses a token that has not expired.
 * - `invalid`: it refuses a token whose lifetime is unknown.
 * - `expired`: the token is missing, has expired, or can never be used again.
 * - `failed`: it did not handle the request, for example because the client secret is wrong.
 * - `lost`: there was no usable answer, and the provider may have replaced the token.
 */
export const CheckResult = oneOf(['confirmed', 'denied', 'left', 'revoked', 'invalid', 'expired', 'failed', 'lost']);
export type CheckResult = Of<typeof CheckResult>;

/** What the periodic checks with the identity provider have found out about one person. */
export const Standing = record({
  confirmedAt: count,
  /** One bit for each configured group that the person was in at `confirmedAt`; 0 if that is unknown. */
  groups: count,
  /** The time of the provider's first definite refusal since `confirmedAt`; 0 for none. */
  refusedAt: count,
  /** The end of the grace period; 0 if none has begun. */
  graceUntil: count,
  /**
   * Whether an answer of the provider was lost since `confirmedAt`. It may have replaced the refresh token that is
   * stored here.
   */
  mayBeStale: flag,
  isSuspended: flag,
});
export type Standing = Of<typeof Standing>;

export const PROVIDER_HEALTH = {
  /** When the provider last confirmed anybody. */
  workedAt: count,
  /**
   * When the identity provider was last suspected of a fault. If it refuses a token that it last confirmed before this
   * time, the refusal does not count as evidence that the person was disabled.
   */
  suspectedAt: count,
};

export const GRACE_DAYS = 3;
/** A refresh token of unknown lifetime is assumed to last this long, a little less than Keycloak's 30 minutes. */
const ASSUMED_LIFETIME_MS = 25 * 60_000;

export function confirmedAt(now: number, groups = 0): Standing {
  return { confirmedAt: now, groups, refusedAt: 0, graceUntil: 0, mayBeStale: false, isSuspended: false };
}

/**
 * Updates a person's standing with the result of one check, and decides whether to suspend them.
 * @param everybody lists all who are checked, including this person. It is called only if a suspension is possible
 * @returns the new standing, or `suspect-provider` if the provider refuses most people
 */
export function judge(
  standing: Standing,
  { result, groups }: { readonly result: CheckResult; readonly groups: number },
  now: number,
  { workedAt, suspectedAt, rules }: Readonly<Record<keyof typeof PROVIDER_HEALTH, number> & { rules: SignInRules }>,
  everybody: () => readonly Standing[],
): Standing | 'suspect-provider' {
  if (result === 'confirmed') return confirmedAt(now, groups);
  if (result === 'failed') return standing;
  if (result === 'lost') return { ...standing, mayBeStale: true };
  const { refusedAt, graceUntil } = standing;
  const isProviderSuspect = standing.confirmedAt < suspectedAt;
  if (result === 'left' && isRefused(standing)) {
    // When a group is renamed at the provider, it looks as if all its members had left. So suspend the person only if the provider has
    // confirmed another member of the group since this refusal. The added half interval skips answers that were in flight during a rename.
    const since = (refusedAt || graceUntil - GRACE_DAYS * DAY_MS) + rules.checkIntervalMs / 2;
    const peers = everybody().filter((one) => (one.groups & standing.groups) !== 0);
    if (peers.some((one) => one.confirmedAt > since)) return { ...standing, isSuspended: true };
    if (peers.length > 1 && !isProviderSuspect) return peers.every(isRefused) ? 'suspect-provider' : standing;
    // Signing in again cannot help the members of a renamed group, so their grace period does not end.
    if (peers.length > 1 && graceUntil > 0) return standing;
  }
  if (isProviderSuspect || (refusedAt === 0 && hasOtherCause(standing, result, now))) {
    if (graceUntil === 0) return { ...standing, refusedAt: 0, graceUntil: now + GRACE_DAYS * DAY_MS };
    // Suspend at the end of the grace period only if there is evidence that the provider has recently let people sign
    // in.
    const works = workedAt > now - GRACE_DAYS * DAY_MS || (!isProviderSuspect && result !== 'expired');
    return { ...standing, isSuspended: works && now >= graceUntil };
  }
  if (refusedAt === 0) return { ...standing, refusedAt: now, graceUntil: 0 };
  const all = everybody().filter((one) => one.graceUntil === 0);
  const areMajority = ({ length }: readonly Standing[]) =>
    length >= (all.length > 2 ? 3 : 2) && 2 * length > all.length;
  if (areMajority(all.filter((one) => one.refusedAt > 0))) return 'suspect-provider';
  // Do not suspend while most people have not been confirmed since the first refusal: the provider may be refusing
  // everybody.
  return {
    ...standing,
    isSuspended: !areMajority(all.filter((one) => one.refusedAt > 0 || one.confirmedAt < refusedAt)),
  };
}

const isRefused = ({ refusedAt, graceUntil }: Standing) => refusedAt > 0 || graceUntil > 0;

/** Whether an expired or replaced token could explain a refusal, so that it does not prove that the person was disabled. */
function hasOtherCause({ confirmedAt, mayBeStale }: Standing, result: CheckResult, now: number): boolean {
  if (result === 'denied' || result === 'left') return false;
  return result === 'expired' || mayBeStale || (result === 'invalid' && now - confirmedAt > ASSUMED_LIFETIME_MS);
}
