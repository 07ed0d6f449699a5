/**
 * Nicks and the people who own them. Each person is called by one nick, and keeps those that they had before. A nick belongs to
 * the first person who takes it, until that person releases it or gives it to somebody else, or an operator takes it away.
 * Nobody else can take a nick that looks like it.
 */
import { type Of, record, text } from '../lib/schema';
import { isKeyText } from '../lib/signer';
import type { Application } from './apply';
import type { Refusal } from './events';
import { PersonKey } from './ids';
import { badNick, fold, nickName, skeletonsOf } from './names';
import type { Person } from './people';
import type { ChatState } from './state';
import { excerpt } from './text';

/** A person's ownership of a nick. */
export const Claim = record({
  /** As its first owner wrote it. */
  nick: text,
  key: PersonKey,
  /** The key of the person to whom it is offered; '' for nobody. */
  offered: text,
});
export type Claim = Of<typeof Claim>;

/** All claims, found by nick and by what a nick looks like. */
export class Claims {
  /** By folded nick. */
  private readonly byNick = new Map<string, Claim>();
  /** Folded nicks by skeleton: those in one set look alike. */
  private readonly bySkeleton = new Map<string, Set<string>>();
  /** Folded nicks by their owner. */
  private readonly byOwner = new Map<PersonKey, Set<string>>();

  constructor(claims: Iterable<Claim> = []) {
    for (const claim of claims) this.set(claim);
  }

  get size(): number {
    return this.byNick.size;
  }

  [Symbol.iterator](): IterableIterator<Claim> {
    return this.byNick.values();
  }

  of(nick: string): Claim | undefined {
    return this.byNick.get(fold(nick));
  }

  /** The claims of nicks that look like this one, and of the nick itself. May give one twice. */
  *lookalikes(nick: string): IterableIterator<Claim> {
    for (const skeleton of skeletonsOf(nick)) {
      for (const other of this.bySkeleton.get(skeleton) ?? []) yield this.byNick.get(other) as Claim;
    }
  }

  /** The claim that prevents a person from taking a nick: somebody else's, on this nick or on one that looks like it. */
  conflictFor(nick: string, key: PersonKey): Claim | undefined {
    for (const claim of this.lookalikes(nick)) {
      const isOffered = claim.offered === key && fold(claim.nick) === fold(nick);
      if (claim.key !== key && !isOffered) return claim;
    }
    return undefined;
  }

  /** How many nicks a person owns. */
  countOf(key: PersonKey): number {
    return this.byOwner.get(key)?.size ?? 0;
  }

  /** The claims of a person, in the order in which they last changed. */
  ownedBy(key: PersonKey): readonly Claim[] {
    return Array.from(this.byOwner.get(key) ?? [], (nick) => this.byNick.get(nick) as Claim);
  }

  /** Adds a claim, or replaces the one on the same nick. */
  set(claim: Claim): void {
    this.remove(claim.nick);
    const folded = fold(claim.nick);
    this.byNick.set(folded, claim);
    for (const skeleton of skeletonsOf(claim.nick)) addTo(this.bySkeleton, skeleton, folded);
    addTo(this.byOwner, claim.key, folded);
  }

  remove(nick: string): void {
    const claim = this.of(nick);
    if (!claim) return;
    const folded = fold(nick);
    this.byNick.delete(folded);
    for (const skeleton of skeletonsOf(claim.nick)) removeFrom(this.bySkeleton, skeleton, folded);
    removeFrom(this.byOwner, claim.key, folded);
  }
}

function addTo(index: Map<string, Set<string>>, key: string, nick: string): void {
  index.set(key, (index.get(key) ?? new Set<string>()).add(nick));
}

function removeFrom(index: Map<string, Set<string>>, key: string, nick: string): void {
  const nicks = index.get(key);
  nicks?.delete(nick);
  if (nicks?.size === 0) index.delete(key);
}

// ---- People by nick or key ----------------------------------------------------------------------------------------

/** A person as records name them. */
export interface NamedPerson {
  readonly key: PersonKey;
  /** Present and earlier nicks, first the one that an operator used; empty if none is known. */
  readonly nicks: readonly string[];
}

