/** The welcome messages, and the IRC commands about the server itself, such as PING, MOTD and VERSION. */

import { MAX_PROFILE_UNITS } from '../../../chat/values/display-names';
import { MAX_WATCHED } from '../../../chat/values/limits';
import { matches } from '../../../chat/values/names';
import { REHEARSAL, REHEARSAL_NOTICE } from '../../../chat/values/rehearsal';
import { whoOf } from '../../../client/text/names';
import { hexOf, toDate } from '../../../lib/format';
import type { Connection } from '../connection';
import { ERR, RPL } from '../numerics';
import { type Call, type Commands, findPerson, queryList } from './handler';
import { MAX_MESSAGES } from './history';
import { MAX_TARGETS } from './messages';
import { MAX_ROOMS } from './rooms';

/** How many tokens fit into one line of ISUPPORT. */
const TOKENS_PER_LINE = 12;
const ABOUT = [
  'Synod is a team chat that keeps its history.',
  'With an account, you stay in your rooms when you disconnect, and get what you missed when you return.',
  'HELP lists the commands.',
];

export const SERVER_INFO_COMMANDS: Commands = {
  PING: {
    help: 'PING token: answered when everything before it is done',
    early: true,
    run: ({ server }, { params: [token], reply }) => {
      if (token === undefined) reply.numeric(ERR.NOORIGIN, 'No token given');
      else reply.send({ command: 'PONG', params: [server, token] });
    },
  },
  PONG: {
    help: 'PONG token: the answer to a PING',
    early: true,
    run: (connection, { params }) => connection.onPong(params),
  },
  MOTD: { help: 'MOTD: the greeting', run: showMotd },
  LUSERS: { help: 'LUSERS: how many people are here', run: countUsers },
  VERSION: {
    help: 'VERSION: the name of this server software',
    run: ({ server }, { reply }) => reply.numeric(RPL.VERSION, 'synod', server, 'https://modern.ircdocs.horse'),
  },
  TIME: {
    help: 'TIME: the time here',
    run: (connection, { reply }) => {
      const now = connection.gateway.machine.clock.wallMs();
      const seconds = String(Math.floor(now / 1000));
      reply.numeric(RPL.TIME, connection.server, seconds, '0', toDate(now).toUTCString());
    },
  },
  INFO: { help: 'INFO: about this server', run: aboutServer },
  LINKS: {
    help: 'LINKS: other servers of a network; there are none, because a cluster looks like one',
    run: (_, { reply }) => reply.numeric(RPL.ENDOFLINKS, '*', 'End of LINKS'),
  },
};

/** Sends the welcome numerics, ISUPPORT and the MOTD after registration. */
export function showWelcome(connection: Connection): void {
  const { gateway, source, server, unlabeled: reply } = connection;
  reply.numeric(RPL.WELCOME, `Welcome to ${gateway.network}, ${source}`);
  reply.numeric(RPL.YOURHOST, `Your host is ${server}, a gateway to the Synod cluster ${gateway.network}`);
  reply.numeric(RPL.CREATED, `This gateway was started ${toDate(gateway.startedAtMs).toUTCString()}`);
  reply.numeric(RPL.MYINFO, server, 'synod', 'Bi', 'imnot', 'o');
  if (gateway.uploadUrl) connection.uploadToken ||= hexOf(gateway.machine.randomBytes(16));
  const tokens = isupportTokens(connection);
  for (let at = 0; at < tokens.length; at += TOKENS_PER_LINE) {
    reply.numeric(RPL.ISUPPORT, ...tokens.slice(at, at + TOKENS_PER_LINE), 'are supported by this server');
  }
  showMotd(connection, { reply });
}

function isupportTokens({ gateway, uploadToken }: Connection): readonly string[] {
  const { nameChars, topicBytes } = gateway.names;
  return [
    `NETWORK=${gateway.network}`,
    'BOT=B',
    'CASEMAPPING=ascii',
    'CHANTYPES=#',
    'PREFIX=(o)@',
    'CHANMODES=b,,,imnt',
    'MODES',
    `NICKLEN=${nameChars}`,
    `CHANNELLEN=${nameChars + 1}`,
    `NAMELEN=${MAX_PROFILE_UNITS}`,
    `TOPICLEN=${topicBytes}`,
    `AWAYLEN=${topicBytes}`,
    `KICKLEN=${topicBytes}`,
    `TARGMAX=PRIVMSG:${MAX_TARGETS},NOTICE:${MAX_TARGETS},TAGMSG:${MAX_TARGETS},JOIN:${MAX_ROOMS},PART:${MAX_ROOMS},KICK:${MAX_ROOMS},NAMES:${MAX_ROOMS},LIST:${MAX_ROOMS},MONITOR:`,
    'ELIST=MNU',
    'SAFELIST',
    'UTF8ONLY',
    'WHOX',
    `MONITOR=${MAX_WATCHED}`,
    `CHATHISTORY=${MAX_MESSAGES}`,
    'MSGREFTYPES=msgid,timestamp',
    ...(gateway.uploadUrl ? [`soju.im/FILEHOST=${gateway.uploadUrl}${uploadToken}`] : []),
    `VAPID=${gateway.pushes.vapid}`,
  ];
}

function showMotd({ server, gateway }: Connection, { reply }: Pick<Call, 'reply'>): void {
  reply.numeric(RPL.MOTDSTART, `- ${server} -`);
  if (gateway.network === REHEARSAL) reply.numeric(RPL.MOTD, `- ${REHEARSAL_NOTICE}`);
  for (const line of ABOUT) reply.numeric(RPL.MOTD, `- ${line}`);
  reply.numeric(RPL.ENDOFMOTD, 'End of MOTD');
}

async function countUsers(connection: Connection, { reply }: Call): Promise<void> {
  const { gateway, cache } = connection;
  const rows = await queryList(connection, reply, 'LUSERS', 'people');
  const rooms = await queryList(connection, reply, 'LUSERS', 'rooms');
  if (!rows || !rooms) return;
  const total = rows.length;
  const max = Math.max(cache.maxUsers, total);
  cache.maxUsers = max;
  const hidden = rows.filter((row) => cache.profileOf(whoOf(row)).isInvisible).length;
  const unregistered = [...gateway.connections].filter(({ isRegistered }) => !isRegistered).length;
  reply.numeric(RPL.LUSERCLIENT, `There are ${total - hidden} users and ${hidden} invisible on 1 servers`);
  reply.numeric(RPL.LUSEROP, String(rows.filter((row) => row.admin).length), 'admins online');
  reply.numeric(RPL.LUSERUNKNOWN, String(unregistered), 'unknown connections');
  reply.numeric(RPL.LUSERCHANNELS, String(rooms.length), 'rooms');
  reply.numeric(RPL.LUSERME, `I have ${total} clients and 1 servers`);
  reply.numeric(RPL.LOCALUSERS, String(total), String(max), `Current local users ${total}, max ${max}`);
  reply.numeric(RPL.GLOBALUSERS, String(total), String(max), `Current global users ${total}, max ${max}`);
}

async function aboutServer(connection: Connection, { params: [target], reply }: Call): Promise<void> {
  const isMe = target === undefined || matches(target.toLowerCase(), connection.server.toLowerCase());
  if (!isMe && !(await findPerson(connection, target)))
    return reply.numeric(ERR.NOSUCHSERVER, target, 'There is no such server');
  for (const line of ABOUT) reply.numeric(RPL.INFO, line);
  reply.numeric(RPL.ENDOFINFO, 'End of INFO');
}
