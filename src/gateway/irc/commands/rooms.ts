/** Rooms: joining and leaving, who is there, topic and modes, inviting and removing people. */

import type { Command } from '../../../chat/commands';
import type { PersonRow } from '../../../chat/features/membership';
import {
  badRoom,
  conversationName,
  fold,
  isConversation,
  isGroup,
  matches,
  nicksIn,
  roomName,
} from '../../../chat/names';
import { type Profile, whoOf } from '../cache';
import type { Connection } from '../connection';
import type { Answer } from '../message';
import { ERR, RPL } from '../numerics';
import { MODES, targetOf } from '../relay';
import { plain } from '../text';
import { type Call, type Commands, listOf, refused, roomIn, targetsIn } from './entry';
import { tellReadMarker } from './history';

/** How many rooms one command may name. */
export const MAX_ROOMS = 16;
/** `NAMES` without a room lists those of so many rooms. */
const MAX_LISTED = 100;

const USER_MODES: Readonly<Record<string, Partial<Profile>>> = {
  '+i': { isInvisible: true },
  '-i': { isInvisible: false },
  '+B': { isBot: true },
  '-B': { isBot: false },
};

export const ROOM_COMMANDS: Commands = {
  JOIN: { help: 'JOIN #room[,#room]: join rooms', run: join },
  PART: { help: 'PART #room[,#room] [:why]: leave rooms', least: 1, run: part },
  NAMES: { help: 'NAMES [#room]: who is in a room', run: names },
  TOPIC: { help: 'TOPIC #room [:text]: show or set the topic', least: 1, run: topic },
  LIST: { help: 'LIST [mask|>n|<n]: all rooms, or those with such a name or so many people', run: list },
  KICK: { help: 'KICK #room nick [:why]: remove somebody from a room that you run', least: 2, run: kick },
  INVITE: { help: 'INVITE nick #room: invite somebody into a room', run: invite },
  MODE: {
    help: 'MODE #room [+|-][i][m][t][o nick][v nick]: invite-only, moderated, topic for operators; operators, speakers. I: who is invited',
    least: 1,
    run: mode,
  },
};

/** The topic of a room and who is there, as a client gets it when it joins. */
export async function showRoom(connection: Connection, room: string, send: (answer: Answer) => void): Promise<void> {
  const [found, rows] = await Promise.all([connection.session.query('rooms', room), learnMembers(connection, room)]);
  const target = targetOf(room);
  const text = found?.[0]?.topic ?? '';
  if (text !== '') sendTopic(connection, target, text, send);
  sendNames(connection, target, rows, send);
  if (connection.capabilities.has('draft/read-marker')) await tellReadMarker(connection, target, send);
  send(connection.numeric(RPL.ENDOFNAMES, target, 'End of /NAMES'));
  connection.unshown.delete(room);
}

/** Asks who is in a room, and notes it for all connections. */
export async function learnMembers({ session, cache }: Connection, room: string): Promise<readonly PersonRow[]> {
  // Others have other names for a conversation, and the same name for other ones.
  if (isConversation(room)) return (await session.query('names', room)) ?? [];
  // So that other connections know that somebody asks.
  if (!cache.knowsMembers(room)) cache.setMembers(room, []);
  const rows = await session.query('names', room);
  if (!rows) return [];
  cache.setMembers(
    room,
    rows.map(({ name }) => name),
  );
  for (const row of rows) {
    cache.setGuest(whoOf(row), row.guest);
    if (row.online) cache.setAway(row.name, row.away);
  }
  return rows;
}

function sendTopic(connection: Connection, target: string, text: string, send: (answer: Answer) => void): void {
  send(connection.numeric(RPL.TOPIC, target, text));
  const change = connection.cache.topicOf(target.slice(1));
  if (change) send(connection.numeric(RPL.TOPICWHOTIME, target, change.nick, String(Math.floor(change.time / 1000))));
}

function sendNames(
  connection: Connection,
  target: string,
  rows: readonly PersonRow[],
  send: (answer: Answer) => void,
): void {
  const { capabilities, cache } = connection;
  const entries = rows.map((row) => {
    const called = capabilities.has('userhost-in-names') ? cache.sourceOf(whoOf(row)) : row.name;
    return prefixOf(row, capabilities.has('multi-prefix')) + called;
  });
  for (const answer of connection.numerics(RPL.NAMREPLY, ['=', target], entries)) send(answer);
}

