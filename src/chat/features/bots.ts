/**
 * Bots and webhooks (ADR 43). Both are people with a token, which is their only device. Their owner is their `inviter`. A bot reads
 * only the rooms that it was let into. A hook only posts into its one room, and reads nothing.
 */
import { counted } from '../../lib/format';
import { count, flag, listOf, text, withDefault } from '../../lib/schema';
import type { Request } from '../apply';
import { mayRun, noSuchRoom, notInRoom, refuseCode, refuseMuted, requireOperator, roomOf } from '../checks';
import type { Refusal } from '../events';
import { command, feature, internal, listed, query, type Result } from '../feature';
import { HOST_ADMIN, madeUpKey } from '../ids';
import { nickName } from '../names';
import { refuseNick } from '../nicks';
import { removeStrayBots } from '../owners';
import { type EditablePerson, isBot, newPerson, type Person, unusedPasswordKey } from '../people';
import type { Room } from '../rooms';
import type { ChatState } from '../state';
import { excerpt } from '../text';
import { refuseOneMore } from './invitations';
import { anyRoom } from './moderation';
import { lockOut, remove } from './people';

/** How many earlier tokens of a bot the state remembers. */
const KEPT_TOKENS = 16;
/** How many rooms of a bot its row names. With all of them, a list could be too long for a message. */
const NAMED_ROOMS = 8;

/**
 * `code`: the hash of its token. `room`: where it starts; a bot needs none. With `renew`, one that exists gets this token in place of its own.
 * The name of one that was removed can be used again by its owner.
 */
function add<const Type extends string>(type: Type, role: 'bot' | 'hook') {
  const fields = { nick: text, room: withDefault(text, ''), renew: withDefault(flag, false), code: text };
  return command(type, fields, (request, { nick, room: name, renew, code }): Result => {
    const { application, state, person: owner, author } = request;
    const known = state.people.get(state.nicks.holderOf(nick) ?? '');
    const own = known?.role === role && mayRun(state, owner, known) ? known : undefined;
    const key = own?.key ?? madeUpKey('bot', author.session, application.round, author.seq);
    const room = owner.key === HOST_ADMIN ? anyRoom(state, name) : roomOf(state, owner, name);
    const isRoomWanted = !renew && (name !== '' || role === 'hook');
    const refusal =
      refuseOwner(state, owner) ??
      (renew ? refuseRenewal(own, role, nick) : refuseNew(state, owner, own, nick)) ??
      (isRoomWanted ? (room ? refuseLettingIn(state, owner, room) : refuseRoom(owner, name)) : undefined) ??
      // An import keeps the keys of people, and counts rounds anew.
      refuseCode(state, !own && state.people.has(key) ? '' : code);
    if (refusal) return refusal;
    const bot = own
      ? state.editPerson(key)
      : state.addPerson({ ...newPerson(key, nickName(nick, state.limits) as string), role });
    giveToken(request, bot, code);
    application.audit(author, `${renew ? 'gave a new token to' : 'added'} the ${role} ${bot.nick}`);
    if (room && isRoomWanted) application.enter(bot, room);
  });
}

/** Whoever has the token can act as the bot, so whoever makes the token becomes its owner. */
function giveToken({ application, state, person: owner }: Request, bot: EditablePerson, code: string): void {
  lockOut(application, bot, { code: 'device-removed', message: `${owner.nick} has given ${bot.nick} a new token` });
  state.trimRevoked(bot, KEPT_TOKENS);
  state.setInviter(bot, owner.key);
  state.addDevice(bot, { key: unusedPasswordKey(code), name: 'token', since: application.time, lastUse: 0 });
  // An owner who was removed and recovered may not be back in all rooms.
  removeStrayBots(application, bot.rooms.keys());
}

