/** The state of locks. Their commands are in `features/locks.ts`. */
import { addTo, removeFrom } from '../lib/multimap';
import { count, flag, listOf, type Of, record, text, textLike } from '../lib/schema';
import { PersonKey } from './ids';

/** How many claims a lock has at most, that of its holder included. */
export const MAX_QUEUE = 200;

/** In lower case. All rooms share these names, as there is only one `staging`. */
export const LOCK_NAME = /^[a-z0-9][a-z0-9_.:/-]{0,63}$/;
export const LockName = textLike(LOCK_NAME, "a lock's name");
/** Tells the claims of one person apart. A program makes one up; that of a person is ''. */
export const ClaimId = textLike(/^[\w-]{0,64}$/, 'up to 64 letters, digits, _ and -');

/** Somebody holds a lock, or waits for it. */
export const Claim = record({
  person: PersonKey,
  /** Whose share it counts against (`payerOf`). */
  owner: PersonKey,
  id: ClaimId,
  /** The key of the room in which it was asked for; '' after that room has ended. */
  room: text,
  why: text,
  /** The log's time when it began to wait, or to hold. */
  since: count,
  /** Greater than that of every earlier holder; 0 while it waits. */
  fence: count,
  /** It ends if it is not renewed for this long; 0: it does not end by itself. */
  leaseMs: count,
  /** The round in which it was last asked for or renewed. */
  round: count,
  /** Somebody else has ended it. Its program may still run, so it stays until its lease is over, and cannot be renewed. */
  isRevoked: flag,
});
export type Claim = Of<typeof Claim>;

/** The first claim holds it. A lock and its claims are replaced, never changed in place. */
export const Lock = record({ name: LockName, claims: listOf(Claim, MAX_QUEUE) });
export type Lock = Of<typeof Lock>;

/** All locks, by name, in the order in which they were taken. */
export class Locks {
  private readonly table = new Map<string, Lock>();
  readonly byName: ReadonlyMap<string, Lock> = this.table;
  /** The names of the locks in which a person or their bots, or a room, have a claim. */
  private readonly byPerson = new Map<PersonKey, Set<string>>();
  private readonly byRoom = new Map<string, Set<string>>();

  constructor(locks: readonly Lock[] = []) {
    for (const lock of locks) this.set(lock);
  }

  /** Adds or replaces a lock. One without claims ends. */
  set(lock: Lock): void {
    const { name, claims } = lock;
    this.index(name, this.table.get(name)?.claims ?? [], removeFrom);
    this.index(name, claims, addTo);
    if (claims.length > 0) this.table.set(name, lock);
    else this.table.delete(name);
  }

  /** Those with a claim of this person, or of one of their bots. */
  ofPerson(key: PersonKey): readonly Lock[] {
    return this.named(this.byPerson.get(key));
  }

  /** How many locks this account holds itself. */
  heldBy(key: PersonKey): number {
    return [...(this.byPerson.get(key) ?? [])].filter((name) => this.table.get(name)?.claims[0]?.person === key).length;
  }

  ofRoom(key: string): readonly Lock[] {
    return this.named(this.byRoom.get(key));
  }

  private index(name: string, claims: readonly Claim[], change: typeof addTo): void {
    for (const { person, owner, room } of claims) {
      change(this.byPerson, person, name);
      change(this.byPerson, owner, name);
      change(this.byRoom, room, name);
    }
  }

  /** Sorted, so that a restored state has the same order. */
  private named(names: Iterable<string> = []): readonly Lock[] {
    return [...names].sort().map((name) => this.table.get(name) as Lock);
  }
}
