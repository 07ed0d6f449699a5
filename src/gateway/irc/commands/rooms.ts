/** Rooms: joining and leaving, who is there, topic and modes, inviting and removing people. */

import type { CommandOf } from '../../../chat/api/commands';
import type { MemberRow } from '../../../chat/features/rooms/membership';
import {
  badRoom,
  conversationName,
  fold,
  isGroup,
  maskOf,
  matches,
  nicksIn,
  roomName,
} from '../../../chat/values/names';
import { explain } from '../../../chat/values/refusals';
import type { Refusal } from '../../../client/session/events';
import { plain } from '../../../client/text/irc';
import { whoOf } from '../../../client/text/names';
import type { Profile } from '../cache';
import type { Connection } from '../connection';
import { ERR, RPL } from '../numerics';
import { MODES, targetOf } from '../relay';
import type { Reply } from '../reply';
import { type Call, type Commands, findPerson, listOf, queryList, refuse, roomIn, targetsIn } from './handler';
import { sendReadMarker } from './history';

/** How many rooms one command may name. */
export const MAX_ROOMS = 16;
/** `NAMES` without an argument lists at most this many rooms. */
const MAX_LISTED = 100;

const USER_MODES: Readonly<Record<string, Partial<Profile>>> = {
  '+i': { isInvisible: true },
  '-i': { isInvisible: false },
  '+B': { isBot: true },
  '-B': { isBot: false },
};

export const ROOM_COMMANDS: Commands = {
  JOIN: { help: 'JOIN #room[,#room]: join rooms', run: join },
  PART: { help: 'PART #room[,#room] [:why]: leave rooms', min: 1, run: part },
  NAMES: { help: 'NAMES [#room]: who is in a room', run: names },
  TOPIC: { help: 'TOPIC #room [:text]: show or set the topic', min: 1, run: topic },
  LIST: { help: 'LIST [mask|>n|<n]: all rooms, or those with such a name or so many people', run: list },
  KICK: { help: 'KICK #room nick [:why]: remove somebody from a room that you moderate', min: 2, run: kick },
  INVITE: { help: 'INVITE nick #room: invite somebody into a room', run: invite },
  SAJOIN: { help: 'SAJOIN nick[,nick] #room: add people to a room; they need not accept', min: 2, run: addPeople },
  MODE: {
    help: 'MODE #room [+|-][i][m][o nick]: invite-only, announcements, moderator. I: who is invited',
    min: 1,
    run: (connection, call) => (roomIn(call.params[0] ?? '') ? roomMode : userMode)(connection, call),
  },
};

/** Sends a room's topic, member list and read marker, as after a JOIN. */
export async function showRoom(connection: Connection, room: string, reply = connection.unlabeled): Promise<void> {
  const [found, rows] = await Promise.all([
    connection.session.query('rooms', { room }),
    fetchMembers(connection, room, reply),
  ]);
  const target = targetOf(room);
  const text = found?.[0]?.topic ?? '';
  if (text !== '') sendTopic(connection, target, text, reply);
  sendNames(connection, target, rows, reply);
  if (connection.capabilities.has('draft/read-marker')) await sendReadMarker(connection, target, reply);
  reply.numeric(RPL.ENDOFNAMES, target, 'End of /NAMES');
}

/** Queries the members of a room, and stores them in the cache that all connections share. */
async function fetchMembers(connection: Connection, room: string, reply: Reply): Promise<readonly MemberRow[]> {
  const { cache } = connection;
  const rows = (await queryList(connection, reply, 'NAMES', 'names', { room })) ?? [];
  for (const row of rows) {
    cache.setAnonymous(whoOf(row), row.anonymous);
    if (row.online) cache.setAway(row.person, row.away);
  }
  return rows;
}

function sendTopic(connection: Connection, target: string, text: string, reply: Reply): void {
  reply.numeric(RPL.TOPIC, target, text);
  const change = connection.cache.topicChanges.get(fold(target.slice(1)));
  if (change?.text === text)
    reply.numeric(RPL.TOPICWHOTIME, target, change.nick, String(Math.floor(change.time / 1000)));
}

function sendNames(connection: Connection, target: string, rows: readonly MemberRow[], reply: Reply): void {
  const { capabilities, cache } = connection;
  const entries = rows.map((row) => {
    const name = capabilities.has('userhost-in-names') ? cache.sourceOf(whoOf(row)) : row.name;
    return row.moderator ? `@${name}` : name;
  });
  reply.list(RPL.NAMREPLY, ['=', target], entries);
}

