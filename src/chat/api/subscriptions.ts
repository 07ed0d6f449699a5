/** What servers and clients must agree on about subscribed queries (ADR 65). */

import { toRow } from '../../lib/schema';
import { NO_BRANDING } from '../features/files/pictures';
import { DEFAULT_SETTINGS } from '../features/settings/settings';
import { Digest } from '../values/digest';
import { QueryCall } from './queries';

export interface Subscription {
  readonly call: QueryCall;
  /** Identifies the rows that the client has; 0 if it has none. */
  readonly digest: number;
}

export function keyOfCall(call: QueryCall): string {
  return JSON.stringify(toRow(QueryCall, call));
}

/** @param rows each as JSON */
export function digestOf(rows: readonly string[], refusal = ''): number {
  return new Digest().row(rows).text(refusal).integer();
}

/** Every session has these subscriptions without asking. Clients begin with the defaults, so those need not be sent. */
export const OWN_SETTINGS: readonly Subscription[] = [
  { call: { what: 'own-settings', args: {} }, digest: digestOf([JSON.stringify(DEFAULT_SETTINGS)]) },
  { call: { what: 'levels', args: {} }, digest: digestOf([]) },
];
export const BRANDING: Subscription = {
  call: { what: 'branding', args: {} },
  digest: digestOf([JSON.stringify(NO_BRANDING)]),
};
