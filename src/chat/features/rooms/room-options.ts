/**
 * Permissions in a room. The creator of a room is its moderator, and can add others. Moderators set the topic and retention,
 * and kick and mute people. If all moderators are gone, admins manage the room. Moderators can also
 * make the room invite-only, so that only its members read it. An invitation lets a person join once, and gives no read access
 * before that.
 */

import { count, flag, listOf, nameOrId, text, withDefault } from '../../../lib/schema';
import { leaksToInviter } from '../../rules/allowances';
import { type Request, roomOfKey } from '../../rules/application';
import { isStray, removeStrayBots, watchForMuting } from '../../rules/bot-owners';
import { event, feature, listed, messageKind, query, type Result, roomChange } from '../../rules/feature';
import { findPerson, findPresent } from '../../rules/nicks';
import { tell } from '../../rules/notices';
import { refuseNewRoom, refuseRoomOption } from '../../rules/paging-rights';
import {
  invitedTo,
  mayManageBot,
  noSuchRoom,
  readableRoom,
  refuseBotMembership,
  refuseDeletingHistory,
  refuseMuted,
  refuseRoom,
  requireAdmin,
  requireLifecycleRight,
  requireModerator,
} from '../../rules/preconditions';
import { dropForgotten } from '../../rules/temporary-accounts';
import { maySee } from '../../rules/visibility';
import { isBot, type Person } from '../../state/people';
import { retentionOf } from '../../state/retention';
import {
  conversationKey,
  type EditableRoom,
  MAX_AUTO_JOINED,
  ROOM_OPTIONS,
  type Room,
  RoomOption,
} from '../../state/rooms';
import type { ChatState } from '../../state/state';
import type { Actor } from '../../values/actor';
import type { PersonKey, PersonRef } from '../../values/ids';
import { isConversation, NOTICE_SENDER_NICK, roomLabel } from '../../values/names';
import { type Refusal, refuse } from '../../values/refusals';
import { retentionText } from '../../values/retention';
import { withReason } from '../../values/text';
import { ignores } from '../settings/settings';
import { formatPerson, MEMBER_ROW, memberRow } from './membership';

/** The maximum length of each of a room's lists: moderators and muted people. */
const MAX_LISTED = 64;
/** How many invitations into an invite-only room can be open at a time. */
const MAX_INVITED = 500;
/** For rate limiting, checking whether one bot may post costs as much as scanning this many table entries. */
const BOT_CHECK_ENTRIES = 8;
/**
 * The maximum number of rooms that an invitee can be added to before they join the chat. It bounds the number of leave
 * events that revoking the invitation causes.
 */
const MAX_ROOMS_OF_INVITEE = 16;
/** Once a person is in this many rooms that one member has created, that member can no longer add them to rooms without their consent. */
const MAX_ADDED_BY_FOUNDER = 32;
const on = withDefault(flag, true);

/**
 * The commands that edit a room's lists of moderators and muted people. `name` and `what` describe the list and the
 * action in error messages. `kinds` are the events emitted when a person is added and removed.
 */
const TABLES = {
  'set-moderator': { list: 'moderators', what: 'set-moderators', kinds: ['moderator', 'no-moderator'] },
  silence: { list: 'quiet', what: 'mute', kinds: ['mute', 'unmute'] },
} as const;

/** Declares a command that adds a person to a room's moderators or muted people, or with `on: false` removes them. */
function changeList<Type extends keyof typeof TABLES>(type: Type) {
  const { list, what, kinds } = TABLES[type];
  return roomChange(type, { who: nameOrId, on }, (request, change, room): Result => {
    const { application, state, author } = request;
    const found = requireModerator(state, room, request.actor, what) ?? findIn(request, room, change.who);
    if (!('key' in found)) return found;
    const { key } = found;
    if (type === 'set-moderator' && change.on && state.isGuest(key)) return refuse('guest-as-moderator', found.nick);
    dropForgotten(state, room.key);
    const others = room[list].filter((one) => one !== key);
    if (change.on === room[list].includes(key)) return undefined;
    if (change.on && others.length >= MAX_LISTED) return refuse('room-list-full', room.name, MAX_LISTED, list);
    const announceMuted = watchRoom(request, room, [key, ...[...state.botsOf(key)].sort()]);
    room[list] = change.on ? [...others, key] : others;
    const kind = kinds[change.on ? 0 : 1];
    application.addAbout(room, found, { kind, person: found.number, by: author.nick }, author.number);
    announceMuted();
  });
}