/** Its token stops working, and it leaves its rooms. Its lines stay. */
const removeBot = command('remove-bot', { nick: text }, (request, { nick }): Result => {
  const { application, state, person, author } = request;
  const found = state.people.get(state.nicks.holderOf(nick) ?? '');
  if (!found || found.state === 'removed' || !mayRun(state, person, found)) return notYours('bot or hook', nick);
  application.audit(author, remove(request, state.editPerson(found.key), ''));
});

function refuseOwner(state: ChatState, owner: Person): Refusal | undefined {
  if (owner.role === 'guest' || isBot(owner))
    return { code: 'not-allowed', message: 'only members can have bots and hooks' };
  return refuseMuted(state, owner.key);
}

function refuseNew(state: ChatState, owner: Person, own: Person | undefined, nick: string): Refusal | undefined {
  return own?.state === 'removed' ? undefined : (refuseNick(state, nick, '') ?? refuseOneMore(state, owner));
}

function refuseRenewal(own: Person | undefined, role: string, nick: string): Refusal | undefined {
  return own?.state === 'active' ? undefined : notYours(role, nick);
}

function refuseRoom({ key }: Person, name: string): Refusal {
  if (key !== HOST_ADMIN) return notInRoom(name);
  return { code: 'bad-room', message: `${noSuchRoom(name)}; a member has to /join it first` };
}

function refuseLettingIn(state: ChatState, { key }: Person, room: Room): Refusal | undefined {
  return room.rules.includes('invite-only') ? requireOperator(state, room, key, 'let bots and hooks in') : undefined;
}

function notYours(what: string, nick: string): Refusal {
  return { code: 'no-such-person', message: `you have no ${what} ${excerpt(nick)}; /bot and /hook list yours` };
}

/**
 * `rooms`: its first ones that the asker may read; `moreRooms`: how many others it is in. `hasToken` is false after its owner was removed
 * or recovered. One from another chat has no `owner`. `lastUse`: when it last came or went; 0: never.
 */
const BOT_ROW = {
  name: text,
  owner: text,
  rooms: listOf(text),
  moreRooms: count,
  hasToken: flag,
  online: flag,
  lastUse: count,
};

/** One's own; for operators, all. */
function list<const What extends string>(what: What, role: 'bot' | 'hook') {
  return query(what, BOT_ROW, {
    answer: ({ state, person, limit }) =>
      [...(state.isOperator(person) ? state.people.keys() : state.inviteesOf(person))]
        .flatMap((key) => state.people.get(key) ?? [])
        .filter((one) => one.role === role && one.state !== 'removed')
        .sort((a, b) => a.number - b.number)
        .slice(0, limit)
        .map(({ key, nick: name, inviter, rooms, devices: [token] }) => {
          const named = [...rooms.keys()].slice(0, NAMED_ROOMS).filter((room) => state.canRead(person, room));
          return {
            name,
            owner: inviter && state.nickOf(inviter),
            rooms: named.map((room) => state.nameOf(room)),
            moreRooms: rooms.size - named.length,
            hasToken: token !== undefined,
            online: state.isOnline(key),
            lastUse: token?.lastUse ?? 0,
          };
        }),
    scans: ({ state, person }) => (state.isOperator(person) ? state.people.size : 0),
    words: (rows, _, dateOf) =>
      listed(
        what,
        rows.map(({ name, owner, rooms, moreRooms, hasToken, online, lastUse }) => {
          const use = online ? 'in use now' : lastUse === 0 ? 'never used' : `last used ${dateOf(lastUse)}`;
          const where = [
            ...rooms.map((room) => `#${room}`),
            ...(moreRooms > 0 ? [counted(moreRooms, 'other room')] : []),
          ];
          return `${name}: in ${where.join(' ') || 'no room'}, owned by ${owner || 'nobody'}, ${hasToken ? use : 'needs a new token'}`;
        }),
      ),
  });
}

export const bots = feature({
  commands: [internal(add('add-bot', 'bot')), internal(add('add-hook', 'hook')), removeBot],
  queries: [list('bots', 'bot'), list('hooks', 'hook')],
});
