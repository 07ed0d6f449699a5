/**
 * Who may do what in a room. Whoever creates a room is its operator, and can name others. They set the topic and how much is
 * kept, remove people, and mute them there. A room whose operators are all gone has none: then everybody in it may do what
 * can be undone. Its operators
 * can also make the room invite-only. Then only its members read it. An invitation lets somebody join once, and read nothing before.
 */

import { count, flag, listOf, text, withDefault } from '../../lib/schema';
import { type Request, roomOfKey } from '../application';
import {
  invitedTo,
  mayRun,
  noSuchRoom,
  notInRoom,
  readableRoom,
  refuseBotMembership,
  refuseMuted,
  refuseRoom,
  requireClusterOperator,
  requireKeeper,
  requireOperator,
  requireOwner,
  roomOf,
} from '../checks';
import { command, event, feature, messageKind, listed, query, type Result } from '../feature';
import { dropForgotten } from '../forgetting';
import type { PersonKey } from '../ids';
import { isConversation, roomLabel } from '../names';
import { findPresent } from '../nicks';
import { isStray, removeStrayBots, watchForMuting } from '../owners';
import { isBot, type Person } from '../people';
import type { Refusal } from '../refusals';
import { Retention, retentionText } from '../retention';
import { conversationKey, type EditableRoom, MAX_AUTO_JOINED, ROOM_RULES, type Room, RoomRule } from '../rooms';
import type { ChatState } from '../state';
import { PERSON_ROW, personRow, personWords } from './membership';

/** How many operators a room has at most, and how many people it mutes. */
const MAX_LISTED = 64;
/** How many invitations into an invite-only room can be open at a time. */
const MAX_INVITED = 500;
/** Finding out whether a bot may post takes as long as looking at so many entries of a table. */
const VOICE_CHECK_ENTRIES = 8;
const on = withDefault(flag, true);
/** The nick of the operator who did it. */
export const BY = { by: text };

/**
 * The list of a room that each command changes. `name`: as refusals call it. `what` completes `only operators of #lobby may …`.
 * `kinds`: the events of adding and of removing.
 */
const LISTS = {
  appoint: { list: 'operators', name: 'operators', what: 'name others', kinds: ['operator', 'no-operator'] },
  silence: { list: 'quiet', name: 'muted people', what: 'mute people', kinds: ['mute', 'unmute'] },
  'let-speak': { list: 'speakers', name: 'speakers', what: 'do that', kinds: ['speaker', 'no-speaker'] },
} as const;

/** Makes somebody an operator of a room, mutes them there, or lets them post while it is moderated; or takes that back. */
function changeList<Type extends keyof typeof LISTS>(type: Type) {
  const { list, name, what, kinds } = LISTS[type];
  return command(type, { room: text, who: text, on }, (request, change): Result => {
    const { application, state, author } = request;
    const found = findIn(request, change, what);
    if ('code' in found) return found;
    const { room, key } = found;
    const refusal = type === 'appoint' ? requireOwner(state, room, request.person.key, what) : undefined;
    if (refusal) return refusal;
    dropForgotten(state, room.key);
    const others = room[list].filter((one) => one !== key);
    if (change.on === others.length < room[list].length) return undefined;
    if (change.on && others.length >= MAX_LISTED) return tooMany(room, MAX_LISTED, name);
    const announceMuted = watchRoom(request, room, [key, ...[...state.botsOf(key)].sort()]);
    room[list] = change.on ? [...others, key] : others;
    application.addAbout(
      room,
      state.editPerson(key),
      { kind: kinds[change.on ? 0 : 1], by: author.nick },
      author.number,
    );
    announceMuted();
  });
}

/** Turns a rule of a room on or off. Invitations end with the rule that made them necessary. */
const setRule = command('set-rule', { room: text, rule: RoomRule, on }, (request, { room: name, rule, on }): Result => {
  const { application, state, person } = request;
  const room = roomOf(state, person, name);
  if (!room) return notInRoom(name);
  const rules = ROOM_RULES.filter((one) => (one === rule ? on : room.rules.includes(one)));
  const refusal = refuseRule(state, room, person.key, rule) ?? refuseAutoJoin(state, room, rules);
  if (refusal) return refusal;
  if (room.rules.includes(rule) === on) return undefined;
  const announceMuted = watchRoom(request, room, rule === 'moderated' && on ? room.members : []);
  state.setRoomRules(room, rules);
  if (rule === 'invite-only') room.invited = [];
  request.emit(room, { kind: on ? 'rule' : 'no-rule', rule });
  announceMuted();
  if (rule === 'invite-only') removeStrayBots(application, [room.key]);
});

