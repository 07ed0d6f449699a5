/** The IRC commands for registration, login and leaving: CAP, NICK, USER, PASS, AUTHENTICATE and QUIT. */

import { badNick, fold, nickName } from '../../../chat/values/names';
import { explain } from '../../../chat/values/refusals';
import { shorten } from '../../../chat/values/text';
import { plain } from '../../../client/text/irc';
import { userName } from '../cache';
import { capabilitiesOf } from '../capabilities';
import type { Connection } from '../connection';
import { ERR, RPL } from '../numerics';
import { type Call, type Commands, refuse } from './handler';

/** SASL splits a long response into parts of this many characters. A shorter part is the last one. */
const SASL_PART = 400;
const MAX_SASL_RESPONSE = 8 * SASL_PART;

export const LOGIN_COMMANDS: Commands = {
  CAP: { help: 'CAP LS|LIST|REQ|END: negotiate capabilities', early: true, min: 1, run: capabilities },
  AUTHENTICATE: { help: 'AUTHENTICATE PLAIN: log in with a password', early: true, min: 1, run: authenticate },
  PASS: { help: 'PASS [name:]password: log in', early: true, min: 1, run: pass },
  NICK: { help: 'NICK name: set or change your nick', early: true, run: nick },
  USER: { help: 'USER name 0 * :real name', early: true, min: 4, run: user },
  QUIT: {
    help: 'QUIT [:why]: disconnect; you stay in your rooms, unless you are anonymous',
    early: true,
    run: (connection, { params: [text = ''] }) =>
      connection.quit(shorten(plain(text), connection.gateway.names.topicBytes)),
  },
};

async function capabilities(connection: Connection, { params: [verb = '', list = ''], reply }: Call): Promise<void> {
  const { gateway, registration, capabilities: active } = connection;
  const known = capabilitiesOf(gateway.textBytes);
  const answer = (...params: string[]) => reply.send({ command: 'CAP', params: [connection.nick || '*', ...params] });
  switch (verb.toUpperCase()) {
    case 'LS': {
      if (!connection.isRegistered) registration.isNegotiating = true;
      const withValues = Number(list) >= 302;
      if (withValues) active.add('cap-notify');
      const offers = [...known].map(([name, value]) => (withValues && value !== '' ? `${name}=${value}` : name));
      return answer('LS', offers.join(' '));
    }
    case 'LIST':
      return answer('LIST', [...active].join(' '));
    case 'REQ': {
      if (!connection.isRegistered) registration.isNegotiating = true;
      const requested = list.split(' ').filter((name) => name !== '');
      if (requested.some((name) => !known.has(name.replace(/^-/, '')))) return answer('NAK', list);
      for (const name of requested) {
        if (name.startsWith('-')) active.delete(name.slice(1));
        else active.add(name);
      }
      return answer('ACK', list);
    }
    case 'END':
      registration.isNegotiating = false;
      return connection.registration.maybeComplete();
    default:
      reply.numeric(ERR.INVALIDCAPCMD, verb, 'Unknown CAP command');
  }
}

async function nick(connection: Connection, { params: [wanted = ''], reply }: Call): Promise<void> {
  if (wanted === '') return reply.numeric(ERR.NONICKNAMEGIVEN, 'No nick given');
  const limits = connection.gateway.names;
  const name = nickName(wanted, limits);
  const word = wanted.replace(/^:| /g, '_');
  // Defer the error for an invalid nick: a login would replace the nick, and some clients give up at the first error.
  if (!connection.isRegistered) {
    connection.registration.nick = name ?? '';
    connection.registration.invalidNick = name === undefined ? word : '';
    return connection.registration.maybeComplete();
  }
  if (name === undefined) return refuse(reply, explain(badNick(wanted, limits)), word);
  if (name === connection.nick) return;
  const outcome = await connection.delivery.postExpecting({ type: 'nick', nick: name }, reply);
  if (outcome.type === 'error') refuse(reply, outcome, name);
}

async function user({ isRegistered, registration }: Connection, { params, reply }: Call): Promise<void> {
  const [name = '', , , realName = ''] = params;
  if (isRegistered) return reply.numeric(ERR.ALREADYREGISTERED, 'You may not reregister');
  if (realName === '') return reply.numeric(ERR.NEEDMOREPARAMS, 'USER', 'Not enough parameters');
  registration.user = userName(name);
  registration.realName = realName;
  return registration.maybeComplete();
}

/** Stores the password. It is checked later, once the client has also sent NICK and USER. */
async function pass({ isRegistered, registration }: Connection, { params, reply }: Call): Promise<void> {
  if (isRegistered) return reply.numeric(ERR.ALREADYREGISTERED, 'You may not reregister');
  registration.password = params.join(' ');
  return registration.maybeComplete();
}

async function authenticate(connection: Connection, { params: [part = ''], reply }: Call): Promise<void> {
  const { registration, nick: oldNick, source, isRegistered } = connection;
  if (!connection.capabilities.has('sasl')) return reply.numeric(ERR.SASLFAIL, 'Request the sasl capability first');
  const received = registration.saslResponse;
  registration.saslResponse = undefined;
  if (part === '*') return reply.numeric(ERR.SASLABORTED, 'SASL authentication aborted');
  if (received === undefined) {
    if (part.toUpperCase() !== 'PLAIN') {
      reply.numeric(RPL.SASLMECHS, 'PLAIN', 'are available SASL mechanisms');
      return reply.numeric(ERR.SASLFAIL, 'Only the SASL mechanism PLAIN is supported');
    }
    registration.saslResponse = '';
    return reply.send({ command: 'AUTHENTICATE', params: ['+'] });
  }
  if (part.length > SASL_PART) return reply.numeric(ERR.SASLTOOLONG, 'SASL message too long');
  if (received.length >= MAX_SASL_RESPONSE) return reply.numeric(ERR.SASLFAIL, 'SASL message too long');
  if (part.length === SASL_PART) {
    registration.saslResponse = received + part;
    return;
  }
  const login = readPlain(part === '+' ? received : received + part);
  if (!login) return reply.numeric(ERR.SASLFAIL, 'SASL authentication failed: expected a name and a password');
  const error = await registration.logIn(login.name, login.password, reply, () => {
    reply.numeric(RPL.SASLSUCCESS, 'Login successful');
    if (isRegistered && connection.nick !== oldNick) reply.send({ source, command: 'NICK', params: [connection.nick] });
  });
  if (error) reply.numeric(ERR.SASLFAIL, error);
}

/** Parses SASL PLAIN, `authzid NUL name NUL password` in base64 (RFC 4616); undefined if malformed, or if authzid is another user. */
function readPlain(text: string): { readonly name: string; readonly password: string } | undefined {
  if (!/^[A-Za-z0-9+/]+={0,2}$/.test(text)) return undefined;
  const parts = Buffer.from(text, 'base64').toString('utf8').split('\0');
  const [as = '', name = '', password = ''] = parts;
  if (parts.length !== 3 || name === '' || password === '' || (as !== '' && fold(as) !== fold(name))) return undefined;
  return { name, password };
}
