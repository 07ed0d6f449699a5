/**
 * Two wrapper commands that give stateless programs exactly-once delivery (ADR 44). A session already deduplicates its own
 * commands. These deduplicate across sessions: `once` by an idempotency key, and `advance` by the position of a consumer.
 */
import {
  count,
  countFrom,
  listOf,
  type Of,
  record,
  type Schema,
  textLike,
  typed,
  type ValuesOf,
} from '../../../lib/schema';
import type { Request } from '../../rules/application';
import { accountsOf, budgetOwnerOf, totalOf } from '../../rules/budgets';
import type { Result } from '../../rules/feature';
import { ConsumerName } from '../../state/people';
import type { ChatState } from '../../state/state';
import { table } from '../../state/table';
import { PersonKey } from '../../values/ids';
import { MAX_ANSWERS, MAX_KEEP_MS } from '../../values/limits';
import { refuse } from '../../values/refusals';

/** A hash of user input, keyed with the sender's secret so that nobody can recover a deleted message by hashing guesses. */
const Hash = textLike(/^[0-9a-f]{32}$/, '32 hexadecimal digits');
const ONCE = { key: Hash, request: Hash, keepMs: countFrom(1, MAX_KEEP_MS) };
const ADVANCE = { consumer: ConsumerName, from: count, to: count };

/**
 * Applies `command` unless the person has used the idempotency key `key` before, in which case the first outcome is returned.
 * `request` is a hash of the request and must match. The key is kept for `keepMs`, unless the command is refused.
 */
export function describeOnce<Inner>(command: Schema<Inner>) {
  return { ...typed('once', { ...ONCE, command }), type: 'once' } as const;
}

/**
 * Atomically moves a bot's event cursor (consumer) from `from` to `to` and applies the bot's replies. If the cursor is not at
 * `from`, nothing happens. A refused reply is skipped: the cursor still moves, and the outcome is the first refusal.
 */
export function describeAdvance<Inner>(answer: Schema<Inner>) {
  const fields = { ...ADVANCE, answers: listOf(answer, MAX_ANSWERS) };
  return { ...typed('advance', fields), type: 'advance' } as const;
}

/**
 * Runs a command, unless its idempotency key was used before.
 * @returns the refusal; or, for a duplicate, the position of the first execution; undefined if the command was applied
 * now
 */
export function applyOnce<Inner>(
  { application, state, person }: Request,
  { key, request, keepMs, command }: ValuesOf<typeof ONCE> & { readonly command: Inner },
  run: (command: Inner) => Result,
): Result | number {
  // Anonymous users may not use idempotency keys: anybody can create many such accounts, and the keys would long
  // outlive them.
  if (person.role === 'anonymous') return refuse('anonymous-key');
  const usedKeys = state.table(UsedKeys);
  const used = usedKeys.get(keyOf({ person: person.key, key }));
  if (used && used.until >= application.monotonicTime) {
    // This retry wrote the text to the log again. The message may have been erased from disk since, so schedule another erasure.
    if (used.position <= state.lastErasure.position) state.unerased.hasCopies = true;
    return used.request === request ? used.position : refuse('key-reused');
  }
  const evicted = accountToEvictFrom(state, person.key);
  const before = state.position;
  if (!evicted && usedKeys.size >= MAX_USED_KEYS) return refuse('too-many-keys', MAX_USED_KEYS);
  const refusal = run(command);
  if (refusal) return refusal;
  const position = Math.min(state.position, before + 1);
  const until = application.monotonicTime + keepMs;
  const replaced = used ?? usedKeys.first('person', evicted ?? '');
  if (replaced) usedKeys.delete(keyOf(replaced));
  usedKeys.put({ person: person.key, owner: budgetOwnerOf(state, person.key), key, request, position, until });
}

/** If a person and their bots have reached their shared limit of idempotency keys, returns the account with the most keys. */
function accountToEvictFrom(state: ChatState, key: PersonKey): PersonKey | undefined {
  const usedKeys = state.table(UsedKeys);
  if (usedKeys.size < MAX_KEYS_OF_PERSON) return undefined;
  const accounts = accountsOf(state, key);
  const countOf = (account: PersonKey) => usedKeys.count('person', account);
  if (totalOf(accounts, countOf) < MAX_KEYS_OF_PERSON) return undefined;
  return accounts.reduce((a, b) => ((countOf(a) - countOf(b) || (a < b ? 1 : -1)) > 0 ? a : b));
}

export function applyAdvance<Inner>(
  { application, state, person }: Request,
  { consumer: name, from, to, answers }: ValuesOf<typeof ADVANCE> & { readonly answers: readonly Inner[] },
  run: (command: Inner) => Result,
): Result {
  const found = person.consumers.find((one) => one.name === name);
  if (found?.position !== from) {
    if (answers.length > 0 && to <= state.lastErasure.position) state.unerased.hasCopies = true;
    if (!found) return refuse('no-such-consumer', name);
    return refuse('consumer-moved', name, found.position, from);
  }
  if (to <= from || to > state.position) return refuse('bad-position', name, from, state.position);
  person.consumers = person.consumers.map((one) => (one === found ? { name, position: to } : one));
  application.work.chargeCommands(person.key, answers.length - 1);
  return answers.map(run).find((refusal) => refusal !== undefined);
}

// ---- The keys that were used --------------------------------------------------------------------------------------

/**
 * A stored idempotency key. It counts against the quota of `owner`, and expires at `until` on the log's monotonic clock.
 * `position` is the event position of the first execution, which is returned to retries.
 */
export const UsedKey = record({
  person: PersonKey,
  owner: PersonKey,
  key: Hash,
  request: Hash,
  position: count,
  until: count,
});
export type UsedKey = Of<typeof UsedKey>;

/** The maximum number of idempotency keys of one person and their bots. A further key evicts an old one of theirs. */
export const MAX_KEYS_OF_PERSON = 10_000;
/** The maximum number of idempotency keys in the cluster. */
export const MAX_USED_KEYS = 100_000;
/** How long an idempotency key must be expired before it triggers a clean-up, to keep those rare. Ignored near the key limits. */
const SWEEP_AFTER_MS = 3_600_000;

/** The idempotency keys that were used. Each person's keys are in the order of use, also after restoring a snapshot. */
export const UsedKeys = table('usedKeys', {
  row: UsedKey,
  key: keyOf,
  indexes: { person: ({ person }) => person },
  owner: ({ owner }) => owner,
  bounds: () => ({ rows: MAX_USED_KEYS }),
  expiresAt: ({ until }) => until,
  sweepDelayMs({ owner }, state): number {
    const keys = state.table(UsedKeys);
    return 2 * keys.size >= MAX_USED_KEYS || 2 * keys.usedBy(owner) >= MAX_KEYS_OF_PERSON ? 0 : SWEEP_AFTER_MS;
  },
});

function keyOf({ person, key }: Pick<UsedKey, 'person' | 'key'>): string {
  return person + key;
}

export function releaseKeys(state: ChatState, accounts: ReadonlySet<PersonKey>): void {
  const keys = state.table(UsedKeys);
  for (const person of accounts) keys.deleteAll(keys.find('person', person));
}
