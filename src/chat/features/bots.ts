/**
 * Bots and webhooks (ADR 43). Both are people with a token, which is their only device. Their owner is their `inviter`. A bot reads
 * only the rooms that it was let into. A hook only posts into its one room, and reads nothing.
 */
import { count, flag, listOf, oneOf, text, type ValuesOf, withDefault } from '../../lib/schema';
import type { Request } from '../application';
import { OwnBudgets } from '../budgets';
import {
  mayRun,
  noSuchRoom,
  notInRoom,
  refuseBotMembership,
  refuseCode,
  refuseMuted,
  requireOperator,
  roomOf,
} from '../checks';
import { type QueryContext, command, type DateOf, feature, internal, listed, query, type Result, since } from '../feature';
import { HOST_ADMIN, madeUpKey } from '../ids';
import { BUDGETS_VERSION } from '../limits';
import { formatRooms, kindOfBot, nickName } from '../names';
import { findPerson, noSuchPerson, refuseNick } from '../nicks';
import { announceStopped, forgetHiddenPast, ownedBy, removeStrayBots } from '../owners';
import { type EditablePerson, isBot, newPerson, type Person, unusedPasswordKey } from '../people';
import type { Refusal } from '../refusals';
import type { Room } from '../rooms';
import type { ChatState } from '../state';
import { excerpt } from '../text';
import { mayRead } from '../visibility';
import { refuseBotName, refuseOneMore } from './invitations';
import { anyRoom, type Done, operatorCommand } from './moderation';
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
      (renew ? refuseRenewal(own, role, nick) : refuseNew(request, own, nick)) ??
      (isRoomWanted ? (room ? refuseLettingIn(state, owner, room) : refuseMissingRoom(owner, name)) : undefined) ??
      // An import keeps the keys of people, and counts rounds anew.
      refuseCode(state, !own && state.people.has(key) ? '' : code);
    if (refusal) return refusal;
    if (own?.state === 'removed' && !state.isLegacy) state.table(OwnBudgets).set(key, false);
    const bot = own
      ? state.editPerson(key)
      : state.addPerson({ ...newPerson(key, nickName(nick, state.limits) as string), role });
    giveToken(request, bot, code);
    application.audit(author, `${renew ? 'gave a new token to' : 'added'} the ${role} ${bot.nick}`);
    if (room && isRoomWanted) application.enter(bot, room);
  });
}

/** Whoever has the token can act as the bot, so whoever makes the token becomes its owner. */
function giveToken({ application, state, person: owner, author }: Request, bot: EditablePerson, code: string): void {
  const hadToken = bot.devices.length > 0;
  if (hadToken && bot.inviter !== owner.key)
    announceStopped(
      application,
      author,
      [bot],
      () => `${owner.nick} renewed it, and its sender needs the new ${secretOf(bot)}`,
    );
  lockOut(application, bot, { code: 'device-removed', message: `${owner.nick} has given ${bot.nick} a new token` });
  state.trimRevoked(bot, KEPT_TOKENS);
  state.setInviter(bot, owner.key);
  state.addDevice(bot, { key: unusedPasswordKey(code), name: 'token', since: application.time, lastUse: 0 });
  // An owner who was removed and recovered may not be back in all rooms.
  removeStrayBots(application, bot.rooms.keys());
  if (!hadToken && !state.isLegacy) forgetHiddenPast(state, bot);
}

function secretOf({ role }: Person): string {
  return role === 'hook' ? 'URL' : 'token';
}

/**
 * An admin becomes its owner, and its URL or token stays the same. A webhook's URL that ended with its owner's devices works again.
 * A bot's token does not: its former owner could read with it what was said since.
 */
const takeOver = operatorCommand('take-over-bot', { nick: text }, ({ application, state, person }, { nick }): Done => {
  const found = findBot(state, nick);
  if (!('key' in found)) return found;
  const bot = state.editPerson(found.key);
  if (bot.devices.length === 0) {
    const key = bot.role === 'hook' ? bot.revoked.at(-1) : undefined;
    if (key === undefined)
      return {
        code: 'no-such-device',
        message: `${bot.nick} has no ${secretOf(bot)} that could be kept; /${bot.role} renew ${bot.nick} gives it a new one`,
      };
    state.addDevice(bot, { key, name: 'token', since: application.time, lastUse: 0 });
  }
  state.setInviter(bot, person.key);
  return `took over the ${kindOfBot(bot)} ${bot.nick}`;
});

/** With `own`, a bot or webhook has the rates and quotas of one person for itself. Without, it shares those of its owner. */
const setBudget = operatorCommand(
  'set-bot-budget',
  { nick: text, own: withDefault(flag, true) },
  ({ state }, { nick, own }): Done => {
    const bot = findBot(state, nick);
    if (!('key' in bot)) return bot;
    state.table(OwnBudgets).set(bot.key, own);
    return `gave the ${kindOfBot(bot)} ${bot.nick} ${own ? 'a budget of its own' : 'the budget of its owner'}`;
  },
);

