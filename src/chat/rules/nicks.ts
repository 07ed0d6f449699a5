/** Nicks. Each person keeps theirs even after being removed. Nobody else can take it, or one that looks like it. */

import { isKeyText } from '../../lib/signer';
import type { Person } from '../state/people';
import type { ChatState } from '../state/state';
import { UserGroups } from '../state/user-groups';
import type { Actor } from '../values/actor';
import { HOST_ADMIN, type PersonKey, type PersonRef } from '../values/ids';
import { badNick, fold, nickName } from '../values/names';
import { type Refusal, refuse } from '../values/refusals';
import { visibleNumbered } from './visibility';

/**
 * Finds a person by their numeric ID, their nick, or the key of one of their devices.
 * @param sender restricts a lookup by numeric ID to the people whom the sender may see, since IDs can be guessed. Omit it
 * only for admins, or if the caller refuses a hidden person exactly like a missing one
 */
export function findPerson(state: ChatState, who: PersonRef, sender?: Actor): Person | undefined {
  if (typeof who === 'number' && sender && !visibleNumbered(state, sender, who)) return undefined;
  const key =
    typeof who === 'number'
      ? state.personNumbered(who)?.key
      : isKeyText(who)
        ? state.personOf(who)
        : state.nicks.holderOf(who);
  return key === HOST_ADMIN ? undefined : state.people.get(key ?? '');
}

/** Refuses a nick that is invalid or taken. `key` identifies the person who wants the nick, and is '' for a new person. */
export function refuseNick(state: ChatState, requested: string, key: PersonKey): Refusal | undefined {
  const nick = nickName(requested, state.limits);
  if (nick === undefined) return badNick(requested, state.limits);
  if (isKeyText(nick)) return refuse('nick-like-key');
  const group = state.table(UserGroups).customIndex.names.conflictFor(nick, '');
  if (group) return refuse('name-of-group', group.nick);
  const conflict = state.nicks.conflictFor(nick, key);
  if (!conflict) return undefined;
  if (fold(conflict.nick) === fold(nick)) return refuse('nick-in-use', conflict.nick);
  return refuse('nick-lookalike', nick, conflict.nick);
}

/** Finds a person who was not removed. */
export function findPresent(state: ChatState, who: PersonRef, sender?: Actor): Person | Refusal {
  const person = findPerson(state, who, sender);
  if (!person) return refuse('no-such-person', who);
  return person.state === 'removed' ? refuse('person-gone', person.nick) : person;
}
