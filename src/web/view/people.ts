/** Lookups among the people whom the web app has loaded: the members of the user's rooms. */

import { fold } from '../../chat/names';
import type { ChatModel } from '../../client/model/model';
import type { Person } from '../../client/model/room';
import { roomsOf } from '../../client/model/rooms';

const byNick = new WeakMap<readonly Person[], ReadonlyMap<string, Person>>();

function indexOf(people: readonly Person[]): ReadonlyMap<string, Person> {
  if (!byNick.has(people)) byNick.set(people, new Map(people.map((person) => [fold(person.nick), person])));
  return byNick.get(people) as ReadonlyMap<string, Person>;
}

export function findPerson(model: ChatModel, nick: string): Person | undefined {
  const key = fold(nick);
  for (const { people } of model.rooms.values()) {
    const found = people.length > 0 && indexOf(people).get(key);
    if (found) return found;
  }
  return undefined;
}

/** All members of the user's rooms except the user, with those who are online first. */
export function knownPeople(model: ChatModel): readonly Person[] {
  const all = new Map(roomsOf(model).flatMap(({ people }) => [...indexOf(people)]));
  all.delete(fold(model.nick));
  return [...all.values()].sort(onlineFirst);
}

export function onlineFirst(one: Person, other: Person): number {
  return Number(one.offline) - Number(other.offline) || (one.nick.toLowerCase() < other.nick.toLowerCase() ? -1 : 1);
}

export function presenceOf(person: Person | undefined): 'here' | 'away' | undefined {
  return !person || person.offline ? undefined : person.away ? 'away' : 'here';
}
