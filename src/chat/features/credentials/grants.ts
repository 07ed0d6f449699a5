/**
 * A grant records which credential changed an existing account's rights, by promoting, demoting, restoring or
 * confirming it. After a theft, this file follows the grants and the credentials' parents to find every account that
 * the thief may control (ADR 96).
 */

import { count, type Of, oneOf, record } from '../../../lib/schema';
import { workingBotsOf } from '../../rules/bot-owners';
import { byId, type Credential, Credentials } from '../../state/credentials';
import type { ChatState } from '../../state/state';
import { table } from '../../state/table';
import { PersonKey } from '../../values/ids';
import { THEFT_MS } from '../../values/limits';

/** How many grants are kept for one person. */
export const MAX_GRANTS = 256;

/**
 * The kinds of grant. `admission` restores or confirms an account. `unknown` marks somebody who became an admin before
 * grants were recorded.
 */
const GrantKind = oneOf(['promotion', 'demotion', 'admission', 'unknown']);
/** `by` is the ID of the credential that made the change, and `number` orders one person's grants. */
const Grant = record({ person: PersonKey, number: count, kind: GrantKind, by: count, time: count });
type Grant = Of<typeof Grant>;

export const Grants = table('grants', {
  row: Grant,
  key: ({ person, number }) => `${number} ${person}`,
  indexes: { person: ({ person }) => person, by: ({ by }) => by || undefined },
  bounds: (limits) => ({ rows: limits.people * MAX_GRANTS }),
  deleteOn: { personForgotten: ['person'] },
  firstFormat: 22,
});

/** A person's grants from this time on, oldest first. */
export function grantsOf(state: ChatState, person: PersonKey, since = 0): readonly Grant[] {
  const all = state.table(Grants).find('person', person);
  return all.filter(({ time }) => time >= since).sort((a, b) => a.number - b.number);
}

export function recordGrant(state: ChatState, person: PersonKey, kind: Grant['kind'], by = 0): void {
  const { time } = state;
  const earlier = grantsOf(state, person);
  const evicted = earlier.slice(0, 1 - MAX_GRANTS);
  // If the person's list is full of recent grants, record no more. Otherwise a thief could add grants until the one that
  // reveals the theft is evicted.
  if (!state.isPastFormat(21) || evicted.some((one) => one.time >= time - THEFT_MS)) return;
  state.table(Grants).deleteAll(evicted);
  state.table(Grants).put({ person, number: (earlier.at(-1)?.number ?? 0) + 1, kind, by, time });
}

/**
 * Gives each current admin a grant of the kind `unknown` at the upgrade, because older versions did not record who
 * promoted them.
 */
export function markEarlierAdmins(state: ChatState): void {
  for (const admin of [...state.admins].sort()) recordGrant(state, admin, 'unknown');
}

interface TheftScope {
  /** The IDs of trusted credentials. Neither they nor their descendants are suspected, and grants to their owners are ignored. */
  readonly kept: ReadonlySet<number | undefined>;
  /** Credentials from before `since`, and grants from before `grantsSince`, do not count. Both are in milliseconds since the epoch. */
  readonly since: number;
  readonly grantsSince: number;
}

/**
 * Finds all credentials that a thief of `roots` may hold, oldest first: the roots, everything created with them, and
 * all credentials of the people to whom any of these gave rights.
 */
export function traceTheft(state: ChatState, roots: readonly Credential[], scope: TheftScope): readonly Credential[] {
  const suspects = new Set(followTheft(state, roots, scope).map(({ id }) => id));
  // Ignore a promotion that only undoes a demotion by the thief. Otherwise the thief could demote and promote every
  // honest admin, and the theft report would then suspend them all.
  const undoesOwnDemotion = (grant: Grant) => {
    const previous = state.table(Grants).get(Grants.key({ ...grant, number: grant.number - 1 }));
    const isRecent = previous?.kind === 'demotion' && previous.time >= scope.grantsSince;
    return grant.kind === 'promotion' && isRecent && suspects.has(previous.by);
  };
  // Spare the webhooks of a person whom the thief has only promoted. A webhook can read nothing, and suspending it could
  // silence real alerts.
  const descendants = new Set(followTheft(state, roots, scope, () => true));
  const isSpared = (row: Credential) => state.people.get(row.owner)?.role === 'webhook' && !descendants.has(row);
  return followTheft(state, roots, scope, undoesOwnDemotion).filter((row) => !isSpared(row));
}

/**
 * Returns the credentials that can be reached from `roots` by following which credential created which, and which gave rights to whom.
 * Unlike `traceTheft`, it makes no exceptions, other than ignoring the grants for which `isHarmless` is true.
 */
export function followTheft(
  state: ChatState,
  roots: readonly Credential[],
  { kept, since, grantsSince }: TheftScope,
  isHarmless = (_: Grant) => false,
): readonly Credential[] {
  const found = new Set(roots);
  const grantees = new Set<PersonKey>();
  for (const { id } of found) {
    for (const child of state.table(Credentials).find('parent', id))
      if (!kept.has(child.id) && child.since >= since) found.add(child);
    for (const grant of state.table(Grants).find('by', id)) {
      const { person, kind, time } = grant;
      if (kind === 'demotion' || time < grantsSince || grantees.has(person) || isHarmless(grant)) continue;
      grantees.add(person);
      const rows = waysInto(state, person);
      if (!rows.some((row) => kept.has(row.id))) for (const row of rows) found.add(row);
    }
  }
  return [...found].sort(byId);
}

/**
 * The credentials with which a person can read the chat or admit somebody: their own, their bots' tokens, and their
 * links.
 */
function waysInto(state: ChatState, person: PersonKey): readonly Credential[] {
  const bots = workingBotsOf(state, person).filter(({ role }) => role === 'bot');
  const tokens = bots.flatMap(({ key }) => state.credentialsOf(key)).filter(({ creator }) => creator === person);
  return [...state.everHeldBy(person), ...tokens, ...state.linksOf(person), state.codeOf(person) ?? []].flat();
}
