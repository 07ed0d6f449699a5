/** What the user should know before writing in the current room. Views show it above the input. Pure. */

import type { Profile } from '../chat/features/profiles/profiles';
import { isConversation, nicksIn } from '../chat/values/names';
import { formatStatus, nameOf, whoOf } from '../client/text/names';
import type { ChatModel } from './model';
import { reachNotes } from './reach';

const MAX_NAMED_GUESTS = 2;

/** The notes to show above the input. They contain untrusted text. */
export function inputNotes(model: ChatModel): readonly string[] {
  return [...reachNotes(model), ...roomNotes(model)];
}

function roomNotes(model: ChatModel): readonly string[] {
  const { current, profiles, person } = model;
  if (current.row?.archived) return ['This room is archived. Nobody can write here.'];
  if (current.lostName) return [];
  if (isConversation(current.name))
    return nicksIn(current.name).flatMap((nick) => notesAbout(model, profiles?.of(nick)));
  const guests = current.people.filter((one) => one.guest && one.person !== person);
  if (guests.length > MAX_NAMED_GUESTS) return [`${guests.length} guests can read this room.`];
  const names = guests.map((one) => nameOf(profiles, whoOf(one))).join(', ');
  return names ? [`${guests.length > 1 ? 'Guests' : 'A guest'} can read this room: ${names}`] : [];
}

export function notesAbout({ profiles, person, time }: ChatModel, recipient?: Profile | null): readonly string[] {
  if (!recipient || recipient.person === person) return [];
  const name = nameOf(profiles, recipient.nick);
  const status = formatStatus(recipient, time);
  if (recipient.removed) return [`${name} is no longer in this chat.`];
  return [recipient.guest ? `${name} is a guest.` : [], status ? `${name}'s status: ${status}` : []].flat();
}
