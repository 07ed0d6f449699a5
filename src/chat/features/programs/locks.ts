/**
 * Named locks that are announced in a room (ADR 45). Log order decides the holder, and other claims wait in a queue. A person's
 * claim lasts until it is released. A program's claim is a lease, which the leader expires unless it is renewed in time
 * (server/housekeeping/leases.ts).
 */

import {
  count,
  countTo,
  flag,
  listOf,
  nameOrId,
  type Of,
  oneOf,
  optional,
  record,
  SchemaError,
  text,
  textLike,
  typed,
  withDefault,
} from '../../../lib/schema';
import type { Application, Request } from '../../rules/application';
import { budgetOwnerOf } from '../../rules/budgets';
import { command, event, feature, listed, query, type Result } from '../../rules/feature';
import { findPerson } from '../../rules/nicks';
import { mayStartMessages, notInRoom, refuseInRoom, requireModerator, roomOf } from '../../rules/preconditions';
import { mayRead } from '../../rules/visibility';
import { isBot, type Person } from '../../state/people';
import type { Room } from '../../state/rooms';
import type { ChatState } from '../../state/state';
import { table } from '../../state/table';
import { asPerson } from '../../values/actor';
import type { Happening } from '../../values/events';
import { PersonKey, withoutCommand } from '../../values/ids';
import { MAX_LEASE_MS, MIN_LEASE_MS } from '../../values/limits';
import { refuse } from '../../values/refusals';
import { refuseNote, withReason } from '../../values/text';

/** How many locks a person and their bots may together hold or wait for. */
export const MAX_CLAIMS = 100;
/** How many places a person and their bots may together take in the queue of one lock. */
export const SHARE_OF_QUEUE = 50;
/** The maximum number of locks. Admins can always take one more. */
export const MAX_LOCKS = 1000;
/** A lock change is announced in the room where the lock was requested, and in at most this many rooms of others in its queue. */
const MAX_OTHER_ROOMS = 8;
/** In `unlock`, this name means all locks. */
const ALL = '*';

// ---- State --------------------------------------------------------------------------------------------------------

/** The maximum length of a lock's queue, including its holder. */
export const MAX_QUEUE = 400;

/** Lock names are lower case and global, not per room, because a resource such as `staging` exists only once. */
export const LOCK_NAME = /^[a-z0-9][a-z0-9_.:/-]{0,63}$/;
export const LockName = textLike(LOCK_NAME, "a lock's name");
/** Tells apart the lock requests of one account. Each program generates its own ID, and a request typed by a user has ''. */
export const ClaimId = textLike(/^[\w-]{0,64}$/, 'up to 64 letters, digits, _ and -');

/** A claim on a lock: its person either holds the lock or waits for it. */
export const Claim = record({
  person: PersonKey,
  /** The account whose quota the claim counts against (`budgetOwnerOf`). */
  owner: PersonKey,
  id: ClaimId,
  /** The key of the room in which the lock was requested; '' after that room was deleted or removed. */
  room: text,
  why: text,
  /** When the claim began to wait or, once granted, to hold the lock; by the log's wall-clock time. */
  since: count,
  /** The fencing token, greater than that of every earlier holder; 0 while the claim waits. */
  fence: count,
  /** The claim expires if it is not renewed for this long; 0 if it never expires. */
  leaseMs: count,
  /** The round in which the claim was made or last renewed. */
  round: count,
  /** Whether the lease was revoked. It cannot be renewed, but is kept until it expires, as its program may still be running. */
  isRevoked: flag,
});
export type Claim = Of<typeof Claim>;

/** A lock with its queue. The first claim is the holder. Locks and claims are replaced, never mutated. */
export const Lock = record({ name: LockName, claims: listOf(Claim, MAX_QUEUE) });
export type Lock = Of<typeof Lock>;

/** All locks, by name, in the order in which they were taken. */
export const Locks = table('locks', {
  row: Lock,
  key: ({ name }) => name,
  indexes: {
    /** Indexes a lock by each account that has a claim on it, and by that account's budget owner. */
    person: ({ claims }) => [...new Set(claims.flatMap(({ person, owner }) => [person, owner]))],
    room: ({ claims }) => [...new Set(claims.map(({ room }) => room))],
  },
  bounds: (limits) => ({ rows: MAX_LOCKS, 'claims.why': limits.topicBytes }),
  check({ name, claims }) {
    if (!claims[0]?.fence) throw new SchemaError(`the lock ${name} in the snapshot has no holder`);
  },
});

