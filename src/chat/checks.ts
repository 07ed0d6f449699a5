/** What many commands check first: whether somebody is in a room, may enter or found it, and may post there. */
import type { Application, Author } from './apply';
import type { PersonKey } from './commands';
import type { Refusal } from './events';
import { fold, roomName } from './names';
import type { EditablePerson, Person } from './people';
import { type EditableRoom, newRoom, type Room, shareOf } from './rooms';
import type { ChatState } from './state';
import { excerpt, withReason } from './text';

/** How many recent posters a slow room remembers, at most. The earliest are forgotten first and may post again. */
const MAX_RECENT_POSTS = 10_000;
/** How many operators a refusal names, at most. */
const MAX_NAMED = 4;

/** A command of a person, with what its events say. */
export interface Request {
  readonly person: EditablePerson;
  readonly author: Author;
  readonly seq: number;
}

/** The room with this name, if the person is in it. */
export function roomOf(state: ChatState, { rooms }: Person, name: string): EditableRoom | undefined {
  // Most clients send the room's key as they got it, which needs no normalization.
  const key = rooms.has(name) ? name : fold(roomName(name, state.limits) ?? '');
  return rooms.has(key) ? state.editRoom(key) : undefined;
}

export function notInRoom(name: string): Refusal {
  return { code: 'not-in-room', message: `you are not in ${excerpt(name) || 'any room'}; /join it first` };
}

/** The room with this key. Creates it if necessary. */
export function roomOfKey(state: ChatState, key: string, name: string, founder?: Person): EditableRoom {
  if (!state.roomsByKey.has(key)) state.addRoom(newRoom(key, name, state, founder));
  return state.editRoom(key);
}

/** Refuses a new room or conversation if its founder has used up their share, or the cluster is full. */
export function refuseRoom(state: ChatState, key: string, founder: Person): Refusal | undefined {
  const { roomsByKey, permissions, limits } = state;
  if (roomsByKey.has(key)) return undefined;
  const raise = 'an operator can raise limits.rooms';
  if (state.foundedBy(shareOf(founder, key)) >= limits.foundedPerPerson && !permissions.isUnlimited(founder.key)) {
    const who = shareOf(founder, key) === founder.key ? 'you' : 'guests';
    const message = `${who} have begun ${limits.foundedPerPerson} rooms and conversations, the most allowed; ${raise}`;
    return { code: 'too-many-rooms', message };
  }
  // Anybody can be many guests, so all of them together get only half. Operators can always reach people.
  const most = founder.guest ? Math.floor(limits.rooms / 2) : limits.rooms;
  if (roomsByKey.size < most || permissions.isOperator(founder.key)) return undefined;
  return { code: 'too-many-rooms', message: `the cluster is full: it has ${most} rooms and conversations; ${raise}` };
}

/** Who is not in an invite-only room, and may join it: its operators, then whoever is invited. */
export function invitedTo({ people }: ChatState, { key, rules, operators, invited }: Room): readonly PersonKey[] {
  if (!rules.includes('invite-only')) return [];
  return [...new Set([...operators, ...invited])].filter((one) => people.get(one)?.rooms.has(key) === false);
}

/** Whether a person who is not in a room may join it. Operators of the cluster always may. */
export function mayEnter(state: ChatState, room: Room, key: PersonKey): boolean {
  if (!room.rules.includes('invite-only') || state.permissions.isOperator(key)) return true;
  return invitedTo(state, room).includes(key);
}

/** @param what completes `only operators of #lobby may …` */
export function requireOperator(state: ChatState, room: Room, key: PersonKey, what: string): Refusal | undefined {
  const present = room.operators.filter((one) => state.people.has(one));
  if (present.length === 0 || present.includes(key) || state.permissions.isOperator(key)) return undefined;
  const named = present.slice(0, MAX_NAMED).map((one) => state.nickOf(one));
  const who = [...named, ...(present.length > MAX_NAMED ? ['…'] : [])].join(', ');
  return { code: 'not-operator', message: `only operators of #${room.name} (${who}) may ${what}` };
}

/** Says why a person cannot post in this room now; undefined: the person can. */
export function refuseInRoom(application: Application, key: PersonKey, room: EditableRoom): Refusal | undefined {
  return requireVoice(application.state, room, key) ?? refusePosting(application, key, [room.key]);
}

/** Says why a person cannot post in this room although they can elsewhere; undefined: they can. */
export function requireVoice({ permissions }: ChatState, room: Room, key: PersonKey): Refusal | undefined {
  const { name, quiet, rules, operators, speakers } = room;
  if ((quiet.length === 0 && rules.length === 0) || permissions.isOperator(key)) return undefined;
  if (quiet.includes(key)) return { code: 'muted', message: `an operator of #${name} has muted you there` };
  if (!rules.includes('moderated') || operators.includes(key) || speakers.includes(key)) return undefined;
  return { code: 'muted', message: `#${name} is moderated: only its operators and those whom they let speak may post` };
}

/**
 * Says why a person cannot post in these rooms now; undefined: the person can. In slow mode a person posts once, with all
 * devices together, and then has to wait. This counts the post. Operators never wait.
 */
export function refusePosting(
  { state, steady }: Application,
  key: PersonKey,
  rooms: Iterable<string>,
): Refusal | undefined {
  const muted = refuseMuted(state, key);
  if (muted || state.permissions.isOperator(key)) return muted;
  const slow: EditableRoom[] = [];
  for (const room of rooms) if ((state.roomsByKey.get(room)?.pauseMs ?? 0) > 0) slow.push(state.editRoom(room));
  for (const { name, pauseMs, recentPosts } of slow) {
    const last = recentPosts.findLast((one) => one.key === key);
    if (!last || last.time <= steady - pauseMs) continue;
    const leftS = Math.ceil((last.time + pauseMs - steady) / 1000);
    return {
      code: 'slow-mode',
      message: `#${name} is in slow mode: one post every ${pauseMs / 1000} s; wait ${leftS} s`,
    };
  }
  for (const room of slow) {
    const waiting = room.recentPosts.filter((one) => one.key !== key && one.time > steady - room.pauseMs);
    room.recentPosts = [...waiting, { key, time: steady }].slice(-MAX_RECENT_POSTS);
  }
  return undefined;
}

/** Says why a person cannot post at all; undefined: the person is not muted. */
export function refuseMuted({ permissions }: ChatState, key: PersonKey): Refusal | undefined {
  const mute = permissions.isOperator(key) ? undefined : permissions.ruling('mute', key);
  return mute && { code: 'muted', message: `you are muted by ${withReason(mute.by, mute.text)}` };
}
