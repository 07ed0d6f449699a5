/** Decides when a TLS certificate is close enough to expiry for a warning. */
import { formatDuration, toDate } from '../lib/format';

/** A certificate's validity period, in milliseconds since 1970. */
export interface Validity {
  readonly fromMs: number;
  readonly untilMs: number;
}

const SOON_MS = 14 * 86_400_000;
/**
 * Warn only when less than this fraction of a certificate's lifetime remains. Automatic renewal (ACME) happens with a third left,
 * so it is overdue by then. A fixed number of days alone would not suit certificates that last only hours.
 */
const SOON_SHARE = 1 / 5;

export function validityOf({ validFrom, validTo }: { readonly validFrom: string; readonly validTo: string }): Validity {
  return { fromMs: toDate(validFrom).getTime(), untilMs: toDate(validTo).getTime() };
}

/** Whether a certificate is so close to expiry, or past it, that it should have been renewed by now. */
export function isExpiring({ fromMs, untilMs }: Validity, nowMs: number): boolean {
  return untilMs - nowMs <= Math.min(SOON_MS, SOON_SHARE * (untilMs - fromMs));
}

/** Describes a certificate's expiry, as the end of a sentence that begins with "the certificate". */
export function formatValidity({ untilMs }: Validity, nowMs: number): string {
  return untilMs <= nowMs
    ? `expired ${formatDuration(nowMs - untilMs)} ago`
    : `expires in ${formatDuration(untilMs - nowMs)}`;
}
