/**
 * Locks that the room can see (ADR 45). The order of the log picks the holder, and the others wait in line. A person's claim lasts until
 * it is given up. That of a program is a lease: the leader ends it when it was not renewed in time (server/leases.ts).
 */
import { count, countTo, flag, oneOf, text, withDefault } from '../../lib/schema';
import type { Application, Request } from '../apply';
import { notInRoom, refuseInRoom, requireOwner, roomOf } from '../checks';
import type { Expire } from '../commands';
import type { Refusal } from '../events';
import { command, event, feature, listed, query, type Result } from '../feature';
import { type PersonKey, withoutCommand } from '../ids';
import type { Happening } from '../kinds';
import { MAX_LEASE_MS, MIN_LEASE_MS } from '../limits';
import { type Claim, ClaimId, LOCK_NAME, type Lock, MAX_QUEUE } from '../locks';
import type { Person } from '../people';
import type { ChatState } from '../state';
import { excerpt, refuseNote, withReason } from '../text';

/** How many claims one person may have, and how many locks there may be. Operators can always take one more. */
export const MAX_CLAIMS = 32;
export const MAX_LOCKS = 1000;

const WHICH = { name: text, claim: withDefault(ClaimId, '') };

/**
 * Takes a lock, or waits in line for it; with `wait: false` it is refused instead. `text`: why. Without `room`, it is shown where the
 * lock is already, or else in the person's first room. A lease needs a `claim` of its own. Asking again with the same one renews it.
 */
const lock = command(
  'lock',
  {
    ...WHICH,
    room: withDefault(text, ''),
    text: withDefault(text, ''),
    leaseMs: withDefault(countTo(MAX_LEASE_MS), 0),
    wait: withDefault(flag, true),
  },
  (request, { name: asked, claim: id, room: where, text: why, leaseMs, wait }): Result => {
    const { application, state, person } = request;
    const { name, claims } = lockNamed(state, asked);
    const [holder] = claims;
    const own = claimOf(claims, person, id);
    if (holder && (own?.isRevoked || (!wait && own !== holder))) return held(state, name, holder);
    if (own) return own.leaseMs === leaseMs ? renewClaim(application, { name, claims }, own) : otherLease(name, own);
    const room = where === '' ? usualRoom(state, person, holder) : roomOf(state, person, where);
    if (!room) return notInRoom(where);
    const refusal =
      refuseLease(id, leaseMs) ??
      refuseClaim(state, person, { name, claims }) ??
      refuseNote(why, state.limits) ??
      refuseInRoom(application, person.key, room);
    if (refusal) return refusal;
    const { time: since, round } = application;
    const claim = { person: person.key, id, room: room.key, why, since, fence: 0, leaseMs, round, isRevoked: false };
    const next = { name, claims: [...claims, claim] };
    if (holder)
      tell(application, next, claim, { kind: 'lock-wanted', lock: name, holder: state.nickOf(holder.person) });
    settle(application, next);
  },
);

/** Begins the time of a lease anew, whether it holds or waits. */
const renew = command('renew', WHICH, ({ application, state, person }, { name: asked, claim: id }): Result => {
  const { name, claims } = lockNamed(state, asked);
  const own = claimOf(claims, person, id);
  if (!own || own.isRevoked)
    return { code: 'no-claim', message: `your claim to ${excerpt(name)} has ended; ask for it again` };
  return renewClaim(application, { name, claims }, own);
});

/** Gives up a lock, or the place in its line. Without a claim of one's own it ends that of the holder, for those who may. */
const unlock = command('unlock', WHICH, (request, { name: asked, claim: id }): Result => {
  const { application, state, person } = request;
  const found = lockNamed(state, asked);
  const [holder] = found.claims;
  const own = claimOf(found.claims, person, id);
  if (own) return drop(application, found, own, 'released');
  if (!holder || id !== '')
    return { code: 'no-claim', message: `you neither hold ${excerpt(found.name)} nor wait for it` };
  return refuseEnding(request, found.name, holder) ?? revoke(application, found, holder, person.nick);
});

/** The leader has seen no renewal for the time of the lease. One that came meanwhile saves it. If the round is full, the leader says it again. */
export function applyExpire(application: Application, { lock: name, person, claim: id, round }: Expire): void {
  if (application.work.isSpent) return;
  const found = lockNamed(application.state, name);
  const claim = claimOf(found.claims, { key: person }, id);
  if (claim?.round === round && claim.leaseMs > 0) drop(application, found, claim, 'expired');
}