const setModerator = changeList('set-moderator').publish('make somebody a moderator of a room; on: false ends that');
const silence = changeList('silence').publish('silence somebody in one room; on: false ends that');

const setRoomOption = roomChange(
  'set-room-option',
  { option: RoomOption, on },
  (request, { option, on }, room): Result => {
    const { application, state, actor } = request;
    const options = ROOM_OPTIONS.filter((one) => (one === option ? on : room.options.includes(one)));
    const refusal = refuseOption(state, room, actor, option) ?? refuseAutoJoin(state, room, options);
    if (refusal) return refusal;
    if (room.options.includes(option) === on) return undefined;
    const endsPages = on ? refuseRoomOption(state, room, option) : undefined;
    if (endsPages) return endsPages;
    const affected = option === 'announcements' || option === 'archived' ? room.members : [];
    const announceMuted = watchRoom(request, room, affected);
    state.setRoomOptions(room, options);
    if (option === 'invite-only') room.invited = [];
    request.emit(room, { kind: on ? 'option' : 'no-option', option });
    if (option === 'announcements') announceMuted();
    if (option === 'invite-only') removeStrayBots(application, [room.key]);
  },
).publish("turn an option of a room on or off; changing invite-only clears the room's open invitations");

/**
 * Call this before changing who may post in a room, so that the clients of the affected people are updated. Call the
 * returned function after the change; it posts a notice about the bots that can no longer post.
 */
function watchRoom(
  { application, state, person, author }: Request,
  room: Room,
  accounts: readonly PersonKey[],
): () => void {
  application.work.chargeScan(person.key, BOT_CHECK_ENTRIES * (accounts.length - 1));
  const people = accounts.map((key) => state.people.get(key) as Person);
  for (const { key, rooms } of people) if (rooms.has(room.key)) application.onAttentionChanged(key, room.key);
  const announce = watchForMuting(application, people, ({ rooms }) => (rooms.has(room.key) ? [room.key] : []));
  return () => announce(author, `${author.nick} has changed who may post here`);
}

function refuseOption(state: ChatState, room: Room, actor: Actor, option: RoomOption): Result {
  if (option === 'auto-join') return requireAdmin(state, actor, 'set-auto-join');
  return (option === 'archived' ? requireLifecycleRight : requireModerator)(state, room, actor, 'set-options');
}

/**
 * Refuses options that conflict with `auto-join`. New members start in such a room, so it cannot be archived. Nor can
 * it be private, because anybody whom any member invites would get in.
 */
function refuseAutoJoin(state: ChatState, room: Room, options: readonly RoomOption[]): Result {
  if (!options.includes('auto-join')) return undefined;
  if (options.includes('invite-only') || options.includes('archived')) return refuse('closed-auto-join');
  if (room.options.includes('auto-join') || state.autoJoinRooms.length < MAX_AUTO_JOINED) return undefined;
  return refuse('too-many-auto-joins', MAX_AUTO_JOINED);
}

const inviteToRoom = roomChange('invite-to-room', { nick: nameOrId }, letIn).publish(
  'invite somebody into a room by a direct message; a bot or guest is added at once',
);

const addToRoom = roomChange('add-to-room', { nick: nameOrId }, (...sent): Result => letIn(...sent, true)).publish(
  'add somebody to a room without asking them; where that is not allowed, they are invited',
);