/** How many nicks a ruling remembers, at most. */
const MAX_NICKS = 8;

/** Finds a person by the key of one of their devices, or by a nick that they own; undefined: nobody. */
export function keyOf(state: ChatState, who: string): PersonKey | undefined {
  return isKeyText(who) ? state.personOf(who) : state.claims.of(who)?.key;
}

/**
 * The person with this key.
 * @param who the key or nick that an operator used
 */
export function personWith(state: ChatState, key: PersonKey, who: string): NamedPerson {
  const now = state.people.get(key)?.nick;
  const owned = state.claims.ownedBy(key).map(({ nick }) => nick);
  const all = [...(now === undefined ? [] : [now]), ...owned, ...state.permissions.nicksOf(key)];
  const nicks = new Map(all.map((nick) => [fold(nick), nick]));
  const named = nicks.get(fold(who));
  const others = [...nicks.values()].filter((nick) => nick !== named);
  return { key, nicks: (named === undefined ? others : [named, ...others]).slice(0, MAX_NICKS) };
}

// ---- Taking and losing a nick -------------------------------------------------------------------------------------

/** Says why a person cannot be called by a nick; undefined: they can. */
export function refuseNick(state: ChatState, asked: string, key: PersonKey): Refusal | undefined {
  const nick = nickName(asked, state.limits);
  if (nick === undefined) return badNick(asked, state.limits);
  if (isKeyText(nick)) return { code: 'bad-nick', message: 'a nick must not look like a key' };
  const conflict = state.claims.conflictFor(nick, key);
  if (conflict) {
    const which = fold(conflict.nick) === fold(nick) ? conflict.nick : `${nick} looks like ${conflict.nick}, which`;
    return { code: 'nick-in-use', message: `${which} belongs to somebody else` };
  }
  return state.claims.of(nick)?.key === key ? undefined : refuseNewClaim(state, key, nick);
}

/** Gives a nick to a person. `refuseNick` must have allowed it. */
export function claimNick({ state }: Application, key: PersonKey, nick: string): void {
  state.setClaim({ nick: state.claims.of(nick)?.nick ?? nick, key, offered: '' });
}

/** Takes a nick from its owner. If they are called by it, they get another one. */
export function stripNick(application: Application, claim: Claim): void {
  const { state } = application;
  const person = state.editPerson(claim.key);
  const isPresent = fold(person.nick) === fold(claim.nick);
  if (isPresent) {
    const nick = replacementNick(state, person);
    claimNick(application, person.key, nick);
    application.rename(person, nick);
  }
  state.removeClaim(claim);
}

/** Takes all nicks from a person. */
export function stripAllNicks(application: Application, key: PersonKey): void {
  for (const claim of application.state.claims.ownedBy(key)) stripNick(application, claim);
}

/** Refuses another nick if the cluster or the person has as many as allowed. */
function refuseNewClaim({ claims, permissions, limits }: ChatState, key: PersonKey, nick: string): Refusal | undefined {
  // Operators and listed people can always get in, even if somebody has taken all nicks.
  if (claims.size >= limits.nicks && !claims.of(nick) && !permissions.isListed(key)) {
    return {
      code: 'too-many-nicks',
      message: `the cluster is full: it allows ${limits.nicks} nicks; an operator can raise limits.clients`,
    };
  }
  if (permissions.isUnlimited(key) || claims.countOf(key) < limits.nicksPerPerson) return undefined;
  return {
    code: 'too-many-nicks',
    message: `you have ${claims.countOf(key)} nicks, the most allowed; /release one first`,
  };
}

export function noSuchPerson(who: string): Refusal {
  return { code: 'no-such-person', message: `nobody has the nick ${excerpt(who)}; /people lists who is here` };
}

/** The first of `nick_2`, `nick_3`, … that belongs to nobody. */
function replacementNick(state: ChatState, { nick }: Person): string {
  for (let number = 2; ; number += 1) {
    const suffix = `_${number}`;
    const candidate = [...nick].slice(0, state.limits.nameChars - suffix.length).join('') + suffix;
    if (state.claims.lookalikes(candidate).next().done) return candidate;
  }
}
