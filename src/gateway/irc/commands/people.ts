/** The IRC commands about people and presence, such as WHO, WHOIS, AWAY and MONITOR. */

import type { ArgsOf, RowOf } from '../../../chat/api/queries';
import type { MemberRow, PersonRow } from '../../../chat/features/rooms/membership';
import { cleanProfileText } from '../../../chat/values/display-names';
import { MAX_PROFILE_NICKS, MAX_WATCHED } from '../../../chat/values/limits';
import { fold, isConversation } from '../../../chat/values/names';
import { plain } from '../../../client/text/irc';
import { whoOf } from '../../../client/text/names';
import { hostOf } from '../cache';
import type { Connection } from '../connection';
import { ERR, RPL } from '../numerics';
import { targetOf } from '../relay';
import type { Reply } from '../reply';
import { type Call, type Commands, findPerson, listOf, queryList, refuse, roomIn, targetsIn } from './handler';

/** How many nicks one command may name. */
const MAX_NICKS = 8;

export const PEOPLE_COMMANDS: Commands = {
  WHO: { help: 'WHO #room|mask [%fields]: who is in a room, or has such a nick', run: who },
  WHOIS: { help: 'WHOIS nick: who somebody is', min: 1, run: whois },
  WHOWAS: {
    help: 'WHOWAS nick: not supported, as past nicks are not shown',
    min: 1,
    run: (_, { params: [nick = ''], reply }) => {
      reply.numeric(ERR.WASNOSUCHNICK, nick, 'There is no history of nicks');
      reply.numeric(RPL.ENDOFWHOWAS, nick, 'End of WHOWAS');
    },
  },
  AWAY: { help: 'AWAY [:text]: mark yourself away; without a text: back', run: away },
  SETNAME: { help: 'SETNAME :name: change your real name', min: 1, run: setName },
  MONITOR: { help: 'MONITOR +|-|C|L|S [nicks]: be told when people come and go', min: 1, run: monitor },
  USERHOST: { help: 'USERHOST nicks: who is here, and away', min: 1, run: userHost },
  ISON: { help: 'ISON nicks: which of them are here', min: 1, run: isOn },
};

// ---- WHO ----------------------------------------------------------------------------------------------------------

async function who(connection: Connection, { params: [mask = '*', requested = ''], reply }: Call): Promise<void> {
  const room = roomIn(mask);
  const found = await (room === undefined
    ? queryList(connection, reply, 'WHO', 'people', { mask: mask === '*' ? '' : mask })
    : queryList(connection, reply, 'WHO', 'names', { room }));
  const [, fields, token = '0'] = /^%([a-z]+)(?:,(\d{1,3}))?$/i.exec(requested) ?? [];
  const names = await displayNames(connection, found ?? [], room);
  for (const row of found ?? []) {
    connection.cache.setAnonymous(whoOf(row), row.anonymous);
    const all = { t: token, ...whoFields(connection, row, room) };
    all.r = names.get(row.person) || all.r;
    const chosen = Object.entries(all).flatMap(([letter, value]) => (fields?.includes(letter) ? [value] : []));
    if (fields !== undefined) reply.numeric(RPL.WHOSPCRPL, ...chosen);
    else reply.numeric(RPL.WHOREPLY, all.c, all.u, all.h, all.s, all.n, all.f, `0 ${all.r}`);
  }
  reply.numeric(RPL.ENDOFWHO, mask, 'End of WHO');
}

/**
 * Queries the display names of these people, keyed by user ID.
 * @param room a room of which they are all members, if there is one. A single query for that room is then enough
 */
async function displayNames({ session }: Connection, people: readonly Pick<PersonRow, 'name'>[], room?: string) {
  const nicks = people.map(({ name }) => name);
  const queries: ArgsOf<'profiles'>[] = [];
  if (room !== undefined && !isConversation(room)) queries.push({ room });
  else while (nicks.length > 0) queries.push({ nicks: nicks.splice(0, MAX_PROFILE_NICKS) });
  const names = new Map<number, string>();
  for (const args of queries)
    for (const row of (await session.query('profiles', args)) ?? []) names.set(row.person, row.name);
  return names;
}