function letIn(request: Request, { nick }: { nick: PersonRef }, room: EditableRoom, isAdding = false): Result {
  const { application, state, person, actor } = request;
  const isClosed = room.options.includes('invite-only');
  const refusal =
    refuseMuted(state, person.key) ?? (isClosed ? requireModerator(state, room, actor, 'invite') : undefined);
  if (refusal) return refusal;
  const invited = findPresent(state, nick, actor);
  if (!('key' in invited)) return invited;
  const { key } = invited;
  if (room.members.includes(key)) return refuse('already-in-room', state.nickOf(key), room.name);
  if (isBot(invited)) return letBotIn(request, invited, room);
  if (leaksToInviter(state, invited, room.key))
    return refuse('inviter-has-link', invited.nick, state.nickOf(invited.inviter));
  const add = (): undefined => {
    application.enter(state.editPerson(key), room, undefined, person.nick);
    const mentions = [{ person: person.number, from: 0, to: person.nick.length + 1 }];
    // Send no notice to an invitee who has not joined yet: they see their rooms when they first sign in.
    if (invited.until === 0)
      tell(application, key, `@${person.nick} added you to #${room.name}`, NOTICE_SENDER_NICK, { mentions });
  };
  if (invited.role === 'guest')
    return refuseGuestIn(state, actor, room) ?? refuseAdding(state, actor, invited, room) ?? add();
  if (isAdding && !refuseAdding(state, actor, invited, room)) return add();
  const conversation = conversationKey(person.key, key);
  const full = refuseRoom(state, conversation, actor);
  if (full) return full;
  if (isClosed && !room.invited.includes(key)) {
    dropForgotten(state, room.key);
    if (room.invited.length >= MAX_INVITED) return refuse('room-list-full', room.name, MAX_INVITED, 'invited');
    room.invited = [...room.invited, key];
  }
  return request.emit(roomOfKey(state, conversation, conversation, person), { kind: 'invitation', text: room.name });
}

/**
 * Requires a moderator to add an existing guest to a room, even a public one, because the guest is an outsider who can
 * then read its whole history.
 */
export function refuseGuestIn(state: ChatState, actor: Actor, room: Room): Result {
  return requireModerator(state, room, actor, 'add-guests');
}

/**
 * Decides whether somebody may be added to a room without their consent. A member must not be able to use up a person's
 * quota of rooms, flood their sidebar, pull them back into a room that they left, or reach somebody who ignores them.
 * All these cases get the same refusal, so that it does not reveal who ignores whom.
 */
export function refuseAdding(state: ChatState, actor: Actor, person: Person, room: Room): Result {
  const by = state.people.get(actor.person) as Person;
  const { key, nick, role, rooms, past, until } = person;
  const max = Math.min(state.limits.roomsPerPerson, until > 0 ? MAX_ROOMS_OF_INVITEE : Number.POSITIVE_INFINITY);
  if (rooms.size >= max) return refuse('other-in-too-many-rooms', nick, rooms.size);
  const founded = [...rooms.keys()].filter((one) => state.roomsByKey.get(one)?.founder === by.key);
  const isWelcome =
    state.roleOf(actor) === 'member' &&
    rooms.size + past.length < state.limits.roomsPerPerson / 2 &&
    founded.length < MAX_ADDED_BY_FOUNDER &&
    (role === 'guest' || !past.some((one) => one.room === room.key)) &&
    !ignores(state, key, by.number);
  if (isWelcome || state.actsAsAdmin(actor)) return undefined;
  return refuse('cannot-add', nick, room.name);
}

/** Adds a bot to a room directly. Unlike a person, a bot gets no invitation to accept. */
function letBotIn({ application, state, actor }: Request, bot: Person, room: Room): Result {
  if (bot.role === 'webhook' && bot.rooms.size > 0) return refuse('webhook-has-room', bot.nick);
  if (!mayManageBot(state, actor, bot)) return refuse('not-bot-owner', state.nickOf(bot.inviter), bot.nick);
  if (isStray(state, bot, room)) return refuse('owner-not-in-room', state.nickOf(bot.inviter), bot.nick, room.name);
  if (bot.rooms.size >= state.limits.roomsPerPerson) return refuse('other-in-too-many-rooms', bot.nick, bot.rooms.size);
  const refusal = refuseNewRoom(state, actor, bot, room) ?? refuseBotMembership(state, bot.key);
  return refusal ?? application.enter(state.editPerson(bot.key), state.editRoom(room.key));
}

const invited = query('invited', {
  summary: 'the people who may join a private room and are not in it yet',
  args: { room: text },
  row: MEMBER_ROW,
  answer: (context, { room: name }) => {
    const { state } = context;
    const room = readableRoom(context, name);
    if (!room) return noSuchRoom(name);
    return invitedTo(state, room).map((key) => memberRow(state, key, room.moderators.includes(key)));
  },
  format: (rows, { room }) => listed(`invited into ${roomLabel(room)}`, rows, formatPerson),
});