/** `@` for operators of a room, `+` for speakers. @param all whether to show both */
export function prefixOf({ operator, speaker }: PersonRow, all: boolean): string {
  const both = `${operator ? '@' : ''}${speaker ? '+' : ''}`;
  return all ? both : both.slice(0, 1);
}

/** All rooms at once, so that they are joined in one round. */
async function join(connection: Connection, { params: [targets = ''], reply }: Call): Promise<void> {
  const named = targetsIn(connection, reply, targets, MAX_ROOMS);
  await connection.gateway.turnstile.pass('in', () =>
    Promise.all(named.map((target) => joinOne(connection, target, reply))),
  );
}

async function joinOne(connection: Connection, target: string, reply: Call['reply']): Promise<void> {
  const group = isGroup(roomIn(target) ?? '') ? conversationName(nicksIn(roomIn(target) ?? ''), connection.nick) : '';
  if (isGroup(group)) return joinGroup(connection, group, reply);
  const room = roomIn(target) && roomName(target, connection.gateway.names);
  if (!room) {
    const why = target.startsWith('#') ? badRoom(target, connection.gateway.names).message : `rooms begin with #`;
    return reply.send(connection.numeric(ERR.BADCHANMASK, target, why));
  }
  const key = fold(room);
  if (connection.joining.has(key) || (connection.rooms.has(key) && !connection.unasked.has(key))) return;
  let onJoined = () => {};
  const joined = new Promise<string>((resolve) => {
    onJoined = () => resolve(connection.rooms.get(key) ?? room);
  });
  connection.joining.set(key, { reply, onJoined });
  const outcome = await connection.session.post({ type: 'join', room });
  if (outcome.type === 'error') reply.send(refused(connection, outcome, target));
  else {
    // The person was in the room already, so no event will come.
    if (connection.unasked.has(key))
      connection.enterRoom(connection.rooms.get(key) ?? room, connection.session.time, true);
    await showRoom(connection, await joined, (answer) => reply.send(answer));
  }
  connection.joining.delete(key);
}

async function joinGroup(connection: Connection, group: string, reply: Call['reply']): Promise<void> {
  for (const nick of nicksIn(group)) {
    if (!(await connection.session.query('whois', nick)))
      return reply.send(connection.numeric(ERR.NOSUCHNICK, nick, 'Nobody has this nick'));
  }
  await connection.enterGroup(group);
}

async function part(connection: Connection, { params: [targets = '', text = ''], reply }: Call): Promise<void> {
  for (const target of targetsIn(connection, reply, targets, MAX_ROOMS)) {
    // Nobody leaves a conversation. Its next line opens the channel again.
    if (isGroup(roomIn(target) ?? '') && connection.leaveGroup(roomIn(target) ?? '', text)) continue;
    const outcome = await connection.postExpecting(
      { type: 'leave', room: roomIn(target) ?? target, text: plain(text) },
      reply,
    );
    if (outcome.type === 'error') reply.send(refused(connection, outcome, target));
  }
}

async function names(connection: Connection, { params: [targets = ''], reply }: Call): Promise<void> {
  const { session } = connection;
  const send = (answer: Answer) => reply.send(answer);
  const all = targets === '' ? await session.query('rooms') : undefined;
  const listed = all
    ? all.slice(0, MAX_LISTED).map(({ name }) => `#${name}`)
    : targetsIn(connection, reply, targets, MAX_ROOMS);
  for (const target of listed) {
    const room = roomIn(target);
    const members = room && (await session.query('names', room));
    if (members) sendNames(connection, target, members, send);
  }
  send(connection.numeric(RPL.ENDOFNAMES, targets || '*', 'End of /NAMES'));
}

async function topic(connection: Connection, { params, reply }: Call): Promise<void> {
  const [target = '', text] = params;
  const room = roomIn(target) ?? target;
  if (text !== undefined) {
    const outcome = await connection.postExpecting({ type: 'topic', room, text: plain(text) }, reply);
    if (outcome.type === 'error') reply.send(refused(connection, outcome, target));
    return;
  }
  const found = await connection.session.query('rooms', room);
  const row = isGroup(room) ? { topic: '' } : found?.[0];
  if (!row) return reply.send(connection.numeric(ERR.NOSUCHCHANNEL, target, 'There is no such room'));
  if (row.topic === '') return reply.send(connection.numeric(RPL.NOTOPIC, target, 'No topic is set'));
  sendTopic(connection, target, row.topic, (answer) => reply.send(answer));
}

