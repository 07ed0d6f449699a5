/** The IRC commands for registration, login and leaving: CAP, NICK, USER, PASS, AUTHENTICATE and QUIT. */

import { badNick, fold, nickName } from '../../../chat/names';
import { shorten } from '../../../chat/text';
import type { ChatSession } from '../../../client/session/chat-session';
import { hostOf, userName } from '../cache';
import { capabilitiesOf } from '../capabilities';
import type { Connection } from '../connection';
import { ERR, RPL } from '../numerics';
import type { Reply } from '../reply';
import { plain } from '../text';
import { type Call, type Commands, refuse } from './handler';

/** SASL splits a long response into parts of this many characters. A shorter part is the last one. */
const SASL_PART = 400;
/** The maximum number of parts in one SASL response. */
const MAX_PARTS = 8;
const WRONG = 'The name or the password is wrong';
const TOO_MANY = 'Too many tries from your address; try again in a minute';
export const HOW_TO_LOG_IN = 'if you have a password, log in with SASL or with PASS name:password';

export const LOGIN_COMMANDS: Commands = {
  CAP: { help: 'CAP LS|LIST|REQ|END: agree on what both sides can do', early: true, min: 1, run: capabilities },
  AUTHENTICATE: { help: 'AUTHENTICATE PLAIN: log in with a password', early: true, min: 1, run: authenticate },
  PASS: { help: 'PASS [name:]password: log in', early: true, min: 1, run: pass },
  NICK: { help: 'NICK name: set or change your nick', early: true, run: nick },
  USER: { help: 'USER name 0 * :real name', early: true, min: 4, run: user },
  QUIT: {
    help: 'QUIT [:why]: leave; only anonymous users leave their rooms with it',
    early: true,
    run: (connection, { params: [text = ''] }) =>
      connection.quit(shorten(plain(text), connection.gateway.names.topicBytes)),
  },
};

async function capabilities(connection: Connection, { params: [verb = '', list = ''], reply }: Call): Promise<void> {
  const { gateway, capabilities: active } = connection;
  const known = capabilitiesOf(gateway.textBytes);
  const answer = (...params: string[]) => reply.send({ command: 'CAP', params: [connection.nick || '*', ...params] });
  switch (verb.toUpperCase()) {
    case 'LS': {
      if (!connection.isIn) connection.isNegotiating = true;
      const withValues = Number(list) >= 302;
      if (withValues) active.add('cap-notify');
      return answer(
        'LS',
        [...known].map(([name, value]) => (withValues && value !== '' ? `${name}=${value}` : name)).join(' '),
      );
    }
    case 'LIST':
      return answer('LIST', [...active].join(' '));
    case 'REQ': {
      if (!connection.isIn) connection.isNegotiating = true;
      const requested = list.split(' ').filter((name) => name !== '');
      if (requested.some((name) => !known.has(name.replace(/^-/, '')))) return answer('NAK', list);
      for (const name of requested) {
        if (name.startsWith('-')) active.delete(name.slice(1));
        else active.add(name);
      }
      return answer('ACK', list);
    }
    case 'END':
      connection.isNegotiating = false;
      return connection.enterIfReady();
    default:
      reply.numeric(ERR.INVALIDCAPCMD, verb, 'Unknown CAP command');
  }
}

async function nick(connection: Connection, { params: [wanted = ''], reply }: Call): Promise<void> {
  if (wanted === '') return reply.numeric(ERR.NONICKNAMEGIVEN, 'No nick given');
  const limits = connection.gateway.names;
  const name = nickName(wanted, limits);
  const word = wanted.replace(/^:| /g, '_');
  // Do not reject an invalid nick yet: a login supplies its own nick, and some clients give up at an error before their login.
  if (!connection.isIn) {
    connection.wantedNick = name ?? '';
    connection.invalidNick = name === undefined ? word : '';
    return connection.enterIfReady();
  }
  if (name === undefined) return refuse(reply, badNick(wanted, limits), word);
  if (name === connection.nick) return;
  const outcome = await connection.postExpecting({ type: 'nick', nick: name }, reply);
  if (outcome.type === 'error') refuse(reply, outcome, name);
}

async function user(connection: Connection, { params, reply }: Call): Promise<void> {
  const [name = '', , , realName = ''] = params;
  if (connection.isIn) return reply.numeric(ERR.ALREADYREGISTERED, 'You may not reregister');
  if (realName === '') return reply.numeric(ERR.NEEDMOREPARAMS, 'USER', 'Not enough parameters');
  connection.user = userName(name);
  connection.realName = realName;
  return connection.enterIfReady();
}

// ---- PASS ---------------------------------------------------------------------------------------------------------

/** Stores the password. It is checked later, once the client has also sent NICK and USER. */
async function pass(connection: Connection, { params, reply }: Call): Promise<void> {
  if (connection.isIn) return reply.numeric(ERR.ALREADYREGISTERED, 'You may not reregister');
  connection.password = params.join(' ');
  return connection.enterIfReady();
}

