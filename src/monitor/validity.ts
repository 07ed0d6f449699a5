/** When a certificate is a reason to act. */
import { formatDuration, toDate } from '../lib/format';

/** Milliseconds since 1970. */
export interface Validity {
  readonly fromMs: number;
  readonly untilMs: number;
}

const SOON_MS = 14 * 86_400_000;
/** ACME clients renew when a third of the time is left, and some certificates last only hours. */
const SOON_SHARE = 1 / 5;

export function validityOf({ validFrom, validTo }: { readonly validFrom: string; readonly validTo: string }): Validity {
  return { fromMs: toDate(validFrom).getTime(), untilMs: toDate(validTo).getTime() };
}

/** Whether it should have been renewed by now. */
export function runsOut({ fromMs, untilMs }: Validity, nowMs: number): boolean {
  return untilMs - nowMs <= Math.min(SOON_MS, SOON_SHARE * (untilMs - fromMs));
}

/** Follows "the certificate". */
export function formatValidity({ untilMs }: Validity, nowMs: number): string {
  return untilMs <= nowMs
    ? `has run out, ${formatDuration(nowMs - untilMs)} ago`
    : `runs out in ${formatDuration(untilMs - nowMs)}`;
}