async function list(connection: Connection, { params: [wanted = ''], reply }: Call): Promise<void> {
  const found = await connection.session.query('rooms');
  const wishes = listOf(wanted);
  for (const { name, topic: text, members: count } of found ?? []) {
    const fits = wishes.length === 0 || wishes.some((wish) => isListed(wish, fold(`#${name}`), count));
    if (fits) reply.send(connection.numeric(RPL.LIST, `#${name}`, String(count), text));
  }
  reply.send(connection.numeric(RPL.LISTEND, 'End of /LIST'));
}

/** `>5`, `<5`, `#mask`, `!#mask`: more or fewer people, such a name, another name. */
function isListed(wish: string, name: string, people: number): boolean {
  if (/^[<>]\d+$/.test(wish))
    return wish.startsWith('>') ? people > Number(wish.slice(1)) : people < Number(wish.slice(1));
  return wish.startsWith('!') ? !matches(fold(wish.slice(1)), name) : matches(fold(wish), name);
}

async function kick(
  connection: Connection,
  { params: [rooms = '', people = '', text = ''], reply }: Call,
): Promise<void> {
  const targets = listOf(rooms);
  for (const [at, who] of targetsIn(connection, reply, people, MAX_ROOMS).entries()) {
    const target = targets[at] ?? targets.at(-1) ?? '';
    const command = { type: 'kick', room: roomIn(target) ?? target, who, text: plain(text) } as const;
    const outcome = await connection.session.post(command);
    if (outcome.type === 'error') reply.send(await refusedIn(connection, target, who, outcome));
  }
}

async function invite(connection: Connection, { params: [nick, target = ''], reply }: Call): Promise<void> {
  // Nobody keeps a list of invitations: they are lines of a conversation.
  if (nick === undefined) return reply.send(connection.numeric(RPL.ENDOFINVITELIST, 'End of /INVITE'));
  const room = roomIn(target);
  if (room === undefined) return reply.send(connection.numeric(ERR.NOSUCHCHANNEL, target, 'There is no such room'));
  const outcome = await connection.session.say({ type: 'ask-in', room, nick }, () => {});
  if (outcome.type === 'ack') return reply.send(connection.numeric(RPL.INVITING, nick, target));
  const about =
    outcome.code === 'already-in-room' ? [nick, target] : outcome.code === 'no-such-person' ? [nick] : [target];
  reply.send(refused(connection, outcome, ...about));
}

/** IRC tells apart whether the room, the person or their place in it is missing. */
async function refusedIn(
  connection: Connection,
  target: string,
  who: string,
  refusal: { readonly code: string; readonly message: string },
): Promise<Answer> {
  if (refusal.code === 'not-in-room') {
    const found = await connection.session.query('rooms', roomIn(target) ?? target);
    const isThere = found?.[0] !== undefined;
    return connection.numeric(isThere ? ERR.NOTONCHANNEL : ERR.NOSUCHCHANNEL, target, refusal.message);
  }
  if (refusal.code !== 'no-such-person') return refused(connection, refusal, target);
  const person = await connection.session.query('whois', who);
  if (!person) return connection.numeric(ERR.NOSUCHNICK, who, refusal.message);
  return connection.numeric(ERR.USERNOTINCHANNEL, who, target, refusal.message);
}

// ---- Modes --------------------------------------------------------------------------------------------------------

async function mode(connection: Connection, { params, reply }: Call): Promise<void> {
  const [target = '', changes, ...people] = params;
  const room = roomIn(target);
  if (room === undefined) return userMode(connection, target, changes, reply);
  if (changes === undefined) return showModes(connection, target, reply);
  if (/^\+?I$/.test(changes) && people.length === 0) return showInvited(connection, target, reply);
  let on = true;
  for (const letter of changes) {
    if (letter === '+' || letter === '-') {
      on = letter === '+';
      continue;
    }
    // There are no masks of users that are banned from a room. Clients ask for the list.
    if (letter === 'b') {
      if (people.length === 0) reply.send(connection.numeric(RPL.ENDOFBANLIST, target, 'End of ban list'));
      else reply.send(connection.numeric(ERR.UNKNOWNMODE, letter, 'Use KICK, and make the room invite-only'));
      continue;
    }
    if (letter === 'n') {
      if (!on) reply.send(connection.numeric(ERR.UNKNOWNMODE, letter, 'Only people in a room can post there'));
      continue;
    }
    const who = 'ov'.includes(letter) ? people.shift() : '';
    const command = who === undefined ? undefined : commandOf(letter, on, room, who);
    if (!command) {
      reply.send(connection.numeric(ERR.UNKNOWNMODE, letter, 'Rooms do not have this mode'));
      continue;
    }
    const stranger = who && on ? await refuseStranger(connection, target, who) : undefined;
    const outcome = stranger ? undefined : await connection.session.post(command);
    if (stranger) reply.send(stranger);
    else if (outcome?.type === 'error') reply.send(await refusedIn(connection, target, who ?? '', outcome));
  }
}