/** Joins all the named rooms concurrently, so that the servers can commit the joins in one consensus round. */
async function join(connection: Connection, { params: [targets = ''], reply }: Call): Promise<void> {
  const named = targetsIn(reply, targets, MAX_ROOMS);
  await connection.gateway.limiter.pass('in', () =>
    Promise.all(named.map((target) => joinOne(connection, target, reply))),
  );
}

async function joinOne(connection: Connection, target: string, reply: Reply): Promise<void> {
  const named = roomIn(target) ?? '';
  const group = isGroup(named) ? conversationName(nicksIn(named), connection.nick) : '';
  if (isGroup(group)) return joinGroup(connection, group, reply);
  const room = named && roomName(target, connection.gateway.names);
  if (!room) {
    const why = target.startsWith('#')
      ? explain(badRoom(target, connection.gateway.names)).message
      : 'Room names begin with #';
    return reply.numeric(ERR.BADCHANMASK, target, why);
  }
  const key = fold(room);
  if (connection.joining.has(key) || (connection.rooms.has(key) && !connection.autoJoined.has(key))) return;
  const joined = Promise.withResolvers<string>();
  connection.joining.set(key, { reply, onJoined: () => joined.resolve(connection.rooms.get(key) ?? room) });
  const outcome = await connection.session.post({ type: 'join', room });
  // A member can join a renamed room by its old name, but no join event with that name follows. Look up the current name.
  const isAwaited = outcome.type !== 'error' && !connection.rooms.has(key);
  const name = (isAwaited && (await connection.session.query('rooms', { room }))?.[0]?.name) || room;
  if (outcome.type === 'error') refuse(reply, outcome, target);
  else if (fold(name) !== key) reply.numeric(ERR.NOSUCHCHANNEL, target, `#${room} is now called #${name}`);
  else {
    // The person was already in the room, so no join event will arrive. Answer the JOIN here.
    if (connection.autoJoined.has(key))
      connection.enterRoom(connection.rooms.get(key) ?? room, connection.session.state.time, true);
    await showRoom(connection, await joined.promise, reply);
  }
  connection.joining.delete(key);
}

async function joinGroup(connection: Connection, group: string, reply: Reply): Promise<void> {
  for (const nick of nicksIn(group)) {
    if (!(await findPerson(connection, nick))) return reply.numeric(ERR.NOSUCHNICK, nick, 'Nobody has this nick');
  }
  await connection.openChannel(group);
}

async function part(connection: Connection, { params: [targets = '', text = ''], reply }: Call): Promise<void> {
  for (const target of targetsIn(reply, targets, MAX_ROOMS)) {
    const room = roomIn(target) ?? target;
    // A group conversation cannot be left. PART only closes its channel, and the next message reopens it.
    if (isGroup(room) && connection.leaveRoom(room, text)) continue;
    const outcome = await connection.delivery.postExpecting({ type: 'leave', room, text: plain(text) }, reply);
    if (outcome.type === 'error') refuse(reply, outcome, target);
  }
}

async function names(connection: Connection, { params: [targets = ''], reply }: Call): Promise<void> {
  const all = targets === '' ? await queryList(connection, reply, 'NAMES', 'rooms') : undefined;
  const listed = all ? all.slice(0, MAX_LISTED).map(({ name }) => `#${name}`) : targetsIn(reply, targets, MAX_ROOMS);
  for (const target of listed) {
    const room = roomIn(target);
    const members = room && (await queryList(connection, reply, 'NAMES', 'names', { room }));
    if (members) sendNames(connection, target, members, reply);
  }
  if (all && all.length > MAX_LISTED)
    reply.numeric(
      ERR.TOOMANYMATCHES,
      'NAMES',
      `Only ${MAX_LISTED} of ${all.length} rooms are shown; use LIST, or name a room`,
    );
  reply.numeric(RPL.ENDOFNAMES, targets || '*', 'End of /NAMES');
}

async function topic(connection: Connection, { params, reply }: Call): Promise<void> {
  const [target = '', text] = params;
  const room = roomIn(target) ?? target;
  if (text !== undefined) {
    const outcome = await connection.delivery.postExpecting({ type: 'topic', room, text: plain(text) }, reply);
    if (outcome.type === 'error') refuse(reply, outcome, target);
    return;
  }
  const found = await connection.session.query('rooms', { room });
  const row = isGroup(room) ? { topic: '' } : found?.[0];
  if (!row) return reply.numeric(ERR.NOSUCHCHANNEL, target, 'There is no such room');
  if (row.topic === '') return reply.numeric(RPL.NOTOPIC, target, 'No topic is set');
  sendTopic(connection, target, row.topic, reply);
}