/** `watchForMuting` for one room. The sender's rate pays for the number of accounts. */
function watchRoom(
  { application, state, person, author }: Request,
  room: Room,
  accounts: readonly PersonKey[],
): () => void {
  if (state.isLegacy) return () => {};
  application.work.chargeScan(person.key, VOICE_CHECK_ENTRIES * (accounts.length - 1));
  const announce = watchForMuting(application, accounts, ({ rooms }) => (rooms.has(room.key) ? [room.key] : []));
  return () => announce(author, `${author.nick} has changed who may post here`);
}

function refuseRule(state: ChatState, room: Room, key: PersonKey, rule: RoomRule): Result {
  if (rule === 'auto-join') return requireClusterOperator(state, key, 'choose the rooms of new people');
  return (rule === 'archived' ? requireKeeper : requireOperator)(state, room, key, 'do that');
}

/** Any member can invite somebody. So new people start only in rooms that everybody could join. */
function refuseAutoJoin(state: ChatState, room: Room, rules: readonly RoomRule[]): Result {
  if (!rules.includes('auto-join')) return undefined;
  if (rules.includes('invite-only') || rules.includes('archived')) {
    return { code: 'bad-room', message: 'a room that new people start in (/autojoin) cannot be private or archived' };
  }
  if (room.rules.includes('auto-join') || state.autoJoinRooms.length < MAX_AUTO_JOINED) return undefined;
  return {
    code: 'list-full',
    message: `new people start in ${MAX_AUTO_JOINED} rooms, the most allowed; /autojoin off in one first`,
  };
}

/** Invites somebody into a room. They read it in their conversation with whoever invites them. A bot is in the room at once. */
const askIn = command('ask-in', { room: text, nick: text }, (request, { room: name, nick }): Result => {
  const { application, state, person } = request;
  const room = roomOf(state, person, name);
  if (!room) return notInRoom(name);
  const isClosed = room.rules.includes('invite-only');
  const refusal =
    refuseMuted(state, person.key) ??
    (isClosed ? requireOperator(state, room, person.key, 'invite people') : undefined);
  if (refusal) return refusal;
  const invited = findPresent(state, nick);
  if (!('key' in invited)) return invited;
  const { key } = invited;
  if (room.members.includes(key)) {
    return { code: 'already-in-room', message: `${state.nickOf(key)} is in #${room.name} already` };
  }
  if (isBot(invited)) return letBotIn(request, invited, room);
  const conversation = conversationKey(person.key, key);
  const full = refuseRoom(application, conversation, person);
  if (full) return full;
  if (isClosed && !room.invited.includes(key)) {
    dropForgotten(state, room.key);
    if (room.invited.length >= MAX_INVITED) return tooMany(room, MAX_INVITED, 'open invitations');
    room.invited = [...room.invited, key];
  }
  return request.emit(roomOfKey(state, conversation, conversation, person), { kind: 'invitation', text: room.name });
});

/** Puts a bot into a room, where a person would only be invited. */
function letBotIn({ application, state, person }: Request, bot: Person, room: Room): Result {
  if (bot.role === 'hook' && bot.rooms.size > 0)
    return { code: 'not-allowed', message: `${bot.nick} is a hook, and has only one room` };
  if (!mayRun(state, person, bot)) {
    return {
      code: 'not-allowed',
      message: `only its owner, ${state.nickOf(bot.inviter)}, can let ${bot.nick} into a room`,
    };
  }
  if (isStray(state, bot, room)) {
    const message = `its owner, ${state.nickOf(bot.inviter)}, could read #${room.name} through ${bot.nick}; they have to join first`;
    return { code: 'not-allowed', message };
  }
  if (bot.rooms.size >= state.limits.roomsPerPerson)
    return { code: 'too-many-rooms', message: `${bot.nick} is in ${bot.rooms.size} rooms, the most allowed` };
  return refuseBotMembership(state, bot.key) ?? application.enter(state.editPerson(bot.key), state.editRoom(room.key));
}

/** The rules of a room that are on. */
const rules = query(
  'rules',
  { name: RoomRule },
  {
    answer: (asking) => readableRoom(asking)?.rules.map((name) => ({ name })) ?? noSuchRoom(asking.name),
    words: (rows, room) =>
      listed(
        `rules of ${roomLabel(room)}`,
        rows.map(({ name }) => name),
      ),
  },
);

