/** Commands for features that standard IRC lacks: devices, notifications and locks. All but WEBPUSH answer with notices. */

import { type ArgsParameter, type QueryKind, queryOf } from '../../../chat/api/queries';
import { acknowledgementOf } from '../../../chat/values/acknowledgement';
import { LEVELS } from '../../../chat/values/notification-levels';
import { formatUrgency } from '../../../chat/values/urgency';
import { devices as parseDevices } from '../../../client/commands/devices';
import { parseInput } from '../../../client/commands/input';
import { answerLines, inboxLines, invitationLines } from '../../../client/text/events';
import { plain } from '../../../client/text/irc';
import type { Connection } from '../connection';
import { parseTags } from '../message';
import { ERR } from '../numerics';
import { acknowledgementAdvice } from '../relay';
import { type Call, type Commands, refuse, roomIn, roomOrNickIn } from './handler';

export const NONSTANDARD_COMMANDS: Commands = {
  DEVICES: {
    help: 'DEVICES [add|recovery|recent|password|token|remove name]: your devices, passwords and tokens; add gives a link for a new device',
    run: devices,
  },
  INBOX: { help: 'INBOX: mentions of you, and unread conversations', run: inbox },
  ACKNOWLEDGE: {
    help: 'ACKNOWLEDGE #room|nick number [revision]: acknowledge an urgent message',
    min: 2,
    run: acknowledge,
  },
  LEVEL: {
    help: 'LEVEL [#room|nick all|mentions|muted]: what notifies you in the terminal and the web app',
    run: level,
  },
  KEYWORD: { help: 'KEYWORD [word [off]]: words that notify you', run: setting('keyword') },
  IGNORE: { help: 'IGNORE [nick [off]]: hide their messages on all your devices', run: setting('ignore') },
  PAUSE: { help: 'PAUSE [30m|2h|7d|off]: pause your push notifications', run: setting('pause') },
  QUIETHOURS: {
    help: 'QUIETHOURS [22:00-07:00 Europe/Paris|off]: pause your push notifications each day',
    run: setting('quiet-hours'),
  },
  PAGER: {
    help: 'PAGER [service [address|off]], PAGER code: list, add, remove or confirm the pagers that ring your phone',
    run: setting('pager', 'pagers'),
  },
  WEBPUSH: {
    help: 'WEBPUSH REGISTER endpoint keys, WEBPUSH UNREGISTER endpoint: push notifications on your phone',
    run: webPush,
  },
  LOCK: {
    help: 'LOCK [#room] name [why]: take a lock, such as staging, or wait in the queue for it',
    min: 1,
    run: lock,
  },
  UNLOCK: {
    help: 'UNLOCK name [nick]: release a lock or leave its queue; with a nick, do so for that person',
    min: 1,
    run: unlock,
  },
  LOCKS: {
    help: 'LOCKS [name]: who holds which lock, and who waits',
    run: (connection, { params: [name] }) => showQuery(connection, 'locks', { name }),
  },
};

async function showQuery<What extends QueryKind>(
  connection: Connection,
  what: What,
  ...[args]: ArgsParameter<What>
): Promise<void> {
  const answer = await connection.session.sendQuery(queryOf(what, args));
  connection.notice(...(answer.type === 'answer' ? answerLines(answer) : [answer.message]));
}

/** Manages the user's devices. Changes need a password that was made with `--full`. */
async function devices(connection: Connection, { params }: Call): Promise<void> {
  const action = parseDevices(params.join(' '));
  if (action.type === 'problem') return connection.notice(action.message);
  if (action.type === 'invite') {
    const invited = await connection.session.invite(action.invitation);
    return connection.notice(...(invited.type === 'error' ? [invited.message] : invitationLines(invited)));
  }
  if (params[0] === 'recent') return showQuery(connection, 'additions');
  if (action.type !== 'command') return showQuery(connection, 'devices', { removed: params.length > 0 });
  if (!['remove', 'unused'].includes(params[0] ?? ''))
    return connection.notice('this DEVICES command is not available over IRC; use the terminal client or the web app');
  const outcome = await connection.session.post(action.command);
  connection.notice(outcome.type === 'error' ? outcome.message : `${params.slice(1).join(' ')} is removed`);
}

async function inbox(connection: Connection): Promise<void> {
  const answer = await connection.session.sendQuery({ type: 'inbox' });
  const { ignored } = connection.session.settings;
  connection.notice(...(answer.type === 'inbox' ? inboxLines(answer, ignored) : [answer.message]));
}