/** The chat lets operators name people who are not in the room. In IRC that is a mistake, mostly of the nick. */
async function refuseStranger(connection: Connection, target: string, who: string): Promise<Answer | undefined> {
  // Whoever is not there gets the reason from the chat.
  if (!connection.rooms.has(fold(target.slice(1)))) return undefined;
  const found = await connection.session.query('whois', who);
  if (!found) return connection.numeric(ERR.NOSUCHNICK, who, 'Nobody has this nick');
  const rooms = found[0]?.rooms ?? [];
  if (rooms.some((room) => fold(`#${room}`) === fold(target))) return undefined;
  return connection.numeric(ERR.USERNOTINCHANNEL, who, target, 'They are not in this room');
}

function commandOf(letter: string, on: boolean, room: string, who: string): Command | undefined {
  if (letter === 'o') return { type: 'appoint', room, who, on };
  if (letter === 'v') return { type: 'let-speak', room, who, on };
  for (const [rule, { mode: sign, when }] of Object.entries(MODES)) {
    if (sign === letter) return { type: 'set-rule', room, rule: rule as 'moderated', on: on === when };
  }
  return undefined;
}

async function showModes(connection: Connection, target: string, reply: Call['reply']): Promise<void> {
  const found = await connection.session.query('rules', roomIn(target) ?? '');
  if (!found) return reply.send(connection.numeric(ERR.NOSUCHCHANNEL, target, 'There is no such room'));
  const rules = new Set(found.map(({ name }): string => name));
  const signs = Object.entries(MODES).flatMap(([rule, { mode: sign, when }]) =>
    rules.has(rule) === when ? [sign] : [],
  );
  // Only people in a room can post there.
  reply.send(connection.numeric(RPL.CHANNELMODEIS, target, `+${['n', ...signs].join('')}`));
}

async function showInvited(connection: Connection, target: string, reply: Call['reply']): Promise<void> {
  const found = await connection.session.query('invited', roomIn(target) ?? '');
  if (!found) return reply.send(connection.numeric(ERR.NOSUCHCHANNEL, target, 'There is no such room'));
  for (const { name } of found) reply.send(connection.numeric(RPL.INVEXLIST, target, `${name}!*@*`));
  reply.send(connection.numeric(RPL.ENDOFINVEXLIST, target, 'End of invitations; KICK withdraws one'));
}

/** `i`: WHOIS does not tell strangers in which rooms they are. `B`: a bot, which one of the chat always is. */
async function userMode(
  connection: Connection,
  target: string,
  changes: string | undefined,
  reply: Call['reply'],
): Promise<void> {
  const { cache, nick, me, source } = connection;
  if (fold(target) !== fold(nick)) {
    return reply.send(connection.numeric(ERR.USERSDONTMATCH, 'You can only see and change your own modes'));
  }
  const [self] = ((changes ?? 'B').includes('B') && (await connection.session.query('whois', nick))) || [];
  if (changes === undefined) {
    const { isInvisible, isBot } = cache.profileOf(me);
    const modes = `+${self?.bot || isBot ? 'B' : ''}${isInvisible ? 'i' : ''}`;
    return reply.send(connection.numeric(RPL.UMODEIS, modes));
  }
  const asked = [...changes.matchAll(/([+-]?)([^+-]+)/g)].flatMap(([, sign, letters = '']) =>
    [...letters].map((letter) => (sign || '+') + letter),
  );
  const known = asked.filter((change) => change in USER_MODES && !(self?.bot && change === '-B'));
  for (const change of known) cache.setProfile(me, USER_MODES[change] ?? {});
  if (known.length > 0) reply.send({ source, command: 'MODE', params: [nick, known.join('')] });
  if (known.length < asked.length) reply.send(connection.numeric(ERR.UMODEUNKNOWNFLAG, 'You can set +i, -i and +B'));
}
