/** Lookups among the people whom the web app has loaded: the members of the rooms that were shown. */

import { fold } from '../../chat/names';
import type { ChatModel } from '../../client/model/model';
import { personOf } from '../../client/model/room';
import type { Person } from '../../client/model/room-model';
import { roomsOf } from '../../client/model/rooms';
import type { Chat } from '../chat';
import { useAnswer } from './use-answer';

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

/** The loaded people, and those whom the servers find for the typed text, except the user. Those who are online come first. */
export function usePeople(chat: Chat, typed: string): readonly Person[] {
  const { model } = chat;
  const query = { type: 'query', what: 'directory', args: { text: typed.trim().replace(/^@/, '') } } as const;
  const answer = useAnswer(chat, query);
  const found = (answer?.type === 'answer' && answer.what === 'directory' ? answer.rows : [])
    .filter(({ state, bot }) => state === 'active' && !bot)
    .map((row) => personOf({ ...row, moderator: false }));
  const all = new Map([...roomsOf(model).flatMap(({ people }) => [...indexOf(people)]), ...indexOf(found)]);
  all.delete(fold(model.nick));
  return [...all.values()].sort(onlineFirst);
}

function onlineFirst(one: Person, other: Person): number {
  return Number(one.offline) - Number(other.offline) || (one.nick.toLowerCase() < other.nick.toLowerCase() ? -1 : 1);
}

export function presenceOf(person: Person | undefined): 'here' | 'away' | undefined {
  return !person || person.offline ? undefined : person.away ? 'away' : 'here';
}