function findBot(state: ChatState, nick: string): Person | Refusal {
  const found = findPerson(state, nick);
  if (found && isBot(found) && found.state !== 'removed') return found;
  return { code: 'no-such-person', message: `there is no bot or webhook ${excerpt(nick)}; /bot and /hook list them` };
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

function refuseNew(request: Request, own: Person | undefined, nick: string): Refusal | undefined {
  const { state, person } = request;
  if (own?.state === 'removed') return state.isLegacy ? undefined : refuseOneMore(request);
  return refuseNick(state, nick, '') ?? refuseOneMore(request) ?? refuseBotName(state, person);
}

function refuseRenewal(own: Person | undefined, role: string, nick: string): Refusal | undefined {
  return own?.state === 'active' ? undefined : notYours(role, nick);
}

function refuseMissingRoom({ key }: Person, name: string): Refusal {
  if (key !== HOST_ADMIN) return notInRoom(name);
  return { code: 'bad-room', message: `${noSuchRoom(name)}; a member has to /join it first` };
}

function refuseLettingIn(state: ChatState, { key }: Person, room: Room): Refusal | undefined {
  const isPrivate = room.rules.includes('invite-only');
  return (
    (isPrivate ? requireOperator(state, room, key, 'let bots and hooks in') : undefined) ??
    refuseBotMembership(state, key)
  );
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

type BotRow = ValuesOf<typeof BOT_ROW>;

function botRow({ state, person }: QueryContext, { key, nick: name, inviter, rooms, devices: [token] }: Person): BotRow {
  const named = [...rooms.keys()].slice(0, NAMED_ROOMS).filter((room) => mayRead(state, person, room));
  return {
    name,
    owner: inviter && state.nickOf(inviter),
    rooms: named.map((room) => state.nameOf(room)),
    moreRooms: rooms.size - named.length,
    hasToken: token !== undefined,
    online: state.isOnline(key),
    lastUse: token?.lastUse ?? 0,
  };
}

function formatUse({ hasToken, online, lastUse }: BotRow, dateOf: DateOf): string {
  if (!hasToken) return 'needs a new token';
  return online ? 'in use now' : lastUse === 0 ? 'never used' : `last used ${dateOf(lastUse)}`;
}

const byAge = (a: Person, b: Person) => a.number - b.number;

/** One's own; for operators, all. */
function list<const What extends string>(what: What, role: 'bot' | 'hook') {
  return query(what, BOT_ROW, {
    answer: (context) => {
      const { state, person, limit } = context;
      return (state.isOperator(person) ? [...state.people.values()] : ownedBy(state, person))
        .filter((one) => one.role === role && one.state !== 'removed')
        .sort(byAge)
        .slice(0, limit)
        .map((bot) => botRow(context, bot));
    },
    scans: ({ state, person }) => (state.isOperator(person) ? state.people.size : 0),
    format: (rows, _, dateOf) =>
      listed(
        what,
        rows.map(
          (row) =>
            `${row.name}: in ${formatRooms(row, ' ')}, owned by ${row.owner || 'nobody'}, ${formatUse(row, dateOf)}`,
        ),
      ),
  });
}

/** The bots and webhooks of the person with this nick, the oldest first. Only admins may name somebody else. */
const owned = query(
  'owned-bots',
  { ...BOT_ROW, role: oneOf(['bot', 'hook']), ownBudget: flag },
  {
    answer: (context) => {
      const { state, person, name, limit } = context;
      const owner = name === '' ? state.people.get(person) : findPerson(state, name);
      if (owner?.key !== person && !state.isOperator(person)) return 'only admins may list the bots of somebody else';
      if (!owner) return noSuchPerson(name).message;
      return ownedBy(state, owner.key)
        .toSorted(byAge)
        .slice(0, limit)
        .map((bot) => ({
          ...botRow(context, bot),
          role: bot.role as 'bot' | 'hook',
          ownBudget: state.table(OwnBudgets).has(bot.key),
        }));
    },
    format: (rows, name, dateOf) =>
      listed(
        name === '' ? 'your webhooks and bots' : `webhooks and bots of ${name}`,
        rows.map(
          (row) =>
            `${row.name}: ${kindOfBot(row)} in ${formatRooms(row)}, ${formatUse(row, dateOf)}${row.ownBudget ? ', own budget' : ''}`,
        ),
      ),
  },
);

export const bots = feature({
  commands: [
    internal(add('add-bot', 'bot')),
    internal(add('add-hook', 'hook')),
    removeBot,
    since(BUDGETS_VERSION, takeOver),
    since(BUDGETS_VERSION, setBudget),
  ],
  queries: [list('bots', 'bot'), list('hooks', 'hook'), owned],
  tables: [OwnBudgets],
});
