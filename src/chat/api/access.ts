/**
 * The commands and queries that guests and webhooks may use, and those that need a full credential, collected from each
 * feature's `access`.
 */

import { RETIRED } from '../../lib/schema';
import type { Access } from '../rules/feature';
import { FEATURES } from './features';

function listedFor(group: keyof Access<string>, part: 'commands' | 'queries' = 'commands'): ReadonlySet<string> {
  return new Set(
    FEATURES.flatMap((feature) => {
      const names = feature[part].flatMap((one) => (one === RETIRED ? [] : 'what' in one ? one.what : one.type));
      return names.filter((name) => feature.access[group]?.some((listed) => listed === name));
    }),
  );
}

export const GUEST_COMMANDS = listedFor('guests');
export const GUEST_QUERIES = listedFor('guests', 'queries');
export const WEBHOOK_COMMANDS = listedFor('webhooks');
export const WEBHOOK_QUERIES = listedFor('webhooks', 'queries');
export const ACCOUNT_COMMANDS = listedFor('accounts');
export const CREDENTIAL_COMMANDS = listedFor('credentials');
