/**
 * A client can subscribe to a query, and the server then sends it the rows that change (ADR 65). This file has the
 * definitions that both sides must share.
 */

import { toRow } from '../../lib/schema';
import { NO_BRANDING } from '../features/files/pictures';
import { DEFAULT_SETTINGS } from '../features/settings/settings';
import { Digest } from '../values/digest';
import { QueryCall } from './queries';

export interface Subscription {
  readonly call: QueryCall;
  /** The digest of the rows that the client already has; 0 if it has none. */
  readonly digest: number;
}

export function keyOfCall(call: QueryCall): string {
  return JSON.stringify(toRow(QueryCall, call));
}

/**
 * Hashes a query's result, so that client and server can tell whether they have the same rows.
 * @param rows each row as JSON
 */
export function digestOf(rows: readonly string[], refusal = ''): number {
  return new Digest().row(rows).text(refusal).integer();
}

/**
 * The subscriptions that every session has without asking. Clients start with the default settings, so a server need
 * not send those.
 */
export const OWN_SETTINGS: readonly Subscription[] = [
  { call: { what: 'own-settings', args: {} }, digest: digestOf([JSON.stringify(DEFAULT_SETTINGS)]) },
  { call: { what: 'levels', args: {} }, digest: digestOf([]) },
];
export const BRANDING: Subscription = {
  call: { what: 'branding', args: {} },
  digest: digestOf([JSON.stringify(NO_BRANDING)]),
};