/** Locks outlive the room where they were requested. Clears their reason and room key, since a new room may reuse the key. */
function clearRoom(state: ChatState, room: string): void {
  const locks = state.table(Locks);
  for (const { name, claims } of locks.find('room', room))
    locks.put({ name, claims: claims.map((one) => (one.room === room ? { ...one, room: '', why: '' } : one)) });
}

// ---- Commands -----------------------------------------------------------------------------------------------------

const CLAIM_FIELDS = { name: text, claim: withDefault(ClaimId, '') };

/**
 * Takes a lock, or queues for it. `room` defaults to the holder's room, or else the person's first. A lease needs a
 * unique `claim` ID; repeating the command renews the lease.
 */
const lock = command(
  'lock',
  {
    ...CLAIM_FIELDS,
    room: withDefault(nameOrId, ''),
    text: withDefault(text, ''),
    leaseMs: withDefault(countTo(MAX_LEASE_MS), 0),
    wait: withDefault(flag, true),
  },
  (request, { name: requested, claim: id, room: where, text: why, leaseMs, wait }): Result => {
    const { application, state, person, actor } = request;
    const { name, claims } = lockNamed(state, requested);
    const [holder] = claims;
    const existing = claimOf(claims, person, id);
    if (holder && (existing?.isRevoked || (!wait && existing !== holder)))
      return refuse('locked', state.nickOf(holder.person), name);
    // Refuse to renew with a different duration, because the sender would be wrong about when the lease expires.
    if (existing && existing.leaseMs !== leaseMs) return refuse('other-lease', name, existing.leaseMs);
    if (existing) return renewClaim(application, { name, claims }, existing);
    const room = where === '' ? defaultRoom(request, holder) : roomOf(state, person, where);
    if (!room) return notInRoom(where);
    const refusal =
      refuseLease(id, leaseMs) ??
      refuseClaim(request, { name, claims }) ??
      refuseNote(why, state.limits) ??
      refuseInRoom(state, room, actor);
    if (refusal) return refusal;
    const { time: since, round } = application;
    const whose = { person: person.key, owner: budgetOwnerOf(state, person.key), id };
    const claim = { ...whose, room: room.key, why, since, fence: 0, leaseMs, round, isRevoked: false };
    const next = { name, claims: [...claims, claim] };
    if (holder)
      announce(application, next, claim, { kind: 'lock-wanted', lock: name, holder: state.nickOf(holder.person) });
    settle(application, next);
  },
).publish('take a lock, or queue for it unless wait is false; with leaseMs the claim ends unless it is renewed');

const renew = command(
  'renew',
  CLAIM_FIELDS,
  ({ application, state, person }, { name: requested, claim: id }): Result => {
    const { name, claims } = lockNamed(state, requested);
    const existing = claimOf(claims, person, id);
    if (!existing || existing.isRevoked) return refuse('claim-ended', name);
    return renewClaim(application, { name, claims }, existing);
  },
).publish('restart the time of a lease, both while you hold the lock and while you wait for it');

/**
 * Releases the sender's lock, or revokes somebody else's claim to it. With the lock name `*`, all claims of `nick` and
 * their bots end. If the sender gives no `nick` and has no claim, the current holder's claim is revoked, but only while
 * nobody is waiting. Otherwise, if two moderators unlocked at the same time, the second would revoke the next holder.
 */