/** The fields of a WHO reply, keyed by their WHOX letters, in the order that WHOX prescribes. */
function whoFields(connection: Connection, row: PersonRow | MemberRow, room: string | undefined) {
  const { name, online, away } = row;
  const { cache, server } = connection;
  const { user, account, realName, isBot } = cache.profileOf(whoOf(row));
  const isAdmin = 'admin' in row && row.admin;
  const prefix = 'moderator' in row && row.moderator ? '@' : '';
  return {
    c: room === undefined ? '*' : targetOf(connection.rooms.get(fold(room)) ?? room),
    u: user,
    i: '255.255.255.255',
    h: hostOf(whoOf(row)),
    s: server,
    n: name,
    f: `${online && away === '' ? 'H' : 'G'}${isAdmin ? '*' : ''}${row.bot || isBot ? 'B' : ''}${prefix}`,
    d: '0',
    l: '0',
    a: account || '0',
    o: 'n/a',
    r: realName,
  };
}

// ---- One person ---------------------------------------------------------------------------------------------------

async function whois(connection: Connection, { params, reply }: Call): Promise<void> {
  for (const nick of targetsIn(reply, params.at(-1) ?? '', MAX_NICKS)) {
    const found = await findPerson(connection, nick);
    if (found) sendWhois(connection, found, reply);
    else reply.numeric(ERR.NOSUCHNICK, nick, 'Nobody has this nick');
    reply.numeric(RPL.ENDOFWHOIS, nick, 'End of WHOIS');
  }
}

function sendWhois(connection: Connection, row: RowOf<'whois'>, reply: Reply): void {
  const who = whoOf(row);
  const { nick } = who;
  connection.cache.setAnonymous(who, row.anonymous);
  const { user, account, realName, isInvisible, isBot } = connection.cache.profileOf(who);
  const rooms = row.rooms
    .filter((room) => !isInvisible || connection.rooms.has(fold(room)))
    .map((room) => `${row.moderatorOf.includes(room) ? '@' : ''}#${room}`);
  reply.numeric(RPL.WHOISUSER, nick, user, hostOf(who), '*', row.profile.name || realName);
  reply.list(RPL.WHOISCHANNELS, [nick], rooms);
  reply.numeric(RPL.WHOISSERVER, nick, connection.server, 'Synod');
  if (row.admin) reply.numeric(RPL.WHOISOPERATOR, nick, 'is an admin');
  if (row.profile.guest) reply.numeric(RPL.WHOISSPECIAL, nick, 'is a guest');
  if (row.bot || isBot) reply.numeric(RPL.WHOISBOT, nick, 'is a bot');
  if (!row.online) reply.numeric(RPL.AWAY, nick, `offline: ${row.away || 'reads what you write later'}`);
  else if (row.away !== '') reply.numeric(RPL.AWAY, nick, row.away);
  if (!row.anonymous && account !== '') reply.numeric(RPL.WHOISACCOUNT, nick, account, 'is logged in as');
}

async function away(connection: Connection, { params: [styled = ''], reply }: Call): Promise<void> {
  const text = plain(styled);
  const [own] = (await connection.session.query('profile', { nick: connection.person })) ?? [];
  // IRC bouncers send AWAY automatically, so it must not replace a status with an expiry, such as a holiday.
  if (own?.statusUntil)
    return reply.numeric(RPL.NOWAWAY, 'Your status has an end time, so AWAY does not replace it; change it in the app');
  const outcome = await connection.session.post({ type: 'away', text });
  if (outcome.type === 'error') return refuse(reply, outcome);
  connection.cache.setAway(connection.person, text);
  const [code, description] = text === '' ? [RPL.UNAWAY, 'You are back'] : [RPL.NOWAWAY, 'You are marked as away'];
  reply.numeric(code, description);
}

