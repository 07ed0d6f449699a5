/** Nicks. Each person has one, also after they were removed. Nobody else can take it, or one that looks like it. */
import { addTo, removeFrom } from '../lib/multimap';
import { isKeyText } from '../lib/signer';
import type { Refusal } from './events';
import { HOST_ADMIN, type PersonKey } from './ids';
import { badNick, fold, nickName, skeletonsOf } from './names';
import type { Person } from './people';
import type { ChatState } from './state';
import { excerpt } from './text';

type Holder = Pick<Person, 'nick' | 'key'>;

/** Finds who has a nick, or one that looks like it. */
export class Nicks {
  /** By folded nick. */
  private readonly holders = new Map<string, Holder>();
  /** Folded nicks by skeleton: those in one set look alike. */
  private readonly bySkeleton = new Map<string, Set<string>>();

  get size(): number {
    return this.holders.size;
  }

  holderOf(nick: string): PersonKey | undefined {
    return this.holders.get(fold(nick))?.key;
  }

  /** Whose nicks have this folded text, each with the folded nick, in any order. */
  holdersWith(part: string): readonly { readonly folded: string; readonly key: PersonKey }[] {
    const found = [];
    for (const [folded, { key }] of this.holders) if (folded.includes(part)) found.push({ folded, key });
    return found;
  }

  /** Somebody else who has this nick, or one that looks like it. */
  conflictFor(nick: string, key: PersonKey): Holder | undefined {
    // Sorted, so that a restored state names the same one.
    const alike = skeletonsOf(nick).flatMap((skeleton) => [...(this.bySkeleton.get(skeleton) ?? [])].sort());
    return alike.map((folded) => this.holders.get(folded) as Holder).find((holder) => holder.key !== key);
  }

  add({ nick, key }: Holder): void {
    const folded = fold(nick);
    this.holders.set(folded, { nick, key });
    for (const skeleton of skeletonsOf(nick)) addTo(this.bySkeleton, skeleton, folded);
  }

  /** @param nick as it was added */
  remove(nick: string): void {
    const folded = fold(nick);
    this.holders.delete(folded);
    for (const skeleton of skeletonsOf(nick)) removeFrom(this.bySkeleton, skeleton, folded);
  }
}

/** Finds a person by their nick, or by the key of one of their devices; undefined: nobody. */
export function findPerson(state: ChatState, who: string): Person | undefined {
  const key = isKeyText(who) ? state.personOf(who) : state.nicks.holderOf(who);
  return key === HOST_ADMIN ? undefined : state.people.get(key ?? '');
}

/** Says why a person cannot be called by a nick; undefined: they can. @param key theirs; '' for somebody new */
export function refuseNick(state: ChatState, asked: string, key: PersonKey): Refusal | undefined {
  const nick = nickName(asked, state.limits);
  if (nick === undefined) return badNick(asked, state.limits);
  if (isKeyText(nick)) return { code: 'bad-nick', message: 'a nick must not look like a key' };
  const conflict = state.nicks.conflictFor(nick, key);
  if (!conflict) return undefined;
  const which = fold(conflict.nick) === fold(nick) ? conflict.nick : `${nick} looks like ${conflict.nick}, which`;
  return { code: 'nick-in-use', message: `${which} belongs to somebody else` };
}

export function noSuchPerson(who: string): Refusal {
  return { code: 'no-such-person', message: `nobody has the nick ${excerpt(who)}; /people lists who is here` };
}

/** Finds a person who was not removed. */
export function findPresent(state: ChatState, who: string): Person | Refusal {
  const person = findPerson(state, who);
  if (!person) return noSuchPerson(who);
  return person.state === 'removed'
    ? { code: 'no-such-person', message: `${person.nick} is no longer in this chat` }
    : person;
}