const unlock = command(
  'unlock',
  { ...CLAIM_FIELDS, nick: withDefault(nameOrId, '') },
  (request, { name: requested, claim: id, nick }): Result => {
    const { application, state, person, actor } = request;
    const found = lockNamed(state, requested);
    if (nick !== '') {
      const matching = findPerson(state, nick, actor);
      if (!matching) return refuse('no-such-person', nick);
      if (requested === ALL) return endAll(request, matching);
      const first = found.claims.find((one) => one.person === matching.key && (id === '' || one.id === id));
      return first ? end(request, found, first) : refuse('no-claim', matching.nick, found.name);
    }
    const [holder, next] = found.claims;
    const existing = claimOf(found.claims, person, id);
    if (existing) return drop(application, found, existing, 'released');
    if (!holder || id !== '') return refuse('no-own-claim', found.name);
    if (next && mayEnd(request, holder)) return refuse('unlock-needs-nick', found.name, state.nickOf(holder.person));
    return end(request, found, holder);
  },
).publish("release a lock, or stop waiting for it; with nick, end that person's first claim");

function end(request: Request, found: Lock, claim: Claim): Result {
  const { application, state, person } = request;
  if (mayEnd(request, claim)) return revoke(application, found, claim, person.nick);
  return refuse('not-your-claim', state.nickOf(claim.person), found.name, claim.fence > 0);
}

function endAll(request: Request, { key, nick }: Person): Result {
  const { application, state, person } = request;
  const bots = [...state.botsOf(key)].sort();
  const isTheirs = (claim: Claim) => claim.person === key || state.botsOf(key).has(claim.person);
  if (revokeAll(application, [key, ...bots], (claim) => isTheirs(claim) && mayEnd(request, claim), person.nick) > 0)
    return undefined;
  return refuse('no-lock-to-release', nick);
}

/** The log entry that expires a lease. It has no effect if the lease was renewed after `round`. */
export const Expire = typed('expire', { lock: LockName, person: PersonKey, claim: ClaimId, round: count });
export type Expire = Of<typeof Expire>;

/** Expires a lease, unless it was renewed meanwhile. If the round's work budget is spent, the leader proposes the entry again. */
export function applyExpire(application: Application, { lock: name, person, claim: id, round }: Expire): void {
  if (application.work.isSpent) return;
  const found = lockNamed(application.state, name);
  const claim = claimOf(found.claims, { key: person }, id);
  if (claim?.round === round && claim.leaseMs > 0) drop(application, found, claim, 'expired');
}

/** Ends all claims of accounts that are removed from the chat, or whose owner is. */
export function endClaimsOf(application: Application, accounts: ReadonlySet<PersonKey>): void {
  revokeAll(application, [...accounts], ({ person }) => accounts.has(person), '');
}

/** Revokes the matching claims on all locks that these people have claimed. @returns how many claims matched */
function revokeAll(
  application: Application,
  keys: readonly PersonKey[],
  matches: (claim: Claim) => boolean,
  by: string,
): number {
  const { state } = application;
  // Sorted, so that the order is the same on every server.
  const names = new Set(keys.flatMap((key) => [...state.table(Locks).keys('person', key)].sort()));
  // Revoke from the back of each queue, so that no claim is granted the lock just before it is revoked.
  const matching = [...names].flatMap((name) =>
    lockNamed(state, name)
      .claims.filter(matches)
      .reverse()
      .map((claim) => ({ name, claim })),
  );
  for (const { name, claim } of matching) revoke(application, lockNamed(state, name), claim, by);
  return matching.length;
}

function lockNamed(state: ChatState, requested: string): Lock {
  const name = requested.toLowerCase();
  return state.table(Locks).get(name) ?? { name, claims: [] };
}

function renewClaim({ state, round }: Application, { name, claims }: Lock, claim: Claim): undefined {
  state.table(Locks).put({ name, claims: claims.map((one) => (one === claim ? { ...one, round } : one)) });
}

function claimOf(claims: readonly Claim[], { key }: Pick<Person, 'key'>, id: string): Claim | undefined {
  return claims.find((one) => one.person === key && one.id === id);
}

function defaultRoom({ state, person, actor }: Request, holder: Claim | undefined) {
  const rooms = [holder?.room ?? '', ...person.rooms.keys()].filter((one) => person.rooms.has(one));
  const key = rooms.find((one) => mayStartMessages(state, state.roomsByKey.get(one) as Room, actor)) ?? rooms[0];
  return key === undefined ? undefined : state.editRoom(key);
}

/**
 * Revokes a claim. A lease that holds the lock is kept until it expires, because its program may still be running.
 * @param by the nick of the person who revokes it; '' if it ends because its person is removed from the chat
 */