/** Who may join an invite-only room, and is not in it. */
const invited = query('invited', PERSON_ROW, {
  answer: (asking) => {
    const [{ state }, room] = [asking, readableRoom(asking)];
    if (!room) return noSuchRoom(asking.name);
    return invitedTo(state, room).map((key) => personRow(state, key, room.operators.includes(key)));
  },
  words: (rows, room) => listed(`invited into ${roomLabel(room)}`, rows.map(personWords)),
});

/**
 * One row about a room. `lines`: how many it keeps. `muted`: the nicks of those who are muted there. The last three say what the asker
 * may do there: what its operators may; name operators and keep less; rename, archive and delete it.
 */
const settings = query(
  'settings',
  {
    name: text,
    rules: listOf(RoomRule),
    /** Clients of 0.2.0 require this field (legacy-slow-mode.ts). */
    pauseMs: count,
    retention: Retention,
    messages: count,
    muted: listOf(text),
    mayOperate: flag,
    mayAppoint: flag,
    mayDelete: flag,
  },
  {
    answer: (asking) => {
      const [{ state, person }, room] = [asking, readableRoom(asking)];
      if (!room || isConversation(room.key)) return noSuchRoom(asking.name);
      const { name, rules, pauseMs, retention } = room;
      const may = (check: typeof requireOperator) =>
        state.people.get(person)?.rooms.has(room.key) === true && !check(state, room, person, '');
      return [
        {
          ...{ name, rules, pauseMs, retention, messages: room.messages - room.floor.index },
          muted: room.quiet.flatMap((key) => state.people.get(key)?.nick ?? []),
          ...{ mayOperate: may(requireOperator), mayAppoint: may(requireOwner), mayDelete: may(requireKeeper) },
        },
      ];
    },
    words: (rows) =>
      rows.flatMap(({ name, rules, retention, muted }) =>
        listed(`settings of #${name}`, [
          `rules: ${rules.join(', ') || 'none'}`,
          `kept: ${retentionText(retention)}`,
          `muted: ${muted.join(', ') || 'nobody'}`,
        ]),
      ),
  },
);

/** What somebody did who turned a rule on, and off. */
const RULE_WORDS: Readonly<Record<RoomRule, readonly [on: string, off: string]>> = {
  'invite-only': [
    'made this room private: only people who are invited can join and see it',
    'opened this room to everybody',
  ],
  moderated: [
    'moderates this room: only its operators and those whom they let speak may post',
    'lets everybody here post again',
  ],
  'free-topic': ['lets everybody here set the topic', 'lets only operators of this room set the topic'],
  archived: ['archived this room: it can be read, but nobody can post', 'took this room out of the archive'],
  'auto-join': ['lets new people start in this room', 'no longer lets new people start in this room'],
};

export const roomRules = feature({
  commands: [changeList('appoint'), changeList('silence'), changeList('let-speak'), setRule, askIn],
  events: [
    event('operator', { details: BY, words: ({ nick, by }) => `${nick} was made an operator here by ${by}` }),
    event('no-operator', { details: BY, words: ({ nick, by }) => `${by} took back that ${nick} is an operator here` }),
    event('speaker', { details: BY, words: ({ nick, by }) => `${by} gave ${nick} voice` }),
    event('no-speaker', { details: BY, words: ({ nick, by }) => `${by} took voice from ${nick}` }),
    event('rule', { details: { rule: RoomRule }, words: ({ nick, rule }) => `${nick} ${RULE_WORDS[rule][0]}` }),
    event('no-rule', { details: { rule: RoomRule }, words: ({ nick, rule }) => `${nick} ${RULE_WORDS[rule][1]}` }),
    // Its text names the room.
    messageKind('invitation', 'posted', {}),
  ],
  queries: [rules, invited, settings],
});

/** The room and the person that a command names, if whoever gives it is an operator there. */
export function findIn(
  { state, person }: Request,
  { room: name, who }: { readonly room: string; readonly who: string },
  what: string,
): { readonly room: EditableRoom; readonly key: PersonKey } | Refusal {
  const room = roomOf(state, person, name);
  if (!room) return notInRoom(name);
  const refusal = requireOperator(state, room, person.key, what);
  if (refusal) return refusal;
  const found = findPresent(state, who);
  return 'key' in found ? { room, key: found.key } : found;
}

function tooMany({ name }: Room, most: number, what: string): Refusal {
  return { code: 'list-full', message: `#${name} has ${most} ${what}, the most allowed; remove one first` };
}