async function list(connection: Connection, { params: [wanted = ''], reply }: Call): Promise<void> {
  const found = (await queryList(connection, reply, 'LIST', 'rooms')) ?? [];
  const filters = targetsIn(reply, wanted, MAX_ROOMS).map(maskOf);
  // Estimate the cost of filtering. At worst, each character of each filter is compared with each character of each room name.
  const steps = filters.join('').length * found.reduce((units, { name }) => units + name.length, 0);
  await connection.gateway.budgets.wait(connection.session.state.budgetOwner, steps);
  for (const { name, topic: text, members: count } of found) {
    const folded = fold(`#${name}`);
    const fits = filters.length === 0 || filters.some((filter) => isListed(filter, folded, count));
    if (fits) reply.numeric(RPL.LIST, `#${name}`, String(count), text);
  }
  reply.numeric(RPL.LISTEND, 'End of /LIST');
}

/** Applies a case-folded LIST filter: `>5` and `<5` compare the member count, `#mask` matches the name, and `!#mask` excludes it. */
function isListed(filter: string, name: string, people: number): boolean {
  if (/^[<>]\d+$/.test(filter))
    return filter.startsWith('>') ? people > Number(filter.slice(1)) : people < Number(filter.slice(1));
  return filter.startsWith('!') ? !matches(filter.slice(1), name) : matches(filter, name);
}

async function kick(connection: Connection, { params, reply }: Call): Promise<void> {
  const [rooms = '', people = '', text = ''] = params;
  const targets = listOf(rooms);
  for (const [at, who] of targetsIn(reply, people, MAX_ROOMS).entries()) {
    const target = targets[at] ?? targets.at(-1) ?? '';
    const command = { type: 'kick', room: roomIn(target) ?? target, who, text: plain(text) } as const;
    const outcome = await connection.session.post(command);
    if (outcome.type === 'error') await refuseIn(connection, reply, target, who, outcome);
  }
}

async function invite(connection: Connection, { params: [nick, target = ''], reply }: Call): Promise<void> {
  // The invite list is always empty, because invitations are stored only as direct messages.
  if (nick === undefined) return reply.numeric(RPL.ENDOFINVITELIST, 'End of /INVITE');
  const room = roomIn(target);
  if (room === undefined) return reply.numeric(ERR.NOSUCHCHANNEL, target, 'There is no such room');
  const outcome = await connection.session.say({ type: 'invite-to-room', room, nick }, () => {});
  if (outcome.type === 'ack') return reply.numeric(RPL.INVITING, nick, target);
  refuseInvitation(reply, nick, target, outcome);
}

async function addPeople(connection: Connection, { params: [nicks = '', target = ''], reply }: Call): Promise<void> {
  for (const nick of targetsIn(reply, nicks, MAX_ROOMS)) {
    const outcome = await connection.session.post({ type: 'add-to-room', room: roomIn(target) ?? '', nick });
    if (outcome.type === 'error') refuseInvitation(reply, nick, target, outcome);
  }
}

function refuseInvitation(reply: Reply, nick: string, target: string, refusal: Refusal): void {
  const about =
    refusal.code === 'already-in-room' ? [nick, target] : refusal.code === 'no-such-person' ? [nick] : [target];
  refuse(reply, refusal, ...about);
}

/** Sends the error for a KICK or MODE. IRC has separate numerics for an unknown room, an unknown nick and a non-member. */
async function refuseIn(connection: Connection, reply: Reply, target: string, who: string, refusal: Refusal) {
  if (refusal.code === 'not-in-room') {
    const found = await connection.session.query('rooms', { room: roomIn(target) ?? target });
    const exists = found?.[0] !== undefined;
    return reply.numeric(exists ? ERR.NOTONCHANNEL : ERR.NOSUCHCHANNEL, target, refusal.message);
  }
  if (refusal.code !== 'no-such-person') return refuse(reply, refusal, target);
  if (!(await findPerson(connection, who))) return reply.numeric(ERR.NOSUCHNICK, who, refusal.message);
  return reply.numeric(ERR.USERNOTINCHANNEL, who, target, refusal.message);
}

// ---- Modes --------------------------------------------------------------------------------------------------------

type ModeCommand = CommandOf<'set-moderator' | 'set-room-option'> & { readonly who?: string };

