/** What the user should know before writing in the current room. Views show it above the input. Pure. */

import type { Profile } from '../chat/features/profiles/profiles';
import { AUDIT_ROOM, fold, isConversation, nicksIn } from '../chat/values/names';
import { linkedRoom, parseLink } from '../client/text/history-location';
import { formatStatus, nameOf, whoOf } from '../client/text/names';
import type { ChatModel } from './model';
import { reachNotes } from './reach';
import { findRoom } from './rooms';

const MAX_NAMED_GUESTS = 2;

/** The notes to show above the input. They contain untrusted text. */
export function inputNotes(model: ChatModel): readonly string[] {
  return [...reachNotes(model), ...linkNotes(model), ...roomNotes(model)];
}

/**
 * Says who may read a room, for a link to one of its messages from the room `from`. A link gives nobody access (ADR 92).
 * @returns undefined if the room is public, or is `from` itself
 */
export function readersOf(model: ChatModel, room: string, from: string): string | undefined {
  if (fold(room) === fold(from)) return undefined;
  if (isConversation(room)) return 'the people in that direct message';
  if (room === AUDIT_ROOM) return 'admins';
  return findRoom(model, room)?.isPrivate ? `members of #${room}` : undefined;
}

/** Warns that some who get the draft may not see the messages that it forwards, quotes or links to. */
function linkNotes(model: ChatModel): readonly string[] {
  const { current, nick, profiles } = model;
  const links = current.draft.match(/synod:\/\/[^/\s]+\/\d+/g) ?? [];
  const hasGuests = () =>
    isConversation(current.name)
      ? nicksIn(current.name).some((one) => profiles?.of(one)?.guest)
      : current.people.some(({ guest, person }) => guest && person !== model.person);
  const rooms = new Set(links.flatMap((link) => linkedRoom(parseLink(link)?.room ?? '', nick) || []));
  return [...rooms].flatMap((room) => {
    const readers = readersOf(model, room, current.name);
    if (readers) return `Only ${readers} can see the linked message. For the others, paste its text.`;
    const isHidden = fold(room) !== fold(current.name) && hasGuests();
    return isHidden ? `Guests can see the linked message only if they are in #${room}.` : [];
  });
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