function revoke(application: Application, { name, claims }: Lock, claim: Claim, by: string): undefined {
  if (claim.leaseMs === 0 || claim.fence === 0) return drop(application, { name, claims }, claim, 'ended', by);
  if (claim.isRevoked) return undefined;
  announce(application, { name, claims }, claim, { kind: 'unlocked', lock: name, how: 'stopping', by });
  // Clear the user-written reason now: its author's data may have to be erased before the lease expires.
  const revoked = { ...claim, why: '', isRevoked: true };
  application.state.table(Locks).put({ name, claims: claims.map((one) => (one === claim ? revoked : one)) });
}

function drop(
  application: Application,
  found: Lock,
  claim: Claim,
  why: 'released' | 'expired' | 'ended',
  by = '',
): undefined {
  const { name, claims } = found;
  announce(application, found, claim, { kind: 'unlocked', lock: name, how: claim.fence === 0 ? 'withdrawn' : why, by });
  settle(application, { name, claims: claims.filter((one) => one !== claim) });
}

/** Stores a lock. If nobody holds it, it is granted to the first claim in the queue. */
function settle(application: Application, { name, claims: [first, ...others] }: Lock): void {
  const { state, time: since } = application;
  if (!first) return state.table(Locks).delete(name);
  const holder = first.fence > 0 ? first : { ...first, since, fence: state.newNumber() };
  const next = { name, claims: [holder, ...others] };
  state.table(Locks).put(next);
  if (holder !== first) announce(application, next, holder, { kind: 'locked', lock: name, fence: holder.fence });
}

/**
 * Announces a lock event in the room in which the claim `about` was made. The rooms of the other people in the queue get
 * the event too, but without the reason, and only if the claim's person may post there. Otherwise anybody could spam
 * those rooms by joining and leaving the queue.
 */
function announce(application: Application, { claims }: Lock, about: Claim, happening: Happening): void {
  const { state } = application;
  const person = state.people.get(about.person);
  const author = withoutCommand(state.nickOf(about.person), person?.number);
  const origin = state.roomsByKey.get(about.room);
  const showsReason =
    origin && happening.kind !== 'unlocked' && mayStartMessages(state, origin, asPerson(about.person));
  if (origin) application.addEvent(origin, author, { ...happening, text: showsReason ? about.why : '' });
  const others = [...new Set(claims.map(({ room }) => room))]
    .flatMap((key) => state.roomsByKey.get(key) ?? [])
    .filter(
      (room) =>
        room.key !== about.room && person?.rooms.has(room.key) && !refuseInRoom(state, room, asPerson(person.key)),
    );
  for (const room of others.slice(0, MAX_OTHER_ROOMS)) application.addEvent(room, author, happening);
}

/**
 * Validates a lease. Without a claim ID, two instances of a program would share one claim and both hold the lock, and a manual
 * /unlock from the same account would release it while they still run.
 */
function refuseLease(id: string, leaseMs: number): Result {
  if (leaseMs === 0) return undefined;
  if (id === '') return refuse('lease-needs-id');
  return leaseMs < MIN_LEASE_MS ? refuse('lease-too-short', MIN_LEASE_MS) : undefined;
}

function refuseClaim({ state, person, actor }: Request, { name, claims }: Lock): Result {
  const { key, role } = person;
  if (role === 'anonymous') return refuse('anonymous-lock');
  if (!LOCK_NAME.test(name)) return refuse('bad-lock-name', name);
  if (claims.length >= MAX_QUEUE) return refuse('lock-queue-full', name, MAX_QUEUE - 1);
  const owner = budgetOwnerOf(state, key);
  const countIn = (queue: readonly Claim[]) => queue.filter((one) => one.owner === owner).length;
  const budget = [owner === key ? 'with-bots' : 'owner', state.nickOf(owner)] as const;
  if (countIn(claims) >= SHARE_OF_QUEUE) return refuse('too-many-places', name, SHARE_OF_QUEUE, ...budget);
  const locks = state.table(Locks);
  if (locks.find('person', owner).reduce((sum, one) => sum + countIn(one.claims), 0) >= MAX_CLAIMS)
    return refuse('too-many-claims', MAX_CLAIMS, ...budget);
  if (claims.length === 0 && locks.size >= MAX_LOCKS && !state.actsAsAdmin(actor))
    return refuse('cluster-full-of-locks', MAX_LOCKS);
}