/** Acknowledges an urgent message. The resulting room event is the reply. If the message needs no acknowledgement, a notice says so. */
async function acknowledge(connection: Connection, { params: [target = '', ...numbers] }: Call): Promise<void> {
  if (!/^[1-9]\d{0,14}( [1-9]\d{0,14})?$/.test(numbers.join(' ')))
    return connection.notice('Usage: ACKNOWLEDGE #room|nick number [revision]');
  const room = roomOrNickIn(target);
  const [index = 0, revision] = numbers.map(Number);
  const before = await connection.session.urgencyOf(room, index);
  if (before?.state === 'acknowledged' || before?.state === 'resolved')
    return connection.notice(`that message was already ${formatUrgency(before)}`);
  // Without a revision only the alerts that have paged are covered, and those of a card that is still held have not.
  if (!revision && before?.state !== 'waiting' && before?.revision)
    return connection.notice(
      `that card is not paging by itself; ${acknowledgementAdvice(target, index, before.revision)}`,
    );
  const outcome = await connection.session.post(acknowledgementOf({ room, index }, revision));
  if (outcome.type === 'error') connection.notice(outcome.message);
}

async function level(connection: Connection, { params: [target, word], reply }: Call): Promise<void> {
  if (target === undefined) return showQuery(connection, 'levels');
  const chosen = LEVELS.find((one) => one === word?.toLowerCase());
  if (!chosen) return connection.notice('Usage: LEVEL #room|nick all|mentions|muted');
  const outcome = await connection.session.post({ type: 'level', room: roomOrNickIn(target), level: chosen });
  return outcome.type === 'error' ? refuse(reply, outcome, target) : showQuery(connection, 'levels');
}

/** Returns an IRC handler that runs the chat's slash command `name`, and then shows the settings that it concerns. */
function setting(name: string, shown: 'own-settings' | 'pagers' = 'own-settings') {
  return async (connection: Connection, { params }: Call): Promise<void> => {
    const action = parseInput(`/${name} ${params.join(' ')}`, '', 'plain');
    const outcome = action.type === 'command' ? await connection.session.post(action.command) : action;
    return 'message' in outcome ? connection.notice(outcome.message) : showQuery(connection, shown);
  };
}

async function lock(connection: Connection, { params, reply }: Call): Promise<void> {
  const room = roomIn(params[0] ?? '');
  const [name, ...why] = params.slice(room === undefined ? 0 : 1);
  if (!name) return reply.numeric(ERR.NEEDMOREPARAMS, 'LOCK', 'Not enough parameters');
  const claim = { name, claim: '', room: room ?? '', text: plain(why.join(' ')), leaseMs: 0, wait: true };
  const outcome = await connection.session.post({ type: 'lock', ...claim });
  if (outcome.type === 'error') connection.notice(outcome.message);
}

async function unlock(connection: Connection, { params: [name = '', nick = ''] }: Call): Promise<void> {
  const outcome = await connection.session.post({ type: 'unlock', name, claim: '', nick });
  if (outcome.type === 'error') connection.notice(outcome.message);
}

const WEBPUSH_FAILURES: Readonly<Record<string, string>> = {
  'not-allowed': 'INTERNAL_ERROR',
  'list-full': 'MAX_REGISTRATIONS',
  ended: 'INTERNAL_ERROR',
};

/** Implements the soju.im/webpush extension, also known as draft/webpush. */
async function webPush(connection: Connection, { params, reply }: Call): Promise<void> {
  const { session, gateway, capabilities } = connection;
  const [verb = '', endpoint = '', keys = ''] = [params[0]?.toUpperCase(), ...params.slice(1)];
  const about = [verb, endpoint].map((word) => (/^[^\s:]\S*$/.test(word) ? word : '*'));
  const fail = (code: string, why: string) => reply.fail('WEBPUSH', code, ...about, why);
  const isValid = params.length === (verb === 'REGISTER' ? 3 : verb === 'UNREGISTER' ? 2 : -1);
  if (!isValid) return fail('INVALID_PARAMS', 'Use REGISTER endpoint keys, or UNREGISTER endpoint');
  const [p256dh = '', auth = ''] = ['p256dh', 'auth'].map((name) => parseTags(keys)[name]?.replace(/=+$/, ''));
  const form = capabilities.has('draft/message-redaction') ? 'irc-redact' : 'irc';
  const outcome = await session.post(
    verb === 'REGISTER'
      ? { type: 'subscribe', endpoint, p256dh, auth, form, vapid: gateway.pushes.vapid }
      : { type: 'unsubscribe', endpoint },
  );
  if (outcome.type === 'error') return fail(WEBPUSH_FAILURES[outcome.code] ?? 'INVALID_PARAMS', outcome.message);
  reply.send({ command: 'WEBPUSH', params: [verb, endpoint] });
}