/** Somebody is put out of the chat. */
export function endClaimsOf(application: Application, key: PersonKey): void {
  const { state } = application;
  for (const { name, claims } of state.locks.ofPerson(key)) {
    // From the end, so that none of them gets the lock on its way out.
    for (const claim of claims.filter(({ person }) => person === key).reverse())
      revoke(application, lockNamed(state, name), claim, '');
  }
}

function lockNamed({ locks }: ChatState, asked: string): Lock {
  const name = asked.toLowerCase();
  return locks.byName.get(name) ?? { name, claims: [] };
}

function renewClaim({ state, round }: Application, { name, claims }: Lock, claim: Claim): undefined {
  state.setLock({ name, claims: claims.map((one) => (one === claim ? { ...one, round } : one)) });
}

function claimOf(claims: readonly Claim[], { key }: Pick<Person, 'key'>, id: string): Claim | undefined {
  return claims.find((one) => one.person === key && one.id === id);
}

function usualRoom(state: ChatState, { rooms }: Person, holder: Claim | undefined) {
  const [key] = holder && rooms.has(holder.room) ? [holder.room] : rooms.keys();
  return key === undefined ? undefined : state.editRoom(key);
}

/** @param by the nick of whoever does it; '' if the claim's person is put out */
function revoke(application: Application, { name, claims }: Lock, claim: Claim, by: string): undefined {
  if (claim.leaseMs === 0 || claim.fence === 0) return drop(application, { name, claims }, claim, 'ended', by);
  if (claim.isRevoked) return undefined;
  tell(application, { name, claims }, claim, { kind: 'unlocked', lock: name, how: 'stopping', by });
  // Its person may be erased before the lease is over.
  const revoked = { ...claim, why: '', isRevoked: true };
  application.state.setLock({ name, claims: claims.map((one) => (one === claim ? revoked : one)) });
}

function drop(
  application: Application,
  found: Lock,
  claim: Claim,
  why: 'released' | 'expired' | 'ended',
  by = '',
): undefined {
  const { name, claims } = found;
  tell(application, found, claim, { kind: 'unlocked', lock: name, how: claim.fence === 0 ? 'withdrawn' : why, by });
  settle(application, { name, claims: claims.filter((one) => one !== claim) });
}

/** Stores a lock. If nobody holds it, the first in line gets it. */
function settle(application: Application, { name, claims: [first, ...others] }: Lock): void {
  const { state, time: since } = application;
  if (!first) return state.setLock({ name, claims: [] });
  const holder = first.fence > 0 ? first : { ...first, since, fence: state.newNumber() };
  const next = { name, claims: [holder, ...others] };
  state.setLock(next);
  if (holder !== first) tell(application, next, holder, { kind: 'locked', lock: name, fence: holder.fence });
}

/** Each room with a claim gets the event. Why somebody wants the lock is only for the room in which they said it. */
function tell(application: Application, { claims }: Lock, about: Claim, happening: Happening): void {
  const { state } = application;
  const author = withoutCommand(state.nickOf(about.person), state.people.get(about.person)?.number);
  for (const key of new Set([about.room, ...claims.map(({ room }) => room)])) {
    const room = state.roomsByKey.get(key);
    const text = key === about.room && happening.kind !== 'unlocked' ? about.why : '';
    if (room) application.addEvent(room, author, { ...happening, text });
  }
}

function held(state: ChatState, name: string, { person }: Claim): Refusal {
  return { code: 'locked', message: `${state.nickOf(person)} holds ${name}` };
}

/** Whoever asks counts with the lease that they name. */
function otherLease(name: string, { leaseMs }: Claim): Refusal {
  return {
    code: 'key-reused',
    message: `this claim to ${name} has a lease of ${leaseMs} ms; name that, or another claim`,
  };
}

/** Without a claim of its own, two copies of a program would both hold the lock, and its person's /unlock would not wait for it. */
function refuseLease(id: string, leaseMs: number): Result {
  if (leaseMs === 0) return undefined;
  if (id === '') return { code: 'bad-text', message: 'a lease needs a claim; make up one that no other program has' };
  return leaseMs < MIN_LEASE_MS
    ? { code: 'bad-text', message: `a lease lasts at least ${MIN_LEASE_MS} ms` }
    : undefined;
}