/** Logs in with PASS, as `name:password` or as the nick's password. On failure it disconnects, and does not fall back to anonymous. */
export async function logInByPass(connection: Connection): Promise<void> {
  const { password, wantedNick, user } = connection;
  const own = wantedNick || user;
  const [, named, rest = ''] = /^([^:]+):(.+)$/s.exec(password) ?? [];
  let name = named ?? own;
  let session = await openAccount(connection, name, named === undefined ? password : rest);
  // The colon may be part of the password, so retry with the whole text.
  if (session === WRONG && fold(name) !== fold(own)) {
    name = own;
    session = await openAccount(connection, name, password);
  }
  if (typeof session === 'string') {
    connection.unlabeled.numeric(ERR.PASSWDMISMATCH, session);
    return connection.end(session === TOO_MANY ? 'too many tries' : 'wrong password');
  }
  if (connection.isGone) return void session.close();
  await connection.logIn(session, name, () => tellLoggedIn(connection, connection.unlabeled));
}

function tellLoggedIn({ nick, user, me, account }: Connection, reply: Reply): void {
  const source = `${nick || '*'}!${user || '*'}@${hostOf(me)}`;
  reply.numeric(RPL.LOGGEDIN, source, account, `You are now logged in as ${account}`);
}

// ---- SASL ---------------------------------------------------------------------------------------------------------

async function authenticate(connection: Connection, { params: [part = ''], reply }: Call): Promise<void> {
  if (!connection.capabilities.has('sasl')) return reply.numeric(ERR.SASLFAIL, 'Request the sasl capability first');
  if (part === '*') {
    connection.saslParts = undefined;
    return reply.numeric(ERR.SASLABORTED, 'Login stopped');
  }
  if (connection.saslParts === undefined) {
    if (part.toUpperCase() !== 'PLAIN') {
      reply.numeric(RPL.SASLMECHS, 'PLAIN', 'are available SASL mechanisms');
      return reply.numeric(ERR.SASLFAIL, 'Only the SASL mechanism PLAIN is supported');
    }
    connection.saslParts = [];
    return reply.send({ command: 'AUTHENTICATE', params: ['+'] });
  }
  if (part.length > SASL_PART || connection.saslParts.length >= MAX_PARTS) {
    const isPart = part.length > SASL_PART;
    connection.saslParts = undefined;
    return reply.numeric(isPart ? ERR.SASLTOOLONG : ERR.SASLFAIL, 'SASL message too long');
  }
  connection.saslParts.push(part === '+' ? '' : part);
  if (part.length === SASL_PART) return;
  const login = readPlain(connection.saslParts.join(''));
  connection.saslParts = undefined;
  if (!login) return reply.numeric(ERR.SASLFAIL, 'SASL authentication failed: expected a name and a password');
  const session = await openAccount(connection, login.name, login.password);
  if (typeof session === 'string') return reply.numeric(ERR.SASLFAIL, session);
  if (connection.isGone) return void session.close();
  const { nick: before, source, isIn } = connection;
  await connection.logIn(session, login.name, () => {
    tellLoggedIn(connection, reply);
    reply.numeric(RPL.SASLSUCCESS, 'Login successful');
    const { nick: name } = connection;
    if (isIn && name !== before) reply.send({ source, command: 'NICK', params: [name] });
  });
}

/** @returns the open session, or an error message for the client */
async function openAccount(connection: Connection, name: string, password: string): Promise<ChatSession | string> {
  // Failures are counted per name, so reject invalid names before they become keys of that table.
  if (nickName(name, connection.gateway.names) === undefined) return WRONG;
  let opened: ChatSession | undefined;
  const verdict = await connection.gateway.failedLogins.attempt(fold(name), connection.address, async () => {
    if (connection.isGone) return 'not-tried';
    const credentials = await connection.gateway.authenticator.login(name, password);
    const session = connection.openSession(credentials);
    if ((await connection.opening(session)).type !== 'welcome') return 'wrong';
    // A token or generated password works with any name. Others see the name as the account, so it must match the real nick.
    if (credentials.code !== undefined && fold(name) !== fold(session.nick)) {
      void session.close();
      return 'wrong';
    }
    opened = session;
    return 'right';
  });
  return opened ?? (verdict === 'too-many' ? TOO_MANY : WRONG);
}

/** Parses SASL PLAIN, `authzid NUL name NUL password` in base64 (RFC 4616); undefined if malformed, or if authzid is another user. */
function readPlain(text: string): { readonly name: string; readonly password: string } | undefined {
  if (!/^[A-Za-z0-9+/]+={0,2}$/.test(text)) return undefined;
  const parts = Buffer.from(text, 'base64').toString('utf8').split('\0');
  const [as = '', name = '', password = ''] = parts;
  if (parts.length !== 3 || name === '' || password === '' || (as !== '' && fold(as) !== fold(name))) return undefined;
  return { name, password };
}
