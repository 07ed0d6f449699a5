/**
 * Two wrapper commands that give stateless programs exactly-once delivery (ADR 44). A session already deduplicates its own
 * commands. These deduplicate across sessions: `once` by an idempotency key, and `advance` by the position of a consumer.
 */
import { addCount } from '../../lib/multimap';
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
} from '../../lib/schema';
import type { Releasing, Request } from '../application';
import type { Result } from '../feature';
import { PersonKey } from '../ids';
import { MAX_ANSWERS, MAX_KEEP_MS } from '../limits';
import { ConsumerName, type EditablePerson, type Person } from '../people/people';
import { accountsOf, payerOf, totalOf } from '../quotas/budgets';
import { refuse } from '../refusals';
import type { ChatState } from '../state/state';
import type { Table, TableFormat } from '../state/table';

/** A hash of user input, keyed with the sender's secret so that nobody can recover a deleted message by hashing guesses. */
const Hash = textLike(/^[0-9a-f]{32}$/, '32 hexadecimal digits');
const ONCE = { key: Hash, request: Hash, keepMs: countFrom(1, MAX_KEEP_MS) };
const ADVANCE = { consumer: ConsumerName, from: count, to: count };

/**
 * Applies `command` unless the person has used the idempotency key `key` before, in which case the first outcome is returned.
 * `request` is a hash of the request and must match. The key is kept for `keepMs`, unless the command is refused.
 */
export function describeOnce<Inner>(command: Schema<Inner>) {
  return { ...typed('once', { ...ONCE, command }), type: 'once', isPublic: false } as const;
}

/**
 * Atomically moves a bot's event cursor (consumer) from `from` to `to` and applies the bot's replies. If the cursor is not at
 * `from`, nothing happens. A refused reply is skipped: the cursor still moves, and the outcome is the first refusal.
 */
export function describeAdvance<Inner>(answer: Schema<Inner>) {
  const fields = { ...ADVANCE, answers: listOf(answer, MAX_ANSWERS) };
  return { ...typed('advance', fields), type: 'advance', isPublic: false } as const;
}

/** @returns the refusal; or, for a duplicate, the position of the first execution; undefined if the command was applied now */
export function applyOnce<Inner>(
  { application, state, person }: Request,
  { key, request, keepMs, command }: ValuesOf<typeof ONCE> & { readonly command: Inner },
  run: (command: Inner) => Result,
): Result | number {
  // Anybody can create many anonymous accounts, and their keys would long outlive them.
  if (person.role === 'anonymous') return refuse('anonymous-key');
  const usedKeys = state.table(UsedKeys);
  const used = usedKeys.get(person.key, key, application.monotonicTime);
  if (used) {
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
  const entry = { person: person.key, owner: payerOf(state, person.key), key, request, position, until };
  usedKeys.add(entry, evicted);
}

/** If a person and their bots have reached their shared limit of idempotency keys, returns the account with the most keys. */
function accountToEvictFrom(state: ChatState, key: PersonKey): PersonKey | undefined {
  const usedKeys = state.table(UsedKeys);
  if (usedKeys.size < MAX_KEYS_OF_PERSON) return undefined;
  const accounts = accountsOf(state, key);
  if (totalOf(accounts, usedKeys.countOf) < MAX_KEYS_OF_PERSON) return undefined;
  return accounts.reduce((a, b) => ((usedKeys.countOf(a) - usedKeys.countOf(b) || (a < b ? 1 : -1)) > 0 ? a : b));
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
  const moved = person.consumers.map((one) => (one === found ? { name, position: to } : one));
  setConsumers(state, person, moved);
  application.work.chargeCommands(person.key, answers.length - 1);
  return answers.map(run).find((refusal) => refusal !== undefined);
}

export function setConsumers(state: ChatState, person: EditablePerson, consumers: Person['consumers']): void {
  person.consumers = consumers;
  for (const { name, position } of consumers) state.note(`consumer ${name} ${position}`);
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
export class UsedKeys implements Table<UsedKey>, Releasing {
  static readonly format: TableFormat<UsedKey> = {
    name: 'usedKeys',
    row: UsedKey,
    check: ({ person, key }, snapshot) => snapshot.once('used key', person + key),
  };

  size = 0;
  private readonly byPerson = new Map<PersonKey, Map<string, UsedKey>>();
  private readonly countByOwner = new Map<PersonKey, number>();

  constructor(private readonly state: ChatState) {}

  restore(keys: readonly UsedKey[]): void {
    for (const key of keys) this.keep(key);
  }

  rows(): readonly UsedKey[] {
    return [...this.byPerson.values()].flatMap((keys) => [...keys.values()]);
  }

  get(person: PersonKey, key: string, monotonicTime: number): UsedKey | undefined {
    const used = this.byPerson.get(person)?.get(key);
    return used && used.until >= monotonicTime ? used : undefined;
  }

  readonly countOf = (person: PersonKey): number => this.byPerson.get(person)?.size ?? 0;

  /** Stores a key. @param evictFrom the account that loses its oldest key, unless `used` just overwrites an expired entry */
  add(used: UsedKey, evictFrom: PersonKey | undefined): void {
    const [oldest] = this.byPerson.get(evictFrom ?? '')?.values() ?? [];
    const replaced = this.byPerson.get(used.person)?.get(used.key) ?? oldest;
    if (replaced) this.drop(replaced);
    this.keep(used);
    this.state.note(`key ${used.key} ${this.size}`);
  }

  release(_: Request, accounts: ReadonlySet<PersonKey>): void {
    for (const person of accounts) for (const used of this.byPerson.get(person)?.values() ?? []) this.drop(used);
    this.state.note(`keys ${this.size}`);
  }

  isSweepDue(monotonicTime: number): boolean {
    const isNearLimit = (owner: PersonKey) =>
      2 * this.size >= MAX_USED_KEYS || 2 * (this.countByOwner.get(owner) ?? 0) >= MAX_KEYS_OF_PERSON;
    for (const keys of this.byPerson.values()) {
      for (const { owner, until } of keys.values())
        if (until < monotonicTime && (until < monotonicTime - SWEEP_AFTER_MS || isNearLimit(owner))) return true;
    }
    return false;
  }

  /** Scans all keys: their lifetimes differ, so they do not expire in insertion order. */
  onSweep(monotonicTime: number): void {
    for (const keys of this.byPerson.values())
      for (const used of keys.values()) if (used.until < monotonicTime) this.drop(used);
  }

  private keep(used: UsedKey): void {
    this.byPerson.set(used.person, (this.byPerson.get(used.person) ?? new Map()).set(used.key, used));
    this.count(used.owner, 1);
  }

  private drop({ person, owner, key }: UsedKey): void {
    const keys = this.byPerson.get(person);
    keys?.delete(key);
    if (keys?.size === 0) this.byPerson.delete(person);
    this.count(owner, -1);
  }

  private count(owner: PersonKey, change: number): void {
    addCount(this.countByOwner, owner, change);
    this.size += change;
  }
}