async function roomMode(connection: Connection, { params, reply }: Call): Promise<void> {
  const [target = '', changes, ...nicks] = params;
  if (changes === undefined) return showModes(connection, target, reply);
  if (/^\+?I$/.test(changes) && nicks.length === 0) return showInvited(connection, target, reply);
  for (const [sign, letter = ''] of splitModes(changes)) {
    if (letter === 'b') {
      // Ban masks are not supported, but clients request the ban list, so send an empty one.
      if (nicks.length === 0) reply.numeric(RPL.ENDOFBANLIST, target, 'End of ban list');
      else reply.numeric(ERR.UNKNOWNMODE, letter, 'Bans are not supported; use KICK, and make the room invite-only');
    } else if (letter === 'n' || letter === 't') {
      if (sign === '-') reply.numeric(ERR.UNKNOWNMODE, letter, `Mode ${letter} is always set`);
    } else {
      const who = letter === 'o' ? nicks.shift() : '';
      const command = who !== undefined && commandOf(letter, sign === '+', roomIn(target) ?? '', who);
      if (command) await changeMode(connection, reply, target, command);
      else reply.numeric(ERR.UNKNOWNMODE, letter, 'Rooms do not have this mode');
    }
  }
}

/** Splits a mode string into single changes: `+im-t` becomes `+i`, `+m` and `-t`. */
function splitModes(changes: string): readonly string[] {
  const groups = [...changes.matchAll(/([+-]?)([^+-]+)/g)];
  return groups.flatMap(([, sign, letters = '']) => [...letters].map((letter) => (sign || '+') + letter));
}

async function changeMode(connection: Connection, reply: Reply, target: string, command: ModeCommand): Promise<void> {
  const { who = '' } = command;
  // Reject +o for a non-member. The chat would allow it, but on IRC it is usually a mistyped nick.
  if (who && command.on && connection.rooms.has(fold(target.slice(1)))) {
    const found = await findPerson(connection, who);
    if (!found) return reply.numeric(ERR.NOSUCHNICK, who, 'Nobody has this nick');
    const isMember = found.rooms.some((room) => fold(room) === fold(target.slice(1)));
    if (!isMember) return reply.numeric(ERR.USERNOTINCHANNEL, who, target, 'This person is not in the room');
  }
  const outcome = await connection.session.post(command);
  if (outcome.type === 'error') await refuseIn(connection, reply, target, who, outcome);
}

function commandOf(letter: string, on: boolean, room: string, who: string): ModeCommand | undefined {
  if (letter === 'o') return { type: 'set-moderator', room, who, on };
  const known = MODES.find(({ mode }) => mode === letter);
  return known && { type: 'set-room-option', room, option: known.option, on };
}

async function showModes(connection: Connection, target: string, reply: Reply): Promise<void> {
  const [found] = (await connection.session.query('settings', { room: roomIn(target) ?? '' })) ?? [];
  if (!found) return reply.numeric(ERR.NOSUCHCHANNEL, target, 'There is no such room');
  const set = MODES.filter(({ option }) => found.options.includes(option));
  // Two modes are always set: only members post (+n), and moderators set the topic (+t).
  reply.numeric(RPL.CHANNELMODEIS, target, `+n${set.map(({ mode }) => mode).join('')}t`);
}

async function showInvited(connection: Connection, target: string, reply: Reply): Promise<void> {
  const found = await connection.session.query('invited', { room: roomIn(target) ?? '' });
  if (!found) return reply.numeric(ERR.NOSUCHCHANNEL, target, 'There is no such room');
  for (const { name } of found) reply.numeric(RPL.INVEXLIST, target, `${name}!*@*`);
  reply.numeric(RPL.ENDOFINVEXLIST, target, 'End of invitations; KICK withdraws one');
}

/** User modes. `i` makes WHOIS hide the user's rooms from non-members. `B` marks a bot, and is always set for bot accounts. */
async function userMode(connection: Connection, { params: [target = '', changes], reply }: Call): Promise<void> {
  const { cache, nick, me, source } = connection;
  if (fold(target) !== fold(nick)) {
    return reply.numeric(ERR.USERSDONTMATCH, 'You can only see and change your own modes');
  }
  const self = (changes ?? 'B').includes('B') ? await findPerson(connection, nick) : undefined;
  if (changes === undefined) {
    const { isInvisible, isBot } = cache.profileOf(me);
    const modes = `+${self?.bot || isBot ? 'B' : ''}${isInvisible ? 'i' : ''}`;
    return reply.numeric(RPL.UMODEIS, modes);
  }
  const requested = splitModes(changes);
  const known = requested.filter((change) => change in USER_MODES && !(self?.bot && change === '-B'));
  for (const change of known) cache.setProfile(me, USER_MODES[change] ?? {});
  if (known.length > 0) reply.send({ source, command: 'MODE', params: [nick, known.join('')] });
  if (known.length < requested.length)
    reply.numeric(ERR.UMODEUNKNOWNFLAG, 'Unknown user mode; you can set +i, -i and +B');
}