/** Changes the display name. Anonymous users have none, so only the clients of this gateway see their real name. */
async function setName(connection: Connection, { params: [name = ''], reply }: Call): Promise<void> {
  const { gateway, cache, nick, me, source } = connection;
  if (name.trim() === '') return reply.fail('SETNAME', 'INVALID_REALNAME', 'The name is empty');
  if (connection.account !== '') {
    const outcome = await connection.session.post({ type: 'set-profile', name: plain(name), who: '' });
    if (outcome.type === 'error') return reply.fail('SETNAME', 'INVALID_REALNAME', outcome.message);
    return connection.presence.reportName(me, cleanProfileText(plain(name)), reply);
  }
  cache.setProfile(me, { realName: name });
  const answer = { source, command: 'SETNAME', params: [name] };
  reply.send(answer);
  for (const other of gateway.connections) {
    if (other === connection || !other.accepts('setname')) continue;
    if ([...other.rooms.keys()].some((room) => !isConversation(room) && connection.rooms.has(room)))
      other.write(answer);
    // A client can put any nick on its MONITOR list, so ask the servers whether its user may see this person before sending the name.
    else if (other.presence.follows(nick)) void findOnline(other, nick).then((found) => found && other.write(answer));
  }
}

// ---- Presence -----------------------------------------------------------------------------------------------------

async function monitor(connection: Connection, { params: [verb = '', list], reply }: Call): Promise<void> {
  const { presence } = connection;
  const { monitored } = presence;
  const nicks = listOf(list);
  switch (verb.toUpperCase()) {
    case '+': {
      const added = nicks.slice(0, MAX_WATCHED - monitored.size);
      const refused = nicks.slice(added.length).join(',');
      for (const nick of added) monitored.set(fold(nick), nick);
      presence.subscribe();
      await sendPresence(connection, added, reply);
      if (refused !== '') reply.numeric(ERR.MONLISTFULL, String(MAX_WATCHED), refused, 'Monitor list is full');
      return;
    }
    case '-':
      return presence.unmonitor(nicks);
    case 'C':
      return presence.unmonitor([...monitored.values()]);
    case 'L':
      reply.list(RPL.MONLIST, [], [...monitored.values()], ',');
      return reply.numeric(RPL.ENDOFMONLIST, 'End of MONITOR list');
    case 'S':
      return sendPresence(connection, [...monitored.values()], reply);
  }
}

async function sendPresence(connection: Connection, nicks: readonly string[], reply: Reply): Promise<void> {
  for (const nick of nicks) {
    const found = await findOnline(connection, nick);
    if (found) connection.presence.reportOnline(found, reply);
    else reply.numeric(RPL.MONOFFLINE, nick);
  }
}

/** Looks up the owner of a nick and whether they are away; undefined if they are offline or unknown. */
async function findOnline(connection: Connection, nick: string) {
  if (isConversation(nick)) return undefined;
  const found = await findPerson(connection, nick);
  return found?.online ? { ...whoOf(found), nick, isAway: found.away !== '' } : undefined;
}

async function userHost(connection: Connection, { params, reply }: Call): Promise<void> {
  const found: string[] = [];
  for (const nick of targetsIn(reply, params.join(), MAX_NICKS)) {
    const state = await findOnline(connection, nick);
    if (state) found.push(connection.cache.sourceOf(state).replace('!', state.isAway ? '=-' : '=+'));
  }
  reply.numeric(RPL.USERHOST, found.join(' '));
}

async function isOn(connection: Connection, { params, reply }: Call): Promise<void> {
  const online: string[] = [];
  for (const nick of params.join(' ').split(' ')) if (await findOnline(connection, nick)) online.push(nick);
  reply.numeric(RPL.ISON, online.join(' '));
}