function refuseClaim(state: ChatState, { key, role }: Person, { name, claims }: Lock): Result {
  const full = (message: string): Refusal => ({ code: 'list-full', message });
  if (role === 'guest') return { code: 'not-allowed', message: 'a guest cannot take locks' };
  if (!LOCK_NAME.test(name))
    return { code: 'bad-text', message: `${excerpt(name)} is no name for a lock: use up to 64 of a-z, 0-9 and _.:/-` };
  if (claims.length >= MAX_QUEUE) return full(`${MAX_QUEUE - 1} wait for ${name} already, the most allowed`);
  const own = state.locks.ofPerson(key).flatMap((one) => one.claims.filter(({ person }) => person === key));
  if (own.length >= MAX_CLAIMS)
    return full(`you hold or wait for ${MAX_CLAIMS} locks, the most allowed; /unlock one first`);
  const isFull = claims.length === 0 && state.locks.byName.size >= MAX_LOCKS && !state.isOperator(key);
  return isFull ? full(`there are ${MAX_LOCKS} locks, the most allowed; an operator can /unlock some`) : undefined;
}

/** Its own person may, the owner of that bot, and operators of its room or of the cluster. */
function refuseEnding({ state, person }: Request, name: string, holder: Claim): Result {
  const { role, inviter } = state.people.get(holder.person) ?? {};
  const room = state.roomsByKey.get(holder.room);
  const isOwn = holder.person === person.key || (role === 'bot' && inviter === person.key);
  if (isOwn || state.isOperator(person.key) || (room && !requireOwner(state, room, person.key, ''))) return undefined;
  return {
    code: 'not-operator',
    message: `${held(state, name, holder).message}; only they or an operator can end that`,
  };
}

/** A row for each claim, the holder first. `claim` is only told to its person, `room` and `text` to those who may read the room. */
const CLAIM_ROW = {
  name: text,
  nick: text,
  holds: flag,
  fence: count,
  since: count,
  leaseMs: count,
  claim: text,
  room: text,
  text,
};

/** The lock with that name; or all that have a claim in a room that one may read. Operators get all. */
const list = query('locks', CLAIM_ROW, {
  answer: ({ state, person, name, limit }) => {
    const isSeen = (claim: Claim) =>
      claim.person === person || (claim.room !== '' && state.canRead(person, claim.room));
    const isListed = ({ claims }: Lock) => state.isOperator(person) || claims.some(isSeen);
    const all = name === '' ? [...state.locks.byName.values()].filter(isListed) : [lockNamed(state, name)];
    return all
      .flatMap((one) => one.claims.map((claim) => ({ name: one.name, claim })))
      .slice(0, limit)
      .map(({ name, claim }) => ({
        name,
        nick: state.nickOf(claim.person),
        holds: claim.fence > 0,
        fence: claim.fence,
        since: claim.since,
        leaseMs: claim.leaseMs,
        claim: claim.person === person ? claim.id : '',
        room: isSeen(claim) ? state.nameOf(claim.room) : '',
        text: isSeen(claim) ? claim.why : '',
      }));
  },
  scans: ({ state, name }) =>
    name === '' ? [...state.locks.byName.values()].reduce((sum, { claims }) => sum + claims.length, 0) : 0,
  words: (rows, _, dateOf) =>
    listed(
      'locks',
      rows.map(({ name, nick, holds, since, leaseMs, text }) => {
        const who = `${nick}${leaseMs > 0 ? ' (a program)' : ''}`;
        const what = holds ? `${name}: ${who} holds it` : `  ${who} waits`;
        return withReason(`${what} since ${dateOf(since, true)}`, text);
      }),
    ),
});

const HOW = ['released', 'expired', 'ended', 'stopping', 'withdrawn'] as const;

export const locks = feature({
  commands: [lock, renew, unlock],
  events: [
    event('locked', {
      details: { lock: text, fence: count },
      isTextErased: true,
      words: ({ nick, lock, text }) => withReason(`${nick} holds the lock ${lock}`, text),
    }),
    event('lock-wanted', {
      details: { lock: text, holder: text },
      isTextErased: true,
      words: ({ nick, lock, holder, text }) =>
        withReason(`${nick} waits for the lock ${lock}, which ${holder} holds`, text),
    }),
    // `by`: the nick of whoever ended it; '' if nobody else did.
    event('unlocked', {
      details: { lock: text, how: oneOf(HOW), by: text },
      words: ({ nick, lock, how, by }) =>
        ({
          released: `${nick} released the lock ${lock}`,
          expired: `${nick} lost the lock ${lock}, as its lease ran out`,
          ended: by === '' ? `${nick} lost the lock ${lock}` : `${by} took the lock ${lock} from ${nick}`,
          stopping: `${nick} loses the lock ${lock} as soon as their program has stopped${by && `, says ${by}`}`,
          withdrawn: `${nick} no longer waits for the lock ${lock}`,
        })[how],
    }),
  ],
  queries: [list],
});
