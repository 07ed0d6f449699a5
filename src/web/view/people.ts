/** Lookups among the people whom the web app has loaded: the members of the rooms that were shown. */

import type { RowOf } from '../../chat/api/queries';
import { fold } from '../../chat/values/names';
import type { ChatModel } from '../../ui/model';
import { roomsOf } from '../../ui/rooms';
import type { Chat } from '../core/chat';
import { useAnswer } from './use-answer';

/** The fields of a person that the member lists and the directory have in common. */
export type Person = Omit<RowOf<'names'>, 'moderator'>;

const indexes = new WeakMap<readonly Person[], ReadonlyMap<string, Person>>();

/** Finds the person with this nick among the loaded members of all rooms, such as the partner of a direct message. */
export function findPerson(model: ChatModel, nick: string): Person | undefined {
  const key = fold(nick);
  for (const { people } of model.rooms.values()) {
    if (!indexes.has(people)) indexes.set(people, new Map(people.map((person) => [fold(person.name), person])));
    const found = indexes.get(people)?.get(key);
    if (found) return found;
  }
  return undefined;
}

/** The loaded people, and those whom the servers find for the typed text, except the user. Those who are online come first. */
export function usePeople(chat: Chat, typed: string): readonly Person[] {
  const { model } = chat;
  const query = { type: 'query', what: 'directory', args: { text: typed.trim().replace(/^@/, '') } } as const;
  const answer = useAnswer(chat, query);
  const rows = answer?.type === 'answer' && answer.what === 'directory' ? answer.rows : [];
  const found = rows.filter(({ state, bot }) => state === 'active' && !bot);
  const all = new Map([...roomsOf(model).flatMap(({ people }) => people), ...found].map((one) => [one.person, one]));
  all.delete(model.person);
  return [...all.values()].sort(onlineFirst);
}

function onlineFirst(one: Person, other: Person): number {
  return Number(other.online) - Number(one.online) || (one.name.toLowerCase() < other.name.toLowerCase() ? -1 : 1);
}
