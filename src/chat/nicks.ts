/** Nicks. Each person keeps theirs even after being removed. Nobody else can take it, or one that looks like it. */

import { isKeyText } from '../lib/signer';
import { HOST_ADMIN, type PersonKey } from './ids';
import { badNick, fold, nickName } from './names';
import type { Person } from './people';
import type { Refusal } from './refusals';
import type { ChatState } from './state';
import { excerpt } from './text';

/** Finds a person by their nick, or by the key of one of their devices; undefined: nobody. */
export function findPerson(state: ChatState, who: string): Person | undefined {
  const key = isKeyText(who) ? state.personOf(who) : state.nicks.holderOf(who);
  return key === HOST_ADMIN ? undefined : state.people.get(key ?? '');
}

/** Refuses a nick that is invalid or taken. @param key of the person who wants the nick; '' for a new person */
export function refuseNick(state: ChatState, requested: string, key: PersonKey): Refusal | undefined {
  const nick = nickName(requested, state.limits);
  if (nick === undefined) return badNick(requested, state.limits);
  if (isKeyText(nick)) return { code: 'bad-nick', message: 'a username must not look like a public key' };
  const conflict = state.nicks.conflictFor(nick, key);
  if (!conflict) return undefined;
  const which = fold(conflict.nick) === fold(nick) ? conflict.nick : `${nick} looks like ${conflict.nick}, which`;
  return { code: 'nick-in-use', message: `the username ${which} belongs to somebody else` };
}

export function noSuchPerson(who: string): Refusal {
  return { code: 'no-such-person', message: `nobody has the username ${excerpt(who)}; check the spelling` };
}

/** Finds a person who was not removed. */
export function findPresent(state: ChatState, who: string): Person | Refusal {
  const person = findPerson(state, who);
  if (!person) return noSuchPerson(who);
  return person.state === 'removed'
    ? { code: 'no-such-person', message: `${person.nick} is no longer in this chat` }
    : person;
}