/** A claim can be revoked by its person, by that bot's owner, by moderators of the claim's room, and by admins. */
function mayEnd({ state, person: { key }, actor }: Request, claim: Claim): boolean {
  const claimant = state.people.get(claim.person);
  if (claim.person === key || (claimant && isBot(claimant) && claimant.inviter === key) || state.actsAsAdmin(actor))
    return true;
  const room = state.roomsByKey.get(claim.room);
  return room !== undefined && !requireModerator(state, room, actor, 'other');
}

/**
 * One holder or waiter of a lock. The `claim` ID is shown only to that person. `room` and `text` (the reason) are shown only
 * to those who may read the room where the lock was requested.
 */
const CLAIM_ROW = {
  name: text,
  nick: text,
  person: count,
  holds: flag,
  fence: count,
  since: count,
  leaseMs: count,
  claim: text,
  room: text,
  text,
};

const list = query('locks', {
  summary: 'who holds a lock and who waits; without a name, all locks that you may see',
  args: { name: optional(text) },
  row: CLAIM_ROW,
  abridged: 'text',
  advice: 'name a lock',
  answer: ({ state, person, actor }, { name = '' }) => {
    const isSeen = (claim: Claim) => mayRead(state, actor, claim.room);
    const isListed = ({ claims }: Lock) =>
      state.actsAsAdmin(actor) || claims.some((claim) => claim.person === person || isSeen(claim));
    const all = name === '' ? state.table(Locks).rows().filter(isListed) : [lockNamed(state, name)];
    return all
      .flatMap((one) => one.claims.map((claim) => ({ name: one.name, claim })))
      .map(({ name, claim }) => ({
        name,
        nick: state.nickOf(claim.person),
        person: state.people.get(claim.person)?.number ?? 0,
        holds: claim.fence > 0,
        fence: claim.fence,
        since: claim.since,
        leaseMs: claim.leaseMs,
        claim: claim.person === person ? claim.id : '',
        room: isSeen(claim) ? state.nameOf(claim.room) : '',
        text: isSeen(claim) ? claim.why : '',
      }));
  },
  format: (rows, _, dateOf) =>
    listed('locks', rows, ({ name, nick, holds, since, leaseMs, text }) => {
      const who = `${nick}${leaseMs > 0 ? ' (a program)' : ''}`;
      const what = holds ? `${name}: ${who} holds it` : `  ${who} waits`;
      return withReason(`${what} since ${dateOf(since, true)}`, text);
    }),
});

const UNLOCK_CAUSES = ['released', 'expired', 'ended', 'stopping', 'withdrawn'] as const;

export const locks = feature({
  commands: [lock, renew, unlock],
  events: [
    event('locked', {
      details: { lock: text, fence: count },
      isTextErased: true,
      format: ({ nick, lock, text }) => withReason(`${nick} holds the lock ${lock}`, text),
    }),
    event('lock-wanted', {
      details: { lock: text, holder: text },
      isTextErased: true,
      format: ({ nick, lock, holder, text }) =>
        withReason(`${nick} waits for the lock ${lock}, which ${holder} holds`, text),
    }),
    // `by`: the nick of the person who revoked the claim; '' if nobody did.
    event('unlocked', {
      details: { lock: text, how: oneOf(UNLOCK_CAUSES), by: text },
      format: ({ nick, lock, how, by }) =>
        ({
          released: `${nick} released the lock ${lock}`,
          expired: `${nick} lost the lock ${lock}, as its lease ran out`,
          ended: by === '' ? `${nick} lost the lock ${lock}` : `${by} took the lock ${lock} from ${nick}`,
          stopping: `${nick} loses the lock ${lock} as soon as their program has stopped${by && `; ${by} ended it`}`,
          withdrawn: `${nick} no longer waits for the lock ${lock}`,
        })[how],
    }),
  ],
  queries: [list],
  tables: [Locks],
  triggers: { roomDeleted: clearRoom, roomRemoved: clearRoom },
});