/**
 * The query for a room's settings. `mayDelete` also covers renaming and archiving the room. Setting its retention, and
 * deleting it while it has messages, additionally need `mayDeleteHistory`.
 */
const settings = query('settings', {
  summary: "a room's options, retention, number of kept messages and silenced people, and your rights in it",
  args: { room: text },
  row: {
    name: text,
    options: listOf(RoomOption),
    retentionMs: count,
    messages: count,
    muted: listOf(text),
    mutedIds: listOf(count),
    mayModerate: flag,
    mayDelete: flag,
    mayDeleteHistory: flag,
  },
  answer: (context, args) => {
    const { state, person, actor } = context;
    const room = readableRoom(context, args.room);
    if (!room || isConversation(room.key)) return noSuchRoom(args.room);
    const { name, options } = room;
    const retentionMs = retentionOf(state, room);
    const muted = room.quiet.filter((key) => maySee(state, person, key)).flatMap((key) => state.people.get(key) ?? []);
    const may = (check: typeof requireModerator) =>
      state.people.get(person)?.rooms.has(room.key) === true && !check(state, room, actor, 'other');
    return [
      {
        ...{ name, options, retentionMs, messages: room.messages - room.floor.index },
        muted: muted.map(({ nick }) => nick),
        mutedIds: muted.map(({ number }) => number),
        mayModerate: may(requireModerator),
        mayDelete: may(requireLifecycleRight),
        mayDeleteHistory: may(requireModerator) && !refuseDeletingHistory(state, actor),
      },
    ];
  },
  format: (rows, { room }) =>
    listed(`settings of #${rows[0]?.name ?? room}`, rows, ({ options, retentionMs, muted }) => [
      `options: ${options.join(', ') || 'none'}`,
      `kept: ${retentionText(retentionMs)}`,
      `silenced: ${muted.join(', ') || 'nobody'}`,
    ]),
});

/** For each room option, the text of the event for turning it on and for turning it off. */
const OPTION_TEXTS: Readonly<Record<RoomOption, readonly [on: string, off: string]>> = {
  'invite-only': [
    'made this room private: only people who are invited can join and see it',
    'opened this room to everybody',
  ],
  announcements: [
    'made this a room for announcements: only moderators start messages, and everybody reacts and replies in threads',
    'lets everybody here start messages again',
  ],
  archived: ['archived this room: it can be read, but nobody can post', 'took this room out of the archive'],
  'auto-join': ['lets new people start in this room', 'no longer lets new people start in this room'],
};

/** Declares an event in which a moderator or admin (`by`) acts on a `person`, who is called `nick`. The event's text is an optional reason. */
export function actorEvent<const Kind extends string>(kind: Kind, format: (nick: string, by: string) => string) {
  const details = { person: count, by: text };
  return event(kind, { details, format: ({ nick, by, text }) => withReason(format(nick, by), text) });
}

export const roomOptions = feature({
  commands: [setModerator, silence, setRoomOption, inviteToRoom, addToRoom],
  events: [
    actorEvent('moderator', (nick, by) => `${nick} was made a moderator here by ${by}`),
    actorEvent('no-moderator', (nick, by) => `${by} removed ${nick} as a moderator here`),
    event('option', {
      details: { option: RoomOption },
      format: ({ nick, option }) => `${nick} ${OPTION_TEXTS[option][0]}`,
    }),
    event('no-option', {
      details: { option: RoomOption },
      format: ({ nick, option }) => `${nick} ${OPTION_TEXTS[option][1]}`,
    }),
    // The text of an `invitation` is the name of the room.
    messageKind('invitation', 'posted', {}),
  ],
  queries: [invited, settings],
  access: { guests: ['settings'] },
});

/**
 * Finds a person for a moderator's command. The people on the room's lists of invited and muted people are found even
 * if they have not joined the chat yet.
 */
export function findIn({ state, actor }: Request, room: Room, who: PersonRef): Person | Refusal {
  const isListed = [...invitedTo(state, room), ...room.quiet].includes(findPerson(state, who)?.key ?? '');
  return findPresent(state, who, isListed ? undefined : actor);
}
